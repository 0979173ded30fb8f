#include "crdt/document/conflicts.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "crdt/counter_logic.h"
#include "crdt/document/creating.h"
#include "crdt/document/fresh_list.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/line_notes.h"
#include "crdt/document/rendering.h"

namespace syncline::document {
namespace {

using Kind = Conflict::Kind;
using Leaves = Snapshot::Leaves;
using sequence::ElementDot;

std::string json_string(std::string_view text) {
  std::string json;
  append_string(json, text);
  return json;
}

std::string pointer_below(std::string pointer, std::string_view step) {
  append_step(pointer, step);
  return pointer;
}

// A place during the walk.
struct Visited {
  std::string_view path;
  std::string pointer;
  bool is_shown = true;                 // Readers see the place above it.
  const FormerEdits* former = nullptr;  // As in Spot.
  Held otherwise{};                     // What it holds without a register.
};

// Takes the leaves of the next member or content from those below a place. An element that began as an array
// has its list without a step of content, so that has an empty name.
std::pair<PathStep, Leaves> take_step(Leaves& below, std::string_view path) {
  const std::string_view first = below.front().key;
  PathStep step = PathStep::at(first, path.size()).value_or(PathStep{{}, {}, first.size()});
  if (step.type == Type::list) step = {Type::list, {}, path.size() + 1};
  return {step, Snapshot::take(below, first.substr(0, step.end))};
}

bool owns(Held marker, const PathStep& step) {
  if (marker.form == Form::object) return step.is_member();
  if (marker.form == Form::value || marker.form == Form::absent || step.is_member()) return false;
  return step.type == Type::list ? marker.bytes.empty()
                                 : step.type == Type::document && step.name.substr(1) == marker.bytes;
}

class ConflictWalk {
 public:
  explicit ConflictWalk(Source& source) : source_(source) {}

  std::vector<Conflict> take() && { return std::move(found_); }

  void visit(const Visited& place, Leaves leaves) {
    const bool has_register = !leaves.empty() && leaves.front().key.size() == place.path.size();
    const std::span<const LiveDotView> live =
        has_register ? leaves.front().live : std::span<const LiveDotView>();
    const Leaves below = leaves.subspan(has_register ? 1 : 0);
    Held shown = place.otherwise;
    const LiveDotView* const winner = place.is_shown ? winner_of(live, shown, place.former) : nullptr;
    const auto noted = FormerEdits::of(live, place.former);
    const FormerEdits* const former_members = noted ? noted.get() : place.former;
    std::vector<std::pair<Held, std::size_t>> markers;  // That don't show, with their places in `found_`.
    for (const LiveDotView& dot : live) {
      const Held held = Held::from(dot.bytes);
      if (&dot == winner || held.form == Form::absent) continue;
      add_register(place, dot, winner, below, former_members);
      markers.emplace_back(held, found_.size() - 1);
    }
    const std::size_t first_below = found_.size();
    for (Leaves rest = below; !rest.empty();) {
      const auto [step, its] = take_step(rest, place.path);
      const auto owner =
          std::ranges::find_if(markers, [&step = step](const auto& each) { return owns(each.first, step); });
      if (!owns(shown, step) && owner != markers.end()) {
        add_leaves(found_[owner->second], its);
        if (!found_[owner->second].write.json.empty()) add_losers_inside(place, step, its);
      } else if (const auto name = step.member_name()) {
        visit({its.front().key.substr(0, step.end), pointer_below(place.pointer, *name), owns(shown, step),
               former_members},
              its);
      } else if (step.type == Type::list || (step.type == Type::document && !step.is_member())) {
        const std::string content(
            its.front().key.substr(0, step.type == Type::list ? place.path.size() : step.end));
        owns(shown, step) ? visit_content(place, shown.form, content, its)
                          : visit_hidden_content(place, content, its);
      }
    }
    if (noted &&
        std::ranges::count(std::span(found_).subspan(first_below), Kind::former, &Conflict::kind) == 0)
      for (const Dot& note : noted->notes()) add(Kind::idle_note, place.pointer, {}, note).leaf = place.path;
    // A loser that reads like the winner may be a branch of its counter, so it must stay.
    for (const auto& [held, at] : markers)
      if (found_[at].kind == Kind::lost && found_[at].write.json.empty())
        found_[at].leaf.clear(), found_[at].leaves.clear();
  }

 private:
  Conflict& add(Kind kind, std::string pointer, std::string json, const Dot& dot, std::uint64_t stamp = 0) {
    return found_.emplace_back(
        Conflict{kind, {std::move(pointer), std::move(json), dot.actor, time_of(stamp)}, dot, {}, {}});
  }
  static void add_leaves(Conflict& conflict, Leaves leaves) {
    for (const Snapshot::Leaf& leaf : leaves) conflict.leaves.emplace_back(leaf.key);
  }

  // A write with the same result as the winner has lost nothing, and neither has a default.
  void add_register(const Visited& place, const LiveDotView& dot, const LiveDotView* winner, Leaves below,
                    const FormerEdits* former_members) {
    const Held held = Held::from(dot.bytes);
    std::string json;
    if (winner == nullptr || dot.bytes != winner->bytes) json = render_held(source_, place.path, below, held);
    const bool has_yielded = !json.empty() && is_default(dot, winner, json, below);
    const bool is_idle =
        json.empty() || has_yielded ||
        (winner != nullptr &&
         json == render_held(source_, place.path, below, Held::from(winner->bytes), former_members));
    // Nobody misses a default that has yielded, so it can go like a hidden edit. An empty one has no data.
    const bool may_count =
        place.is_shown &&
        (!has_yielded || (held.form != Form::value && held.bytes.starts_with(derived_id_mark)));
    const bool is_former = place.former != nullptr && place.former->contains(dot.dot);
    add(is_former   ? Kind::former
        : may_count ? Kind::lost
                    : Kind::hidden,
        place.pointer, is_idle ? std::string() : std::move(json), dot.dot, dot.stamp)
        .leaf = place.path;
    if (held.form == Form::object) name_last_editor(found_.back().write, place.path, dot.stamp, below);
  }

  // The JSON of a lost object has only the winner of each member.
  void add_losers_inside(const Visited& object, const PathStep& step, Leaves leaves) {
    const auto name = step.member_name();
    if (!name) return;
    ConflictWalk inside(source_);
    inside.visit({leaves.front().key.substr(0, step.end), pointer_below(object.pointer, *name)}, leaves);
    for (Conflict& each : inside.found_)
      if (each.kind == Kind::lost && !each.write.json.empty()) found_.push_back(std::move(each));
  }

  // A lost object has the value that its last editor gave it, who needn't be its creator.
  static void name_last_editor(DocumentConflict& write, std::string_view path, std::uint64_t stamp,
                               Leaves below) {
    for (const Snapshot::Leaf& leaf : below) {
      const auto step = PathStep::at(leaf.key, path.size());
      if (!step || !step->is_member() || !sequence::object_of_page(leaf.key).empty()) continue;
      for (const LiveDotView& live : leaf.live)
        if (live.stamp > stamp)
          stamp = live.stamp, write.writer = live.dot.actor, write.time = time_of(stamp);
    }
  }

  // Of two different defaults, one is a conflict.
  static bool is_default(const LiveDotView& dot, const LiveDotView* winner, std::string_view json,
                         Leaves below) {
    if (dot.stamp != weakest_stamp) return false;
    const Held held = Held::from(dot.bytes);
    const bool yields = winner == nullptr || winner->stamp > weakest_stamp;
    if (held.form == Form::value || held.form == Form::pieces) return yields;
    if (held.form != Form::object)
      return (yields || held.bytes.starts_with(derived_id_mark)) && is_unedited_default(held, json);
    return yields && std::ranges::all_of(below, [](const Snapshot::Leaf& leaf) {
             return leaf.live.back().stamp <= weakest_stamp;
           });
  }

  void visit_content(const Visited& place, Form form, const std::string& content, Leaves leaves) {
    if (form == Form::array) return visit_array(place, content, leaves);
    if (form == Form::counter) {
      std::vector<counter::Assignment> lost =
          counter::InDocument::read(source_, Place::at(content)).assignments.live;
      if (!lost.empty()) lost.pop_back();
      for (counter::Assignment& each : lost)
        add(Kind::lost, place.pointer, std::to_string(static_cast<std::int64_t>(each.after)), each.dot,
            each.stamp)
            .leaf = std::move(each.leaf);
    } else if (form == Form::text && std::ranges::any_of(leaves, is_line_note, &Snapshot::Leaf::key)) {
      for (LineVersion& each : NotedLines(source_, content + static_cast<char>(Type::text)).conflicts())
        add(Kind::lost, place.pointer, json_string(each.text), each.note.dot, each.note.stamp).leaves = {
            std::move(each.leaf)};
    }
  }

  // Returns the leaves of each element, and leaves only the pages in `leaves`.
  static std::map<sequence::ElementId, Leaves> take_elements(const std::string& content, Leaves& leaves) {
    const std::string object = content + static_cast<char>(Type::list);
    Leaves rest = Snapshot::below(leaves, object);
    leaves = Snapshot::take(rest, sequence::leaves_of(object, sequence::LeafKind::content));
    std::map<sequence::ElementId, Leaves> elements;
    while (!rest.empty()) {
      const auto step = PathStep::at(rest.front().key, content.size());
      const Leaves its =
          Snapshot::take(rest, rest.front().key.substr(0, step ? step->end : std::string_view::npos));
      if (const auto id = step ? sequence::element_named(step->name) : std::nullopt) elements[*id] = its;
    }
    return elements;
  }
  static std::string element_path(std::string content, sequence::ElementId id) {
    append_element(content, id);
    return content;
  }

  void visit_array(const Visited& place, const std::string& content, Leaves leaves) {
    std::map<sequence::ElementId, Leaves> elements = take_elements(content, leaves);
    if (elements.empty() && place.former == nullptr) return;
    std::vector<ElementDot> positions;
    const sequence::Index& index = source_.index(content + static_cast<char>(Type::list));
    for (const ElementDot* const position : index.elements_at(0, index.size()))
      positions.push_back(*position);
    for (std::size_t at = 0; at < positions.size(); ++at) {
      const ElementDot& position = positions[at];
      const auto its = elements.extract(position.id);
      const bool is_former = place.former != nullptr && place.former->contains(position.dot);
      if (!its && !is_former) continue;
      const std::string path = element_path(content, position.id);
      const Visited element{path, pointer_below(place.pointer, std::to_string(at)), true, nullptr,
                            Held::from(position)};
      const bool is_first = cards_.insert(position.id).second;
      if (is_former || (!is_first && position.kind == ElementDot::Kind::object))
        add(Kind::wrong_element, element.pointer, json_of(element, its ? its.mapped() : Leaves()),
            position.dot);
      if (its) visit(element, its.mapped());
    }
    visit_erased_elements(place, content, elements);
  }

  std::string json_of(const Visited& element, Leaves leaves) {
    Held held = element.otherwise;
    const bool has_register = !leaves.empty() && leaves.front().key.size() == element.path.size();
    if (has_register) winner_of(leaves.front().live, held);
    return render_held(source_, element.path, leaves.subspan(has_register ? 1 : 0), held);
  }

  void visit_erased_elements(const Visited& place, const std::string& content,
                             const std::map<sequence::ElementId, Leaves>& elements) {
    for (const auto& [id, its] : elements) {
      const std::string path = element_path(content, id);
      visit({path, pointer_below(place.pointer, pinned_step(id)), false}, its);
    }
  }

  void visit_hidden_content(const Visited& place, const std::string& content, Leaves leaves) {
    const std::size_t first = found_.size();
    const Type type{static_cast<std::uint8_t>(
        leaves.front().key.size() > content.size() ? leaves.front().key[content.size()] : 0)};
    const Leaves all = leaves;
    if (type == Type::list) add_hidden_elements(place, content, leaves);
    if (type == Type::pn_counter) add_hidden_counts(place, content);
    const Dot last = all.front().live.back().dot;
    const std::string text =
        type == Type::text ? source_.index(content + static_cast<char>(Type::text)).text() : "";
    if (!text.empty()) add(Kind::hidden, place.pointer, json_string(text), last);
    // They depend on each other, so the first one has all leaves.
    for (std::size_t at = first; at < found_.size(); ++at) {
      found_[at].leaf.clear(), found_[at].leaves.clear();
      if (found_[at].kind == Kind::idle_note) found_[at].kind = Kind::hidden;
    }
    add_leaves(found_.size() > first ? found_[first] : add(Kind::hidden, place.pointer, {}, last), all);
  }

  // Neither a move nor a purge of an erased element has lost a value.
  void add_hidden_elements(const Visited& place, const std::string& content, Leaves leaves) {
    std::map<sequence::ElementId, Leaves> elements = take_elements(content, leaves);
    std::set<sequence::ElementId> present;
    for (const Snapshot::Leaf& page : leaves) {
      for (const LiveDotView& live : page.live) {
        const auto position = ElementDot::from({live.dot, {live.stamp, live.bytes}});
        if (position && position->kind == ElementDot::Kind::presence) present.insert(position->id);
        if (!position || position->kind == ElementDot::Kind::presence || position->stamp > weakest_stamp ||
            position->is_tied ||
            (position->kind == ElementDot::Kind::object && !present.contains(position->id)))
          continue;
        const auto its = elements.extract(position->id);
        const std::string path = element_path(content, position->id);
        add(Kind::hidden, pointer_below(place.pointer, "-"),
            json_of({path, {}, false, nullptr, Held::from(*position)}, its ? its.mapped() : Leaves()),
            live.dot);
      }
    }
    visit_erased_elements(place, content, elements);
  }

  // Lists each writer's last assignment, or else all that it has added.
  void add_hidden_counts(const Visited& place, const std::string& content) {
    const std::string object = content + static_cast<char>(Type::pn_counter);
    counter::Assignments assignments;
    assignments.read(source_, object);
    for (const counter::Assignment& each : assignments.live)
      add(Kind::hidden, place.pointer, std::to_string(static_cast<std::int64_t>(each.after)), each.dot,
          each.stamp);
    for (const counter::Part& part : counter::scan_parts_under(source_, object)) {
      const std::int64_t added = counter::clamped_total(counter::Sum::of(part).total);
      const auto is_own = [&](const counter::Assignment& each) { return each.dot.actor == part.owner; };
      if (added != 0 && std::ranges::none_of(assignments.live, is_own))
        add(Kind::hidden, place.pointer, std::to_string(added), {part.owner, part.share.live});
    }
  }

  Source& source_;
  std::vector<Conflict> found_;
  std::set<sequence::ElementId> cards_;  // The ids of the elements with leaves that were visited.
};

// A transaction can't remove single dots beside its own write, so that is written again without them.
void remove_dot(Sink& sink, std::string_view leaf, const Dot& dot) {
  std::optional<Payload> pending;
  std::vector<Dot> kept;
  bool is_live = false;
  sink.for_each_live(leaf, [&](const LiveDotView& live) {
    if (live.dot == dot) return void(is_live = true);
    live.dot.counter == pending_counter ? void(pending = Payload{live.stamp, std::string(live.bytes)})
                                        : kept.push_back(live.dot);
  });
  if (!is_live) return;
  if (pending) return sink.put_beside(leaf, pending->stamp, pending->bytes, kept);
  kept.empty() ? void(sink.remove(leaf)) : sink.remove(leaf, dot, 1);
}

}  // namespace

std::vector<Conflict> conflicts_at(Source& source, const Spot& spot, std::string_view pointer) {
  Snapshot snapshot;
  source.scan(spot.path(), [&](std::string_view leaf, std::span<const LiveDotView> live) {
    // The characters of a text are read through its index.
    const std::string_view object = sequence::object_of_page(leaf);
    snapshot.add_any(leaf, !object.empty() && sequence::type_of(object) == Type::text ? live.last(1) : live);
    return true;
  });
  ConflictWalk walk(source);
  walk.visit({spot.path(), std::string(pointer), true, spot.former_edits(),
              spot.is_element() ? spot.held() : Held()},
             snapshot.leaves());
  return std::move(walk).take();
}

std::vector<Conflict> conflicts_of_absent(Source& source, const Reach& reached, Steps steps) {
  std::vector<Conflict> conflicts =
      conflicts_at(source, reached.spot, pointer_of(steps.first(steps.size() - reached.rest.size())));
  const std::string place = pointer_of(steps) + '/';
  std::erase_if(conflicts,
                [&](const Conflict& each) { return !(each.write.pointer + '/').starts_with(place); });
  return conflicts;
}

void remove_conflict(Sink& sink, const Conflict& conflict) {
  if (!conflict.leaf.empty()) remove_dot(sink, conflict.leaf, conflict.dot);
  for (const std::string& leaf : conflict.leaves) sink.remove(leaf);
}

void remove_idle_notes(Sink& sink, Place document) {
  for (const Conflict& conflict : conflicts_at(sink, Spot::root(sink, document), {}))
    if (conflict.kind == Kind::idle_note) remove_conflict(sink, conflict);
}

}  // namespace syncline::document
