// Brings the engine's changes to the disk: decides when, on which thread, and what to refuse after a failure.
// store/core/commit/README.md explains the steps.
//
// Internal to store/. Use it under the replica's lock, except where a function says otherwise.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/core/access/app_gate.h"
#include "store/core/access/read_access.h"
#include "store/core/access/replica_log.h"
#include "store/core/access/timekeeper.h"
#include "store/core/commit/agreements.h"
#include "store/core/commit/aside_list.h"
#include "store/core/commit/commit_listener.h"
#include "store/core/commit/commit_queue.h"
#include "store/core/commit/commit_schedule.h"
#include "store/core/commit/disk_wait.h"
#include "store/core/commit/need.h"
#include "store/core/commit/record_writer.h"
#include "store/core/commit/scrubbed_file.h"
#include "store/core/links/links.h"
#include "store/disk/known_cluster.h"

namespace syncline {

class Reader;

class Committer {
 public:
  // Gets the result of writing a record. The store then has exactly the engine's state.
  using WhenWritten = absl::FunctionRef<void(const WriteAccess&, const Result<void>&)>;
  // What one call of a link has handed to the engine.
  struct Arrival {
    std::size_t bytes = 0;
    std::uint64_t news_before = 0;  // Engine::news() before the call.
    bool has_changes = false;
    bool has_pass = false;
    bool has_failed = false;   // The session reported an error.
    bool is_asked = false;     // The peer asks what is on disk here, and waits for the answer.
    bool may_put_off = false;  // The transport reads its other connections next; see Link::hand_in().
    std::uint64_t news_for_relays = 0;  // See Session::take_news_for_relays().
  };

  Committer(const ReplicaOptions& options, CommitListener& listener, Timekeeper& keeper, ReplicaLog& log,
            Links& links, ScrubbedFile& file, Agreements& agreements, AsideList& aside);

  // Begins to write to a store, which has these facts.
  void open(ReplicaLock& lock, std::shared_ptr<RecordStore> store, KnownCluster cluster);
  // Makes the last commit, closes the store, and fails the callers that still wait. Lets only readers in.
  void close(WriteAccess access);
  // Lets go of the store. Call it when the engine, which reads from the store, is gone.
  void release_store() { writer_.release_store(); }

  // ---- these never change, so they need no lock ----
  bool has_store() const { return has_store_; }
  // Returns whether updates return before their commit.
  bool gathers() const { return schedule_.gathers(); }
  // Returns what reads of a keyspace show. They see more than the disk has with a commit window, and where
  // voters have stored it.
  ReadAccess::View view_of(std::string_view keyspace) const;
  // Needs no lock either.
  const DiskWait& disk_wait() const { return disk_wait_; }

  // ---- commits ----
  // Commits what the engine wants on disk, or schedules the commit, and handles the engine's events. Call it
  // after each call that may have changed the engine. Only Need::alone calls `when_written`.
  Committed commit(WriteAccess access, Need need, std::optional<WhenWritten> when_written = std::nullopt);
  // Releases the lock until no commit is running. Meanwhile other callers begin none, so that this one
  // doesn't starve. Fails if the replica is closed then.
  Result<WriteAccess> await_idle(ReplicaLock& lock);
  // Returns when a chore must commit the changes that wait, or nothing.
  std::optional<std::chrono::milliseconds> due() const { return schedule_.due(); }
  // Returns whether a commit would only wait for others, and do nothing for this keyspace.
  bool is_busy_with_others(const WriteAccess& access, const KeyspaceState& keyspace) const {
    return writer_.is_busy() && access.engine().is_persisted(keyspace);
  }
  // Does what follows a commit, but makes none.
  void report(const WriteAccess& access);
  // Calls a waiting caller to commit, if no commit is running. Call it before a turn releases the lock.
  void call_leader() {
    if (!writer_.is_busy()) callers_.call_leader();
  }

  // ---- updates ----
  // Notes that an update is about to take the lock. Call it without the lock, and then begin_update().
  void announce_update() {
    if (has_store_) callers_.announce();
  }
  void begin_update() {
    if (has_store_) callers_.arrive();
  }
  // Counts data that waits for a commit, from Engine::leaf_memory_bytes() before and after a write.
  void note_growth(std::size_t before, std::size_t after) { schedule_.add(std::max(after, before) - before); }
  // Like Need::when_due, but leaves the commit to an announced update, if any. If another thread has made the
  // commit, the lock stays released. For Turn::finish_update().
  Result<void> end_update(WriteAccess access);
  // Like end_update(), for a replica without a store. It has nothing to commit.
  void end_update_in_memory(WriteAccess access) {
    if (!access.engine().has_events()) return;
    // Only a file can fail.
    static_cast<void>(drain(std::move(access).give_up(), Urgency::when_due, Hold::keep));
  }

  // ---- links (link_commits.cc). If a commit fails, all links end and report it. ----
  void before_receiving(ReplicaLock& lock, const LinkState& link);
  // Commits what has arrived, and wakes the links for it. Returns true instead if that can wait.
  Result<bool> after_receiving(WriteAccess access, const Arrival& arrival);
  void before_sending(ReplicaLock& lock);
  // Call it when a link has no more frames. Returns whether it may have new ones.
  bool after_sending(ReplicaLock& lock);

  // ---- refusals (refusals.cc) ----
  // Returns why nothing can be written now, or nothing. Asks the store again from time to time. Loads the
  // logs, like need_logs().
  std::optional<Error> refusal(const WriteAccess& access);
  // Like refusal(), but doesn't ask the store.
  const std::optional<Error>& known_refusal() const { return writer_.refusal(); }
  // Like refusal(), for a change that frees room. A full disk doesn't refuse it. Keep the lock until the
  // engine has the change.
  std::optional<Error> admit_removal(const WriteAccess& access);
  // Like refusal(), for an update that may turn out to free room. Call screen_update() before its commit.
  // Most updates needn't wait until all logs are loaded.
  std::optional<Error> update_refusal(const WriteAccess& access, const KeyspaceState& keyspace);
  AppGate& app_gate() { return app_gate_; }
  // Fails the transaction if the disk is full, unless it only removes data.
  void screen_update(Transaction& transaction);
  // Makes the next refusal() ask the store, because there may be room now.
  void note_room() { writer_.ask_soon(); }

  // ---- the recent logs (log_loading.cc) ----
  // Loads the logs, unless that was done before. Call it before connecting to peers, or asking what changed.
  // Fails like LogBudget::load_slice().
  Result<void> need_logs(const WriteAccess& access);
  // Like need_logs(), but releases the lock after each slice, and leaves errors to need_logs(). The replica
  // may be closed.
  void load_logs(ReplicaLock& lock);
  // Returns whether an update has begun to load the logs, and chores must go on. Needs no lock.
  bool is_loading_logs() const { return writer_.logs().is_loading(); }
  // The logs must not be loaded yet.
  Result<void> load_log_slice(Engine& engine);
  // Lets the reader finish the loading if it needs the logs. No writer may be pausing.
  void lend_logs(Reader& reader);
  // Bounds the logs of a replica without a store.
  void watch_logs(const WriteAccess& access) { writer_.logs().watch(access.engine()); }

  // ---- what the store keeps beside the keyspaces ----
  // The next record takes the new tokens along. SlotTable decides what they mean.
  UpdateTokens& tokens() { return writer_.tokens(); }
  const KnownCluster& cluster() const { return cluster_; }
  // Commits a record with facts of cluster(). Call await_idle() first.
  Result<void> store_facts(WriteAccess access, const Record& record);
  // Commits the engine's doubts. A file leaves that to its next commit.
  Result<void> store_doubts(const WriteAccess& access);
  // Commits the engine's doubts at once. Call it only while the replica is being opened.
  Result<void> store_first_doubts(const WriteAccess& access);

 private:
  using Urgency = CommitSchedule::Urgency;
  // What a commit does with the lock while it waits for the disk.
  enum class Hold { keep, release };

  Result<void> meet(ReplicaLock& lock, Need need, std::optional<WhenWritten> when_written);
  Result<void> commit_exclusively(ReplicaLock& lock, Urgency when);
  Result<void> share_commit(ReplicaLock& lock, Urgency when);
  Result<void> commit_soon(ReplicaLock& lock, Urgency when);
  Result<void> commit_alone(ReplicaLock& lock, std::optional<WhenWritten> when_written);
  Result<void> speak(ReplicaLock& lock);
  // Makes sure that a commit follows soon, even if no call asks for one.
  void commit_later();
  void commit_within(std::chrono::milliseconds patience);
  void put_off();
  // Waits with other callers for the next commit; see CommitQueue::wait().
  std::optional<Result<void>> await_commit(ReplicaLock& lock);

  Result<void> drain(ReplicaLock& lock, Urgency when, Hold hold);
  CommitSchedule::Situation step_council(const WriteAccess& access, Urgency when);
  Result<void> carry_out(ReplicaLock& lock, CommitSchedule::Action action, Hold hold);
  void tend_members(ReplicaLock& lock, Hold hold);
  bool handle_events(const WriteAccess& access) {
    if (!access.engine().has_events()) return false;
    writer_.logs().tend(access.engine());
    return listener_.handle_events(access);
  }
  void report_problems(const WriteAccess& access);
  void free_log_room(ReplicaLock& lock);
  void ask_store_again(const WriteAccess& access);
  bool lacks_logs() const { return writer_.store() != nullptr && !writer_.logs().is_loaded(); }
  Result<void> need_logs_for_update(const WriteAccess& access, const KeyspaceState& keyspace);

  Result<void> commit_records(ReplicaLock& lock, Hold hold);
  Result<void> begin_commit(ReplicaLock& lock);
  Result<void> complete(ReplicaLock& lock, Hold hold);
  void end_commit(const WriteAccess& access, const Result<void>& done, bool has_waited);
  void fail_commit(const WriteAccess& access, const Error& error);

  bool is_sending_proposal() const { return schedule_.state() == CommitSchedule::State::sending_proposal; }
  void commit_proposal(ReplicaLock& lock);
  bool can_wait_for_other_links(const WriteAccess& access) const;

  CommitListener& listener_;
  Timekeeper& keeper_;
  ReplicaLog& log_;
  Links& links_;
  ScrubbedFile& file_;
  Agreements& agreements_;
  AsideList& aside_;

  const bool has_store_;
  CommitSchedule schedule_;
  CommitQueue callers_;
  RecordWriter writer_;
  KnownCluster cluster_;
  DiskWait disk_wait_;
  AppGate app_gate_;
};

}  // namespace syncline
