#include "demos/notes/notebook.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace notes {
namespace {

using syncline::Errc;
using syncline::failure;
using syncline::ListWriter;
using syncline::OrMap;
using syncline::Result;
using syncline::Text;
using syncline::Update;
using Mark = syncline::LwwRegister<std::string>;
using Tags = syncline::OrSet<std::string>;

constexpr std::string_view list_key = "notes";
constexpr std::size_t mark_letters = 4;

std::string new_mark(std::uint64_t random) {
  constexpr std::string_view letters = "abcdefghjkmnpqrstuvwxyz";  // Not i, l and o, which look like digits.
  std::string mark;
  for (; mark.size() < mark_letters; random /= letters.size()) mark += letters[random % letters.size()];
  return mark;
}

template <class View>
std::vector<Note> notes_in(const View& list) {
  std::vector<Note> notes;
  for (const syncline::ListItem& item : list.items()) {
    const auto note = list.template at<OrMap>(item.id);
    notes.push_back({.id = item.id,
                     .mark = note.template at<Mark>("mark").value().value_or(item.id),
                     .text = note.template at<Text>("text").str(),
                     .tags = note.template at<Tags>("tags").elements()});
  }
  return notes;
}

// Returns the position of the only note that has this mark or id.
Result<std::size_t> position_of(const std::vector<Note>& notes, std::string_view mark) {
  const auto matches = [mark](const Note& note) { return note.mark == mark || note.id == mark; };
  const auto found = std::find_if(notes.begin(), notes.end(), matches);
  if (found == notes.end())
    return failure(Errc::invalid_argument, fmt::format("there is no note {}; list shows all notes", mark));
  if (const auto second = std::find_if(found + 1, notes.end(), matches); second != notes.end()) {
    return failure(Errc::invalid_argument,
                   fmt::format("two notes are called {}: use {} or {}", mark, found->id, second->id));
  }
  return static_cast<std::size_t>(found - notes.begin());
}

}  // namespace

std::string shown(const Note& note) {
  std::string line = fmt::format("{}  {}", note.mark, note.text);
  for (const auto& tag : note.tags) line += "  #" + tag;
  return line;
}

Notebook::Notebook(syncline::Keyspace keyspace, std::function<std::uint64_t()> draw)
    : keyspace_(std::move(keyspace)), draw_(std::move(draw)) {}

Result<std::string> Notebook::add(const std::string& text) {
  std::string mark = new_mark(draw_());
  const auto written = keyspace_.update([&](Update& update) {
    ListWriter all = update.list(list_key);
    auto note = all.insert<OrMap>(all.size());
    note.at<Mark>("mark").set(mark);
    note.at<Text>("text").insert(0, text);
  });
  if (!written) return tl::unexpected(written.error());
  return mark;
}

// Finds the note inside the update, because a peer may move it at any other time.
Result<void> Notebook::write(std::string_view mark,
                             const std::function<void(ListWriter&, std::size_t)>& change) {
  const auto written = keyspace_.update([&](Update& update) {
    ListWriter all = update.list(list_key);
    const auto at = position_of(notes_in(all), mark);
    if (!at) return update.fail(at.error());
    change(all, *at);
  });
  if (!written) return tl::unexpected(written.error());
  return {};
}

Result<void> Notebook::edit(std::string_view mark, const std::string& text) {
  return write(mark,
               [&](ListWriter& all, std::size_t at) { all.edit<OrMap>(at).at<Text>("text").assign(text); });
}

Result<void> Notebook::tag(std::string_view mark, const std::string& tag) {
  return write(mark,
               [&](ListWriter& all, std::size_t at) { all.edit<OrMap>(at).at<Tags>("tags").insert(tag); });
}

Result<void> Notebook::untag(std::string_view mark, const std::string& tag) {
  return write(mark,
               [&](ListWriter& all, std::size_t at) { all.edit<OrMap>(at).at<Tags>("tags").erase(tag); });
}

Result<void> Notebook::move(std::string_view mark, std::size_t to) {
  return write(mark, [to](ListWriter& all, std::size_t at) { all.move(at, std::min(to, all.size() - 1)); });
}

Result<void> Notebook::remove(std::string_view mark) {
  return write(mark, [](ListWriter& all, std::size_t at) { all.erase(at); });
}

Result<Note> Notebook::read(std::string_view mark) const {
  const auto notes = list();
  if (!notes) return tl::unexpected(notes.error());
  const auto at = position_of(*notes, mark);
  if (!at) return tl::unexpected(at.error());
  return (*notes)[*at];
}

Result<std::vector<Note>> Notebook::list(const std::string& tag) const {
  std::vector<Note> notes;
  const auto looked =
      keyspace_.read([&](syncline::Reader& reader) { notes = notes_in(reader.list(list_key)); });
  if (!looked) return tl::unexpected(looked.error());
  std::erase_if(notes, [&](const Note& note) {
    return !tag.empty() && !std::binary_search(note.tags.begin(), note.tags.end(), tag);
  });
  return notes;
}

}  // namespace notes
