#include "store/core/watch/typed_changes.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "crdt/hlc.h"
#include "crdt/reading.h"
#include "store/core/reading/past.h"
#include "store/core/watch/document_events.h"
#include "store/disk/leaf_group.h"

namespace syncline {
namespace {

// The sums of the objects that earlier changes of a commit have written, by their leaf_prefix().
using BurstSums = std::map<std::string, FollowedSum, std::less<>>;

// What the events of a change follow: those of the change before, or in a replay, a version.
struct EventBasis {
  WatchedIndexes* indexes = nullptr;
  const void* owner = nullptr;  // Of the keyspace's entries in `indexes`.
  const Version* since = nullptr;
  const Watchers* watchers = nullptr;
  bool is_judged = false;
  BurstIndexes* of_documents = nullptr;
  BurstSums* sums = nullptr;
};

// Creates the events of one change, object by object.
class Teller {
 public:
  // `before` and `after` read the leaves before and after the change. In a replay, the change is everything
  // that happened after a version, and `before` only lacks its leaves.
  Teller(const LeavesChanged& change, Past& before, Past& after, const EventBasis& basis)
      : change_(change), before_(before), after_(after), basis_(basis) {
    if (change.origin) from_change_ = {change.origin, Hlc::to_wall(change.hlc)};
    events_.reserve(change.leaves.size());  // To grow would take twice the memory of a first sync's events.
  }

  // Adds the events of one object. `leaves` are those of its leaves that changed.
  void tell(const ObjectLeaf& object, std::span<const ChangedLeaf> leaves) {
    PathNames names = path_names(object.place);
    tell_maps(object.place, names);
    Event event = event_at(names.key, object.type, from_change_);
    for (auto& [map, name] : names.names) event.path.push_back(std::move(name));
    if (is_leafwise(object.type)) {
      for (const ChangedLeaf& leaf : leaves) tell_leaf(event, object, leaf);
    } else if (object.type == Type::document) {
      tell_document(std::move(event), Place::at(object.place), leaves);
    } else if (is_sequence(object.type)) {
      tell_sequence(std::move(event), std::string_view(leaves.front().leaf).substr(0, object.prefix_size()),
                    leaves);
    } else {
      attribute(event, leaves);
      read_scalars(event, object, leaves);
      add(std::move(event));
    }
  }
  // Adds an event for leaves of a type or shape that only newer code knows.
  void tell_unknown(const LeafGroup& group) {
    if (basis_.sums != nullptr) basis_.sums->clear();
    events_.push_back(event_at(group.key, group.type, from_change_));
  }

  // Adds an event without details. The indexes and sums of these leaves miss the change.
  void tell_key(const LeafGroup& group, std::span<const ChangedLeaf> leaves) {
    events_.push_back(event_at(group.key, group.type, {}));
    events_.back().lacks_details = true;
    std::erase_if(*basis_.of_documents, [path = Place(group.key).path()](const auto& each) {
      return each.first.starts_with(path);
    });
    if (basis_.sums != nullptr) basis_.sums->clear();
    for (const ChangedLeaf& leaf : leaves) {
      const std::string_view object = sequence::indexed_object_of(leaf.leaf);
      if (auto* const index = object.empty() ? nullptr : basis_.indexes->find(basis_.owner, object))
        index->reset();
    }
  }

  // Returns the events. After a failure of the disk there are no further ones, so watchers only get the next
  // change.
  std::vector<Event> take() { return std::move(events_); }

 private:
  struct Writer {
    std::optional<ActorId> origin;
    std::optional<std::chrono::milliseconds> time;
  };

  static Event event_at(const std::string& key, Type type, const Writer& writer) {
    Event event;
    event.key = key;
    event.type = type;
    event.origin = writer.origin;
    event.time = writer.time;
    return event;
  }

  // For state from a pass, sets the event's writer and time: those of the new dots, if one actor wrote them
  // all.
  void attribute(Event& event, std::span<const ChangedLeaf> leaves) {
    if (change_.origin) return;
    live_.clear();
    for (const ChangedLeaf& leaf : leaves) {
      const std::size_t first = live_.size();
      after_.for_each_live(std::string_view(leaf.leaf),
                           [this](const LiveDotView& dot) { live_.push_back(dot); });
      keep_new(leaf, first);
    }
    attribute_to_live(event);
  }
  // Removes the dots that the leaf had before from `live_`, from number `first` on.
  void keep_new(const ChangedLeaf& leaf, std::size_t first) {
    std::vector<Dot> known;
    before_.each(leaf.before, [&](const LiveDotView& dot) { known.push_back(dot.dot); });
    const auto was_there = [&](const LiveDotView& dot) {
      return basis_.since != nullptr ? basis_.since->contains(dot.dot)
                                     : std::find(known.begin(), known.end(), dot.dot) != known.end();
    };
    live_.erase(std::remove_if(live_.begin() + static_cast<std::ptrdiff_t>(first), live_.end(), was_there),
                live_.end());
  }
  void attribute_to_live(Event& event) {
    const LiveDotView* newest = nullptr;
    bool one = true;
    for (const LiveDotView& dot : live_) {
      one = one && dot.dot.actor == live_.front().dot.actor;
      if (newest == nullptr || newest->dot.counter < dot.dot.counter) newest = &dot;
    }
    if (newest == nullptr || !one) return;
    event.origin = newest->dot.actor;
    event.time = after_.time_of(*newest);
  }

  // Adds an event for each name around the object that appeared or disappeared, but only once.
  void tell_maps(std::string_view place, const PathNames& names) {
    std::string map = Place(names.key).path();
    std::vector<std::string> path;
    for (const auto& [type, name] : names.names) {
      const std::string child(place.substr(0, child_path(Place::at(map), type, name).size()));
      if (is_map(type) && told_.insert(child).second) {
        const auto there = [](bool exists) { return exists ? std::optional<Value>(true) : std::nullopt; };
        Event event = event_at(names.key, type, from_change_);
        event.path = path;
        event.element = name;
        event.before = there(!types_at(before_, Place::at(child)).empty());
        event.after = there(!types_at(after_, Place::at(child)).empty());
        add(std::move(event));
      }
      path.push_back(name);
      map = child;
    }
  }

  // Reads an object with many leaves only once. From then on, its sum follows the changed leaves.
  void read_scalars(Event& event, const ObjectLeaf& object, std::span<const ChangedLeaf> leaves) {
    const std::string_view prefix = std::string_view(leaves.front().leaf).substr(0, object.prefix_size());
    const bool is_summed =
        basis_.sums != nullptr && FollowedSum::is_summed(object.type) && content_id_of(prefix).empty();
    if (FollowedSum* const sum = is_summed ? sum_before(prefix) : nullptr) {
      event.before = sum->reading(prefix);
      for (const ChangedLeaf& leaf : leaves) sum->note(leaf.leaf, before_.value(leaf.leaf));
      after_.catch_up(*sum, prefix);
      event.after = sum->reading(prefix);
      return;
    }
    const std::size_t scanned = after_.scanned_leaves();
    event.before = scalar_reading(before_, Place::at(object.place), object.type);
    event.after = scalar_reading(after_, Place::at(object.place), object.type);
    if (is_summed && after_.scanned_leaves() - scanned >= counter::kept_parts_min) after_.keep_sum(prefix);
  }
  FollowedSum* sum_before(std::string_view prefix) {
    if (const auto known = basis_.sums->find(prefix); known != basis_.sums->end()) return &known->second;
    std::optional<FollowedSum> sum = before_.followed_sum(prefix);
    return sum ? &basis_.sums->emplace(prefix, *std::move(sum)).first->second : nullptr;
  }

  void tell_sequence(Event event, std::string_view object, std::span<const ChangedLeaf> leaves) {
    if (basis_.since != nullptr) {
      add_whole(event, object, after_);
    } else {
      auto& index = basis_.indexes->use(basis_.owner, object);
      if (!change_.origin) index.reset();  // A pass may bring back a lost page, which the index still has.
      add_edits(event, object, leaves, index, before_, after_);
    }
    const bool has_news = !event.text.empty() || !event.list.empty() || event.has_new_spans;
    if (has_news && !before_.error() && !after_.error()) events_.push_back(std::move(event));
  }

  void tell_document(Event event, Place place, std::span<const ChangedLeaf> leaves) {
    attribute(event, leaves);
    if (basis_.since != nullptr) {
      event.patch = whole_document_patch(place, after_);
    } else {
      add_document_patch(event, place, leaves, before_, after_, change_.origin.has_value(),
                         *basis_.of_documents);
    }
    if (!event.patch.empty() && !before_.error() && !after_.error()) events_.push_back(std::move(event));
  }

  void tell_leaf(Event event, const ObjectLeaf& object, const ChangedLeaf& leaf) {
    std::string_view element;
    if (!flat_element(leaf.leaf, object.prefix_size(), buffer_, element)) return;
    const std::vector<Value> before = shown(object.type, element, leaf.before);
    const std::vector<Value> after = shown(object.type, element, after_.value(leaf.leaf));
    if (!change_.origin) {
      keep_new(leaf, 0);
      attribute_to_live(event);
    }
    if (shape_of(object.type) == Shape::elements) {
      if (basis_.since != nullptr) tell_gone(event, element, after);
      for (const Value& value : before) tell_element(event, value, value, after);
      for (const Value& value : after) tell_element(event, value, {}, before);
      return;
    }
    event.element = element;
    if (!before.empty()) event.before = before.front();
    if (!after.empty()) event.after = after.front();
    add(std::move(event));
  }
  // Adds an event for a value unless it is also in `other`. `gone` is the value if it was removed.
  void tell_element(Event event, const Value& value, std::optional<Value> gone,
                    const std::vector<Value>& other) {
    if (std::binary_search(other.begin(), other.end(), value)) return;
    event.element = value.to_bytes();
    (gone ? event.before : event.after) = value;
    add(std::move(event));
  }
  // In a replay, adds an event without values unless the leaf shows just the element in its key. The log
  // doesn't say which values were there before.
  void tell_gone(Event event, std::string_view element, const std::vector<Value>& after) {
    if (after.size() == 1 && after.front().to_bytes() == element) return;
    event.element = element;
    add(std::move(event));
  }
  // Leaves the dots of the stored value in `live_`.
  std::vector<Value> shown(Type type, std::string_view element, std::string_view stored) {
    live_.clear();
    after_.each(stored, [this](const LiveDotView& dot) { live_.push_back(dot); });
    return leaf_reading(type, element, live_);
  }

  void add(Event event) {
    if (before_.error() || after_.error()) return;
    if (basis_.since != nullptr) {
      event.before.reset();
    } else if (event.before == event.after) {
      return;
    }
    events_.push_back(std::move(event));
  }

  const LeavesChanged& change_;
  Past& before_;
  Past& after_;
  EventBasis basis_;
  Writer from_change_;
  std::vector<LiveDotView> live_;
  std::string buffer_;
  std::set<std::string> told_;  // Paths of the names that were handled.
  std::vector<Event> events_;
};

// The leaves of the change must be sorted.
std::vector<Event> events_of(const LeavesChanged& change, Past& before, Past& after,
                             const EventBasis& basis) {
  const std::vector<ChangedLeaf>& leaves = change.leaves;
  Teller teller(change, before, after, basis);
  for (std::size_t begin = 0; begin < leaves.size();) {
    const std::string_view first = leaves[begin].leaf;
    LeafGroup group;
    if (const std::size_t size = basis.watchers != nullptr ? parse_group(first, group) : 0;
        size != 0 && !basis.watchers->needs_details(group.key, basis.is_judged, leaves.size())) {
      std::size_t end = begin + 1;
      while (end < leaves.size() && leaves[end].leaf.starts_with(first.substr(0, size))) ++end;
      teller.tell_key(group, std::span<const ChangedLeaf>(leaves).subspan(begin, end - begin));
      begin = end;
      continue;
    }
    const auto document = enclosing_document(first);
    const auto object = document ? document : object_leaf(first);
    const bool known = object && is_known(object->type) && !is_map(object->type);
    const std::size_t prefix_size = known ? object->prefix_size() : parse_group(first, group);
    std::size_t end = begin + 1;
    const auto belongs = [&](std::string_view leaf) {
      if (!leaf.starts_with(first.substr(0, prefix_size))) return false;
      return !known || object->type != Type::list ||
             child_size(leaf, prefix_size) == 0;  // Not in an element.
    };
    while (prefix_size != 0 && end < leaves.size() && belongs(leaves[end].leaf)) ++end;
    if (known) {
      teller.tell(*object, std::span<const ChangedLeaf>(leaves).subspan(begin, end - begin));
    } else if (prefix_size != 0) {  // Otherwise, no code that we know wrote the leaf.
      teller.tell_unknown(group);
    }
    begin = end;
  }
  return teller.take();
}

}  // namespace

// Undoes all changes, and then goes through them in their order. A change that is too large can't be undone,
// so those before it get no events either.
std::vector<TypedChange> typed_changes(const Engine& engine, const KeyspaceState& keyspace,
                                       const KeyspaceSlot& slot, std::span<LeavesChanged> changes,
                                       WatchedIndexes& indexes) {
  bool is_too_large = false;
  for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
    is_too_large = is_too_large || change->is_too_large;
    if (is_too_large && !change->leaves.empty()) change->is_too_large = true, change->leaves.clear();
  }
  if (is_too_large) indexes.drop(&slot);
  Past before(engine, keyspace);
  Past after(engine, keyspace);
  for (std::size_t i = changes.size(); i-- > 0;) {
    std::vector<ChangedLeaf>& leaves = changes[i].leaves;
    const auto by_leaf = [](const ChangedLeaf& a, const ChangedLeaf& b) { return a.leaf < b.leaf; };
    if (!std::is_sorted(leaves.begin(), leaves.end(), by_leaf))
      std::sort(leaves.begin(), leaves.end(), by_leaf);
    before.undo(changes[i]);
    if (i > 0) after.undo(changes[i]);
  }
  std::vector<TypedChange> told;
  BurstIndexes of_documents;
  BurstSums sums;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (i > 0) before.redo(changes[i - 1]), after.redo(changes[i]);
    LeavesChanged& change = changes[i];
    TypedChange& typed = told.emplace_back();
    typed.batch.origin = change.origin;
    if (change.origin) typed.batch.time = Hlc::to_wall(change.hlc);
    typed.batch.local = change.local;
    typed.batch.is_too_large = change.is_too_large;
    typed.is_judged = engine.records_edits(slot.name);
    typed.leaves = change.leaves.size();
    typed.events =
        events_of(change, before, after,
                  {&indexes, &slot, nullptr, &slot.watchers, typed.is_judged, &of_documents, &sums});
    typed.lowered = std::move(change.lowered);
    typed.raised = std::move(change.raised);
  }
  return told;
}

Result<TypedChange> typed_removal(const Engine& engine, const KeyspaceState& keyspace,
                                  const KeyspaceSlot& slot, WatchedIndexes& indexes) {
  const WatchedLeaves& watched = *slot.watchers.leaves();
  TypedChange removal;
  LeavesChanged erased;  // Each leaf with its present value.
  LeavesChanged created;
  const auto scanned =
      engine.scan_prefix(keyspace, {}, {}, [&](std::string_view leaf, std::string_view stored) {
        if (!watched.has(leaf)) return true;
        erased.leaves.push_back({std::string(leaf), std::string(stored)});
        created.leaves.push_back({std::string(leaf), {}});
        return erased.leaves.size() <= watched.leaves_max();
      });
  if (!scanned) return tl::unexpected(scanned.error());
  removal.is_judged = engine.records_edits(slot.name);
  removal.leaves = erased.leaves.size();
  removal.batch.is_too_large = removal.leaves > watched.leaves_max();
  if (removal.batch.is_too_large) return removal;
  Past before(engine, keyspace);
  Past after(engine, keyspace);
  after.undo(created);
  BurstIndexes of_documents;
  removal.events = events_of(erased, before, after,
                             {&indexes, &slot, nullptr, &slot.watchers, removal.is_judged, &of_documents});
  return removal;
}

Result<TypedChange> typed_replay(const Engine& engine, const KeyspaceState& keyspace, std::string_view prefix,
                                 const Version& since) {
  auto touched = engine.changed_since(keyspace, since);
  if (!touched) return tl::unexpected(std::move(touched.error()));
  LeavesChanged change;
  LeafGroup group;
  for (std::string& leaf : *touched)
    if (parse_group(leaf, group) != 0 && group.key.starts_with(prefix))
      change.leaves.push_back({std::move(leaf), {}});
  Past before(engine, keyspace);
  Past after(engine, keyspace);
  TypedChange replay;
  replay.batch.replayed = true;
  replay.is_judged = engine.records_edits(keyspace_name_of(keyspace));
  before.undo(change);
  replay.events = events_of(change, before, after, {.since = &since});
  for (const Past* const past : {&before, &after})
    if (past->error()) return tl::unexpected(*past->error());
  return replay;
}

}  // namespace syncline
