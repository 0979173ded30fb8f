#include "store/slots/collecting_walk.h"

#include <span>
#include <utility>

#include "crdt/collecting.h"
#include "crdt/counter_logic.h"
#include "crdt/document/garbage.h"
#include "crdt/reading.h"
#include "store/reading/past.h"
#include "sync/parts/known_rules.h"
#include "sync/rules/write_check.h"

namespace syncline {
namespace {

std::string counter_leaf(const ObjectLeaf& object, char mark, const ActorId& owner) {
  return leaf_key(Place::at(object.place), object.type, std::string(1, mark).append(owner.view()));
}

bool is_floor_of(const ActorId& owner, std::string_view leaf) {
  const auto object = object_leaf(leaf);
  return object && is_resettable_counter(object->type) &&
         leaf == counter_leaf(*object, counter::floor_mark, owner);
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

// Returns whether there may be something to collect.
bool CollectingWalk::begin(const Engine& engine, const KeyspaceState& keyspace) {
  Version stable = engine.collectable_version(keyspace);
  if (stable.empty() || (stable == stable_ && stable_ == before_)) return false;
  before_ = std::exchange(stable_, std::move(stable));
  from_.clear();
  sequence_.clear();
  noted_before_ = std::exchange(noted_, {});
  return true;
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
                                                 std::size_t leaves_max) {
  Due due;
  walking_ = walking_ || begin(engine, keyspace);
  if (!walking_) return due;
  const auto own = engine.own_actor(keyspace);
  const bool first = engine.members_of(keyspace).own() == std::size_t{0};
  const auto collects = [&](const Dot& marker) {
    return marker.actor == own || (first && before_.contains(marker));
  };
  std::size_t seen = 0;
  std::string next;
  std::vector<std::string> of_documents;
  std::vector<std::string> floors;
  const rules::WriteCheck* const write_check = engine.rules_desk().check_for(keyspace);
  Past reader(engine, keyspace);
  reader.scan_from({}, from_, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (seen == leaves_max) next = leaf;
    if (seen++ == leaves_max) return false;
    if (write_check != nullptr && !write_check->may_remove_at(leaf)) return true;
    if (is_collectable(leaf, live, stable_, collects)) due.leaves.emplace_back(leaf);
    if (own && is_floor_of(*own, leaf)) floors.emplace_back(leaf);
    const auto is_ours = [&](const LiveDotView& each) { return collects(each.dot); };
    if (enclosing_document(leaf) && std::any_of(live.begin(), live.end(), is_ours))
      of_documents.emplace_back(leaf);
    const std::string_view object = sequence::object_of_page(leaf);
    if (!object.empty() && object != sequence_)
      due.sequences.emplace_back(sequence_ = object, sequence::Garbage());
    return true;
  });
  for (const std::string& leaf : floors) add_covered_share(reader, *own, leaf, due.leaves);
  document::SourceOf source(reader);
  document::GarbageFinder documents(source);
  for (std::string& leaf : of_documents)
    if (documents.is_garbage(leaf)) due.leaves.push_back(std::move(leaf));
  for (auto& [object, garbage] : due.sequences) {
    const std::string any_leaf = leaf_key(sequence::place_of(object), sequence::type_of(object), {});
    if (!documents.is_garbage(any_leaf)) garbage = due_in(object, engine, keyspace, reader);
  }
  std::erase_if(due.sequences, [](const SequenceGarbage& each) { return each.second.empty(); });
  if (reader.error()) return tl::unexpected(*reader.error());
  walking_ = !next.empty();
  from_ = std::move(next);
  return due;
}

}  // namespace syncline
