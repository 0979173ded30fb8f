// Knows what a replica holds: the keyspaces that it opens because a peer offers them, those that it has
// besides, and those that it is handing over.
//
// Internal to sync/ and store/.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/export.h"
#include "sync/member_share.h"
#include "sync/names/keyspace_prefixes.h"

namespace syncline {

class SYNCLINE_EXPORT HeldKeyspaces {
 public:
  // A share names so many keyspaces outside the prefixes. Of more, it has only the beginnings.
  static constexpr std::size_t others_named_max = 256;

  HeldKeyspaces() = default;
  // Covers names that begin with one of `prefixes`, while the replica has fewer than `keyspaces_max`
  // keyspaces.
  HeldKeyspaces(std::vector<std::string> prefixes, std::size_t keyspaces_max)
      : prefixes_(std::move(prefixes)), keyspaces_max_(keyspaces_max) {}

  const KeyspacePrefixes& prefixes() const { return prefixes_; }
  // Returns whether to open a keyspace of this name when a peer offers it.
  bool covers(std::string_view name) const { return prefixes_.covers(name) && !dropped_.contains(name); }
  bool has_room(std::size_t keyspaces) const { return keyspaces < keyspaces_max_; }

  // Notes that the app dropped the keyspace. Peers can't bring it back until the app opens it again.
  void note_dropped(std::string_view name);
  void note_opened(std::string_view name);

  // ---- as a member ----
  // Returns the keyspaces for which this replica counts. O(other keyspaces) after they have changed.
  const MemberShare& share();
  // Returns whether this replica opens keyspaces for which `earlier` doesn't count it.
  bool has_prefix_beyond(const MemberShare& earlier) const;
  // Returns the open keyspaces outside the prefixes for which `earlier` doesn't count it.
  std::vector<std::string> others_beyond(const MemberShare& earlier) const;

  // ---- handing over; see Replica::hand_over() ----
  // Returns the open keyspaces that a hand-over of this prefix concerns, sorted.
  std::vector<std::string> leavers(std::string_view prefix) const;
  // Begins and ends a hand-over. Several may run at once.
  void begin_leaving(std::string_view prefix) { leaving_.emplace(prefix); }
  void end_leaving(std::string_view prefix) { leaving_.erase(leaving_.find(prefix)); }
  // Returns whether a running hand-over concerns this keyspace.
  bool is_leaving(std::string_view name) const { return !leaving_.empty() && find_leaving(name); }

  // ---- see Engine::pause_intake() ----
  // This name stands for all of the app's keyspaces that aren't agreed, also for those that open later.
  static constexpr std::string_view all_of_app{};
  bool set_paused(const std::string& name, bool is_paused) {
    return is_paused ? paused_.insert(name).second : paused_.erase(name) > 0;
  }
  bool is_paused(std::string_view name) const { return !paused_.empty() && find_paused(name); }

  // ---- dropping; see DropAdmin::drop_copies() ----
  // Begins and ends the wait for another hub's copy. Meanwhile, answers about the keyspace are in doubt.
  void begin_dropping(std::string_view name) { dropping_.emplace(name); }
  void end_dropping(std::string_view name) { dropping_.erase(dropping_.find(name)); }
  bool is_dropping(std::string_view name) const { return dropping_.contains(name); }

 private:
  using Names = std::set<std::string, std::less<>>;

  MemberShare make_share() const;
  bool find_leaving(std::string_view name) const;
  bool find_paused(std::string_view name) const;

  KeyspacePrefixes prefixes_;
  std::size_t keyspaces_max_ = 0;
  Names dropped_;
  Names paused_;
  Names others_;                      // Open, and outside the prefixes. Empty unless these are narrow.
  std::optional<MemberShare> share_;  // Nothing if it is outdated.
  std::multiset<std::string, std::less<>> leaving_;
  std::multiset<std::string, std::less<>> dropping_;
};

}  // namespace syncline
