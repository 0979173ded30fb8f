#include "store/system/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/types.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/sysmacros.h>
#endif

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <type_traits>

#include "store/system/write_back.h"

// Only statx() tells a time of birth that no program can choose. musl has it since 1.2.5. Android's headers
// always have its constants, but the call needs API level 30.
#if defined(STATX_BTIME) && (!defined(__ANDROID__) || __ANDROID_API__ >= 30)
#define SYNCLINE_HAS_STATX
#endif

namespace syncline::os {
namespace {

static_assert(sizeof(off_t) >= 8, "compile with -D_FILE_OFFSET_BITS=64, or large files can't be used");

constexpr std::uint64_t second_in_nanoseconds = 1'000'000'000;

std::error_code last_error() { return {errno, std::generic_category()}; }
std::error_code error_of_call(int result) { return result == 0 ? std::error_code() : last_error(); }

// Wraps around for times after the year 2262, which programs can set.
template <class Time>
std::chrono::nanoseconds since_1970(const Time& time) {
  const std::uint64_t count = static_cast<std::uint64_t>(time.tv_sec) * second_in_nanoseconds +
                              static_cast<std::uint64_t>(time.tv_nsec);
  return std::chrono::nanoseconds(static_cast<std::int64_t>(count));
}

FileFacts facts_from(const struct stat& file) {
  const auto device = static_cast<std::make_unsigned_t<dev_t>>(file.st_dev);  // Apple's is signed.
  FileFacts facts{.device = device,
                  .device_major = static_cast<std::uint32_t>(major(device)),
                  .device_minor = static_cast<std::uint32_t>(minor(device)),
                  .inode = file.st_ino,
                  .size = file.st_size,
                  .is_regular = S_ISREG(file.st_mode),
                  .rights = file.st_mode & 0777U};
#ifdef __APPLE__
  facts.modified = since_1970(file.st_mtimespec);
  facts.changed = since_1970(file.st_ctimespec);
#else
  facts.modified = since_1970(file.st_mtim);
  facts.changed = since_1970(file.st_ctim);
#endif
  return facts;
}

#ifdef SYNCLINE_HAS_STATX
FileFacts facts_from(const struct statx& file) {
  FileFacts facts{.device = makedev(file.stx_dev_major, file.stx_dev_minor),
                  .device_major = file.stx_dev_major,
                  .device_minor = file.stx_dev_minor,
                  .inode = file.stx_ino,
                  .size = static_cast<std::int64_t>(file.stx_size),
                  .is_regular = S_ISREG(file.stx_mode),
                  .rights = file.stx_mode & 0777U,
                  .modified = since_1970(file.stx_mtime),
                  .changed = since_1970(file.stx_ctime)};
  if ((file.stx_mask & STATX_BTIME) != 0) facts.born = since_1970(file.stx_btime);
  return facts;
}
#endif

std::optional<FileFacts> facts_at(int folder, const std::string& name, int flags) {
#ifdef SYNCLINE_HAS_STATX
  struct statx extended {};
  constexpr unsigned wanted =
      STATX_TYPE | STATX_MODE | STATX_INO | STATX_SIZE | STATX_MTIME | STATX_CTIME | STATX_BTIME;
  if (::statx(folder, name.c_str(), flags, wanted, &extended) == 0) return facts_from(extended);
  // A container's filter may forbid calls that it doesn't know.
  if (errno != EPERM && errno != ENOSYS) return std::nullopt;
#endif
  struct stat file {};
  if (::fstatat(folder, name.c_str(), &file, flags) != 0) return std::nullopt;
  return facts_from(file);
}

int flags_for(File::Use use) {
  switch (use) {
    case File::Use::read:
      return O_RDONLY;
    case File::Use::write:
      return O_WRONLY;
    case File::Use::create_new:
      return O_WRONLY | O_CREAT | O_EXCL;
    case File::Use::read_and_write_or_create:
      break;
  }
  return O_RDWR | O_CREAT;
}

}  // namespace

bool is_lack_of_space(std::error_code error) { return error.value() == ENOSPC || error.value() == EDQUOT; }
bool is_over_quota(int error) { return error == EDQUOT; }

// ---- File ----

OrError<File> File::open(const std::string& path, Use use, unsigned rights) {
  const int descriptor = ::open(path.c_str(), flags_for(use) | O_CLOEXEC, rights);
  if (descriptor < 0) return tl::unexpected(last_error());
  return File(descriptor);
}

OrError<File> File::open_unnamed(const std::string& path, unsigned rights) {
#ifdef O_TMPFILE
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  const int unnamed = ::open(parent.empty() ? "." : parent.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, rights);
  if (unnamed >= 0) return File(unnamed);
#endif
  for (int number = 0;; ++number) {  // The file has this name only while it is empty.
    const std::string name = path + ".new" + std::to_string(number);
    File file(::open(name.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, rights));
    if (file.descriptor_ < 0 && errno == EEXIST) continue;
    if (file.descriptor_ < 0 || ::unlink(name.c_str()) != 0) return tl::unexpected(last_error());
    return file;
  }
}

File::~File() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

std::string File::read_beginning(std::size_t size_max) const {
  std::string bytes(size_max, '\0');
  const auto size = ::pread(descriptor_, bytes.data(), bytes.size(), 0);
  bytes.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return bytes;
}

bool File::read_at(std::int64_t offset, std::span<char> out) const {
  while (!out.empty()) {
    const auto size = ::pread(descriptor_, out.data(), out.size(), offset);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return false;
    offset += size;
    out = out.subspan(static_cast<std::size_t>(size));
  }
  return true;
}

std::error_code File::write_at(std::int64_t offset, std::string_view bytes) const {
  while (!bytes.empty()) {
    const auto written = ::pwrite(descriptor_, bytes.data(), bytes.size(), offset);
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return written < 0 ? last_error() : std::make_error_code(std::errc::io_error);
    offset += written;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

std::error_code File::resize(std::int64_t size) const {
  return error_of_call(::ftruncate(descriptor_, size));
}

#ifdef __linux__
std::error_code File::allocate(std::int64_t offset, std::int64_t size) const {
  while (::fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, offset, size) != 0)
    if (errno != EINTR) return last_error();
  return {};
}

std::error_code File::link_to(const std::string& path) const {
  const std::string self = "/proc/self/fd/" + std::to_string(descriptor_);
  return error_of_call(::linkat(AT_FDCWD, self.c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW));
}
#else
std::error_code File::allocate(std::int64_t /*offset*/, std::int64_t /*size*/) const {
  return std::make_error_code(std::errc::not_supported);
}

std::error_code File::link_to(const std::string& /*path*/) const {
  return std::make_error_code(std::errc::not_supported);
}
#endif

std::error_code File::sync() const {
#ifdef __APPLE__
  // Apple's fsync() leaves the data in the drive's cache. Some file systems offer nothing better.
  if (::fcntl(descriptor_, F_FULLFSYNC) != -1) return {};
  if (errno != ENOTSUP && errno != ENOTTY && errno != EINVAL) return last_error();
#endif
  return error_of_call(::fsync(descriptor_));
}

std::optional<FileFacts> File::facts() const {
  struct stat file {};
  if (::fstat(descriptor_, &file) != 0) return std::nullopt;
  return facts_from(file);
}

bool File::set_modified(std::uint64_t nanoseconds) const {
  std::array<timespec, 2> times{};
  times[0].tv_nsec = UTIME_OMIT;
  times[1].tv_sec = static_cast<time_t>(nanoseconds / second_in_nanoseconds);
  times[1].tv_nsec = static_cast<long>(nanoseconds % second_in_nanoseconds);
  return ::futimens(descriptor_, times.data()) == 0;
}

std::optional<std::uint64_t> File::file_system() const {
#ifdef __APPLE__
  return std::nullopt;  // The App Store allows fstatvfs() only for questions about free space.
#else
  struct statvfs facts {};
  if (::fstatvfs(descriptor_, &facts) != 0) return std::nullopt;
  return facts.f_fsid;
#endif
}

// ---- Folder ----

Folder Folder::around(const std::string& path) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  const int descriptor = ::open(parent.empty() ? "." : parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  Folder folder;
  if (descriptor < 0) folder.error_ = last_error();
  folder.folder_ = File(descriptor);
  return folder;
}

OrError<std::vector<std::string>> Folder::names() const {
  if (error_) return tl::unexpected(error_);
  File listing(::openat(folder_.descriptor_, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  DIR* const entries = listing.descriptor_ < 0 ? nullptr : ::fdopendir(listing.descriptor_);
  if (entries == nullptr) return tl::unexpected(last_error());
  listing.descriptor_ = -1;  // closedir() closes it.
  const auto next = [entries] {
    errno = 0;
    return ::readdir(entries);
  };
  std::vector<std::string> names;
  while (const dirent* const entry = next())
    if (const std::string_view name = entry->d_name; name != "." && name != "..") names.emplace_back(name);
  const std::error_code error = last_error();
  ::closedir(entries);
  if (error) return tl::unexpected(error);
  return names;
}

std::optional<FileFacts> Folder::facts_of(const std::string& name, Links links) const {
  return facts_at(folder_.descriptor_, name, links == Links::keep ? AT_SYMLINK_NOFOLLOW : 0);
}

OrError<FileIdentity> Folder::identity_of(const std::string& name) const {
#ifdef SYNCLINE_HAS_STATX
  // Asks for no times, because Linux would then store an exact one with the file's next write.
  struct statx extended {};
  if (::statx(folder_.descriptor_, name.c_str(), 0, STATX_INO, &extended) == 0)
    return FileIdentity{makedev(extended.stx_dev_major, extended.stx_dev_minor), extended.stx_ino};
#endif
  struct stat file {};
  if (::fstatat(folder_.descriptor_, name.c_str(), &file, 0) != 0) return tl::unexpected(last_error());
  return FileIdentity{facts_from(file).device, file.st_ino};
}

std::error_code Folder::create(const std::string& name, unsigned rights) const {
  const int flags = flags_for(File::Use::create_new) | O_CLOEXEC;
  const File file(::openat(folder_.descriptor_, name.c_str(), flags, rights));
  return file.descriptor_ < 0 ? last_error() : std::error_code();
}

std::error_code Folder::rename(const std::string& from, const std::string& to) const {
  return error_of_call(::renameat(folder_.descriptor_, from.c_str(), folder_.descriptor_, to.c_str()));
}

std::error_code Folder::remove(const std::string& name) const {
  return error_of_call(::unlinkat(folder_.descriptor_, name.c_str(), 0));
}

// ---- paths ----

std::optional<std::uint64_t> free_bytes(const std::string& path) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  if (error || space.capacity == 0) return std::nullopt;
  return space.available;
}

std::optional<std::uint64_t> free_inodes(const std::string& path) {
  struct statvfs facts {};
  if (::statvfs(path.c_str(), &facts) != 0 || facts.f_files == 0) return std::nullopt;
  return facts.f_favail;
}

std::string name_in_folder(const std::string& path) { return std::filesystem::path(path).filename(); }

std::string absolute_path(const std::string& path) {
  std::error_code error;
  return std::filesystem::absolute(path, error);
}

std::optional<std::string> real_path(const std::string& path) {
  std::error_code error;
  std::string real = std::filesystem::canonical(path, error);
  if (error) return std::nullopt;
  return real;
}

bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

bool is_denied(const std::string& path) {
  const auto facts = facts_of(path);
  const int uses = R_OK | W_OK | (facts && !facts->is_regular ? X_OK : 0);
  return ::faccessat(AT_FDCWD, path.c_str(), uses, AT_EACCESS) != 0 && errno == EACCES;
}

std::optional<FileFacts> facts_of(const std::string& path) { return facts_at(AT_FDCWD, path, 0); }

std::error_code rename_file(const std::string& from, const std::string& to) {
  return error_of_call(std::rename(from.c_str(), to.c_str()));
}

std::error_code remove_file(const std::string& path) { return error_of_call(::unlink(path.c_str())); }

std::error_code make_folder(const std::string& path, bool is_private) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error && is_private) std::filesystem::permissions(path, std::filesystem::perms::owner_all, error);
  return error;
}

void remove_folder(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
}

void begin_write_back([[maybe_unused]] const std::string& path) {
#if defined(__linux__) && !defined(__ANDROID__)
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (descriptor < 0) return;
  ::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WRITE);
  ::close(descriptor);
#endif
}

std::string temporary_folder() {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::temp_directory_path(error);
  return error ? absolute_path(".") : folder.string();
}

}  // namespace syncline::os
