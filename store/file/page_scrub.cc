#include "store/file/page_scrub.h"

#include <algorithm>

#include "store/file/leaves/leaf_page.h"
#include "store/file/record_sums.h"

namespace syncline {
namespace {

constexpr std::size_t page_bytes = SqliteDatabase::page_bytes;
constexpr std::size_t usable_bytes = page_bytes - CheckedFiles::checksum_bytes;
// SQLite locks a byte of this page and never uses it.
constexpr std::int64_t lock_page = (std::int64_t{1} << 30) / page_bytes + 1;

std::uint32_t number32(const std::string& page, std::size_t at) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < 4; ++i) number = number << 8 | static_cast<std::uint8_t>(page[at + i]);
  return number;
}

}  // namespace

bool PageScrub::finish_round(std::int64_t page_count) {
  if (last_ < page_count) return false;
  last_ = 0;
  ++rounds_;
  return true;
}

Result<std::vector<StoredPlace>> PageScrub::check_next() {
  auto checked = check(++last_);
  if (checked || checked.error().code == Errc::damaged) ++pages_checked_;
  return checked;
}

Result<std::vector<StoredPlace>> PageScrub::check(std::int64_t number) {
  if (number == lock_page) return std::vector<StoredPlace>();
  std::string page;
  const auto whole = database_.read_page(number, page);
  if (!whole) return tl::unexpected(whole.error());
  if (!*whole) return check_damaged(number, page);
  if (auto checked = check_leaves(page); !checked) return tl::unexpected(checked.error());
  return std::vector<StoredPlace>();
}

// A whole page may have damaged records, if they were damaged in memory. The page may also be out of date. So
// this asks SQLite about each record that fails.
Result<void> PageScrub::check_leaves(const std::string& page) {
  const auto leaves = leaves_on_page(page, usable_bytes);
  if (!leaves) return {};
  for (const StoredLeaf& stored : *leaves) {
    if (stored.whole && stored.checksum == leaf_checksum(stored.keyspace, stored.leaf, stored.value))
      continue;
    const auto examined = leaves_.examine({stored.keyspace, std::string(stored.leaf)});
    if (!examined) return tl::unexpected(examined.error());
  }
  return leaves_.check_pages();
}

// The write-ahead log may have a newer version of the page, and an unused page may contain anything.
Result<std::vector<StoredPlace>> PageScrub::check_damaged(std::int64_t number, std::string& page) {
  std::vector<StoredPlace> places;
  if (auto done = database_.merge_log(SQLITE_CHECKPOINT_PASSIVE); !done) return tl::unexpected(done.error());
  const auto free = is_free(number);
  if (!free) return tl::unexpected(free.error());
  if (*free) return places;
  auto whole = database_.read_page(number, page);
  if (!whole) return tl::unexpected(whole.error());
  if (*whole) return places;
  whole = database_.read_checked(number, page);
  if (!whole) return tl::unexpected(whole.error());
  const auto leaves = leaves_on_page(page, usable_bytes);
  if (auto checked = leaves_.check_pages(); !checked) return tl::unexpected(checked.error());
  if (leaves && !*whole)
    for (const StoredLeaf& stored : *leaves) places.emplace_back(stored.keyspace, stored.leaf);
  return places;
}

// Returns whether SQLite lists this page as unused.
Result<bool> PageScrub::is_free(std::int64_t number) const {
  constexpr std::size_t first_trunk = 32;
  std::string page;
  if (const auto read = database_.read_page(1, page); !read) return read;
  std::size_t seen = 0;
  for (std::int64_t trunk = number32(page, first_trunk); trunk != 0; trunk = number32(page, 0)) {
    if (trunk == number || !database_.read_page(trunk, page) || ++seen > (std::size_t{1} << 20)) return false;
    const std::size_t count = std::min<std::size_t>(number32(page, 4), page_bytes / 4 - 2);
    for (std::size_t i = 0; i < count; ++i)
      if (number32(page, 8 + 4 * i) == number) return true;
  }
  return false;
}

}  // namespace syncline
