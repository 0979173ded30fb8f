// The values that the calls of Document return.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "../dot.h"
#include "../leaf_key.h"

namespace syncline {

// A write that doesn't show as its writer meant it, because of a concurrent one.
struct DocumentConflict {
  // The place, from the document's root. An erased element has a step such as "@5f0c2a9e41d7b368", and an
  // insertion into an erased array has "-".
  std::string pointer;
  std::string json;  // What was written. Of a text, that is a line, or the inserted characters.
  ActorId writer;
  std::optional<std::chrono::milliseconds> time;  // Since 1970, on the writer's clock. Some writes have none.

  friend bool operator==(const DocumentConflict&, const DocumentConflict&) = default;
};

// A string that is a Text, or a number that is a counter.
struct TypedPlace {
  std::string pointer;  // From the document's root.
  Type type{};          // Type::text or Type::pn_counter.
  std::string path;     // Its leaves are at Place::at(path).

  friend bool operator==(const TypedPlace&, const TypedPlace&) = default;
};

// An array whose elements have identities.
struct PinnedArray {
  std::string pointer;             // From the document's root, with positions.
  std::vector<std::string> steps;  // For each element, the step of a pointer that follows it when it moves.

  friend bool operator==(const PinnedArray&, const PinnedArray&) = default;
};

namespace document {

// A live dot of a place's register.
struct Write {
  std::string pointer;
  Dot dot;
  std::optional<std::chrono::milliseconds> time;
  std::string json;  // Empty for the marker that readers see.
  bool is_lost = false;
};

}  // namespace document
}  // namespace syncline
