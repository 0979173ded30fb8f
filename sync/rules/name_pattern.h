// A pattern for the names of keys or keyspaces, such as `rate/{time}/*`.
//
// `{time}` stands for ten digits, any other `{word}` for the text up to the next slash, and a final `*` for
// any rest.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"

namespace syncline {

class SYNCLINE_EXPORT NamePattern {
 public:
  struct Match {
    std::chrono::seconds time{0};  // What stands in the place of {time}.
    // The parts of the name in the places of {owner} and {user}. Empty if several such places differ.
    std::string_view owner;
    std::string_view user;
  };

  // Fails with `invalid_argument`, which says what is wrong without repeating the text.
  static Result<NamePattern> parse(std::string_view text);

  std::optional<Match> match(std::string_view name) const;
  const std::string& text() const { return text_; }
  // Returns what all matching names begin with.
  const std::string& prefix() const { return prefix_; }
  bool has_time() const { return has(Word::time); }
  bool has_owner() const { return has(Word::owner); }
  bool has_user() const { return has(Word::user); }
  bool has_placeholders() const { return !holes_.empty(); }
  bool has_star() const { return has_star_; }
  // Returns whether matching names have the order of their times.
  bool sorts_by_time() const { return !holes_.empty() && holes_.front().word == Word::time; }
  // Returns a number that is greater for a pattern that fixes more bytes of a name.
  std::size_t precision() const;

 private:
  enum class Word { time, owner, user, other };
  struct Hole {
    Word word = Word::other;
    std::string text_after;
  };

  static Word word_of(std::string_view name);
  bool has(Word word) const;

  std::string text_;
  std::string prefix_;
  std::vector<Hole> holes_;
  bool has_star_ = false;
};

// Returns the id of a user as names have it. As in a policy, `%*#/`, spaces and control characters become `%`
// and two digits.
SYNCLINE_EXPORT std::string spelled_id(std::string_view id);
// Undoes spelled_id(). Returns nothing if no id is spelled like this.
SYNCLINE_EXPORT std::optional<std::string> plain_id(std::string_view spelled);

}  // namespace syncline
