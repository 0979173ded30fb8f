#include "store/disk/file/draft.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>

#include "fmt/format.h"
#include "store/system/publishing.h"

namespace syncline {
namespace {

constexpr std::string_view draft_prefix = "<syncline draft ";

struct DraftPlace {
  std::string path;
  std::shared_ptr<os::File> file;
};

// The drafts of this process, because SQLite opens files only by name.
class DraftPlaces {
 public:
  static DraftPlaces& all() {
    static auto* const places = new DraftPlaces();  // A backup may still run when the process exits.
    return *places;
  }
  void add(const std::string& name, DraftPlace place) {
    const std::lock_guard lock(mutex_);
    places_.emplace(name, std::move(place));
  }
  void remove(const std::string& name) {
    const std::lock_guard lock(mutex_);
    places_.erase(name);
  }
  std::optional<DraftPlace> find(std::string_view name) {
    const std::lock_guard lock(mutex_);
    const auto found = places_.find(name);
    if (found == places_.end()) return std::nullopt;
    return found->second;
  }

 private:
  std::mutex mutex_;
  std::map<std::string, DraftPlace, std::less<>> places_;
};

// What SQLite has of an open draft, and the functions that it calls.
struct DraftHandle {
  sqlite3_file base;
  std::shared_ptr<os::File>* file;  // close() deletes it.

  static DraftHandle& of(sqlite3_file* handle) { return *reinterpret_cast<DraftHandle*>(handle); }
  static const os::File& file_of(sqlite3_file* handle) { return **of(handle).file; }
  static int code_for(std::error_code error) {
    if (!error) return SQLITE_OK;
    return os::is_lack_of_space(error) ? SQLITE_FULL : SQLITE_IOERR_WRITE;
  }

  static int close(sqlite3_file* handle) {
    delete of(handle).file;
    return SQLITE_OK;
  }
  static int file_size(sqlite3_file* handle, sqlite3_int64* size) {
    const auto facts = file_of(handle).facts();
    *size = facts ? facts->size : 0;
    return facts ? SQLITE_OK : SQLITE_IOERR_FSTAT;
  }
  static int read(sqlite3_file* handle, void* out, int size, sqlite3_int64 offset) {
    const std::span bytes(static_cast<char*>(out), static_cast<std::size_t>(size));
    if (file_of(handle).read_at(offset, bytes)) return SQLITE_OK;
    sqlite3_int64 end = 0;
    if (file_size(handle, &end) != SQLITE_OK || offset + size <= end) return SQLITE_IOERR_READ;
    const auto missing = bytes.subspan(static_cast<std::size_t>(std::max(end, offset) - offset));
    std::fill(missing.begin(), missing.end(), '\0');
    return SQLITE_IOERR_SHORT_READ;
  }
  static int write(sqlite3_file* handle, const void* bytes, int size, sqlite3_int64 offset) {
    return code_for(
        file_of(handle).write_at(offset, {static_cast<const char*>(bytes), static_cast<std::size_t>(size)}));
  }
  static sqlite3_io_methods methods() {
    sqlite3_io_methods all{};
    all.iVersion = 1;
    all.xClose = close;
    all.xRead = read;
    all.xWrite = write;
    all.xFileSize = file_size;
    all.xTruncate = [](sqlite3_file* handle, sqlite3_int64 size) {
      return code_for(file_of(handle).resize(size));
    };
    all.xSync = all.xLock = all.xUnlock = [](sqlite3_file*, int) { return SQLITE_OK; };
    all.xCheckReservedLock = [](sqlite3_file*, int* is_reserved) {
      *is_reserved = 0;
      return SQLITE_OK;
    };
    all.xFileControl = [](sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; };
    all.xSectorSize = [](sqlite3_file*) { return 4'096; };
    all.xDeviceCharacteristics = [](sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; };
    return all;
  }
};
static_assert(sizeof(DraftHandle) == Draft::file_bytes);

tl::unexpected<Error> unwritable_draft(const std::string& path, std::error_code error) {
  return failure(os::is_lack_of_space(error) ? Errc::disk_full : Errc::storage,
                 fmt::format("writing {}: {}", path, error.message()));
}

}  // namespace

Result<std::unique_ptr<Draft>> Draft::beside(const std::string& path, unsigned rights) {
  auto file = os::File::open_unnamed(path, rights);
  if (!file) return unwritable_draft(path, file.error());
  std::unique_ptr<Draft> draft(new Draft());
  draft->name_ = fmt::format("{}{}>", draft_prefix, static_cast<const void*>(draft.get()));
  DraftPlaces::all().add(draft->name_,
                         {os::absolute_path(path), std::make_shared<os::File>(std::move(*file))});
  return draft;
}

Draft::~Draft() { DraftPlaces::all().remove(name_); }

Result<void> Draft::publish() const {
  const auto place = DraftPlaces::all().find(name_);
  SYNCLINE_ASSERT(place.has_value());
  if (const auto error = os::publish(*place->file, place->path)) return unwritable_draft(place->path, error);
  return {};
}

bool Draft::owns(const char* name) {
  return name != nullptr && std::string_view(name).starts_with(draft_prefix);
}

int Draft::open(std::string_view name, sqlite3_file* file) {
  static const sqlite3_io_methods methods = DraftHandle::methods();
  file->pMethods = nullptr;
  auto place = DraftPlaces::all().find(name.substr(0, name.find('>') + 1));
  if (!place) return SQLITE_CANTOPEN;
  if (!name.ends_with('>')) {
    auto log = os::File::open_unnamed(place->path, 0600);
    if (!log) return DraftHandle::code_for(log.error());
    place->file = std::make_shared<os::File>(std::move(*log));
  }
  DraftHandle::of(file) = {{&methods}, new std::shared_ptr<os::File>(std::move(place->file))};
  return SQLITE_OK;
}

}  // namespace syncline
