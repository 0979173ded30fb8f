#include "store/file/side_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "fmt/core.h"
#include "sync/state/digest.h"

namespace syncline {
namespace {

constexpr std::size_t text_bytes_max = 1'024;
constexpr std::string_view held_by = "open by ";

// Reads the first bytes of an open file.
std::string read_beginning(int descriptor) {
  std::string text(text_bytes_max, '\0');
  const auto size = ::pread(descriptor, text.data(), text.size(), 0);
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return text;
}

std::optional<std::string> read_file(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return std::nullopt;
  std::string text = read_beginning(descriptor);
  ::close(descriptor);
  return text;
}

std::string holder() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '?';
  return fmt::format("{}process {} on {}\n", held_by, ::getpid(), host.data());
}

bool write_at_start(int descriptor, std::string_view text) {
  for (off_t at = 0; !text.empty();) {
    const auto written = ::pwrite(descriptor, text.data(), text.size(), at);
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    at += written;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

}  // namespace

Result<std::unique_ptr<SideFiles>> SideFilesOnDisk::open(const std::string& store) {
  std::unique_ptr<SideFilesOnDisk> files(new SideFilesOnDisk());
  for (const auto& [file, end] : {std::pair(&files->note_, "-id"), std::pair(&files->stamps_[0], "-id1"),
                                  std::pair(&files->stamps_[1], "-id2")}) {
    const std::string path = store + end;
    // Containers can share the files of an image. Opening such a file for writing copies it, and its change
    // time then shows that.
    const auto open_it = [&] { return ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644); };
    *file = open_it();
    // Replaces a file that belongs to another user. It proves nothing to us, but it must not stay as it is,
    // either.
    if (*file < 0 && errno == EACCES && ::unlink(path.c_str()) == 0) *file = open_it();
    if (*file >= 0) continue;
    // Only creating a file can fail for lack of space. Nothing can be proven without the file, so the store
    // goes on without side files.
    if (errno == ENOSPC || errno == EDQUOT) return std::unique_ptr<SideFiles>();
    return failure(Errc::storage, fmt::format("opening {}: {}", path, std::strerror(errno)));
  }
  for (std::size_t i = 0; i < 2; ++i) {
    // btrfs may give a snapshot the device number of a deleted subvolume. This number is never used again.
    struct statvfs facts {};
    if (::fstatvfs(files->stamps_[i], &facts) == 0) files->file_systems_[i] = facts.f_fsid;
  }
  return files;
}

SideFilesOnDisk::~SideFilesOnDisk() {
  for (const int file : {note_, stamps_[0], stamps_[1]})
    if (file >= 0) ::close(file);
}

std::string SideFilesOnDisk::read_note() { return read_beginning(note_); }

bool SideFilesOnDisk::write_note(std::string_view line) {
  if (names_holder_) return write_at_start(note_, line);
  names_holder_ = write_at_start(note_, std::string(line) + holder());
  return names_holder_;
}

std::optional<FileStamp> SideFilesOnDisk::stamp(std::size_t which) {
  struct stat facts {};
  if (::fstat(stamps_[which], &facts) != 0) return std::nullopt;
  const auto nanoseconds = [](const timespec& time) {
    return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
  };
  return FileStamp{.file_system = file_systems_[which] ^ static_cast<std::uint64_t>(facts.st_dev) << 32,
                   .inode = facts.st_ino,
                   .changed = nanoseconds(facts.st_ctim),
                   .touched = nanoseconds(facts.st_mtim)};
}

// Changes the modification time, too. On older kernels, the change time moves in steps of some milliseconds,
// but the time that we set always differs.
bool SideFilesOnDisk::touch(std::size_t which, std::uint64_t number) {
  const std::array<timespec, 2> times = {timespec{.tv_sec = 0, .tv_nsec = UTIME_OMIT},
                                         timespec{.tv_sec = static_cast<time_t>(number / 1'000'000'000),
                                                  .tv_nsec = static_cast<long>(number % 1'000'000'000)}};
  return ::futimens(stamps_[which], times.data()) == 0;
}

std::optional<std::string> holder_of(const std::string& store) {
  const std::string text = read_file(store + "-id").value_or("");
  const auto begin = text.find(held_by);
  if (begin == std::string::npos) return std::nullopt;
  return text.substr(begin, text.find('\n', begin) - begin);
}

std::uint64_t machine_hash(const char* machine_id_path) {
  return hash_bytes(read_file(machine_id_path).value_or(""), 1);
}

std::optional<std::uint64_t> machine_start(const char* machine_id_path, const char* boot_id_path) {
  const auto boot = read_file(boot_id_path);
  if (!boot || boot->empty()) return std::nullopt;
  return hash_bytes(*boot, machine_hash(machine_id_path));
}

}  // namespace syncline
