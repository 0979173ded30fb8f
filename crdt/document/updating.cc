#include "crdt/document/updating.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "crdt/counter_logic.h"
#include "crdt/document/costs.h"
#include "crdt/document/creating.h"
#include "crdt/document/rendering.h"
#include "crdt/document/spelling.h"
#include "crdt/leaf_map.h"
#include "crdt/sequence/text_logic.h"

namespace syncline::document {
namespace {

bool are_same(const JsonNode* a, const JsonNode* b) {
  return a == b || (a != nullptr && b != nullptr && a->text() == b->text());
}

bool is_like(const JsonNode* node, const JsonNode& other) {
  return node != nullptr && node->kind() == other.kind();
}

// Returns whether the caller edited inside an array or object that a peer has erased or replaced since. The
// sink then notes that the edit is dropped. An empty base is how callers say that the place was absent.
bool drops_edit(Sink& sink, const Revision& revision) {
  const JsonNode& wanted = *revision.wanted;
  if (wanted.levels() == 0 || !is_like(revision.base, wanted) || is_like(revision.current, wanted) ||
      (revision.current == nullptr && revision.base->children().empty()))
    return false;
  sink.note_dropped_edit();
  return true;
}

bool has_concurrent_writes(const Sink& sink) { return !sink.is_seed() && sink.can_append(); }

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

// An erasure removes only what its caller has seen. So a member stays if a peer has replaced it since the
// base, but not if the peer has edited inside it.
void erase_member(Sink& sink, const Spot& member, const JsonNode& base, const JsonNode& current) {
  const bool is_one_value = member.form() == Form::value || member.form() == Form::pieces;
  // A base with exact integers may have rounded ones, too. That is no change of a peer.
  const Respelled seen(sink, {&current, &base, &base}, Integers::maybe_rounded);
  const bool is_replaced =
      !are_same(seen.revision().base, &current) && (is_one_value || !is_like(&base, current));
  if (!is_replaced || !has_concurrent_writes(sink)) erase_spot(sink, member);
}

// Without a base, the caller has created the object while a peer did. Such objects merge by member.
void update_object(Sink& sink, const Spot& object, const Revision& revision) {
  const auto [current, base, wanted, is_large, was_absent] = revision;
  if (is_like(base, *wanted)) {
    for (const JsonNode& member : base->children()) {
      if (wanted->member(member.name()) != nullptr) continue;
      if (const JsonNode* const now = current->member(member.name()))
        erase_member(sink, object.member(sink, member.name()), member, *now);
    }
  }
  for (const JsonNode& member : wanted->children()) {
    const JsonNode* const was = base != nullptr ? base->member(member.name()) : nullptr;
    if (are_same(was, &member)) continue;
    update(sink, object.member(sink, member.name()),
           {current->member(member.name()), was, &member, is_large});
  }
}

// Returns false unless the new value is an integer, and so is its difference.
bool update_counter(Sink& sink, const Spot& counter, const Revision& revision) {
  const bool has_base = revision.base != nullptr && revision.base->integer();
  // The caller never saw this counter. A default leaves it alone, and another number makes it a conflict.
  if (!has_base && has_concurrent_writes(sink))
    return revision.wanted->integer() == 0 &&
           (revision.base == nullptr || revision.base->kind() == JsonKind::null);
  const auto from = (has_base ? revision.base : revision.current)->integer(), to = revision.wanted->integer();
  std::int64_t by = 0;
  if (!from || !to || __builtin_sub_overflow(*to, *from, &by)) return false;
  if (*from == INT64_MAX || *from == INT64_MIN) return false;  // The sum may lie beyond what readers see.
  const std::string content = counter.content();
  counter_add(sink, Type::pn_counter, Place::at(content), by);
  return true;
}

// Returns false if the place can't keep its form.
bool update_inside(Sink& sink, const Spot& spot, Revision revision) {
  const JsonNode& wanted = *revision.wanted;
  if (!is_like(revision.current, wanted) || spot.depth() > place_depth_max) return false;
  if (spot.form() == Form::counter) return update_counter(sink, spot, revision);
  if (spot.form() == Form::object && members_fit(wanted, spot.path().size(), spot.depth()))
    return update_object(sink, spot, revision), true;
  // If a peer has begun this array or text since the base, the insertions of both count.
  revision.was_absent = revision.base == nullptr || revision.base->kind() == JsonKind::null;
  std::optional<Result<JsonTree>> empty;
  if (revision.was_absent && !sink.is_seed())
    revision.base = &empty.emplace(JsonTree::parse(wanted.is_array() ? "[]" : R"("")"))->root();
  if (!is_like(revision.base, wanted)) revision.base = revision.current;
  if (spot.form() == Form::array) return update_array(sink, spot, revision), true;
  if (spot.form() != Form::text) return false;
  const std::string content = spot.content();
  sequence::text_assign(sink, Place::at(content), wanted.string(), revision.base->string(),
                        revision.was_absent ? sequence::EqualInsertions::are_one
                                            : sequence::EqualInsertions::of_two_writers_count);
  return true;
}

void replace_value(Sink& sink, const Spot& spot, const Revision& revision) {
  const bool has_edits_of_peer = revision.wanted->levels() > 0 && is_like(revision.base, *revision.wanted) &&
                                 !are_same(revision.base, revision.current);
  const bool stays_whole = revision.is_large && (spot.form() == Form::value || spot.form() == Form::pieces) &&
                           is_like(revision.current, *revision.wanted);
  const auto write = [&](const JsonNode& json) {
    if (replaces_unseen(sink, {revision.current, revision.base, &json}))
      return overwrite_unseen(sink, spot, json, revision.base != nullptr ? revision.base->text() : "",
                              stays_whole);
    stays_whole ? overwrite_whole(sink, spot, json) : overwrite(sink, spot, json);
  };
  if (!has_edits_of_peer) return write(*revision.wanted);
  const auto merged = JsonTree::parse(updated_json(sink, revision).value_or(""));
  if (merged) return write(merged->root());
  sink.fail(
      {Errc::too_large, "the value is too large to merge with its base: read it again, and repeat the edit"});
}

}  // namespace

void update_within_budget(Sink& sink, const Spot& spot, Revision revision) {
  if (revision.current == nullptr || (spot.form() != Form::object && spot.form() != Form::array) ||
      !is_like(revision.current, *revision.wanted))
    return update(sink, spot, revision);
  constexpr std::uint64_t rows_per_place_max = 4;  // An element may be moved and set.
  const Costs costs(sink, *revision.wanted);
  const std::uint64_t budget = row_budget(sink);
  const std::size_t path_bytes = spot.path().size();
  revision.is_large = costs.of_all(*revision.current, path_bytes, budget) +
                          costs.of_all(*revision.wanted, path_bytes, budget) >
                      budget / rows_per_place_max;
  const bool fits =
      !revision.is_large || costs.of_update(*revision.base, *revision.wanted, path_bytes, budget) <= budget;
  fits ? update(sink, spot, revision) : replace_value(sink, spot, revision);
}

void update(Sink& sink, const Spot& spot, const Revision& revision) {
  if (sink.failed() || are_same(revision.base, revision.wanted) || drops_edit(sink, revision) ||
      update_inside(sink, spot, revision) || are_same(revision.current, revision.wanted))
    return;
  replace_value(sink, spot, revision);
}

bool replaces_unseen(const Sink& sink, const Revision& revision) {
  return revision.current != nullptr &&
         lacks_unseen_part(*revision.current, revision.base, revision.wanted) && has_concurrent_writes(sink);
}

// Does the update in a document of its own, where the value has leaves.
std::optional<std::string> updated_json(Sink& sink, const Revision& revision) {
  const auto text_of = [](const JsonNode* node) {
    return node != nullptr ? std::optional<std::string>(node->text()) : std::nullopt;
  };
  if (are_same(revision.base, revision.wanted) || drops_edit(sink, revision))
    return text_of(revision.current);
  if (revision.wanted->levels() == 0 || !is_like(revision.current, *revision.wanted) ||
      are_same(revision.base, revision.current))
    return text_of(revision.wanted);
  LeafMap leaves;
  LeafEdit edit(leaves, ActorId(), sink.hlc());
  SinkOf<LeafEdit> scratch(edit);
  scratch.begin_call(sink.id_member());
  overwrite(scratch, Spot::root(scratch, {}), *revision.current);
  const Spot root = Spot::root(scratch, {});
  if (!update_inside(scratch, root, revision)) return text_of(revision.wanted);
  if (scratch.has_dropped_edit()) sink.note_dropped_edit();
  return render(scratch, root.path());
}

}  // namespace syncline::document
