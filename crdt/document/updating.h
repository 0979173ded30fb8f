// Changes a place of a document as little as needed, so that concurrent edits of the rest survive.
//
// A save with a base leaves what it would have left if its writer had been offline since it read that base.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "crdt/document/layout.h"

namespace syncline::document {

class MovedCards;

// Three states of one place. A null means that the place is absent.
struct Revision {
  const JsonNode* current = nullptr;  // What the place holds.
  const JsonNode* base = nullptr;     // What the caller started from. Without a base, that is `current`.
  const JsonNode* wanted = nullptr;   // What the caller made of it. Never null.
  MovedCards* cards = nullptr;        // Of the whole save.

  Revision of_part(const JsonNode* now, const JsonNode* was, const JsonNode& is) const {
    return {now, was, &is, cards};
  }
};

// Like update(), but replaces the whole value if its differences wouldn't fit into a change.
void update_within_budget(Sink& sink, const Spot& spot, Revision revision);
// Writes what differs between `base` and `wanted`. What else differs in `current` stays. If both have changed
// a value, that of `current` becomes a conflict.
void update(Sink& sink, const Spot& spot, const Revision& revision);
// Like update(), where all three states are arrays.
void update_array(Sink& sink, const Spot& array, const Revision& revision);
// Like update_array(), for strings. Returns false, and writes nothing, if the base can't have been read from
// this text.
bool update_text(Sink& sink, const Spot& text, const Revision& revision);
// Replaces an element as update_array() would, if it has got other names. Returns whether it has.
bool replace_renamed(Sink& sink, const Spot& array, std::size_t position, const JsonNode& current,
                     const JsonNode& wanted);
// Writes `wanted` as one value. What a peer has written there since the base becomes a conflict.
void replace_whole(Sink& sink, const Spot& spot, const Revision& revision);

// Returns whether `wanted` lacks a part of `current` that `base` lacks, too. So the caller would replace
// something that it never saw. A seed and an agreed keyspace keep no conflicts, so for them it returns false.
bool replaces_unseen(const Sink& sink, const Revision& revision);

// Returns what a place would read after update(). This serves places inside a value, which have no leaves.
std::optional<std::string> updated_json(Sink& sink, const Revision& revision);

}  // namespace syncline::document
