// Decides which files a replica sends, fetches, keeps and deletes. sync/attachments/format.md has the rules.
//
// It does no I/O, reads no clock and starts no thread. After each call, poll for jobs, records, and the
// messages of each link. Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sync/attachment.h"
#include "sync/attachments/file_job.h"
#include "sync/attachments/file_peer.h"
#include "sync/time.h"

namespace syncline {

class SYNCLINE_EXPORT FileExchange {
 public:
  // A replica doesn't know its role until its node starts.
  enum class Role : std::uint8_t { unknown, device, hub };
  // Which unreferenced files are garbage. Each value includes those before it.
  enum class Garbage : std::uint8_t { dropped, expired, older_than_an_hour };

  // `surroundings` must outlive the exchange.
  FileExchange(const FileLimits& limits, const FileSurroundings& surroundings,
               std::vector<FileRecord> records, Time now);
  ~FileExchange();
  FileExchange(const FileExchange&) = delete;
  FileExchange& operator=(const FileExchange&) = delete;

  void set_role(Role role, Time now);
  void handle_timeout(Time now);
  std::chrono::milliseconds poll_deadline() const;

  // ---- links ----
  // Adds a link, or notes that FilePeer::takes_uploads has changed. Never use a number for a second link.
  void handle_link(FileLinkId link, const FilePeer& peer, Time now);
  // Notes that both ends serve a keyspace from now on. Call it for each, also on a new link.
  void handle_shared(FileLinkId link, std::string_view keyspace, Time now);
  // Notes that the peer's right in a keyspace has changed. Ends its transfers there.
  void handle_unshared(FileLinkId link, std::string_view keyspace, Time now);
  void handle_closed(FileLinkId link, Time now);
  // Returns whether the message is a piece that was asked for.
  bool handle_message(FileLinkId link, const FileMessage& message, Time now);
  // Call it only while the transport has room, and the session has nothing to send.
  std::optional<FileMessage> poll_message(FileLinkId link, Time now);
  // Returns whether poll_message() may have work.
  bool has_message(FileLinkId link) const;
  // Returns the links that have got such work since the last call. Looks at no other device.
  std::set<FileLinkId> take_woken();

  // ---- storage ----
  std::optional<FileJob> poll_job();
  void handle_result(FileJobResult result, Time now);
  // Returns the records that have changed. Store them soon, and in the order of the calls.
  std::vector<FileRecord> take_records();
  bool has_records() const;
  // Notes that the storage has a file. Without a record, it counts as unsent.
  void handle_found(const FileId& file, Time now);
  // Hashes a stored file. If it is damaged or gone, fetches it again.
  void check(const FileId& file, Time now);
  // Returns whether a check has found the file sound within this hour.
  bool was_checked(const FileId& file) const;
  // Makes the next offer of each of the keyspace's files hash it again.
  void forget_checks(std::string_view keyspace);

  // ---- the application ----
  // Returns the limit that a new file of this size would exceed. `name` is the uploader's, or empty.
  FileObstacle admits(std::string_view keyspace, std::uint64_t size, std::string_view name, Time now) const;
  // Adds a file that the caller has hashed and written as `draft`. Returns the number of the job that adopts
  // it, or the error of a limit.
  Result<std::uint64_t> attach(const FileId& file, std::string_view type, std::string draft,
                               std::string_view name, Time now);
  // Asks for the bytes, or notes their use if they are here. Tries a refused transfer again at once. Fails
  // with `limit` if 65,536 requests wait.
  Result<void> fetch(const FileId& file, std::string_view type, Time now);
  // Notes a waiting request of fetch() in the file's record, so that it survives a restart. A hub keeps none.
  void keep_request(const FileId& file);
  // Notes that the file was read, so that the cache keeps it longer.
  void note_use(const FileId& file);
  void pin(const FileId& file, bool is_pinned, Time now);
  // Deletes the bytes here, and ends a pin and a download. Fails with `no_peer` if they may be the last copy
  // of a file in use, and with `denied` on a hub.
  Result<void> evict(const FileId& file, Time now);
  AttachmentStatus status(const FileId& file) const;
  std::optional<FileRecord> record(const FileId& file) const;
  std::vector<AttachmentStatus> list(std::string_view keyspace) const;
  // Returns the files that wait for a hub.
  std::vector<AttachmentStatus> unsent(std::string_view keyspace) const;
  // Returns one of unsent(), and a refused one if there is any.
  std::optional<AttachmentStatus> worst_unsent(std::string_view keyspace) const;
  // Like worst_unsent(), but returns a refused file only if all are refused.
  std::optional<AttachmentStatus> best_unsent(std::string_view keyspace) const;
  // Returns all files that take room here, including damaged ones.
  std::vector<FileId> stored() const;
  AttachmentReport report(std::string_view keyspace) const;
  // Returns the files whose status may have changed.
  std::set<FileId> take_changed();

  // ---- references and garbage ----
  // Returns the keyspaces in which this replica or a peer has files. Only these need searches.
  std::vector<std::string> keyspaces() const;
  bool follows(std::string_view keyspace) const;
  // Returns what keyspaces() has gained.
  std::vector<std::string> take_new_keyspaces();
  void handle_reference(const FileId& file, Time now);
  // Notes that this hub may have lost files together with their records, as in a restore. A file that the
  // first search of a keyspace misses then counts as lost.
  void suspect_loss();
  // A file counts as unreferenced if handle_reference() didn't name it between these two calls.
  void begin_search(std::string_view keyspace);
  void end_search(std::string_view keyspace, Time now);
  // Returns whether this is a hub that can't tell yet which files of the keyspace are erased.
  bool awaits_first_search(std::string_view keyspace) const;
  bool has_garbage(std::string_view keyspace, Garbage garbage, Time now) const;
  // Deletes the garbage, and returns the number of its files. Call it right after end_search().
  std::size_t collect(std::string_view keyspace, Garbage garbage, Time now);

  // ---- drops ----
  // Sets the files of the work that was set aside. Nothing deletes them.
  void hold(std::set<FileId> files, Time now);
  // Notes that a keyspace was dropped. Deletes its files, unless it `starts_over`. Call hold() first.
  void handle_drop(std::string_view keyspace, bool starts_over, Time now);
  // Between these two calls, offers all files of the keyspace to each hub, whatever it has said before.
  void begin_leaving(std::string_view keyspace, Time now);
  void end_leaving(std::string_view keyspace, Time now);
  // Returns whether this hub has confirmed all files of the keyspace that are here.
  bool has_all(FileLinkId link, std::string_view keyspace) const;
  // Returns whether a file of the keyspace is here, and no other hub is known to have it.
  bool has_last_copy(std::string_view keyspace) const;

  // ---- before a logout ----
  // Asks a device's hub about each confirmed file that is in use. One that the hub lacks becomes unsent.
  void doubt_receipts(std::string_view keyspace, Time now);
  // Returns whether a connected hub has yet to answer such a question.
  bool awaits_answers() const;

  // ---- before an eviction; a mark is the beginning of a file's hash ----
  static constexpr std::size_t mark_bytes = 8;
  // Returns the marks of the files that are here, and that a hub has confirmed.
  std::string confirmed_marks(std::string_view keyspace) const;
  // On a hub: returns those of the marks whose files aren't here, and may be in use.
  std::string missing_among(std::string_view keyspace, std::string_view marks) const;
  // Makes the files with these marks unsent.
  void withdraw_receipts(std::string_view keyspace, std::string_view marks);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline
