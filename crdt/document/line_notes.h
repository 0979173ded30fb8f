// Finds the lines of a text that two saves have changed at the same time.
//
// The characters of both count, but a save only guesses what was typed, so the line may have lost its sense.
// Therefore a save leaves a *note* for each line that it changes, in a register that is named by the line's
// line feed. Typing leaves none. crdt/document/README.md has the format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/leaves.h"

namespace syncline::document {

SYNCLINE_EXPORT bool is_line_note(std::string_view leaf);

struct LineNote {
  // The first two share one register. The others have a second one, for the place before the line.
  enum class Kind : char { changed = 'c', moved = 'm', first_word = 'w', new_line = 'n' };

  static constexpr std::size_t line_bytes_max = 1'000;

  Kind kind = Kind::changed;
  std::uint64_t first = 0;  // The writer's characters are among the `count` dots from this counter on.
  std::uint64_t count = 0;
  std::uint64_t kept = 0;  // A hash of a character of the line that the writer has kept, or 0.
  std::string line{};      // As the writer has saved it, unless it is longer than `line_bytes_max`.
  // These are set when a note is read.
  Dot dot{};
  std::uint64_t stamp = 0;

  bool is_at_start() const { return kind == Kind::first_word || kind == Kind::new_line; }
  // Returns whether the note says only that its writer has erased the line.
  bool is_erasure() const { return count == 0 && kept == 0 && line.empty(); }
  bool has_inserted(const Dot& character) const {
    return character.actor == dot.actor && character.counter - first < count;
  }
};

// One writer's side of a line in conflict.
struct LineVersion {
  std::string leaf;
  LineNote note;
  std::string text;
};

// The lines of a text as they are now. It is valid until the source uses another index or changes this one.
class NotedLines {
 public:
  using Name = std::uint64_t;
  static constexpr Name last_line = 0;  // Of the line without a line feed.
  static constexpr Name end = 1;        // Of the place behind that line.

  NotedLines(Source& source, std::string object);

  const std::string& text() const { return text_; }
  const sequence::Order& order() const { return index_.order; }
  Name name_of(std::size_t line) const { return line < names_.size() ? names_[line] : last_line; }
  std::optional<std::size_t> line_named(Name name) const;
  // Returns the positions of a line's characters, with its line feed.
  TextRange range_of(std::size_t line) const { return {starts_[line], starts_[line + 1]}; }
  std::size_t line_at(std::size_t position) const;
  // Returns the hash of a character that all replicas agree on.
  std::uint64_t identity_at(std::size_t position) const;

  // Returns the position of the first of a note's characters that is left.
  std::optional<std::size_t> first_inserted(const LineNote& note) const;
  std::string leaf_for(Name name, bool is_at_start) const;
  std::vector<LineNote> notes_at(std::string_view leaf) const;
  // Returns the registers whose notes lie in a line of another name, by that line. A line changes its name
  // when it becomes the last one, or ceases to be.
  std::multimap<std::size_t, Name> displaced_names() const;
  std::vector<LineVersion> conflicts() const;
  // Returns the leaves whose notes can show no conflict any more.
  std::vector<std::string> outdated_leaves() const;
  // Returns the leaves whose notes have words that the text has lost, unless two versions of a line are in
  // conflict there.
  std::vector<std::string> leaves_with_erased_words() const;
  static std::string payload_of(const LineNote& note);

 private:
  struct Register {
    Name name = 0;
    std::vector<LineNote> notes;
  };

  std::vector<LineNote> rivals_in(const Register& line) const;
  std::optional<std::size_t> line_of(Name name, const LineNote& note) const;
  void find_met_registers();
  bool is_stray(const LineNote& note) const;
  bool stands_alone(const LineNote& note) const;
  std::string new_line_of(const LineNote& note) const;
  std::string version_of(const Register& line, const LineNote& note) const;

  std::string object_;
  std::map<std::string, Register, std::less<>> registers_;  // By leaf.
  std::vector<sequence::BaseCopy> copies_;
  const sequence::Index& index_;
  std::string text_;
  std::vector<std::size_t> starts_{0};  // Of each line, and the size of the text.
  std::vector<Name> names_;
  std::map<Name, std::size_t> lines_;
  std::set<Name> met_;  // Two registers whose notes have met in one line, or none.
};

}  // namespace syncline::document
