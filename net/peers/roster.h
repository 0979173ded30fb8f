// Lists the nodes that are connected to the cluster now.
//
// Each hub lists its own devices, and nobody else changes that list. So no node can be declared dead by a
// stranger. The lists come as Presence messages over the links between hubs. When a link ends, its list is in
// doubt, but counts a little longer: the link may come back, and devices of a dead hub attach to another.
//
// Any thread may call nodes(), metrics() and news(). Only the loop's thread may call the others.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/node.h"
#include "net/peers/node_id.h"

namespace syncline {

class Roster {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // Further nodes of other hubs aren't listed.
  static constexpr std::size_t nodes_max = 65'536;
  // A peer that missed more changes gets the whole list.
  static constexpr std::size_t changes_max = 4'096;

  // `self` is this node. Lists in doubt count for `grace`.
  Roster(const NodeId& self, Milliseconds grace) : self_(self), grace_(grace) {}

  // Takes what `by` says. This node's own list is the one of `self`.
  void hear(const NodeId& by, const Presence& news, Milliseconds now);
  // Puts the whole list of `by` in doubt, because a link to this hub ended or began.
  void doubt(const NodeId& by, Milliseconds now);
  // Puts one device of this node in doubt, because its link ended.
  void doubt_device(const NodeId& node, Milliseconds now);
  // Removes what was in doubt for longer than `grace`.
  void expire(Milliseconds now);
  // Removes everything, because this node stops.
  void clear();

  // What a peer gets: hubs get the devices of this node, and devices get all nodes.
  enum class Part { own_devices, all };
  // Returns what changed since `told`, and moves it to now. Returns the whole list if `told` has no value or
  // is too old. O(changes), or O(nodes) for the whole list.
  std::vector<Presence> news(Part part, std::optional<std::uint64_t>& told, Milliseconds now) const;
  // Returns which nodes appeared, moved and left since the last call, except for this one.
  std::vector<NodeEvent> take_events();

  std::vector<NodeInfo> nodes() const;
  RosterMetrics metrics() const;

 private:
  struct Listing {
    NodeId by;  // Whose list it is.
    NodeId hub;
    Milliseconds since;
    std::optional<Milliseconds> doubted;
  };
  struct Row {
    std::string name;
    std::string address;
    std::vector<Listing> listings;
    std::optional<NodeId> hub;  // What nodes() shows. Nothing while the row is new.
    Milliseconds since{0};
  };
  // The nodes that changed last.
  struct Changes {
    std::uint64_t end = 0;  // How many there were in all.
    std::deque<NodeId> last;
    void add(const NodeId& node);
  };
  using Rows = std::map<NodeId, Row>;

  // These three change lists. settle() must follow.
  void put(const NodeId& by, const Presence::Entry& entry, Milliseconds now);
  template <class Predicate>
  void drop(Rows::value_type& row, const Predicate& is_over);
  void doubt_others(const NodeId& by, Milliseconds now);
  // Works out what nodes() shows of the rows that changed.
  void settle();
  void settle(Rows::iterator row);
  static NodeInfo info(const Rows::value_type& row);
  // Returns nothing if the node isn't in this part.
  std::optional<Presence::Entry> entry(const Rows::value_type& row, Part part, Milliseconds now) const;

  const NodeId self_;
  const Milliseconds grace_;
  mutable std::mutex mutex_;  // Guards everything below.
  Rows rows_;
  std::set<NodeId> touched_;  // Rows that settle() must look at.
  bool has_doubts_ = false;
  std::uint64_t ignored_ = 0;
  Changes own_changes_;  // Of the devices of this node.
  Changes all_changes_;
  std::vector<NodeEvent> events_;
};

}  // namespace syncline
