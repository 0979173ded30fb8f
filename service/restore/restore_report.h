// Says what a restore has left to do, and handles the requests of that procedure.
#pragma once

#include <vector>

#include "service/api/call.h"

namespace syncline::service {

Json origin_to_json(const StoreOrigin& origin);
void diagnose_restore(const Call& call, std::vector<Remark>& found);

Response get_restored(Call& call);
Response delete_restored(Call& call);
Response post_confirm_roles(Call& call);
Response post_recover_grants(Call& call);
Response post_recover(Call& call);

}  // namespace syncline::service
