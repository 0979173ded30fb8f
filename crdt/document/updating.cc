#include "crdt/document/updating.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "crdt/counter_logic.h"
#include "crdt/document/costs.h"
#include "crdt/document/creating.h"
#include "crdt/document/hidden_writes.h"
#include "crdt/document/moved_cards.h"
#include "crdt/document/rendering.h"
#include "crdt/leaf_map.h"

namespace syncline::document {
namespace {

bool are_same(const JsonNode* a, const JsonNode* b) {
  return a == b || (a != nullptr && b != nullptr && a->text() == b->text());
}

bool is_like(const JsonNode* node, const JsonNode& other) {
  return node != nullptr && node->kind() == other.kind();
}

bool is_absent(const JsonNode* base) { return base == nullptr || base->kind() == JsonKind::null; }

// Returns whether the caller edited inside an array or object that a peer has erased or replaced since. An
// empty base is how callers say that the place was absent.
bool edits_erased(const Revision& revision) {
  const JsonNode& wanted = *revision.wanted;
  return wanted.levels() > 0 && is_like(revision.base, wanted) && !is_like(revision.current, wanted) &&
         !(revision.current == nullptr && revision.base->children().empty());
}

// An empty value in an absent place is a default, which leaves a peer's array, text or counter alone.
bool is_idle_default(const Sink& sink, const Spot& spot, const Revision& revision) {
  const std::string_view json = revision.wanted->text();
  return is_absent(revision.base) && is_like(revision.current, *revision.wanted) &&
         sink.has_concurrent_writes() &&
         (json == "[]" || (!spot.is_one_value() && (json == "0" || json == R"("")")));
}

// Looks for proof that a base doesn't come from an object. What the object has had since its creation must be
// in each base that was read from it. Only strings that the caller has left alone count, because an app may
// make up the rest of its base.
class OriginCheck {
 public:
  OriginCheck(Sink& sink, const Spot& created) : sink_(sink), created_(created), last_(created.write()) {}

  bool has_other_members(const Spot& object, const Revision& revision) {
    bool lacks_string = false;
    for (const JsonNode& was : revision.base->children()) {
      const JsonNode* const now = revision.current->member(was.name());
      const JsonNode* const wanted = revision.wanted->member(was.name());
      if (!is_like(wanted, was) || are_same(now, &was)) continue;
      if (now == nullptr) {
        lacks_string = lacks_string || (is_word(was) && are_same(wanted, &was));
      } else if (is_other(object.member(sink_, was.name()), {now, &was, wanted})) {
        return true;
      }
    }
    // A peer may have erased a member, and a form may show only some. Both at once are unlikely.
    return lacks_string && std::ranges::any_of(revision.current->children(), [&](const JsonNode& now) {
             return is_word(now) && revision.base->member(now.name()) == nullptr &&
                    is_first_value(object.member(sink_, now.name()));
           });
  }

 private:
  static bool is_word(const JsonNode& node) {
    return node.kind() == JsonKind::string && node.text() != R"("")";
  }

  // A default and a declaration have no time.
  bool is_first(const Spot& spot) const {
    return !sink_.has_written(spot.write()) &&
           (spot.stamp() == created_.stamp() || (spot.stamp() == weakest_stamp && !spot.has_losers() &&
                                                 spot.write().actor == created_.write().actor));
  }
  bool is_first_value(const Spot& spot) const { return spot.is_one_value() && is_first(spot); }
  // Characters and elements have no time, so only their counters tell.
  bool is_first(const Dot& dot) const { return dot.actor == last_.actor && dot.counter < last_.counter; }
  void find_last_dot() {
    if (std::exchange(has_looked_, true)) return;
    sink_.scan(created_.path(), [this](std::string_view leaf, std::span<const LiveDotView> dots) {
      for (const LiveDotView& live : dots)
        if (live.stamp == created_.stamp() && live.dot.actor == last_.actor && !sink_.has_written(live.dot) &&
            sequence::object_of_page(leaf).empty())
          last_.counter = std::max(last_.counter, live.dot.counter);
      return true;
    });
  }

  bool is_other(const Spot& member, const Revision& revision) {
    const JsonNode& was = *revision.base;
    if (member.form() == Form::text)
      return is_word(was) && are_same(revision.wanted, &was) && has_other_characters(member, was);
    if (!is_first(member)) return false;
    if (member.form() == Form::object && was.is_object()) return has_other_members(member, revision);
    if (!are_same(revision.wanted, &was)) return false;
    if (member.form() == Form::array && was.is_array()) return has_other_elements(member, revision);
    return is_word(was) && member.is_one_value();
  }

  // Returns whether the array has no element of the base, but a first one with a string that the base lacks.
  bool has_other_elements(const Spot& array, const Revision& revision) {
    std::set<std::string_view> known;
    for (const JsonNode& was : revision.base->children()) {
      known.insert(was.text());
      for (const JsonNode& member : was.children()) known.insert(member.text());
    }
    const auto elements = revision.current->children();
    if (known.empty() || elements.size() != array.elements(sink_).size() ||
        std::ranges::any_of(elements, [&](const JsonNode& now) { return known.contains(now.text()); }))
      return false;
    for (std::size_t at = 0; at < elements.size(); ++at) {
      const Spot element = array.element(sink_, at);
      if (element.write().counter != 0) continue;
      if (is_word(elements[at])) {
        find_last_dot();
        if (is_first(array.elements(sink_).element_at(at).dot)) return true;
      }
      if (element.form() != Form::object) continue;
      for (const JsonNode& now : elements[at].children())
        if (is_word(now) && !known.contains(now.text()) && is_first_value(element.member(sink_, now.name())))
          return true;
    }
    return false;
  }

  // Returns whether some byte is more frequent among the text's first characters than in the base.
  bool has_other_characters(const Spot& text, const JsonNode& was) {
    find_last_dot();
    std::array<std::ptrdiff_t, 256> spare{};
    for (const char byte : was.string()) ++spare[static_cast<unsigned char>(byte)];
    const std::string object = text.content() + static_cast<char>(Type::text);
    sink_.scan(sequence::leaves_of(object, sequence::LeafKind::content),
               [&](std::string_view, std::span<const LiveDotView> dots) {
                 for (const LiveDotView& live : dots)
                   if (is_first(live.dot) && !live.bytes.empty() && !continues_character(live.bytes.front()))
                     for (const char byte : live.bytes) --spare[static_cast<unsigned char>(byte)];
                 return true;
               });
    return std::ranges::min(spare) < 0;
  }

  Sink& sink_;
  const Spot& created_;
  Dot last_;  // The last dot that is known to come from the creation.
  bool has_looked_ = false;
};

// Returns whether the caller has left the member `id` alone, and the object has another one by now.
bool has_other_id(const Revision& revision) {
  const JsonNode *const was = revision.base->member("id"), *const now = revision.current->member("id");
  if (was == nullptr || !is_like(now, *was) || !are_same(was, revision.wanted->member("id"))) return false;
  return (was->kind() == JsonKind::string || was->kind() == JsonKind::number) && was->text() != R"("")" &&
         was->text() != "0" && !are_equivalent(*was, *now);
}

// Returns whether another object has taken the place of the one that the caller has edited. An array knows
// that of its elements.
bool is_another_object(Sink& sink, const Spot& spot, const Revision& revision) {
  if (revision.base == revision.current || spot.form() != Form::object || spot.is_element() ||
      revision.current == nullptr || !is_like(revision.base, *revision.current) ||
      !is_like(revision.wanted, *revision.current) || are_same(revision.base, revision.current) ||
      spot.has_losers() || sink.is_seed() || sink.has_written(spot.write()))
    return false;
  return has_other_id(revision) ||
         (spot.stamp() > weakest_stamp && OriginCheck(sink, spot).has_other_members(spot, revision));
}

// Returns whether a save would end a peer's conflict. The base can't tell if that was there when it was read.
bool may_end_unseen_conflict(Sink& sink, const Spot& spot, const Revision& revision) {
  if (!spot.has_losers() || !spot.is_one_value() || revision.base == revision.current || sink.hints().adds ||
      are_same(revision.current, revision.wanted))
    return false;
  bool has_conflict = false;
  sink.for_each_live(spot.path(), [&](const LiveDotView& live) {
    has_conflict = has_conflict || (live.dot.actor != sink.self() && live.stamp > weakest_stamp &&
                                    live.bytes != spot.held().bytes);
  });
  return has_conflict;
}

bool lacks_unseen_part(const JsonNode& current, const JsonNode* base, const JsonNode* wanted) {
  if (are_same(&current, base) || are_same(&current, wanted)) return false;
  if (current.levels() == 0 || !is_like(wanted, current)) return true;
  const auto parts = current.children();
  if (!is_like(base, current)) base = wanted;
  if (current.is_object()) {
    return std::any_of(parts.begin(), parts.end(), [&](const JsonNode& part) {
      return lacks_unseen_part(part, base->member(part.name()), wanted->member(part.name()));
    });
  }
  std::set<std::string_view> known;
  for (const JsonNode* const array : {base, wanted})
    for (const JsonNode& element : array->children()) known.insert(element.text());
  const bool is_aligned =
      base->children().size() == parts.size() && wanted->children().size() == parts.size();
  for (std::size_t at = 0; at < parts.size(); ++at) {
    if (known.contains(parts[at].text())) continue;
    if (!is_aligned || lacks_unseen_part(parts[at], &base->children()[at], &wanted->children()[at]))
      return true;
  }
  return false;
}

// Without a base, the caller has created the object while a peer did. Such objects merge by member.
void update_object(Sink& sink, const Spot& object, const Revision& revision) {
  const auto [current, base, wanted, cards] = revision;
  if (is_like(base, *wanted)) {
    for (const JsonNode& member : base->children()) {
      if (wanted->member(member.name()) != nullptr) continue;
      if (const JsonNode* const now = current->member(member.name()))
        remove_seen(sink, object.member(sink, member.name()), member, *now);
    }
  }
  for (const JsonNode& member : wanted->children()) {
    const JsonNode* const was = base != nullptr ? base->member(member.name()) : nullptr;
    if (are_same(was, &member)) continue;
    update(sink, object.member(sink, member.name()),
           revision.of_part(current->member(member.name()), was, member));
  }
}

// Returns the number that a counter began with, or 0 if its leaves don't tell. `first` is its creator's part.
std::int64_t first_number(Sink& sink, const Spot& counter, const counter::Part& first) {
  if (counter.stamp() == 0 || !sink.has_concurrent_writes() || sink.has_written(counter.write())) return 0;
  if (const auto start = start_in(counter.held())) return *start;
  const std::string content = counter.content();
  const auto branches = counter::scan_branches(sink, Type::pn_counter, Place::at(content));
  if (!branches.empty()) return branches.size() == 1 && !branches[0].is_reset ? branches[0].start : 0;
  // Without a branch, it didn't begin with 0. So a share that was written only once is that number.
  const bool is_start = first.share.fresh_base && !sink.has_written({first.owner, first.share.live});
  return is_start ? static_cast<std::int64_t>(first.share.totals.plus - first.share.totals.minus) : 0;
}

// Returns false if all additions and assignments together can't have given this number. The caller has then
// read another value, which this counter has replaced.
bool may_have_read(Sink& sink, const Spot& counter, std::int64_t number) {
  if (counter.has_losers()) return true;  // It has several branches.
  const std::string object = counter.content() + static_cast<char>(Type::pn_counter);
  const std::vector<counter::Part> parts = counter::scan_parts_under(sink, object);
  const auto first = std::ranges::find(parts, counter.write().actor, &counter::Part::owner);
  const std::int64_t start = first != parts.end() ? first_number(sink, counter, *first) : 0;
  if (__builtin_sub_overflow(number, start, &number)) return false;
  if (number == 0) return true;
  counter::Totals needed;
  needed.add(number);
  if ((start < 0) == (number < 0)) needed.add(start);  // The shares contain it.
  for (const counter::Part& part : parts) {
    needed.plus -= std::min(needed.plus, part.share.totals.plus);
    needed.minus -= std::min(needed.minus, part.share.totals.minus);
  }
  return needed == counter::Totals();
}

// Returns false unless the new value is an integer, and so is its difference.
bool update_counter(Sink& sink, const Spot& counter, const Revision& revision) {
  const auto from = revision.base->integer(), to = revision.wanted->integer();
  std::int64_t by = 0;
  if (!from || !to || __builtin_sub_overflow(*to, *from, &by)) return false;
  if (*from == INT64_MAX || *from == INT64_MIN) return false;  // The sum may lie beyond what readers see.
  const std::string content = counter.content();
  if (sink.hints().adds || sink.is_seed()) {
    counter_add(sink, Type::pn_counter, Place::at(content), by);
    return true;
  }
  if (revision.current->integer() != from && !may_have_read(sink, counter, *from)) return false;
  counter_assign(sink, Place::at(content), *to, *from, revision.base != revision.current);
  return true;
}

// The scratch document of updated_json() doesn't know which cells a peer has written, so it would mix two
// points.
bool is_point_in_scratch(const Sink& sink, const Revision& revision) {
  const auto is_point = [](const JsonNode* node) {
    constexpr std::size_t numbers_max = 4;
    return node != nullptr && node->is_array() && node->children().size() >= 2 &&
           node->children().size() <= numbers_max && node->text().find('.') != std::string_view::npos &&
           std::ranges::all_of(node->children(),
                               [](const JsonNode& each) { return each.kind() == JsonKind::number; });
  };
  return is_point(revision.base) && is_point(revision.wanted) && is_point(revision.current) &&
         revision.base->children().size() == revision.wanted->children().size() &&
         revision.base->children().size() == revision.current->children().size() && sink.self() == ActorId();
}

// Returns false if the place can't keep its form, or the caller never saw its array, text or counter.
bool update_inside(Sink& sink, const Spot& spot, Revision revision) {
  const JsonNode& wanted = *revision.wanted;
  if (!is_like(revision.current, wanted) || spot.is_one_value() || wanted.is_whole() ||
      spot.depth() > place_depth_max)
    return false;
  if (spot.form() == Form::object)
    return members_fit(wanted, spot.path().size(), spot.depth()) &&
           (update_object(sink, spot, revision), true);
  if (is_point_in_scratch(sink, revision)) return false;
  if (!is_like(revision.base, wanted)) {
    if (sink.has_concurrent_writes()) return false;
    revision.base = revision.current;
  }
  if (spot.form() == Form::counter) return update_counter(sink, spot, revision);
  if (spot.form() == Form::text) return update_text(sink, spot, revision);
  update_array(sink, spot, revision);
  return true;
}

// Writes a value whose parts could have leaves, but for the size of the change, their depth, or an agreed
// keyspace. So it takes in what a peer has changed in other parts.
void replace_merged(Sink& sink, const Spot& spot, const Revision& revision, bool is_whole) {
  const auto write = [&](const JsonNode& json) {
    if (replaces_unseen(sink, {revision.current, revision.base, &json}))
      return overwrite_unseen(sink, spot, json, revision.base != nullptr ? revision.base->text() : "",
                              is_whole);
    is_whole ? overwrite_whole(sink, spot, json) : overwrite(sink, spot, json);
  };
  if (!is_like(revision.base, *revision.wanted) || are_same(revision.base, revision.current))
    return write(*revision.wanted);
  const auto merged = JsonTree::parse(updated_json(sink, revision).value_or(""));
  if (merged) return write(merged->root());
  sink.fail(
      {Errc::too_large, "the value is too large to merge with its base: read it again, and repeat the edit"});
}

void replace_value(Sink& sink, const Spot& spot, const Revision& revision) {
  const JsonNode& wanted = *revision.wanted;
  const bool was_whole =
      spot.is_one_value() && revision.current != nullptr &&
      (revision.current->levels() > 0 || (spot.form() == Form::pieces && is_absent(revision.current)));
  const bool stays_whole = was_whole && !sink.is_seed();
  // In an agreed keyspace, only an object that could have leaves is known to be declared whole.
  const bool is_declared =
      sink.can_append() || (spot.form() == Form::value && was_whole && revision.current->is_object() &&
                            members_fit(*revision.current, spot.path().size(), spot.depth()));
  // Otherwise an empty array or object would get leaves.
  if (stays_whole && is_declared && !spot.is_element()) wanted.declare_whole();
  if (wanted.levels() == 0 || wanted.is_whole() || (stays_whole && sink.can_append()))
    return replace_whole(sink, spot, revision);
  replace_merged(sink, spot, revision, stays_whole);
}

}  // namespace

void update_within_budget(Sink& sink, const Spot& spot, Revision revision) {
  MovedCards cards(sink, revision.base, *revision.wanted, spot.name());
  revision.cards = &cards;
  if (revision.current == nullptr || (spot.form() != Form::object && spot.form() != Form::array) ||
      !is_like(revision.current, *revision.wanted) || revision.wanted->is_whole())
    return update(sink, spot, revision);
  constexpr std::uint64_t rows_per_place_max = 4;  // An element may be moved and set.
  const Costs costs(sink, *revision.wanted);
  const std::uint64_t budget = row_budget(sink);
  const std::size_t path_bytes = spot.path().size();
  const bool is_large = costs.of_all(*revision.current, path_bytes, budget) +
                            costs.of_all(*revision.wanted, path_bytes, budget) >
                        budget / rows_per_place_max;
  const bool fits =
      !is_large || costs.of_update(*revision.base, *revision.wanted, path_bytes, budget) <= budget;
  if (fits) return update(sink, spot, revision);
  is_another_object(sink, spot, revision) ? sink.note_dropped_edit()
                                          : replace_merged(sink, spot, revision, false);
}

void update(Sink& sink, const Spot& spot, const Revision& revision) {
  if (sink.failed() || are_same(revision.base, revision.wanted)) return;
  if ((!revision.wanted->is_whole() || spot.is_root()) && is_another_object(sink, spot, revision))
    return sink.note_dropped_edit();
  // A new value for an erased member stays, but none for an erased record.
  if (edits_erased(revision) && (!revision.wanted->is_whole() || spot.is_root()))
    return write_hidden(sink, spot, *revision.base, *revision.wanted);
  if (!is_idle_default(sink, spot, revision) && !update_inside(sink, spot, revision) &&
      !are_same(revision.current, revision.wanted))
    replace_value(sink, spot, revision);
}

void replace_whole(Sink& sink, const Spot& spot, const Revision& revision) {
  const auto [current, base, wanted, cards] = revision;
  if (current == nullptr || (are_same(current, base) && !may_end_unseen_conflict(sink, spot, revision)) ||
      are_same(current, wanted) || !sink.has_concurrent_writes())
    return wanted->levels() == 0 ? overwrite(sink, spot, *wanted) : overwrite_whole(sink, spot, *wanted);
  if (base != nullptr && spot.write().counter == 0) remove_seen_below(sink, spot, *base, *current);
  overwrite_unseen(sink, spot, *wanted, base != nullptr ? base->text() : "", true);
}

bool replaces_unseen(const Sink& sink, const Revision& revision) {
  return revision.current != nullptr &&
         lacks_unseen_part(*revision.current, revision.base, revision.wanted) && sink.has_concurrent_writes();
}

// Does the update in a document of its own, where the value has leaves.
std::optional<std::string> updated_json(Sink& sink, const Revision& revision) {
  const auto text_of = [](const JsonNode* node) {
    return node != nullptr ? std::optional<std::string>(node->text()) : std::nullopt;
  };
  if (are_same(revision.base, revision.wanted)) return text_of(revision.current);
  if (edits_erased(revision)) return sink.note_dropped_edit(), text_of(revision.current);
  if (revision.wanted->levels() == 0 || !is_like(revision.current, *revision.wanted) ||
      are_same(revision.base, revision.current))
    return text_of(revision.wanted);
  LeafMap leaves;
  LeafEdit edit(leaves, ActorId(), sink.hlc());
  SinkOf<LeafEdit> scratch(edit);
  scratch.begin_call(sink.hints());
  overwrite(scratch, Spot::root(scratch, {}), *revision.current);
  const Spot root = Spot::root(scratch, {});
  if (!update_inside(scratch, root, {revision.current, revision.base, revision.wanted}))
    return text_of(revision.wanted);
  if (scratch.has_dropped_edit()) sink.note_dropped_edit();
  return render(scratch, root.path());
}

}  // namespace syncline::document
