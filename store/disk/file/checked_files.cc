#include "store/disk/file/checked_files.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <span>
#include <string_view>

#include "crdt/error.h"
#include "fmt/core.h"
#include "store/disk/file/damage/page_sum.h"
#include "store/disk/file/draft.h"
#include "store/disk/file/gathered_writes.h"
#include "store/disk/file/leaves/leaf_page.h"
#include "store/system/files.h"
#include "sync/state/digest.h"

namespace syncline {

// The functions that SQLite calls.
struct CheckedFilesCalls {
  // In memory, the file of the layer below follows.
  struct Handle {
    sqlite3_file base;
    CheckedFiles* owner;
    bool has_pages;
    bool is_log;
    const char* lock_path;     // Null if the layer below locks the file. SQLite keeps it until close().
    GatheredWrites* gathered;  // Null unless this is the log. close() deletes it.
    sqlite3_file* below() { return reinterpret_cast<sqlite3_file*>(this + 1); }
  };

  static CheckedFiles& owner_of(sqlite3_vfs* vfs) { return *static_cast<CheckedFiles*>(vfs->pAppData); }
  static sqlite3_vfs* below(sqlite3_vfs* vfs) { return owner_of(vfs).base_; }
  static Handle& handle_of(sqlite3_file* file) { return *reinterpret_cast<Handle*>(file); }
  static sqlite3_file* below(sqlite3_file* file) { return handle_of(file).below(); }
  static DeferredIo& io_of(sqlite3_file* file) { return handle_of(file).owner->deferred_; }

  static constexpr std::size_t looked_at_max = 4'096;
  static constexpr int file_header_bytes = 100;

  // SQLite also reads and writes parts of pages, such as the head of the first one.
  static bool is_page(const Handle& handle, int size, sqlite3_int64 offset) {
    return handle.has_pages && std::cmp_greater_equal(size, file_page_bytes) && (size & (size - 1)) == 0 &&
           offset % size == 0;
  }
  static bool is_own_log(sqlite3_file* file) { return below(file) == io_of(file).log(); }
  static bool is_own_database(sqlite3_file* file) { return below(file) == io_of(file).database(); }

  // `offset` is the page's place in the database, even if it comes from the log.
  static void check_page(Handle& handle, char* bytes, std::size_t size, sqlite3_int64 offset) {
    if (stored_page_sum({bytes, size}) == page_sum({bytes, size}, offset)) return;
    CheckedFiles& owner = *handle.owner;
    if (owner.checks_ == CheckedFiles::Checks::listed) {
      owner.failed_pages_.insert(offset);
      owner.has_only_flips_ = owner.has_only_flips_ && mend_page({bytes, size}, offset);
    }
    if (owner.checks_ != CheckedFiles::Checks::full) return;
    const std::uint64_t hash = hash_bytes({bytes, size}, 0);
    const auto known = owner.looked_at_.find(offset);
    if (known != owner.looked_at_.end() && known->second == hash) return;
    if (mend_page({bytes, size}, offset)) {
      ++owner.mended_pages_;
      // Writing the page back changes only one byte, so a power failure in between does no harm.
      if (!handle.is_log)
        static_cast<void>(owner.deferred_.write_back(handle.below(), {bytes, size}, offset));
      return;
    }
    auto suspect = CheckedFiles::Suspect::of({bytes, size});
    if (owner.looked_at_.size() < looked_at_max) owner.looked_at_[offset] = hash;
    if (!suspect || owner.looked_at_.size() == looked_at_max) {
      ++owner.damaged_pages_;
      return;
    }
    owner.suspects_.push_back(std::move(*suspect));
  }

  static int check_logged(Handle& handle, std::span<char> bytes, sqlite3_int64 offset) {
    CheckedFiles& owner = *handle.owner;
    if (const int code = owner.log_.after_read(bytes, offset); code != SQLITE_OK) return code;
    const auto page = owner.log_.frames().page_at(offset, bytes.size());
    if (!page || owner.deferred_.skips_log_pages()) return SQLITE_OK;
    store_page_sum(bytes, page->sum);
    owner.last_logged_ = page;
    check_page(handle, bytes.data(), bytes.size(), page->offset);
    return SQLITE_OK;
  }
  // SQLite takes the size of a page from the file's header, before it reads any page.
  static void mend_file_header(sqlite3_file* file, std::span<char> header) {
    constexpr std::size_t size_in_header = 16;
    if (number16({header.data(), header.size()}, size_in_header) == file_page_bytes) return;
    std::string page(file_page_bytes, '\0');
    if (CheckedFiles::read_page(file, page, 0) == SQLITE_OK && mend_page(page, 0))
      page.copy(header.data(), header.size());
  }
  // A checkpoint writes the page that it has just read, and that page keeps the checksum from its commit.
  static bool comes_from_log(sqlite3_file* file, sqlite3_int64 offset) {
    const auto logged = std::exchange(handle_of(file).owner->last_logged_, std::nullopt);
    return logged && logged->offset == offset && is_own_database(file);
  }

  // The header of a commit's last frame says how many pages the database has then:
  // https://sqlite.org/fileformat2.html#walformat
  static bool secure_room(CheckedFiles& owner, const unsigned char* bytes, int size, sqlite3_int64 offset) {
    constexpr int log_header = 32, frame_header = 24, page = 4'096;
    if (size != frame_header || offset % (frame_header + page) != log_header) return true;
    std::int64_t pages = 0;
    for (int i = 4; i < 8; ++i) pages = pages << 8 | bytes[i];
    if (pages == 0) return true;
    if (owner.lock_ && !owner.room_.secure(owner.lock_->file(), pages * page)) return false;
    owner.database_bytes_ = pages * page;
    return true;
  }

  static int open(sqlite3_vfs* vfs, const char* name, sqlite3_file* file, int flags, int* out_flags) {
    Handle& handle = handle_of(file);
    handle.base.pMethods = nullptr;
    handle.owner = &owner_of(vfs);
    handle.has_pages = (flags & SQLITE_OPEN_MAIN_DB) != 0;
    handle.is_log = (flags & SQLITE_OPEN_WAL) != 0;
    const bool is_draft = Draft::owns(name);
    handle.lock_path = handle.has_pages && handle.owner->has_real_files_ && !is_draft ? name : nullptr;
    // SQLite would let all users read a new database. It gives the log the rights of the database.
    if (handle.lock_path != nullptr && (flags & SQLITE_OPEN_CREATE) != 0)
      static_cast<void>(os::File::open(name, os::File::Use::create_new));
    if (is_draft && out_flags != nullptr) *out_flags = flags;
    const int code = is_draft ? Draft::open(name, handle.below())
                              : below(vfs)->xOpen(below(vfs), name, handle.below(), flags, out_flags);
    if (handle.below()->pMethods != nullptr) handle.base.pMethods = &methods;
    if (code == SQLITE_OK) io_of(file).handle_opened(handle.below(), flags);
    // Unless overwriting is safe, SQLite writes the rest of a commit's padding after the sync.
    const bool gathers = code == SQLITE_OK && (flags & SQLITE_OPEN_WAL) != 0 &&
                         handle.owner->syncs_commits_ &&
                         (traits(file) & SQLITE_IOCAP_POWERSAFE_OVERWRITE) != 0;
    const auto write_below = [file](std::string_view bytes, std::int64_t offset) {
      return io_of(file).write(below(file), bytes, offset);
    };
    handle.gathered = gathers ? new GatheredWrites(write_below) : nullptr;
    if (code != SQLITE_OK || !is_own_log(file)) return code;
    return handle.owner->log_.open(handle.below(), io_of(file).database(), handle.owner->syncs_commits_);
  }
  static int remove(sqlite3_vfs* vfs, const char* name, int sync) {
    if (Draft::owns(name)) return SQLITE_OK;
    if (owner_of(vfs).deferred_.needs_log()) return SQLITE_IOERR_DELETE;
    return below(vfs)->xDelete(below(vfs), name, sync);
  }
  static int access(sqlite3_vfs* vfs, const char* name, int flags, int* out) {
    *out = 0;
    return Draft::owns(name) ? SQLITE_OK : below(vfs)->xAccess(below(vfs), name, flags, out);
  }
  static int full_name(sqlite3_vfs* vfs, const char* name, int size, char* out) {
    if (!Draft::owns(name)) return below(vfs)->xFullPathname(below(vfs), name, size, out);
    sqlite3_snprintf(size, out, "%s", name);
    return SQLITE_OK;
  }
  static int randomness(sqlite3_vfs* vfs, int size, char* out) {
    return below(vfs)->xRandomness(below(vfs), size, out);
  }
  static int wait(sqlite3_vfs* vfs, int micros) { return below(vfs)->xSleep(below(vfs), micros); }
  static int now(sqlite3_vfs* vfs, double* days) { return below(vfs)->xCurrentTime(below(vfs), days); }
  static int last_error(sqlite3_vfs* vfs, int size, char* out) {
    return below(vfs)->xGetLastError != nullptr ? below(vfs)->xGetLastError(below(vfs), size, out) : 0;
  }

  static int flush(sqlite3_file* file) {
    return handle_of(file).gathered != nullptr ? handle_of(file).gathered->flush() : SQLITE_OK;
  }
  static int close(sqlite3_file* file) {
    delete handle_of(file).gathered;  // Bytes that still wait belong to no commit.
    io_of(file).handle_closing(below(file));
    if (handle_of(file).lock_path != nullptr) handle_of(file).owner->lock_.reset();
    return below(file)->pMethods->xClose(below(file));
  }
  static int read(sqlite3_file* file, void* out, int size, sqlite3_int64 offset) {
    constexpr auto page_bytes = static_cast<int>(file_page_bytes);
    if (!handle_of(file).has_pages || size >= page_bytes || offset == 0 || offset % page_bytes != 0)
      return read_checked(file, out, size, offset);
    // Since 3.45, SQLite reads only the used part of a large row's further pages.
    std::array<char, file_page_bytes> page{};
    const int code = read_checked(file, page.data(), page_bytes, offset);
    std::copy_n(page.begin(), size, static_cast<char*>(out));
    return code;
  }
  static int read_checked(sqlite3_file* file, void* out, int size, sqlite3_int64 offset) {
    Handle& handle = handle_of(file);
    int code = handle.gathered != nullptr ? handle.gathered->flush_for_read(offset, size) : SQLITE_OK;
    if (code == SQLITE_OK) code = io_of(file).read(below(file), out, size, offset);
    if (code != SQLITE_OK) return code;
    const std::span bytes(static_cast<char*>(out), static_cast<std::size_t>(size));
    if (is_own_log(file)) return check_logged(handle, bytes, offset);
    if (handle.has_pages && offset == 0 && size == file_header_bytes) mend_file_header(file, bytes);
    if (is_page(handle, size, offset)) check_page(handle, bytes.data(), bytes.size(), offset);
    return code;
  }
  static int write(sqlite3_file* file, const void* data, int size, sqlite3_int64 offset) {
    Handle& handle = handle_of(file);
    if (handle.is_log && !secure_room(*handle.owner, static_cast<const unsigned char*>(data), size, offset))
      return SQLITE_FULL;
    std::string_view bytes(static_cast<const char*>(data), static_cast<std::size_t>(size));
    if (is_own_log(file)) {
      if (const int code = handle.owner->log_.before_write(bytes, offset); code != SQLITE_OK) return code;
      handle.owner->overwrites_.note_log_write(bytes, offset);
    }
    if (is_own_database(file)) handle.owner->overwrites_.note_database_write(offset);
    if (handle.gathered != nullptr) return handle.gathered->add(bytes, offset);
    if (io_of(file).is_merging(below(file))) return io_of(file).copy_later(data, offset);
    if (is_page(handle, size, offset) && !comes_from_log(file, offset)) {
      std::string& page = handle.owner->page_.assign(bytes);
      store_page_sum(page, page_sum(page, offset));
      bytes = page;
    }
    return io_of(file).write(below(file), bytes, offset);
  }
  static int truncate(sqlite3_file* file, sqlite3_int64 size) {
    if (handle_of(file).lock_path != nullptr) handle_of(file).owner->room_.note_truncated();
    if (is_own_log(file) && size == 0) handle_of(file).owner->log_.note_emptied();
    const int code = flush(file);
    return code != SQLITE_OK ? code : io_of(file).truncate(below(file), size);
  }
  static int sync(sqlite3_file* file, int flags) {
    if (is_own_database(file)) handle_of(file).owner->overwrites_.note_database_sync();
    const int code = flush(file);
    return code != SQLITE_OK ? code : io_of(file).sync(below(file), flags);
  }
  static int file_size(sqlite3_file* file, sqlite3_int64* out) {
    const int code = flush(file);
    return code != SQLITE_OK ? code : io_of(file).file_size(below(file), out);
  }
  // The first lock of any level is exclusive, and lasts until the file is closed.
  static int lock(sqlite3_file* file, int level) {
    Handle& handle = handle_of(file);
    if (handle.lock_path != nullptr && !handle.owner->lock_) {
      auto taken = os::FileLock::take(handle.lock_path);
      if (!taken) return SQLITE_BUSY;
      handle.owner->lock_ = std::move(*taken);
      if (!handle.owner->lock_) handle.lock_path = nullptr;
    }
    return handle.lock_path != nullptr ? SQLITE_OK : below(file)->pMethods->xLock(below(file), level);
  }
  static int unlock(sqlite3_file* file, int level) {
    if (handle_of(file).lock_path != nullptr) return SQLITE_OK;
    return below(file)->pMethods->xUnlock(below(file), level);
  }
  static int is_reserved(sqlite3_file* file, int* out) {
    *out = 0;
    if (handle_of(file).lock_path != nullptr) return SQLITE_OK;
    return below(file)->pMethods->xCheckReservedLock(below(file), out);
  }
  static int control(sqlite3_file* file, int operation, void* argument) {
    return below(file)->pMethods->xFileControl(below(file), operation, argument);
  }
  static int sector_size(sqlite3_file* file) { return below(file)->pMethods->xSectorSize(below(file)); }
  static int traits(sqlite3_file* file) { return below(file)->pMethods->xDeviceCharacteristics(below(file)); }

  static const sqlite3_io_methods methods;
};

// Version 1 has no shared memory and no memory mapping. Both would bypass the checksums.
const sqlite3_io_methods CheckedFilesCalls::methods = {
    .iVersion = 1,
    .xClose = close,
    .xRead = read,
    .xWrite = write,
    .xTruncate = truncate,
    .xSync = sync,
    .xFileSize = file_size,
    .xLock = lock,
    .xUnlock = unlock,
    .xCheckReservedLock = is_reserved,
    .xFileControl = control,
    .xSectorSize = sector_size,
    .xDeviceCharacteristics = traits,
    .xShmMap = nullptr,
    .xShmLock = nullptr,
    .xShmBarrier = nullptr,
    .xShmUnmap = nullptr,
    .xFetch = nullptr,
    .xUnfetch = nullptr,
};

CheckedFiles::CheckedFiles(const std::string& base, bool syncs_commits)
    : base_(sqlite3_vfs_find(base.empty() ? nullptr : base.c_str())),
      name_(fmt::format("syncline-{}", static_cast<const void*>(this))),
      syncs_commits_(syncs_commits),
      has_real_files_(base.empty()),
      deferred_(&log_.frames()) {
  SYNCLINE_ASSERT(base_ != nullptr);
  static_assert(sizeof(CheckedFilesCalls::Handle) % sizeof(void*) == 0);  // Aligns the file behind it.
  vfs_.iVersion = 1;
  vfs_.szOsFile =
      static_cast<int>(sizeof(CheckedFilesCalls::Handle)) + std::max(base_->szOsFile, Draft::file_bytes);
  vfs_.mxPathname = base_->mxPathname;
  vfs_.zName = name_.c_str();
  vfs_.pAppData = this;
  vfs_.xOpen = CheckedFilesCalls::open;
  vfs_.xDelete = CheckedFilesCalls::remove;
  vfs_.xAccess = CheckedFilesCalls::access;
  vfs_.xFullPathname = CheckedFilesCalls::full_name;
  vfs_.xRandomness = CheckedFilesCalls::randomness;
  vfs_.xSleep = CheckedFilesCalls::wait;
  vfs_.xCurrentTime = CheckedFilesCalls::now;
  vfs_.xGetLastError = CheckedFilesCalls::last_error;
  sqlite3_vfs_register(&vfs_, 0);
}

std::optional<CheckedFiles::Suspect> CheckedFiles::Suspect::of(std::string_view page) {
  Suspect suspect;
  if (const auto rows = leaves_on_page(page, page.size() - checksum_bytes)) {
    for (const StoredLeaf& row : *rows)
      suspect.leaves.push_back({{row.keyspace, std::string(row.leaf)}, !row.is_on_page});
    return suspect;
  }
  const auto rows = bundles_on_page(page, page.size() - checksum_bytes);
  if (!rows) return std::nullopt;
  for (const BundleRow& row : *rows) suspect.bundles.push_back(row.number);
  return suspect;
}

int CheckedFiles::write_checksum(sqlite3_file* file, const std::string& page, std::int64_t offset) {
  const std::uint64_t sum = page_sum(page, offset);
  return file->pMethods->xWrite(file, &sum, checksum_bytes, offset + std::ssize(page) - checksum_bytes);
}

int CheckedFiles::read_page(sqlite3_file* file, std::string& page, std::int64_t offset) {
  sqlite3_file* const below = CheckedFilesCalls::below(file);
  return CheckedFilesCalls::io_of(file).read(below, page.data(), static_cast<int>(page.size()), offset);
}

bool CheckedFiles::is_whole(const std::string& page, std::int64_t offset) {
  return stored_page_sum(page) == page_sum(page, offset);
}

void CheckedFiles::forget_damage() {
  damaged_pages_ = 0;
  suspects_.clear();
  looked_at_.clear();
}

CheckedFiles::~CheckedFiles() { sqlite3_vfs_unregister(&vfs_); }

}  // namespace syncline
