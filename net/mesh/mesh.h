// Runs a node: its listener, its dials, its links and its timers. Carries out what the Topology decides.
//
// Use this class on the loop's thread only; open() may also run before the loop does. Other threads read its
// state from a Board and reach it through a Mailbox.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/admission/entrance.h"
#include "net/login/own_token.h"
#include "net/mesh/group_talk.h"
#include "net/mesh/guests.h"
#include "net/mesh/hub_list.h"
#include "net/mesh/hub_switches.h"
#include "net/mesh/hub_visits.h"
#include "net/mesh/kept_addresses.h"
#include "net/mesh/links.h"
#include "net/mesh/network_watch.h"
#include "net/mesh/relay_talk.h"
#include "net/mesh/reporter.h"
#include "net/mesh/roster_talk.h"
#include "net/peers/topology.h"
#include "net/tcp/dial.h"
#include "net/tcp/listener.h"
#include "store/grants.h"

namespace syncline {

class Mesh final : private TcpLink::Owner {
 public:
  // Reads the files of NodeOptions::security and starts to listen. `options` must come from checked().
  // `replica` and `loop` must outlive the mesh.
  static Result<std::unique_ptr<Mesh>> open(Replica& replica, NodeOptions options, uv_loop_t* loop,
                                            std::shared_ptr<Board> board);
  ~Mesh();

  std::uint16_t port() const { return listener_ ? listener_->address().port : std::uint16_t{0}; }
  const std::string& address() const { return topology_.address(); }
  // Returns what this node proves to its peers.
  Identity identity() const { return links_.tls() ? links_.tls()->identity() : Identity(); }
  const std::shared_ptr<Mailbox>& mailbox() const { return mailbox_; }
  std::vector<std::string> file_warnings() const {
    return links_.tls() ? links_.tls()->warnings() : std::vector<std::string>();
  }
  const std::shared_ptr<Roster>& roster() const { return roster_talk_.roster(); }
  Surroundings first_surroundings() const { return topology_.first_surroundings(); }
  Entrance entrance(std::shared_ptr<Board> board);

  // Call it before start().
  void screen_connections(std::function<bool(int socket)> screen) {
    if (listener_) listener_->screen(std::move(screen));
  }
  // Starts to dial.
  void start();
  void join(const std::string& address);
  void forget(const std::string& address);
  void sync_now();
  // Call it after Roster::set_own_tags().
  void tell_tags();
  // See Node::reconnect().
  void reconnect();
  // Encrypts new links with these secrets or certificates. Ends the links whose peers they no longer
  // prove. Dials soon where the old ones failed. Calls
  // check_access().
  void set_tls(std::shared_ptr<const TlsContext> tls);
  // Ends links whose peers may do more or less than before.
  void check_access();
  // See Node::log_in().
  void log_in(const std::string& token);
  void adopt(std::string names, std::string keyspace, std::chrono::milliseconds duration);
  void pause();
  void resume();
  void block(std::set<std::string> addresses);

  // The node is about to stop, and needs a hub soon. From now on, it dials without long pauses, and a device
  // replaces a hub if all its hubs are silent.
  void hurry();
  // Frees the port. A callback may call it.
  void stop_listening() {
    if (listener_) listener_->stop();
  }
  // The links say goodbye for good when drain() ends them.
  void leave();
  // Stops listening and dialling. Ends each link when it has sent all its frames, or after `limit`.
  void drain(std::chrono::milliseconds limit);
  // Returns whether all links are gone after drain().
  bool drained() const { return state_ == State::draining && links_.empty(); }
  // Like drain(), but doesn't wait. The loop later delivers what fits into the queues, without using the
  // replica.
  void drain_now(std::chrono::milliseconds limit);
  // Ends all links without using the loop, whose handles the application has closed.
  void abandon();

 private:
  using Milliseconds = std::chrono::milliseconds;

  // running <-> paused, and from both to draining, which is final.
  enum class State {
    running,
    paused,    // Has no links, dials nobody and refuses connections.
    draining,  // Its links send their last frames, and end.
  };
  struct StoredAddresses {
    KeptAddresses own;  // What this node knows.
    HubList shared;     // What all hubs know.
  };

  Mesh(Replica& replica, NodeOptions options, uv_loop_t* loop, std::shared_ptr<Board> board,
       std::unique_ptr<Listener> listener, std::shared_ptr<Mailbox> mailbox,
       std::shared_ptr<const TlsContext> tls);
  void answer_mailbox();

  // Events of the links.
  void handle_greeted(TcpLink& link) override;
  void handle_event(TcpLink& link, const SessionEvent& event) override;
  void handle_note(TcpLink& link, RelayNote note) override;
  void handle_ended(TcpLink& link, const LinkError& reason) override;
  void finish_event() override;

  void handle_connection(Connected connected);
  bool handle_resolved(const std::string& name, DialOrder& found);
  void handle_dialled(const std::string& address, const WebRoute& route, Dial::Outcome connected);
  // Closes a link for a reason of our own, which doesn't count as a failure of the peer.
  void dismiss(TcpLink& link, const std::string& reason, Milliseconds linger = TcpLink::linger_max);
  // Sends the address of a hub to the devices of this node.
  void tell_devices(const std::string& hub);

  // Sets `changed_` if the link may lead to an address. A device has none, and neither has a stranger.
  void note_change(const LinkPeer& peer);
  // Tells the hubs of a device which of them sends it all changes.
  void choose_feeds();
  // Swaps the roles of the hubs of a device, replaces one, or leaves one that it no longer needs.
  void review_hubs();
  void replace_silent_hub();
  // Leaves the hubs with which this hub has nothing in common, and visits them when that may have changed.
  void review_visits();
  void visit_hubs();
  // Gives the links their roles in a cluster with relays, and closes those that have none.
  void review_relays();
  // Takes the first lists that hubs have sent, and looks at the needs of a device if they may have changed.
  void follow_groups();
  // Takes over new keys of JWTs or a new token of this device, and logs refused logins.
  void follow_files();
  void dial_due();
  void dial(const std::string& address);
  std::unique_ptr<Dial> make_dial(const std::string& address, const Result<WebRoute>& route,
                                  std::function<void(Dial::Outcome)> done, Dial::Resolved resolved);
  // Carries out the next step of a switch to another hub.
  void review_switch();
  void dial_candidate(const std::string& address);
  void handle_candidate(const std::string& address, const WebRoute& route, Dial::Outcome connected);
  // Asks the app for a proxy. Fails like proxy_for().
  Result<WebRoute> route_to(const std::string& url);
  // Call it after a function of the app that may have taken long.
  void resume_after_app();
  void cancel_dial(const std::string& address);
  void cancel_dials();
  void keep_addresses();
  // Tells the topology what the replica has learned from the hubs that it has loaded from.
  void follow_first_sync();
  void inherit_doubts();

  // Keeps one of two links after reconnect(): the old one only if it has answered.
  void choose_survivor(TcpLink& newer);

  // A device whose links are all quiet rests: only the watch timer runs, and less often.
  void set_resting(bool is_resting);
  void start_timers();
  void review_peers();
  // Called by the timers.
  void handle_dial_timer();
  void handle_watch_timer();
  void handle_roster_timer();
  void handle_relay_timer();
  void write_marks();
  void handle_drain_timer();

  Milliseconds now() const { return Milliseconds(uv_now(loop_)); }

  const NodeOptions options_;
  uv_loop_t* const loop_;
  const std::unique_ptr<Listener> listener_;  // Null if this node only dials.
  const std::shared_ptr<Mailbox> mailbox_;
  Topology topology_;
  StoredAddresses stored_;
  Reporter reporter_;
  TcpLinks links_;
  RosterTalk roster_talk_;
  Guests guests_{reporter_, roster_talk_};
  GroupTalk groups_;
  HubVisits visits_;
  HubSwitches switches_;
  std::optional<RelayTalk> relays_;  // Nothing unless this node takes part in the choice of relays.
  TokenFile token_file_;
  const Grants grants_;
  std::uint64_t grants_seen_ = 0;                       // Their revision when the last link to a hub ended.
  std::map<std::string, std::unique_ptr<Dial>> dials_;  // The running ones, by address.
  std::unique_ptr<Dial> candidate_dial_;                // Of a switch. Null unless it runs.
  NetworkWatch network_;
  std::map<std::uint64_t, std::uint64_t> probes_;  // Of the last reconnect(), by the numbers of the links.
  bool is_resting_ = false;
  std::optional<Milliseconds> hurries_since_;
  Credentials::Files files_seen_;  // At the last check of all links.
  State state_ = State::running;
  bool changed_ = false;  // Since the last event, addresses have changed, or which of them have a link.
  Handle<uv_timer_t> dial_timer_;
  Handle<uv_timer_t> watch_timer_;
  Handle<uv_timer_t> roster_timer_;
  Handle<uv_timer_t> relay_timer_;  // These two are null without `relays_`.
  Handle<uv_timer_t> mark_timer_;
  Handle<uv_timer_t> drain_timer_;
};

}  // namespace syncline
