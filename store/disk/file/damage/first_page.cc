#include "store/disk/file/damage/first_page.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/disk/file/cell_reader.h"
#include "store/disk/file/checked_files.h"
#include "store/disk/file/damage/page_sum.h"
#include "store/disk/file/sqlite.h"
#include "store/disk/file/sqlite_schema.h"

namespace syncline {
namespace {

// Returns the pages of an empty store, or nothing.
std::string pages_of_empty_store() {
  auto model = Connection::open(":memory:", {});
  if (!model) return {};
  int reserved = CheckedFiles::checksum_bytes;
  sqlite3_file_control(model->get(), "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
  if (!model->execute(fmt::format(
          "PRAGMA page_size={}; PRAGMA auto_vacuum=INCREMENTAL; {} {} {} {} {} PRAGMA application_id={};"
          "PRAGMA user_version={}",
          file_page_bytes, store_schema, store_schema_since_1, store_schema_since_2, store_schema_since_3,
          store_schema_since_5, store_application_id, store_format)))
    return {};
  sqlite3_int64 size = 0;
  const std::unique_ptr<unsigned char, void (*)(void*)> bytes(
      sqlite3_serialize(model->get(), "main", &size, 0), sqlite3_free);
  if (!bytes) return {};
  return {reinterpret_cast<const char*>(bytes.get()), static_cast<std::size_t>(size)};
}

// Returns nothing unless the pointer maps are whole, and have the same roots as a file with `roots_end`
// pages.
std::optional<std::set<std::uint32_t>> free_pages_of(std::uint32_t pages, std::uint32_t roots_end,
                                                     ReadRawPage read) {
  std::set<std::uint32_t> free;
  bool fits = true;
  const bool is_whole = for_each_mapped_page(pages, read, [&](const MappedPage& page) {
    fits = fits && page.parent != 1 && (page.use == MappedPage::Use::root) == (page.number <= roots_end);
    if (page.use == MappedPage::Use::free) free.insert(page.number);
  });
  return is_whole && fits ? std::optional(std::move(free)) : std::nullopt;
}

// Returns the page with which a list of exactly these free pages begins, or 0 for an empty list.
std::optional<std::uint32_t> first_trunk_of(const std::set<std::uint32_t>& free, ReadRawPage read) {
  struct Trunk {
    std::uint32_t next = 0;
    std::vector<std::uint32_t> pages;  // With itself.
  };
  if (free.empty()) return 0;
  std::map<std::uint32_t, Trunk> trunks;  // Any free page may look like one.
  std::string page;
  for (const std::uint32_t number : free) {
    if (!read(number, page) || number32(page, 4) > usable_page_bytes / 4 - 2) continue;
    Trunk trunk{number32(page, 0), {number}};
    for (std::size_t i = 0; i < number32(page, 4); ++i) trunk.pages.push_back(number32(page, 8 + 4 * i));
    if (std::ranges::all_of(trunk.pages, [&](std::uint32_t each) { return free.contains(each); }))
      trunks.emplace(number, std::move(trunk));
  }
  for (const auto& first : trunks) {
    std::vector<const Trunk*> chain;
    std::size_t count = 0;
    for (auto at = trunks.find(first.first); at != trunks.end() && count <= free.size();
         at = trunks.find(at->second.next)) {
      chain.push_back(&at->second);
      count += at->second.pages.size();
    }
    if (count != free.size() || chain.back()->next != 0) continue;
    std::set<std::uint32_t> listed;
    for (const Trunk* const trunk : chain) listed.insert(trunk->pages.begin(), trunk->pages.end());
    if (listed == free) return first.first;
  }
  return std::nullopt;
}

// A store of format 5 may have made `merged` and its index before `bundles`. Its last two roots show that.
bool has_roots_of(std::string_view model, ReadRawPage read) {
  const auto has_rowids = [](char kind) { return kind == 5 || kind == 13; };
  const auto last = static_cast<std::uint32_t>(model.size() / file_page_bytes);
  bool has_order = false;
  std::string page;
  for (std::uint32_t root = 3; root <= last; ++root) {
    if (!read(root, page)) continue;
    if (has_rowids(page[0]) != has_rowids(model[(root - 1) * file_page_bytes])) return false;
    has_order = root + 1 >= last;
  }
  return has_order;
}

}  // namespace

std::optional<std::string> first_page_for(std::string_view model, std::uint32_t pages, ReadRawPage read) {
  constexpr std::size_t mark_bytes = 16, log_versions = 18, page_count = 28, first_trunk = 32;
  constexpr std::size_t free_count = 36, user_version = 60, application_id = 68;
  const auto roots_end = static_cast<std::uint32_t>(model.size() / file_page_bytes);
  if (roots_end == 0 || pages < roots_end) return std::nullopt;
  std::string page(model.substr(0, file_page_bytes)), old;
  const auto put = [&](std::size_t at, std::size_t number) {
    for (std::size_t i = 0; i < 4; ++i) page[at + i] = static_cast<char>(number >> (24 - 8 * i) & 0xff);
  };
  static_cast<void>(read(1, old));
  if (old.starts_with(model.substr(0, mark_bytes))) {
    const std::uint32_t format = number32(old, user_version);
    if (number32(old, application_id) != store_application_id || format < store_format_with_bundles ||
        format > store_format)
      return std::nullopt;
  }
  const auto free = free_pages_of(pages, roots_end, read);
  if (!free || !has_roots_of(model, read)) return std::nullopt;
  const auto trunk = first_trunk_of(*free, read);
  if (!trunk) return std::nullopt;
  page.replace(log_versions, 2, "\2\2");  // The file has a write-ahead log.
  put(page_count, pages);
  put(first_trunk, *trunk);
  put(free_count, free->size());
  return page;
}

// A log that changes the size of the file or its free pages has a first page, too, which replaces this one.
bool replace_first_page(const std::string& path, const std::string& vfs) {
  CheckedFiles files(vfs, true);
  files.set_checks(CheckedFiles::Checks::none);
  const auto connection = Connection::open(path, files.vfs());
  sqlite3_file* file = nullptr;
  if (connection) sqlite3_file_control(connection->get(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
  if (file == nullptr || file->pMethods == nullptr) return false;
  const sqlite3_io_methods& calls = *file->pMethods;
  sqlite3_int64 size = 0;
  std::string first(file_page_bytes, '\0');
  if (calls.xLock(file, SQLITE_LOCK_SHARED) != SQLITE_OK || calls.xFileSize(file, &size) != SQLITE_OK ||
      CheckedFiles::read_page(file, first, 0) != SQLITE_OK || CheckedFiles::is_whole(first, 0) ||
      mend_page(first, 0))
    return false;
  const auto read = [&](std::uint32_t number, std::string& page) {
    page.assign(file_page_bytes, '\0');
    return CheckedFiles::read_page(file, page, offset_of_page(number)) == SQLITE_OK &&
           CheckedFiles::is_whole(page, offset_of_page(number));
  };
  const auto page =
      first_page_for(pages_of_empty_store(), static_cast<std::uint32_t>(size / std::ssize(first)), read);
  return page && calls.xWrite(file, page->data(), static_cast<int>(page->size()), 0) == SQLITE_OK &&
         calls.xSync(file, SQLITE_SYNC_NORMAL) == SQLITE_OK;
}

}  // namespace syncline
