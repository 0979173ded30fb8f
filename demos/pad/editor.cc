#include "demos/pad/editor.h"

#include <algorithm>
#include <utility>

#include "demos/pad/unicode.h"

namespace pad {
namespace {

using syncline::Anchor;
using syncline::Result;
using syncline::Value;

// Returns the start of the text unless the field has an anchor.
Anchor anchor_in(const std::optional<Value>& field) {
  if (!field || field->blob() == nullptr) return {};
  return Anchor::from_bytes(field->blob()->bytes).value_or(Anchor());
}

}  // namespace

Editor::Editor(syncline::Keyspace keyspace, std::string id)
    : keyspace_(std::move(keyspace)), id_(std::move(id)) {}

Result<void> Editor::start(const std::string& name) {
  const auto written = keyspace_.update([&](syncline::Update& tx) {
    tx.map("names").set(id_, name);
    cursor_ = anchor_in(tx.map("cursors").find(id_));
  });
  if (!written) return tl::unexpected(written.error());
  return {};
}

Result<void> Editor::handle_keys(std::span<const Key> keys, Size size) {
  Anchor moved;
  const auto written = keyspace_.update([&](syncline::Update& tx) {
    // No edit of a peer arrives inside an update. So positions are only valid here.
    syncline::TextWriter text = tx.text("text");
    std::size_t at = text.find(cursor_);
    for (const Key& key : keys)
      if (!tx.failed()) at = apply(key, text, at, size);
    moved = text.anchor(at);
    if (moved != cursor_) tx.map("cursors").set(id_, syncline::Blob{moved.to_bytes()});
  });
  if (!written) {
    history_.clear();
    return tl::unexpected(written.error());
  }
  cursor_ = moved;
  return {};
}

std::size_t Editor::apply(const Key& key, syncline::TextWriter& text, std::size_t at, Size size) {
  using enum Key::Kind;
  const Key::Kind kind = key.kind;
  // One step to undo is a word, a paste, or a run of deletions.
  if (std::exchange(last_key_, kind) != kind || kind == paste || key.text == U" " || key.text == U"\n")
    history_.end_step();
  if (kind != up && kind != down && kind != page_up && kind != page_down) column_.reset();

  if (kind == undo) return history_.undo(text).value_or(at);
  if (kind == redo) return history_.redo(text).value_or(at);
  if (kind == type || kind == paste) {
    history_.splice(text, at, 0, encode(key.text));
    return at + key.text.size();
  }
  const std::size_t to = reach(kind, Layout(text.str(), size.columns), at, size);
  if (kind != backspace && kind != erase) return to;
  const auto [first, last] = std::minmax(at, to);
  history_.splice(text, first, last - first, {});
  return first;
}

std::size_t Editor::reach(Key::Kind kind, const Layout& layout, std::size_t at, Size size) {
  using enum Key::Kind;
  const Cell& cell = layout.cell_of(at);
  if (kind == left || kind == backspace) return at == 0 ? 0 : layout.cell_of(at - 1).begin;
  if (kind == right || kind == erase) return cell.end;
  if (kind == home) return layout.row(cell.row).front().begin;
  if (kind == end) return layout.row(cell.row).back().begin;

  const std::size_t rows = kind == up || kind == down ? 1 : size.rows - 1;
  if (!column_) column_ = cell.column;
  if (kind == up || kind == page_up)
    return layout.cell_at(cell.row - std::min(cell.row, rows), *column_).begin;
  if (kind == down || kind == page_down) return layout.cell_at(cell.row + rows, *column_).begin;
  return at;
}

Result<Scene> Editor::scene(const std::set<std::string>& ids) const {
  Scene now;
  const auto read = keyspace_.read([&](syncline::Reader& reader) {
    const auto text = reader.text("text");
    now.text = text.str();
    now.cursor = text.find(cursor_);
    for (const std::string& id : ids) {
      if (const auto name = reader.map("names").find(id).value_or(Value()).text())
        now.others.push_back({*name, text.find(anchor_in(reader.map("cursors").find(id)))});
    }
  });
  if (!read) return tl::unexpected(read.error());
  return now;
}

}  // namespace pad
