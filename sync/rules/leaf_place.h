// Finds the place of a document that a leaf belongs to, and that place's schema.
//
// crdt/document/layout.h describes the leaves. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/leaf_key.h"
#include "sync/rules/schema.h"

namespace syncline::rules {

// One escaped name in a leaf key.
struct LeafName {
  std::string_view escaped;
  std::size_t end = 0;  // Where the next part of the leaf begins.
  bool has_zero = false;

  static LeafName at(std::string_view leaf, std::size_t begin) {
    bool has_escape = false;
    for (std::size_t zero = begin; (zero += find_zero(leaf.substr(zero))) + 1 < leaf.size(); zero += 2) {
      if (leaf[zero + 1] == '\1') return {leaf.substr(begin, zero - begin), zero + 2, has_escape};
      has_escape = true;
    }
    return {leaf.substr(begin), leaf.size(), has_escape};
  }
  // Returns the name without escapes, which may be in `buffer`.
  std::string_view plain(std::string& buffer) const { return has_zero ? unescape(buffer) : escaped; }
  std::string_view unescape(std::string& buffer) const;
};

// What follows the key in each leaf of its document.
inline constexpr std::string_view root_step{"\x14\0\1", 3};
static_assert(root_step.front() == static_cast<char>(Type::document));

inline bool is_in_document(std::string_view leaf, std::size_t path_size) {
  return leaf.substr(path_size).starts_with(root_step);
}

struct LeafPlace {
  enum class Part : std::uint8_t { value, list, text, counter, piece };

  const Schema* schema = nullptr;
  std::size_t path_size = 0;  // How many bytes of the leaf name the place.
  Part part = Part::value;    // What the leaf holds of the place.
  Flaw flaw = Flaw::none;     // Why the place can't have this leaf.
  // For the register of a member: the schema of its object, and the size of that object's path.
  const Schema* parent = nullptr;
  std::size_t parent_size = 0;

  // The leaf must be is_in_document(). Stops at the first place with a flaw.
  static LeafPlace of(std::string_view leaf, std::size_t key_size, const Schema& root);
};

// Returns the steps to the place with this path. Rows don't show positions, so an element is "*", or with
// `pins_elements` its identity.
std::vector<std::string> steps_to(std::string_view path, bool pins_elements);

}  // namespace syncline::rules
