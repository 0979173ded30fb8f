// The side files of a store on a real file system; see store/disk/file/continuation.h. Internal to store/.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "store/disk/file/continuation.h"
#include "store/system/files.h"
#include "store/system/machine.h"

namespace syncline {

// "<store>-id" has the note, and below it the process that opened the store last. "<store>-id1" and
// "<store>-id2" are the stamps: empty files whose times matter.
class SideFilesOnDisk final : public SideFiles {
 public:
  // Opens the files beside the store, and creates them if they don't exist. Call it once the store is locked.
  // Returns null if the disk is too full for them. Fails with `storage`.
  static Result<std::unique_ptr<SideFiles>> open(const std::string& store);

  std::string read_note() override;
  bool write_note(std::string_view line) override;
  std::optional<FileStamp> stamp(std::size_t which) override;
  bool touch(std::size_t which, std::uint64_t number) override;

 private:
  SideFilesOnDisk() = default;

  os::File note_;
  std::array<os::File, 2> stamps_;
  std::array<std::uint64_t, 2> file_systems_{};  // Ids of the stamps' file systems.
  bool names_holder_ = false;                    // The note file names this process.
};

// Returns which process opened the store last, such as "open by process <number> on <host>". Returns nothing
// if that can't be read.
std::optional<std::string> holder_of(const std::string& store);

// Identifies this machine. Equal for all machines that have no id.
std::uint64_t machine_hash(std::string_view machine_id = os::machine_id());

// Identifies this machine and its last start. Returns nothing if the system has no boot id. Containers often
// have no machine id. The boot id alone is enough, because the kernel draws it at random.
std::optional<std::uint64_t> machine_start(std::string_view machine_id = os::machine_id(),
                                           std::string_view boot_id = os::boot_id());

}  // namespace syncline
