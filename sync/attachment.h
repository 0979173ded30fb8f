// References to attached files, their states, and their limits. See docs/apps/attachments.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../wire/values.h"

namespace syncline {

// The parts of the string "syncline-file:SHA256:SIZE:TYPE".
struct SYNCLINE_EXPORT FileReference {
  static constexpr std::string_view prefix = "syncline-file:";
  static constexpr std::string_view default_type = "application/octet-stream";
  static constexpr std::size_t bytes_max = 255;
  static constexpr std::size_t type_bytes_max = 159;  // Fits beside every size.

  FileHash hash{};
  std::uint64_t size = 0;
  std::string type{};  // The writer's claim, such as "image/png".

  // Fails with `invalid_argument` unless the whole text is a reference.
  static Result<FileReference> parse(std::string_view text);
  // Fails with `invalid_argument` unless the type has at most `type_bytes_max` printable ASCII characters.
  static Result<void> check_type(std::string_view type);
  // Returns whether a browser may show a file of exactly this type, because it can run no script.
  static bool is_shown_inline(std::string_view type);
  // Returns a type in lower case, without its parameters.
  static std::string essence_of(std::string_view type);
  // Returns the reference. An empty type becomes `default_type`.
  std::string text() const;
  FileId in(std::string_view keyspace) const { return {std::string(keyspace), hash, size}; }

  friend bool operator==(const FileReference&, const FileReference&) = default;
};

// Returns 64 lower-case hexadecimal digits.
SYNCLINE_EXPORT std::string hash_text(const FileHash& hash);

enum class AttachmentState : std::uint8_t {
  unsent,     // The bytes are here, and no hub is known to have them.
  here,       // The bytes are here, and on a hub.
  fetching,   // The bytes were asked for.
  elsewhere,  // The bytes aren't here, and weren't asked for.
  missing,    // No connected hub has the bytes. They may still come.
  refused,    // An obstacle has stopped the upload or the download. It is tried again from time to time.
};

// Return the names as they are written in the enums.
SYNCLINE_EXPORT const char* name(AttachmentState state) noexcept;
SYNCLINE_EXPORT const char* name(FileObstacle obstacle) noexcept;
// Returns the error of a call that meets this obstacle. Its detail names the way out.
SYNCLINE_EXPORT Error file_error(FileObstacle obstacle);

struct AttachmentStatus {
  FileId file{};
  std::string reference{};  // Has the default type if this replica wasn't told another.
  AttachmentState state = AttachmentState::elsewhere;
  FileObstacle obstacle = FileObstacle::none;
  std::uint64_t bytes_done = 0;  // How far the upload or the download is, up to `file.size`.
  std::size_t copies = 0;        // How many hubs are known to have a file that is here.
  bool is_readable = false;      // The bytes are here.
  bool is_pinned = false;
  bool is_unreferenced = false;  // The last search found no value that refers to the file...
  bool is_erased = false;  // ...although one did. A device doesn't upload it, and a hub hides it from users.

  friend bool operator==(const AttachmentStatus&, const AttachmentStatus&) = default;
};

// The files of one keyspace on this replica.
struct AttachmentReport {
  std::string keyspace{};
  std::uint64_t files = 0, bytes = 0;          // Files that are here.
  std::uint64_t unsent = 0, unsent_bytes = 0;  // Files that wait for a hub, including refused ones.
  std::uint64_t fetching = 0, missing = 0, refused = 0;
  std::uint64_t damaged = 0;                   // Files that wait for a sound copy.
  std::uint64_t unreferenced = 0;              // Files that the last search found no reference to.
  std::uint64_t set_aside = 0;                 // Files that only stay for work that was set aside.
  FileObstacle obstacle = FileObstacle::none;  // That of one of the files. Refusals come first.
  // Why this hub last refused an upload, unless it has stored one since.
  FileObstacle turned_away = FileObstacle::none;
  // On a hub: referenced files that aren't here, and those that no other hub of several has confirmed.
  std::uint64_t lacking = 0, only_here = 0;
  // When all references were last compared with the files, on the monotonic clock.
  std::optional<std::chrono::milliseconds> searched_at{};
  // On a hub: those of `missing` that their writers haven't sent yet. The others may have been lost.
  std::uint64_t awaited = 0;
};

struct FileLimits {
  // Stands for 1 GiB on a hub, and 64 MiB on other replicas. It is odd, so that no program sets it by chance.
  static constexpr std::uint64_t free_bytes_by_role = (std::uint64_t{1} << 30) + 1;

  std::uint64_t file_bytes_max = std::uint64_t{1} << 30;
  // What a hub takes from devices: in one keyspace, and from one name in a day. A file counts as at least
  // 4 KiB. Files without a reference may take as much again in a keyspace.
  std::uint64_t keyspace_bytes_max = std::uint64_t{10} << 30;
  std::uint64_t daily_bytes_max = std::uint64_t{2} << 30;
  // What a device keeps of files that it could evict. The file that was used last always stays.
  std::uint64_t cache_bytes_max = std::uint64_t{512} << 20;
  std::uint64_t disk_free_bytes_min = free_bytes_by_role;  // Files leave this much room for the store.
  std::chrono::milliseconds keep_unreferenced = std::chrono::hours(30 * 24);  // In running time.
};

}  // namespace syncline
