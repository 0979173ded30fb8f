// The value of If-Match or If-None-Match (RFC 9110, section 13.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace syncline::service {

// Names states of a resource by their tags. The empty tag stands for a resource that doesn't exist.
//
// A weak tag counts like the strong one, also in If-Match. The daemon sends only strong tags, and a proxy
// that compresses makes them weak. Such a tag still names exactly one state.
class TagList {
 public:
  // Parses `*`, or a list such as `"a", W/"b"`. Also takes tags without quotes. An empty list names a
  // resource that doesn't exist. Returns nothing if the text is malformed.
  static std::optional<TagList> parse(std::string_view text);
  // Returns the list of one tag, whose quotes and `W/` are optional, or `*`.
  static TagList of(std::string tag);

  // Returns whether the list names the state with this tag, which has no quotes.
  bool matches(std::string_view tag) const;
  // Returns whether the list is `*`.
  bool is_any() const { return tags_.empty(); }

 private:
  explicit TagList(std::vector<std::string> tags) : tags_(std::move(tags)) {}

  std::vector<std::string> tags_;  // Empty for `*`, which names each state that exists.
};

}  // namespace syncline::service
