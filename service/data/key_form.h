// The one JSON form that a key has in answers, events and exports: {"type":"or_set","value":["apples"]}.
//
// JavaScript can parse a form and write it again without changing a value. docs/http.md has the mapping.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "store/core/json/json.h"
#include "store/expiry.h"

namespace syncline::service {

// Maps nest 32 deep, and each takes three levels if it names the types of its children.
inline constexpr int json_depth_max = 128;

// Parses JSON from outside. Throws a Refusal if it is malformed, too large, or nested too deeply for
// recursive code.
Json parse_json(std::string_view text, std::size_t values_max = SIZE_MAX);
// Returns JSON as one line, with raw nodes as they are. Replaces bytes that aren't UTF-8, which the text of
// an error may have.
std::string json_text(const Json& json);
// Wraps the numbers that JavaScript would change: large integers, and doubles without a fraction.
Json for_javascript(Json json);

// Returns the form of a key, or null if nothing is there.
Json key_form(Reader& reader, std::string_view key, JsonTypes types = JsonTypes::where_needed);
// Returns a key with its form, as the text of one member of an object.
std::string key_member(Reader& reader, std::string_view key, JsonTypes types = JsonTypes::where_needed);
// Returns the text for Update::write_json() that writes a form, whose type may be missing. Throws a Refusal.
std::string writing_of(std::string_view key, const Json& form);

// Returns a hash of all live dots under a key, which changes with each write. Empty if nothing is there.
std::string key_tag(Update& update, std::string_view key);
std::string key_tag(Reader& reader, std::string_view key);

struct TaggedForm {
  Json form;
  std::string tag;
};
// Returns what key_form() and key_tag() would, but looks for the key's types only once.
TaggedForm tagged_form(Reader& reader, std::string_view key, JsonTypes types);

enum class PageOf {
  keys,       // Each key, with its form.
  documents,  // Only keys with a document, with its JSON.
};
// Which keys to read.
struct PageQuery {
  std::string prefix;
  std::optional<std::string> after;
  std::size_t keys_max = SIZE_MAX;
  std::size_t bytes_max = 0;  // The page ends after the key that reaches this size.
  JsonTypes types = JsonTypes::where_needed;
  PageOf content = PageOf::keys;
  bool has_formats = false;        // See add_formats().
  const Expiry* expiry = nullptr;  // If set, leaves expired keys out. Very many of them end a page early.
};
struct KeyPage {
  std::string members;              // Those of key_member(), with commas between them.
  std::optional<std::string> next;  // PageQuery::after for the next page. Empty if this is the last one.
};
KeyPage read_page(Reader& reader, const PageQuery& query);

// Appends to a list whose items have commas between them.
inline void append_item(std::string& list, std::string_view item) {
  list.append(list.empty() ? "" : ",").append(item);
}

}  // namespace syncline::service
