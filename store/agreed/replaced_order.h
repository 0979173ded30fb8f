// Tells whether a hub has recovered an agreed keyspace, so that the order here is over.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "store/core/links/links.h"
#include "sync/agreed/council.h"
#include "sync/session/link_point.h"

namespace syncline {

inline bool is_order_replaced(const Council& council, const Links& links, const std::string& name) {
  return std::ranges::any_of(links.all(), [&](const auto& link) {
    const auto last = link->session ? LinkPoint::rival_of_hub(*link->session, name) : std::nullopt;
    return last && council.is_replaced_by(name, *last);
  });
}

}  // namespace syncline
