// The events of one watched keyspace: which leaves each change touched.
//
// An event waits until its change is on disk. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/events.h"

namespace syncline {

class WatchedLeaves;

class ChangeFeed {
 public:
  // While nobody watches, there are no new events. With `only`, events name no other leaves.
  void watch(bool on, std::shared_ptr<const WatchedLeaves> only = nullptr) {
    watched_ = on;
    only_ = std::move(only);
  }
  // Returns whether an event would name this leaf, unless its change has too many.
  bool wants(std::string_view leaf) const;
  // Returns beyond how many leaves an event names none.
  std::size_t leaves_max() const;
  bool is_watched() const { return watched_; }

  // Begins the event of a change. What follows is added to it.
  void begin(const std::string& keyspace, std::optional<ActorId> origin, std::uint64_t hlc, bool own) {
    if (watched_) events_.push_back({keyspace, origin, hlc, own, {}, {}, {}});
  }
  void add_leaf(std::string_view leaf, std::string_view before) {
    if (watched_) add_watched(leaf, before);
  }
  void add_raised(const Dot& last) {
    if (watched_ && !events_.empty()) events_.back().raised.push_back(last);
  }
  void add_lowered(const Dot& last) {
    if (watched_ && !events_.empty()) events_.back().lowered.push_back(last);
  }
  // Merges the events from number `first` on, which must be two, into one: it has the state before the first
  // and the version after the second.
  void unite_from(std::size_t first);
  std::size_t size() const { return events_.size(); }

  // ---- what is on disk ----
  // Assigns all new events to a record. Returns how many they are.
  std::size_t begin_record() { return events_.size() - std::exchange(recorded_, events_.size()); }
  // Notes that a record with this many events is on disk.
  void handle_persisted(std::size_t count) { persisted_ += count; }
  // Notes that the changes of all events count as persisted.
  void handle_all_persisted() { persisted_ = recorded_ = events_.size(); }
  // Removes and returns the events whose changes are on disk.
  std::vector<LeavesChanged> take();
  // Forgets the changes that aren't on disk.
  void undo();

 private:
  void add_watched(std::string_view leaf, std::string_view before);

  bool watched_ = false;
  std::shared_ptr<const WatchedLeaves> only_;
  std::vector<LeavesChanged> events_;  // In the order of writing.
  std::size_t recorded_ = 0;           // So many of them belong to a record...
  std::size_t persisted_ = 0;          // ...and so many are on disk.
};

}  // namespace syncline
