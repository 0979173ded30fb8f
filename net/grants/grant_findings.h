// What a node adds to the findings of its replica about grants.
#pragma once

#include <string_view>

#include "net/grants/grant_service.h"
#include "store/health/diagnosis.h"

namespace syncline {

// For a hub that keeps grants. `has_users` says that it takes logins.
void diagnose_grants(const GrantReport& report, bool has_users, Diagnosis& diagnosis);
// Reports the devices that know newer grants than this hub, unless it may only lag behind its peers.
void diagnose_newer_entries(GrantService& hub, Diagnosis& diagnosis);
void diagnose_paused_roles(GrantService& hub, Diagnosis& diagnosis);
// For any other node.
void diagnose_roles(Diagnosis& diagnosis);
// Returns whether this is a keyspace of the grants whose voters don't matter.
bool is_retired(const GrantReport& report, std::string_view keyspace);

}  // namespace syncline
