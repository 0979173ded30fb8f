#include "crdt/hidden_leaves.h"

#include <utility>

#include "crdt/document/layout.h"
#include "crdt/reading.h"

namespace syncline {

bool HiddenLeaves::may_contain(std::string_view leaf) {
  if (const auto document = enclosing_document(leaf)) return document->depth > 1;
  const auto object = object_leaf(leaf);
  return object && (object->depth > 1 || object->type == Type::list) && is_known(object->type) &&
         !is_map(object->type) && !is_resettable_counter(object->type) &&
         object->type != Type::bounded_counter;
}

bool HiddenLeaves::contains(std::string_view leaf) {
  const auto document = enclosing_document(leaf);
  return may_contain(leaf) && is_in_erased_element(document ? document->place : leaf);
}

bool HiddenLeaves::is_in_erased_element(std::string_view leaf) {
  constexpr std::string_view key_end("\0\1", 2);
  std::size_t at = leaf.find(key_end) + key_end.size();
  while (const auto step = document::PathStep::at(leaf, at)) {
    const std::size_t begin = std::exchange(at, step->end);
    if (step->type != Type::list || shown_.starts_with(leaf.substr(0, step->end))) continue;
    const bool is_set_value = step->name.starts_with(static_cast<char>(sequence::LeafKind::value));
    const auto id = sequence::element_named(step->name.substr(is_set_value ? 1 : 0));
    if (id && source_.index(leaf.substr(0, begin + 1)).elements.shown(*id) == nullptr) return true;
  }
  shown_ = leaf;
  return false;
}

}  // namespace syncline
