// Turns the leaves of a document into JSON.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/layout.h"
#include "crdt/document/parts.h"
#include "crdt/document/snapshot.h"

namespace syncline::document {

// Return the canonical JSON of a place, or nothing if it is absent. O(leaves there).
std::optional<std::string> render(Source& source, const Spot& spot);
// `root` is the leaf of the document's own register.
std::optional<std::string> render(Source& source, std::string_view root);
// Like render(), for a document whose leaves are copied. Reads `source` only for texts and edited arrays.
SYNCLINE_EXPORT std::optional<std::string> render(Source& source, std::string_view root,
                                                  const Snapshot& snapshot);
// Returns what a place would read if it held this, or an empty text. `below` has the leaves below it.
std::string render_held(Source& source, std::string_view path, Snapshot::Leaves below, Held held,
                        const FormerEdits* former = nullptr);

// Counts the members of an object, up to `count_max`. Returns 0 for any other place, and for an object that
// is one value. Reads nothing below the members.
SYNCLINE_EXPORT std::size_t count_members(Source& source, const Spot& spot, std::size_t count_max);

// What JSON doesn't show, at the places that readers see.
struct Survey {
  enum class Scope { kinds, writes, arrays };

  Scope scope = Scope::kinds;  // Whether it has `writes` or `arrays`, besides the kinds of places.
  std::vector<PinnedArray> arrays;
  std::vector<Write> writes;  // The live dots of the registers and elements. None counts as lost.
  std::vector<TypedPlace> typed_places;
  std::vector<std::string> whole;  // The pointers of the arrays and objects that are one value.
};
// Surveys a place and all below it. `pointer` leads to the place.
SYNCLINE_EXPORT Survey survey(Source& source, const Spot& spot, std::string_view pointer,
                              Survey::Scope scope);

}  // namespace syncline::document
