// Keeps the rights of bounded counters from ending with a writer's id; see sync/replica/writer-ids.md.
//
// A replica that leaves offers its rights to a hub. The hub accepts with its own id, and gets them by
// ordinary gifts. So no lost or repeated message can make a right count twice.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/core/commit/committer.h"
#include "store/core/keyspaces/rights_holdings.h"
#include "store/core/slots/slot_table.h"

namespace syncline {

class RightsHeirs {
 public:
  // The stores of holders that may be gone. A former id of this store has an empty text.
  using Doubted = std::map<RightsPlace, std::string>;
  static constexpr std::size_t doubted_max = 4'096;

  RightsHeirs(Committer& committer, SlotTable& keyspaces, Links& links)
      : committer_(committer), keyspaces_(keyspaces), links_(links) {}

  // Answers an offer or its acceptance. Returns whether there is something to commit.
  bool answer(const WriteAccess& access, const Asked& asked);

  // ---- leaving ----
  // Sets the rights that the next acceptance in their keyspace gets.
  void bequeath(const std::vector<RightsPlace>& own);
  // Returns the keyspaces for which no hub has accepted yet.
  std::vector<std::string> unaccepted() const;
  std::size_t unaccepted_count() const { return bequeathed_.size(); }
  // Offers more of these to a hub that stays, as many as the link's queues hold. Returns whether an offer
  // awaits its answer.
  bool offer();
  // Gives up waiting for the answers. offer() then repeats those offers, and turns to the next hub.
  void retry();

  // ---- a new id ----
  // Sets the rights of former ids under which this store is proven to be the only writer.
  void inherit(std::vector<RightsPlace> former) { inherited_ = std::move(former); }
  // Moves what is left of those to the present id. Returns whether there is something to commit.
  bool take_up(const WriteAccess& access);

  // ---- rights that may be stranded ----
  void doubt(RightsPlace rights, std::string store);
  // Call it after a gift to an asker whose id ends with its process. Doubts these rights.
  void note_gift(const Asked& asked, std::string store);
  Doubted& doubted() { return doubted_; }

 private:
  bool accept(const WriteAccess& access, const Asked& asked);
  bool change(const WriteAccess& access, const RightsPlace& rights,
              absl::FunctionRef<bool(Transaction&, Place)> write);

  Committer& committer_;
  SlotTable& keyspaces_;
  Links& links_;
  std::map<std::string, std::vector<RightsPlace>> bequeathed_;  // By keyspace. None is empty.
  std::deque<std::string> to_offer_;                            // Keyspaces, in the order of their turns.
  std::set<std::string> offered_;                               // Those whose answer is awaited.
  std::size_t retries_ = 0;
  std::vector<RightsPlace> inherited_;
  Doubted doubted_;
};

}  // namespace syncline
