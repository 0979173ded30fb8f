// Finds leaves that a type keeps only until every member has them, so that a replica can garbage-collect
// them.
#pragma once

#include <span>
#include <string_view>

#include "leaf_key.h"
#include "row.h"
#include "set_logic.h"
#include "version.h"

namespace syncline {

// Returns whether an ordinary row can remove all live dots of the leaf, because readers no longer depend on
// them. rw_set_is_due() explains `stable` and `collects`.
template <class Collects>
bool is_collectable(std::string_view leaf, std::span<const LiveDotView> live, const Version& stable,
                    Collects&& collects) {
  const auto object = object_leaf(leaf);
  return object && object->type == Type::rw_set && rw_set_is_due(live, stable, collects);
}

}  // namespace syncline
