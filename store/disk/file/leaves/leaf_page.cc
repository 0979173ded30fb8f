#include "store/disk/file/leaves/leaf_page.h"

#include <algorithm>
#include <span>
#include <tuple>

#include "store/disk/file/cell_reader.h"

namespace syncline {
namespace {

constexpr std::uint8_t lowest_level = 0x0a;
constexpr std::uint8_t lowest_level_with_rowids = 0x0d;
constexpr std::size_t head_bytes = 8;

bool read_record(std::string_view local, bool whole, StoredLeaf& leaf) {
  CellReader body(local);
  std::uint64_t types[5] = {};
  if (!read_types(body, types) || types[3] == 0 || !body.integer(types[0], leaf.keyspace) ||
      !body.blob(types[1], leaf.leaf))
    return false;
  leaf.is_on_page = whole;
  if (!whole) return true;
  return body.blob(types[2], leaf.value) && body.integer(types[3], leaf.checksum) &&
         (leaf.is_stub() ? body.integer(types[4], leaf.bundle) : types[4] == 0) && body.left() == 0;
}

bool read_record(std::string_view local, BundleRow& row) {
  CellReader body(local);
  std::uint64_t types[6] = {};
  return read_types(body, types) && types[0] == 0 && body.integer(types[1], row.keyspace) &&
         body.integer(types[2], row.stub) && body.integer(types[3], row.leaves) &&
         body.integer(types[4], row.checksum) && body.blob(types[5], row.bytes) && body.left() == 0;
}

// Tracks which bytes of a page are in use.
class Account {
 public:
  explicit Account(std::size_t usable) : taken_(usable) {}
  // Marks these bytes as used. Returns false if one of them was used already.
  bool take(std::size_t at, std::size_t size) {
    if (at > taken_.size() || size > taken_.size() - at) return false;
    for (std::size_t i = at; i < at + size; ++i) {
      if (taken_[i]) return false;
      taken_[i] = true;
    }
    total_ += size;
    return true;
  }
  std::size_t total() const { return total_; }

 private:
  std::vector<bool> taken_;
  std::size_t total_ = 0;
};

bool read_cell(std::string_view page, std::size_t usable, std::size_t at, Account& account,
               StoredLeaf& leaf) {
  if (at >= usable) return false;
  CellReader cell(page.substr(at, usable - at));
  std::uint64_t size = 0;
  if (!cell.varint(size) || size > std::uint64_t{1} << 31) return false;
  const std::size_t head = usable - at - cell.left();
  const std::size_t local = local_bytes(static_cast<std::size_t>(size), usable);
  const bool whole = local == size;
  if (local > cell.left()) return false;
  const std::size_t all = head + local + (whole ? 0 : 4);
  return account.take(at, std::max<std::size_t>(all, 4)) && read_record(cell.take(local), whole, leaf);
}

// A bundle or a block is small enough to lie on one page.
bool read_cell(std::string_view page, std::size_t usable, std::size_t at, Account& account, BundleRow& row) {
  if (at >= usable) return false;
  CellReader cell(page.substr(at, usable - at));
  std::uint64_t size = 0, number = 0;
  if (!cell.varint(size) || !cell.varint(number) || size > cell.left()) return false;
  row.number = signed_of(number);
  const std::string_view record = cell.take(static_cast<std::size_t>(size));
  return account.take(at, usable - at - cell.left()) && read_record(record, row);
}

auto order_on_page(const StoredLeaf& leaf) { return std::tie(leaf.keyspace, leaf.leaf); }
auto order_on_page(const BundleRow& row) { return row.number; }

bool take_free_blocks(std::string_view page, std::size_t usable, Account& account) {
  std::size_t last = 0;
  for (std::size_t at = number16(page, 1); at != 0; at = number16(page, at)) {
    if (at <= last || at + 4 > usable || !account.take(at, number16(page, at + 2))) return false;
    last = at;
  }
  return true;
}

template <class Row>
std::optional<std::vector<Row>> rows_on_page(std::string_view page, std::size_t usable, std::uint8_t kind) {
  if (usable < 512 || page.size() < usable || static_cast<std::uint8_t>(page[0]) != kind) return std::nullopt;
  const std::size_t count = number16(page, 3);
  const std::size_t content = number16(page, 5);
  const std::size_t pointers_end = head_bytes + 2 * count;
  if (pointers_end > content || content > usable) return std::nullopt;
  Account account(usable);
  account.take(0, content);
  std::vector<Row> rows(count);
  for (std::size_t i = 0; i < count; ++i) {
    if (!read_cell(page, usable, number16(page, head_bytes + 2 * i), account, rows[i])) return std::nullopt;
    if (i > 0 && !(order_on_page(rows[i - 1]) < order_on_page(rows[i]))) return std::nullopt;
  }
  const auto fragments = static_cast<std::uint8_t>(page[7]);
  if (!take_free_blocks(page, usable, account) || account.total() + fragments != usable) return std::nullopt;
  return rows;
}

}  // namespace

std::optional<std::vector<StoredLeaf>> leaves_on_page(std::string_view page, std::size_t usable) {
  return rows_on_page<StoredLeaf>(page, usable, lowest_level);
}

std::optional<std::vector<BundleRow>> bundles_on_page(std::string_view page, std::size_t usable) {
  auto rows = rows_on_page<BundleRow>(page, usable, lowest_level_with_rowids);
  if (rows && rows->empty()) rows.reset();  // The page may belong to any table.
  return rows;
}

bool is_page_of_recent_log(std::string_view page) {
  const std::size_t first = number16(page, head_bytes);
  if (static_cast<std::uint8_t>(page[0]) != lowest_level_with_rowids || first >= page.size()) return false;
  CellReader cell(page.substr(first));
  std::uint64_t size = 0, number = 0, types[7] = {};  // No other table has seven columns.
  return cell.varint(size) && cell.varint(number) && read_types(cell, types) && types[6] != 0;
}

}  // namespace syncline
