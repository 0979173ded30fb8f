// Reads notes in the format of earlier builds, which had no lists and no texts.
//
// Such a note is a key "note/<time><mark>" with two objects: a register that keeps concurrent texts side by
// side, and a set of tags. The notebook reads and changes it where it is. It never copies the note into the
// list, because two offline copies would each do so, and the note would then exist twice.
#pragma once

#include <syncline/store.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "demos/notes/notebook.h"

namespace notes::earlier {

using Texts = syncline::MvRegister<std::string>;
using Tags = syncline::OrSet<std::string>;

// Returns the keys of all such notes, the oldest first.
inline syncline::Result<std::vector<std::string>> keys_in(const syncline::Keyspace& keyspace) {
  std::vector<std::string> keys;
  const auto scanned = keyspace.for_each_key("note/", [&](std::string_view key, syncline::Type) {
    if (keys.empty() || keys.back() != key) keys.emplace_back(key);
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  return keys;
}

// Returns the note under a key, or nothing if it was deleted. `source` is a Reader or an Update.
template <class Source>
std::optional<Note> note_at(Source& source, const std::string& key) {
  const std::vector<std::string> texts = source.template at<Texts>(key).values();
  Note note{.id = key,
            .mark = key.substr(key.size() - std::min(key.size(), mark_letters)),
            .tags = source.template at<Tags>(key).elements(),
            .is_earlier = true};
  if (texts.empty() && note.tags.empty()) return std::nullopt;
  if (texts.empty()) {
    note.text = "(its text was deleted)";
  } else if (texts.size() == 1) {
    note.text = texts.front();
  } else {
    note.text = "edited in " + std::to_string(texts.size()) + " places at once; edit it to settle";
    note.rival_texts = texts;
  }
  return note;
}

}  // namespace notes::earlier
