// Answers the requests of peers, such as those for the rights of a bounded counter.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "store/core/commit/committer.h"
#include "store/core/slots/slot_table.h"
#include "store/rights.h"

namespace syncline {

class RightsGiver {
 public:
  using Rule = std::function<std::int64_t(const RightsAsked&)>;  // See ReplicaOptions::give_rights.

  RightsGiver(Rule rule, Committer& committer, SlotTable& keyspaces, ReplicaLog& log)
      : rule_(std::move(rule)), committer_(committer), keyspaces_(keyspaces), log_(log) {}

  // Returns whether the replica made a change for the request.
  bool answer(const WriteAccess& access, const Asked& asked);

 private:
  Rule rule_;
  Committer& committer_;
  SlotTable& keyspaces_;
  ReplicaLog& log_;
};

}  // namespace syncline
