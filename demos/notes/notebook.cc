#include "demos/notes/notebook.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "demos/notes/earlier_notes.h"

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
using Key = syncline::LwwRegister<std::string>;
using Tags = syncline::OrSet<std::string>;

constexpr std::string_view list_key = "notes";

std::string new_mark(std::uint64_t random) {
  constexpr std::string_view letters = "abcdefghjkmnpqrstuvwxyz";  // Not i, l and o, which look like digits.
  std::string mark;
  for (; mark.size() < mark_letters; random /= letters.size()) mark += letters[random % letters.size()];
  return mark;
}

struct Contents {
  std::vector<Note> notes;   // In the order in which they are shown.
  std::size_t unlisted = 0;  // The first so many are earlier notes that have no element in the list.
  // The positions of elements that show nothing, because their earlier note was deleted or is listed already.
  std::vector<std::size_t> hidden;
};

// `source` is a Reader or an Update.
template <class Source>
Contents contents_of(Source& source, const std::vector<std::string>& earlier_keys) {
  Contents contents;
  std::set<std::string> listed;
  const auto list = source.list(list_key);
  for (const syncline::ListItem& item : list.items()) {
    const auto note = list.template at<OrMap>(item.id);
    const auto key = note.template at<Key>("key").value();
    if (!key) {
      contents.notes.push_back({.id = item.id,
                                .mark = note.template at<Mark>("mark").value().value_or(item.id),
                                .text = note.template at<Text>("text").str(),
                                .tags = note.template at<Tags>("tags").elements()});
    } else if (auto named = earlier::note_at(source, *key); named && listed.insert(*key).second) {
      contents.notes.push_back(std::move(*named));
    } else {
      contents.hidden.push_back(contents.notes.size() + contents.hidden.size());
    }
  }
  std::vector<Note> first;
  for (const std::string& key : earlier_keys) {
    if (listed.contains(key)) continue;
    if (auto note = earlier::note_at(source, key)) first.push_back(std::move(*note));
  }
  contents.unlisted = first.size();
  contents.notes.insert(contents.notes.begin(), first.begin(), first.end());
  return contents;
}

// Returns the writer of a note that isn't an earlier one.
auto element_of(Update& update, const Note& note) {
  ListWriter all = update.list(list_key);
  return all.edit<OrMap>(*all.find(note.id));
}

auto tags_of(Update& update, const Note& note) {
  if (note.is_earlier) update.leaves().allow_several_types(note.id);
  return note.is_earlier ? update.at<earlier::Tags>(note.id) : element_of(update, note).at<Tags>("tags");
}

// Returns the position of the only note that has this mark or id.
Result<std::size_t> position_of(const std::vector<Note>& notes, std::string_view mark) {
  const auto matches = [mark](const Note& note) {
    return note.mark == mark || note.id == mark ||
           (note.is_earlier && mark.size() > mark_letters && note.id.ends_with(mark));
  };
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
  for (const auto& text : note.rival_texts) line += "\n      | " + text;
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

struct Notebook::Found {
  const Contents& contents;
  std::size_t at;  // Its position in `contents.notes`.

  const Note& note() const { return contents.notes[at]; }
};

// Finds the note inside the update, because a peer may move it at any other time.
Result<void> Notebook::write(std::string_view mark,
                             const std::function<void(Update&, const Found&)>& change) {
  const auto keys = earlier::keys_in(keyspace_);
  if (!keys) return tl::unexpected(keys.error());
  const auto written = keyspace_.update([&](Update& update) {
    const Contents contents = contents_of(update, *keys);
    const auto at = position_of(contents.notes, mark);
    if (!at) return update.fail(at.error());
    change(update, {contents, *at});
  });
  if (!written) return tl::unexpected(written.error());
  return {};
}

Result<void> Notebook::edit(std::string_view mark, const std::string& text) {
  return write(mark, [&](Update& update, const Found& found) {
    if (found.note().is_earlier) {
      update.leaves().allow_several_types(found.note().id);
      update.at<earlier::Texts>(found.note().id).set(text);
    } else {
      element_of(update, found.note()).at<Text>("text").assign(text);
    }
  });
}

Result<void> Notebook::tag(std::string_view mark, const std::string& tag) {
  return write(mark, [&](Update& update, const Found& found) { tags_of(update, found.note()).insert(tag); });
}

Result<void> Notebook::untag(std::string_view mark, const std::string& tag) {
  return write(mark, [&](Update& update, const Found& found) { tags_of(update, found.note()).erase(tag); });
}

Result<void> Notebook::move(std::string_view mark, std::size_t to) {
  return write(mark, [to](Update& update, const Found& found) {
    const Contents& contents = found.contents;
    const std::size_t target = std::min(to, contents.notes.size() - 1);
    ListWriter all = update.list(list_key);
    for (auto hidden = contents.hidden.rbegin(); hidden != contents.hidden.rend(); ++hidden)
      all.erase(*hidden);
    std::size_t unlisted = contents.unlisted;
    if (std::min(found.at, target) < unlisted) {
      for (std::size_t at = 0; at < unlisted; ++at) {
        auto element = all.insert<OrMap>(at);
        element.at<Mark>("mark").set(contents.notes[at].mark);
        element.at<Key>("key").set(contents.notes[at].id);
      }
      unlisted = 0;
    }
    all.move(found.at - unlisted, target - unlisted);
  });
}

Result<void> Notebook::remove(std::string_view mark) {
  return write(mark, [](Update& update, const Found& found) {
    if (found.note().is_earlier) {
      update.erase(found.note().id);
    } else {
      ListWriter all = update.list(list_key);
      all.erase(*all.find(found.note().id));
    }
  });
}

Result<Note> Notebook::read(std::string_view mark) const {
  const auto notes = list();
  if (!notes) return tl::unexpected(notes.error());
  const auto at = position_of(*notes, mark);
  if (!at) return tl::unexpected(at.error());
  return (*notes)[*at];
}

Result<std::vector<Note>> Notebook::list(const std::string& tag) const {
  const auto keys = earlier::keys_in(keyspace_);
  if (!keys) return tl::unexpected(keys.error());
  std::vector<Note> notes;
  const auto looked =
      keyspace_.read([&](syncline::Reader& reader) { notes = contents_of(reader, *keys).notes; });
  if (!looked) return tl::unexpected(looked.error());
  std::erase_if(notes, [&](const Note& note) {
    return !tag.empty() && !std::binary_search(note.tags.begin(), note.tags.end(), tag);
  });
  return notes;
}

}  // namespace notes
