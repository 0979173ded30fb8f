// Keeps the roles and invitations of a restored copy from taking effect, because it lacks later removals.
//
// The hub that makes such a copy the grants of all hubs stores the copy's newest serial in it. Entries up to
// that serial are paused until they are set again, or until an operator confirms them all.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>

#include "store/keyspace.h"
#include "sync/rules/rules_file.h"

namespace syncline::granting {

// Stands for the stored serial while a restored hub hasn't decided any change.
inline constexpr std::uint64_t all_serials = std::numeric_limits<std::uint64_t>::max();

inline constexpr const char* paused_role_text =
    "the hubs were restored, so this role is paused: try again after an operator has confirmed it";

// Pauses all present roles and invitations. Nothing else may change the grants meanwhile.
Result<void> pause_roles(Keyspace grants, std::chrono::milliseconds timeout);
// Returns whether a role or an open invitation is paused. O(1) without a pause, and otherwise O(all entries).
bool has_paused_role(const Keyspace& grants, const RulesFile& rules, bool pauses_all,
                     std::chrono::milliseconds now);

}  // namespace syncline::granting
