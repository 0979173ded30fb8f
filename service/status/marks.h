// Finds out whether this replica and its peers have exchanged all that existed at some moment.
//
// Replicas in use are hardly ever equal. So a mark notes the versions of both sides, once for each link, and
// is reached when each side has the other's. Later writes don't move it, and work that a hub refuses doesn't
// count.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/mesh/board.h"

namespace syncline::service {

// Asks a peer for its present state. The last comparison may be older than a write that the peer has taken.
class LinkProbe {
 public:
  LinkProbe(const Replica& replica, const PeerRow& peer, std::uint64_t number);

  // Returns whether the peer was found equal since, or has gone on talking for long enough to say what
  // differs.
  bool is_answered(const Replica& replica, const PeerRow& peer) const;

 private:
  std::uint64_t number_;
  std::chrono::milliseconds since_;
  std::uint64_t frames_;  // How many the peer had sent at `since_`.
};

// The mark of one link.
class LinkMark {
 public:
  // `is_device` is about this replica.
  LinkMark(Replica& replica, const PeerRow& peer, const std::vector<std::string>& keyspaces, bool is_device);

  // Once this returns true, it always does.
  bool is_reached(Replica& replica, const PeerRow& peer);

 private:
  struct Goal {
    Version ours;
    std::optional<Version> theirs;  // Nothing until the peer has said what it has.
  };

  bool is_met(const Keyspace& keyspace, const PeerRow& peer, bool had_time, Goal& goal) const;

  bool is_own_hub_;  // This replica is a device, and the peer is one of its hubs.
  std::chrono::milliseconds since_;
  std::uint64_t frames_;               // How many the peer had sent at `since_`.
  std::map<std::string, Goal> goals_;  // The keyspaces in which a side may still lack something.
};

// Tells a new replica when it has caught up with one hub, even under steady writes. The first hub of a
// cluster or a group has nothing to catch up with. Any thread may call it.
class FirstSync {
 public:
  bool has_come(Replica& replica, const Node& node);

 private:
  std::mutex mutex_;
  std::map<std::uint64_t, LinkMark> hubs_;  // By the numbers of their links.
};

// Any thread may call it.
class Marks {
 public:
  using Shows = std::function<bool(std::string_view)>;
  static constexpr std::size_t id_bytes_max = 64;
  // A further mark displaces the one that was asked about longest ago. That one then begins again.
  static constexpr std::size_t count_max = 32;

  // Says which peers must answer after a mark was set. A user's marks must not wake the devices of others.
  enum class Asks { all_peers, hubs };

  explicit Marks(Asks asks) : asks_(asks) {}

  // Returns whether all connected peers have reached the mark in the keyspaces that `shows` accepts. The
  // first call with an id sets the mark.
  bool is_reached(const std::string& id, Replica& replica, const Node& node, const Shows& shows);

 private:
  struct Mark {
    std::uint64_t probe = 0;
    std::map<std::uint64_t, LinkProbe> probes;    // By the numbers of their links.
    std::optional<std::set<std::string>> stores;  // Of the peers at the first call.
    std::map<std::uint64_t, LinkMark> links;      // By their numbers.
  };

  Mark& find(const std::string& id);
  // Returns whether this replica knows what the peer had when the mark was set.
  bool has_heard(Mark& mark, std::uint64_t number, const PeerRow& peer, const Replica& replica) const;

  const Asks asks_;
  std::mutex mutex_;
  std::deque<std::pair<std::string, Mark>> marks_;  // The one that was asked about last is at the end.
};

}  // namespace syncline::service
