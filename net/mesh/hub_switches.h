// Switches a device to a hub that it likes better, or away from hubs that don't serve it. See
// sync/border/README.md.
//
// The device keeps its old link until the new hub, the *candidate*, has proved itself. So a switch never
// leaves it without a hub, and a failed one changes nothing. One switch runs at a time.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "net/mesh/links.h"
#include "net/peers/topology.h"
#include "net/tcp/dial_order.h"

namespace syncline {

class HubSwitches {
 public:
  using Milliseconds = std::chrono::milliseconds;

  // All arguments must outlive this object.
  HubSwitches(const Replica& replica, const NodeOptions& options, Topology& topology, const TcpLinks& links);

  struct Step {
    std::string dial{};             // Dial this beside all other dials, and report to the functions below.
    TcpLink* takes_over = nullptr;  // It becomes the active hub.
    TcpLink* leaves = nullptr;      // Close its link.
  };
  // Returns what to do. Call it once a tick, and when the candidate's first list has arrived.
  Step review(Milliseconds now);

  // Narrows what the dialled name has resolved to. Returns false if that ends the switch.
  bool handle_resolved(DialOrder& records, bool is_proxy, Milliseconds now);
  // Returns whether the failure is that of the dialled address, and not only of one of its records.
  bool handle_dial_failure(Milliseconds now);
  void handle_connected(const TcpLink& link, Milliseconds now);
  // Call it for each link that ends. Returns whether that link was on trial.
  bool handle_ended(const LinkPeer& peer, Milliseconds now);
  // Gives up the switch. Returns the link on trial, or null.
  TcpLink* cancel();

  bool is_switching() const { return state_ != State::idle; }
  bool is_dialling() const { return state_ == State::dialling; }
  // Returns whether a switch has made this link, and the device doesn't rely on it yet.
  bool is_on_trial(const LinkPeer& peer) const {
    return state_ == State::proving && switch_.way != Way::roles && peer.link == switch_.to;
  }

 private:
  // idle -> dialling -> proving -> retiring -> idle, and from each to idle. A swap of roles only proves.
  enum class State {
    idle,
    dialling,
    proving,   // The candidate must have its cluster's data, accept the device, and catch up.
    retiring,  // The old hub gets time to answer what it was asked.
  };
  enum class Way {
    address,  // The candidate has an address in the book.
    record,   // It is another record of the name that the old link has dialled.
    roles,    // It is the reserve hub.
  };
  struct Switch {
    Way way = Way::address;
    bool is_escape = false;  // Any hub that serves the device will do.
    std::uint64_t from = 0;  // The numbers of the links.
    std::uint64_t to = 0;
    std::string dialled{};
    std::string target{};  // The address or record to shun after a failure.
    Milliseconds until{0};
    std::map<std::string, Version> goal{};  // What the old hub had of each keyspace.
  };

  Step plan(bool is_escape, Milliseconds now);
  bool plan_address(Milliseconds now);
  bool plan_roles(Milliseconds now);
  bool plan_record();
  void begin_proof(const LinkPeer& candidate, Milliseconds now);
  Step judge(Milliseconds now);
  bool has_caught_up(TcpLink& candidate) const;
  bool is_stranded() const;
  void fail(Milliseconds now);
  void look_soon(Milliseconds now);

  const Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  const TcpLinks& links_;
  const Milliseconds interval_;  // 0 if the device only escapes.
  HubChoice escapes_;
  State state_ = State::idle;
  Switch switch_;
  Milliseconds looks_at_{0};     // 0 before the first review.
  std::uint64_t looked_up_ = 0;  // The link whose name had the last turn.
};

}  // namespace syncline
