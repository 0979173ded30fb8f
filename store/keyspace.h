// Handles through which an application reads and writes one keyspace.
//
// Start with Keyspace::update() and doc(). docs/guide.md explains them, and the other types, step by step.
#pragma once

#include <absl/functional/function_ref.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../crdt/leaf_key.h"
#include "../crdt/value.h"
#include "../crdt/version.h"
#include "../sync/record.h"
#include "attachments.h"
#include "delivery.h"
#include "edits.h"
#include "event.h"
#include "member.h"
#include "pending.h"
#include "polled.h"
#include "reader.h"
#include "replica_handle.h"
#include "update.h"

namespace syncline {

class Lease;
struct ActorPrefix;
struct PeerLag;
struct KeyspaceSlot;

// Whether JSON names the type of each object, or only where it would be ambiguous.
enum class JsonTypes { where_needed, always };

// One live dot: a write that no other write or removal has replaced.
struct LiveWrite {
  std::vector<std::string> path;  // The names in maps that lead from the key to the object.
  Type type{};                    // The object's type.
  std::string element;            // Like Event::element. For a counter, the actor that counted.
  Dot dot;                        // The writer, and the number of this write among its own.
  // When it was written, on the writer's clock, or the timestamp that the caller gave. For types other than
  // registers and maps, it is empty once the log has dropped the change.
  std::optional<std::chrono::milliseconds> time;
  // What was written. Empty for a removal, and for types whose writes add up, such as counters.
  std::vector<Value> values;
  bool lost = false;  // Readers don't see this write, because a concurrent one won.
};

// What another replica shows in a keyspace while it is connected; see Keyspace::set_presence().
struct PeerPresence {
  std::string name;   // The name that it proved to its hub. Empty if it has none.
  ActorId id;         // Tells replicas of one name apart. Each draws a new one when it is opened.
  std::string value;  // Its own claim, so treat it like other input from outside.
  friend bool operator==(const PeerPresence&, const PeerPresence&) = default;
};

class Keyspace;
class KeyspaceHome;

namespace detail {
// Like Keyspace::read(), but beside other reads. The Reader may fail at any point, and `look` then runs
// again. So it must only read objects, run no function of the app, and replace its whole result each time.
SYNCLINE_EXPORT Result<void> read_repeatable(const Keyspace& keyspace, absl::FunctionRef<void(Reader&)> look);
}  // namespace detail

// Views read one place. They own what they need, so you can keep them as long as you like.
using DocumentView = Document::View<KeyspaceHome>;
using CounterView = PnCounter::View<KeyspaceHome>;
using SetView = OrSet<Value>::View<KeyspaceHome>;
using MapView = LwwMap<Value>::View<KeyspaceHome>;
using RegisterView = LwwRegister<Value>::View<KeyspaceHome>;
using TextView = Text::View<KeyspaceHome>;
using ListView = List::View<KeyspaceHome>;

// A handle on one keyspace. It is cheap to copy. Any thread may use it; one lock guards the replica. Reads
// are local, see every update that has returned, and don't wait for a commit. A short read through a view
// passes a long read between two of its leaves. In memory, such reads run in parallel, except in texts and
// lists. In a file, lookups of cached elements, fields of maps and registers do.
//
// Calls fail with `storage` or `damaged` if the disk does, and with `closed` after the Replica was destroyed
// or the keyspace dropped, and in a forked child. Calls that return no Result then behave as if the keyspace
// were empty.
//
// Some functions that you pass in run under the lock: those of update(), read(), for_each(), for_each_key()
// and wait_until(), and the first one of read_and_watch(). Inside them, a call on the replica that returns a
// Result fails with `invalid_argument`. Any other call returns nothing, and makes the enclosing one fail so.
// These functions may begin *_async() calls, and destroy any object. They never overlap, so they may share a
// mutex. A thread that holds that mutex elsewhere must not call the replica.
class SYNCLINE_EXPORT Keyspace {
 public:
  // How many tokens of updates each replica remembers; see update().
  static constexpr std::size_t tokens_max = Record::tokens_max;
  static constexpr std::size_t token_bytes_max = 256;
  static constexpr std::size_t presence_bytes_max = 1'024;

  // The text lives as long as the replica or any handle on its keyspaces.
  const std::string& name() const;

  // Runs `write` and commits what it wrote as one change. Returns a version that covers the change. By then
  // the change is on disk, unless there is a ReplicaOptions::commit_window. An update that writes nothing
  // makes no change. Concurrent updates share commits, so `write` may read changes that aren't on disk yet.
  // If their commit fails, this update fails, too.
  //
  // On error, nothing was written. Fails with the first error that `write` met, `too_large` (EngineOptions
  // has the limits), `storage` or `disk_full`. If `write` throws, nothing was written either, and the caller
  // gets the exception.
  Result<Version> update(absl::FunctionRef<void(Update&)> write);

  // Like update(), but only once for each token. If an update with this token has already succeeded in this
  // keyspace, writes nothing and returns a version that covers it. Use it for work that is retried, such as a
  // request.
  //
  // This replica remembers its last `tokens_max` tokens, even after a restart. Other replicas don't know
  // them. Also fails with `invalid_argument` unless the token has 1 to `token_bytes_max` bytes.
  Result<Version> update(std::string_view token, absl::FunctionRef<void(Update&)> write);

  // Like update(), but for defaults that every replica writes, such as a welcome text. They exist once,
  // however many replicas seed them. Each other write beats them, and erased ones never come back. Call it at
  // every start, before other writes. If this replica has the seed already, does nothing. If its
  // role may not write the keys, does nothing and returns an empty version.
  //
  // `write` runs twice, each time on an empty keyspace. It must make the same calls in the same order on all
  // replicas. Anything else is another seed; see docs/types/seeds.md.
  //
  // Fails like update(). Also fails with `invalid_argument` in an agreed keyspace, for rights of a bounded
  // counter, for timestamps from 2^32 on, and for a default that this replica has from another seed.
  Result<Version> seed(absl::FunctionRef<void(Update&)> write);

  // Like update(), but for an agreed keyspace, where a majority of the voters decides each change. All
  // replicas apply these changes in one order. Each takes effect as if nothing else had run since it read. So
  // two replicas can't take the same name. Replica::found() creates such a keyspace.
  //
  // Runs `write` again if something that it read was changed meanwhile. Returns when this replica has the
  // decided change on disk. Until then, no reader sees it. If `write` aborts or fails, catches up and runs it
  // again, so that an old copy never causes a refusal.
  //
  // Instead of voters, a system such as etcd can decide; see Replica::use_order().
  //
  // Fails like update(). Also fails with `no_peer`, without an effect, if no voter can be asked, or if an
  // earlier request found no majority and there still is none. After a `timeout`, the change may still take
  // effect.
  Result<Version> agree(absl::FunctionRef<void(Update&)> write, std::chrono::milliseconds timeout);

  // Waits until nobody holds `key` in this agreed keyspace, and then holds it: for a lock, an election, or a
  // service that registers itself. Other replicas read `value` from the register at `key`. If this process
  // dies or is cut off, the key is free again soon after `ttl`. The wait for that counts across calls, so
  // `timeout` may be shorter than the holder's ttl. See store/lease.h.
  //
  // Fails with `timeout` if the key isn't free in time or no majority of the voters answers, and with
  // `invalid_argument` unless `ttl` is between Lease::ttl_min and Lease::ttl_max. Otherwise like agree(), but
  // keeps trying while there is `no_peer`.
  Result<Lease> hold(std::string_view key, const Value& value, std::chrono::milliseconds ttl,
                     std::chrono::milliseconds timeout);

  // ---- reads: each call sees one moment ----
  DocumentView doc(std::string_view key) const;
  CounterView counter(std::string_view key) const;
  SetView set(std::string_view key) const;
  MapView map(std::string_view key) const;
  RegisterView reg(std::string_view key) const;
  TextView text(std::string_view key) const;
  ListView list(std::string_view key) const;
  // Reads an object of any type, such as shop.at<GCounter>("visits").total(). For a type of your own, this
  // constructs a T::View<KeyspaceHome> from a KeyspaceHome.
  template <class T>
  typename T::template View<KeyspaceHome> at(std::string_view key) const;
  // Calls `look` with a Reader, which reads several places, and the version, at the same moment. Fails if one
  // of these reads failed.
  Result<void> read(absl::FunctionRef<void(Reader&)> look) const;

  // Calls `visit` for the keys that start with `prefix`, in byte order, until it returns false. A key comes
  // once for each type under it. O(keys · log leaves).
  Result<void> for_each_key(std::string_view prefix,
                            absl::FunctionRef<bool(std::string_view key, Type type)> visit) const;
  // Returns everything under the keys that start with `prefix`, as JSON text. docs/guide.md has the mapping.
  // With JsonTypes::always, Update::write_json() can write the text to another keyspace, which then reads the
  // same.
  Result<std::string> to_json(std::string_view prefix = {}, JsonTypes types = JsonTypes::where_needed) const;
  // Returns the live writes under the key with their writers, in the order of leaves and dots. This includes
  // concurrent writes. O(dots under the key).
  //
  // Documents come last, with the writes of their members and of replaced elements. There the `element` is a
  // JSON Pointer, and the value is JSON text.
  Result<std::vector<LiveWrite>> describe(std::string_view key) const;
  // Returns the keys that start with `prefix` and whose documents have conflicts(), sorted. Erased documents
  // with hidden edits are among them. The first call in a keyspace reads all of it, in slices. Later ones
  // read only the documents that have changed since, also after a restart. Fails like read().
  Result<std::vector<std::string>> keys_with_conflicts(std::string_view prefix = {}) const;

  // ---- watching and waiting ----
  // Calls `notify` for each change, made here or by a peer, that changes what is read under keys that start
  // with `prefix`, or their conflicts. Ends with the Subscription, which is empty if the replica is closed.
  //
  // `notify` runs after the commit and without the lock. It may call anything, even update(), and may read a
  // newer state than that of its batch. In the whole replica, only one watcher runs at a time, in the order
  // of commits. If `notify` throws, the exception is logged and dropped.
  //
  // It runs on ReplicaOptions::executor, if there is one. Otherwise a thread of yours that commits calls the
  // watchers of that commit, unless another thread is calling watchers. The replica's callback thread calls
  // the rest, so no watcher holds up a node's own thread. docs/apps/embedding.md has the details.
  Subscription watch(std::string_view prefix, std::function<void(const EventBatch&)> notify);
  // Like watch(), for a watcher that can do without some events.
  Subscription watch(std::string_view prefix, std::function<void(const EventBatch&)> notify,
                     WatchOptions options);
  // Watches like watch(), but starts after `since`, such as the version of the last batch that the program
  // handled before it ended. `notify` misses nothing and gets nothing twice.
  //
  // What changed since then comes first, as one batch with `replayed` set, usually before this returns. Each
  // of its events shows what is there now, in `after`. `before` is always empty, because the log has no
  // removed values. An event with neither means that nothing is left of this element, field or object. For an
  // MvRegister, it also comes before the present values: the earlier ones are gone.
  //
  // Fails with `invalid_argument` if this replica lacks a part of `since`, and else with `version_too_old`
  // like changes_since(). In both cases, start again with read_and_watch(), or use watch_or_snapshot().
  // Otherwise fails like read(). O(leaves that changed since), or O(leaves) beyond the log.
  Result<Subscription> watch(std::string_view prefix, const Version& since,
                             std::function<void(const EventBatch&)> notify);
  // Like watch() from a version. But if it can't tell what changed since then, the first batch `is_snapshot`.
  // Fails like read().
  Result<Subscription> watch_or_snapshot(std::string_view prefix, const Version& since,
                                         std::function<void(const EventBatch&)> notify);
  // Calls `look` like read(), then watches like watch(). `notify` gets exactly the changes that `look` didn't
  // see, so you can mirror the keyspace somewhere else. Fails like read(), or if an earlier commit fails;
  // then nothing is watched.
  Result<Subscription> read_and_watch(std::string_view prefix, absl::FunctionRef<void(Reader&)> look,
                                      std::function<void(const EventBatch&)> notify);
  Result<Subscription> read_and_watch(std::string_view prefix, absl::FunctionRef<void(Reader&)> look,
                                      std::function<void(const EventBatch&)> notify, WatchOptions options);
  // Calls `notify` each time this replica drops the keyspace, also in Replica::start_over() and rejoin(). All
  // data is gone then, so clear what you mirror. `notify` runs like the other watchers: after all batches
  // from before the drop, and before all later ones. Ends with the Subscription, which is empty if the
  // replica is closed. While a keyspace has no such watch, its watchers get a drop as removals, except on a
  // hub.
  Subscription watch_drop(std::function<void()> notify);
  // Waits until this replica has all of `version`. Fails with `timeout`, measured on the system's steady
  // clock and not on ReplicaOptions::clock. Don't call it on the thread that has to receive the version, such
  // as a transport's.
  Result<void> wait_for(const Version& version, std::chrono::milliseconds timeout) const;
  // Waits until `enough` returns true. Calls it now and after each commit, on a consistent state. Fails like
  // wait_for().
  Result<void> wait_until(absl::FunctionRef<bool(Reader&)> enough, std::chrono::milliseconds timeout) const;
  // Asks the connected peers that have the keyspace for a change that only they can make. Types such as
  // BoundedCounter use it. `leaf` is the object's leaf key with an empty element. `request` has the type's
  // own format and at most 64 bytes. Returns at once, and the request may get lost. Fails like
  // BasicBoundedView::request().
  Result<void> ask(std::string_view leaf, std::string_view request) const;
  // Returns the keys that changed since `version`, sorted. This includes removed keys. Where the log doesn't
  // reach back so far, it reads all keys. Then it fails with `version_too_old` if something may have been
  // erased in that time, unless `version` is empty. It also fails so if `version` has writes of this
  // store that a restore has undone. In both cases, read everything. Writes of others that a restore has
  // undone look like those of a peer that is ahead, so compare repairs(), too.
  Result<std::vector<std::string>> changes_since(const Version& version) const;
  // Like changes_since(), but never reads all keys: fails with `version_too_old` wherever the log doesn't
  // reach back so far. Both calls ignore the writes of peers that this replica lacks.
  Result<std::vector<std::string>> logged_changes_since(const Version& version) const;
  // Returns a number that grows when this replica changes data in a way that versions don't show. It does so
  // to repair damage, and after a copy of its store wrote under its id. Watchers get such changes, but
  // changes_since() and a watch() from a version miss them. A file that was restored or copied gets a new
  // number, too. So store this number with your version, and read everything again if it differs. It survives
  // a restart.
  std::uint64_t repairs() const;

  // ---- what all members have; see "Members" in docs/guide.md ----
  // Returns the version that every member (Replica::add_member()) is known to have on disk, by the
  // acknowledgements that peers pass on. It is empty while that is unknown: without members, until all of
  // them have answered since the list grew, and for a moment after a restart. It lags behind, but nothing
  // that must be safe depends on it.
  Version stable_version() const;
  // Waits until every member has all of `version` on disk. Fails with `timeout`, which names the missing
  // members, and with `invalid_argument` if there are no members; otherwise like wait_for().
  Result<void> wait_stable(const Version& version, std::chrono::milliseconds timeout) const;
  StabilityReport stability() const;
  // Removes what edits have left in documents, texts and lists, once all members have it. That is the garbage
  // of this replica, and, on the first member of the list, that of writers that are gone. Checks the next
  // `leaves_max` leaves after those of the last call, and makes an ordinary change. Fails like update(). A
  // replica with links does this by itself; see ReplicaOptions::collect_leaves. The hidden edits of a
  // document go only 30 days after such a walk first met them.
  //
  // Also removes what is left of this replica's share in a counter that a peer has erased. That needs no
  // members.
  Result<Collected> collect(std::size_t leaves_max = 1'024);

  // ---- confirmed writes and fresh reads; see docs/concepts/consistency.md ----
  // Waits until enough members (Replica::add_member()) have all of `version` on disk, and returns how many
  // have it. This replica counts, too, if it is a member. For example, after `confirm(version,
  // Quorum::majority(), 1s)`, the change survives the loss of any minority of the members. Takes one round
  // trip.
  //
  // A member counts while this replica is linked to it, because only its own word is sure. A device also asks
  // its active hub, which counts over its own links. That takes a second round trip within `timeout`.
  //
  // Fails with `timeout`, which names the members that haven't answered this replica; the change stays and
  // may still spread. Fails with `invalid_argument` if there are fewer members than asked for; otherwise like
  // wait_for().
  //
  // With Quorum::hubs(), it waits for any hubs but this replica, and needs no members. A hub in memory counts
  // once it has the version there, and a hub that is leaving doesn't count. A device asks each of its hubs.
  // More hubs may still connect, so too few of them also end in `timeout`. A front fails with `unsupported`.
  Result<Reached> confirm(const Version& version, Quorum quorum, std::chrono::milliseconds timeout) const;
  // Waits until this replica has everything that a majority of the members had on disk when this was called.
  // Afterwards each read sees all writes that confirm() had confirmed by a majority before the call, on any
  // replica. Takes one round trip, and longer if data is missing here.
  //
  // Asks the members to which this replica is linked, and counts itself if it is a member. A device also
  // lets its active hub catch up, and then catches up with the hub. That takes three round trips. Fails with
  // `timeout`, which says how many members answered. Reads still work then, but may miss the newest writes.
  // Otherwise fails like wait_for().
  //
  // Without members, a device waits until it has what each connected hub had at the call. Hubs that await
  // their own first sync don't count. It then also fails like wait_loaded() if the hubs don't serve the
  // keyspace. Any other replica without members fails with `invalid_argument`.
  //
  // A member whose store may be an older copy, or that dropped the keyspace, doesn't count until it has
  // caught up with the others. If all members answer, that is always enough.
  //
  // This doesn't make reads linearizable: they may also see writes that aren't confirmed yet, and a later
  // read on another replica may miss those.
  //
  // In an agreed keyspace, asks the voters or the outside order instead of members, and fails like agree().
  // Then reads see every change that was decided before the call, and they are linearizable.
  Result<void> catch_up(std::chrono::milliseconds timeout) const;

  // ---- calls with a completion, for event loops; see store/pending.h ----
  // Like update(). `write` runs later, on the replica's thread and under its lock, so let it capture by
  // value. If it throws, the update fails with `aborted`. These updates take effect in the order of their
  // calls, and share commits. A replica that closes first makes those that are queued.
  PendingCall update_async(std::function<void(Update&)> write, Completion<Version> done);
  PendingCall update_async(std::string_view token, std::function<void(Update&)> write,
                           Completion<Version> done);
  // Each of the following calls begins after all earlier calls of update_async(). Their functions run under
  // the lock, on any thread.
  PendingCall flush_async(Completion<void> done);
  PendingCall agree_async(std::function<void(Update&)> write, std::chrono::milliseconds timeout,
                          Completion<Version> done);
  PendingCall hold_async(std::string_view key, const Value& value, std::chrono::milliseconds ttl,
                         std::chrono::milliseconds timeout, Completion<Lease> done);
  PendingCall wait_for_async(const Version& version, std::chrono::milliseconds timeout,
                             Completion<void> done) const;
  PendingCall wait_until_async(std::function<bool(Reader&)> enough, std::chrono::milliseconds timeout,
                               Completion<void> done) const;
  PendingCall wait_stable_async(const Version& version, std::chrono::milliseconds timeout,
                                Completion<void> done) const;
  PendingCall wait_loaded_async(std::chrono::milliseconds timeout, Completion<void> done) const;
  PendingCall confirm_async(const Version& version, Quorum quorum, std::chrono::milliseconds timeout,
                            Completion<Reached> done) const;
  PendingCall catch_up_async(std::chrono::milliseconds timeout, Completion<void> done) const;
  PendingCall uploaded_async(std::chrono::milliseconds timeout, Completion<void> done) const;
  PendingCall finish_uploads_async(std::chrono::milliseconds timeout, Completion<void> done) const;
  PendingCall judged_async(const Version& written, std::chrono::milliseconds timeout,
                           Completion<std::optional<Rejection>> done) const;

  // ---- waits that don't block, for programs without threads; see store/polled.h ----
  // Begin a confirm(), a catch_up() or an agree(), which the caller then polls. They have the same results,
  // but measure `timeout` on ReplicaOptions::clock. They fail with `unsupported` if they would have to ask an
  // order outside (Replica::use_order()), because its calls block.
  [[nodiscard]] std::unique_ptr<Polled<Reached>> begin_confirm(Version version, Quorum quorum,
                                                               std::chrono::milliseconds timeout) const;
  [[nodiscard]] std::unique_ptr<Polled<void>> begin_catch_up(std::chrono::milliseconds timeout) const;
  // `write` runs only inside poll(), and under the lock. If it throws, the caller of poll() gets the
  // exception, and the next poll() runs it again.
  [[nodiscard]] std::unique_ptr<Polled<Version>> begin_agree(std::function<void(Update&)> write,
                                                             std::chrono::milliseconds timeout);

  // ---- presence: cursors, and who is here; see docs/apps/presence.md ----
  // Shows `value` to all connected replicas that can read this keyspace, instead of the previous value. It is
  // never stored. It lasts until clear_presence(), the drop of the keyspace, or the end of this replica.
  // Call this as often as you like: a link sends at most 20 values a second, and always the newest.
  //
  // Others see the value only after the changes that this replica has now, so anchors in it can be found.
  // Fails with `too_large` above `presence_bytes_max`, and with `invalid_argument` in a keyspace of Syncline
  // itself.
  Result<void> set_presence(std::string_view value);
  void clear_presence();
  // Returns what other replicas show, sorted by name and id. An entry ends with the links that brought it,
  // or after 30 seconds without a sign of its replica.
  std::vector<PeerPresence> others_present() const;
  // Calls `notify` when others_present() may have changed. It runs like the function of watch(). Ends with
  // the Subscription, which is empty if the replica is closed.
  Subscription watch_presence(std::function<void()> notify);

  // ---- files; see docs/apps/attachments.md ----
  // Stores the rest of the stream durably as a file of this keyspace, and returns its reference. Write that
  // string into any value. Works offline; the upload begins as soon as a hub is connected. `type` is a media
  // type, such as "image/png".
  //
  // Fails with `too_large` or `limit` (FileLimits), `denied`, `disk_full` or `storage`, and with
  // `invalid_argument` for a malformed type or a stream that fails. Nothing is stored then.
  Result<std::string> attach(std::istream& stream, std::string_view type);
  Result<std::string> attach(std::string_view bytes, std::string_view type);
  // Like attach(), for a caller that gets the bytes piece by piece.
  Result<AttachmentWriter> begin_attach(std::string_view type, AttachOptions options = {});
  // Returns a handle on the file with this reference. Downloads nothing.
  Attachment file(std::string_view reference) const;
  // Attaches a file of another keyspace here, so that its reference works in both. Its bytes must be on this
  // replica. Fails like Attachment::read() and attach().
  Result<void> copy_file(const Attachment& from);
  // Waits until a hub has stored each file that was attached here. Fails with `timeout`, and at once with
  // file_error() if a file is refused or the hub keeps no files. The bytes stay, and the replica retries.
  // Fails with `denied` if a file is set aside meanwhile.
  Result<void> uploaded(std::chrono::milliseconds timeout) const;
  // Like uploaded(), but reports a refusal only when all other files are on a hub. Call it before you
  // disconnect.
  Result<void> finish_uploads(std::chrono::milliseconds timeout) const;

  // ---- judged edits; see docs/bridges/judged-edits.md ----
  // Returns whether ReplicaOptions::judged covers this keyspace. Takes no lock. If it doesn't, the next four
  // calls fail with `invalid_argument`.
  bool is_judged() const;
  // Returns the updates of all writers that the judge hasn't answered, in the order of judging. Fails like
  // read(). O(bytes of these edits).
  Result<std::vector<WaitingEdit>> waiting_edits() const;
  // Returns the rejections that no writer has dismissed, oldest first. Fails like read().
  Result<std::vector<Rejection>> rejections() const;
  // Removes a rejection for all replicas. That is an edit itself, so it works offline. Fails with
  // `invalid_argument` if there is no such rejection, and otherwise like update().
  Result<Version> dismiss_rejection(std::string_view id);
  // Waits until the update that returned `written` is judged. Returns its rejection, or nothing if it was
  // accepted. A dismissed rejection keeps only its code. An update that writes nothing counts as accepted,
  // but while an earlier update of this replica waits, it gets the verdict of the last one.
  //
  // Fails with `timeout`; the edit still waits then. Fails with `invalid_argument` if the version has several
  // writers, as that of a repeated token may. Otherwise like wait_for().
  Result<std::optional<Rejection>> judged(const Version& written, std::chrono::milliseconds timeout) const;
  // Calls `notify` when waiting_edits() or rejections() may have changed. It runs like the function of
  // watch(). Ends with the Subscription, which is empty if the keyspace isn't judged.
  Subscription watch_edits(std::function<void()> notify);

  // ---- access; see docs/users/security.md ----
  // Returns what the hubs let this replica do here, as the one said that was connected last. `carry` before
  // the first connection. Below `write`, update() fails with `denied`.
  Access access() const;
  // Returns whether the access and the write rules let this replica write the key, as a hub said last
  // (docs/users/rules.md). Works offline, and returns true before the first connection. A schema may still
  // refuse a value. Fails like read().
  Result<bool> may_write(std::string_view key) const;
  // Like may_write(), but asks about erasing the key.
  Result<bool> may_remove(std::string_view key) const;
  // Returns a number that grows when this replica gets other rules or roles.
  std::uint64_t rules_revision() const;
  // Returns the changes that this replica made but may no longer send, because its access was lowered. Each
  // has the dot of its last row. They leave as soon as a hub allows it again.
  std::vector<Dot> refused() const;
  // Returns how this keyspace stands with the hubs; see docs/apps/delivery.md. A keyspace that isn't open is
  // `offline`.
  Delivery delivery() const;
  // Waits until the first sync has come (Delivery::loaded). Fails with `timeout` or `closed`. Fails at once
  // if it can't come: with `denied` without access, with `no_peer` if the hubs don't hold the keyspace, with
  // `limit` for a quota, and with the store's error if there is no room.
  Result<void> wait_loaded(std::chrono::milliseconds timeout) const;
  // Removes every value here that writers with this prefix wrote, by ordinary changes. Node::erase_by() finds
  // the prefix of a name, and says what stays. Returns how many values were removed. Fails like update();
  // then some may be removed already. O(leaves).
  //
  // In a judged keyspace, this makes no edit. It removes the waiting edits of these writers, and the judge
  // restores what its database has. On a device, it fails with `unsupported` there.
  Result<std::size_t> erase_by(const ActorPrefix& writers);

  // Returns what this replica has. Use it with wait_for() and changes_since().
  Version version() const;
  // Returns digests of the version and of the state. Replicas with equal pairs have equal data.
  DigestPair digests() const;
  // Returns the id under which this replica writes here, or nothing before its first write.
  std::optional<ActorId> actor() const;
  // Returns the id under which this replica writes here. Creates it if there is none yet, so that other
  // replicas can already give it rights of a BoundedCounter. The id is on disk when this returns, and no
  // other replica ever inherits it (NodeOptions::reuse_ids). Fails like update().
  Result<ActorId> reserve_actor();
  // Returns how many rows of own changes no peer is known to have on disk. Only links of this process count.
  std::uint64_t pending() const;
  // Like pending(), but counts changes instead of their rows. O(these changes).
  std::uint64_t pending_changes() const;
  // Returns how many changes on this disk a replica with `version` lacks, and since when. O(missing changes).
  PeerLag lag_of(const Version& version) const;
  // Waits until everything written so far is on disk. If gathered updates were undone since the last call,
  // fails with the reason.
  Result<void> flush();
  // Returns whether this replica has all of `version` on disk.
  bool durable(const Version& version) const;

 private:
  friend class Agreeing;
  friend class GatheredCounter;
  friend class GatheredCounters;
  friend class JudgeAccess;
  friend class KeyspaceAdmin;
  friend class OpenUpdate;
  friend class Replica;
  friend class SharedReplica;
  friend class UpdateBatch;
  friend Result<void> detail::read_repeatable(const Keyspace&, absl::FunctionRef<void(Reader&)>);
  Keyspace(const detail::ReplicaHandle& state, KeyspaceSlot& slot);
  template <class Fn>
  auto look(Fn&& fn) const;
  template <class Fn>
  auto try_look(unsigned claims, Fn&& fn) const;
  bool try_without_lock(absl::FunctionRef<void(Reader&)> look_at) const;
  Result<Subscription> resume(std::string_view prefix, const Version& since,
                              std::function<void(const EventBatch&)> notify, bool takes_snapshot);
  // Like changes_since(), but also returns the keys of edit records.
  Result<std::vector<std::string>> all_changes_since(const Version& version) const;
  Result<Version> write(const std::string_view* token, absl::FunctionRef<void(Update&)> write);

  detail::ReplicaHandle state_;
  KeyspaceSlot* slot_;  // Lives as long as the state.
};

// The place in a keyspace that a view reads. It is a home as crdt/home.h describes.
class KeyspaceHome {
 public:
  template <class T>
  using Answer = Result<T>;

  KeyspaceHome(Keyspace keyspace, Place place) : keyspace_(std::move(keyspace)), path_(place.path()) {}

  // Returns what fn(Reader&, Place) returns, or the error of the read.
  template <class Fn>
  auto look(Fn&& fn) const -> Result<std::invoke_result_t<Fn, Reader&, Place>> {
    if constexpr (std::is_void_v<std::invoke_result_t<Fn, Reader&, Place>>) {
      return keyspace_.read([&](Reader& reader) { fn(reader, Place::at(path_)); });
    } else {
      std::optional<std::invoke_result_t<Fn, Reader&, Place>> answer;
      const Result<void> read =
          keyspace_.read([&](Reader& reader) { answer.emplace(fn(reader, Place::at(path_))); });
      if (!read) return tl::unexpected<Error>(read.error());
      return std::move(*answer);
    }
  }
  // Like look(), by detail::read_repeatable().
  template <class Fn>
  auto look_repeatable(const Fn& fn) const -> Result<std::invoke_result_t<Fn, Reader&, Place>> {
    std::optional<std::invoke_result_t<Fn, Reader&, Place>> answer;
    const Result<void> read = detail::read_repeatable(
        keyspace_, [&](Reader& reader) { answer.emplace(fn(reader, Place::at(path_))); });
    if (!read) return tl::unexpected<Error>(read.error());
    return std::move(*answer);
  }
  // Asks peers about the object of this type at this place; see Keyspace::ask().
  Result<void> ask(Type type, std::string_view request) const {
    return keyspace_.ask(leaf_key(Place::at(path_), type, {}), request);
  }
  // Waits until fn(Reader&, Place) returns true; see Keyspace::wait_until().
  template <class Fn>
  Result<void> wait(std::chrono::milliseconds timeout, Fn&& fn) const {
    return keyspace_.wait_until([&](Reader& reader) { return fn(reader, Place::at(path_)); }, timeout);
  }
  KeyspaceHome below(Type map, std::string_view name) const {
    const std::string path = child_path(Place::at(path_), map, name);
    return {keyspace_, Place::at(path)};
  }

 private:
  Keyspace keyspace_;
  std::string path_;
};

template <class T>
typename T::template View<KeyspaceHome> Keyspace::at(std::string_view key) const {
  return typename T::template View<KeyspaceHome>(KeyspaceHome(*this, key));
}

inline DocumentView Keyspace::doc(std::string_view key) const { return at<Document>(key); }
inline CounterView Keyspace::counter(std::string_view key) const { return at<PnCounter>(key); }
inline SetView Keyspace::set(std::string_view key) const { return at<OrSet<Value>>(key); }
inline MapView Keyspace::map(std::string_view key) const { return at<LwwMap<Value>>(key); }
inline RegisterView Keyspace::reg(std::string_view key) const { return at<LwwRegister<Value>>(key); }
inline TextView Keyspace::text(std::string_view key) const { return at<Text>(key); }
inline ListView Keyspace::list(std::string_view key) const { return at<List>(key); }

}  // namespace syncline
