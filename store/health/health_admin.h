// What transports, the parts on top of a replica, and a daemon tell its judge, and ask it. See
// store/health/replica_health.h.
//
// Internal to the library and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "store/health/joining_state.h"
#include "store/health/peer_progress.h"
#include "store/health/peer_reach.h"
#include "store/health/roll_call.h"
#include "store/health/sync_point.h"
#include "store/health/wide_frontiers.h"
#include "store/replica.h"

namespace syncline {

class Departure;
class Diagnosis;
class RollAnswers;
class UnsentWork;
struct IdFacts;
struct LinkState;
struct StrandedRights;

// A part on top of a replica that has findings of its own, such as a node. Runs without the replica's lock.
class FindingSource {
 public:
  virtual void diagnose(Diagnosis& diagnosis) const = 0;
  // Returns whether the voters of this agreed keyspace don't matter.
  virtual bool retires(std::string_view) const { return false; }
  // Appends stores that are known to be connected to the cluster.
  virtual void add_connected(std::vector<std::string>&) const {}

 protected:
  ~FindingSource() = default;
};

// What only the inside of a replica knows about its health, at one moment.
struct HealthFacts {
  struct LinkedHub {
    std::string label;
    std::string store;
    std::optional<std::chrono::milliseconds> clock_lead;  // How far its clock is ahead of this one.
    bool is_clone = false;                                // It runs a copy of this store.
  };

  bool is_open = false;
  bool is_hub = false;
  bool has_links = false;
  bool is_joining = false;
  std::vector<std::string> unanswered{}, passed_over{};  // See Joining and SharedDoubts.
  JoiningState joining = JoiningState::settled;
  std::optional<ClusterBeginning> beginning{};
  bool is_cut_off = false;
  bool is_in_doubt =
      false;  // It may lack changes that it has acknowledged in an open keyspace (sync/doubts.h).
  std::optional<Surroundings> around{};  // Of the first transport.
  std::vector<LinkedHub> hubs{};
  std::vector<Staleness> staleness{};
  std::vector<Notice> notices{};  // The last one of each kind, within an hour.
  bool was_refused = false;       // A hub has refused a change of this replica in this run.
  std::chrono::milliseconds drift_max{0};
  std::string store_path{};  // Empty unless the replica is in a file.
  std::string files_path{};  // Where attached files arrive, or would. Empty if that isn't known yet.
  bool uses_files = false;
  std::uint64_t file_room_min = 0;    // What attached files leave free.
  std::vector<std::string> agreed{};  // The names of the agreed keyspaces.
  std::vector<std::shared_ptr<FindingSource>> sources{};
  std::map<std::string, std::size_t> crowded{};  // See ReplicaHealth::crowded_keyspaces().
  std::vector<std::string> withheld{};           // See ScrubbedFile::withheld().
  std::set<std::string> declined{};              // See Session::declined().
};

// What a backup or an export of a replica is worth.
enum class HeldData {
  none,     // The replica awaits its first sync, and has written nothing.
  own,      // It awaits its first sync, but may have the only copy of its own writes.
  cluster,  // It awaits nothing.
};

class SYNCLINE_EXPORT HealthAdmin {
 public:
  // A commit that takes so long shows that the disk hangs.
  static constexpr std::chrono::minutes disk_patience{1};

  // May outlive the replica.
  explicit HealthAdmin(const Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}
  explicit HealthAdmin(const detail::ReplicaHandle& state) : state_(state) {}

  // Returns the path of the file that exists while the store at this path awaits its first sync.
  static std::string joining_mark(const std::string& store_path) { return store_path + "-joining"; }

  // ---- for transports ----
  // Returns whether the store has none of a cluster's data. Ask before the transport binds it to one.
  bool is_new_store() const;
  // See NodeOptions::ephemeral. Call it before the first link. Fails with `invalid_argument` for a member and
  // for a voter.
  Result<void> declare_ephemeral() const;
  bool is_ephemeral() const;
  bool is_in_memory() const;
  // Returns what the first transport knows, if there is one.
  std::optional<Surroundings> surroundings() const;
  // Returns the agreed keyspaces in which this replica votes.
  std::vector<std::string> own_votes() const;
  // Notes the hubs that a device was told to attach to. If it has known none of them, forgets the addresses
  // that it has kept, because these may lead to another cluster of the same name. Fails only if it can't.
  Result<void> note_attach(const std::vector<std::string>& hubs) const;
  // Begins a transport, before its first link. If the store `is_new`, the replica may await its first
  // sync; see Joining::handle_transport().
  void begin_transport(const NodeName& node, Surroundings around, bool is_new) const;
  // Notes that a transport which would have brought the cluster's data couldn't start. Until the next one
  // does, a new store isn't ready.
  void note_failed_start(const Error& why) const;
  // See Node::bootstrap().
  Result<bool> bootstrap() const;
  bool is_joining() const { return joining_state() != JoiningState::settled; }
  JoiningState joining_state() const;
  // See SharedDoubts::take_inherited(). Call set_surroundings() afterwards, unless the result is empty.
  std::vector<HubDoubts> take_inherited_doubts() const;
  // Has no effect after end_transport().
  void set_surroundings(const NodeName& node, Surroundings around) const;
  void end_transport(const NodeName& node) const;
  // Does what is due: looks at the links, and logs new findings. Links call it by themselves. A transport
  // calls it every few seconds, because it may have none.
  void tend() const;
  // The replica asks `source` for as long as that exists.
  void add_source(std::weak_ptr<FindingSource> source) const;

  // ---- the addresses of the cluster ----
  // How many addresses are kept. Beyond that, the oldest are dropped.
  static constexpr std::size_t addresses_max = 1'024;
  // Returns the addresses of the cluster's nodes, as keep_addresses() stored them. A transport starts with
  // these after a restart. Copies and backups of a file have them, too.
  std::vector<NodeAddress> addresses() const;
  // Adds the addresses in `found` to the list, replacing equal ones, and removes those in `gone`. If the
  // replica has a file, waits until the list is on disk. Fails with `invalid_argument` if an address or a
  // store is empty, has spaces or has more than 300 bytes; also with `disk_full` or `storage`. On error, the
  // list stays as it was.
  Result<void> keep_addresses(const std::vector<NodeAddress>& found,
                              const std::vector<std::string>& gone = {}) const;

  // ---- see NodeOptions::reuse_ids ----
  // Call it before the first link.
  void begin_reusing_ids() const;
  // Gives the linked hubs all spare ids, and each own id whose changes a peer has. Then ends the reuse.
  void hand_on_ids() const;
  IdFacts id_facts() const;

  // ---- the rights of bounded counters; see store/core/keyspaces/rights_heirs.h ----
  // Gives this replica's rights to a hub that stays, and warns if none accepts. Returns false if it has none.
  bool hand_on_rights(std::chrono::milliseconds timeout) const;
  // Finds the rights of the store's former ids, and takes up those that its proof allows. Call it once,
  // before the first link. If there are such ids, it reads their keyspaces.
  void find_former_rights() const;
  // Takes them up again, because Replica::write_as() takes that change back. The call before the first link
  // must be the last.
  void take_up_rights(bool is_last_time) const;
  // Returns the known rights whose holders seem to be gone, sorted by keyspace.
  std::vector<StrandedRights> stranded_rights() const;

  // ---- ready? ----
  // Lets reads and updates fail until the first sync, if this is a hub with `bootstrap_after` that has
  // written nothing. An ephemeral hub needs no such call.
  void await_first_sync() const;
  // Like Node::wait_until_ready() and its form with a completion.
  Result<void> wait_until_ready(const NodeName& node, std::chrono::milliseconds timeout) const;
  PendingCall wait_until_ready_async(const NodeName& node, std::chrono::milliseconds timeout,
                                     Completion<void> done) const;

  // ---- in sync? ----
  // Like Replica::wait_until_synced() and its form with a completion. With `unsent`, the wait is strict.
  Result<void> wait(SyncScope scope, std::chrono::milliseconds timeout,
                    const std::shared_ptr<UnsentWork>& unsent = {}) const;
  PendingCall wait_async(SyncScope scope, std::chrono::milliseconds timeout, Completion<void> done,
                         const std::shared_ptr<UnsentWork>& unsent = {}) const;
  // Looks at a point once. Fails like SyncPoint::why_not(), and like UnsentWork::why_not() if there is
  // `unsent`.
  Result<void> check(SyncPoint& point, UnsentWork* unsent = nullptr) const;
  // Looks at the work once, and asks no peer.
  bool has_arrived(UnsentWork& work) const;
  // Waits while that may help, and then calls Departure::decide(). Without time, it only looks.
  Result<void> decide(Departure& departure, std::chrono::milliseconds timeout) const;
  // Like decide(), and returns Departure::verdict().
  Result<void> prove(Departure& departure, std::chrono::milliseconds timeout) const;
  // Fails with `invalid_argument` if the voters or the members would lose their majority with this replica.
  Result<void> check_majorities(bool ends_membership) const;
  // Begins or ends a pause in which the app's keyspaces take nothing from peers. A hub that leaves must not
  // acknowledge a change that it won't hand over.
  void pause_intake(bool is_paused) const;
  // Refuses the app's updates until a new transport begins, unless another one is running.
  void end_writes(const NodeName& node) const;
  // Reports why a stop without a result has failed; see Node::stop().
  void report_loss(const Error& why) const;
  // Like the functions of these types.
  bool look(Departure& departure) const;
  void end(Departure& departure, bool stays) const;
  std::optional<RollCall::Turnouts> look(RollCall& call) const;
  void look(RollAnswers& answers) const;
  std::size_t take_hub_demand() const;
  WideFrontiers::Found look(WideFrontiers& frontiers) const;
  // Returns how the peer of a link stands in each of these keyspaces.
  std::vector<Standing> standings(const LinkState& link, std::span<const std::string> keyspaces) const;
  // Like standings(), for a peer without a link that last had these copies.
  std::vector<Standing> standings(const std::map<std::string, PeerCopy>& copies,
                                  std::span<const std::string> keyspaces) const;
  // Returns whether this replica has all that its linked peers are known to have in a keyspace, and isn't
  // empty there. Peers with a rival order don't count.
  bool has_newest(const std::string& keyspace) const;

  // ---- healthy? ----
  // Returns for how long a commit has waited for the disk, if that is `disk_patience` or more. Takes no lock.
  std::optional<std::chrono::milliseconds> disk_hang() const;
  HealthFacts facts() const;
  HeldData held_data() const;
  // See PeerReach::find().
  std::vector<Reach> reach(const std::vector<std::string>& names) const;
  // Returns the peers that were neither equal nor advancing at the last look, sorted.
  std::vector<Stall> stalls() const;
  // Returns those of linked peers that still hold, and that neither a refusal nor the voters explain.
  std::vector<Stall> open_stalls() const;
  // Forgets which devices had more when they left.
  void forget_unlinked_stalls() const;
  // Returns when all links were last looked at, on the monotonic clock.
  std::optional<std::chrono::milliseconds> looked_at() const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline
