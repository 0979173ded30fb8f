// Decides which hubs a device needs, if hubs hold different keyspaces. See sync/border/README.md.
//
// A need is a set of keyspaces that the same hubs serve. The device wants two links for each need, of which
// one is active, and two links in any case. One link may serve many needs.
//
// Hubs that announce nothing may hold anything. So while some keyspace has fewer than two hubs, the device
// visits those hubs in turn, and stays with the ones that list it.
//
// It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/peers/address_book.h"
#include "net/peers/link_peers.h"

namespace syncline {

class HubNeeds {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // One sends a device all changes. The other only brings what the first one doesn't.
  static constexpr std::size_t hubs_wanted = 2;
  // A hub gets so many ticks to open the device's keyspaces, before the device looks elsewhere or leaves it.
  static constexpr int patience_ticks = 2;
  static constexpr std::size_t visits_max = 4;  // Links at a time that only serve to look at a hub.
  // The pause between two rounds of visits doubles from the first of these to the second.
  static constexpr int round_pause_ticks = 10;
  static constexpr Milliseconds round_pause_max = std::chrono::hours(1);

  explicit HubNeeds(Milliseconds tick) : tick_(tick), round_pause_(round_pause_ticks * tick) {}

  // What a device wants to sync.
  struct Wishes {
    KeyspacePrefixes prefixes;           // It opens all keyspaces under these.
    std::vector<std::string> keyspaces;  // Sorted.
  };
  // For links by their numbers: whether the hub has listed each of Wishes::keyspaces.
  using Listings = std::map<std::uint64_t, std::vector<bool>>;
  // Works out the needs. Call it when wishes, lists, links or prefixes in the book have changed.
  // O(keyspaces · links).
  void survey(Wishes wishes, const Listings& listings, const AddressBook& book, const LinkPeers& links,
              Milliseconds now);
  // Returns whether these prefixes cover something that the device wished for at the last survey.
  bool wants_any(const KeyspacePrefixes& prefixes) const;

  // ---- dialling ----
  using Candidates = std::vector<AddressBook::Entries::value_type*>;
  using Coming = std::vector<const AddressBook::Entry*>;
  // Returns at most `room` of the hubs in `due` to dial. `coming` are the hubs that were dialled and haven't
  // greeted. `begun` counts all links and dials.
  Candidates choose(const Candidates& due, Coming coming, const LinkPeers& links, std::size_t begun,
                    std::size_t room, Milliseconds now);
  // Records that the hub at this address has sent its list, so that this round needn't visit it.
  void note_visit(const std::string& address) { visited_.insert(address); }
  // Begins the next round of visits if it is time. Returns whether to call choose().
  bool handle_tick(Milliseconds now);
  // Returns whether the device wants to connect to the hub, because it may hold keyspaces without any link.
  bool is_awaited(const std::string& address, const AddressBook::Entry& hub, bool is_coming) const;
  // Returns whether the device has enough links for all that the hub holds, and so doesn't dial it.
  bool is_spare(const AddressBook::Entry& hub, const LinkPeers& links) const;

  // ---- links ----
  // Returns whether the hub is the first one for some need. Hubs are in the order of their links' ages,
  // unless prefer() has moved them to the front.
  bool is_active(const LinkPeer& hub, const LinkPeers& links) const;
  void prefer(const LinkPeer& hub) { preferred_[hub.link] = --preferences_; }
  // Returns whether the reserve hub could take over something from the active one.
  bool can_replace(const LinkPeer& reserve, const LinkPeer& active) const;
  // Returns the last hub without which all needs still have enough links, or null.
  const LinkPeer* needless(const LinkPeers& links, Milliseconds now) const;

 private:
  using Links = std::set<std::uint64_t>;
  struct Need {
    std::optional<std::string> prefix;  // Hubs that hold it serve the need. Nothing if only lists tell.
    Links links;
  };

  std::size_t add_listed_needs(const Listings& listings, const LinkPeers& links);
  void note_lacking(std::size_t lacking, Milliseconds now);
  std::vector<const LinkPeer*> ranked(const LinkPeers& links) const;
  bool is_needless(std::uint64_t link, const Links& among) const;
  bool may_visit(const Coming& coming, const LinkPeers& links, Milliseconds now) const;

  Milliseconds tick_;
  Wishes wishes_;
  std::vector<Need> needs_;
  bool has_seen_groups_ = false;  // A linked hub holds only some keyspaces.

  std::size_t lacking_ = 0;  // How many keyspaces and wished prefixes have too few links.
  Milliseconds visits_from_{0};
  std::set<std::string> visited_;  // In this round.
  Milliseconds round_pause_;
  Milliseconds next_round_{0};

  std::map<std::uint64_t, std::int64_t> preferred_;  // By link. The smallest number goes first.
  std::int64_t preferences_ = 0;
};

}  // namespace syncline
