// Converts between the positions of the C interface and those of the library, which count code points. See
// the option "positions" of sl_open().
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "bindings/call.h"
#include "crdt/text.h"
#include "store/core/operations/operation.h"
#include "store/core/operations/positions.h"

namespace syncline::bindings {

using operations::Positions;

// The positions of one text. It is valid as long as the text's index.
class TextUnits {
 public:
  TextUnits(const sequence::Index& index, Positions positions)
      : index_(index), is_utf16_(positions == Positions::utf16) {}

  // Returns the text's length for the caller.
  [[nodiscard]] std::size_t size() const {
    return is_utf16_ ? index_.order.tree().length().utf16 : index_.size();
  }
  // Returns the caller's position for one of the library.
  [[nodiscard]] std::size_t shown(std::size_t at) const {
    return is_utf16_ ? index_.order.tree().prefix(&sequence::Length::characters, at).utf16 : at;
  }
  // Returns the library's position for one of the caller. Beyond the end means the end. Refuses a position
  // inside a character.
  [[nodiscard]] std::size_t position(std::size_t at) const {
    if (at >= size()) return index_.size();
    if (!is_utf16_) return at;
    const sequence::Length before = index_.order.tree().prefix(&sequence::Length::utf16, at);
    if (before.utf16 != at) {
      refuse("position " + std::to_string(at) + " splits a surrogate pair: pass " + std::to_string(at - 1) +
             " or " + std::to_string(at + 1));
    }
    return before.characters;
  }
  // Like position(), for `count` units from `at` on. Also refuses a range that reaches beyond the end.
  [[nodiscard]] TextRange range(std::size_t at, std::size_t count) const {
    if (at > size() || count > size() - at) {
      refuse("the edit reaches beyond the text, which has " + std::to_string(size()) +
             (is_utf16_ ? " units of UTF-16" : " characters"));
    }
    return {position(at), position(at + count)};
  }
  // Like range(), but leaves a range that ends before its beginning to the library.
  [[nodiscard]] TextRange range(TextRange given) const {
    const std::size_t end = range(given.end, 0).end;
    return given.begin > given.end ? given : TextRange{position(given.begin), end};
  }

 private:
  const sequence::Index& index_;
  bool is_utf16_;
};

// Like operations::apply(), but a splice or mark has the positions of the update's replica.
void apply_for_caller(sl_update& update, const operations::Operation& operation);

// Returns the formats of a view of a text, with the caller's positions.
template <class View>
std::vector<TextSpan> shown_spans(const View& text, Positions positions) {
  std::vector<TextSpan> spans = text.spans();
  if (positions == Positions::utf16)
    for (TextSpan& span : spans) span.range = {text.utf16(span.range.begin), text.utf16(span.range.end)};
  return spans;
}

}  // namespace syncline::bindings
