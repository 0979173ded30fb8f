// Stores notes in a keyspace.
//
// The key "notes" has a List, in which each note is a map with a mark, a Text and a set of tags. The mark is
// a short name of four letters.
//
// Notes of earlier builds have keys of their own (earlier_notes.h). They come first. Once the user moves a
// note among them, each gets an element in the list that only names its key.
#pragma once

#include <syncline/net.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace notes {

inline constexpr std::size_t mark_letters = 4;

struct Note {
  std::string id;  // The id of its element in the list, or the key of an earlier note.
  std::string mark;
  std::string text;
  std::vector<std::string> tags;         // Sorted.
  bool is_earlier = false;               // An earlier build wrote it.
  std::vector<std::string> rival_texts;  // The texts of an earlier note that several copies edited at once.
};

// Returns the note as text, such as "rmtk  Buy milk  #shopping".
std::string shown(const Note& note);

class Notebook {
 public:
  // `draw` returns random bits for marks.
  Notebook(syncline::Keyspace keyspace, std::function<std::uint64_t()> draw);

  // Adds a note at the end and returns its mark.
  syncline::Result<std::string> add(const std::string& text);
  // These change the note that has this mark or id. They fail with `invalid_argument` if there is none,
  // or more than one.
  syncline::Result<void> edit(std::string_view mark, const std::string& text);
  syncline::Result<void> tag(std::string_view mark, const std::string& tag);
  syncline::Result<void> untag(std::string_view mark, const std::string& tag);
  // Moves the note to a position, which counts from 0. A position beyond the end means the end.
  syncline::Result<void> move(std::string_view mark, std::size_t to);
  // Deletes the note, even if another copy edits or moves it at the same time. Only an earlier note comes
  // back by such an edit.
  syncline::Result<void> remove(std::string_view mark);

  syncline::Result<Note> read(std::string_view mark) const;
  // Returns all notes, or those with a tag, in the order of the list.
  syncline::Result<std::vector<Note>> list(const std::string& tag = {}) const;

  const syncline::Keyspace& keyspace() const { return keyspace_; }

 private:
  struct Found;
  // Calls `change` in an update, with the note that has this mark or id.
  syncline::Result<void> write(std::string_view mark,
                               const std::function<void(syncline::Update&, const Found&)>& change);

  syncline::Keyspace keyspace_;
  std::function<std::uint64_t()> draw_;
};

}  // namespace notes
