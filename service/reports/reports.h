// Handles the requests that say how the daemon and its peers are.
#pragma once

#include "service/api/call.h"

namespace syncline::service {

Json peer_to_json(const Survey::Peer& peer, const Time& now);
// Takes the long lists out of a status, and adds the trends.
Json briefly(const Call& call, const Survey& survey, Json status);

// The handlers, by the files that have them.

// reports.cc
Response get_status(Call& call);
Response get_notices(Call& call);
Response post_scrub(Call& call);
// listings.cc
Response get_keyspaces(Call& call);
Response get_peers(Call& call);
// metrics.cc
Response get_metrics(Call& call);

}  // namespace syncline::service
