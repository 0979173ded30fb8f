// Waits until a device has what its hubs had in all keyspaces, also in those that it only learns of now.
//
//   asking -> receiving
//
// One probe finds the keyspaces in which a hub may have more. Each of these then gets a HubRound.
//
// Internal to store/. Use it under the replica's lock, and wake the links afterwards.
#pragma once

#include <list>
#include <optional>

#include "store/core/links/questions.h"
#include "store/health/replica_health.h"
#include "store/members/hub_round.h"

namespace syncline {

class FullRound {
 public:
  FullRound(ReplicaHealth& health, const Committer& committer) : health_(health), committer_(committer) {}

  // Returns nothing once the data is here. Fails like HubRound::why_not(), but only for keyspaces with data.
  std::optional<Error> why_not(const WriteAccess& access);

 private:
  std::optional<Error> ask(const WriteAccess& access);

  ReplicaHealth& health_;
  const Committer& committer_;
  QuestionTable<> hubs_;
  std::optional<std::list<HubRound>> rounds_;  // Empty while it asks.
};

}  // namespace syncline
