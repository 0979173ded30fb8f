// Connects a replica's FileExchange to its links, its data, its drops and its watchers.
//
// The connector is closed until the application or a peer uses files, and each hook then costs one
// comparison.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/core/commit/aside_list.h"
#include "store/core/watch/notifier.h"
#include "store/members/quorums.h"
#include "sync/attachments/file_exchange.h"

namespace syncline {

// Does the exchange's jobs, stores its records, and calls FileConnector::run().
class FileDriver {
 public:
  virtual ~FileDriver() = default;

  // ---- under the replica's lock ----
  // The exchange may have new jobs, records or changes.
  virtual void handle_work(const WriteAccess& access) = 0;
  virtual void handle_followed(const WriteAccess& access, const std::string& keyspace) = 0;
  // FileConnector::due() has become earlier. The engine may be in the middle of its work.
  virtual void wake() = 0;
  // Returns when run() is due.
  virtual std::chrono::milliseconds due() const = 0;
  virtual void close() = 0;

  // ---- without the lock ----
  // Do their parts of the calls of Replica with these names.
  virtual void run() = 0;
  virtual Result<void> purge(Purged& purged) = 0;
  virtual Result<ScrubbedAttachments> scrub() = 0;
  // Fails with `storage` if the folder of the files was removed or replaced.
  virtual Result<void> check_folder() const = 0;
  // Waits for all threads, after close().
  virtual void join() = 0;
};

class FileConnector {
 public:
  FileConnector(const FileLimits& limits, std::string store, Committer& committer, Notifier& notifier,
                Quorums& quorums, AsideList& aside, Links& links);
  ~FileConnector();

  // Call it before a second thread knows the replica. Without a driver, only a FileHost opens the connector.
  void set_driver(std::unique_ptr<FileDriver> driver) { driver_ = std::move(driver); }
  FileDriver* driver() const { return driver_.get(); }
  const FileLimits& limits() const { return limits_; }

  // Opens the connector with these records, unless it is open. Call tend() after each change of the exchange.
  FileExchange& open(const WriteAccess& access, std::vector<FileRecord> records = {});
  // Returns null while the connector is closed.
  FileExchange* exchange() const;
  void tend(const WriteAccess& access);
  std::chrono::milliseconds due() const;
  void run(const WriteAccess& access);
  // Like run(), but first reads all changed leaves, for a caller that has just written or erased a reference.
  void catch_up(const WriteAccess& access);
  void close();

  // ---- links ----
  void handle_message(const WriteAccess& access, const std::shared_ptr<LinkState>& link,
                      const FileMessage& message);
  // Gives the link's session the next message about files. Returns false if there is none.
  bool send(ReplicaLock& lock, const std::shared_ptr<LinkState>& link) {
    return open_ != nullptr && send_next(lock.open_access(), link);
  }
  void handle_unshared(const WriteAccess& access, const LinkState& link,
                       std::span<const std::string> keyspaces);
  void handle_closed(const WriteAccess& access, const LinkState& link);

  // ---- garbage ----
  // Like FileExchange::doubt_receipts(), for all keyspaces. Searches first, so that no erased file returns.
  void doubt_receipts(const WriteAccess& access);
  // Begins a search of the whole keyspace.
  void begin_collecting(const std::string& keyspace);
  // Does a slice of that search, and returns whether more is left. At its end, deletes the garbage.
  Result<bool> collect(const WriteAccess& access, const std::string& keyspace, FileExchange::Garbage garbage);
  // Returns how many files have been collected.
  std::uint64_t collected() const { return collected_; }
  void pause_deletion(bool begins) { begins ? ++pauses_ : --pauses_; }
  // Returns whether a caller has paused the deletion, apart from the backups that copy the files themselves.
  bool is_deletion_paused() const { return pauses_ > backups_; }
  void pause_for_backup(bool begins) {
    pause_deletion(begins);
    begins ? ++backups_ : --backups_;
  }
  // See FileExchange::suspect_loss(). Also holds if the connector opens later.
  void suspect_loss();
  // Keeps files without a reference while peers may bring lost references back.
  void await_references(bool awaits) { awaits_references_ = awaits; }

  // ---- drops ----
  // Returns the references of the files that wait for a hub.
  std::vector<std::string> unsent(std::string_view keyspace) const;
  // Returns the files of the work that was set aside. Fails like a read.
  Result<std::vector<FileId>> set_aside(const WriteAccess& access) const;
  void handle_drops(const WriteAccess& access, std::span<const std::string> keyspaces);
  void handle_dismissal(const WriteAccess& access);
  // Returns whether files of the keyspace are here. With `only_here`, counts only those that no other hub is
  // known to have.
  bool has_files(std::string_view keyspace, bool only_here = false) const;

 private:
  friend class FileHeirs;
  class Open;

  bool send_next(const WriteAccess& access, const std::shared_ptr<LinkState>& link);
  bool follow(const WriteAccess& access, const std::shared_ptr<LinkState>& link);
  bool hold_set_aside(const WriteAccess& access);
  bool may_lack_references(const WriteAccess& access, std::string_view keyspace) const;
  void delete_garbage(const WriteAccess& access, const std::string& keyspace, FileExchange::Garbage garbage);

  const FileLimits limits_;
  const std::string store_;  // This replica's member id.
  Committer& committer_;
  Notifier& notifier_;
  Quorums& quorums_;
  AsideList& aside_;
  Links& links_;
  std::unique_ptr<FileDriver> driver_;
  std::unique_ptr<Open> open_;
  std::size_t pauses_ = 0;
  std::size_t backups_ = 0;  // A part of `pauses_`.
  bool awaits_references_ = false;
  bool suspects_loss_ = false;
  std::uint64_t collected_ = 0;
};

// Asks other hubs to confirm the files of keyspaces that one call wants to drop. They fetch what they lack.
class FileHeirs {
 public:
  explicit FileHeirs(FileConnector& connector) : connector_(connector) {}

  bool are_needed(std::string_view keyspace) const { return connector_.has_files(keyspace); }
  // Begins to ask, unless that was done. Returns whether this hub has confirmed all files since then.
  bool has_all(const WriteAccess& access, const Session& heir, const std::string& keyspace);
  void end(const WriteAccess& access);

 private:
  void ask(const WriteAccess& access, const std::string& keyspace);

  FileConnector& connector_;
  std::set<std::string> asked_;
};

}  // namespace syncline
