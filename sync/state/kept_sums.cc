#include "sync/state/kept_sums.h"

#include <utility>
#include <vector>

#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"

namespace syncline {
namespace {

// Reads the leaves of a keyspace, and notes whether the disk has failed.
class StoredLeaves {
 public:
  StoredLeaves(const KeyspaceState& keyspace, KeptSums::View view)
      : keyspace_(keyspace), is_newest_(view == KeptSums::View::newest) {}

  void show(std::string_view value, FollowedSum::See see) const {
    for_each_live_in(value, [&](const IndexedLive& live) { see(view_of(live, keyspace_.actors())); });
  }
  // The value lives until the next read.
  std::string_view find(std::string_view leaf) {
    const auto found = is_newest_ ? keyspace_.leaves().find(leaf) : keyspace_.leaves().find_persisted(leaf);
    has_failed_ = has_failed_ || !found;
    return found ? found->value_or(std::string_view()) : std::string_view();
  }
  void operator()(std::string_view leaf, FollowedSum::See see) { show(find(leaf), see); }
  void scan(std::string_view prefix, FollowedSum::Visit visit) {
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

}  // namespace

const FollowedSum* KeptSums::find(const KeyspaceState& keyspace, std::string_view prefix) {
  const auto sums = keyspaces_.find(&keyspace);
  if (sums == keyspaces_.end()) return nullptr;
  Entries& entries = sums->second.like(prefix);
  const auto entry = entries.find(prefix);
  if (entry == entries.end()) return nullptr;
  if (keyspace.leaves().lost().empty() && catch_up(keyspace, prefix, entry->second))
    return &entry->second.sum;
  keyspaces_.erase(sums);
  return nullptr;
}

std::optional<counter::Sum> KeptSums::find(const KeyspaceState& keyspace, std::string_view prefix,
                                           const ActorId& owner, FollowedSum::ReadLeaf read) {
  const FollowedSum* const kept = find(keyspace, prefix);
  if (kept == nullptr) return std::nullopt;
  counter::Sum sum = kept->sum();
  if (FollowedSum::is_key(prefix)) return sum;
  StoredLeaves stored(keyspace, view_);
  const counter::Sum before = FollowedSum::part_of(prefix, owner, std::ref(stored));
  sum.replace(before, FollowedSum::part_of(prefix, owner, read));
  return stored.has_failed() ? std::nullopt : std::optional(sum);
}

bool KeptSums::is_behind(const KeyspaceState& keyspace, std::string_view prefix) const {
  const auto sums = keyspaces_.find(&keyspace);
  if (sums == keyspaces_.end()) return false;
  const Entries& entries = FollowedSum::is_key(prefix) ? sums->second.of_keys : sums->second.of_objects;
  const auto entry = entries.find(prefix);
  return entry != entries.end() && (is_behind(entry->second) || !keyspace.leaves().lost().empty());
}

bool KeptSums::catch_up(const KeyspaceState& keyspace, std::string_view prefix, Entry& entry) const {
  if (!is_behind(entry)) return true;
  StoredLeaves stored(keyspace, view_);
  entry.sum.catch_up(
      prefix, [&](std::string_view value, FollowedSum::See see) { stored.show(value, see); },
      std::ref(stored));
  return !stored.has_failed() && await_pending(keyspace, prefix, entry);
}

// Notes the leaves that a later commit changes on disk. The sum must be up to date.
bool KeptSums::await_pending(const KeyspaceState& keyspace, std::string_view prefix, Entry& entry) const {
  if (view_ == View::newest) return true;
  std::vector<std::string> pending;
  keyspace.leaves().for_each_pending(
      [&](std::string_view leaf, std::string_view) { pending.emplace_back(leaf); }, prefix);
  StoredLeaves stored(keyspace, view_);
  for (const std::string& leaf : pending) entry.sum.note(leaf, stored.find(leaf));
  entry.commits = commits_;
  return !stored.has_failed();
}

void KeptSums::keep(const KeyspaceState& keyspace, std::string_view prefix) {
  if (!keyspace.leaves().lost().empty()) return;
  StoredLeaves stored(keyspace, view_);
  Entry entry{{prefix, [&](std::string_view under, FollowedSum::Visit visit) { stored.scan(under, visit); }}};
  if (stored.has_failed() || !await_pending(keyspace, prefix, entry)) return;
  Entries& entries = keyspaces_[&keyspace].like(prefix);
  // Keys that begin with a time sort by age.
  if (entries.size() >= sums_max) entries.erase(entries.begin());
  entries.insert_or_assign(std::string(prefix), std::move(entry));
}

void KeptSums::note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before) {
  const auto sums = keyspaces_.find(&keyspace);
  if (sums == keyspaces_.end()) return;
  for (Entries* const entries : {&sums->second.of_objects, &sums->second.of_keys}) {
    auto entry = entries->upper_bound(leaf);
    if (entry == entries->begin() || !leaf.starts_with((--entry)->first)) continue;
    FollowedSum& sum = entry->second.sum;
    sum.note(leaf, before);
    // A leaf without a note has no pending write. So the disk has `before`, unless a large pass lies between.
    if (sum.is_far_behind() || (view_ == View::persisted && keyspace.is_showing_pass()))
      entries->erase(entry);
  }
}

}  // namespace syncline
