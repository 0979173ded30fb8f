#include "store/disk/file/restore_mark.h"

#include "fmt/core.h"
#include "store/disk/file/side_files.h"
#include "store/system/file_lock.h"
#include "store/system/files.h"

namespace syncline {

bool RestoreMark::exists() const { return os::exists(path()); }

Result<void> RestoreMark::set() const {
  if (const auto file = os::facts_of(store_); !file || !file->is_regular)
    return failure(
        Errc::invalid_argument,
        fmt::format("there is no store at {}: check the path, or put the files back first", store_));
  const auto lock = os::FileLock::take(store_);
  if (!lock)
    return failure(Errc::storage,
                   fmt::format("{} is in use ({}), so nothing was declared: stop that process, and try again",
                               store_, holder_of(store_).value_or("open by another process")));
  const os::Folder folder = os::Folder::around(store_);
  std::error_code error =
      exists() ? std::error_code() : folder.create(os::name_in_folder(path()), os::rights_like(store_));
  if (!error) error = folder.sync();
  if (!error) return {};
  return failure(os::is_lack_of_space(error) ? Errc::disk_full : Errc::storage,
                 fmt::format("{} can't be made: {}; check the disk and its owner", path(), error.message()));
}

Result<void> RestoreMark::remove() const {
  std::error_code error = os::remove_file(path());
  if (!error) error = os::Folder::around(store_).sync();
  if (!error) return {};
  return failure(Errc::storage, fmt::format("{} can't be removed: {}; check the disk and its owner", path(),
                                            error.message()));
}

}  // namespace syncline
