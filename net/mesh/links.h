// The links of a node. Opens them on connected sockets, and checks that their peers are alive.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "net/mesh/tcp_link.h"
#include "net/peers/stall_clock.h"
#include "net/peers/topology.h"

namespace syncline {

class TcpLinks {
 public:
  // `topology` names this node and knows of other hubs. `tls` is null if links aren't encrypted. All other
  // arguments must outlive the links.
  TcpLinks(TcpLink::Owner& owner, Replica& replica, const NodeOptions& options, uv_loop_t* loop,
           std::shared_ptr<Mailbox> mailbox, const Topology& topology, std::shared_ptr<const TlsContext> tls);

  // Lets new links take part in the choice of relays.
  void choose_relays() { shared_.chooses_relays = true; }
  // Starts a link, which may end at once. `dialled` is the address that we dialled, or empty if the peer
  // dialled us. The reference is valid until remove_ended().
  TcpLink& add(Connected connected, const std::string& dialled, const WebRoute& route = {});
  // Records that the link's peer has greeted, or that the link has ended. The owner calls these at once.
  void handle_greeted(const TcpLink& link) { peers_.handle_greeting(link.peer()); }
  void handle_ended(const TcpLink& link);
  // Destroys the links that have ended.
  void remove_ended() { ended_.clear(); }

  // Returns the links that haven't ended, the oldest first. They stay valid until remove_ended().
  std::vector<TcpLink*> open() const;
  // Returns the open link with this number.
  TcpLink& at(std::uint64_t number) const { return *open_.at(number); }
  // Like at(), but returns null if the link has ended.
  TcpLink* find(std::uint64_t number) const;
  // Returns whether there are links, and all are quiet.
  bool are_quiet() const;
  const LinkPeers& peers() const { return peers_; }
  const std::shared_ptr<PeerAdmission>& admission() const { return shared_.admission; }
  // Returns the options for the session of a GuestLink.
  SessionSetup guest_session() const;
  // Returns the name that this node proves. Empty if it has none.
  std::string own_name() const { return shared_.tls ? shared_.tls->identity().name : std::string(); }
  // The secrets or certificates that encrypt new links. Null if links aren't encrypted.
  const std::shared_ptr<const TlsContext>& tls() const { return shared_.tls; }
  void set_tls(std::shared_ptr<const TlsContext> tls) { shared_.tls = std::move(tls); }
  // Makes this the token of all links, if it is new. Returns whether it is.
  bool log_in(const std::string& token);
  // Returns whether this node is the device of a user, and has no token yet.
  bool lacks_token() const {
    return shared_.tls && shared_.tls->identity().is_user() && shared_.login_token.empty();
  }
  // Returns whether no link is left, not even one that has ended.
  bool empty() const { return open_.empty() && ended_.empty(); }

  // Ends the links whose peers are dead. Call it at the start, and then once per check_interval().
  void check();
  // Notes that check() came less often on purpose.
  void resume_checks() { stalls_.restart(now()); }
  std::chrono::milliseconds check_interval() const { return stalls_.interval(); }
  // Returns how many sockets of ended links aren't closed yet.
  std::size_t closing() const { return *shared_.closing; }

 private:
  std::chrono::milliseconds now() const { return std::chrono::milliseconds(uv_now(shared_.loop)); }

  TcpLink::Owner& owner_;
  TcpLink::Shared shared_;
  const Topology& topology_;
  const SessionSetup session_;  // Of each link, except for the tick interval and other hubs.
  std::mt19937_64 random_;
  StallClock stalls_;
  std::map<std::uint64_t, std::unique_ptr<TcpLink>> open_;  // By number.
  std::vector<std::unique_ptr<TcpLink>> ended_;             // Until remove_ended().
  LinkPeers peers_;                                         // Of `open_`.
};

}  // namespace syncline
