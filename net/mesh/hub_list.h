// The addresses of all hubs, in the keyspace `syncline.hubs`. See sync/border/README.md.
//
// An address stays on the list until its hub leaves or moves, or an operator removes it. A failed link never
// changes the list.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "net/mesh/forgotten_hubs.h"
#include "net/peers/topology.h"

namespace syncline {

class HubList {
 public:
  // All arguments must outlive the list. Devices keep no list, and neither do nodes that can't leave their
  // machine.
  HubList(Replica& replica, const NodeOptions& options, Topology& topology);

  // Takes an address off the list at the next tend().
  void remove(const std::string& address);
  // Makes all hubs forget an address, whether it is listed or not.
  void forget(const std::string& address) { forgotten_.forget(address); }
  bool is_forgotten(const std::string& address) const { return forgotten_.contains(address); }
  void handle_joined(const std::string& address) { forgotten_.handle_joined(address); }
  // Notes a hub that must get on the list even if its link ends before a peer has listed it.
  void handle_admitted(const LinkPeer& peer);
  // Notes such hubs of earlier runs. Call it once, after tend(), when the book has the addresses to join.
  void recall_unlisted();
  // Returns whether the link to such a hub has ended. Call tend() at once then, because this hub may soon go,
  // too.
  bool misses_unlisted(const LinkPeers& links) const;
  // Writes removals and the addresses of linked hubs. Tells the address book what has changed on the list.
  // Returns whether anything has. If the store fails, the next call tries again.
  bool tend(const LinkPeers& links, std::chrono::milliseconds now);

 private:
  using Stores = std::map<std::string, std::string>;  // The store of each hub, by its address.

  bool read(const LinkPeers& links, std::chrono::milliseconds now);
  void write(const LinkPeers& links);
  bool try_former_addresses(std::chrono::milliseconds now);
  Stores unlisted_and_away(const LinkPeers& links);
  bool must_list(const LinkPeer& hub, const LinkPeers& links) const;
  void remove_former_ports(const LinkPeer& hub, const LinkPeers& links);

  Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  const bool is_kept_;
  ForgottenHubs forgotten_{replica_, options_, topology_};
  Stores listed_;
  Stores unlisted_;                 // Lasting hubs that were met, and haven't been listed since.
  Version read_at_;                 // The keyspace's version when `listed_` was read.
  std::set<std::string> removals_;  // Addresses whose removal isn't written yet.
};

}  // namespace syncline
