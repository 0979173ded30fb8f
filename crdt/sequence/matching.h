// Finds out which elements of a list a new JSON array still has. JSON has no ids of elements, but concurrent
// edits must stay with their element.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "crdt/leaf_key.h"

namespace syncline::sequence {

// What the matching knows about an element.
class SYNCLINE_EXPORT ElementOutline {
 public:
  // Only elements of equal types match. `parts` needn't be sorted.
  ElementOutline(std::optional<Type> type, std::string content, std::string id = {},
                 std::vector<std::size_t> parts = {});

  const std::optional<Type>& type() const { return type_; }
  // Returns a text that is equal for equal elements.
  const std::string& content() const { return content_; }
  // Returns the object's member "id", or an empty text.
  const std::string& id() const { return id_; }
  // Returns hashes of the object's members or elements, sorted.
  const std::vector<std::size_t>& parts() const { return parts_; }

 private:
  std::optional<Type> type_;
  std::string content_;
  std::string id_;
  std::vector<std::size_t> parts_;
};

// For each new element, the position of the old one that it continues. No position comes twice.
using ElementMatches = std::vector<std::optional<std::size_t>>;

// Matches elements of equal types, in this order:
// 1. objects whose member "id" is equal and unique;
// 2. equal elements, first those that keep their order;
// 3. the most similar objects within a stretch that has changed;
// 4. elements that are replaced in place.
// Objects with different unique ids never match. O(1,000 · elements) at most.
SYNCLINE_EXPORT ElementMatches match_elements(const std::vector<ElementOutline>& from,
                                              const std::vector<ElementOutline>& to);

// Returns the new positions of the matched elements that need no move, ascending. As many as possible stay.
SYNCLINE_EXPORT std::vector<std::size_t> staying_elements(const ElementMatches& matches);

}  // namespace syncline::sequence
