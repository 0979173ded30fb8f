// Carries out the choice of relays: exchanges the notes, and gives each link its feed, its pace and its part
// of the list of nodes. See net/peers/README.md.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/mesh/links.h"
#include "net/mesh/roster_talk.h"
#include "net/peers/relay_choice.h"
#include "net/peers/topology.h"
#include "store/health/health_admin.h"
#include "store/health/roll_answers.h"

namespace syncline {

class RelayTalk {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // Each instance wakes once in a round under load, and an update takes a little over half a round.
  static constexpr Milliseconds round{250};
  // A hub's own changes wait at most so long, because a kill would lose them.
  static constexpr Milliseconds own_round{20};

  // Returns whether a node takes part. It must be a hub that any other can dial, and follow for all data.
  static bool takes_part(const Replica& replica, const NodeOptions& options, const Topology& topology);

  // All arguments must outlive this object.
  RelayTalk(Replica& replica, const NodeOptions& options, Topology& topology, const TcpLinks& links,
            RosterTalk& roster);

  // The first list of a hub has arrived.
  void handle_listed(TcpLink& link, Milliseconds now);
  void handle_note(const LinkPeer& peer, RelayNote note);
  void handle_feed(const LinkPeer& peer, const Feed& feed);
  // Returns whether the end was planned, so that it is no failure.
  bool handle_ended(const LinkPeer& peer, Milliseconds now);
  void handle_dial_failure(const std::string& address);
  // Notes that the node is about to stop.
  void leave();

  // Returns how soon review() is due because of an event. Returns nothing if none has come since the last.
  std::optional<Milliseconds> due_in() const;
  struct Review {
    bool has_changed = false;        // The topology has.
    std::vector<TcpLink*> needless;  // The caller shall close them.
  };
  // Call it also once a second.
  Review review(Milliseconds now);
  // Answers the roll calls of other relays, and notes which own calls lack hubs. Call it once a second.
  void answer_calls(Milliseconds now);
  // Writes the marks that are due. Returns when to call it again, or nothing if once a second is enough.
  std::optional<Milliseconds> write_marks();

 private:
  RelayChoice::Facts facts(Milliseconds now) const;
  LinkPace pace_of(const RelayChoice::Tie& tie) const;
  void slow_device(TcpLink& link) const;
  void apply(const RelayChoice::Tie& tie);

  Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  const TcpLinks& links_;
  RosterTalk& roster_;
  RelayChoice choice_;
  RollAnswers answers_;
  WideFrontiers frontiers_{round};
  bool has_news_ = true;
};

}  // namespace syncline
