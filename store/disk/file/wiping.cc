#include "store/disk/file/wiping.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "store/disk/file/cell_reader.h"
#include "store/disk/file/damage/page_sum.h"
#include "store/disk/file/record_sums.h"

namespace syncline {
namespace {

// Builds each page again from zeros and the bytes that are in use.
class PageWiper {
 public:
  PageWiper(SqliteDatabase& database, std::size_t pages) : database_(database), is_seen_(pages + 1) {
    sqlite3_file_control(database.connection().get(), "main", SQLITE_FCNTL_FILE_POINTER, &file_);
  }

  Result<void> wipe_tree(std::uint32_t root) {
    for (std::vector<std::uint32_t> waiting{root}; !waiting.empty();) {
      const std::uint32_t number = waiting.back();
      waiting.pop_back();
      if (auto done = wipe_node(number, waiting); !done) return done;
    }
    return {};
  }

  // Each trunk has the number of the next trunk, a count, and the numbers of so many free pages.
  Result<void> wipe_free_pages() {
    constexpr std::size_t first_trunk = 32;
    Page trunk;
    if (const auto read = database_.read_page(1, trunk.stored); !read) return tl::unexpected(read.error());
    for (std::uint32_t number = number32(trunk.stored, first_trunk); number != 0;
         number = number32(trunk.stored, 0)) {
      if (auto done = read(number, trunk); !done) return done;
      const std::size_t count = number32(trunk.stored, 4);
      if (count > usable_page_bytes / 4 - 2 || !trunk.keep(0, 8 + 4 * count)) return broken_tree();
      Result<void> done = write(number, trunk);
      Page free;
      for (std::size_t i = 0; done && i < count; ++i) {
        const std::uint32_t leaf = number32(trunk.stored, 8 + 4 * i);
        done = read(leaf, free).and_then([&] { return write(leaf, free); });
      }
      if (!done) return done;
    }
    return {};
  }

 private:
  struct Page {
    std::string stored, wiped;
    bool is_whole = true;

    // Returns false if these bytes aren't on the page.
    bool keep(std::size_t at, std::size_t size) {
      if (at + size > usable_page_bytes) return false;
      std::copy_n(stored.data() + at, size, wiped.data() + at);
      return true;
    }
  };

  static tl::unexpected<Error> broken_tree() {
    return damaged("the pages of the store don't form a tree: scrub it, or rely on an older backup");
  }

  Result<void> read(std::uint32_t number, Page& page) {
    if (number == 0 || number >= is_seen_.size() || is_seen_[number]) return broken_tree();
    is_seen_[number] = true;
    page.wiped.assign(file_page_bytes, '\0');
    return database_.read_page(number, page.stored).map([&](bool is_whole) { page.is_whole = is_whole; });
  }

  Result<void> write(std::uint32_t number, const Page& page) {
    if (page.is_whole && page.stored.compare(0, usable_page_bytes, page.wiped, 0, usable_page_bytes) == 0)
      return {};
    const int code = file_->pMethods->xWrite(file_, page.wiped.data(), static_cast<int>(file_page_bytes),
                                             offset_of_page(number));
    if (code == SQLITE_OK) return {};
    return failure(code == SQLITE_FULL ? Errc::disk_full : Errc::storage,
                   std::string("the backup: ") + sqlite3_errstr(code));
  }

  // Reads a page with rows. Writing a damaged one would give it a right checksum.
  Result<void> read_used(std::uint32_t number, Page& page) {
    return read(number, page).and_then([&] { return page.is_whole ? Result<void>() : broken_tree(); });
  }

  Result<void> wipe_node(std::uint32_t number, std::vector<std::uint32_t>& children) {
    Page page;
    if (auto done = read_used(number, page); !done) return done;
    const std::string_view bytes(page.stored.data(), usable_page_bytes);
    const std::size_t head = number == 1 ? 100 : 0;
    const bool is_inner = bytes[head] == 2 || bytes[head] == 5,
               has_rowids = bytes[head] == 5 || bytes[head] == 13;
    const std::size_t places = head + (is_inner ? 12 : 8), cells = number16(bytes, head + 3);
    if ((!is_inner && !has_rowids && bytes[head] != 10) || !page.keep(0, places + 2 * cells))
      return broken_tree();
    if (is_inner) children.push_back(number32(bytes, head + 8));
    // Each free block begins with the place of the next one and its own size.
    for (std::size_t at = number16(bytes, head + 1); at != 0; at = number16(bytes, at))
      if (!page.keep(at, 4) || (number16(bytes, at) != 0 && number16(bytes, at) <= at)) return broken_tree();
    for (std::size_t i = 0; i < cells; ++i) {
      const std::size_t at = number16(bytes, places + 2 * i);
      if (at + 4 > bytes.size()) return broken_tree();
      if (is_inner) children.push_back(number32(bytes, at));
      if (auto done = keep_cell(page, at, is_inner, has_rowids); !done) return done;
    }
    return write(number, page);
  }

  Result<void> keep_cell(Page& page, std::size_t at, bool is_inner, bool has_rowid) {
    constexpr std::uint64_t record_bytes_max = 1U << 30;
    const std::string_view bytes(page.stored.data(), usable_page_bytes);
    CellReader cell(bytes.substr(is_inner ? at + 4 : at));
    std::uint64_t told_size = 0, rowid = 0;
    const bool has_record = !is_inner || !has_rowid;
    if ((has_record && !cell.varint(told_size)) || (has_rowid && !cell.varint(rowid)) ||
        told_size > record_bytes_max)
      return broken_tree();
    const auto size = static_cast<std::size_t>(told_size);
    const std::size_t local = local_bytes(size, usable_page_bytes, has_rowid);
    const std::size_t end = bytes.size() - cell.left() + local;
    if (!page.keep(at, end - at + (local < size ? 4 : 0))) return broken_tree();
    return local < size ? wipe_overflow(number32(bytes, end), size - local) : Result<void>();
  }

  // Each further page of a record begins with the number of the next one.
  Result<void> wipe_overflow(std::uint32_t number, std::size_t size) {
    for (Page page;; number = number32(page.stored, 0), size -= usable_page_bytes - 4) {
      if (auto done = read_used(number, page); !done) return done;
      if (page.keep(0, 4 + size)) return write(number, page);
    }
  }

  SqliteDatabase& database_;
  sqlite3_file* file_ = nullptr;
  std::vector<bool> is_seen_;
};

}  // namespace

Result<void> wipe_unused_bytes(SqliteDatabase& database) {
  Connection& connection = database.connection();
  // The cache would otherwise grow to its full size, beside that of the store.
  if (auto shrunk = database.read_once([&] { return connection.execute("PRAGMA incremental_vacuum"); });
      !shrunk)
    return shrunk;
  const auto pages = database.page_count();
  if (!pages) return tl::unexpected(pages.error());
  auto roots = connection.prepare("SELECT rootpage FROM sqlite_schema WHERE rootpage > 0 UNION ALL SELECT 1");
  if (!roots) return tl::unexpected(roots.error());
  PageWiper wiper(database, static_cast<std::size_t>(*pages));
  const auto done =
      roots->each([&] { return wiper.wipe_tree(static_cast<std::uint32_t>(roots->integer(0))); });
  return done ? wiper.wipe_free_pages() : done;
}

}  // namespace syncline
