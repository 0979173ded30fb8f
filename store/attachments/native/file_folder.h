// The folder of a replica's files. It does the jobs of a FileExchange, and passes whole files on to the
// application's storage if there is one.
//
// Internal to store/. Any thread may call it, without the replica's lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>

#include "store/attachments/native/folder_owner.h"
#include "store/attachments/native/read_ahead.h"
#include "store/file_storage.h"
#include "store/system/files.h"
#include "store/system/owned_name.h"
#include "sync/attachments/file_job.h"
#include "sync/state/sha256.h"

namespace syncline {

// Returns `disk_full` or `storage`.
tl::unexpected<Error> folder_failure(std::string_view doing, const std::string& path, std::error_code error);
// Returns the first part of storage_name().
std::string keyspace_folder(std::string_view keyspace);

class FileFolder {
 public:
  // Files whose FileId::keyspace is a keyspace_folder().
  using Listing = std::set<FileId>;

  // Creates nothing yet. Without `options.folder`, it takes a temporary one if it `may_be_temporary`.
  FileFolder(FileOptions options, bool may_be_temporary);

  // Takes the folder for the store whose database is at `store`, which is empty if there is none. Once either
  // is removed or replaced, nothing changes here any more, because another store may have their paths.
  // Fails like FolderOwner::take().
  Result<void> claim(const std::string& store);
  // Fails with `storage` if the folder with the whole files was removed or replaced.
  Result<void> check_root() const;

  bool is_temporary() const { return is_temporary_; }
  bool has_storage() const { return storage_ != nullptr; }
  // Returns the path, which is empty before a temporary folder is made.
  std::string root() const;
  bool exists() const;
  // Returns the rights for a new file in the folder, which are those of the store.
  unsigned rights() const { return rights_; }
  // Creates the folder if it is new, and returns its path.
  Result<std::string> make();
  // Like make(), and returns the path of a partial file or a draft.
  Result<std::string> partial_path(const std::string& name);
  // Fails with `disk_full` if these bytes would take the room that is kept for the store.
  Result<void> check_room(std::uint64_t bytes);
  // Returns whether check_room() has ever failed.
  bool has_lacked_room() const { return has_lacked_room_; }
  // Returns the room that is kept for the store of a hub, or of another replica.
  std::uint64_t free_bytes_min(bool is_hub) const;
  // Makes check_room() keep the room of a hub.
  void declare_hub() { is_hub_ = true; }

  // Does a job. A wrong hash and an absent file are results, and no errors.
  Result<FileJobResult> run(const FileJob& job);
  // Like FileStorage::read().
  Result<std::optional<std::string>> read(const FileId& file, std::uint64_t offset, std::size_t size) const;
  // Lists the files in the folder itself, or those in the storage.
  Result<Listing> list_folder() const;
  Result<Listing> list_storage() const;
  // Moves the sound files of the folder to the storage.
  Result<void> move_to_storage();
  Result<void> probe_storage() const { return storage_->probe(); }
  // Deletes the partial files that have been idle for this long. With `all_drafts`, also deletes each draft.
  void sweep(std::chrono::milliseconds idle, bool all_drafts);

  // Makes long calls fail soon.
  void interrupt();
  // Deletes a temporary folder.
  void close();

  static constexpr std::string_view draft_prefix = "draft-";

 private:
  // The hash of a partial file's first bytes.
  struct Progress {
    std::unique_ptr<Sha256> hash = Sha256::begin();
    std::uint64_t length = 0;
  };

  void watch_root();
  // Like check_root(), and also fails if the database is gone, or another store has the folder.
  Result<void> check_claim() const;
  Progress take_progress(const std::string& partial);
  void keep_progress(const std::string& partial, Progress progress);
  Result<void> hash_until(const std::string& path, std::uint64_t length, Progress& progress) const;
  Result<void> run_on_partial(const FileJob& job, FileJobResult& result);
  Result<void> open(const FileJob& job, const std::string& path, FileJobResult& result);
  Result<void> append(const FileJob& job, const std::string& path);
  Result<void> finish(const FileJob& job, const std::string& path, FileJobResult& result);
  Result<void> put(const std::string& name, const std::string& path, std::uint64_t size) const;
  // Fails if an earlier run has put files into a storage, and this run has none.
  Result<void> check_storage_is_set() const;
  Result<void> publish(const FileId& file, const std::string& path);
  Result<void> check(const FileId& file, FileJobResult& result) const;
  Result<void> remove(const FileId& file) const;

  const std::shared_ptr<FileStorage> storage_;
  const std::uint64_t free_bytes_min_;
  std::atomic<bool> has_lacked_room_ = false;
  const bool is_temporary_;
  std::atomic<bool> is_interrupted_ = false;
  std::atomic<bool> is_hub_ = false;
  std::atomic<unsigned> rights_ = os::private_rights;
  mutable FolderOwner owner_;
  ReadAhead read_ahead_;
  std::mutex making_;  // Held until a new folder is durable.

  mutable std::mutex mutex_;  // Guards everything below.
  std::string root_;
  os::OwnedName root_name_;
  os::OwnedName store_name_;
  std::map<std::string, Progress> progress_;
};

}  // namespace syncline
