// Recognises the elements of an array in a later state of it.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_tree.h"
#include "crdt/document/leaves.h"
#include "crdt/sequence/matching.h"

namespace syncline::document {

using Nodes = std::span<const JsonNode>;

// Which members identify the elements of two states of an array. It borrows the sink's id_member().
class ElementIds {
 public:
  ElementIds(const Sink& sink, Nodes from, Nodes to);

  // Returns the member that identifies an element, or null.
  const JsonNode* of(const JsonNode& element) const;
  // Returns whether both have an id, and the ids differ.
  bool tell_apart(const JsonNode& a, const JsonNode& b) const;

 private:
  std::vector<std::string_view> names_;  // The best comes first.
};

// How match() compares numbers.
enum class Numbers { as_written, as_doubles };

// Returns which old element each new one continues.
sequence::ElementMatches match(const Sink& sink, Nodes from, Nodes to, Numbers numbers = Numbers::as_written);

// Returns whether an array looks like a row of cells: it has a boolean, a null, or two of 0 and "".
bool has_blank_cells(Nodes elements);

// Returns for each new element whether it is matched and needs no move. As many as possible stay. A swap of
// two elements never moves the one between them.
std::vector<bool> unmoved_elements(const Sink& sink, const sequence::ElementMatches& matches);

}  // namespace syncline::document
