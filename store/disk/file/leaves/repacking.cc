#include "store/disk/file/leaves/repacking.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "crdt/bytes.h"
#include "store/disk/file/leaves/block_writer.h"

namespace syncline {

// Takes series of neighbouring rows out of the store, and writes their leaves again.
class Repacking::Slice {
 public:
  Slice(Goal goal, SqliteDatabase& database, LeafDamage& damage, std::size_t pages)
      : goal_(goal), database_(database), damage_(damage), work_max_(pages * rows_on_page) {}

  bool is_full() const { return work_ >= work_max_; }

  // Walks a keyspace with so many leaves, and advances `from`. Returns whether it has reached the end.
  Result<bool> walk(std::int64_t keyspace, std::size_t leaves, std::string& from) {
    ++work_;
    if (leaves < database_.options().block_keyspace_leaves_min) return true;
    bundles_.begin(keyspace, nullptr);
    if (const auto begun = blocks_.begin(keyspace, leaves, nullptr); !begun)
      return tl::unexpected(begun.error());
    for (std::string buffer;;) {
      const auto row = seek_row(database_, keyspace, from, buffer);
      if (!row) return tl::unexpected(row.error());
      if (!*row || (is_full() && !continues_record((*row)->leaf))) return flush().map([&] { return !*row; });
      if ((*row)->leaf < from) return damage_.handle_disorder();
      from.assign((*row)->leaf) += '\0';
      const auto done =
          take(**row).and_then([&](bool is_taken) { return is_taken ? Result<void>() : flush(); });
      if (!done) return tl::unexpected(done.error());
    }
  }

 private:
  static constexpr std::size_t rows_on_page = 32;  // Passing so many rows costs as much as moving a page.

  bool continues_record(std::string_view leaf) const {
    return !taken_.empty() && work_ < 2 * work_max_ && leaf.starts_with(record_prefix(taken_.back().first));
  }

  Result<bool> is_wanted(const LeafRow& row) {
    if (!row.names_block()) return goal_ == Goal::only_blocks && !record_prefix(row.leaf).empty();
    Statement& find = database_[Sql::find_bundle];
    auto is_loose = find.bind(row.bundle).step().map([&](bool is_found) {
      return is_found &&
             (!Block::is_compressed(find.bytes(4)) || find.bytes(4).size() < Block::compressed_bytes_max / 2);
    });
    find.reset();
    return is_loose;
  }

  // Returns false if the row stays. A lost range reaches to its neighbours, so no row may move near damage.
  Result<bool> take(const LeafRow& row) {
    ++work_;
    if (auto wanted = is_wanted(row); wanted != true) return wanted;
    const auto is_whole =
        row.is_whole() && row.is_stub() ? read_bundle(database_, row, bundle_) : row.is_whole();
    if (!is_whole) return tl::unexpected(is_whole.error());
    if (!*is_whole) {
      const auto examine = [&] { return damage_.examine({row.keyspace, std::string(row.leaf)}); };
      return flush().and_then(examine).map([](RowState) { return false; });
    }
    if (!damage_.is_none()) return false;
    const LeafBytes own{row.leaf, row.value};
    for (const LeafBytes& each : row.is_stub() ? bundle_.leaves() : std::span(&own, 1))
      taken_.emplace_back(each.leaf, each.value);
    work_ += row.is_stub() ? rows_on_page : rows_on_page * row.value.size() / SqliteDatabase::page_bytes;
    rows_.push_back({{row.keyspace, std::string(row.leaf)}, row.bundle});
    return true;
  }

  // Checks the pages first, because that looks for the rows which they had.
  Result<void> flush() {
    if (rows_.empty()) return {};
    Result<void> done = damage_.check_pages();
    if (damage_.is_none()) {
      for (const auto& [place, bundle] : rows_)
        if (done)
          done = erase_row(database_, {.keyspace = place.first, .leaf = place.second, .bundle = bundle});
      if (done) done = blocks_.add_compressed(taken_);
    }
    rows_.clear();
    taken_.clear();
    return done;
  }

  Goal goal_;
  SqliteDatabase& database_;
  LeafDamage& damage_;
  BundleWriter bundles_{database_, damage_};
  BlockWriter blocks_{database_, damage_, bundles_};
  std::size_t work_max_;
  std::size_t work_ = 0;
  Bundle bundle_;
  std::vector<std::pair<StoredPlace, std::int64_t>> rows_;  // With the numbers of their bundles, or 0.
  std::vector<std::pair<std::string, std::string>> taken_;  // Their leaves.
};

Result<Repacking> Repacking::after_slice(SqliteDatabase& database, LeafDamage& damage,
                                         std::size_t pages) const {
  auto next = database.connection().prepare("SELECT id, leaves FROM keyspaces WHERE id >= ? ORDER BY id");
  if (!next) return tl::unexpected(next.error());
  Repacking rest = *this;
  for (Slice slice(goal_, database, damage, pages); !slice.is_full();) {
    const auto found = next->bind(rest.keyspace_).step();
    if (!found) return tl::unexpected(found.error());
    rest.has_ended_ = !*found;
    if (rest.has_ended_) break;
    if (std::exchange(rest.keyspace_, next->integer(0)) != next->integer(0)) rest.from_.clear();
    const std::size_t leaves = clamped_size(unsigned_of(next->integer(1)));
    next->reset();
    const auto is_at_end = slice.walk(rest.keyspace_, leaves, rest.from_);
    if (!is_at_end) return tl::unexpected(is_at_end.error());
    if (!*is_at_end) break;
    ++rest.keyspace_;
    rest.from_.clear();
  }
  return rest;
}

}  // namespace syncline
