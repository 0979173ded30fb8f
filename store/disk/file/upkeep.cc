#include "store/disk/file/upkeep.h"

#include <algorithm>
#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/disk/file/leaves/block_rows.h"
#include "store/disk/file/leaves/bundle_writer.h"
#include "store/system/files.h"

namespace syncline {
namespace {

// A file shrinks when it has more free pages than this, and they are more than an eighth of it.
constexpr std::int64_t kept_free_pages = 256;
constexpr std::int64_t quickly_rewritten_pages = 16'384;
constexpr std::size_t unbundled_rows_on_page = 32;  // A guess.

}  // namespace

Result<void> Upkeep::plan() {
  const auto percent = database_.connection().integer(
      "SELECT ifnull((SELECT min(99, 100 * value / max(1, (SELECT total(leaves) FROM keyspaces))) FROM meta "
      "WHERE name = 'bundling rows'), 100)");
  if (!percent) return tl::unexpected(percent.error());
  if (*percent < 100 || percent_) percent_ = static_cast<int>(*percent);
  const auto free = database_[Sql::free_pages].bind().only_integer();
  if (!free) return tl::unexpected(free.error());
  const bool goes_on =
      (task_ == Task::shrinking && *free > 0) || (task_ == Task::compressing && !walk_.has_ended());
  if (!goes_on) task_ = *percent < 100 ? Task::bundling : Task::none;
  if (auto counted = count_blocks(); !counted) return counted;
  auto looked = look_for_free_pages();
  rewritten_pages_max_ = std::min(rewritten_pages_max_, quickly_rewritten_pages);
  return looked;
}

Result<void> Upkeep::count_blocks() {
  const auto last = database_.last_block();
  if (!last) return {};  // A store opens despite damaged blocks. The next read or write reports them.
  const auto compressed =
      *last == 0 ? 0 : database_.connection().integer("SELECT value FROM meta WHERE name = 'compressed'");
  if (!compressed) return tl::unexpected(compressed.error());
  // After a restart, the numbers of the newest blocks are used again if these are gone.
  compressed_block_ = *compressed < 0 ? std::min(*compressed, *last) : BlockRows::first_number;
  seen_block_ = *last == 0 ? BlockRows::first_number : *last;
  note_last_block(*last);
  return {};
}

// A walk reads all rows, so it waits for new blocks in proportion to the file. Those that edits have
// expanded don't count, or the same blocks would be compressed again and again.
void Upkeep::note_last_block(std::int64_t number) {
  if (number == 0) return;
  last_block_ = number;
  if (task_ != Task::none || !damage_.is_none()) return;
  const std::int64_t pages = database_.files().database_bytes() / std::int64_t{SqliteDatabase::page_bytes};
  const std::int64_t expanded = database_.expanded_blocks() - expanded_before_;
  if (number - compressed_block_ - expanded <
      std::max(signed_of(database_.options().upkeep_pages), pages / 4))
    return;
  task_ = Task::compressing;
  walk_ = Repacking(Repacking::Goal::compressed_blocks);
}

bool Upkeep::take_need_to_wait() {
  constexpr std::int64_t calm_blocks_max = 32;
  return task_ == Task::compressing &&
         last_block_ - std::exchange(seen_block_, last_block_) > calm_blocks_max;
}

Result<void> Upkeep::look_for_free_pages() {
  if (task_ != Task::none) return {};
  const auto free = database_[Sql::free_pages].bind().only_integer();
  if (!free) return tl::unexpected(free.error());
  const std::int64_t last_pages =
      database_.files().database_bytes() / std::int64_t{SqliteDatabase::page_bytes};
  if (*free <= std::max(kept_free_pages, last_pages / 8)) return {};
  const auto pages = database_.connection().integer("PRAGMA page_count");
  if (!pages) return tl::unexpected(pages.error());
  if (*free <= *pages / 8) return {};
  return way_to_shrink(*pages - *free).map([this](Task task) { task_ = task; });
}

Result<Upkeep::Task> Upkeep::way_to_shrink(std::int64_t used_pages) {
  const auto can_move_pages = database_.connection().integer("PRAGMA auto_vacuum");
  if (!can_move_pages) return tl::unexpected(can_move_pages.error());
  if (*can_move_pages != 0) return Task::shrinking;
  if (used_pages > rewritten_pages_max_) return Task::none;
  // A rewrite takes room for two copies, and mustn't fill the disk.
  const std::uint64_t room = os::free_bytes(database_.path()).value_or(0) / SqliteDatabase::page_bytes;
  return room > 3 * unsigned_of(used_pages) ? Task::rewriting : Task::none;
}

Result<void> Upkeep::write_slice() {
  if (task_ == Task::bundling) return bundle_slice();
  if (task_ == Task::compressing) return compress_slice();
  return database_.connection().execute(fmt::format("PRAGMA incremental_vacuum({})", 4 * slice_pages_));
}

// If the transaction fails, its blocks stay plain until the next walk.
Result<void> Upkeep::compress_slice() {
  auto rest = walk_.after_slice(database_, damage_, std::max<std::size_t>(slice_pages_ / 4, 1));
  if (!rest) return tl::unexpected(rest.error());
  walk_ = std::move(*rest);
  if (!walk_.has_ended()) return {};
  expanded_before_ = database_.expanded_blocks();
  return database_.last_block().and_then(
      [this](std::int64_t last) { return database_[Sql::put_meta].bind(SqlText{"compressed"}, last).run(); });
}

// The rows `bundling ...` of the table `meta` say how far the slices have come.
Result<void> Upkeep::bundle_slice() {
  Connection& connection = database_.connection();
  auto next = connection.prepare(R"sql(
      SELECT id, iif(id = place.value, (SELECT value FROM meta WHERE name = 'bundling leaf'), x'')
      FROM meta AS place, keyspaces WHERE place.name = 'bundling keyspace' AND id >= place.value ORDER BY id)sql");
  auto count = connection.prepare("UPDATE meta SET value = value + ? WHERE name = 'bundling rows'");
  for (const auto* statement : {&next, &count})
    if (!*statement) return tl::unexpected(statement->error());
  Statement& put = database_[Sql::put_meta];
  for (std::size_t rows = slice_pages_ * unbundled_rows_on_page; rows > 0;) {
    const auto found = next->bind().step();
    if (!found) return tl::unexpected(found.error());
    if (!*found) return connection.execute("DELETE FROM meta WHERE name GLOB 'bundling *'");
    const std::int64_t keyspace = next->integer(0);
    const std::string from(next->bytes(1));
    next->reset();
    const auto gathered = BundleWriter(database_, damage_).begin(keyspace, nullptr).gather({}, from, rows);
    if (!gathered) return tl::unexpected(gathered.error());
    const std::string leaf = gathered->next.value_or(std::string());
    auto done = put.bind(SqlText{"bundling keyspace"}, gathered->next ? keyspace : keyspace + 1).run();
    if (done) done = put.bind(SqlText{"bundling leaf"}, std::string_view(leaf)).run();
    if (done) done = count->bind(signed_of(gathered->rows)).run();
    if (!done || gathered->next) return done;
    rows -= std::min(rows, gathered->rows + 1);
  }
  return {};
}

void Upkeep::note_full_disk() {
  slice_pages_ = std::max<std::size_t>(slice_pages_ / 4, 1);
  if (task_ != Task::rewriting) return;
  rewritten_pages_max_ = 0;
  task_ = Task::none;
}

}  // namespace syncline
