// Names of agreed keyspaces begin with a prefix. So every replica recognises them at once.
//
// Each agreed keyspace has a second one for votes and requests. Voters and those who ask them have it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "crdt/dot.h"
#include "crdt/leaf_key.h"

namespace syncline {

inline constexpr std::string_view agreed_prefix = "agreed/";
inline constexpr std::string_view votes_prefix = "votes/";

inline bool is_agreed(std::string_view keyspace) { return keyspace.starts_with(agreed_prefix); }
inline bool has_votes(std::string_view keyspace) { return keyspace.starts_with(votes_prefix); }
// Returns the keyspace with the votes about an agreed one.
inline std::string votes_about(std::string_view agreed) {
  return std::string(votes_prefix).append(agreed.substr(agreed_prefix.size()));
}
// The reverse of votes_about().
inline std::string agreed_by(std::string_view votes) {
  return std::string(agreed_prefix).append(votes.substr(votes_prefix.size()));
}

// All changes of an agreed keyspace have one actor, which no replica owns. Its id begins with these bytes,
// and the rest is drawn when the keyspace is founded.
inline constexpr std::array<std::uint8_t, 8> common_actor_mark{'a', 'g', 'r', 'e', 'e', 'd', 0, 0};
inline bool is_common_actor(const ActorId& actor) {
  return std::equal(common_actor_mark.begin(), common_actor_mark.end(), actor.bytes.begin());
}

// The types of leaves that only this folder reads and writes, apart from the marks of expiry and of losses.
inline constexpr auto vote_type = static_cast<Type>(125);     // In votes: what a voter accepted.
inline constexpr auto request_type = static_cast<Type>(126);  // In votes: what a replica wants to change.
inline constexpr auto order_type =
    static_cast<Type>(127);  // In an agreed keyspace: its voters, and the last decision.
inline bool is_hidden(Type type) { return type == vote_type || type == request_type || type == order_type; }

}  // namespace syncline
