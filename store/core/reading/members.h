// The members that a replica knows, and its own entry among them.
//
// Their list is a keyspace. A member is an entry under its store's id. It has an LwwRegister with the label
// and an OrSet with the ids under which the store writes to the list. Without the label, the entry doesn't
// count. The engine creates such an id at the first write. After a restart, it uses the id again only if the
// store proves that it continues its last run. So an acknowledgement never counts for a store that may have
// lost the acknowledged data.
//
// If the store counts for only some keyspaces, an LwwMap under its entry has the MemberShare of each id. A
// store takes a new id whenever its share changes.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/member.h"
#include "sync/engine.h"

namespace syncline {

// Returns whether `id` looks like a result of Replica::member_id().
bool is_member_id(std::string_view id);
// Returns the member id of the store on which a node runs; see SessionSetup::node.
std::string member_id_of(const std::array<std::uint8_t, 16>& node);
// Returns whether `id` is member_id_of(node), without making the text.
bool is_on_member(const std::array<std::uint8_t, 16>& node, std::string_view id);
// Returns those of the members that count for a keyspace.
std::vector<Member> counting_for(std::string_view keyspace, std::vector<Member> members);

class Members {
 public:
  // `own_id` is the id of this store.
  explicit Members(std::string own_id) : own_id_(std::move(own_id)) {}

  const std::string& own_id() const { return own_id_; }
  // The store proved when it was opened that it continues its last run, and wrote to the list under this id.
  void continue_as(std::optional<ActorId> id) { listed_as_ = id; }

  // Reads the current list. Fails if the disk does.
  Result<std::vector<Member>> read(Engine& engine) const;
  // Returns how far a keyspace is stable, and which members haven't acknowledged.
  StabilityReport stability(const Engine& engine, const KeyspaceState& keyspace, std::string_view name,
                            Time now) const;

  // ---- to keep up with the list on disk; see Quorums::tend_list() ----
  // Returns whether the list on disk changed since settle(), or lacks this store's current id or share.
  bool is_outdated(Engine& engine, const KeyspaceState& list) const;
  // Reads the list. Returns whether announce() must add this store's current id.
  Result<bool> look(Engine& engine, const KeyspaceState& list);
  // Returns for which keyspaces the list counts this store, as look() found it.
  MemberShare listed_share() const;
  // Writes to the list under which id this store writes from now on. Returns false if the engine refuses.
  bool announce(Engine& engine, KeyspaceState& list, Time now);
  // Tells the engine which ids must acknowledge. Returns false while the list isn't on disk.
  bool settle(Engine& engine, const KeyspaceState& list);

 private:
  std::string own_id_;
  std::vector<Member> all_;
  std::optional<DigestPair> seen_;  // The digests of the list on disk that `all_` shows.
  // The id under which this store is on the list, or was in this run. Empty before that, unless continue_as()
  // set it.
  std::optional<ActorId> listed_as_;
  std::vector<ActorId> announced_;  // The ids that announce() wrote since look() last set `listed_as_`.
  MemberShare share_;               // This store's, at the last look().
};

}  // namespace syncline
