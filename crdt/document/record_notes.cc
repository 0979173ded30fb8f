#include "crdt/document/record_notes.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/document/layout.h"
#include "crdt/document/snapshot.h"

namespace syncline::document {
namespace {

constexpr std::size_t note_head_bytes = 4;

// The stamp names a marker, because its dot changes when unsent work moves. No name is 0.
std::uint32_t name_of_marker(std::uint64_t stamp) {
  constexpr std::uint64_t three_bytes = 0xff'ffff;
  return static_cast<std::uint32_t>((sequence::stir(0, stamp) & three_bytes) | 1U);
}

std::uint32_t name_in(std::string_view note) {
  std::uint32_t name = 0;
  for (std::size_t at = note_head_bytes; --at > 0;) name = name << 8 | static_cast<std::uint8_t>(note[at]);
  return name;
}

std::string note_with(std::uint32_t name) {
  return {record_note_mark, static_cast<char>(name), static_cast<char>(name >> 8),
          static_cast<char>(name >> 16)};
}

bool is_object_marker(const LiveDotView& dot) {
  return dot.bytes.size() == 1 && Form{dot.bytes.front()} == Form::object;
}

bool names_present_record(const LiveDotView& note, std::span<const LiveDotView> root) {
  return std::ranges::any_of(root, [&](const LiveDotView& dot) {
    return is_object_marker(dot) && name_in(note.bytes) == name_of_marker(dot.stamp);
  });
}

// Returns the counter from which on the note's writer has edited the record that it names, or 0.
std::uint64_t first_counter_in(const LiveDotView& note) {
  return ByteReader(note.bytes.substr(note_head_bytes)).varint().value_or(0);
}

// Each instance of a service is a new writer. So only the newest notes of others stay.
void drop_oldest(std::vector<const LiveDotView*>& notes) {
  constexpr std::size_t notes_max = 4;
  std::ranges::sort(notes, std::greater<>(), &LiveDotView::stamp);
  notes.resize(std::min(notes.size(), notes_max));
}

}  // namespace

bool is_record_note(std::string_view payload) {
  return payload.size() >= note_head_bytes && payload.size() <= note_head_bytes + varint_bytes_max &&
         payload.front() == record_note_mark;
}

void NoteGlance::see(const LiveDotView& note) {
  if (!is_record_note(note.bytes)) return;
  const std::uint32_t name = name_in(note.bytes);
  differ_ = differ_ || (newest_.counter != 0 && name != name_);
  name_ = name;
  if (note.stamp >= stamp_) newest_ = note.dot, stamp_ = note.stamp;
}

bool NoteGlance::all_name(std::uint64_t stamp) const {
  return newest_.counter == 0 || (!differ_ && name_ == name_of_marker(stamp));
}

std::shared_ptr<const FormerEdits> FormerEdits::of(std::span<const LiveDotView> root) {
  std::shared_ptr<FormerEdits> found;
  for (const LiveDotView& note : root) {  // The dots of each writer ascend.
    if (!is_record_note(note.bytes)) continue;
    const bool is_former = !names_present_record(note, root);
    const bool follows_former = found && found->ends_.back().actor == note.dot.actor;
    if (!is_former && follows_former) found->ends_.back().counter = first_counter_in(note);
    if (!is_former) continue;
    if (!found) found = std::make_shared<FormerEdits>();
    if (follows_former) found->ends_.pop_back();
    found->ends_.push_back({note.dot.actor, pending_counter});
    found->notes_.push_back(note.dot);
  }
  return found;
}

bool FormerEdits::contains(const Dot& write) const {
  return std::ranges::any_of(
      ends_, [&](const Dot& end) { return end.actor == write.actor && write.counter < end.counter; });
}

void name_record(Sink& sink, std::string_view root) {
  Snapshot copy;
  sink.scan(root, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (leaf == root) copy.add(leaf, live);
    return false;
  });
  const std::span<const LiveDotView> live =
      copy.leaves().empty() ? std::span<const LiveDotView>() : copy.leaves()[0].live;
  Held held;
  const LiveDotView* const marker = winner_of(live, held);
  const bool is_erased = held.form != Form::object;
  if (is_erased && (marker != nullptr || !sink.has_dropped_edit())) return;

  std::vector<Dot> kept;
  std::vector<const LiveDotView*> of_others;
  const LiveDotView* own = nullptr;
  bool has_former = false;
  for (const LiveDotView& dot : live) {
    if (sink.has_written(dot.dot)) return;
    const bool is_note = is_record_note(dot.bytes);
    const bool is_own = is_note && dot.dot.actor == sink.self();
    if (!is_note || !names_present_record(dot, live)) {
      if (is_own && is_erased) continue;
      kept.push_back(dot.dot);
      if (is_own) has_former = true, own = nullptr;
    } else if (is_own) {
      own = &dot;
    } else {
      first_counter_in(dot) == 0 ? of_others.push_back(&dot) : kept.push_back(dot.dot);
    }
  }
  if (!has_former || own != nullptr) {
    // No peer can erase a marker or a note that it has never got.
    const bool is_safe =
        !is_erased && (!sink.is_offline() || sink.is_unsent((own != nullptr ? own : marker)->dot));
    if (is_safe || !sink.takes_record_note(root)) return;
  }
  drop_oldest(of_others);
  for (const LiveDotView* const note : of_others) kept.push_back(note->dot);
  std::string note = note_with(is_erased ? 0 : name_of_marker(marker->stamp));
  if (has_former) put_varint(note, own != nullptr ? first_counter_in(*own) : sink.call_counter());
  sink.put_beside(root, sink.hlc(), note, kept);
}

}  // namespace syncline::document
