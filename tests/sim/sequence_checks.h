// Checks of texts and lists. An object is named by its leaf_prefix().
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "crdt/sequence/index.h"
#include "tests/sim/oracle.h"

namespace syncline::sim {

// Returns the characters of a text, or the ids of a list's elements, in order.
std::string content_of(const sequence::Index& index);

// Checks that the engine's index of the object equals an index that is built from the leaves.
Finding check_index(const Engine& engine, const KeyspaceState& keyspace, std::string_view object);
// Calls check_index() for each object that has a page.
Finding check_indexes(const Engine& engine, const KeyspaceState& keyspace);

// Returns whether any of the leaves is a page that has dots of the actor now.
bool has_page_of(const std::vector<LeafChange>& changes, const ActorId& actor);
// Checks that all texts and lists read as they did before these changes.
Finding check_content_stayed(const Engine& engine, const KeyspaceState& keyspace,
                             const std::vector<LeafChange>& changes);

}  // namespace syncline::sim
