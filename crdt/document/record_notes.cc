#include "crdt/document/record_notes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/document/layout.h"
#include "crdt/document/note_payload.h"
#include "crdt/document/snapshot.h"

namespace syncline::document {
namespace {

constexpr std::size_t name_bytes = 3;
constexpr std::size_t names_max = 32;
constexpr std::size_t note_head_bytes = 1 + name_bytes;

// The stamp names a marker, because its dot changes when unsent work moves. No name is 0.
std::uint32_t name_of_marker(std::uint64_t stamp) {
  constexpr std::uint64_t three_bytes = 0xff'ffff;
  return static_cast<std::uint32_t>((sequence::stir(0, stamp) & three_bytes) | 1U);
}

std::uint32_t name_at(std::string_view bytes) {
  std::uint32_t name = 0;
  for (std::size_t at = name_bytes; at-- > 0;) name = name << 8 | static_cast<std::uint8_t>(bytes[at]);
  return name;
}

// Returns the counter from which on the note's writer has edited the object that it names, or 0.
std::uint64_t first_counter_in(const LiveDotView& note) {
  return ByteReader(note.bytes.substr(note_head_bytes)).varint().value_or(0);
}

bool is_object_marker(const LiveDotView& dot) {
  return dot.bytes.size() == 1 && Form{dot.bytes.front()} == Form::object;
}

// Each instance of a service is a new writer. So only the notes of the newest others stay.
void keep_newest(std::vector<const LiveDotView*> notes, std::vector<Dot>& kept) {
  constexpr std::size_t writers_max = 4;
  std::ranges::sort(notes, std::greater<>(), &LiveDotView::stamp);
  std::vector<ActorId> writers;
  for (const LiveDotView* const note : notes) {
    const bool is_known = std::ranges::find(writers, note->dot.actor) != writers.end();
    if (!is_known && writers.size() == writers_max) continue;
    if (!is_known) writers.push_back(note->dot.actor);
    kept.push_back(note->dot);
  }
}

// Returns false if the objects inside need no notes, because this one is new or erased.
bool name_object(Sink& sink, std::string_view object) {
  Snapshot copy;
  sink.scan(object, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (leaf == object) copy.add(leaf, live);
    return false;
  });
  const std::span<const LiveDotView> live =
      copy.leaves().empty() ? std::span<const LiveDotView>() : copy.leaves()[0].live;
  // The winner doesn't tell whether the object shows, because notes further out may hide it.
  const std::vector<const LiveDotView*> markers = markers_in(live);
  const bool is_erased = markers.empty();
  if (is_erased && !sink.has_dropped_edit()) return false;

  std::vector<Dot> kept;
  std::vector<const LiveDotView*> of_others;
  const LiveDotView* own = nullptr;
  // If the new note moves to a fresh actor, this one still speaks for the writes that stay. It is the last
  // that was sent. A tab only knows what its keeper has, so after a former note, it is the first.
  const LiveDotView* staying = nullptr;
  bool has_former = false;
  for (const LiveDotView& dot : live) {
    const bool is_note = is_record_note(dot.bytes);
    if (sink.has_written(dot.dot)) return is_note && !is_erased;
    const bool is_own = is_note && dot.dot.actor == sink.self();
    if (!is_note || !names_present_record(dot, live)) {
      if (is_own && is_erased) continue;
      kept.push_back(dot.dot);
      if (is_own) has_former = true, own = staying = nullptr;
    } else if (is_own) {
      own = &dot;
      if (staying == nullptr || (!has_former && !sink.is_unsent(dot.dot))) staying = &dot;
    } else {
      first_counter_in(dot) == 0 ? of_others.push_back(&dot) : kept.push_back(dot.dot);
    }
  }
  const auto is_unsent = [&sink](const LiveDotView* each) { return sink.is_unsent(each->dot); };
  const auto names_all = [&markers](const LiveDotView* note) {
    return std::ranges::all_of(markers, [note](const auto* each) { return names_marker(*note, *each); });
  };
  if (own != nullptr ? names_all(own) : !has_former) {
    // No peer can erase a marker or a note that it has never got. Beside a former note, each change needs its
    // own, because the others may be set aside.
    const bool is_safe =
        !is_erased && !has_former &&
        (!sink.is_offline() || (own != nullptr ? is_unsent(own) : std::ranges::all_of(markers, is_unsent)));
    if (is_safe || !sink.takes_record_note(object)) return !is_erased;
  }
  keep_newest(std::move(of_others), kept);
  if (staying != nullptr && (has_former || names_all(staying))) kept.push_back(staying->dot);
  const std::uint64_t first_counter = !has_former      ? 0
                                      : own != nullptr ? first_counter_in(*own)
                                                       : sink.call_counter();
  sink.put_beside(object, sink.hlc(), note_for(markers, first_counter), kept);
  return !is_erased;
}

}  // namespace

bool names_marker(const LiveDotView& note, const LiveDotView& marker) {
  const std::uint32_t name = name_of_marker(marker.stamp);
  if (name_at(note.bytes.substr(1)) == name) return true;
  ByteReader in(note.bytes.substr(note_head_bytes));
  if (!in.varint()) return false;
  while (const auto further = in.take(name_bytes))
    if (name_at(*further) == name) return true;
  return false;
}

bool names_present_record(const LiveDotView& note, std::span<const LiveDotView> object) {
  return std::ranges::any_of(
      object, [&](const LiveDotView& dot) { return is_object_marker(dot) && names_marker(note, dot); });
}

std::vector<const LiveDotView*> markers_in(std::span<const LiveDotView> object) {
  std::vector<const LiveDotView*> markers;
  for (const LiveDotView& dot : object)
    if (is_object_marker(dot) && markers.size() < names_max) markers.push_back(&dot);
  return markers;
}

std::string note_for(std::span<const LiveDotView* const> markers, std::uint64_t first_counter) {
  std::string note(1, record_note_mark);
  const auto append = [&note](std::uint32_t name) {
    note.append({static_cast<char>(name), static_cast<char>(name >> 8), static_cast<char>(name >> 16)});
  };
  append(markers.empty() ? 0 : name_of_marker(markers.front()->stamp));
  if (first_counter != 0 || markers.size() > 1) put_varint(note, first_counter);
  for (std::size_t at = 1; at < markers.size(); ++at) append(name_of_marker(markers[at]->stamp));
  return note;
}

bool is_record_note(std::string_view payload) {
  return payload.size() >= note_head_bytes &&
         payload.size() <= 1 + names_max * name_bytes + varint_bytes_max &&
         payload.front() == record_note_mark;
}

void NoteGlance::see(const LiveDotView& note) {
  if (!is_record_note(note.bytes)) return;
  const std::uint32_t name = name_at(note.bytes.substr(1));
  differ_ = differ_ || (newest_.counter != 0 && name != name_);
  name_ = name;
  if (note.stamp >= stamp_) newest_ = note.dot, stamp_ = note.stamp;
}

bool NoteGlance::all_name(std::uint64_t stamp) const {
  return newest_.counter == 0 || (!differ_ && name_ == name_of_marker(stamp));
}

std::shared_ptr<const FormerEdits> FormerEdits::of(std::span<const LiveDotView> object,
                                                   const FormerEdits* outer) {
  std::shared_ptr<FormerEdits> found;
  for (const LiveDotView& note : object) {  // The dots of each writer ascend.
    if (!is_record_note(note.bytes)) continue;
    const bool is_former = !names_present_record(note, object);
    const bool follows_former = found && found->ends_.back().actor == note.dot.actor;
    if (!is_former && follows_former) found->ends_.back().counter = first_counter_in(note);
    if (!is_former) continue;
    if (!found) found = std::make_shared<FormerEdits>();
    if (follows_former) found->ends_.pop_back();
    found->ends_.push_back({note.dot.actor, pending_counter});
    found->notes_.push_back(note.dot);
  }
  if (found && outer != nullptr)
    found->ends_.insert(found->ends_.end(), outer->ends_.begin(), outer->ends_.end());
  return found;
}

bool FormerEdits::contains(const Dot& write) const {
  return std::ranges::any_of(
      ends_, [&](const Dot& end) { return end.actor == write.actor && write.counter < end.counter; });
}

void name_objects(Sink& sink, std::string_view root, std::span<const std::string> written,
                  bool is_root_safe) {
  std::map<std::string_view, bool> named;  // With the results of name_object().
  if (is_root_safe) named.emplace(root, true);
  for (const std::string_view leaf : written) {
    bool is_named = true;  // Elements and contents have ids instead.
    for (std::size_t at = root.size(); const auto step = PathStep::at(leaf, at);) {
      const std::string_view path = leaf.substr(0, std::exchange(at, step->end));
      if (std::exchange(is_named, step->is_member()) && step->is_member()) {
        const auto [object, is_new] = named.try_emplace(path);
        if (is_new) object->second = name_object(sink, path);
        if (!object->second) break;
      }
    }
  }
}

}  // namespace syncline::document
