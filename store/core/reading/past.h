// Reads a keyspace as it was before some of its latest changes. Internal to store/.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "crdt/hlc.h"
#include "crdt/sequence/pages.h"
#include "sync/engine.h"
#include "sync/state/followed_sum.h"

namespace syncline {

// Puts the old values of changed leaves over the current ones. A LeafReader.
class Past {
 public:
  Past(const Engine& engine, const KeyspaceState& keyspace) : engine_(engine), keyspace_(keyspace) {}

  // Goes back to the state before this change. Call it for the newest change first. Refers to the leaves of
  // `change`.
  void undo(const LeavesChanged& change) { unread_.push_back(&change); }
  // Reverses the last undo(), which was for this change.
  void redo(const LeavesChanged& change) {
    if (!unread_.empty()) return unread_.pop_back();
    for (auto leaf = change.leaves.rbegin(); leaf != change.leaves.rend(); ++leaf, covered_.pop_back()) {
      if (covered_.back()) {
        was_[leaf->leaf] = *covered_.back();
      } else {
        was_.erase(leaf->leaf);
      }
    }
  }

  // Returns the stored value of a leaf, which is empty if the leaf is absent. It lives until the next read.
  std::string_view value(std::string_view leaf) {
    read_undone();
    if (const auto at = was_.find(leaf); at != was_.end()) return at->second;
    return present_value(leaf);
  }

  template <class See>
  void for_each_live(std::string_view leaf, See&& see) {
    each(value(leaf), see);
  }
  template <class Visit>
  void scan(std::string_view prefix, Visit&& visit) {
    scan_from(prefix, prefix, visit);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, Visit&& visit) {
    scan_values(prefix, from, [&](std::string_view leaf, std::string_view stored) {
      ++scanned_leaves_;
      live_.clear();
      each(stored, [this](const LiveDotView& dot) { live_.push_back(dot); });
      return visit(leaf, std::span<const LiveDotView>(live_));
    });
  }
  sequence::PageScan page_scan() {
    return [this](std::string_view prefix, const sequence::PageVisit& visit) {
      scan_values(prefix, prefix, [&](std::string_view leaf, std::string_view stored) {
        visit(leaf, runs_of(stored));
        return true;
      });
    };
  }

  // Returns the engine's index of a text or list whose content is the same now, and else null.
  const sequence::Index* present_index(std::string_view object) {
    const std::string pages = sequence::leaves_of(object, sequence::LeafKind::content);
    const auto changed = was_.lower_bound(pages);
    if (changed != was_.end() && changed->first.starts_with(pages)) return nullptr;
    const sequence::Index* const index = engine_.index(keyspace_, object).value_or(nullptr);
    if (index == nullptr || index->tied.empty()) return index;
    for (auto each = was_.lower_bound(pages); each != was_.end() && each->first.starts_with(object); ++each)
      if (index->depends_on(each->first)) return nullptr;
    return index;
  }

  // Returns the engine's kept sum of an object, with the leaves that it has here. Returns nothing if none is
  // kept. O(undone leaves of the object).
  std::optional<FollowedSum> followed_sum(std::string_view object) {
    const FollowedSum* const kept = engine_.followed_sum(keyspace_, object);
    if (kept == nullptr) return std::nullopt;
    FollowedSum sum = *kept;
    read_undone();
    for (auto each = was_.lower_bound(object); each != was_.end() && each->first.starts_with(object); ++each)
      sum.note(each->first, present_value(each->first));
    catch_up(sum, object);
    return sum;
  }
  // Makes the sum count its noted leaves as they are here.
  void catch_up(FollowedSum& sum, std::string_view object) {
    sum.catch_up(
        object, [this](std::string_view stored, FollowedSum::See see) { each(stored, see); },
        [this](std::string_view leaf, FollowedSum::See see) { for_each_live(leaf, see); });
  }
  // Like Engine::kept_sum() and keep_sum(). The caller must have a WriteAccess.
  std::optional<counter::Sum> kept_sum(std::string_view object) {
    const std::optional<FollowedSum> sum = followed_sum(object);
    return sum ? std::optional(sum->sum()) : std::nullopt;
  }
  void keep_sum(std::string_view object) const { engine_.keep_sum(keyspace_, object); }
  // Returns how many leaves all scans have visited.
  std::size_t scanned_leaves() const { return scanned_leaves_; }

  // Returns why a read failed, or nothing.
  const std::optional<Error>& error() const { return error_; }

  // Calls see(const LiveDotView&) for each dot in a leaf's stored value.
  template <class See>
  void each(std::string_view stored, See&& see) const {
    if (!stored.empty()) engine_.for_each_live(keyspace_, stored, see);
  }
  std::vector<DotRun> runs_of(std::string_view stored) const {
    std::vector<DotRun> runs;
    engine_.runs_of(keyspace_, stored, runs);
    return runs;
  }
  // Returns when the change that made this dot was made, if that is known.
  std::optional<std::chrono::milliseconds> time_of(const LiveDotView& dot) const {
    const std::uint64_t hlc = engine_.made_at(keyspace_, dot.dot).value_or(dot.stamp);
    return hlc == 0 ? std::nullopt : std::optional(Hlc::to_wall(hlc));
  }

 private:
  std::string_view present_value(std::string_view leaf) {
    const auto found = engine_.find(keyspace_, leaf);
    if (!found) error_ = found.error();
    return found ? found->value_or(std::string_view()) : std::string_view();
  }
  // Waits for the first read, because the events of most types need only the old value of each changed leaf.
  void read_undone() {
    for (const LeavesChanged* const change : unread_) {
      for (const ChangedLeaf& leaf : change->leaves) {
        const auto [at, is_new] = was_.try_emplace(leaf.leaf, leaf.before);
        covered_.push_back(is_new ? std::nullopt : std::optional(std::exchange(at->second, leaf.before)));
      }
    }
    unread_.clear();
  }
  void scan_values(std::string_view prefix, std::string_view from,
                   absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) {
    read_undone();
    auto next = was_.lower_bound(from);
    bool going = true;
    const auto tell = [&](std::string_view leaf, std::string_view stored) {
      going = stored.empty() || visit(leaf, stored);
    };
    const auto scanned =
        engine_.scan_prefix(keyspace_, prefix, from, [&](std::string_view leaf, std::string_view stored) {
          if (!leaf.starts_with(prefix)) return false;
          for (; going && next != was_.end() && next->first < leaf; ++next) tell(next->first, next->second);
          if (going) tell(leaf, next != was_.end() && next->first == leaf ? next++->second : stored);
          return going;
        });
    if (!scanned) error_ = scanned.error();
    for (; going && next != was_.end() && next->first.starts_with(prefix); ++next)
      tell(next->first, next->second);
  }

  const Engine& engine_;
  const KeyspaceState& keyspace_;
  std::vector<const LeavesChanged*> unread_;  // Undone, but not in `was_` yet.
  absl::btree_map<std::string_view, std::string_view> was_;
  std::vector<std::optional<std::string_view>> covered_;  // What each undone leaf replaced in `was_`.
  std::vector<LiveDotView> live_;
  std::size_t scanned_leaves_ = 0;
  std::optional<Error> error_;
};

static_assert(LeafReader<Past>);

}  // namespace syncline
