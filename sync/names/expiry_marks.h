// Where a keyspace has the marks of expiry: the times that its hubs have seen on their clocks.
//
// Readers skip the type of these leaves. A forged mark would end sessions early, so a hub takes marks only
// from peers that may carry.
#pragma once

#include <string_view>

namespace syncline {

// The leaf_prefix() of the key "syncline.expiry" with `order_type`. A member's id is the element.
inline constexpr std::string_view expiry_marks_prefix{"syncline.expiry\0\1\x7f", 18};

}  // namespace syncline
