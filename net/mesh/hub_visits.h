// Keeps hubs apart that carry nothing in common. See "Visits" in sync/border/README.md.
//
// A link between such hubs is a visit: they exchange prefixes, addresses and the lists of the cluster, and
// then the hub that dialled leaves. A hub visits the others again when it may have come to share something.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/mesh/links.h"
#include "net/peers/topology.h"

namespace syncline {

class HubVisits {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // A visit lasts until both hubs are in sync, within these bounds.
  static constexpr int ticks_min = 3;
  static constexpr int ticks_max = 30;

  // All arguments must outlive this object.
  HubVisits(const Replica& replica, const NodeOptions& options, Topology& topology, const TcpLinks& links)
      : replica_(replica), options_(options), topology_(topology), links_(links) {}

  // Finds out whether the link to a hub is a visit. Call it when the hub's first list has arrived.
  void handle_listed(const LinkPeer& hub, Milliseconds now);
  // Returns whether the link was a visit, so that its end is no failure.
  bool handle_ended(const LinkPeer& peer, Milliseconds now);
  // Follows the keyspaces and members of this hub. Returns whether addresses have changed. Call it once a
  // tick.
  bool review(Milliseconds now);
  // Returns the visits that this hub shall end.
  std::vector<TcpLink*> finished(Milliseconds now) const;

  // Makes all hubs due that are apart, and prolongs the visits that are under way.
  void visit_all(Milliseconds now);
  // Fulfils the promise in answer_waiters(), once each hub that is due has sent its list or failed.
  void add_waiter(std::shared_ptr<std::promise<void>> waiter) { waiters_.push_back(std::move(waiter)); }
  void answer_waiters(Milliseconds now);

 private:
  using Names = std::vector<std::string>;

  bool is_of_other_group(const std::optional<KeyspacePrefixes>& prefixes) const;
  bool is_shut_off(const LinkPeer& hub) const;
  bool is_fellow_member(const std::optional<NodeId>& node) const;
  void judge(const LinkPeer& hub, const Names& keyspaces, Milliseconds now);
  bool read_members();
  bool read_strays(const Names& keyspaces);
  bool must_survey();
  bool update_book(bool has_news);

  const Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  const TcpLinks& links_;
  std::map<std::uint64_t, Milliseconds> visits_;  // When each began, by the number of its link.
  std::vector<std::shared_ptr<std::promise<void>>> waiters_;

  std::set<std::string> members_;
  Names strays_;                // The keyspaces of this hub outside its prefixes, sorted.
  std::uint64_t revision_ = 0;  // Of the lists at the last survey.
  std::size_t ticks_to_skip_ = 0;
};

}  // namespace syncline
