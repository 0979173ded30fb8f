// What a server needs after damage, and during a restore.
//
// Internal to the library and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

class SYNCLINE_EXPORT UpkeepAdmin {
 public:
  // What Replica::give_up_damage() would accept in one keyspace.
  struct Loss {
    struct Range {
      std::string key;                  // The lost leaves follow the readable ones of this key.
      std::optional<std::string> last;  // No greater key is lost. Without it, any may be.
    };
    std::size_t leaves = 0;                 // How many the keyspace should have.
    std::size_t readable = 0;               // How many it has.
    std::vector<Range> ranges{};            // Only those that concern several keys.
    bool is_unsound = false;                // Further keys are missing or outdated.
    std::vector<std::string> outdated{};    // Those that the recent log shows to be outdated.
    std::vector<std::string> from_peers{};  // Keys whose lost values give way to a peer's older copies.
  };

  // May outlive the replica.
  explicit UpkeepAdmin(const Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}

  // Reads the whole keyspace if it has known damage. Fails like Replica::give_up_damage().
  Result<Loss> measure_loss(std::string_view name) const;

  // ---- holds ----
  // Holds back the deletions that trust this replica's state: of files without a reference, of expired keys,
  // and of users' keyspaces. Use it while peers may bring back changes that it has lost. `reason` also names
  // the way out, and an empty one ends the hold. This replica forgets its hold when it closes.
  //
  // The other hubs hold, too, until a later call ends that. If the store can't write that for them, the call
  // fails like an update, and counts only here. Repeat it then.
  Result<void> hold_deletions(std::string reason) const;
  // Fails with `aborted` and the reason during a hold of this or another hub.
  Result<void> check_may_delete() const;
  // Returns the reasons of the other hubs with a hold, by their stores. Fails like a read.
  Result<std::map<std::string, std::string>> holds_of_others() const;
  // Ends the holds of the other hubs that aren't linked, on all hubs. Fails like an update.
  Result<void> end_holds_of_absent() const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline
