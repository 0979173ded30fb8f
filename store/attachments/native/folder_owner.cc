#include "store/attachments/native/folder_owner.h"

#include <string_view>
#include <utility>

#include "fmt/core.h"

namespace syncline {
namespace {

constexpr std::string_view default_folder_ending = "-files";
constexpr std::size_t owner_bytes_max = 16'384;

tl::unexpected<Error> foreign_folder(const std::string& folder, std::string_view owner) {
  return failure(Errc::storage, fmt::format("{} has the files of {}: give each store its own folder, or if "
                                            "this store replaces that one, remove that one first",
                                            folder, owner));
}

}  // namespace

void FolderOwner::set_store(const std::string& store) {
  const std::lock_guard guard(mutex_);
  store_ = store.empty() ? store : os::real_path(store).value_or(store);
}

bool FolderOwner::is_other_store(const std::string& path) const {
  const auto ours = os::facts_of(store_), theirs = os::facts_of(path);
  return ours && theirs && theirs->is_regular && os::real_path(path) != store_;
}

Result<void> FolderOwner::take(const std::string& folder) {
  const std::lock_guard guard(mutex_);
  const auto real = is_settled_ || folder.empty() ? std::nullopt : os::real_path(folder);
  if (!real) return {};
  // The default folder names its store by its path.
  if (real->ends_with(default_folder_ending)) {
    const std::string beside = real->substr(0, real->size() - default_folder_ending.size());
    is_settled_ = beside == store_;
    if (is_settled_) return {};
    if (is_other_store(beside)) return foreign_folder(folder, beside);
  }
  const std::string path = *real + "/owner";
  const auto file = os::File::open(path, os::File::Use::read_and_write_or_create, os::rights_like(store_));
  if (!file) return {};  // A full disk must not keep the store closed. The next call tries again.
  auto lock = os::FileLock::take(path);
  if (!lock) return foreign_folder(folder, "another store that is open");
  // A copy of the folder has another path, and so no owner.
  const std::string head = *real + '\n', found = file->read_beginning(owner_bytes_max);
  if (found.starts_with(head) && is_other_store(found.substr(head.size())))
    return foreign_folder(folder, found.substr(head.size()));
  if (found != head + store_ && !file->resize(0)) file->write_beginning(head + store_);
  lock_ = std::move(*lock);
  is_settled_ = true;
  return {};
}

void FolderOwner::release() {
  const std::lock_guard guard(mutex_);
  lock_.reset();
}

}  // namespace syncline
