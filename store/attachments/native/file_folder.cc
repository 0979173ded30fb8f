#include "store/attachments/native/file_folder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/core/access/guarded_parts.h"
#include "store/core/access/replica_gate.h"
#include "store/system/files.h"
#include "store/system/machine.h"
#include "store/system/write_back.h"
#include "sync/attachments/references.h"

namespace syncline {
namespace {

constexpr std::size_t keyspace_folder_digits = 32;
constexpr const char* storage_mark = "/in-storage";
constexpr std::uint64_t hashed_block_bytes = std::uint64_t{1} << 20;
constexpr std::size_t kept_hashes_max = 16'384;  // Other partial files are hashed again at their end.

std::string listed_name(const FileId& listed) {
  const std::string hash = hash_text(listed.hash);
  return fmt::format("{}/{}/{}", listed.keyspace, hash.substr(0, 2), hash);
}

// Ignores files that storage_name() can't have named.
void add_to_listing(FileFolder::Listing& listing, std::string_view name, std::uint64_t size) {
  const std::optional<FileHash> hash = hash_from_text(name.substr(name.rfind('/') + 1));
  if (!hash || size > FileId::size_max) return;
  FileId listed{std::string(name.substr(0, keyspace_folder_digits)), *hash, size};
  if (listed_name(listed) == name) listing.insert(std::move(listed));
}

os::Folder folder_at(const std::string& path) { return os::Folder::around(path + "/file"); }

Result<void> list_below(const std::string& root, const std::string& below, int depth,
                        FileFolder::Listing& listing) {
  const os::Folder folder = folder_at(root + below);
  const auto names = folder.names();
  if (!names) return folder_failure("listing", root + below, names.error());
  for (const std::string& name : *names) {
    if (name.find_first_not_of("0123456789abcdef") != std::string::npos) continue;
    const auto facts = folder.facts_of(name, os::Folder::Links::follow);
    const std::string path = fmt::format("{}/{}", below, name);
    if (facts && facts->is_regular) {
      add_to_listing(listing, std::string_view(path).substr(1), static_cast<std::uint64_t>(facts->size));
    } else if (facts && depth > 0) {
      if (auto listed = list_below(root, path, depth - 1, listing); !listed) return listed;
    }
  }
  return {};
}

Result<void> make_durable_folder(const std::string& path) {
  if (os::exists(path)) return {};
  std::error_code error = os::make_folder(path, false);
  if (!error) error = os::Folder::around(path).sync();
  if (error) return folder_failure("creating", path, error);
  return {};
}

Result<void> remove_if_present(const std::string& path) {
  const std::error_code error = os::remove_file(path);
  if (error && error != std::errc::no_such_file_or_directory) return folder_failure("deleting", path, error);
  return {};
}

Result<std::optional<std::string>> read_from_disk(const std::string& path, std::uint64_t offset,
                                                  std::size_t size) {
  const auto file = os::File::open(path, os::File::Use::read);
  if (!file && file.error() == std::errc::no_such_file_or_directory) return std::optional<std::string>();
  if (!file) return folder_failure("opening", path, file.error());
  const auto facts = file->facts();
  const std::uint64_t length = facts ? static_cast<std::uint64_t>(facts->size) : 0;
  std::string bytes(std::min(size, clamped_size(length - std::min(length, offset))), '\0');
  if (!facts || !file->read_at(static_cast<std::int64_t>(offset), bytes))
    return folder_failure("reading", path, std::make_error_code(std::errc::io_error));
  return std::optional(std::move(bytes));
}

std::uint64_t length_on_disk(const std::string& path) {
  const auto facts = os::facts_of(path);
  return facts ? static_cast<std::uint64_t>(facts->size) : 0;
}

}  // namespace

tl::unexpected<Error> folder_failure(std::string_view doing, const std::string& path, std::error_code error) {
  return failure(os::is_lack_of_space(error) ? Errc::disk_full : Errc::storage,
                 fmt::format("{} {}: {}", doing, path, error.message()));
}

std::string keyspace_folder(std::string_view keyspace) {
  return hash_text(Sha256::of(keyspace)).substr(0, keyspace_folder_digits);
}

std::string storage_name(const FileId& file) {
  return listed_name({keyspace_folder(file.keyspace), file.hash});
}

FileFolder::FileFolder(FileOptions options, bool may_be_temporary)
    : storage_(guard_storage(std::move(options.storage))),
      free_bytes_min_(options.limits.disk_free_bytes_min),
      is_temporary_(may_be_temporary && options.folder.empty()),
      root_(options.folder.empty() ? std::string() : os::absolute_path(options.folder)) {}

Result<void> FileFolder::claim(const std::string& store) {
  rights_ = os::rights_like(store);
  owner_.set_store(store);
  if (auto taken = owner_.take(root()); !taken) return taken;
  if (exists()) watch_root();
  if (store.empty()) return {};
  const std::lock_guard lock(mutex_);
  // The files of a store that has moved with its folder must not stay behind at the old path.
  store_name_ =
      root_.starts_with(store)
          ? os::OwnedName(std::make_shared<os::Folder>(), store)
          : os::OwnedName(std::make_shared<os::Folder>(os::Folder::around(store)), os::name_in_folder(store));
  return {};
}

// A folder that keeps no files for good is simply made again.
void FileFolder::watch_root() {
  const std::lock_guard lock(mutex_);
  if (!is_temporary_ && !storage_ && !root_name_.is_watched())
    root_name_ = {std::make_shared<os::Folder>(folder_at(root_)), root_};
}

Result<void> FileFolder::check_root() const {
  const std::lock_guard lock(mutex_);
  if (!root_name_.is_lost()) return {};
  return failure(Errc::storage, root_ +
                                    " was removed or replaced while it was open: put the attached files back "
                                    "if you have them, and open the store again");
}

Result<void> FileFolder::check_claim() const {
  if (const std::lock_guard lock(mutex_); store_name_.is_lost())
    return failure(Errc::storage, fmt::format("the store of {} was moved, removed or replaced while it was "
                                              "open: make a backup, and open the store again",
                                              root_));
  return check_root().and_then([this] { return is_temporary_ ? Result<void>() : owner_.take(root()); });
}

std::string FileFolder::root() const {
  const std::lock_guard lock(mutex_);
  return root_;
}

bool FileFolder::exists() const {
  const std::string path = root();
  return !path.empty() && os::exists(path);
}

Result<std::string> FileFolder::make() {
  const std::lock_guard making(making_);
  if (is_temporary_ && is_interrupted_) return tl::unexpected(closed_error());
  if (const Result<void> claimed = check_claim(); !claimed) return tl::unexpected(claimed.error());
  std::string path = root();
  if (path.empty() && !is_temporary_)
    return failure(Errc::unsupported, "this replica has no folder for files: name one in its options");
  if (path.empty()) {
    std::uint64_t number = 0;
    if (auto drawn = os::draw_random(&number, sizeof number); !drawn) return tl::unexpected(drawn.error());
    path = fmt::format("{}/syncline-files-{:016x}", os::temporary_folder(), number);
    if (const std::error_code error = os::make_folder(path, true))
      return folder_failure("creating", path, error);
    const std::lock_guard lock(mutex_);
    root_ = path;
  }
  for (const std::string& each : {path, path + "/partial"})
    if (auto made = make_durable_folder(each); !made) return tl::unexpected(made.error());
  if (const Result<void> claimed = check_claim(); !claimed) return tl::unexpected(claimed.error());
  watch_root();
  return path;
}

Result<std::string> FileFolder::partial_path(const std::string& name) {
  Result<std::string> path = make();
  if (path) path->append("/partial/").append(name);
  return path;
}

std::uint64_t FileFolder::free_bytes_min(bool is_hub) const {
  if (free_bytes_min_ != FileLimits::free_bytes_by_role) return free_bytes_min_;
  return std::uint64_t{is_hub ? 1'024U : 64U} << 20;
}

Result<void> FileFolder::check_room(std::uint64_t bytes) {
  const std::uint64_t kept = free_bytes_min(is_hub_);
  const std::optional<std::uint64_t> free = os::free_bytes(root() + "/partial");
  if (!free || (*free >= kept && *free - kept >= bytes)) return {};
  has_lacked_room_ = true;
  return failure(Errc::disk_full,
                 fmt::format("files need {} bytes in {}, but {} are free, and {} must stay free: make room",
                             bytes, root(), *free, kept));
}

Result<FileJobResult> FileFolder::run(const FileJob& job) {
  FileJobResult result{job.number};
  Result<void> done;
  if (job.kind == FileJob::Kind::read) {
    const auto read_here = [&](std::size_t size) { return read(job.file, job.offset, size); };
    const std::size_t size = clamped_size(job.length);
    auto bytes = storage_ ? read_ahead_.read(job.file, job.offset, size, read_here) : read_here(size);
    if (!bytes) return tl::unexpected(bytes.error());
    result.is_absent = !bytes->has_value();
    if (*bytes) result.bytes = std::move(**bytes);
  } else if (job.kind == FileJob::Kind::check) {
    done = check(job.file, result);
  } else {
    done = job.kind == FileJob::Kind::remove ? remove(job.file) : run_on_partial(job, result);
  }
  if (!done) return tl::unexpected(done.error());
  return result;
}

// ---- partial files ----

Result<void> FileFolder::run_on_partial(const FileJob& job, FileJobResult& result) {
  const Result<std::string> path = partial_path(job.partial);
  if (!path) return tl::unexpected(path.error());
  if (job.kind == FileJob::Kind::open) return open(job, *path, result);
  if (job.kind == FileJob::Kind::append) return append(job, *path);
  if (job.kind == FileJob::Kind::finish) return finish(job, *path, result);
  if (job.kind == FileJob::Kind::adopt) return publish(job.file, *path);
  take_progress(job.partial);
  return remove_if_present(*path);
}

FileFolder::Progress FileFolder::take_progress(const std::string& partial) {
  const std::lock_guard lock(mutex_);
  auto node = progress_.extract(partial);
  return node ? std::move(node.mapped()) : Progress();
}

void FileFolder::keep_progress(const std::string& partial, Progress progress) {
  const std::lock_guard lock(mutex_);
  if (progress_.size() >= kept_hashes_max) progress_.erase(progress_.begin());
  progress_.insert_or_assign(partial, std::move(progress));
}

// Stops early where the file ends.
Result<void> FileFolder::hash_until(const std::string& path, std::uint64_t length, Progress& progress) const {
  while (progress.length < length) {
    if (is_interrupted_) return tl::unexpected(closed_error());
    const auto block = read_from_disk(path, progress.length,
                                      clamped_size(std::min(hashed_block_bytes, length - progress.length)));
    if (!block) return tl::unexpected(block.error());
    if (!*block || (*block)->empty()) break;
    progress.hash->add(**block);
    progress.length += (*block)->size();
  }
  return {};
}

Result<void> FileFolder::open(const FileJob& job, const std::string& path, FileJobResult& result) {
  take_progress(job.partial);  // The file may have changed since.
  result.length = std::min(length_on_disk(path), job.file.size);
  if (auto room = check_room(job.file.size - result.length + job.length); !room) return room;
  const auto file = os::File::open(path, os::File::Use::read_and_write_or_create, rights_);
  if (!file) return folder_failure("creating", path, file.error());
  return {};
}

Result<void> FileFolder::append(const FileJob& job, const std::string& path) {
  Progress progress = take_progress(job.partial);
  // Doesn't create the file, which would have a hole if it was deleted meanwhile.
  const auto file = os::File::open(path, os::File::Use::write);
  const std::error_code error =
      file ? file->write_at(static_cast<std::int64_t>(job.offset), job.bytes) : file.error();
  if (error) return folder_failure("writing", path, error);
  if (!storage_ && os::is_write_back_due(job.offset, job.offset + job.bytes.size()))
    os::begin_write_back(path);
  if (progress.length != job.offset) return {};
  progress.hash->add(job.bytes);
  progress.length += job.bytes.size();
  keep_progress(job.partial, std::move(progress));
  return {};
}

Result<void> FileFolder::finish(const FileJob& job, const std::string& path, FileJobResult& result) {
  Progress progress = take_progress(job.partial);
  if (auto hashed = hash_until(path, job.file.size, progress); !hashed) return hashed;
  if (length_on_disk(path) == job.file.size && progress.hash->finish() == job.file.hash)
    return publish(job.file, path);
  result.obstacle = FileObstacle::wrong_hash;
  return {};
}

void FileFolder::sweep(std::chrono::milliseconds idle, bool all_drafts) {
  if (!exists() || !check_claim()) return;
  const os::Folder folder = folder_at(root() + "/partial");
  for (const std::string& name : folder.names().value_or(std::vector<std::string>())) {
    const auto facts = folder.facts_of(name, os::Folder::Links::keep);
    const bool is_idle = facts && facts->modified <= os::wall_time() - idle;
    // On error, the next sweep tries again.
    if (name.starts_with(draft_prefix) ? all_drafts : is_idle) static_cast<void>(folder.remove(name));
  }
}

// ---- whole files ----

Result<void> FileFolder::put(const std::string& name, const std::string& path, std::uint64_t size) const {
  Result<void> done = storage_->put(name, path, size);
  // Without the mark, a run without the storage only makes the next one check all files.
  if (done)
    static_cast<void>(
        os::File::open(root() + storage_mark, os::File::Use::read_and_write_or_create, rights_));
  return done;
}

Result<void> FileFolder::check_storage_is_set() const {
  if (storage_ || !exists() || !os::exists(root() + storage_mark)) return {};
  return failure(
      Errc::storage,
      fmt::format(
          "the files are in a storage that isn't configured: configure it, or copy them back and delete {}{}",
          root(), storage_mark));
}

Result<void> FileFolder::publish(const FileId& file, const std::string& path) {
  const std::string name = storage_name(file);
  const std::string target = fmt::format("{}/{}", root(), name);
  if (storage_) {
    if (auto stored = put(name, path, file.size); !stored) return stored;
    static_cast<void>(os::remove_file(path));
    return remove_if_present(target);  // A damaged copy in the folder would hide the new one.
  }
  const auto sync = [&] {
    const auto written = os::File::open(path, os::File::Use::write);
    return written ? written->sync() : written.error();
  };
  if (const std::error_code error = sync()) {
    static_cast<void>(os::remove_file(path));  // A second sync may succeed although bytes were lost.
    return folder_failure("syncing", path, error);
  }
  for (const std::size_t end : {name.find('/'), name.rfind('/')}) {
    const std::lock_guard making(making_);
    if (auto made = make_durable_folder(fmt::format("{}/{}", root(), name.substr(0, end))); !made)
      return made;
  }
  std::error_code error = os::rename_file(path, target);
  if (!error) error = os::Folder::around(target).sync();
  if (error) return folder_failure("storing", target, error);
  return {};
}

Result<std::optional<std::string>> FileFolder::read(const FileId& file, std::uint64_t offset,
                                                    std::size_t size) const {
  const std::string name = storage_name(file), path = root();
  Result<std::optional<std::string>> bytes;
  if (!path.empty()) bytes = read_from_disk(fmt::format("{}/{}", path, name), offset, size);
  if (!bytes || *bytes) return bytes;
  if (const Result<void> is_set = check_storage_is_set(); !is_set) return tl::unexpected(is_set.error());
  return storage_ ? storage_->read(name, offset, size) : bytes;
}

Result<void> FileFolder::check(const FileId& file, FileJobResult& result) const {
  const std::unique_ptr<Sha256> hash = Sha256::begin();
  for (std::uint64_t at = 0; at < file.size; at += hashed_block_bytes) {
    if (is_interrupted_) return tl::unexpected(closed_error());
    const std::size_t size = clamped_size(std::min(hashed_block_bytes, file.size - at));
    const auto block = read(file, at, size);
    if (!block) return tl::unexpected(block.error());
    result.is_absent = !block->has_value();
    if (result.is_absent) return {};
    if ((*block)->size() != size) break;
    hash->add(**block);
  }
  if (hash->finish() != file.hash) result.obstacle = FileObstacle::wrong_hash;
  return {};
}

Result<void> FileFolder::remove(const FileId& file) const {
  if (auto claimed = check_claim(); !claimed) return claimed;
  const std::string name = storage_name(file);
  if (exists())
    if (auto removed = remove_if_present(fmt::format("{}/{}", root(), name)); !removed) return removed;
  return storage_ ? storage_->remove(name) : check_storage_is_set();
}

Result<FileFolder::Listing> FileFolder::list_folder() const {
  if (const Result<void> taken = owner_.take(root()); !taken) return tl::unexpected(taken.error());
  Listing listing;
  if (exists())
    if (auto listed = list_below(root(), {}, 2, listing); !listed) return tl::unexpected(listed.error());
  return listing;
}

Result<FileFolder::Listing> FileFolder::list_storage() const {
  Listing listing;
  const auto add = [&](std::string_view name, std::uint64_t size) { add_to_listing(listing, name, size); };
  if (storage_)
    if (auto listed = storage_->list(add); !listed) return tl::unexpected(listed.error());
  return listing;
}

Result<void> FileFolder::move_to_storage() {
  if (auto claimed = check_claim(); !claimed) return claimed;
  const Result<Listing> listing = list_folder();
  if (!listing) return tl::unexpected(listing.error());
  for (const FileId& listed : *listing) {
    const std::string name = listed_name(listed), path = fmt::format("{}/{}", root(), name);
    Progress progress;
    if (auto hashed = hash_until(path, listed.size, progress); !hashed) return hashed;
    if (progress.hash->finish() != listed.hash) continue;
    if (auto stored = put(name, path, listed.size); !stored) return stored;
    if (auto removed = remove_if_present(path); !removed) return removed;
  }
  return {};
}

void FileFolder::interrupt() {
  is_interrupted_ = true;
  if (storage_) storage_->interrupt();
}

void FileFolder::close() {
  owner_.release();
  if (is_temporary_ && exists()) os::remove_folder(root());
  const std::lock_guard lock(mutex_);
  root_name_ = store_name_ = {};
}

}  // namespace syncline
