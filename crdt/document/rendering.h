// Turns the leaves of a document into JSON.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/layout.h"
#include "crdt/document/parts.h"
#include "crdt/document/snapshot.h"

namespace syncline::document {

// Returns the canonical JSON of a place, or nothing if it is absent. `otherwise` is what the place holds
// without a register. O(leaves there).
std::optional<std::string> render(Source& source, std::string_view path, Held otherwise = {});
inline std::optional<std::string> render(Source& source, const Spot& spot) {
  if (spot.form() == Form::absent) return std::nullopt;
  // A Spot doesn't parse pieces. Those of a lying peer may be complete, but no JSON.
  return spot.form() == Form::value ? std::string(spot.held().bytes)
                                    : render(source, spot.path(), spot.held()).value_or("null");
}
// Like render(), for a place whose leaves are copied. Reads `source` only for texts, counters and edited
// arrays.
SYNCLINE_EXPORT std::optional<std::string> render(Source& source, std::string_view path,
                                                  const Snapshot& snapshot, Held otherwise = {});

// What JSON doesn't show, at the places that readers see.
struct Survey {
  enum class Scope { writes, arrays };

  Scope scope = Scope::writes;  // Which of these two it has.
  std::vector<PinnedArray> arrays;
  std::vector<Write> writes;  // The live dots of the registers.
  std::vector<TypedPlace> typed_places;
};
// Surveys a place and all below it. `pointer` leads to the place.
Survey survey(Source& source, const Spot& spot, std::string_view pointer, Survey::Scope scope);

}  // namespace syncline::document
