// Handles the requests under /v1/grants.
#pragma once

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

}  // namespace syncline::service
