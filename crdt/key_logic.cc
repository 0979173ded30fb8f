#include "crdt/key_logic.h"

#include <algorithm>

#include "crdt/document/record_notes.h"

namespace syncline {

bool Erasure::see(std::string_view leaf, std::span<const LiveDotView> live) {
  const auto object = object_leaf(leaf);
  if (const auto document =
          enclosing_document(leaf)) {  // Its counters never come back, so they need no reset.
    shown_ = shown_ || (object && object->depth == document->depth &&
                        !std::ranges::all_of(live, document::is_record_note, &LiveDotView::bytes));
    leaves_.emplace_back(leaf);
  } else if (!object || !is_known(object->type) || is_map(object->type)) {
    refused_ = Error{Errc::unknown_type, "a type there is newer than this program"};
  } else if (object->type == Type::bounded_counter) {
    refused_ = Error{Errc::wrong_type, operation_text("there is a", object->type, Place::at(object->place)) +
                                           ", which can't be removed"};
  } else if (is_resettable_counter(object->type)) {
    if (counters_.empty() || counters_.back() != std::pair(std::string(object->place), object->type))
      counters_.emplace_back(object->place, object->type);
  } else {
    std::string_view element;
    shown_ = shown_ || is_summary(object->type) ||
             (is_sequence(object->type) && sequence::shows_content(leaf, live)) ||
             (flat_element(leaf, object->prefix_size(), buffer_, element) &&
              !leaf_reading(object->type, element, live).empty());
    leaves_.emplace_back(leaf);
  }
  return !refused_;
}

}  // namespace syncline
