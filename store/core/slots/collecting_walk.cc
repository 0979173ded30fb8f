#include "store/core/slots/collecting_walk.h"

#include <optional>
#include <span>
#include <utility>

#include "crdt/counter_logic.h"
#include "crdt/document/garbage.h"
#include "crdt/reading.h"
#include "store/core/reading/past.h"
#include "sync/replica/known_rules.h"
#include "sync/rules/write_check.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

std::string counter_leaf(const ObjectLeaf& object, char mark, const ActorId& owner) {
  return leaf_key(Place::at(object.place), object.type, std::string(1, mark).append(owner.view()));
}

// A counter's share or floor.
struct CounterEntry {
  ActorId owner;
  bool is_floor = false;
};

std::optional<CounterEntry> counter_entry_at(std::string_view leaf) {
  const auto object = object_leaf(leaf);
  std::string buffer;
  std::string_view element;
  if (!object || !is_resettable_counter(object->type) ||
      !flat_element(leaf, object->prefix_size(), buffer, element) || element.size() != counter::element_bytes)
    return std::nullopt;
  return CounterEntry{*ActorId::from(element.substr(1)), element.front() == counter::floor_mark};
}

// Returns false if the log shows that the actor has written no counter after the counter `known`.
bool may_have_counted(const KeyspaceState& keyspace, const Dot& last, std::uint64_t known) {
  constexpr std::uint64_t dots_max = 16'384;  // A walk takes its time in slices.
  if (last.counter <= known) return false;
  const std::uint32_t actor = keyspace.actors().find(last.actor);
  if (last.counter - known > dots_max || !keyspace.log().covers(actor, known + 1, last.counter)) return true;
  bool has_counted = false;
  keyspace.log().for_each_name(actor, known + 1, last.counter, [&](const RowName& row) {
    has_counted = has_counted || counter_entry_at(row.leaf);
  });
  return has_counted;
}

// The owner of a share may drop it together with a floor that covers it, as its next write would.
void add_covered_share(Past& reader, const ActorId& owner, const std::string& floor_leaf,
                       std::vector<std::string>& due) {
  std::string share_leaf = counter_leaf(*object_leaf(floor_leaf), counter::share_mark, owner);
  counter::Totals floor;
  counter::Share share;
  reader.for_each_live(floor_leaf, [&](const LiveDotView& dot) { counter::see_floor(floor, dot); });
  reader.for_each_live(share_leaf, [&](const LiveDotView& dot) { share.see(owner, dot); });
  if (!counter::covers(floor, share)) return;
  due.push_back(floor_leaf);
  if (share.live != 0) due.push_back(std::move(share_leaf));
}

}  // namespace

// Only another actor writes a floor for a share.
bool CollectingWalk::may_find_erased_counters(const KeyspaceState& keyspace, const Version& owned) {
  if (keyspace.actors().size() < 2) return false;
  const bool has_new_shares = std::ranges::any_of(owned.entries(), [&](const Version::Entry& each) {
    return may_have_counted(keyspace, {each.first, each.second}, owned_.counter(each.first));
  });
  owned_ = owned;
  const bool has_changed = std::exchange(walked_, keyspace.digests().context) != keyspace.digests().context;
  return has_new_shares || (has_shares_ && has_changed);
}

CollectingWalk::Walk CollectingWalk::begin(const Engine& engine, const KeyspaceState& keyspace,
                                           const Version& owned, HiddenEditAges::Time wall) {
  const bool has_counters = may_find_erased_counters(keyspace, owned);
  Version stable = engine.collectable_version(keyspace);
  const bool has_markers = !stable.empty() && (stable != stable_ || stable_ != before_ ||
                                               ages_.has_ended_between(began_at_, wall));
  if (!has_counters && !has_markers) return Walk::none;
  from_.clear();
  has_shares_ = false;
  if (!has_markers) return Walk::counters;
  before_ = std::exchange(stable_, std::move(stable));
  began_at_ = wall;
  document_.clear();
  sequence_.clear();
  noted_before_ = std::exchange(noted_, {});
  return Walk::everything;
}

// Returns the garbage of a text or list that was garbage in a stable version, too. The first member collects,
// and so does a writer of the garbage.
sequence::Garbage CollectingWalk::due_in(const std::string& object, const Engine& engine,
                                         const KeyspaceState& keyspace, Past& now) {
  auto earlier = noted_before_.extract(object);
  if (earlier && !stable_.includes(earlier.mapped().version)) {
    noted_.insert(std::move(earlier));
    return {};
  }
  sequence::Garbage garbage = sequence::Garbage::find(object, now.page_scan());
  const auto is_own = [own = engine.own_actor(keyspace)](const auto& each) {
    return each.first.actor == own;
  };
  const bool collects = engine.members_of(keyspace).own() == std::size_t{0} ||
                        std::any_of(garbage.dots.begin(), garbage.dots.end(), is_own);
  if (garbage.empty() || !collects || now.error()) return {};
  const Noted& found = noted_[object] = {engine.version(keyspace), garbage};
  if (!stable_.includes(found.version))
    garbage.keep_common(earlier ? earlier.mapped().garbage : sequence::Garbage());
  return garbage;
}

Result<CollectingWalk::Due> CollectingWalk::next(Engine& engine, const KeyspaceState& keyspace,
                                                 const Version& spare_ids, std::size_t leaves_max,
                                                 HiddenEditAges::Time wall) {
  Due due;
  const auto own = engine.own_actor(keyspace);
  Version owned = spare_ids;
  if (own) owned.raise(*own, keyspace.version()[keyspace.actors().find(*own)]);
  if (walk_ == Walk::none) walk_ = begin(engine, keyspace, owned, wall);
  if (walk_ == Walk::none) return due;
  const bool first = engine.members_of(keyspace).own() == std::size_t{0};
  const auto collects = [&](const Dot& marker) {
    return marker.actor == own || (first && before_.contains(marker));
  };
  std::size_t seen = 0;
  std::string next;
  std::vector<std::string> met_documents;
  std::vector<std::pair<ActorId, std::string>> floors;
  const rules::WriteCheck* const write_check = engine.rules_desk().check_for(keyspace);
  Past reader(engine, keyspace);
  reader.scan_from({}, from_, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (seen == leaves_max) next = leaf;
    if (seen++ == leaves_max) return false;
    if (write_check != nullptr && !write_check->may_remove_at(leaf)) return true;
    if (const auto entry = counter_entry_at(leaf); entry && owned.counter(entry->owner) > 0) {
      has_shares_ = true;
      if (entry->is_floor) floors.emplace_back(entry->owner, leaf);
    }
    if (walk_ == Walk::counters) return true;
    const auto is_ours = [&](const LiveDotView& each) { return collects(each.dot); };
    const auto document = enclosing_document(leaf);
    if (document && document->place != document_ && (first || std::any_of(live.begin(), live.end(), is_ours)))
      met_documents.push_back(document_ = document->place);
    const std::string_view object = sequence::object_of_page(leaf);
    if (!object.empty() && object != sequence_)
      due.sequences.emplace_back(sequence_ = object, sequence::Garbage());
    return true;
  });
  for (const auto& [owner, leaf] : floors)
    add_covered_share(reader, owner, leaf, owner == own ? due.leaves : due.of_spare_ids[owner]);
  std::erase_if(due.of_spare_ids, [](const auto& each) { return each.second.empty(); });
  document::SourceOf source(reader);
  document::GarbageFinder documents(source);
  for (const std::string& path : met_documents)
    for (const Dot& edit : document::leftovers_of(source, Place::at(path)))
      if (ages_.meet(edit, wall) && collects(edit)) due.hidden_edits[path].push_back(edit);
  for (auto& [object, garbage] : due.sequences) {
    const std::string any_leaf = leaf_key(sequence::place_of(object), sequence::type_of(object), {});
    if (!documents.is_garbage(any_leaf)) garbage = due_in(object, engine, keyspace, reader);
    if (enclosing_document(any_leaf)) garbage.elements.clear();  // They are hidden edits.
  }
  std::erase_if(due.sequences, [](const SequenceGarbage& each) { return each.second.empty(); });
  if (reader.error()) return tl::unexpected(*reader.error());
  if (next.empty() && walk_ == Walk::everything) ages_.end_walk();
  if (next.empty()) walk_ = Walk::none;
  from_ = std::move(next);
  return due;
}

}  // namespace syncline
