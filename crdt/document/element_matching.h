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

// Which members identify the elements of two states of an array. It borrows the sink's hints.
class ElementIds {
 public:
  ElementIds(const Sink& sink, Nodes from, Nodes to, std::string_view array_name = {});

  // Returns the member that identifies an element, or null.
  const JsonNode* of(const JsonNode& element) const;
  // Returns whether both have an id, and the ids differ.
  bool tell_apart(const JsonNode& a, const JsonNode& b) const;

 private:
  std::vector<std::string_view> names_;  // The best comes first.
};

// How match() compares numbers.
enum class Numbers { as_written, as_doubles };

// Returns for each new element the old one that is most like it. That may be a wrong guess, so it serves only
// where no concurrent edit depends on it; see alignment.h. The rows of seeds do, so it never changes for
// them.
sequence::ElementMatches match(const Sink& sink, Nodes from, Nodes to, Numbers numbers = Numbers::as_written);

// Returns whether a member's name is that of an id or a reference, such as "uuid" or "product_id".
bool sounds_like_id(std::string_view name);

// Returns for each new element whether it is matched and needs no move. As many as possible stay. A swap of
// two elements never moves the one between them.
std::vector<bool> unmoved_elements(const sequence::ElementMatches& matches);

}  // namespace syncline::document
