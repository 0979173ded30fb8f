// Writes the notes of records again when unsent work moves to a fresh actor (crdt/document/record_notes.h).
//
// A note speaks for all writes of its actor, up to a counter. The work of several tabs gets one actor and
// new counters, so copies of their notes would hide the wrong writes. Instead, the hidden writes get the
// first counters, and each object gets at most two notes: one that hides those, and one for the others.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/record_notes.h"

namespace syncline::document {

// Like is_record_note(), for a leaf that may be no register of a document.
SYNCLINE_EXPORT bool is_record_note_at(std::string_view leaf, std::string_view payload);

class SYNCLINE_EXPORT MovedNotes {
 public:
  struct Write {
    std::string_view leaf;
    Payload payload;
  };
  // Returns the live dots of a register, with the work under its old dots, in dot order. Their bytes must
  // outlive this object.
  using Read = std::function<std::vector<LiveDotView>(std::string_view leaf)>;

  explicit MovedNotes(Read read) : read_(std::move(read)) {}

  // Takes a dot that moves, and borrows `leaf`. Returns whether a note hides it.
  bool see(std::string_view leaf, const Dot& dot);
  // Returns whether a moving dot is a note, which writes() then replaces. Borrows both arguments.
  bool take_note(std::string_view leaf, const LiveDotView& note);
  // Returns the notes of the fresh actor, whose writes that show begin at this counter.
  std::vector<Write> writes(std::uint64_t first_shown) const;

 private:
  struct Object {
    std::vector<LiveDotView> live;
    std::shared_ptr<const FormerEdits> former_edits;
    std::optional<LiveDotView> former_note;  // One of those that hide a moving dot, or move themselves.
    // The writers of the other dots, each with its last note.
    std::map<ActorId, const LiveDotView*> writers;

    const LiveDotView* last_note_of(const ActorId& writer) const;
  };

  Object& object_at(std::string_view leaf);

  Read read_;
  std::map<std::string_view, Object> objects_;
};

}  // namespace syncline::document
