// Finds the writes of a document that don't show as their writers meant them.
//
// An erasure removes all that it has seen. So a live leaf that no reader sees is exactly a concurrent edit
// that had no effect, and it needs no record of its own.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/layout.h"
#include "crdt/document/parts.h"

namespace syncline::document {

struct Conflict {
  enum class Kind {
    lost,          // It has lost against a concurrent write, or met one in a line. It may still count.
    hidden,        // Something above it was erased or replaced.
    former,        // It was meant for a former record or nested object.
    idle_note,     // It is the note of such writes, and hides none any more.
    wrong_element  // It shows, but it was meant for a former record, or it stands in another array, too.
  };

  Kind kind = Kind::lost;
  DocumentConflict write;  // Without JSON if it has no value that anybody could miss.
  Dot dot;
  std::string leaf;                 // Has `dot` beside dots that must stay, unless it is empty.
  std::vector<std::string> leaves;  // These go as a whole.

  bool is_hidden_edit() const {
    return (kind == Kind::hidden || kind == Kind::former) && (!leaf.empty() || !leaves.empty());
  }
};

// Returns the conflicts at and below a place. `pointer` leads to it. O(leaves there).
std::vector<Conflict> conflicts_at(Source& source, const Spot& spot, std::string_view pointer);

// Returns those that were meant for a place which the steps don't reach.
std::vector<Conflict> conflicts_of_absent(Source& source, const Reach& reached, Steps steps);

// Removes the leaves of a conflict. That doesn't change what readers see.
void remove_conflict(Sink& sink, const Conflict& conflict);
// Removes the notes of a document's former objects, if they hide nothing any more.
void remove_idle_notes(Sink& sink, Place document);

}  // namespace syncline::document
