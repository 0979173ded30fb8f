// Repairs the lost leaves of one keyspace with the passes of peers. Internal to sync/.
#pragma once

#include "absl/container/flat_hash_map.h"
#include "sync/pass/staged_pass.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

// The copies of lost leaves that passes have brought, merged with each other. If two peers are linked only
// through this replica, neither may have all changes of a lost leaf. Together they do.
struct LostCopies {
  // Begins without a copy. `here` is the keyspace's version.
  LostCopies(const std::vector<std::string>& leaves, LocalVersion here)
      : needed(std::move(here)), keys(leaves.size()) {
    for (const std::string& leaf : leaves) values[leaf];
  }

  LeafValues values;
  LocalVersion version;  // A replica with this version has exactly these values.
  // The keyspace's version at the beginning. Its later rows of these leaves are in `version`.
  LocalVersion needed;
  std::size_t keys;  // How many keys were known to be lost at the beginning.
};

class Mender {
 public:
  // What one pass does to the lost leaves. It refers to the pass.
  struct Plan {
    bool mends = false;
    bool outdates_lost = false;                                    // The pass has newer rows of lost leaves.
    absl::flat_hash_map<std::string_view, std::string_view> told;  // Lost leaves with the sender's values.
    std::unique_ptr<LostCopies> copies;  // With the sender's, if the pass has all lost leaves.
    Digest lost_sum;  // What the lost leaves add to the keyspace's digest, and to its count.
    std::size_t lost_count = 0;
  };

  explicit Mender(KeyspaceState& keyspace) : keyspace_(keyspace) {}

  // Begins to collect copies, because further leaves were lost.
  void note_lost() {
    awaited_.reset();
    copies_ = std::make_unique<LostCopies>(keyspace_.leaves().lost().list(), keyspace_.version());
  }
  void forget_copies() { copies_.reset(); }
  // Call prepare() before the other leaves of the pass are written, and mend() after that.
  Result<Plan> prepare(const StagedPass& pass) const;
  // Returns how many leaves it repaired.
  std::size_t mend(Plan& plan);

  // ---- without a pass ----
  // Plans to take the copy of a peer that isn't believed, if the digest shows it to be what was lost. First
  // adds the rows that the log has beyond the copy's version. The plan refers to the copy.
  Result<Plan> prepare_copy(LostCopies& copy);
  // Plans to take all lost leaves for absent.
  Result<Plan> prepare_absence() const;

 private:
  Result<void> measure_lost(Plan& plan) const;

  KeyspaceState& keyspace_;
  std::unique_ptr<LostCopies> copies_;  // May be null.
  std::unique_ptr<Digest> awaited_;     // The last `lost_sum`, or null. With it, a wrong copy costs no scan.
};

}  // namespace syncline
