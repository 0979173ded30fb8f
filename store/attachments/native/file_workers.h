// Drives the files of a native replica. Each thread starts with its first work: up to four for jobs, a clerk
// for timers, searches and records, and a surveyor that compares the stored files with the records.
//
// With ReplicaOptions::host_runs, run() does all that instead. A caller that waits for jobs helps with them.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/attachments/file_connector.h"
#include "store/attachments/native/file_folder.h"
#include "store/attachments/native/file_ledger.h"
#include "store/attachments/native/file_watch.h"
#include "store/attachments/native/job_queue.h"
#include "store/core/keyspaces/turn.h"
#include "store/system/thread.h"

namespace syncline {

class FileWorkers final : public FileDriver {
 public:
  using Millis = std::chrono::milliseconds;
  using Change = absl::FunctionRef<Result<void>(FileExchange&, const WriteAccess&)>;
  static constexpr std::size_t workers_max = 4;

  FileWorkers(FileOptions options, bool may_be_temporary, bool host_runs, const std::shared_ptr<Turns>& turns,
              FileConnector& connector, Notifier& notifier, ReplicaLog& log);

  // The replica must have no FileHost.
  static FileWorkers& of(const FileConnector& connector) {
    SYNCLINE_ASSERT(connector.driver() != nullptr);
    return static_cast<FileWorkers&>(*connector.driver());
  }

  // ---- without the replica's lock ----
  // Opens the connector if there is a folder or a storage already.
  Result<void> load(Millis scrub_period);
  FileFolder& folder() { return folder_; }
  Result<void> check_folder() const override { return folder_.check_root(); }
  // Opens the connector, and calls `change` under the lock. Also fails with `closed`, and inside an update.
  Result<void> with(Change change);
  // Like with(), and waits for all jobs so far of `file`, or of all files. Fails if one of this kind does,
  // or finds its file damaged.
  Result<void> perform(const FileId* file, std::optional<FileJob::Kind> kind, Change change);
  // Hashes a file. Returns whether it is sound.
  Result<bool> check(const FileId& file);
  // See Attachments::search().
  Result<void> search();
  // Searches the keyspaces with files, and returns how many files it has deleted.
  Result<std::uint64_t> collect(FileExchange::Garbage garbage);
  Result<void> save_records();
  void report(const Error& error, bool is_of_read = false);

  // ---- under the lock ----
  FileWatch& watch() { return watch_; }
  const std::optional<Error>& last_error() const { return last_error_; }
  std::optional<Millis> surveyed_at() const { return surveyed_at_; }
  // Notes that a read has succeeded, which ends the error of an earlier read.
  void note_read() {
    if (std::exchange(has_read_failed_, false)) last_error_.reset();
  }

  void handle_work(const WriteAccess& access) override;
  void handle_followed(const WriteAccess& access, const std::string& keyspace) override;
  void wake() override { clerk_signal_.notify_all(); }
  Millis due() const override;
  void close() override;
  void run() override;
  Result<void> purge(Purged& purged) override;
  Result<ScrubbedAttachments> scrub() override;
  void join() override;

 private:
  // ---- file_workers.cc ----
  bool start_thread(void (FileWorkers::*loop)());
  void call_worker();
  bool do_job(const FileJobQueue::Share& share);
  void work();
  Millis chores_due() const;
  void do_chores();
  void clerk();
  void note_error(const Error& error, bool is_of_read = false);
  void plan_probe(const WriteAccess& access);

  // ---- file_surveys.cc ----
  bool is_in_use();
  std::vector<FileId> stored_files();
  Result<void> survey(bool asks_storage);
  Result<void> search(const std::string& keyspace);
  Millis survey_due() const;
  void do_survey_work();
  void do_regular_survey();
  void probe();
  void call_surveyor(Millis now);
  void surveyor();

  const bool host_runs_;
  const std::weak_ptr<Turns> turns_;  // They own this object.
  ReplicaGate& gate_;
  FileConnector& connector_;
  ReplicaLog& log_;
  FileFolder folder_;

  std::mutex ledger_mutex_;  // Take it before the replica's lock.
  FileLedger ledger_;

  // The replica's lock guards everything below.
  FileJobQueue jobs_;
  FileWatch watch_;
  FileFolder::Listing strays_;            // Stored files of keyspaces whose names are unknown so far.
  std::vector<FileRecord> last_records_;  // From close().
  std::optional<Error> last_error_;
  bool has_read_failed_ = false;  // `last_error_` is that of a read.
  std::vector<os::Thread> threads_;
  std::size_t workers_ = 0, idle_workers_ = 0;
  bool has_clerk_ = false;
  // absent -> busy <-> idle
  enum class Surveyor { absent, busy, idle } surveyor_ = Surveyor::absent;
  Millis scrub_period_{0};
  Millis probe_at_ = Timekeeper::never;
  std::optional<Millis> surveyed_at_;
  bool has_survey_failed_ = false;
  std::vector<FileId> to_check_;  // What the last regular survey has left to hash.
  Millis clerk_wakes_at_ = Timekeeper::never;
  Millis save_at_ = Timekeeper::never, sweep_at_ = Timekeeper::never, survey_at_ = Timekeeper::never;
  ReplicaSignal worker_signal_, clerk_signal_, job_ended_, surveyor_signal_;
};

}  // namespace syncline
