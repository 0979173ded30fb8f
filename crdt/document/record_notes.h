// Keeps an edit of an erased record out of a new record under the same key.
//
// Members of both records have the same leaves. So an edit *names its record*: beside the marker in the
// root's register, it leaves a note with a hash of that marker's stamp. An erasure removes the notes that it
// has seen. So a note whose marker is gone comes from a concurrent edit, and its writer's members are hidden.
// A nested object gets the same notes in its own register. crdt/document/README.md says when a writer needs
// no note.
//
// A note is the byte 6 and three bytes of the hash. If its writer has edits of a former record, it keeps
// their note, and the new one has a varint next: the counter from which on its writes show. If concurrent
// creations have left several markers, the varint or a 0 is followed by the hashes of the others.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/leaves.h"

namespace syncline::document {

inline constexpr char record_note_mark = 6;

// Returns whether a payload of a register is a note.
SYNCLINE_EXPORT bool is_record_note(std::string_view payload);

// Takes the notes of a register one by one, and tells whether they need a closer look. That spares most
// reads and edits a second lookup.
class NoteGlance {
 public:
  void see(const LiveDotView& note);
  // Returns whether all notes name the marker with this stamp.
  bool all_name(std::uint64_t stamp) const;
  // Returns the newest note. Its counter is 0 if there is none.
  const Dot& newest() const { return newest_; }

 private:
  Dot newest_;
  std::uint64_t stamp_ = 0;
  std::uint32_t name_ = 0;
  bool differ_ = false;
};

// The writes of members that were meant for a former record or nested object.
class SYNCLINE_EXPORT FormerEdits {
 public:
  // Takes an object's register, and the former edits of the objects around it, which the result includes.
  // Returns null if this register hides nothing, as nearly always.
  static std::shared_ptr<const FormerEdits> of(std::span<const LiveDotView> object,
                                               const FormerEdits* outer = nullptr);

  bool contains(const Dot& write) const;
  // Returns the notes of that register that hide them.
  const std::vector<Dot>& notes() const { return notes_; }

  friend bool operator==(const FormerEdits& a, const FormerEdits& b) { return a.ends_ == b.ends_; }

 private:
  std::vector<Dot> ends_;  // For each writer, the first dot that isn't among them.
  std::vector<Dot> notes_;
};

// Writes the notes that the running call needs for these leaves, in each object around them. `root` is the
// leaf of the root's register. With `is_root_safe`, that needs none.
void name_objects(Sink& sink, std::string_view root, std::span<const std::string> written, bool is_root_safe);

}  // namespace syncline::document
