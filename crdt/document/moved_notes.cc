#include "crdt/document/moved_notes.h"

#include <algorithm>
#include <utility>

#include "crdt/document/layout.h"
#include "crdt/document/note_payload.h"

namespace syncline::document {

bool is_record_note_at(std::string_view leaf, std::string_view payload) {
  const auto owner = is_record_note(payload) ? object_leaf(leaf) : std::nullopt;
  return owner && owner->type == Type::document;
}

const LiveDotView* MovedNotes::Object::last_note_of(const ActorId& writer) const {
  const LiveDotView* last = nullptr;
  for (const LiveDotView& dot : live)
    if (dot.dot.actor == writer && is_record_note(dot.bytes)) last = &dot;
  return last;
}

MovedNotes::Object& MovedNotes::object_at(std::string_view leaf) {
  const auto [at, is_new] = objects_.try_emplace(leaf);
  if (is_new) at->second.former_edits = FormerEdits::of(at->second.live = read_(leaf));
  return at->second;
}

bool MovedNotes::see(std::string_view leaf, const Dot& dot) {
  const auto root = enclosing_document(leaf);
  if (!root) return false;
  std::vector<std::string_view> around;  // The objects whose notes concern the leaf.
  std::size_t at = root->place.size();
  for (bool is_named = false; const auto step = PathStep::at(leaf, at);) {
    if (step->is_member()) is_named ? around.push_back(leaf.substr(0, at)) : around.clear();
    is_named = step->is_member();
    at = step->end;
  }
  bool is_hidden = false;
  for (const std::string_view path : around) {
    Object& object = object_at(path);
    if (object.former_edits == nullptr || !object.former_edits->contains(dot)) {
      object.writers.try_emplace(dot.actor, object.last_note_of(dot.actor));
      continue;
    }
    is_hidden = true;
    const Dot& note = *std::ranges::find(object.former_edits->notes(), dot.actor, &Dot::actor);
    object.former_note = *std::ranges::find(object.live, note, &LiveDotView::dot);
  }
  return is_hidden;
}

bool MovedNotes::take_note(std::string_view leaf, const LiveDotView& note) {
  if (!is_record_note_at(leaf, note.bytes)) return false;
  Object& object = object_at(leaf);
  if (names_present_record(note, object.live)) {
    object.writers.try_emplace(note.dot.actor, object.last_note_of(note.dot.actor));
  } else {
    object.former_note = note;
  }
  return true;
}

std::vector<MovedNotes::Write> MovedNotes::writes(std::uint64_t first_shown) const {
  std::vector<Write> all;
  for (const auto& entry : objects_) {
    const Object& object = entry.second;
    std::optional<std::uint64_t> stamp;
    if (const auto& former = object.former_note) {
      all.push_back({entry.first, {former->stamp, std::string(former->bytes)}});
      stamp = former->stamp;
    }
    for (const auto& [writer, note] : object.writers)
      if (note != nullptr) stamp = std::max(stamp.value_or(0), note->stamp);
    // The edits of a writer without a note show while any marker lives.
    std::vector<const LiveDotView*> markers = markers_in(object.live);
    std::erase_if(markers, [&object](const LiveDotView* marker) {
      return std::ranges::all_of(object.writers, [marker](const auto& writer) {
        return writer.second != nullptr && !names_marker(*writer.second, *marker);
      });
    });
    if (stamp && !markers.empty())
      all.push_back({entry.first, {*stamp, note_for(markers, object.former_note ? first_shown : 0)}});
  }
  return all;
}

}  // namespace syncline::document
