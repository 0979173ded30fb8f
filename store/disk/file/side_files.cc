#include "store/disk/file/side_files.h"

#include <utility>

#include "fmt/core.h"
#include "sync/state/digest.h"

namespace syncline {
namespace {

constexpr std::size_t text_bytes_max = 1'024;
constexpr std::string_view held_by = "open by ";

}  // namespace

Result<std::unique_ptr<SideFiles>> SideFilesOnDisk::open(const std::string& store) {
  std::unique_ptr<SideFilesOnDisk> files(new SideFilesOnDisk());
  for (const auto& [file, end] : {std::pair(&files->note_, "-id"), std::pair(&files->stamps_[0], "-id1"),
                                  std::pair(&files->stamps_[1], "-id2")}) {
    const std::string path = store + end;
    // Containers can share the files of an image. Opening such a file for writing copies it, and its change
    // time then shows that.
    const auto open_it = [&] {
      return os::File::open(path, os::File::Use::read_and_write_or_create, os::rights_like(store));
    };
    auto opened = open_it();
    // Replaces a file that belongs to another user. It proves nothing to us, but it must not stay as it is,
    // either.
    if (!opened && opened.error() == std::errc::permission_denied && !os::remove_file(path))
      opened = open_it();
    // Only creating a file can fail for lack of space. Nothing can be proven without the file, so the store
    // goes on without side files.
    if (!opened && os::is_lack_of_space(opened.error())) return std::unique_ptr<SideFiles>();
    if (!opened) return failure(Errc::storage, fmt::format("opening {}: {}", path, opened.error().message()));
    *file = std::move(*opened);
  }
  // btrfs may give a snapshot the device number of a deleted subvolume. This number is never used again.
  for (std::size_t i = 0; i < 2; ++i) files->file_systems_[i] = files->stamps_[i].file_system().value_or(0);
  return files;
}

std::string SideFilesOnDisk::read_note() { return note_.read_beginning(text_bytes_max); }

bool SideFilesOnDisk::write_note(std::string_view line) {
  if (names_holder_) return note_.write_beginning(line);
  names_holder_ = note_.write_beginning(fmt::format("{}{}{}\n", line, held_by, os::process_name()));
  return names_holder_;
}

std::optional<FileStamp> SideFilesOnDisk::stamp(std::size_t which) {
  const auto facts = stamps_[which].facts();
  if (!facts) return std::nullopt;
  return FileStamp{.file_system = file_systems_[which] ^ facts->device << 32,
                   .inode = facts->inode,
                   .changed = facts->changed.count(),
                   .touched = facts->modified.count()};
}

// Changes the modification time, too. On older kernels, the change time moves in steps of some milliseconds,
// but the time that we set always differs.
bool SideFilesOnDisk::touch(std::size_t which, std::uint64_t number) {
  return stamps_[which].set_modified(number);
}

std::optional<std::string> holder_of(const std::string& store) {
  const auto note = os::File::open(store + "-id", os::File::Use::read);
  const std::string text = note ? note->read_beginning(text_bytes_max) : std::string();
  const auto begin = text.find(held_by);
  if (begin == std::string::npos) return std::nullopt;
  return text.substr(begin, text.find('\n', begin) - begin);
}

std::uint64_t machine_hash(std::string_view machine_id) { return hash_bytes(machine_id, 1); }

std::optional<std::uint64_t> machine_start(std::string_view machine_id, std::string_view boot_id) {
  if (boot_id.empty()) return std::nullopt;
  return hash_bytes(boot_id, machine_hash(machine_id));
}

}  // namespace syncline
