// Notices when a name no longer leads to the file or folder that it led to at first. Internal to store/.
#pragma once

#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "store/system/files.h"

namespace syncline::os {

// Keep the file open, or a new one may get its identity. Any thread may call the const functions.
class OwnedName {
 public:
  enum class State { kept, removed, replaced };

  // Watches nothing.
  OwnedName() = default;
  // Watches a name in a folder, which may be renamed meanwhile. An absolute name stays where it is. Watches
  // nothing if the system can't identify the file.
  OwnedName(std::shared_ptr<const Folder> folder, std::string name) : name_(std::move(name)) {
    if (const auto found = folder->identity_of(name_)) {
      folder_ = std::move(folder);
      identity_ = *found;
    }
  }

  bool is_watched() const { return folder_ != nullptr; }
  // Asks the system. A process that has given up its right to look still owns its open files.
  State state() const {
    if (!is_watched()) return State::kept;
    const auto found = folder_->identity_of(name_);
    if (found) return *found == identity_ ? State::kept : State::replaced;
    const bool is_gone =
        found.error() == std::errc::no_such_file_or_directory || found.error() == std::errc::not_a_directory;
    return is_gone ? State::removed : State::kept;
  }
  bool is_lost() const { return state() != State::kept; }

 private:
  std::string name_;
  std::shared_ptr<const Folder> folder_;
  FileIdentity identity_;
};

}  // namespace syncline::os
