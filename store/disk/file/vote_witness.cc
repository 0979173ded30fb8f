#include "store/disk/file/vote_witness.h"

#include <initializer_list>
#include <string_view>
#include <utility>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "store/disk/file/side_files.h"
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

std::uint64_t nanoseconds_of(std::chrono::nanoseconds time) {
  return static_cast<std::uint64_t>(time.count());
}

bool is_witness_name(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return false;
  name.remove_prefix(prefix.size());
  return (name.size() == 2 * witness_digits || name.size() == 3 * witness_digits) &&
         name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

VoteWitness::VoteWitness(const std::string& path, std::uint64_t start)
    : database_(os::name_in_folder(path)),
      folder_(os::Folder::around(path)),
      rights_(os::rights_like(path)),
      start_(start) {
  modified_ = modification_time();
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

bool VoteWitness::has_other_time(std::uint64_t state, std::chrono::nanoseconds modified) const {
  const std::vector<std::string> names = list().value_or(std::vector<std::string>());
  const auto witness = names.size() == 1 ? identity_of(names.front()) : std::nullopt;
  if (!witness) return false;
  const std::string& name = names.front();
  const std::string running = running_name(*witness, state);
  return name.starts_with(running) && name != running &&
         !name.ends_with(closed_suffix(*witness, state, nanoseconds_of(modified)));
}

VoteWitness::Found VoteWitness::find(const std::string& path) {
  const VoteWitness looking(path, 0);
  const std::vector<std::string> names = looking.list().value_or(std::vector<std::string>());
  if (names.size() != 1) return {.count = names.size()};
  return {1, looking.folder_.facts_of(names.front(), os::Folder::Links::keep),
          names.front().size() == looking.database_.size() + witness_infix.size() + 3 * witness_digits};
}

Result<void> VoteWitness::begin(std::uint64_t state) {
  if (phase_ != Phase::reading) return {};
  if (auto removed = give_up(); !removed || !list()) return removed;
  // The final name depends on the file, so the file begins under one that proves nothing.
  name_ = running_name({}, 0);
  // A power failure must not bring back the witness of the last close.
  const auto made = !folder_.create(name_, rights_) && !folder_.sync() ? identity_of(name_) : std::nullopt;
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
    const std::error_code error = folder_.remove(name);
    if (!error || error == std::errc::no_such_file_or_directory) continue;
    return failure(Errc::storage, fmt::format("{} can't be removed: {}", name, error.message()));
  }
  return {};
}

Result<void> VoteWitness::rename(std::string name) {
  if (name == name_) return {};
  if (folder_.rename(name_, name)) return give_up();
  name_ = std::move(name);
  return {};
}

// Returns nothing if the file system has no times of birth.
std::optional<VoteWitness::Identity> VoteWitness::identity_of(const std::string& name) const {
  const auto file = folder_.facts_of(name, os::Folder::Links::keep);
  const auto file_system = folder_.file_system();
  if (!file || !file->born || nanoseconds_of(*file->born) % 1'000'000'000 == 0 || !file_system)
    return std::nullopt;
  return Identity{hash_of_words({machine_hash(), *file_system, file->inode, nanoseconds_of(*file->born)}),
                  hash_of_words({file->device_major, file->device_minor})};
}

// `touch` changes this time, and chmod doesn't.
std::uint64_t VoteWitness::modification_time() const {
  const auto file = folder_.facts_of(database_, os::Folder::Links::follow);
  return file ? nanoseconds_of(file->modified) : 0;
}

// Returns the names of all witnesses, or nothing if the folder can't be read.
std::optional<std::vector<std::string>> VoteWitness::list() const {
  auto names = folder_.names();
  if (!names) return std::nullopt;
  const std::string prefix = fmt::format("{}{}", database_, witness_infix);
  std::erase_if(*names, [&](const std::string& name) { return !is_witness_name(name, prefix); });
  return std::move(*names);
}

std::string VoteWitness::running_name(const Identity& witness, std::uint64_t state) const {
  return fmt::format("{}{}{:016x}{:016x}", database_, witness_infix, start_,
                     hash_of_words({witness.lasting, witness.device, start_, state}));
}

std::string VoteWitness::closed_suffix(const Identity& witness, std::uint64_t state, std::uint64_t modified) {
  return fmt::format("{:016x}", hash_of_words({witness.lasting, state, modified}));
}

}  // namespace syncline
