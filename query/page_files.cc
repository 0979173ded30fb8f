#include "query/page_files.h"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "store/system/files.h"

namespace syncline::querying {
namespace {

// The layout of SQLite's files.
constexpr int file_header_bytes = 100;
constexpr std::size_t reserved_bytes_at = 20;
constexpr std::int64_t log_header_bytes = 32;
constexpr std::int64_t log_frame_bytes = 24 + PageFiles::page_bytes;

constexpr std::size_t scratch_pages_held = 256;
// Temporary files leave this much room to the store, if they can go elsewhere.
constexpr std::uint64_t store_room_bytes = std::uint64_t{256} << 20U;
constexpr std::size_t checked_bytes = PageFiles::page_bytes - PageFiles::checksum_bytes;

std::size_t page_index(std::int64_t offset) {
  return static_cast<std::size_t>(offset / PageFiles::page_bytes);
}
std::uint32_t page_number(std::int64_t offset) { return static_cast<std::uint32_t>(page_index(offset) + 1); }
bool is_in_one_page(int size, std::int64_t offset) {
  return offset % PageFiles::page_bytes + size <= PageFiles::page_bytes;
}

XXH64_canonical_t checksum_of(const char* page, std::int64_t offset) {
  XXH64_canonical_t checksum;
  XXH64_canonicalFromHash(&checksum, XXH3_64bits(page, checked_bytes) + page_number(offset));
  return checksum;
}

}  // namespace

// The file of the system's VFS follows it in memory.
struct PageFiles::File {
  enum class Kind { held, checked, log, temporary, other };

  sqlite3_file base;
  PageFiles* owner;
  Kind kind;
  std::int64_t size;  // Only kept for `held` and `temporary`.
  // The name of a temporary file beside the store. The system's VFS needs it until the file is closed.
  decltype(sqlite3_create_filename("", "", "", 0, nullptr)) name = nullptr;

  static File& of(sqlite3_file* file) { return *reinterpret_cast<File*>(file); }
  sqlite3_file* real() { return reinterpret_cast<sqlite3_file*>(this + 1); }
  const sqlite3_io_methods* methods() { return real()->pMethods; }
};

// What SQLite calls.
struct PageFiles::Calls {
  using Kind = File::Kind;
  static PageFiles& owner(sqlite3_vfs* vfs) { return *static_cast<PageFiles*>(vfs->pAppData); }

  // ---- on a file ----

  static int close(sqlite3_file* base) {
    File& file = File::of(base);
    if (file.kind == Kind::temporary) file.owner->temporary_bytes_ -= file.size;
    const int code = file.methods() != nullptr ? file.methods()->xClose(file.real()) : SQLITE_OK;
    sqlite3_free_filename(file.name);
    return code;
  }

  static int read(sqlite3_file* base, void* to, int size, sqlite3_int64 offset) {
    File& file = File::of(base);
    PageFiles& self = *file.owner;
    if (file.kind == Kind::held) return self.read_held(file, static_cast<char*>(to), size, offset);
    if (file.kind == Kind::checked) return self.read_checked(file, static_cast<char*>(to), size, offset);
    if (file.kind == Kind::log) return self.read_logged(file, to, size, offset);
    return file.methods()->xRead(file.real(), to, size, offset);
  }

  static int write(sqlite3_file* base, const void* from, int size, sqlite3_int64 offset) {
    File& file = File::of(base);
    PageFiles& self = *file.owner;
    if (self.has_damaged_log_) return SQLITE_IOERR_DATA;
    if (file.kind == Kind::held) return self.write_held(file, static_cast<const char*>(from), size, offset);
    if (file.kind == Kind::checked) return write_checked(file, static_cast<const char*>(from), size, offset);
    if (file.kind == Kind::log) self.note_log_write(static_cast<const unsigned char*>(from), size, offset);
    if (file.kind == Kind::temporary && !self.grow_temporary(file, offset + size)) return SQLITE_FULL;
    return file.methods()->xWrite(file.real(), from, size, offset);
  }

  static int truncate(sqlite3_file* base, sqlite3_int64 size) {
    File& file = File::of(base);
    if (file.kind != Kind::held) return file.methods()->xTruncate(file.real(), size);
    file.size = std::min<std::int64_t>(file.size, size);
    return SQLITE_OK;
  }

  static int size(sqlite3_file* base, sqlite3_int64* size) {
    File& file = File::of(base);
    if (file.kind != Kind::held) return file.methods()->xFileSize(file.real(), size);
    *size = file.size;
    return SQLITE_OK;
  }

  // Passes a call on, unless the file is in memory.
  template <auto method, int otherwise, class... Arguments>
  static int pass(sqlite3_file* base, Arguments... arguments) {
    File& file = File::of(base);
    return file.kind == Kind::held ? otherwise : (file.methods()->*method)(file.real(), arguments...);
  }

  static int is_reserved(sqlite3_file* base, int* answer) {
    *answer = 0;
    return pass<&sqlite3_io_methods::xCheckReservedLock, SQLITE_OK>(base, answer);
  }

  // SQLite reads a page in memory where it is. So it needs no second copy in its cache.
  static int fetch(sqlite3_file* base, sqlite3_int64 offset, int size, void** page) {
    File& file = File::of(base);
    PageFiles& self = *file.owner;
    *page = nullptr;
    const std::size_t index = page_index(offset);
    if (file.kind != Kind::held || size != page_bytes || index >= self.held_.size() || !self.held_[index])
      return SQLITE_OK;
    self.note_read(offset);
    *page = self.held_[index]->data();
    return SQLITE_OK;
  }

  static constexpr sqlite3_io_methods methods_of_version(int version) {
    using Methods = sqlite3_io_methods;
    Methods methods{};
    methods.iVersion = version;
    methods.xClose = close;
    methods.xRead = read;
    methods.xWrite = write;
    methods.xTruncate = truncate;
    methods.xSync = pass<&Methods::xSync, SQLITE_OK>;
    methods.xFileSize = size;
    methods.xLock = pass<&Methods::xLock, SQLITE_OK>;
    methods.xUnlock = pass<&Methods::xUnlock, SQLITE_OK>;
    methods.xCheckReservedLock = is_reserved;
    methods.xFileControl = pass<&Methods::xFileControl, SQLITE_NOTFOUND>;
    methods.xSectorSize = pass<&Methods::xSectorSize, page_bytes>;
    methods.xDeviceCharacteristics = pass<&Methods::xDeviceCharacteristics, 0>;
    methods.xFetch = fetch;
    methods.xUnfetch = [](sqlite3_file*, sqlite3_int64, void*) { return SQLITE_OK; };
    return methods;
  }

  // ---- on the file system ----

  static int open(sqlite3_vfs* vfs, const char* path, sqlite3_file* base, int flags, int* granted) {
    // Only version 3 can fetch.
    static const sqlite3_io_methods plain = methods_of_version(1), fetching = methods_of_version(3);
    PageFiles& self = owner(vfs);
    const Kind kind = (flags & SQLITE_OPEN_MAIN_DB) != 0
                          ? (self.storage_ == Storage::file ? Kind::checked : Kind::held)
                      : (flags & SQLITE_OPEN_WAL) != 0 ? Kind::log
                      : path == nullptr                ? Kind::temporary
                                                       : Kind::other;
    File& file = *new (base) File{{kind == Kind::held ? &fetching : &plain}, &self, kind, 0};
    file.real()->pMethods = nullptr;
    if (kind == Kind::checked) self.database_ = &file;
    if (granted != nullptr) *granted = flags;
    if (kind == Kind::temporary) return self.open_temporary(file, flags, granted);
    return kind == Kind::held ? SQLITE_OK : self.base_->xOpen(self.base_, path, file.real(), flags, granted);
  }

  static int remove(sqlite3_vfs* vfs, const char* path, int syncs) {
    const PageFiles& self = owner(vfs);
    return self.storage_ == Storage::file ? self.base_->xDelete(self.base_, path, syncs) : SQLITE_OK;
  }

  static int access(sqlite3_vfs* vfs, const char* path, int flags, int* answer) {
    const PageFiles& self = owner(vfs);
    *answer = 0;
    return self.storage_ == Storage::file ? self.base_->xAccess(self.base_, path, flags, answer) : SQLITE_OK;
  }

  static int full_path(sqlite3_vfs* vfs, const char* path, int size, char* out) {
    const PageFiles& self = owner(vfs);
    if (self.storage_ == Storage::file) return self.base_->xFullPathname(self.base_, path, size, out);
    sqlite3_snprintf(size, out, "%s", path);
    return SQLITE_OK;
  }

  static int time(sqlite3_vfs* vfs, sqlite3_int64* now) {
    PageFiles& self = owner(vfs);
    self.has_read_clock_ = true;
    return self.base_->xCurrentTimeInt64(self.base_, now);
  }
};

PageFiles::PageFiles(Storage storage)
    : storage_(storage),
      base_(sqlite3_vfs_find(nullptr)),
      vfs_(*base_),
      name_("syncline-tables-" + std::to_string(reinterpret_cast<std::uintptr_t>(this))) {
  vfs_.iVersion = 2;
  vfs_.szOsFile += static_cast<int>(sizeof(File));
  vfs_.zName = name_.c_str();
  vfs_.pAppData = this;
  vfs_.xOpen = Calls::open;
  vfs_.xDelete = Calls::remove;
  vfs_.xAccess = Calls::access;
  vfs_.xFullPathname = Calls::full_path;
  vfs_.xCurrentTimeInt64 = Calls::time;
}

// A connection keeps its VFS. SQLite's list of them would only get slow with many databases.
int PageFiles::open(const std::string& path, sqlite3** connection) {
  constexpr int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX |
                        SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_EXRESCODE;
  sqlite3_vfs_register(&vfs_, 0);
  const int code = sqlite3_open_v2(path.c_str(), connection, flags, name_.c_str());
  sqlite3_vfs_unregister(&vfs_);
  return code;
}

PageList PageFiles::take_read() {
  records_reads_ = false;
  return read_.take();
}

void PageFiles::limit_temporary(std::int64_t bytes) {
  temporary_bytes_max_ = bytes;
  has_hit_limit_ = has_read_clock_ = false;
}

void PageFiles::note_read(std::int64_t offset) {
  if (records_reads_) read_.add(page_number(offset));
}

// ---- a database in memory ----

int PageFiles::read_held(File& file, char* to, int size, std::int64_t offset) {
  if (!is_in_one_page(size, offset)) return SQLITE_IOERR_READ;
  note_read(offset);
  const std::size_t index = page_index(offset);
  if (index < held_.size() && held_[index]) {
    std::copy_n(held_[index]->data() + offset % page_bytes, size, to);
    return SQLITE_OK;
  }
  if (file.methods() != nullptr) return file.methods()->xRead(file.real(), to, size, offset);
  std::fill_n(to, size, '\0');
  return SQLITE_IOERR_SHORT_READ;
}

int PageFiles::write_held(File& file, const char* from, int size, std::int64_t offset) {
  if (!is_in_one_page(size, offset)) return SQLITE_IOERR_WRITE;
  written_.add(page_number(offset));
  file.size = std::max(file.size, offset + size);
  const std::size_t index = page_index(offset);
  if (storage_ == Storage::scratch && index >= scratch_pages_held) {
    constexpr int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_EXCLUSIVE |
                          SQLITE_OPEN_DELETEONCLOSE | SQLITE_OPEN_TEMP_DB;
    if (file.methods() == nullptr)
      if (const int code = open_temporary(file, flags, nullptr); code != SQLITE_OK) return code;
    return file.methods()->xWrite(file.real(), from, size, offset);
  }
  if (index >= held_.size()) held_.resize(index + 1);
  if (!held_[index]) held_[index] = std::make_unique<Page>();
  std::copy_n(from, size, held_[index]->data() + offset % page_bytes);
  return SQLITE_OK;
}

// ---- a database in a file ----

int PageFiles::read_checked(File& file, char* to, int size, std::int64_t offset) {
  // SQLite looks at the header before it has locked the file. Later it reads the whole page.
  if (offset + size <= file_header_bytes) return file.methods()->xRead(file.real(), to, size, offset);
  if (!is_in_one_page(size, offset)) return SQLITE_IOERR_DATA;
  if (size < page_bytes) {
    Page page{};
    const int code = read_checked(file, page.data(), page_bytes, offset - offset % page_bytes);
    std::copy_n(page.data() + offset % page_bytes, size, to);
    return code;
  }
  note_read(offset);
  const int code = file.methods()->xRead(file.real(), to, size, offset);
  if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) return code;
  const XXH64_canonical_t checksum = checksum_of(to, offset);
  return std::memcmp(to + checked_bytes, checksum.digest, checksum_bytes) == 0 ? SQLITE_OK
                                                                               : SQLITE_IOERR_DATA;
}

// Only checkpoints write here, so no row changes. read_logged() has checked the page.
int PageFiles::write_checked(File& file, const char* from, int size, std::int64_t offset) {
  if (size != page_bytes || (offset == 0 && from[reserved_bytes_at] != checksum_bytes))
    return SQLITE_IOERR_WRITE;
  Page page;
  std::memcpy(page.data(), from, checked_bytes);
  std::memcpy(page.data() + checked_bytes, checksum_of(from, offset).digest, checksum_bytes);
  return file.methods()->xWrite(file.real(), page.data(), size, offset);
}

// SQLite checks its log only when it opens it. A checkpoint that fails here is half done, so this empties the
// database, and the tables are built again.
int PageFiles::read_logged(File& file, void* to, int size, std::int64_t offset) {
  const Frame* const frame = frame_at(offset);
  if (frame != nullptr && records_reads_) read_.add(frame->page);
  const int code = file.methods()->xRead(file.real(), to, size, offset);
  if (code != SQLITE_OK || size != page_bytes || frame == nullptr || frame->sum == 0 ||
      frame->sum == XXH3_64bits(to, page_bytes))
    return code;
  has_damaged_log_ = true;
  database_->methods()->xTruncate(database_->real(), 0);
  return SQLITE_IOERR_DATA;
}

PageFiles::Frame* PageFiles::frame_at(std::int64_t offset) {
  if (offset < log_header_bytes) return nullptr;
  const auto frame = static_cast<std::size_t>((offset - log_header_bytes) / log_frame_bytes);
  if (frame >= frames_.size()) frames_.resize(frame + 1);
  return &frames_[frame];
}

// A frame begins with the number of its page.
void PageFiles::note_log_write(const unsigned char* from, int size, std::int64_t offset) {
  Frame* const frame = frame_at(offset);
  if (frame == nullptr) return;
  if ((offset - log_header_bytes) % log_frame_bytes == 0 && size >= 4) {
    frame->page = 0;
    for (int i = 0; i < 4; ++i) frame->page = frame->page << 8U | from[i];
  } else {
    frame->sum = size == page_bytes ? XXH3_64bits(from, page_bytes) : 0;
  }
  written_.add(frame->page);
}

// ---- temporary files ----

void PageFiles::keep_temporary_beside(std::string store, bool is_disk_full) {
  store_ = std::move(store);
  is_disk_full_ = is_disk_full;
}

// SQLite removes the name as soon as the file is open.
int PageFiles::open_temporary(File& file, int flags, int* granted) {
  const auto in_system = [&] {
    return base_->xOpen(base_, nullptr, file.real(), flags, granted) == SQLITE_OK;
  };
  const auto beside_store = [&] {
    if (store_.empty()) return false;
    std::uint64_t number = 0;
    sqlite3_randomness(sizeof number, &number);
    file.name =
        sqlite3_create_filename((store_ + "-temp-" + std::to_string(number)).c_str(), "", "", 0, nullptr);
    if (file.name != nullptr && base_->xOpen(base_, file.name, file.real(), flags, granted) == SQLITE_OK)
      return true;
    sqlite3_free_filename(std::exchange(file.name, nullptr));
    return false;
  };
  const bool has_room = !store_.empty() && !is_disk_full_ &&
                        os::free_bytes(store_).value_or(store_room_bytes) >= store_room_bytes;
  const bool is_open = has_room ? beside_store() || in_system() : in_system() || beside_store();
  return is_open ? SQLITE_OK : SQLITE_IOERR_GETTEMPPATH;
}

bool PageFiles::grow_temporary(File& file, std::int64_t size) {
  if (size <= file.size) return true;
  if (size - file.size > temporary_bytes_max_ - temporary_bytes_) {
    has_hit_limit_ = true;
    return false;
  }
  temporary_bytes_ += size - file.size;
  file.size = size;
  return true;
}

}  // namespace syncline::querying
