// Changes a place of a document as little as needed, so that concurrent edits of the rest survive.
#pragma once

#include "crdt/document/layout.h"

namespace syncline::document {

// Three states of one place. A null means that the place is absent.
struct Revision {
  const JsonNode* current = nullptr;  // What the place holds.
  const JsonNode* base = nullptr;     // What the caller started from. Without a base, that is `current`.
  const JsonNode* wanted = nullptr;   // What the caller made of it. Never null.
  bool is_large = false;              // The change has no room to give leaves to what is one value now.
  bool was_absent = false;            // The caller has created this array, and `base` is an empty one.
};

// Like update(), but replaces the whole value if its differences wouldn't fit into a change.
void update_within_budget(Sink& sink, const Spot& spot, Revision revision);
// Writes what differs between `base` and `wanted`. What else differs in `current` stays. If both have changed
// a value, that of `current` becomes a conflict.
void update(Sink& sink, const Spot& spot, const Revision& revision);
// Like update(), for an array. All three states are arrays.
void update_array(Sink& sink, const Spot& array, const Revision& revision);

// Returns whether `wanted` lacks a part of `current` that `base` lacks, too. So the caller would replace
// something that it never saw. A seed and an agreed keyspace keep no conflicts, so for them it returns false.
bool replaces_unseen(const Sink& sink, const Revision& revision);

// Returns what a place would read after update(). This serves places inside a value, which have no leaves.
std::optional<std::string> updated_json(Sink& sink, const Revision& revision);

}  // namespace syncline::document
