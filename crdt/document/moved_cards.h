// Gives an object with an id the same element on each replica that inserts it.
//
// So two equal insertions are one. A *card* is such an object that a save takes from one array to another.
// Its element's id comes from its own id alone. So two moves to one array are one, and conflicts() can find a
// card that two moves have put into different arrays.
#pragma once

#include <optional>
#include <set>
#include <string_view>

#include "crdt/document/element_matching.h"
#include "crdt/document/layout.h"

namespace syncline::document {

// It borrows its arguments, and looks at them only when it is asked.
class MovedCards {
 public:
  MovedCards(const Sink& sink, const JsonNode* base, const JsonNode& wanted, std::string_view name)
      : sink_(sink), base_(base), wanted_(wanted), name_(name) {}

  // Returns the id for an element that the save inserts into this array. `id` is its identifying member.
  sequence::ElementId element_id(const Spot& array, const JsonNode& element, const JsonNode& id);

 private:
  void find_departed(const JsonNode& was, const JsonNode* is, std::string_view name);

  const Sink& sink_;
  const JsonNode* base_;
  const JsonNode& wanted_;
  std::string_view name_;
  std::optional<std::set<std::string_view>> departed_;  // The ids that the save erases from any array.
};

}  // namespace syncline::document
