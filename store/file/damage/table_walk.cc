#include "store/file/damage/table_walk.h"

#include <algorithm>
#include <vector>

#include "store/file/cell_reader.h"
#include "store/file/damage/page_sum.h"

namespace syncline {
namespace {

bool read_columns(std::string_view record, WalkedRow& row) {
  using Kind = WalkedRow::Column::Kind;
  CellReader body(record);
  std::array<std::uint64_t, std::tuple_size_v<decltype(row.columns)>> types{};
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

class TableWalk {
 public:
  TableWalk(std::uint32_t pages, ReadTablePage read, VisitWalkedRow visit)
      : is_seen_(std::size_t{pages} + 1), read_(read), visit_(visit) {}

  Result<void> walk(std::uint32_t number, int depth) {
    std::string bytes;
    const PageState state = depth < depth_max ? read(number, bytes) : PageState::lost;
    if (state == PageState::lost || is_seen_[number]) return visit_(nullptr);
    is_seen_[number] = true;
    const std::string_view page(bytes.data(), usable_page_bytes);
    const std::string_view head = page.substr(number == 1 ? 100 : 0);
    const bool is_inner = head[0] == 2 || head[0] == 5, has_rowids = head[0] == 5 || head[0] == 13;
    const std::string_view places = head.substr(is_inner ? 12 : 8);
    const std::size_t cells = number16(head, 3);
    if ((!is_inner && !has_rowids && head[0] != 10) || 2 * cells > places.size()) return visit_(nullptr);
    for (std::size_t i = 0; i < cells; ++i) {
      const std::size_t at = number16(places, 2 * i);
      if (at + 4 > page.size()) return visit_(nullptr);
      Result<void> done = is_inner ? walk(number32(page, at), depth + 1) : Result<void>();
      if (done && !(is_inner && has_rowids))
        done = visit_cell(page.substr(is_inner ? at + 4 : at), has_rowids, state);
      if (!done) return done;
    }
    return is_inner ? walk(number32(head, 8), depth + 1) : Result<void>();
  }

 private:
  static constexpr int depth_max = 20;  // As in SQLite.

  PageState read(std::uint32_t number, std::string& page) const {
    page.assign(file_page_bytes, '\0');
    return number == 0 || number >= is_seen_.size() ? PageState::lost : read_(number, page);
  }

  Result<void> visit_cell(std::string_view bytes, bool has_rowid, PageState state) {
    CellReader cell(bytes);
    std::uint64_t told_size = 0, rowid = 0;
    const std::uint64_t size_max =
        std::min<std::uint64_t>(std::uint64_t{file_page_bytes} * is_seen_.size(), 1U << 30);
    if (!cell.varint(told_size) || (has_rowid && !cell.varint(rowid)) || told_size > size_max)
      return visit_(nullptr);
    const auto size = static_cast<std::size_t>(told_size);
    WalkedRow row{.is_verified = state == PageState::whole};
    if (has_rowid) row.columns[0] = {WalkedRow::Column::Kind::integer, static_cast<std::int64_t>(rowid), {}};
    std::string record(cell.take(local_bytes(size, usable_page_bytes, has_rowid)));
    // Each further page begins with the number of the next one.
    for (std::string page(cell.take(4)); record.size() < size;) {
      if (page.size() < 4) return visit_(nullptr);
      if (read(number32(page, 0), page) != PageState::whole) row.is_verified = false;
      record.append(page, 4, std::min(size - record.size(), usable_page_bytes - 4));
    }
    return visit_(read_columns(record, row) ? &row : nullptr);
  }

  std::vector<bool> is_seen_;
  ReadTablePage read_;
  VisitWalkedRow visit_;
};

}  // namespace

Result<void> walk_table(std::uint32_t root, std::uint32_t pages, ReadTablePage read, VisitWalkedRow visit) {
  return TableWalk(pages, read, visit).walk(root, 0);
}

}  // namespace syncline
