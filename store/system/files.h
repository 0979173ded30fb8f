// Files and folders, as each operating system offers them. Internal to store/ and query/.
//
// Only store/system/ calls the system. SQLite opens and syncs the database itself.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <tl/expected.hpp>
#include <utility>
#include <vector>

#include "crdt/export.h"

namespace syncline::os {

template <class T>
using OrError = tl::expected<T, std::error_code>;

// Returns whether the disk or the user's quota is full.
bool is_lack_of_space(std::error_code error);
// Returns whether the system's number of an error means that the user's quota is full.
bool is_over_quota(int error);

// What the system knows about a file. Times count from 1970.
struct FileFacts {
  std::uint64_t device = 0;
  std::uint32_t device_major = 0;
  std::uint32_t device_minor = 0;
  std::uint64_t inode = 0;
  std::int64_t size = 0;
  bool is_regular = false;               // It is no folder, pipe, device or link.
  unsigned rights = 0;                   // As for chmod.
  std::chrono::nanoseconds modified{0};  // Programs can set this time.
  std::chrono::nanoseconds changed{0};   // The system sets this time at each change, also of the rights.
  // When the file was made. Empty if the system doesn't tell, or if it lets programs choose this time.
  std::optional<std::chrono::nanoseconds> born;
};

// Tells a file from all others, as long as it is open.
struct FileIdentity {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;

  friend bool operator==(const FileIdentity&, const FileIdentity&) = default;
};

// The rights of a new file, as for chmod: only its owner may read and write it.
inline constexpr unsigned private_rights = 0600;

// An open file. Child processes don't inherit it.
class SYNCLINE_EXPORT File {
 public:
  enum class Use { read, write, create_new, read_and_write_or_create };

  static OrError<File> open(const std::string& path, Use use, unsigned rights = private_rights);
  // Makes a file in the folder of `path` that has no name. It vanishes when it is closed or the process ends.
  static OrError<File> open_unnamed(const std::string& path, unsigned rights);
  File() = default;
  File(File&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  File& operator=(File&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File();

  // Returns the first bytes of the file, or none if it can't be read.
  std::string read_beginning(std::size_t size_max) const;
  // Fills `out` with the bytes from `offset` on. Returns false on failure, or if the file ends too soon.
  bool read_at(std::int64_t offset, std::span<char> out) const;
  // Overwrites the first bytes of the file. Returns false on failure.
  bool write_beginning(std::string_view bytes) const { return !write_at(0, bytes); }
  std::error_code write_at(std::int64_t offset, std::string_view bytes) const;
  std::error_code resize(std::int64_t size) const;
  // Takes room on the disk for these bytes, and keeps the file's size. Not all systems can do that.
  std::error_code allocate(std::int64_t offset, std::int64_t size) const;
  // Gives a file of open_unnamed() a name that doesn't exist yet. Not all systems can do that.
  std::error_code link_to(const std::string& path) const;
  // Waits until the file would survive a power failure.
  std::error_code sync() const;
  // Leaves out the time of birth.
  std::optional<FileFacts> facts() const;
  // Sets the time of modification, and thereby the time of change. Returns false on failure.
  bool set_modified(std::uint64_t nanoseconds) const;
  // Returns the id of the file system, or nothing if the system doesn't tell.
  std::optional<std::uint64_t> file_system() const;

 private:
  friend class FileLock;
  friend class Folder;
  explicit File(int descriptor) : descriptor_(descriptor) {}

  int descriptor_ = -1;
};

// An open folder. It may be renamed meanwhile. If it couldn't be opened, all its functions fail.
class Folder {
 public:
  enum class Links { follow, keep };

  // Opens the folder that contains `path`.
  static Folder around(const std::string& path);

  OrError<std::vector<std::string>> names() const;
  std::optional<FileFacts> facts() const { return error_ ? std::nullopt : folder_.facts(); }
  std::optional<FileFacts> facts_of(const std::string& name, Links links) const;
  // Returns which file has this name. An absolute name needs no open folder. Always fails on Windows, where
  // an open database can't lose its name.
  OrError<FileIdentity> identity_of(const std::string& name) const;
  // Makes an empty file. Fails if the name exists.
  std::error_code create(const std::string& name, unsigned rights) const;
  std::error_code rename(const std::string& from, const std::string& to) const;
  std::error_code remove(const std::string& name) const;
  // Waits until the names in the folder would survive a power failure.
  std::error_code sync() const { return error_ ? error_ : folder_.sync(); }
  std::optional<std::uint64_t> file_system() const { return folder_.file_system(); }

 private:
  File folder_;
  std::error_code error_;  // Why the folder couldn't be opened.
};

// Returns how many bytes this process can add to the disk that has `path`, without regard to quotas.
SYNCLINE_EXPORT std::optional<std::uint64_t> free_bytes(const std::string& path);
// Returns how many more files fit there. Returns nothing if the file system has no such limit.
std::optional<std::uint64_t> free_inodes(const std::string& path);
// Returns the last part of a path.
std::string name_in_folder(const std::string& path);
// Puts the working folder before a relative path. Returns an empty path on failure.
std::string absolute_path(const std::string& path);
// Returns the absolute path without symbolic links, or nothing if there is no such file.
std::optional<std::string> real_path(const std::string& path);
// Like the next function, follows symbolic links.
bool exists(const std::string& path);
SYNCLINE_EXPORT std::optional<FileFacts> facts_of(const std::string& path);
// Returns the rights for a new file that belongs to the store at `path`. They are private if there is none.
inline unsigned rights_like(const std::string& path) {
  const auto facts = facts_of(path);
  return facts ? (facts->rights & 0666U) | private_rights : private_rights;
}
// Returns whether permissions keep this process from reading or writing the file, or from using the folder.
bool is_denied(const std::string& path);
// Replaces `to` if it exists.
std::error_code rename_file(const std::string& from, const std::string& to);
SYNCLINE_EXPORT std::error_code remove_file(const std::string& path);
// Makes a folder, and those above it. Only this user can enter one that `is_private`.
std::error_code make_folder(const std::string& path, bool is_private);
// Deletes a folder with all that is in it, as far as it can.
void remove_folder(const std::string& path);
std::string temporary_folder();

}  // namespace syncline::os
