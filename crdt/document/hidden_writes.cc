#include "crdt/document/hidden_writes.h"

#include <string>

#include "crdt/document/alignment.h"
#include "crdt/document/creating.h"
#include "crdt/document/fresh_list.h"
#include "crdt/document/positions.h"
#include "crdt/document/rendering.h"
#include "crdt/document/spelling.h"
#include "crdt/sequence/text_logic.h"

namespace syncline::document {
namespace {

// A write would erase an expired record, although another hub may have renewed it.
bool takes_hidden_writes(const Sink& sink, const Spot& spot) {
  return sink.has_concurrent_writes() && !sink.hides(spot.path());
}

bool has_room_for_content(const Sink& sink, const Spot& spot) {
  return takes_hidden_writes(sink, spot) && spot.depth() + 2 <= place_depth_max;
}

}  // namespace

// A base with exact integers may have rounded ones, too. That is no change of a peer.
bool is_as_seen(const Sink& sink, const JsonNode& base, const JsonNode& current) {
  return base.text() == current.text() ||
         Respelled(sink, {&current, &base, &base}, Integers::maybe_rounded).revision().base->text() ==
             current.text();
}

void remove_seen(Sink& sink, const Spot& spot, const JsonNode& base, const JsonNode& current) {
  if (!sink.has_concurrent_writes() || is_as_seen(sink, base, current)) return erase_spot(sink, spot);
  if (spot.is_one_value() || base.kind() != current.kind()) return;
  remove_seen_below(sink, spot, base, current);
  sink.remove(spot.path());
}

// A text or a counter that a peer has edited stays whole.
void remove_seen_below(Sink& sink, const Spot& spot, const JsonNode& base, const JsonNode& current) {
  if (base.kind() != current.kind()) return;
  if (spot.form() == Form::object) {
    for (const JsonNode& member : base.children())
      if (const JsonNode* const now = current.member(member.name()))
        remove_seen(sink, spot.member(sink, member.name()), member, *now);
  } else if (spot.form() == Form::array) {
    const Alignment theirs = align(sink, base.children(), current.children(), base.name());
    for (std::size_t at = current.children().size(); at-- > 0 && !sink.failed();)
      if (theirs.olds[at] && !theirs.replaces[at])
        remove_seen_element(sink, spot, at, base.children()[*theirs.olds[at]], current.children()[at]);
  }
}

void remove_seen_element(Sink& sink, const Spot& array, std::size_t position, const JsonNode& base,
                         const JsonNode& current) {
  if (!sink.has_concurrent_writes() || is_as_seen(sink, base, current) ||
      position >= array.elements(sink).size())
    return erase_element(sink, array, position);
  const Spot element = array.element(sink, position);
  hide_element(sink, array, position);
  remove_seen(sink, element, base, current);
}

void write_hidden(Sink& sink, const Spot& gone, const JsonNode& base, const JsonNode& wanted) {
  sink.note_dropped_edit();
  if (!takes_hidden_writes(sink, gone)) return;
  if (wanted.is_array()) {
    const Alignment mine = align(sink, base.children(), wanted.children(), wanted.name());
    for (std::size_t at = 0; at < wanted.children().size() && !sink.failed(); ++at) {
      const JsonNode& element = wanted.children()[at];
      const JsonNode* const was = mine.olds[at] ? &base.children()[*mine.olds[at]] : nullptr;
      if (was == nullptr || was->text() != element.text())
        write_hidden_element(sink, gone, was != nullptr ? *was : element, element);
    }
    return;
  }
  if (!members_fit(wanted, gone.path().size(), gone.depth())) return;
  for (const JsonNode& member : wanted.children()) {
    const JsonNode* const was = base.member(member.name());
    if (sink.failed() || (was != nullptr && was->text() == member.text())) continue;
    const Spot spot = gone.member(sink, member.name());
    if (was != nullptr && member.levels() > 0 && !member.is_whole() && was->kind() == member.kind()) {
      write_hidden(sink, spot, *was, member);
    } else if (render(sink, spot) != member.text()) {
      spot.form() == Form::absent && !spot.has_losers() ? overwrite(sink, spot, member)
                                                        : overwrite_unseen(sink, spot, member, {}, false);
    }
  }
}

// The id comes from the old value, so a later save with the same base takes the place of this one.
void write_hidden_element(Sink& sink, const Spot& array, const JsonNode& base, const JsonNode& wanted) {
  sink.note_dropped_edit();
  if (!has_room_for_content(sink, array)) return;
  const sequence::ElementId id = sequence::stir(mixed(0, sink.self().view()), mixed(0, base.text()));
  const Spot element = array.with_erased_content().element(sink, position_for(id, Form::value, "null"));
  if (element.write().counter == 0 || render(sink, element) != wanted.text())
    overwrite_whole(sink, element, wanted);
}

void write_hidden_lines(Sink& sink, const Spot& text, std::string_view lines) {
  sink.note_dropped_edit();
  const std::string content = text.with_erased_content().content();
  const sequence::Index& hidden = sink.index(leaf_prefix(Place::at(content), Type::text));
  if (hidden.text().find(lines) == std::string::npos)
    sequence::text_splice(sink, Place::at(content), hidden.size(), 0, lines);
}

}  // namespace syncline::document
