// What a server needs of a replica to look after write rules.
//
// Internal to store/, net/ and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "store/replica.h"
#include "sync/rules/rules_file.h"

namespace syncline {

// Returns a number by which hubs compare their rules, or 0 if the file has neither roles nor keys.
SYNCLINE_EXPORT std::uint64_t fingerprint_of(const RulesFile& file);

class SYNCLINE_EXPORT RulesAdmin {
 public:
  struct OtherHub {
    std::string label;  // Its address, or else the id of its store.
    bool has_rules = false;
  };

  // May outlive the replica.
  explicit RulesAdmin(Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}

  // Tells the other hubs which rules this one enforces.
  void announce(const RulesFile& file) const;
  // Returns the linked hubs that enforce other rules, or none.
  std::vector<OtherHub> differing_hubs() const;
  // Like Keyspace::may_write() or may_remove(), but the keyspace need not exist.
  bool allows(std::string_view keyspace, std::string_view key, bool removes) const;

 private:
  std::shared_ptr<ReplicaState> state_;
};

}  // namespace syncline
