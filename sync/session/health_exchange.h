// What only a peer can tell a replica about its health: how its clock stands, whether an absent hub still
// syncs through that peer, and which hubs that peer misses.
//
// Internal to sync/ and store/.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/link/hub_doubts.h"
#include "sync/link/link_delay.h"
#include "sync/time.h"

namespace syncline {

struct LinkContext;

class SYNCLINE_EXPORT HealthExchange {
 public:
  using Millis = std::chrono::milliseconds;
  using Names = std::vector<std::string>;  // Addresses, and ids of stores.

  explicit HealthExchange(LinkContext& link) : link_(link) {}

  // Fails like HealthMessage::parse().
  Result<void> handle(std::string_view body, Time now);
  // Returns false if there is nothing to send.
  bool send(Time now);

  // Returns how far the peer's wall clock is ahead of this one, once the peer has told it.
  std::optional<Millis> clock_lead() const { return clock_lead_; }
  // Returns the peer's wall clock at a time of this replica's monotonic clock. It is rather early than late,
  // and doesn't follow a step of the wall clock here.
  std::optional<Millis> clock_at(Millis monotonic) const {
    return clock_lead_ ? std::optional(clock_origin_ + monotonic) : std::nullopt;
  }

  // Returns about how long the messages of the peer, another hub, wait in the link's queues.
  Millis link_delay() const;
  Millis link_began() const;
  // Returns when the peer's last bytes came.
  Millis heard_at() const;

  // Tells the peer this hub's doubts, which must be within a message's limits. Returns whether they are new.
  bool set_doubts(const HubDoubts& doubts);
  const HubDoubts& peer_doubts() const { return peer_doubts_; }
  // Returns once whether the peer has changed peer_doubts().
  bool take_new_doubts();

  // ---- between hubs; each setter returns whether the link has a new message to send ----
  // Asks the peer about these peers, from now on. Leaves out the names that exceed a message's limits.
  bool set_missed(Names names);
  bool peer_reaches(std::string_view name) const;
  const Names& missed_by_peer() const { return missed_by_peer_; }
  // Tells the peer to which of missed_by_peer() this replica has a link.
  bool set_reached(Names names);
  // Returns once whether the peer has changed missed_by_peer().
  bool take_question();
  // Tells the peer whether this hub is about to leave, ahead of each later acknowledgement and answer.
  bool set_leaving(bool is_leaving);
  bool is_peer_leaving() const { return is_peer_leaving_; }

 private:
  struct Told {
    Names names;
    bool is_sent = true;

    bool set(Names next);
  };

  bool must_compare_clocks(Time now) const;
  LinkDelay::Stamp poll_stamp(Time now);

  LinkContext& link_;
  std::optional<Time> clock_told_;
  bool owes_clock_ = false;
  std::optional<Millis> clock_lead_;
  Millis clock_origin_{0};
  LinkDelay delay_;
  Millis stamp_origin_{0};            // Stamps count on from the first clock that was told.
  std::optional<Millis> busy_since_;  // Of a link to a device.
  bool is_stamping_ = false;          // That device awaits a further stamp.
  Told missed_;
  Told reached_;
  Names missed_by_peer_;
  Names reached_by_peer_;
  bool has_question_ = false;
  bool is_leaving_ = false;
  bool is_peer_leaving_ = false;
  HubDoubts doubts_;
  HubDoubts peer_doubts_;
  bool has_new_doubts_ = false;
};

}  // namespace syncline
