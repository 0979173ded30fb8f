#include "store/file/vote_witness.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "store/file/side_files.h"
#include "sync/state/digest.h"

namespace syncline {
namespace {

// A name is "<database>-vote-<start><proof>", and after a close "<proof>" once more. Each has 16 digits.
constexpr std::string_view witness_infix = "-vote-";
constexpr std::size_t witness_digits = 16;

std::uint64_t hash_of_words(std::initializer_list<std::uint64_t> words) {
  std::string bytes;
  for (const std::uint64_t word : words) put_varint(bytes, word);
  return hash_bytes(bytes, 1);
}

std::uint64_t nanoseconds_of(const statx_timestamp& time) {
  return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec;
}

bool is_witness_name(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return false;
  name.remove_prefix(prefix.size());
  return (name.size() == 2 * witness_digits || name.size() == 3 * witness_digits) &&
         name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

VoteWitness::VoteWitness(const std::string& path, std::uint64_t start)
    : database_(std::filesystem::path(path).filename()), start_(start) {
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  folder_ = ::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  modified_ = modification_time();
}

VoteWitness::~VoteWitness() {
  if (folder_ >= 0) ::close(folder_);
}

bool VoteWitness::shows(std::uint64_t state) const {
  const std::string of_this_start = fmt::format("{}{}{:016x}", database_, witness_infix, start_);
  const std::vector<std::string> names = list().value_or(std::vector<std::string>());
  // A second witness means that files were put back.
  const auto witness = names.size() == 1 ? identity_of(names.front()) : std::nullopt;
  if (!witness) return false;
  const std::string& name = names.front();
  return name.starts_with(of_this_start) ? name.starts_with(running_name(*witness, state))
                                         : name.ends_with(closed_suffix(*witness, state, modified_));
}

Result<void> VoteWitness::begin(std::uint64_t state) {
  if (phase_ != Phase::reading) return {};
  if (auto removed = give_up(); !removed || !list()) return removed;
  // The final name depends on the file, so the file begins under one that proves nothing.
  name_ = running_name({}, 0);
  const int file = ::openat(folder_, name_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (file >= 0) ::close(file);
  // A power failure must not bring back the witness of the last close.
  const auto made = file >= 0 && ::fsync(folder_) == 0 ? identity_of(name_) : std::nullopt;
  if (!made) return give_up();
  identity_ = *made;
  phase_ = Phase::writing;
  return confirm(state);
}

Result<void> VoteWitness::confirm(std::uint64_t state) {
  return phase_ == Phase::writing ? rename(running_name(identity_, state)) : Result<void>();
}

Result<void> VoteWitness::close(std::uint64_t state) {
  if (phase_ != Phase::writing) return {};
  return rename(running_name(identity_, state) + closed_suffix(identity_, state, modification_time()));
}

Result<void> VoteWitness::give_up() {
  phase_ = Phase::given_up;
  for (const std::string& name : list().value_or(std::vector<std::string>())) {
    if (::unlinkat(folder_, name.c_str(), 0) == 0 || errno == ENOENT) continue;
    return failure(Errc::storage, fmt::format("{} can't be removed: {}", name, std::strerror(errno)));
  }
  return {};
}

Result<void> VoteWitness::rename(std::string name) {
  if (name == name_) return {};
  if (::renameat(folder_, name_.c_str(), folder_, name.c_str()) != 0) return give_up();
  name_ = std::move(name);
  return {};
}

// Returns nothing if the file system has no times of birth.
std::optional<VoteWitness::Identity> VoteWitness::identity_of(const std::string& name) const {
  struct statx file {};
  struct statvfs system {};
  if (::statx(folder_, name.c_str(), AT_SYMLINK_NOFOLLOW, STATX_INO | STATX_BTIME, &file) != 0 ||
      (file.stx_mask & STATX_BTIME) == 0 || file.stx_btime.tv_nsec == 0 || ::fstatvfs(folder_, &system) != 0)
    return std::nullopt;
  return Identity{
      hash_of_words({machine_hash(), system.f_fsid, file.stx_ino, nanoseconds_of(file.stx_btime)}),
      hash_of_words({file.stx_dev_major, file.stx_dev_minor})};
}

// `touch` changes this time, and chmod doesn't. So an operator can mark a store that came from a snapshot.
std::uint64_t VoteWitness::modification_time() const {
  struct statx file {};
  return ::statx(folder_, database_.c_str(), 0, STATX_MTIME, &file) == 0 ? nanoseconds_of(file.stx_mtime) : 0;
}

// Returns the names of all witnesses, or nothing if the folder can't be read.
std::optional<std::vector<std::string>> VoteWitness::list() const {
  const int descriptor = ::openat(folder_, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR* const entries = descriptor < 0 ? nullptr : ::fdopendir(descriptor);
  if (entries == nullptr) {
    if (descriptor >= 0) ::close(descriptor);
    return std::nullopt;
  }
  const std::string prefix = fmt::format("{}{}", database_, witness_infix);
  std::vector<std::string> names;
  while (const dirent* const entry = ::readdir(entries))
    if (is_witness_name(entry->d_name, prefix)) names.emplace_back(entry->d_name);
  ::closedir(entries);
  return names;
}

std::string VoteWitness::running_name(const Identity& witness, std::uint64_t state) const {
  return fmt::format("{}{}{:016x}{:016x}", database_, witness_infix, start_,
                     hash_of_words({witness.lasting, witness.device, start_, state}));
}

std::string VoteWitness::closed_suffix(const Identity& witness, std::uint64_t state, std::uint64_t modified) {
  return fmt::format("{:016x}", hash_of_words({witness.lasting, state, modified}));
}

}  // namespace syncline
