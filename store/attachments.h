// Files that belong to a keyspace, such as photos. Start with Keyspace::attach() and Keyspace::file(), and
// see docs/apps/attachments.md.
//
// Any thread may call these handles, but not inside an update or a read. They may outlive the replica; calls
// then fail with `closed`, or return nothing. No call holds the replica's lock while it reads or writes
// bytes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../sync/attachment.h"
#include "event.h"
#include "file_storage.h"
#include "pending.h"
#include "replica_handle.h"

namespace syncline {

// A handle on one file of a keyspace. It is cheap to copy. If its reference is malformed, its state is
// `missing`, and calls fail with `invalid_argument`.
class SYNCLINE_EXPORT Attachment {
 public:
  const Result<FileReference>& reference() const { return reference_; }
  AttachmentState state() const { return status().state; }
  // Returns the state with its obstacle and the progress.
  AttachmentStatus status() const;

  // Begins the download unless the bytes are here, and returns at once. A device resumes it after a restart.
  // Also tries a refused upload or download again. Fails with `limit` if 65,536 requests wait.
  Result<void> fetch() const;
  // Like fetch(), and waits until the bytes are here. Fails with file_error() if the download is refused.
  // Fails with `timeout` otherwise, also for a missing file. The download goes on in both cases.
  Result<void> fetch(std::chrono::milliseconds timeout) const;
  PendingCall fetch_async(std::chrono::milliseconds timeout, Completion<void> done) const;
  // Returns `size` bytes from `offset` on, or fewer where the file ends. Fails with `no_peer` if the bytes
  // aren't here, and with `damaged` or `storage`.
  Result<std::string> read(std::uint64_t offset = 0, std::size_t size = SIZE_MAX) const;
  // Hashes the bytes that are here. If they are wrong, fetches them again and fails with `damaged`. Also
  // fails with `storage`.
  Result<void> verify() const;
  // Returns whether the bytes are in the replica's own folder, and weren't verified within this hour.
  bool is_verify_due() const;
  // Fetches the file, and keeps it beside the cache, also after a restart. `false` ends that. A pin doesn't
  // keep a file that has no reference. Fails with `storage` or `disk_full`.
  Result<void> pin(bool is_pinned = true) const;
  // Deletes the bytes on this device, and ends a pin and a download. Fails with `no_peer` until two hubs, or
  // the only one, have stored the file. Also fails so while changes in its keyspace are refused, wait offline
  // or were lost by the hubs. An erased file can always go, and so can a refused one without a reference.
  // Fails with `denied` on a hub.
  Result<void> evict() const;

 private:
  friend class Attachments;
  Attachment(const detail::ReplicaHandle& state, std::string_view keyspace, std::string_view reference);

  detail::ReplicaHandle state_;
  Result<FileReference> reference_;
  FileId file_;
};

// A file that is being attached piece by piece. Without finish(), nothing stays. One thread at a time may
// call it. Calls fail like Keyspace::attach(), and all later ones then fail, too.
class SYNCLINE_EXPORT AttachmentWriter {
 public:
  AttachmentWriter(AttachmentWriter&&) noexcept;
  AttachmentWriter& operator=(AttachmentWriter&&) noexcept;
  ~AttachmentWriter();

  Result<void> write(std::string_view bytes);
  // Returns the reference when the file is stored durably.
  Result<std::string> finish();

 private:
  friend class Keyspace;
  class Impl;
  explicit AttachmentWriter(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

struct AttachOptions {
  // The size, if it is known. Limits are then checked at once, and another size is an `invalid_argument`.
  std::optional<std::uint64_t> size{};
  std::string uploader{};  // On a hub: the name whose daily quota the file counts for.
};

// The result of Attachments::scrub().
struct ScrubbedAttachments {
  std::uint64_t files = 0;      // How many were hashed.
  std::vector<FileId> damaged;  // Those that are damaged or gone. They are fetched again.
  std::uint64_t lacking = 0;    // On a hub: how many referenced files aren't here.
};

// All files of a replica; see Replica::files(). It is cheap to copy.
class SYNCLINE_EXPORT Attachments {
 public:
  // Like Keyspace::file(), but opens no keyspace. So it also reads the files of work that was set aside.
  Attachment file(std::string_view keyspace, std::string_view reference) const;
  // Returns the files that are here or are wanted, sorted by hash.
  std::vector<AttachmentStatus> list(std::string_view keyspace) const;
  // Returns a report for each keyspace with files, sorted by name. O(files).
  std::vector<AttachmentReport> reports() const;
  // Returns the last error of the folder or the storage, unless such a call has succeeded since.
  std::optional<Error> storage_error() const;
  FileLimits limits() const;
  // Calls `notify` when the state or the progress of a file may have changed. A slow watcher gets only the
  // newest status of each file. Calls run like those of Keyspace::watch().
  Subscription watch(std::function<void(const AttachmentStatus&)> notify) const;

  // Returns the files that the data and the work that was set aside refer to, sorted. Losing writes count.
  // Creates no folder, so it also suits a backup that was opened as a replica. Fails like a read. O(leaves).
  Result<std::vector<FileId>> referenced() const;
  // Searches all keyspaces for references now, and deletes the files whose time is over. Returns their
  // number. A replica does that daily by itself. Fails like a read, and with `storage`.
  Result<std::uint64_t> collect() const;
  // Searches all keyspaces for references, so that a hub misses its files even if it has lost all. Goes on
  // after an error, and then fails like a read. O(leaves).
  Result<void> search() const;
  // Returns when the folder or the storage was last compared with the list of files, on the monotonic clock.
  std::optional<std::chrono::milliseconds> surveyed_at() const;
  // Like search(), and hashes all files. Replica::scrub() calls it, too. Fails with `storage`.
  Result<ScrubbedAttachments> scrub() const;
  // Collects no garbage until the result ends, so that you can back up the files yourself. Meanwhile,
  // Replica::backup() copies only the store. A drop still deletes its files.
  Subscription pause_deletion() const;

 private:
  friend class Keyspace;
  friend class Replica;
  explicit Attachments(const detail::ReplicaHandle& state);

  detail::ReplicaHandle state_;
};

// Return a JSON object, or an array of them, as all interfaces show it.
SYNCLINE_EXPORT std::string attachment_json(const AttachmentStatus& status);
SYNCLINE_EXPORT std::string attachment_json(std::span<const AttachmentReport> reports);

}  // namespace syncline
