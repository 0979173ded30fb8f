#include "sync/state/counter_sums.h"

#include <utility>

#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"

namespace syncline {
namespace {

// Reads the leaves of a keyspace, and notes whether the disk has failed.
class ShareReader {
 public:
  ShareReader(const KeyspaceState& keyspace, CounterSums::View view)
      : keyspace_(keyspace), is_newest_(view == CounterSums::View::newest) {}

  void show(std::string_view value, CounterSums::See see) const {
    for_each_live_in(value, [&](const IndexedLive& live) { see(view_of(live, keyspace_.actors())); });
  }
  // The value lives until the next read.
  std::string_view find(std::string_view leaf) {
    const auto found = is_newest_ ? keyspace_.leaves().find(leaf) : keyspace_.leaves().find_persisted(leaf);
    has_failed_ = has_failed_ || !found;
    return found ? found->value_or(std::string_view()) : std::string_view();
  }
  void operator()(std::string_view leaf, CounterSums::See see) { show(find(leaf), see); }
  template <class Visit>
  void scan(std::string_view prefix, const Visit& visit) {
    const auto visit_value = [&](std::string_view leaf, std::string_view value) {
      return leaf.starts_with(prefix) &&
             with_views(value, keyspace_.actors(), [&](auto live) { return visit(leaf, live); });
    };
    const auto scanned = is_newest_ ? keyspace_.leaves().scan(prefix, visit_value, prefix)
                                    : keyspace_.leaves().scan_persisted(prefix, visit_value, prefix);
    has_failed_ = has_failed_ || !scanned;
  }
  bool has_failed() const { return has_failed_; }

 private:
  const KeyspaceState& keyspace_;
  bool is_newest_;
  bool has_failed_ = false;
};

// The two leaves of one actor in a counter.
class PartLeaves {
 public:
  PartLeaves(std::string_view object, const ActorId& owner) : owner_(owner), mark_at_(object.size()) {
    leaf_.reserve(object.size() + escaped_bytes_max(counter::element_bytes));
    leaf_.append(object).push_back(counter::share_mark);
    append_escaped(leaf_, owner.view());
  }

  counter::Sum sum(CounterSums::ReadLeaf read) {
    counter::Part part{owner_, {}, {}};
    leaf_[mark_at_] = counter::share_mark;
    read(leaf_, [&](const LiveDotView& dot) { part.share.see(owner_, dot); });
    leaf_[mark_at_] = counter::floor_mark;
    read(leaf_, [&](const LiveDotView& dot) { counter::see_floor(part.floor, dot); });
    return counter::Sum::of(part);
  }

 private:
  ActorId owner_;
  std::size_t mark_at_;
  std::string leaf_;
};

}  // namespace

std::optional<ActorId> CounterSums::owner_of(std::string_view object, std::string_view leaf) {
  std::string buffer;
  std::string_view element;
  if (!flat_element(leaf, object.size(), buffer, element) || element.size() != counter::element_bytes)
    return std::nullopt;
  const bool is_part = element.front() == counter::share_mark || element.front() == counter::floor_mark;
  return is_part ? ActorId::from(element.substr(1)) : std::nullopt;
}

std::optional<counter::Sum> CounterSums::find(const KeyspaceState& keyspace, std::string_view object) {
  const auto counters = keyspaces_.find(&keyspace);
  if (counters == keyspaces_.end()) return std::nullopt;
  const auto entry = counters->second.find(object);
  if (entry == counters->second.end()) return std::nullopt;
  if (keyspace.leaves().lost().empty() && catch_up(keyspace, object, entry->second)) return entry->second.sum;
  keyspaces_.erase(counters);
  return std::nullopt;
}

std::optional<counter::Sum> CounterSums::find(const KeyspaceState& keyspace, std::string_view object,
                                              const ActorId& owner, ReadLeaf read) {
  std::optional<counter::Sum> sum = find(keyspace, object);
  if (!sum) return sum;
  ShareReader stored(keyspace, view_);
  PartLeaves part(object, owner);
  const counter::Sum before = part.sum(std::ref(stored));
  sum->replace(before, part.sum(read));
  return stored.has_failed() ? std::nullopt : sum;
}

bool CounterSums::is_behind(const KeyspaceState& keyspace, std::string_view object) const {
  const auto counters = keyspaces_.find(&keyspace);
  if (counters == keyspaces_.end()) return false;
  const auto entry = counters->second.find(object);
  return entry != counters->second.end() && (is_behind(entry->second) || !keyspace.leaves().lost().empty());
}

bool CounterSums::catch_up(const KeyspaceState& keyspace, std::string_view object, Entry& entry) const {
  if (!is_behind(entry)) return true;
  ShareReader stored(keyspace, view_);
  const auto take_before = [&](std::string_view leaf, See see) {
    const auto changed = entry.before.find(leaf);
    if (changed == entry.before.end()) return stored(leaf, see);
    stored.show(changed->second, see);
    entry.before.erase(changed);
  };
  while (!entry.before.empty()) {
    const std::optional<ActorId> owner = owner_of(object, entry.before.begin()->first);
    if (!owner) {
      entry.before.erase(entry.before.begin());
      continue;
    }
    PartLeaves part(object, *owner);
    const counter::Sum before = part.sum(take_before);
    entry.sum.replace(before, part.sum(std::ref(stored)));
  }
  return !stored.has_failed() && await_pending(keyspace, object, entry);
}

// Notes the leaves that a later commit changes on disk. The sum must be up to date.
bool CounterSums::await_pending(const KeyspaceState& keyspace, std::string_view object, Entry& entry) const {
  if (view_ == View::newest) return true;
  keyspace.leaves().for_each_pending(
      [&](std::string_view leaf, std::string_view) { entry.before.emplace(leaf, ""); }, object);
  ShareReader stored(keyspace, view_);
  for (auto& [leaf, value] : entry.before) value = stored.find(leaf);
  entry.commits = commits_;
  return !stored.has_failed();
}

void CounterSums::keep(const KeyspaceState& keyspace, std::string_view object) {
  if (!keyspace.leaves().lost().empty()) return;
  ShareReader stored(keyspace, view_);
  Entry entry;
  for (const counter::Part& part : counter::scan_parts_under(stored, object))
    entry.sum.replace({}, counter::Sum::of(part));
  if (stored.has_failed() || !await_pending(keyspace, object, entry)) return;
  Counters& counters = keyspaces_[&keyspace];
  // Keys that begin with a time sort by age.
  if (counters.size() >= counters_max) counters.erase(counters.begin());
  counters.insert_or_assign(std::string(object), std::move(entry));
}

void CounterSums::note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before) {
  const auto counters = keyspaces_.find(&keyspace);
  if (counters == keyspaces_.end()) return;
  auto entry = counters->second.upper_bound(leaf);
  if (entry == counters->second.begin() || !leaf.starts_with((--entry)->first)) return;
  auto& changed = entry->second.before;
  if (changed.contains(leaf)) return;
  changed.emplace(leaf, before);
  // The leaf has no pending write, so the disk has `before`, unless a large pass lies between the two.
  if (changed.size() > changed_leaves_max || (view_ == View::persisted && keyspace.is_showing_pass()))
    counters->second.erase(entry);
}

}  // namespace syncline
