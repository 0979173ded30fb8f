#include "store/disk/file/backup_reader.h"

#include <sqlite3.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "fmt/core.h"
#include "store/disk/file/cell_reader.h"
#include "store/disk/file/damage/copy_check.h"
#include "store/disk/file/damage/rescued_heads.h"
#include "store/disk/file/damage/salvage.h"
#include "store/disk/file/sqlite_schema.h"
#include "store/disk/file/sqlite_store.h"
#include "store/system/files.h"

namespace syncline {
namespace {

// A file that reads like one on disk, but keeps all writes in memory. Any thread may call it.
class OverlaidFile {
 public:
  // If `path` is null or names no file, the file begins empty.
  explicit OverlaidFile(const char* path) {
    if (path == nullptr) return;
    auto file = os::File::open(path, os::File::Use::read);
    const auto facts = file ? file->facts() : std::nullopt;
    if (!facts) return;
    disk_ = std::move(*file);
    size_ = disk_size_ = facts->size;
  }

  bool is_on_disk() const { return disk_.has_value(); }
  std::int64_t size() {
    const std::lock_guard lock(mutex_);
    return size_;
  }

  int read(std::span<char> out, std::int64_t offset) {
    const std::lock_guard lock(mutex_);
    const bool is_short = offset + std::ssize(out) > size_;
    while (!out.empty()) {
      const std::span<char> part = out.first(std::min(out.size(), room_at(offset)));
      if (const auto block = blocks_.find(offset / block_bytes); block != blocks_.end()) {
        std::copy_n(block->second.begin() + place_of(offset), part.size(), part.begin());
      } else if (!read_disk(part, offset)) {
        return SQLITE_IOERR_READ;
      }
      out = out.subspan(part.size());
      offset += std::ssize(part);
    }
    return is_short ? SQLITE_IOERR_SHORT_READ : SQLITE_OK;
  }

  int write(std::string_view bytes, std::int64_t offset) {
    const std::lock_guard lock(mutex_);
    while (!bytes.empty()) {
      const std::string_view part = bytes.substr(0, room_at(offset));
      const auto [block, is_new] = blocks_.try_emplace(offset / block_bytes, std::size_t{block_bytes}, '\0');
      if (is_new && !read_disk(block->second, block->first * block_bytes)) {
        blocks_.erase(block);
        return SQLITE_IOERR_WRITE;
      }
      std::copy(part.begin(), part.end(), block->second.begin() + place_of(offset));
      bytes.remove_prefix(part.size());
      offset += std::ssize(part);
      size_ = std::max(size_, offset);
    }
    return SQLITE_OK;
  }

  void truncate(std::int64_t size) {
    const std::lock_guard lock(mutex_);
    size_ = size;
    disk_size_ = std::min(disk_size_, size);
    blocks_.erase(blocks_.upper_bound(size / block_bytes), blocks_.end());
    if (const auto last = blocks_.find(size / block_bytes); last != blocks_.end())
      std::fill(last->second.begin() + place_of(size), last->second.end(), '\0');
  }

 private:
  static constexpr int block_bytes = 4'096;

  static int place_of(std::int64_t offset) { return static_cast<int>(offset % block_bytes); }
  static std::size_t room_at(std::int64_t offset) {
    return static_cast<std::size_t>(block_bytes - place_of(offset));
  }
  // Gives zeros for what lies beyond the end.
  bool read_disk(std::span<char> out, std::int64_t offset) {
    std::fill(out.begin(), out.end(), '\0');
    const std::int64_t count = std::min<std::int64_t>(std::ssize(out), disk_size_ - offset);
    return count <= 0 || (disk_ && disk_->read_at(offset, out.first(static_cast<std::size_t>(count))));
  }

  std::mutex mutex_;
  std::optional<os::File> disk_;
  std::int64_t disk_size_ = 0;  // How much of the file on disk still counts.
  std::int64_t size_ = 0;
  std::map<std::int64_t, std::string> blocks_;  // Those that were written, by their numbers.
};

// The SQLite VFS whose files are OverlaidFiles. It takes no locks, and deletes nothing.
class OverlayVfs {
 public:
  // Registers it, if that wasn't done before, and returns its name.
  static const char* name() {
    static sqlite3_vfs vfs = make();
    sqlite3_vfs_register(&vfs, 0);
    return vfs.zName;
  }

 private:
  struct Handle {
    sqlite3_file base;
    OverlaidFile* file;
  };

  static Handle& handle_of(sqlite3_file* file) { return *reinterpret_cast<Handle*>(file); }

  static sqlite3_vfs make() {
    sqlite3_vfs vfs = *sqlite3_vfs_find(nullptr);  // For paths, the time and random bits.
    vfs.pNext = nullptr;
    vfs.zName = "syncline-overlay";
    vfs.szOsFile = sizeof(Handle);
    vfs.xOpen = open;
    vfs.xDelete = [](sqlite3_vfs*, const char*, int) { return SQLITE_OK; };
    return vfs;
  }

  static int open(sqlite3_vfs*, const char* path, sqlite3_file* file, int flags, int* flags_out) {
    static const sqlite3_io_methods methods = make_methods();
    file->pMethods = nullptr;
    auto opened = std::make_unique<OverlaidFile>(path);
    // A log that can't be read must not pass for an empty one.
    if (path != nullptr && !opened->is_on_disk() && os::exists(path)) return SQLITE_CANTOPEN;
    handle_of(file) = {{&methods}, opened.release()};
    if (flags_out != nullptr) *flags_out = flags;
    return SQLITE_OK;
  }

  static sqlite3_io_methods make_methods() {
    sqlite3_io_methods methods{};
    methods.iVersion = 1;
    methods.xClose = [](sqlite3_file* file) {
      delete handle_of(file).file;
      return SQLITE_OK;
    };
    methods.xRead = [](sqlite3_file* file, void* out, int size, sqlite3_int64 offset) {
      return handle_of(file).file->read({static_cast<char*>(out), static_cast<std::size_t>(size)}, offset);
    };
    methods.xWrite = [](sqlite3_file* file, const void* bytes, int size, sqlite3_int64 offset) {
      return handle_of(file).file->write({static_cast<const char*>(bytes), static_cast<std::size_t>(size)},
                                         offset);
    };
    methods.xTruncate = [](sqlite3_file* file, sqlite3_int64 size) {
      handle_of(file).file->truncate(size);
      return SQLITE_OK;
    };
    methods.xFileSize = [](sqlite3_file* file, sqlite3_int64* size) {
      *size = handle_of(file).file->size();
      return SQLITE_OK;
    };
    methods.xSync = methods.xLock = methods.xUnlock = [](sqlite3_file*, int) { return SQLITE_OK; };
    methods.xCheckReservedLock = [](sqlite3_file*, int* is_reserved) {
      *is_reserved = 0;
      return SQLITE_OK;
    };
    methods.xFileControl = [](sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; };
    methods.xSectorSize = [](sqlite3_file*) { return static_cast<int>(SqliteDatabase::page_bytes); };
    methods.xDeviceCharacteristics = [](sqlite3_file*) { return 0; };
    return methods;
  }
};

// Returns whether a replica has the file open. Its pages would change between two reads.
bool is_open_elsewhere(const std::string& path) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr);
  const std::unique_ptr<sqlite3, int (*)(sqlite3*)> database(opened, sqlite3_close);
  sqlite3_file* file = nullptr;
  if (code == SQLITE_OK) sqlite3_file_control(database.get(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
  if (file == nullptr || file->pMethods == nullptr) return false;
  const bool is_busy = file->pMethods->xLock(file, SQLITE_LOCK_SHARED) == SQLITE_BUSY;
  file->pMethods->xUnlock(file, SQLITE_LOCK_NONE);
  return is_busy;
}

// SQLite would take an empty file for a new database.
Result<void> check_is_database(const std::string& path) {
  constexpr std::string_view mark = "SQLite format 3";
  const auto file = os::File::open(path, os::File::Use::read);
  if (!file) return failure(Errc::storage, path + " can't be read: check its permissions");
  if (file->read_beginning(mark.size()) != mark)
    return failure(Errc::storage, path + " isn't a Syncline store");
  return {};
}

Result<std::unique_ptr<SqliteStore>> open_overlaid(const std::string& path) {
  // SQLite gives a meaning to some relative names, such as ":memory:".
  const std::string whole = os::absolute_path(path);
  if (const auto facts = os::facts_of(whole); !facts || !facts->is_regular)
    return failure(Errc::invalid_argument, fmt::format("there is no file \"{}\"", path));
  if (is_open_elsewhere(whole))
    return failure(Errc::storage, path + " is in use: ask its daemon, or make a backup of it");
  if (const auto checked = check_is_database(path); !checked) return tl::unexpected(checked.error());
  return SqliteStore::open({.path = whole, .vfs = OverlayVfs::name(), .side_files = false});
}

Result<Replica> open_as_backup(Result<std::unique_ptr<SqliteStore>> store) {
  if (!store) return tl::unexpected(store.error());
  (*store)->check_copies({.only_reads = true});
  ReplicaOptions options;
  options.store = std::move(*store);
  return Replica::open(std::move(options));
}

Result<std::vector<QuarantinedLeaf>> take_lost_leaves(const SqliteStoreOptions& copy, bool erases) {
  const auto store = SqliteStore::open(copy);
  const auto head = store ? (*store)->load() : tl::unexpected(store.error());
  if (!head) return tl::unexpected(head.error());
  std::vector<QuarantinedLeaf> lost = (*store)->quarantined();
  if (!erases) return lost;
  SqliteDatabase& database = (*store)->database();
  Result<void> done = database.begin_writing();
  if (done) done = erase_quarantined_rows(database);
  if (done) done = database.commit();
  if (done) done = database.merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  return done.map([&] { return std::move(lost); });
}

Result<FileHealth> scrub_alone(SqliteStore& store) {
  if (const auto head = store.load(); !head) return tl::unexpected(head.error());
  store.scrub_from_start();
  Result<bool> has_more = true;
  while (has_more == true) has_more = store.scrub(SIZE_MAX);
  if (!has_more) return tl::unexpected(has_more.error());
  FileHealth health = store.health();
  if (health.damaged_pages > 0) return health;
  auto checked = check_copy(store.database(), {});
  if (!checked) return tl::unexpected(checked.error());
  std::set<std::string>& unsound = checked->unequal;
  unsound.merge(checked->unproven);
  for (const QuarantinedLeaf& leaf : health.quarantined) unsound.erase(leaf.keyspace);
  unsound.insert(health.unsound.begin(), health.unsound.end());
  health.unsound.assign(unsound.begin(), unsound.end());
  health.damaged_pages = checked->has_whole_tree ? 0 : 1;
  return health;
}

}  // namespace

Result<CheckedBackup> check_backup(const std::string& path) {
  constexpr std::size_t format_in_header = 60;
  const auto store = open_overlaid(path);
  auto health = store ? scrub_alone(**store) : tl::unexpected(store.error());
  if (!health && health.error().code == Errc::damaged)
    return failure(Errc::damaged, fmt::format("{} is damaged or cut off, so use another backup ({})", path,
                                              health.error().detail));
  if (!health) return tl::unexpected(health.error());
  const auto file = os::File::open(path, os::File::Use::read);
  const auto unreadable = [&] {
    return failure(Errc::storage, path + " can't be read: check its permissions");
  };
  if (!file) return unreadable();
  const auto facts = file->facts();
  std::string version(4, '\0');
  if (!facts || !file->read_at(format_in_header, version)) return unreadable();
  return CheckedBackup{std::move(*health), static_cast<int>(format_of_version(number32(version, 0))),
                       facts->size, unsigned_of(facts->size) % file_page_bytes != 0};
}

Result<Replica> open_backup(const std::string& path) { return open_as_backup(open_overlaid(path)); }

// The copy's connection keeps the file of the draft open.
Result<IntactRows> open_intact_rows(const std::string& path, bool skips_lost) {
  const auto store = open_overlaid(path);
  const auto draft = store ? Draft::beside(path, 0600) : tl::unexpected(store.error());
  const auto done =
      draft ? salvage_for_reading((*store)->database(), **draft) : tl::unexpected(draft.error());
  if (!done) return tl::unexpected(done.error());
  const SqliteStoreOptions copy{.path = (*draft)->name(), .side_files = false};
  auto lost = take_lost_leaves(copy, skips_lost);
  auto replica = lost ? open_as_backup(SqliteStore::open(copy)) : tl::unexpected(lost.error());
  if (!replica) return tl::unexpected(replica.error());
  return IntactRows{std::move(*replica), std::move(*lost)};
}

}  // namespace syncline
