// Finds out whether a device has what its hubs had in one keyspace when the round began. It needs no members.
//
// Each connected hub must answer, unless it awaits its own first sync. The first answer of a hub is the goal,
// so later writes don't move it. The goal stays if the link ends, because another hub may have less.
//
// Internal to store/. Use it under the replica's lock, and wake the links afterwards.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "store/core/access/read_access.h"
#include "store/core/links/questions.h"

namespace syncline {

// Returns whether the keyspace exists, and has had a change.
bool has_any_change(const KeyspaceState* keyspace);
// Returns the link's session if it leads to a hub that has sent its list, and vouches for its data.
Session* vouching_hub(LinkState& link);
// Returns why there is no such link: `timeout`, or `denied` if the hub doesn't let the device in.
Error no_hub_error(Engine& engine, const Links& links);
// Returns the error of a call that needs the data of a keyspace which the hubs don't serve.
Error loading_error(std::string_view keyspace, Obstacle obstacle);

class HubRound {
 public:
  // `view` is what the caller's reads show.
  HubRound(Links& links, std::string keyspace, ReadAccess::View view)
      : links_(links), keyspace_(std::move(keyspace)), view_(view) {}

  // Asks the hubs, and returns nothing once this device has their data. Fails like loading_error() if they
  // don't serve the keyspace. If the device lacks the keyspace, only waits until the hubs' lists are fresh.
  std::optional<Error> why_not(const WriteAccess& access);
  const std::string& keyspace() const { return keyspace_; }

 private:
  enum class Word : std::uint8_t {
    awaited,
    lacks,    // The link doesn't share the keyspace.
    differs,  // The hub's copy is damaged, or unlike this one at the same version.
    has,
  };
  struct Hub : AskedPeer {
    bool is_answered = false;  // `goals_` has its version.
  };

  Word ask(Hub& hub, bool is_here);
  std::optional<Error> why_unserved(Engine& engine, const KeyspaceState& keyspace, Word best) const;

  Links& links_;
  std::string keyspace_;
  ReadAccess::View view_;
  QuestionTable<Hub> hubs_;
  std::map<std::string, Version> goals_;  // By the hubs' stores.
};

}  // namespace syncline
