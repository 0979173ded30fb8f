// The newest beacon of each sender in each keyspace, and the links that offer it. Nothing here is stored.
//
// A beacon waits until this replica has the changes that its sender had. Then it is shown: applications read
// it, and links pass it on. An entry ends when no link offers it any more, or when its beacon is too old.
//
//   waiting -> shown -> replaced by a newer one, or ended
//
// sync/session/README.md has the rules. Internal to sync/ and store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/dot.h"
#include "crdt/export.h"

namespace syncline {

// Identifies a sender. The name is a part of it, so that no user can replace the beacon of another.
struct BeaconKey {
  std::string name;
  ActorId sender;
  friend auto operator<=>(const BeaconKey&, const BeaconKey&) = default;
};

// What a sender said at one time. The fields are those of Beacon.
struct BeaconContent {
  std::uint64_t number = 0;
  std::vector<Dot> after;
  std::string value;
  std::chrono::milliseconds heard{0};  // When it arrived here.
};

// A way on which the beacons of one sender arrive.
struct BeaconRoute {
  static constexpr std::uint64_t own = 0;  // The `link` of this replica's own beacons.
  enum class Side : std::uint8_t {
    here,       // The sender is this replica, or one of its fronts.
    below,      // The link leads to a device of this replica.
    elsewhere,  // The link leads to a hub, or to an equal peer.
  };

  std::uint64_t link = own;
  std::uint8_t hops = 0;  // Beacon::hops when this replica passes it on.
  Side side = Side::here;
  bool is_limited = false;  // The limits for one name apply.
  friend bool operator==(const BeaconRoute&, const BeaconRoute&) = default;
};

// Returns whether this replica has these dots on disk.
using HasDots = absl::FunctionRef<bool(std::span<const Dot>)>;

// All that is known of one sender in one keyspace.
class BeaconEntry {
 public:
  const std::optional<BeaconContent>& shown() const { return shown_; }
  // Returns the beacon with the highest number, shown or not.
  const BeaconContent& newest() const { return waiting_.empty() ? *shown_ : waiting_.back(); }
  // Returns the route with the fewest hops, and among those the one of the newest link.
  const BeaconRoute& route() const { return routes_.front(); }
  bool is_own() const { return route().link == BeaconRoute::own; }
  // Returns a number that changes when shown() or route() does.
  std::uint64_t revision() const { return revision_; }

 private:
  friend class BeaconTable;
  // What a step has changed. Each includes those before it.
  enum class Effect : std::uint8_t { none, for_links, for_readers };

  Effect add_route(const BeaconRoute& route);
  Effect remove_route(std::uint64_t link);
  void add_content(BeaconContent content);
  Effect release(HasDots has);
  std::chrono::milliseconds heard() const { return (shown_ ? *shown_ : newest()).heard; }

  std::optional<BeaconContent> shown_;
  // The oldest and the newest that aren't shown yet. With only the newest, none would ever be shown while the
  // sender's changes keep arriving a little later than its beacons.
  std::vector<BeaconContent> waiting_;
  std::vector<BeaconRoute> routes_;  // The best one first.
  std::uint64_t revision_ = 0;
};

class SYNCLINE_EXPORT BeaconTable {
 public:
  using Millis = std::chrono::milliseconds;
  using Entries = std::map<BeaconKey, BeaconEntry>;
  static constexpr Millis never = Millis::max();
  static constexpr Millis lifetime{30'000};
  static constexpr Millis renewal{10'000};  // How often a sender repeats its beacons.
  // How many senders are kept: of all names, and of one name. Others are left out until there is room.
  struct Limits {
    std::size_t all = 0;
    std::size_t in_keyspace = 0;
  };
  static constexpr Limits senders_max{.all = 16'384, .in_keyspace = 1'024};
  static constexpr Limits of_name_max{.all = 256, .in_keyspace = 64};

  // ---- events ----
  // Returns a number for BeaconRoute::link that no other link has.
  std::uint64_t open_link() { return ++links_; }
  // Takes a beacon, which must have a number. Returns false if there is no room for its sender.
  bool offer(std::string_view keyspace, const BeaconKey& key, const BeaconRoute& route, BeaconContent content,
             HasDots has);
  // Notes that a link no longer offers one sender, or any sender in the keyspace.
  void withdraw(std::string_view keyspace, const BeaconKey& key, std::uint64_t link);
  void withdraw_all(std::string_view keyspace, std::uint64_t link);
  // Shows the beacons whose changes have arrived.
  void release(std::string_view keyspace, HasDots has);
  // Forgets a keyspace that was dropped. for_each_changed() doesn't report that.
  void forget(std::string_view keyspace);
  // Ends the entries of other senders that are too old. Returns the keyspaces whose own beacon must be
  // offered again. Does nothing before due().
  std::vector<std::string> handle_timeout(Millis now);
  Millis due() const { return empty() ? never : due_; }

  // ---- reading ----
  bool empty() const { return size_ == 0; }
  const Entries& entries(std::string_view keyspace) const;
  // Returns a number that grows with each change.
  std::uint64_t revision() const { return revision_; }
  // Calls `visit` once for each keyspace that changed after revision `since`. `for_readers` says whether the
  // shown values of other senders did. O(these keyspaces).
  void for_each_changed(std::uint64_t since,
                        absl::FunctionRef<void(const std::string& keyspace, bool for_readers)> visit) const;

 private:
  using Effect = BeaconEntry::Effect;
  // A keyspace keeps its room when the last sender leaves, because links must still find that change.
  struct Room {
    Entries entries;
    std::uint64_t revision = 0;
    std::uint64_t revision_for_readers = 0;
  };
  using Rooms = std::map<std::string, Room, std::less<>>;

  bool has_room(const Entries& entries, const std::string& name, bool is_limited) const;
  void note(Rooms::iterator room, BeaconEntry& entry, Effect effect);
  Entries::iterator remove_route(Rooms::iterator room, Entries::iterator entry, std::uint64_t link);
  Entries::iterator end_entry(Rooms::iterator room, Entries::iterator entry);

  Rooms rooms_;                                       // By keyspace.
  std::map<std::uint64_t, Rooms::iterator> changed_;  // By Room::revision.
  std::map<std::string, std::size_t> of_name_;        // How many entries each name has.
  std::size_t size_ = 0;
  std::uint64_t revision_ = 0;
  std::uint64_t links_ = 0;
  Millis due_ = never;
};

}  // namespace syncline
