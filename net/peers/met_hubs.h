// The hubs that this hub has met in this run, and that have neither left nor been forgotten.
//
// A hub can't tell dead peers from a partition. So it forgets absent ephemeral hubs only while it reaches
// more than half of all, itself included. Otherwise it is *outnumbered*, and new hubs on its side don't
// change that. They take over its count instead. Without such a doubt, what peers say about ephemeral hubs
// doesn't count, or new hubs would inherit the dead.
//
// Once the cluster has had relays, a hub has *reached* those in its list of nodes, with or without a link.
//
// It only decides. It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/peers/address_book.h"
#include "net/peers/fleet_view.h"
#include "net/peers/link_peers.h"
#include "net/peers/seed_names.h"
#include "sync/link/hub_doubts.h"

namespace syncline {

class MetHubs {
 public:
  using Milliseconds = std::chrono::milliseconds;
  struct View {
    const LinkPeers& links;
    const SeedNames& names;
    const AddressBook& book;
    // Each joined name has just been resolved, and each of its records answers.
    bool reaches_all_records = false;
    const FleetView* fleet = nullptr;
  };

  void handle_greeted(const LinkPeer& hub, Milliseconds now);
  // Records the end of the last link to a hub.
  void handle_lost(const NodeId& node, Milliseconds last_heard);
  // Call it while the book still has that node's addresses.
  void handle_left(const NodeId& node, const AddressBook& book, const SeedNames& names);
  // Returns whether `join` still leads to this address, although its last hub has left and none answers
  // there.
  bool is_vacated(const std::string& address, const AddressBook::Entry& entry, const SeedNames& names) const;
  // Returns whether this hub knows the other one, or knows that it has ended. Then a peer's word adds
  // nothing.
  bool knows_better(const NodeId& node) const { return contains(node) || ended_.contains(store_of(node)); }
  // Counts a hub that only a peer has met.
  void add_missed(const NodeId& node, const MissedHub& hub, Milliseconds now);
  // Takes over the count of a peer that is cut off. Call it after add_missed().
  void join_minority(const HubDoubts& doubts);
  // Keeps the signs that absent hubs have ended, because they may pass. Call it before showing a count.
  void note_signs(const View& view);
  // Forgets the hubs that have been away for `forget_after` and may be forgotten, also in the book. Returns
  // whether a hub or a count has changed.
  bool tend(const View& view, AddressBook& book, Milliseconds forget_after, Milliseconds now);

  // ---- a cluster with relays ----
  // From now on, only the list says which hubs are reached. A link in reserve outlasts a partition for long.
  void count_listed() { counts_listed_ = true; }
  void handle_listed(const NodeId& node, const std::string& address, Milliseconds now);
  void handle_unlisted(const NodeId& node, Milliseconds now);
  // Returns whether a run on this node's store is listed.
  bool is_listed(const NodeId& node) const;
  // Returns how many hubs are listed. They come first in stores().
  std::size_t listed() const;
  // Returns whether the hub was taken for ephemeral until now.
  bool note_lasting(const NodeId& node);
  // Stops missing the hubs at this address. The book may have had no room for it.
  void forget(const std::string& address);

  bool has_majority(const View& view) const;
  // Returns the absent lasting hubs. A hub that `is_cut_off` adds the ephemeral ones, and its count.
  HubDoubts doubts(const View& view, bool is_cut_off) const;
  bool has_ephemeral() const;
  bool contains(const NodeId& node) const { return hubs_.contains(store_of(node)); }
  // Returns the stores of the hubs that count.
  std::vector<std::string> stores(const View& view) const;

 private:
  static constexpr std::size_t ended_max = 256;
  // A list shows a loss up to so long after the hub's last word: `dead_after`, and a tick for each hop.
  static constexpr std::chrono::seconds list_delay{13};

  // What shows that an ephemeral hub with a successor has ended. A link to the hub takes each sign back.
  enum class Sign : std::uint8_t {
    none,
    unlisted,  // The joined names have dropped its address. It holds until one lists the address again.
    refused,   // Its port has refused a connection, or another hub has answered there.
  };
  struct Hub {
    NodeId node{};
    std::string address;  // Empty if it can't be dialled.
    bool is_ephemeral = false;
    std::optional<Milliseconds> away_since{};
    Sign sign = Sign::none;     // At the last note_signs().
    bool is_latecomer = false;  // It has joined the outnumbered side, so it counts for neither.
    bool is_listed = false;
  };
  struct Count {
    std::size_t reached = 0;
    std::size_t missed = 0;
  };

  bool is_reached(const Hub& hub, const View& view) const {
    return counts_listed_ ? hub.is_listed : view.links.lead_to(hub.node);
  }
  Count count(const View& view) const;
  bool has_successor(const Hub& hub) const;
  Sign sign_of(const Hub& hub, const View& view) const;
  bool is_replaced(const Hub& hub, const View& view) const { return sign_of(hub, view) != Sign::none; }
  bool has_surely_ended(const Hub& hub, const View& view) const;
  void note_ended(const std::string& store);

  Milliseconds newcomer_at_ = Milliseconds::min();  // When a hub was last met for the first time.
  NodeId newcomer_{};                               // That hub.
  std::map<std::string, Hub> hubs_;                 // By store.
  bool is_outnumbered_ = false;                     // At the last tend().
  std::size_t own_weight_ = 1;                      // How many hubs this one stands for; see join_minority().
  Milliseconds tended_at_{0};
  bool counts_listed_ = false;
  // The last stores that have left, or were ephemeral and are forgotten. The numbers give their order.
  std::map<std::string, std::uint64_t> ended_;
  std::uint64_t endings_ = 0;
  std::set<std::string> vacated_;  // Numeric addresses, for as long as `join` leads to them.
};

}  // namespace syncline
