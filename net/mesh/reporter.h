// Reports what happens to the links of a node: in the replica's log, to NodeOptions::on_peer, and on the
// Board.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/crypto/identity.h"
#include "net/login/own_token.h"
#include "net/mesh/board.h"
#include "net/mesh/refusals.h"
#include "net/mesh/tcp_link.h"
#include "net/peers/expiry_watch.h"
#include "net/peers/topology.h"
#include "store/health/health_admin.h"

namespace syncline {

class Reporter {
 public:
  // `replica`, `options` and `topology` must outlive the reporter.
  Reporter(Replica& replica, const NodeOptions& options, const Topology& topology,
           std::shared_ptr<Board> board);

  // Writes a line to the log. Leaves out what is empty.
  void log(LogLevel level, std::string_view text, const std::string& peer = {},
           const std::string& reason = {}) const;

  // The link is new, or something else than its traffic has changed.
  void handle_changed(const TcpLink& link);
  void handle_admitted(const LinkView& link);
  // This node ended the link for a reason of its own.
  void handle_closed(const LinkView& link, const Error& reason);
  // The link ended because of its peer.
  void handle_failed(const LinkView& link, const LinkError& reason);
  void handle_adopted(const LinkPeer& peer, const PeerAdopted& adopted) const;
  void handle_refused(const LoginStatus::Refusals& logins) const;
  // The addresses changed, or which of them have a link. O(addresses).
  void handle_addresses(const LinkPeers& links, bool is_stopping);

  // Updates the Board if something changed, and then calls on_peer for each peer that connected or was lost.
  void post();
  // Reports if this node's certificate or token expires soon.
  void check_expiry(const Identity& identity);
  // Notes a new token of this device's user.
  void handle_token(std::string_view token);
  LoginNeed& login() { return login_; }
  // Logs how many refusals had no line of their own since the last call.
  void sum_up_refusals();
  // Warns, at most once a minute, if the process can open no file. libuv then closes new links without a
  // word.
  void check_descriptors();
  // Lets the replica log its new findings, if that is due.
  void tend_health() const { health_.tend(); }
  const HealthAdmin& health() const { return health_; }
  // Updates the Board for the last time.
  void close();

 private:
  struct DeviceLink {
    std::uint64_t number = 0;
    NodeId node{};
    std::shared_ptr<const PeerRow> row;
  };

  void add_device(const LinkPeer& peer);
  void remove_device(const LinkPeer& peer);
  void check_login();
  void show(const LinkView& link);
  PeerRow row_of(const LinkView& link) const;
  void handle_ended(const LinkView& link, const LinkError& reason);

  Replica& replica_;
  const NodeOptions& options_;
  const Topology& topology_;
  const std::shared_ptr<Board> board_;
  const HealthAdmin health_{replica_};
  std::map<std::string, std::vector<DeviceLink>> devices_;  // By store and name; the newest link is last.
  std::multiset<std::string> urls_;  // Of the admitted links. A URL has two while the device switches.
  Refusals refusals_;
  ExpiryWatch expiry_;
  std::chrono::milliseconds descriptors_due_{0};  // On the monotonic clock.
  LoginNeed login_;
  bool needs_login_ = false;       // What the replica was told last.
  std::vector<PeerState> events_;  // Waiting for on_peer.
  Board::News news_;               // Since the last post().
  bool has_news_ = false;
  std::optional<Surroundings> around_;  // Nothing if the replica knows them.
};

}  // namespace syncline
