// The marks of one text, and the rules by which a writer adds and removes them.
//
// It is a cache, like the Index that owns it. Only writers need it. crdt/sequence/README.md explains the
// rules.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "spans.h"

namespace syncline::sequence {

// What a writer must do: remove marks, and then add others under new dots.
struct MarkEdits {
  std::vector<Mark> removed;
  std::vector<Mark> added;
};

// All calls must get the order of the same text. They usually take O(log marks) searches in it, plus one for
// each mark that they return.
class SYNCLINE_EXPORT MarkIndex {
 public:
  MarkIndex();
  MarkIndex(MarkIndex&&) noexcept;
  MarkIndex& operator=(MarkIndex&&) noexcept;
  ~MarkIndex();

  // Adds a mark, or replaces the one with its dot.
  void add(Mark mark, const Order& order);
  void remove(const Dot& dot);
  bool empty() const { return state_ == nullptr; }
  // Returns false if the order lacked an anchor of some mark. Then build this again after headers have come.
  bool has_placed_all() const;

  // Returns what puts `mark` above all others in its `range`. It inherits no stamp above `stamp_limit`.
  MarkEdits to_write(Mark mark, TextRange range, std::uint64_t stamp_limit, const Order& order) const;
  // Returns what keeps the formats of erased characters off the characters that were just inserted.
  MarkEdits after_insertion(TextRange inserted, const Order& order) const;
  // Returns the formats of these characters, sorted by attribute and position. Without `attribute`, it also
  // looks once at each attribute.
  std::vector<TextFormat> formats(TextRange range, std::optional<std::string_view> attribute,
                                  const Order& order) const;

  // Returns how many marks all searches have looked at, to test their cost.
  std::uint64_t visits() const;

 private:
  class State;
  std::unique_ptr<State> state_;  // Null until the first mark comes, because most texts have none.
};

}  // namespace syncline::sequence
