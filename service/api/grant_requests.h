// Asks about grants in the name of a caller.
#pragma once

#include <map>
#include <string>

#include "net/grants/grant_service.h"
#include "service/api/call.h"

namespace syncline::service {

// A hub answers from its own grants, and a device asks its hub. Throws a Refusal if the daemon can do
// neither.
Result<GrantAnswer> ask_about_grants(const Call& call, const GrantRequest& request);
// Returns the users who have or had a role in the request's keyspace, by how their actors begin.
std::map<ActorPrefix, std::string> users_by_prefix(const Call& call);

}  // namespace syncline::service
