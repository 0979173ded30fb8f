#include "store/disk/file/page_scrub.h"

#include <algorithm>

#include "fmt/core.h"
#include "store/disk/file/cell_reader.h"
#include "store/disk/file/leaves/leaf_page.h"
#include "store/disk/file/record_sums.h"

namespace syncline {
namespace {

constexpr std::size_t page_bytes = SqliteDatabase::page_bytes;
constexpr std::size_t usable_bytes = page_bytes - CheckedFiles::checksum_bytes;
// SQLite locks a byte of this page and never uses it.
constexpr std::int64_t lock_page = (std::int64_t{1} << 30) / page_bytes + 1;

}  // namespace

bool PageScrub::finish_round(std::int64_t page_count) {
  if (last_ < page_count) return false;
  last_ = 0;
  ++rounds_;
  return true;
}

Result<std::optional<CheckedFiles::Suspect>> PageScrub::check_next() {
  auto checked = check(++last_);
  if (checked || checked.error().code == Errc::damaged) ++pages_checked_;
  return checked;
}

Result<std::optional<CheckedFiles::Suspect>> PageScrub::check(std::int64_t number) {
  if (number == lock_page) return std::nullopt;
  std::string page;
  const auto whole = database_.read_page(number, page);
  if (!whole) return tl::unexpected(whole.error());
  if (!*whole) return check_damaged(number, page);
  if (auto checked = check_leaves(page); !checked) return tl::unexpected(checked.error());
  return std::nullopt;
}

// A whole page may have damaged records, if they were damaged in memory. The page may also be out of date. So
// this asks SQLite about each record that fails.
Result<void> PageScrub::check_leaves(const std::string& page) {
  for (const StoredLeaf& row : leaves_on_page(page, usable_bytes).value_or(std::vector<StoredLeaf>())) {
    if (row.is_on_page && row.is_whole()) continue;
    const auto examined = damage_.examine({row.keyspace, std::string(row.leaf)});
    if (!examined) return tl::unexpected(examined.error());
  }
  for (const BundleRow& row : bundles_on_page(page, usable_bytes).value_or(std::vector<BundleRow>())) {
    if (row.is_whole()) continue;
    if (const auto examined = damage_.examine_bundle(row.number); !examined)
      return tl::unexpected(examined.error());
  }
  return damage_.check_pages();
}

// The write-ahead log may have a newer version of the page, and an unused page may contain anything.
Result<std::optional<CheckedFiles::Suspect>> PageScrub::check_damaged(std::int64_t number,
                                                                      std::string& page) {
  if (auto done = database_.merge_log(SQLITE_CHECKPOINT_PASSIVE); !done) return tl::unexpected(done.error());
  const auto free = is_free(number);
  if (!free) return tl::unexpected(free.error());
  if (*free || number > database_.page_count().value_or(number)) return std::nullopt;
  auto whole = database_.read_page(number, page);
  if (!whole) return tl::unexpected(whole.error());
  if (*whole) return std::nullopt;
  whole = database_.read_checked(number, page);
  if (!whole) return tl::unexpected(whole.error());
  if (auto checked = check_leaves(page); !checked) return tl::unexpected(checked.error());
  return *whole ? std::nullopt : CheckedFiles::Suspect::of(page);
}

// SQLite doesn't write unchanged pages, so this changes a row, and changes it back.
Result<void> PageScrub::write_again(const CheckedFiles::Suspect& suspect) {
  if (!suspect.bundles.empty()) {
    const std::string flip =
        fmt::format("UPDATE bundles SET checksum = ~checksum WHERE number = {};", suspect.bundles.front());
    return database_.connection().execute(flip + flip);
  }
  std::string buffer;
  for (const auto& each : suspect.leaves) {
    const auto& [keyspace, leaf] = each.place;
    const auto row = seek_row(database_, keyspace, leaf, buffer);
    if (!row) return tl::unexpected(row.error());
    if (!*row || !(*row)->is_whole()) continue;
    auto erased = database_[Sql::erase_leaf].bind(keyspace, (*row)->leaf).run();
    return erased ? put_row(database_, **row) : erased;
  }
  return {};
}

// Returns whether SQLite lists this page as unused.
Result<bool> PageScrub::is_free(std::int64_t number) const {
  constexpr std::size_t first_trunk = 32;
  std::string page;
  if (const auto read = database_.read_page(1, page); !read) return read;
  std::size_t seen = 0;
  for (std::int64_t trunk = number32(page, first_trunk); trunk != 0; trunk = number32(page, 0)) {
    if (trunk == number || !database_.read_page(trunk, page).has_value() || ++seen > (std::size_t{1} << 20))
      return false;
    const std::size_t count = std::min<std::size_t>(number32(page, 4), page_bytes / 4 - 2);
    for (std::size_t i = 0; i < count; ++i)
      if (number32(page, 8 + 4 * i) == number) return true;
  }
  return false;
}

}  // namespace syncline
