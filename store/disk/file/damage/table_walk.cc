#include "store/disk/file/damage/table_walk.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "store/disk/file/cell_reader.h"
#include "store/disk/file/damage/page_sum.h"

namespace syncline {
namespace {

using ColumnTypes = std::array<std::uint64_t, std::tuple_size_v<decltype(WalkedRow::columns)>>;

bool read_columns(std::string_view record, WalkedRow& row) {
  using Kind = WalkedRow::Column::Kind;
  CellReader body(record);
  ColumnTypes types{};
  if (!read_types(body, types)) return false;
  for (std::size_t i = 0; i < types.size(); ++i) {
    if (types[i] == 0) continue;
    WalkedRow::Column& column = row.columns[i];
    column.kind = types[i] < 12 ? Kind::integer : types[i] % 2 == 0 ? Kind::blob : Kind::text;
    const bool is_read = column.kind == Kind::integer ? body.integer(types[i], column.integer)
                                                      : body.blob(types[i] / 2 * 2, column.bytes);
    if (!is_read) return false;
  }
  return true;
}

// Returns whether a record that begins with these bytes has this size.
bool has_record_size(std::string_view local, std::uint64_t size) {
  constexpr std::array<std::uint64_t, 12> number_bytes{0, 1, 2, 3, 4, 6, 8, 8};
  CellReader body(local);
  ColumnTypes types{};
  if (!read_types(body, types)) return false;
  std::uint64_t sum = local.size() - body.left();
  for (const std::uint64_t type : types)
    sum += type < 12 ? number_bytes[static_cast<std::size_t>(type)] : std::min((type - 12) / 2, size);
  return sum == size;
}

// Returns whether SQLite may have left these bytes between two rows: scraps of up to three bytes, and a free
// block, which has its size behind a link.
bool is_room_between_rows(std::string_view bytes) {
  constexpr std::size_t scrap_max = 3;
  for (std::size_t at = 0; at <= scrap_max && at + 4 <= bytes.size(); ++at) {
    const std::size_t end = at + number16(bytes, at + 2);
    if (end >= at + 4 && end <= bytes.size() && bytes.size() - end <= scrap_max) return true;
  }
  return bytes.size() <= scrap_max;
}

class TableWalk {
 public:
  // The rowids that a page may have.
  struct Rowids {
    std::int64_t above = INT64_MIN, last = INT64_MAX;
  };

  TableWalk(std::uint32_t pages, ReadTablePage read, const CheckedRows* checked, VisitWalkedRow visit)
      : is_seen_(std::size_t{pages} + 1), read_(read), checked_(checked), visit_(visit) {}

  Result<void> walk(std::uint32_t number, int depth, Rowids rowids) {
    if (depth >= depth_max || !is_page(number) || is_seen_[number]) return visit_(nullptr);
    is_seen_[number] = true;
    std::string bytes;
    const PageState state = read(number, bytes);
    const std::string_view page(bytes.data(), usable_page_bytes);
    if (state == PageState::lost)
      return checked_ != nullptr ? rescue(number, page, depth, rowids) : visit_(nullptr);
    const std::string_view head = page.substr(number == 1 ? 100 : 0);
    const bool is_inner = head[0] == 2 || head[0] == 5, has_rowids = head[0] == 5 || head[0] == 13;
    const std::string_view places = head.substr(is_inner ? 12 : 8);
    const std::size_t cells = number16(head, 3);
    if ((!is_inner && !has_rowids && head[0] != 10) || 2 * cells > places.size()) return visit_(nullptr);
    for (std::size_t i = 0; i < cells; ++i) {
      const std::size_t at = number16(places, 2 * i);
      if (at + 4 > page.size()) return visit_(nullptr);
      const std::string_view cell = page.substr(is_inner ? at + 4 : at);
      Rowids below = rowids;
      if (std::uint64_t last = 0; is_inner && has_rowids && CellReader(cell).varint(last))
        rowids.above = below.last = static_cast<std::int64_t>(last);
      Result<void> done = is_inner ? walk(number32(page, at), depth + 1, below) : Result<void>();
      if (done && !(is_inner && has_rowids)) {
        WalkedRow row{.is_verified = state == PageState::whole};
        done = visit_(read_cell(cell, has_rowids, row) ? &row : nullptr);
      }
      if (!done) return done;
    }
    return is_inner ? walk(number32(head, 8), depth + 1, rowids) : Result<void>();
  }

 private:
  static constexpr int depth_max = 20;               // As in SQLite.
  using Cells = std::map<std::size_t, std::size_t>;  // Where each begins and ends on its page.

  bool is_page(std::uint32_t number) const { return number != 0 && number < is_seen_.size(); }
  PageState read(std::uint32_t number, std::string& page) const {
    page.assign(file_page_bytes, '\0');
    return is_page(number) ? read_(number, page) : PageState::lost;
  }

  // Returns how many of the bytes belong to the cell. The row is valid until the next call.
  std::optional<std::size_t> read_cell(std::string_view bytes, bool has_rowid, WalkedRow& row) {
    CellReader cell(bytes);
    std::uint64_t told_size = 0, rowid = 0;
    const std::uint64_t size_max =
        std::min<std::uint64_t>(std::uint64_t{file_page_bytes} * is_seen_.size(), 1U << 30);
    if (!cell.varint(told_size) || (has_rowid && !cell.varint(rowid)) || told_size > size_max)
      return std::nullopt;
    const auto size = static_cast<std::size_t>(told_size);
    if (has_rowid) row.columns[0] = {WalkedRow::Column::Kind::integer, static_cast<std::int64_t>(rowid), {}};
    record_ = cell.take(local_bytes(size, usable_page_bytes, has_rowid));
    if (!has_record_size(record_, size)) return std::nullopt;
    // Each further page begins with the number of the next one.
    for (std::string page(cell.take(record_.size() < size ? 4 : 0)); record_.size() < size;) {
      if (page.size() < 4) return std::nullopt;
      if (read(number32(page, 0), page) != PageState::whole) row.is_verified = false;
      record_.append(page, 4, std::min(size - record_.size(), usable_page_bytes - 4));
    }
    return read_columns(record_, row) ? std::optional(bytes.size() - cell.left()) : std::nullopt;
  }

  // ---- lost pages ----

  Result<void> rescue(std::uint32_t number, std::string_view page, int depth, Rowids rowids) {
    Result<void> done = visit_(nullptr);
    const std::vector<std::uint32_t> children = children_of(number);
    for (const std::uint32_t child : children)
      if (done) done = walk(child, depth + 1, rowids).and_then([this] { return visit_(nullptr); });
    const bool is_inner = !children.empty();
    if (!done || (is_inner && checked_->have_rowids)) return done;
    const std::size_t link_bytes = is_inner ? 4 : 0;  // A cell of an inner page begins with its child.
    const auto visit_at = [&](std::size_t at, WalkedRow::Place place) {
      WalkedRow row{.is_verified = false, .place = place};
      return visit_(read_cell(page.substr(at + link_bytes), checked_->have_rowids, row) ? &row : nullptr);
    };
    const Cells cells = find_cells(page, link_bytes, rowids);
    Cells unlisted = cells;
    for (const std::size_t at : listed_places(page, is_inner)) {
      const bool is_found = unlisted.erase(at) > 0;
      if (done && is_found) done = visit_at(at, WalkedRow::Place::listed);
      if (done && (!is_found || is_inner)) done = visit_(nullptr);
    }
    if (done) done = visit_(nullptr);
    bool is_packed = true;
    std::size_t next = page.size();
    for (auto cell = cells.rbegin(); done && cell != cells.rend(); next = cell++->first) {
      is_packed = is_packed && is_room_between_rows(page.substr(cell->second, next - cell->second));
      if (unlisted.contains(cell->first))
        done = visit_at(cell->first, is_packed ? WalkedRow::Place::packed : WalkedRow::Place::loose);
    }
    return done;
  }

  // Tries each place of the page for a whole row.
  Cells find_cells(std::string_view page, std::size_t link_bytes, Rowids rowids) {
    Cells cells;
    for (std::size_t at = 0; at + link_bytes < page.size();) {
      WalkedRow row;
      const auto size = read_cell(page.substr(at + link_bytes), checked_->have_rowids, row);
      const std::int64_t rowid = row.columns[0].integer;
      if (size && rowids.above < rowid && rowid <= rowids.last && checked_->is_whole(row)) {
        const std::size_t end = at + link_bytes + *size;
        cells.emplace(std::exchange(at, end), end);
      } else {
        ++at;
      }
    }
    return cells;
  }

  // Returns the places of the rows in their order, or nothing if the head of the page makes no sense.
  std::vector<std::size_t> listed_places(std::string_view page, bool is_inner) const {
    const std::size_t first = is_inner ? 12 : 8, end = first + 2 * number16(page, 3);
    const std::size_t content = number16(page, 5);
    const int kind = is_inner ? 2 : checked_->have_rowids ? 13 : 10;
    std::vector<std::size_t> places;
    if (page[0] != kind || end > content || content > page.size()) return places;
    for (std::size_t at = first; at < end; at += 2)
      places.push_back(number16(page, at) >= content ? number16(page, at) : page.size());
    return places;
  }

  // A free page may still look like a part of the table. Only the pointer maps tell.
  std::vector<std::uint32_t> children_of(std::uint32_t number) {
    if (parents_.empty()) read_parents();
    std::vector<std::uint32_t> children;
    for (std::uint32_t child = 0; child < parents_.size(); ++child)
      if (parents_[child] == number) children.push_back(child);
    return children;
  }

  void read_parents() {
    constexpr std::size_t largest_root_in_header = 52;
    parents_.resize(is_seen_.size());
    const auto is_whole = [this](std::uint32_t number, std::string& page) {
      return read(number, page) == PageState::whole;
    };
    std::string first;
    if (!is_whole(1, first) || number32(first, largest_root_in_header) == 0) return;
    const auto pages = static_cast<std::uint32_t>(is_seen_.size() - 1);
    for_each_mapped_page(pages, is_whole, [this](const MappedPage& page) {
      if (page.use == MappedPage::Use::child) parents_[page.number] = page.parent;
    });
  }

  std::vector<bool> is_seen_;
  std::vector<std::uint32_t> parents_;  // Of the pages of all trees, or 0. Empty until a page is lost.
  std::string record_;
  ReadTablePage read_;
  const CheckedRows* checked_;  // Null if lost pages stay unread.
  VisitWalkedRow visit_;
};

}  // namespace

bool for_each_mapped_page(std::uint32_t pages, ReadRawPage read,
                          absl::FunctionRef<void(const MappedPage&)> visit) {
  constexpr std::size_t entry_bytes = 5;
  constexpr std::uint32_t entries = usable_page_bytes / entry_bytes;
  constexpr std::uint32_t lock_page = (1U << 30) / file_page_bytes + 1;
  bool are_whole = true;
  std::string page;
  for (std::uint32_t first = 2; first < pages; first += entries + 1) {
    const std::uint32_t map = first == lock_page ? first + 1 : first;
    const bool is_whole = read(map, page);
    are_whole = are_whole && is_whole;
    for (std::uint32_t number = map + 1; is_whole && number <= std::min(first + entries, pages); ++number) {
      const std::size_t at = (number - map - 1) * entry_bytes;
      if (number != lock_page)
        visit({number, static_cast<MappedPage::Use>(page[at]), number32(page, at + 1)});
    }
  }
  return are_whole;
}

Result<void> walk_table(std::uint32_t root, std::uint32_t pages, ReadTablePage read, VisitWalkedRow visit) {
  return TableWalk(pages, read, nullptr, visit).walk(root, 0, {});
}

Result<void> rescue_table(std::uint32_t root, std::uint32_t pages, ReadTablePage read, CheckedRows rows,
                          VisitWalkedRow visit) {
  return TableWalk(pages, read, &rows, visit).walk(root, 0, {});
}

}  // namespace syncline
