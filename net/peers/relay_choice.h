// Decides whether this hub is a relay, which relays it follows otherwise, and what each link is for.
// README.md has the rules and their reasons.
//
// It only decides. It has no socket and no clock. RelayTalk reports to it, and does what it decides.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/peers/fleet_plan.h"
#include "net/peers/hub_ranking.h"
#include "net/peers/node_id.h"
#include "sync/link/relay_link.h"
#include "wire/message.h"

namespace syncline {

class RelayChoice {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // A relay closes further links to followers, so that NodeOptions::peers_max leaves room for other relays.
  static constexpr std::size_t followers_max = 192;

  // Returns how many relays a cluster with so many instances wants, and how many it lets stay.
  static std::size_t wanted_relays(std::size_t size);
  static std::size_t allowed_relays(std::size_t size);

  struct Facts {
    Milliseconds now{0};  // On a monotonic clock.
    Milliseconds wall{0};
    std::size_t listed = 1;            // The hubs in this one's list of nodes, with itself.
    bool is_cut_off = false;           // By its own count.
    bool is_new = false;               // It awaits its first sync.
    bool is_loading = false;           // It is new, and data is on its way.
    std::set<std::uint64_t> silent{};  // The links whose peer's tick is overdue.
  };
  // What one link to a hub is for.
  struct Tie {
    std::uint64_t link = 0;
    LinkPace::Peer peer = LinkPace::Peer::other;
    Feed::Kind feed = Feed::Kind::below;  // This end's choice.
    bool keeps_mesh_pace = false;         // The peer is an outsider, or both hubs are lasting.
    bool carries_own_changes = false;     // This relay's own changes don't wait for the round here.
    bool is_needless = false;             // The caller shall close it.
    std::optional<RelayNote> note{};      // The caller shall send it.
  };
  struct Decision {
    FleetPlan plan;
    std::vector<Tie> ties;
  };
  enum class Ending { unplanned, needless, full };

  RelayChoice(const NodeId& self, bool is_lasting, std::uint64_t seed)
      : self_(self), is_lasting_(is_lasting), ranking_(seed) {}

  bool is_relay() const { return role_ != Role::follower; }
  // Returns how many relays this hub names, with itself if it is one.
  std::size_t relays() const { return own_.relays.size() + (is_relay() ? 1 : 0); }

  // Adds a link to a hub. An outsider takes no part in the choice.
  void handle_linked(std::uint64_t link, NamedRelay peer, bool is_outsider, bool is_lasting,
                     Milliseconds now);
  // These ignore links that weren't added.
  void handle_note(std::uint64_t link, RelayNote note);
  void handle_feed(std::uint64_t link, Feed::Kind kind);
  Ending handle_ended(std::uint64_t link);
  void handle_dial_failure(const std::string& address) { failed_.insert(address); }
  // Notes that this hub is about to stop.
  void leave() { is_leaving_ = true; }
  // Notes that a call has waited in vain for so many hubs.
  void handle_demand(std::size_t hubs, Milliseconds now);

  // Call it soon after each event, and once a second.
  Decision decide(const Facts& facts);

 private:
  // new_relay -> relay <-> follower, and new_relay -> follower
  enum class Role { new_relay, relay, follower };
  // This hub's end of a link.
  struct End {
    NamedRelay peer;  // Its rank is that of its note.
    bool is_outsider = false;
    bool is_lasting = false;
    Milliseconds since{0};
    std::optional<RelayNote> heard{};
    std::optional<RelayNote> told{};
    Feed::Kind their_feed = Feed::Kind::below;
    std::optional<Milliseconds> bridges_since{};  // The peer names a relay that this hub lacks.
    std::optional<Milliseconds> appointed_at{};
    bool is_shed = false;
    // Each decision overwrites these.
    bool is_silent = false;
    bool is_needed = true;
    Feed::Kind feed = Feed::Kind::below;

    bool is_to_relay() const { return heard && heard->is_relay; }
    bool serves() const { return is_to_relay() && !heard->is_leaving; }
    bool can_be_followed() const { return serves() && !heard->is_full && !is_silent; }
    bool is_to_follower() const { return heard && !heard->is_relay && their_feed == Feed::Kind::all; }
    // Returns the relays that the peer names, with itself.
    std::vector<NamedRelay> relays() const;
  };
  using Named = std::vector<NamedRelay>;

  // The steps of decide().
  Named named_relays() const;
  std::size_t count_instances(const Facts& facts, const Named& named);
  void choose_role(const Facts& facts, const Named& named, std::size_t size);
  void relay(const Named& named, std::size_t size, FleetPlan& plan);
  void appoint(const Named& named, Milliseconds now);
  void follow(const Named& named, FleetPlan& plan);
  void bridge(Milliseconds now);
  void await_relays(const Named& named, Milliseconds now, FleetPlan& plan);
  std::size_t count_direct_links(Milliseconds now);
  Tie tie_of(std::uint64_t link, End& end, Milliseconds now);

  void become(Role role, const Facts& facts);
  bool has_failed(const NamedRelay& relay) const { return failed_.contains(relay.address); }
  bool has_serving_relay() const;
  std::map<std::uint64_t, End>::iterator find_end(const NodeId& node);

  const NodeId self_;
  const bool is_lasting_;
  const HubRanking ranking_;
  Role role_ = Role::new_relay;
  std::optional<Milliseconds> role_since_;  // Nothing before the first decision.
  bool is_leaving_ = false;
  bool has_heard_ = false;
  RelayNote own_;  // What all peers hear.
  std::map<std::uint64_t, End> ends_;
  std::uint64_t active_ = 0;      // A follower's link to its active relay.
  Named remembered_;              // The last relays that this hub has named.
  std::set<std::string> failed_;  // The addresses of named relays that didn't take this hub.
  std::deque<std::pair<std::size_t, Milliseconds>> sizes_;  // Falling sizes, with their times.
  Milliseconds orphan_until_ = Milliseconds::min();
  Milliseconds appoint_at_ = Milliseconds::min();
  std::optional<Milliseconds> full_since_;
  std::optional<Milliseconds> awaits_since_;
  std::optional<Milliseconds> leaves_since_;
  std::size_t demand_ = 0;
  Milliseconds demand_until_ = Milliseconds::min();
};

}  // namespace syncline
