// Lists the nodes that are connected to the cluster now.
//
// Each hub lists its own devices, and nobody else changes that list. So no node can be declared dead by a
// stranger. The lists come as NodeList messages over the links between hubs. When a link ends, its list is in
// doubt, but counts a little longer: the link may come back, and devices of a dead hub attach to another.
//
// In a cluster with relays, a relay also passes on what its followers say of themselves and their devices.
//
// A node's id is its own claim, but its name and whether it is a hub are proved. So a row never mixes the
// tags of one name with another name, and a device can't take the row of a hub.
//
// Any thread may call nodes(), metrics(), news() and the functions for this node's tags. Only the loop's
// thread may call the others.
#pragma once

#include <atomic>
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
#include "wire/message.h"

namespace syncline {

// Fails like Node::set_tags() if a node can't have these tags.
Result<void> check_tags(const NodeTags& tags);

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
  void hear(const NodeId& by, const NodeList& news, Milliseconds now);
  // Takes only the tags of `entry`, if `by` lists that node and they are newer.
  void hear_tags(const NodeId& by, const NodeList::Entry& entry);
  // Puts the whole list of `by` in doubt, because a link to this hub ended or began.
  void doubt(const NodeId& by, Milliseconds now);
  // Like doubt(), but leaves out the hub itself.
  void doubt_list(const NodeId& by, Milliseconds now);
  // Puts one device of this node in doubt, because its link ended.
  void doubt_device(const NodeId& node, Milliseconds now);
  // Begins or ends passing on the list of a follower. After the end, that goes on for `grace`, because the
  // follower's next relay needs time to list it.
  void set_follower(const NodeId& node, bool is_follower, Milliseconds now);
  // Removes a node from all lists, because it has left for good.
  void remove(const NodeId& node);
  // Removes what was in doubt for longer than `grace`.
  void expire(Milliseconds now);
  // Removes everything, because this node stops.
  void clear();

  // Replaces the tags of this node. They must have passed check_tags().
  void set_own_tags(const NodeTags& tags);
  // Returns the message with this node's tags, unless their revision is `told`. Moves `told` to now.
  std::optional<NodeList> own_tags(std::uint64_t& told) const;

  // What a peer gets: hubs get the devices of this node, and devices and followers get all nodes. Other
  // relays get those `below` this one: its devices, its followers, and their devices.
  enum class Part { own_devices, below, all };
  // Returns what changed since `told`, and moves it to now. Returns the whole list if `told` has no value or
  // is too old. O(changes), or O(nodes) for the whole list.
  std::vector<NodeList> news(Part part, std::optional<std::uint64_t>& told, Milliseconds now) const;
  // Returns which nodes appeared, moved, changed their tags and left since the last call, except for this
  // one.
  std::vector<NodeEvent> take_events();

  std::vector<NodeInfo> nodes() const;
  RosterMetrics metrics() const;
  // Returns how many hubs are in a list that isn't in doubt. O(nodes).
  std::size_t sure_hubs() const;

 private:
  struct Listing {
    NodeId by;  // Whose list it is.
    NodeList::Entry entry;
    Milliseconds since;
    std::optional<Milliseconds> doubted;
  };
  struct Row {
    std::vector<Listing> listings;
    std::optional<NodeList::Entry> shown;  // By nodes(). Nothing while the row is new.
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
  void put(const NodeId& by, const NodeList::Entry& entry, Milliseconds now);
  template <class Predicate>
  void drop(Rows::value_type& row, const Predicate& is_over);
  void doubt_others(const NodeId& by, Milliseconds now);
  bool is_below(const NodeId& by) const { return by == self_ || followers_.contains(by); }
  void note_list_of(const NodeId& follower);
  // Works out what nodes() shows of the rows that changed.
  void settle();
  void settle(Rows::iterator row);
  void show(Row& row) const;
  static NodeInfo info(const Row& row);
  // Returns nothing if the node isn't in this part.
  std::optional<NodeList::Entry> entry(const Rows::value_type& row, Part part, Milliseconds now) const;

  const NodeId self_;
  const Milliseconds grace_;
  mutable std::mutex mutex_;  // Guards everything below.
  Rows rows_;
  std::set<NodeId> touched_;  // Rows that settle() must look at.
  bool has_doubts_ = false;
  std::uint64_t ignored_ = 0;
  Changes own_changes_;  // Of the devices of this node.
  Changes below_changes_;
  Changes all_changes_;
  std::map<NodeId, std::optional<Milliseconds>> followers_;  // With the time since which each is none.
  std::vector<NodeEvent> events_;
  NodeTags own_tags_;
  std::atomic<std::uint64_t> own_revision_ = 0;  // Of `own_tags_`. Readers need no lock.
};

}  // namespace syncline
