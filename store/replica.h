// A replica is what an offline app opens. It works without a network for any time.
//
// It owns an engine and a store. A Node (net/node.h) or your own transport connects it to peers.
//
// Any thread may call it; one lock guards each call. Updates release it while the file is synced. Watchers,
// the log hook and the `wake` functions of links run without the lock, so they may call the replica.
//
// In a forked child, all inherited objects fail with `closed`, and their destructors touch nothing. So open
// the replica after fork() or daemon(). docs/apps/embedding.md explains threads, callbacks and lifetimes.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../sync/access_rules.h"
#include "../sync/options.h"
#include "../sync/reports.h"
#include "../sync/time.h"
#include "delivery.h"
#include "event.h"
#include "file_health.h"
#include "finding.h"
#include "keyspace.h"
#include "member.h"
#include "pending.h"
#include "record_store.h"
#include "replica_handle.h"
#include "rights.h"
#include "voting.h"

namespace syncline {

class Order;
class PeerLink;

enum class LogLevel { debug, info, warning, error };

// Receives a line of the log, a text and fields, for the application's own logger. Runs on any thread,
// perhaps on several at once. With ReplicaOptions::executor, it runs there, but for the lines of opening and
// closing.
using LogHook = std::function<void(LogLevel level, std::string_view text,
                                   const std::vector<std::pair<std::string, std::string>>& fields)>;

// When an update is on disk. docs/operate/durability.md explains what each promises.
enum class Durability {
  durable,  // A commit waits for the disk, so it survives a power failure.
  relaxed,  // A commit survives the end of the process. A power failure may undo the last ones.
};

// For Replica::backup().
struct BackupOptions {
  bool force = false;  // Also copies a new replica that has neither its cluster's data nor own writes.
};

// For Replica::drop_keyspace().
struct DropOptions {
  bool last_copy = false;  // Also drops the keyspace of a hub if no other hub is known to keep it.
};

// The result of Replica::purge().
struct Purged {
  // Own changes that stay whole, with all their values, because no hub is known to have them.
  std::uint64_t changes_kept = 0;
  // Hidden edits, and documents with overwritten elements, that stay because this replica can't write there.
  // Purge a hub, let this replica sync, and purge it again.
  std::uint64_t hidden_kept = 0;
  std::uint64_t files_deleted = 0;  // Attached files without a reference that were older than an hour.
  // Files without a reference that stay: they are younger, or a pass, a doubt or a backup forbids deleting.
  std::uint64_t files_kept = 0;
};

struct SyncOptions {
  // If false, the wait leaves out attached files, and own changes in keyspaces that the peers lack or deny.
  bool strict = true;
};

struct ReplicaOptions {
  // The file of the store, created if it doesn't exist. The names of its side files start with this path. If
  // it is empty, the data is in memory and ends with the process.
  std::string path{};
  Durability durability = Durability::durable;
  // Your own store, instead of a file (store/record_store.h).
  std::shared_ptr<RecordStore> store{};
  // The memory for a replica in a file, which may itself be far larger. A quarter is for the recent logs of
  // all keyspaces; EngineOptions::log_bytes_max also limits each. The rest caches what was read. At least a
  // few MiB. For a replica in memory, it limits only the logs. It also sizes the indexes of texts and lists,
  // which come on top (EngineOptions::index_memory_bytes).
  //
  // Three more things come on top: the ids of all writers, changes on their way, and the events that wait for
  // watchers. A change takes five times its size while it is written. So does a pass, up to a sixteenth of
  // this limit; a larger one is staged on disk (EngineOptions::pass_memory_bytes).
  std::size_t memory_bytes = std::size_t{256} << 20;
  // With zero, each update waits for a commit, which concurrent updates share. Otherwise, the replica gathers
  // updates for this long, and update() returns at once. Then flush() waits until they are on disk, and
  // durable() checks it. If much is waiting, the commit comes earlier.
  std::chrono::milliseconds commit_window{0};
  // While a replica in a file is open, it checks the whole file for damage once in this time, a little at a
  // time; see health(). With zero, only scrub() does so.
  std::chrono::milliseconds scrub_period = std::chrono::hours(24);
  // Returns how many rights of a bounded counter to give to a peer that asks (BasicBoundedView::request()).
  // The replica gives at least 0, and at most what the peer lacks and what it holds itself.
  //
  // Without this function, it gives half of what it holds, rounded up. A peer that keeps asking then gets all
  // rights. To keep some, or to choose the peers, set a function. It runs under the lock.
  // If it throws or calls the replica, nothing is given.
  std::function<std::int64_t(const RightsAsked&)> give_rights{};
  EngineOptions engine{};
  std::function<Time()> clock{};  // Empty means the system's clocks. Called under the lock.
  // If set, the replica starts no thread. Instead, the application calls Replica::run() when
  // Replica::deadline() has come, and both follow `clock`. This is for programs without threads and for
  // tests. Only if several threads commit does it start one, for watchers that are left over.
  bool host_runs = false;
  LogHook log{};
  // Opens each keyspace that a connected peer offers if its name starts with one of these texts. An empty
  // text matches all keyspaces, as a hub or a backup needs. Any other keyspace must be opened with
  // keyspace().
  //
  // A hub announces these prefixes, so that devices find it. A member that has some counts only for the
  // keyspaces under them, and for the others that it has open. See docs/operate/groups.md.
  std::vector<std::string> hold{};
  // When the replica has so many keyspaces, it opens no more for `hold`, so that a peer can't fill it with
  // invented names. Those that only the app has opened, and hasn't written, don't count. Beyond the limit,
  // links aren't in sync, a new replica isn't ready, and there is the finding `keyspaces_declined`.
  std::size_t hold_max = 131'072;
  // How many leaves per second to check for data that can be garbage-collected (Keyspace::collect()). This
  // happens while there is a link. With zero, only your own calls collect.
  std::size_t collect_leaves = 1'024;
  // How many events may wait for slow watchers. Beyond that, an update() that adds more waits for room, and a
  // keyspace with so many takes no changes from peers until its watchers have caught up.
  std::size_t events_max = 65'536;
  FileOptions files{};  // Where attached files are kept, and their limits.
  // The prefixes of the keyspaces whose edits a database judges; see docs/bridges/judged-edits.md. These take
  // only plain documents. Each update there is tentative, and carries a record of what it changed. A hub lets
  // devices without the same prefix only read. No prefix covers agreed keyspaces or those of Syncline.
  std::vector<std::string> judged{};
  // Runs all watchers, completions and notices of this replica and of what stands on it, one at a time:
  //   .executor = [&io](auto work) { asio::post(io, std::move(work)); }
  // Any thread calls it. It should only queue `work`, and must stay valid until the replica is closed and no
  // more *_async() calls begin. Work that it never runs does no harm, but its completions are lost.
  std::function<void(std::function<void()> work)> executor{};
  std::size_t async_calls_max = std::size_t{1} << 20;  // How many *_async() calls may be open.
};

class SYNCLINE_EXPORT Replica {
 public:
  // How many notices are kept for notices(). Older ones are only in the log.
  static constexpr std::size_t notices_max = 1'024;

  // For in_background().
  template <class T>
  using BlockingCall = std::function<Result<T>(Replica& replica, std::chrono::milliseconds left)>;

  // Opens a replica. Fails with `storage` if the file can't be opened or if another process uses it; the
  // message names that process. Also fails with `damaged`, `disk_full`, `unsupported` for a file of a newer
  // version, or the error of your own store. Fails with `invalid_argument` if ReplicaOptions::judged names
  // agreed keyspaces, or has more than 1,024 prefixes.
  static Result<Replica> open(ReplicaOptions options = {});
  // Declares that the closed store at `path` went back to an earlier state, as with a snapshot of its disk.
  // Its next opening takes its writers' ids and all its votes, and has the origin `declared`. The declaration
  // is on disk when this call returns. Fails with `invalid_argument` if there is no store, with `storage` if
  // it is open or its folder can't be written, and with `disk_full`.
  static Result<void> declare_restored(const std::string& path);

  // Handles, nodes and tables follow the move. The old object then behaves like a closed replica.
  Replica(Replica&&) noexcept;
  Replica& operator=(Replica&&) noexcept;
  // Closes the replica. Later calls on its handles and links fail with `closed`, and waiting calls end.
  // Afterwards no watcher runs, unless a watcher itself destroys the replica. Links may live on. The log hook
  // must stay valid until the links and all other calls have ended. Inside an update or a read, the replica
  // closes when that call ends.
  ~Replica();

  // Returns the keyspace with this name, and creates it if it is new. If that fails, because of the name or
  // because there are too many, every call on the keyspace returns the reason.
  Keyspace keyspace(std::string_view name);
  // Like keyspace(), but creates nothing. Use it for names that come from outside.
  std::optional<Keyspace> find_keyspace(std::string_view name);
  // Like find_keyspace() and then Keyspace::catch_up(), but also asks the members about a keyspace that isn't
  // here. Returns nothing only if a majority of them doesn't have it. Creates nothing by itself: fails with
  // `invalid_argument` if a member has the keyspace and ReplicaOptions::hold doesn't cover it. Without
  // members, a device asks its hubs instead.
  Result<std::optional<Keyspace>> catch_up(std::string_view name, std::chrono::milliseconds timeout);
  // Returns whether ReplicaOptions::judged covers a keyspace, which need not exist. Takes no lock.
  bool is_judged(std::string_view keyspace) const;
  // Returns all names, sorted, except those of locked keyspaces (docs/users/access.md#when-access-ends).
  std::vector<std::string> keyspaces() const;
  // Removes the keyspace here; other replicas keep it. Handles on it fail with `closed` until keyspace()
  // creates it again. Links go on. Fails with `invalid_argument` if there is no such keyspace.
  // ReplicaOptions::hold doesn't bring it back while this replica is open.
  //
  // A device puts the work that waits there into set_aside(), with the same commit. It also adds what its
  // hubs are known to have lost, and all values if it doubts its hubs (docs/operate/deletion.md).
  // Fails with `limit` if that list is full, and nothing changes then.
  //
  // A hub fails with `no_peer` unless a linked hub has said that it keeps all changes and attached files. A
  // replica counts as a hub while its node runs, and while its store knows the address of another hub.
  Result<void> drop_keyspace(std::string_view name, DropOptions options = {});
  // Returns what this device has in a keyspace and its active hub lacks, as a JSON object. It has the whole
  // value of each key that differs so, or null if the key was removed here. Removals are found only as far as
  // the recent log reaches back.
  //
  // Without a hub that serves the keyspace, returns the keys of the changes that wait. Fails with `no_peer`
  // unless this replica is a device and a hub has once answered it about the keyspace, and like a read.
  // O(leaves of the keyspace).
  Result<std::string> only_here(std::string_view name);
  // Empties a keyspace on this device, so that it gets the state of its hubs again. Returns only_here() of
  // the moment before, and puts that into set_aside(). Use it if the hubs can't accept the device's changes;
  // see docs/apps/delivery.md.
  //
  // Links go on as after drop_keyspace(). Handles on the keyspace stay valid. Fails like only_here(), and
  // with `damaged` if the hub's data differs at equal versions, because this copy may be the only good one.
  // Nothing changes then. Also fails like drop_keyspace().
  Result<std::string> start_over(std::string_view name, StartOverOptions options = {});
  // Returns what would be lost with this replica. If that is nothing, other hubs keep all its changes, also
  // those of other writers, and its attached files. See docs/operate/deletion.md.
  //
  // Asks the hubs, and waits up to `timeout` for their proofs. Later writes don't delay it. Without time, it
  // takes what the linked hubs said last. Fails only like set_aside(). The hubs read their copies again, so
  // don't poll it; deliveries() costs less.
  Result<std::vector<LastCopy>> last_copies(std::chrono::milliseconds timeout);

  // Returns the names of keyspaces that connected peers have and this replica doesn't, sorted. To get the
  // data of one, open it with keyspace(). Empty without links. O(names that peers offer).
  std::vector<std::string> offered() const;
  // Calls `notify` with the names of keyspaces that a peer offers and this replica doesn't have, as soon as
  // it learns of them. A name may come again with another peer or a new link. Calls run like those of
  // Keyspace::watch(), so they may open the keyspaces. If too many names wait at once, some are left out;
  // offered() returns them all.
  [[nodiscard]] Subscription watch_offered(std::function<void(std::span<const std::string>)> notify);

  // ---- delivery; see docs/apps/delivery.md ----
  // Returns whether all of a device's work is safe, whether its data is current, and what the user must do.
  // Asks nobody, so it is cheap. A hub is never current. Inside a callback under the lock, and after close(),
  // it returns an empty summary.
  SyncSummary summary();
  // Calls `notify` when summary() has changed in more than its time. Calls run like those of
  // Keyspace::watch().
  [[nodiscard]] Subscription watch_summary(std::function<void(const SyncSummary&)> notify);
  // Waits until this device has what its connected hubs had at the call: its user's roles, and the data of
  // all keyspaces that it has or holds. Asks no members, and doesn't wait for the device's own changes. Fails
  // like Keyspace::catch_up() without members, but skips empty keyspaces that the hubs refuse.
  Result<void> catch_up_all(std::chrono::milliseconds timeout);
  PendingCall catch_up_all_async(std::chrono::milliseconds timeout, Completion<void> done);
  [[nodiscard]] std::unique_ptr<Polled<void>> begin_catch_up_all(std::chrono::milliseconds timeout);
  // Returns Keyspace::delivery() of all keyspaces but Syncline's own, sorted by name.
  std::vector<Delivery> deliveries() const;
  // Calls `notify` when a keyspace is opened or its state of delivery has changed. A slow watcher gets only
  // the newest state of each keyspace. Calls run like those of Keyspace::watch().
  [[nodiscard]] Subscription watch_deliveries(std::function<void(const Delivery&)> notify);
  // Returns the work that was set aside, oldest first. It stays until restore() or dismiss(), also in backups
  // and after purge(), and no peer gets it. Only work that the rules alone set aside returns by itself, when
  // they are corrected. The list is full at EngineOptions::log_unsent_bytes_max, but an empty one takes an
  // item of any size. Fails like a read.
  Result<std::vector<SetAside>> set_aside();
  // Counts the items of set_aside() that aren't `lost_by_hub`, without reading values. Fails like a read.
  Result<std::size_t> count_set_aside();
  // Repeats the changes of an item as if they had arrived late, so newer edits win. Removes the item in the
  // same commit, and waits for the disk. On error, nothing changes. Fails like dismiss(), and with
  // - `denied` if the access or a rule forbids the result;
  // - `no_peer` until the keyspace has loaded all that the changes build on;
  // - `aborted` if the item is uncertain, and `unsupported` if it isn't restorable.
  // If the item has returned by itself, this call and dismiss() succeed, and do nothing.
  Result<void> restore(std::uint64_t id, RestoreOptions options = {});
  // Removes an item from set_aside(), and waits for the disk. Fails with `invalid_argument` if there is no
  // such item, and otherwise like update().
  Result<void> dismiss(std::uint64_t id);
  // Calls `notify` when set_aside() may have changed. Calls run like those of Keyspace::watch().
  [[nodiscard]] Subscription watch_set_aside(std::function<void()> notify);
  // Returns whether this device needs a new token for Node::log_in(), now or soon. Unlike
  // Obstacle::needs_login, it also shows without a keyspace, and beside other obstacles.
  bool needs_login() const;
  // Calls `notify` when needs_login() may have changed. Calls run like those of Keyspace::watch().
  [[nodiscard]] Subscription watch_login(std::function<void()> notify);
  // Returns the work that this hub doesn't take, sorted by device and keyspace. Covers connected devices, and
  // up to 256 that it has turned away in the last ten minutes. O(links + what is returned).
  std::vector<RefusedWork> refused_work() const;

  // Returns a handle on the attached files of all keyspaces; see docs/apps/attachments.md.
  Attachments files() const;

  // ---- in sync, ready, healthy? See docs/operate/health.md ----
  // Like Node::wait_until_synced(), for all links of this replica. Use it with a transport of your own, on
  // another thread than the one that moves the bytes.
  Result<void> wait_until_synced(std::chrono::milliseconds timeout);
  Result<void> wait_until_synced_with(std::chrono::milliseconds timeout, SyncOptions options);
  PendingCall wait_until_synced_async(std::chrono::milliseconds timeout, Completion<void> done);
  PendingCall wait_until_synced_async(std::chrono::milliseconds timeout, SyncOptions options,
                                      Completion<void> done);
  // Succeeds if this replica has its cluster's data, and takes writes. Fails with `no_peer` while a new
  // replica awaits its first sync, with `storage` if the disk hangs, with `damaged` if the store is a copy
  // that has failed its check (docs/operate/backup.md), and otherwise like check_writable().
  Result<void> check_ready();
  // Returns what is wrong now, and what is worth knowing. is_healthy() judges the result. The log gets each
  // finding once, after it has lasted some seconds. While the disk hangs, returns only that finding, because
  // the other checks might hang, too. O(links + keyspaces + attached files).
  std::vector<Finding> findings();

  // ---- groups of hubs; see docs/operate/groups.md ----
  // Returns ReplicaOptions::hold, sorted, and without prefixes that another one covers.
  std::vector<std::string> held_prefixes() const;
  // Returns the keyspaces that no connected hub holds or has, sorted. These are keyspaces of this replica,
  // and on a hub also those that its devices offer. A hub counts itself, except for keyspaces outside its
  // prefixes. O(keyspaces · hubs).
  std::vector<std::string> unheld() const;
  // Drops the keyspaces that begin with `prefix` and that ReplicaOptions::hold doesn't cover, once other hubs
  // have all their changes on disk. It waits for each connected hub that holds such a keyspace, of which
  // there must be one, and for each member whose own prefixes name it. Meanwhile these keyspaces take no
  // changes from peers. Leaves agreed keyspaces and their votes alone. Returns how many keyspaces it dropped.
  //
  // Each of those hubs also reads its file's copy again. If that takes longer than `timeout`, call again: an
  // answer counts for a minute. Hubs that are leaving don't count, nor do ephemeral ones for a lasting copy.
  //
  // Fails with `invalid_argument` if `hold` is empty or covers `prefix`, and with `timeout`, which names what
  // is missing. Nothing is dropped then. Also fails like drop_keyspace().
  //
  // Afterwards, an update under the prefix fails with `no_peer` if it reads or removes something, until its
  // keyspace has got the data from a hub again. drop_keyspace() ends that wait. Update tokens stay valid.
  Result<std::size_t> hand_over(std::string_view prefix, std::chrono::milliseconds timeout);

  // ---- members; see "Members" in docs/guide.md ----
  // Members are the replicas that count for stability (Keyspace::stable_version()). Their list is a keyspace
  // of its own, `syncline.members`. All links share it, and update() refuses to write to it. Only the
  // functions below change the list. A member that is away stays on it, and stability waits for that member.
  //
  // Returns the id of this store: 16 hexadecimal digits. It stays the same while the file exists, and copies
  // of the file have it, too. A replica in memory gets a new id each time, and so does one whose file was
  // lost.
  std::string member_id() const;
  // Adds a store to the list, or changes its label. From now on, stability waits for this store. Fails with
  // `invalid_argument` for a malformed id or a label above 256 bytes, and for an ephemeral node. Otherwise
  // fails like update().
  Result<void> add_member(std::string_view id, std::string_view label = {});
  // Removes a store from the list, so that stability no longer waits for it. If it comes back, changes that
  // it hadn't sent yet still arrive. Fails with `invalid_argument` if it isn't on the list.
  Result<void> remove_member(std::string_view id);
  // Returns the list as this replica knows it, sorted by id.
  Result<std::vector<Member>> members() const;

  // ---- agreed keyspaces; see docs/apps/agreed.md ----
  // Creates a keyspace whose changes are agreed (Keyspace::agree()), with this replica as its only voter. Its
  // name begins with "agreed/". Call it once, on one replica: others open the keyspace and connect. Fails
  // with `invalid_argument` if there is such a keyspace already, and otherwise like update().
  Result<void> found(std::string_view keyspace);
  // Returns under which id this replica votes in an agreed keyspace, for set_voters(). A store that was
  // restored or copied gets another id, and doesn't vote before that one is named. The other voters do so by
  // themselves for a hub whose files were moved. Fails like update().
  Result<ActorId> voter_id(std::string_view keyspace);
  // Gives a store in a file its vote back, after it was moved or lost its proof in another way. The caller
  // promises that the files are the newest ones, and that no copy of them ever votes. Otherwise the voters
  // may decide two different changes. So prefer set_voters() while a majority is left. Call it before this
  // replica connects. Fails with `denied` if the store wasn't one of the voters, and otherwise like update().
  Result<void> vouch(std::string_view keyspace);
  // Returns the ids of the voters. Empty if this replica doesn't know the keyspace.
  std::vector<ActorId> voters(std::string_view keyspace) const;
  // Returns how the voters are, as far as this replica knows. Sends nothing. O(voters · links).
  Voting voting(std::string_view keyspace) const;
  // Replaces the voters by these, which may be any others. Call it on a voter. Three voters go on while one
  // is away, and five while two are. Returns when a majority of the new voters has all changes. Fails with
  // `no_peer` if a new voter isn't connected in time, with `denied` on another replica than a voter, and
  // otherwise like Keyspace::agree().
  Result<void> set_voters(std::string_view keyspace, const std::vector<ActorId>& voters,
                          std::chrono::milliseconds timeout);
  // Gives up this replica's copy of an agreed keyspace, and gets the keyspace from peers again. Use it on
  // each replica with the wrong order after the keyspace was founded twice, and on a device whose requests no
  // hub accepts. Returns the data that it gave up, like Keyspace::to_json() with all types. Unless a linked
  // hub is known to keep all of it, also puts that data into set_aside().
  //
  // Links go on as after drop_keyspace(). Handles stay valid. Watchers hear of no removals, but
  // Keyspace::watch_drop() reports the drop, and Keyspace::repairs() grows. The replica gets a new
  // voter_id().
  //
  // Fails with `no_peer` unless a linked peer has the keyspace, and with `denied` on a voter unless a linked
  // peer follows another order. Nothing changes then. Also fails like drop_keyspace().
  Result<std::string> rejoin(std::string_view keyspace);
  // Goes on with this hub's copy of an agreed keyspace whose voters are lost for good, under the same name.
  // This hub becomes the only voter. Decisions that it lacks are undone, all leases are lost, and later
  // fences exceed all earlier ones unless the clock is behind. Other replicas set their copies aside, and get
  // this one. Watchers and handles fare as in rejoin(). Holds the whole keyspace in memory.
  //
  // First asks the voters for up to `timeout`, and fails with `aborted` if they decide. Fails with `no_peer`
  // if the keyspace isn't here or a linked hub has newer data, and with `denied` on a device or an ephemeral
  // node. Nothing changes then. If the disk fails or the process ends, the recovery either hasn't begun, or
  // goes on by itself.
  Result<void> recover(std::string_view keyspace,
                       std::chrono::milliseconds timeout = std::chrono::seconds(10));

  // ---- agreed keyspaces whose order etcd, ZooKeeper or Consul keeps; see docs/bridges/order.md ----
  // Creates an agreed keyspace without voters. `order` (store/order.h) decides about its changes for good.
  // Call it once, on one replica, which then uses this order. Fails with `invalid_argument` if the keyspace
  // was founded before, with `no_peer` if the order can't be reached, and otherwise like Keyspace::agree().
  Result<void> found(std::string_view keyspace, std::shared_ptr<Order> order,
                     std::chrono::milliseconds timeout = std::chrono::seconds(10));
  // Lets Keyspace::agree() and Keyspace::catch_up() ask this order from now on. Call it after each start, on
  // each replica that shall write. The others get the changes over their links. Doesn't contact the order.
  // Fails with `invalid_argument` if the keyspace has voters.
  Result<void> use_order(std::string_view keyspace, std::shared_ptr<Order> order);
  // Deletes the old decisions of the keyspace from the order, so that it doesn't grow for ever. Afterwards a
  // replica that is behind gets them from other replicas only. So this first waits until every member
  // (add_member()) has them on disk. Returns how many it deleted. Fails like Keyspace::wait_stable() and
  // Keyspace::catch_up().
  Result<std::uint64_t> trim_order(std::string_view keyspace, std::chrono::milliseconds timeout);

  // ---- calls with a completion, for event loops; see store/pending.h ----
  PendingCall catch_up_async(std::string_view name, std::chrono::milliseconds timeout,
                             Completion<std::optional<Keyspace>> done);
  // Makes a call that has no form with a completion, such as last_copies() or one of Grants:
  //
  //   const auto ask = [](Replica& db, auto left) { return Grants(db, left).of("shop"); };
  //   replica.in_background<std::vector<Grantee>>(10s, ask, done);
  //
  // `call` gets the time that is left, and should capture by value. These calls take turns on one thread, so
  // a slow one holds up the others. If `call` throws, `done` gets `aborted`. With ReplicaOptions::host_runs,
  // fails with `unsupported`.
  template <class T>
  PendingCall in_background(std::chrono::milliseconds timeout, BlockingCall<T> call, Completion<T> done) {
    const auto result = std::make_shared<std::optional<Result<T>>>();
    return begin_blocking(
        timeout,
        [result, call = std::move(call)](Replica& replica, std::chrono::milliseconds left) {
          result->emplace(call(replica, left));
        },
        [result, done = std::move(done)](Result<void> ran) {
          done(ran ? std::move(**result) : Result<T>(tl::unexpected(std::move(ran.error()))));
        });
  }

  // ---- for an application that drives the replica; see ReplicaOptions::host_runs ----
  // Does the work that is due: commits gathered updates, checks the next pages of the file, and calls
  // watchers. If the commit fails, flush() returns the error.
  void run();
  // Returns when run() is next due, on the monotonic clock of now(). Returns milliseconds::max() for never,
  // and if the replica has its own thread. Ask again after each call on the replica, because an update may
  // make it earlier.
  std::chrono::milliseconds deadline() const;

  EngineMetrics metrics() const;
  // Returns how far the keyspaces are that receive state from a peer, sorted by name. O(keyspaces).
  std::vector<PassProgress> passes() const;
  // Returns the notices since the last call (divergence, amnesia, drift...), but only the last `notices_max`.
  // The log gets them as they happen.
  std::vector<Notice> notices();

  // Fails with the reason if the store takes no writes now, for example with `disk_full`.
  Result<void> check_writable();
  // Returns the health of the file. Empty if there is none. The log gets damage as it is found.
  FileHealth health() const;
  // Checks the whole file for damage now, a little at a time, so that other threads can go on. Quarantines
  // damaged leaves, and compares each keyspace with its digest. Returns health() at the end. Fails with
  // `unsupported` if the replica isn't in a file, and with `storage` if the file can't be read.
  Result<FileHealth> scrub();
  // Frees the caches of the replica and of its tables, for example when the system warns of low memory. With
  // glibc, the process then returns its free memory to the system. Loses nothing, but the next reads are
  // slower. Waits for running queries. Fails with `closed`, and with `invalid_argument` inside an update.
  //
  // A replica in memory also cuts each recent log to 64 KiB, but keeps the changes that no peer has.
  Result<void> trim_memory();
  // Stops waiting for a peer to repair the keyspace: takes its quarantined leaves for absent, and all others
  // as they are. This removes nothing at peers: a hub that still has the data brings it back, and so may a
  // device (docs/operate/durability.md). Fails with `invalid_argument` for an unknown keyspace, with
  // `unsupported` for an agreed one, and like a write.
  Result<void> give_up_damage(std::string_view keyspace);
  // Ends the report FileHealth::has_lost_commits. Changes no data. Fails with `disk_full` or `storage`.
  Result<void> give_up_lost_commits();

  // Copies the replica to a file while other threads read and write. The copy shows one moment and includes
  // everything written before the call. It has no identity, so you can open it as a separate replica with the
  // same data (docs/operate/durability.md). This is also a way to save a replica that is in memory.
  //
  // The copy has no recent logs, but it has the hidden edits and replaced elements that purge() removes. If a
  // device's changes must stay in it, the log gets a warning. Needs room for one copy. Fails with
  // `invalid_argument` if `path` exists, and with `disk_full` or `storage`.
  // If pages of the store are lost or a keyspace is withheld, saves the rest, and then fails with `damaged`.
  //
  // Then copies the attached files that the replica has to the folder `path` + "-files". If that fails, the
  // copy of the store stays. During Attachments::pause_deletion(), it leaves the files to the caller.
  //
  // A new replica that awaits its first sync lacks its cluster's data. So it makes no backup, and fails with
  // `no_peer`, unless it has writes of its own or `options` force it.
  Result<void> backup(const std::string& path);
  Result<void> backup_with(const std::string& path, const BackupOptions& options);
  // Like backup(), but first checks the whole store, and returns what is damaged in the copy.
  Result<DamagedData> checked_backup(const std::string& path, const BackupOptions& options = {});
  // Removes erased and overwritten values from the store: drops the recent logs and unfinished passes, and
  // rewrites the file. Peers keep their own copies; docs/operate/removing.md lists what else remains.
  // Afterwards, older versions may be `version_too_old`, and links may have to connect again. The tables of
  // queries are built again. Hidden edits and overwritten elements are removed by ordinary changes.
  //
  // All other calls wait meanwhile. Needs room for two more copies of the data. Fails with `disk_full`,
  // `damaged` or `storage`, and loses no data then.
  Result<Purged> purge();
  // Returns the format of the replica's file, or 0 without a file. Opening gives each file format 7. On a
  // full disk, a file keeps format 6 until its first commit.
  int disk_format() const;
  // Packs the documents that an older release has stored into the compressed blocks of format 7. Other calls
  // go on meanwhile. Fails with `unsupported` without a file, `invalid_argument` unless `format` is 7,
  // `aborted` during another conversion, `disk_full`, `damaged` or `storage`. After a failure or a crash, the
  // data is whole, and another call does the rest.
  Result<void> convert(int format);

  // Binds this store to a cluster. Later calls only compare the name, and fail with `wrong_cluster` if it
  // differs. But an empty store that still awaits its first sync takes another name while it has no node and
  // no link. A name has 1 to 255 bytes.
  Result<void> bind_cluster(std::string_view cluster);

  // ---- for transports ----
  // Notes that this replica is a hub. Otherwise, a replica with a name counts as a device, which may have to
  // push each of its changes. Call it before write_as().
  void declare_hub();
  // Writes under actors with this prefix from now on, because hubs with a policy accept no others.
  // Hubs also accept `former`. Moves changes that no peer has to such an actor. Call it before connect().
  // The file of a device keeps the prefix, for what the next run writes before this call.
  Result<void> write_as(const ActorPrefix& prefix, std::vector<ActorPrefix> former = {});
  // Sets the name that edit records give as their writer: the name from which the prefix of write_as() comes.
  // The store keeps it. Has no effect without ReplicaOptions::judged. A Node calls it by itself.
  Result<void> name_writer(std::string_view name);
  // Creates a link to a peer. The caller moves the bytes; see Link.
  //
  // Calls `wake`, on any thread and without the lock, when send() may have a new frame or deadline() became
  // earlier. Doesn't call it again until send() has returned nothing, and never on two threads at once. If
  // the store belongs to another cluster, the link can't be used; see Link::error().
  class Link;
  std::unique_ptr<Link> connect(const SessionOptions& options, std::function<void()> wake);

  // Returns the time on this replica's clocks.
  Time now() const;
  // Writes a line to the log hook, if there is one, so that a transport can use the replica's log. Any thread
  // may call it. The hook runs on that thread, without the lock.
  void log(LogLevel level, std::string_view text,
           const std::vector<std::pair<std::string, std::string>>& fields = {}) const;

 private:
  friend class detail::ReplicaHandle;
  explicit Replica(const detail::ReplicaHandle& state);
  void close() noexcept;
  PendingCall begin_blocking(std::chrono::milliseconds timeout,
                             std::function<void(Replica&, std::chrono::milliseconds)> call,
                             Completion<void> done);
  detail::ReplicaHandle state_;
};

// One conversation with one peer. The transport has these duties:
// - Send the frames that send() returns until it returns nothing: at once, after each receive() and run(),
//   and after `wake`.
// - Give incoming bytes to receive().
// - Call run() when deadline() has come. Ask for the deadline again after each of these calls.
// - Close the connection when error() returns an error.
//
// Any thread may call this, but only one at a time may be in receive(), and only one in send(). May outlive
// the replica.
class SYNCLINE_EXPORT Replica::Link {
 public:
  // Ends the conversation. Afterwards `wake` doesn't run, unless `wake` itself destroys the link.
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Takes bytes from the stream: any number of frames, or parts of one. On error, send() may still return
  // frames that tell the peer the reason. Send them, then close the connection.
  Result<void> receive(std::string_view bytes);
  // Returns the next frame for the peer, or nothing. Call it only while the transport has room. Frames are
  // created when you ask for them, so no queue builds up here.
  std::optional<std::string> send();
  // Like send() and receive(), but also say whether send() has a frame now. If not, leave that call out:
  // `wake` tells of the next frame. To know this, the link makes one frame ahead.
  std::optional<std::string> send(bool& has_more);
  Result<void> receive(std::string_view bytes, bool& has_more);
  // Does the work that is due.
  void run();
  // Returns when run() is next due, on the monotonic clock of Replica::now(). Returns milliseconds::max() for
  // never.
  std::chrono::milliseconds deadline() const;
  // Returns why this link can't be used any more, or nothing if it can: receive() returned an error, the
  // store failed, a keyspace was dropped, or the replica was closed. Check it after each `wake`, too.
  std::optional<Error> error() const;

  // Notes the name that the peer has proved, which its presence gets (Keyspace::set_presence()). Call it
  // before receive(). A peer whose name has more than 512 bytes shows no presence.
  void name_peer(std::string name);
  // Returns whether all keyspaces that both replicas have were found equal. Keyspaces that only the peer has
  // don't count, unless `hold` matches them; see Replica::offered().
  bool in_sync() const;
  // Returns the metrics of this link, also after its end.
  SessionMetrics metrics() const;

 private:
  friend class PeerLink;
  explicit Link(std::unique_ptr<PeerLink> impl);
  std::unique_ptr<PeerLink> impl_;
};

namespace detail {
inline const ReplicaHandle& ReplicaHandle::of(const Replica& replica) { return replica.state_; }
inline Replica ReplicaHandle::replica() const { return Replica(*this); }
}  // namespace detail

}  // namespace syncline
