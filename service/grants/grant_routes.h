// The requests under /v1/grants, and what other answers say about grants.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "service/api/call.h"

namespace syncline::service {

Response get_grants(Call& call);
Response change_grant(Call& call);
Response post_invite(Call& call);
Response post_accept(Call& call);
Response get_invitations(Call& call);
Response delete_invitation(Call& call);
Response delete_granted_keyspace(Call& call);
Response delete_user(Call& call);

// Returns the users who have or had a role in the request's keyspace, by how their actors begin.
std::map<ActorPrefix, std::string> users_by_prefix(const Call& call);

}  // namespace syncline::service
