// Decides which peers a node lets in and what they may do there, whatever transport brings them.
//
// A node has one PeerAdmission, with what all links share: credentials, quotas, adoptions and the room for
// devices. Each link has a Visit, through which its transport asks. Transports decide nothing themselves.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "net/admission/credentials.h"
#include "net/grants/grant_service.h"
#include "net/peers/adoptions.h"
#include "net/peers/quota.h"
#include "store/core/async/shared_replica.h"
#include "sync/session.h"

namespace syncline {

// The step in which bytes are read before the greeting is complete. It is too small to also hold a data
// frame. So an unwanted peer is refused before any of its data is merged.
inline constexpr std::size_t greeting_step_bytes = 16;

// Any thread may call it.
class PeerAdmission {
 public:
  class Visit;
  using Milliseconds = std::chrono::milliseconds;

  PeerAdmission(Replica& replica, const NodeOptions& options);

  const std::shared_ptr<Credentials>& credentials() const { return credentials_; }
  // Returns the number for a new link; see LinkPeer::link.
  std::uint64_t next_link() { return ++links_; }
  // See Node::adopt(). Each link follows at its next Visit::start_adoptions().
  void adopt(std::string names, std::string keyspace, Milliseconds duration);
  // While the node is paused or stops, it admits no peer, and Visit::check_open() fails.
  void set_open(bool is_open) { is_open_ = is_open; }
  // Forgets the quotas of quiet names, because no list bounds the names of users.
  void forget_unused();
  // Lets a hub's grants follow these rules, which may be null; see GrantService::use(). Starts the grants if
  // the rules have roles, if Security::grants is set, or if a hub with logins has stored grants. Any other
  // hub with logins starts them when it needs them (net/grants/roleless_grants.h).
  Result<void> use_roles(std::shared_ptr<const RulesFile> rules, bool roles_only = false);
  // Sets GrantService::Options::visit_hubs. Call it before use_roles().
  void set_visit_of_hubs(std::function<void()> visit);
  void stop_grants();

 private:
  bool has_grants_for_logins() const;
  // Hold `starting_grants_` for these two.
  Result<void> start_grants();
  Result<void> start_roleless_grants();
  Milliseconds now() const { return replica_->now().monotonic; }
  Credentials::Moment wall() const { return Credentials::Moment(replica_->now().wall); }

  const SharedReplica replica_;
  const std::size_t devices_max_;
  const std::size_t bytes_per_second_;
  const std::size_t changes_per_second_;
  const std::shared_ptr<Credentials> credentials_ = std::make_shared<Credentials>();
  std::atomic<bool> is_open_{true};
  std::atomic<std::uint64_t> links_{0};
  std::atomic<std::uint64_t> adoption_calls_{0};

  std::atomic<bool> are_grants_stopped_{false};
  std::mutex starting_grants_;                          // Guards the next three.
  std::optional<GrantService::Options> grant_options_;  // Empty on a device.
  std::shared_ptr<const RulesFile> rules_;
  bool roles_only_ = false;

  std::mutex mutex_;  // Guards the fields below. No call of the replica happens under it.
  std::size_t devices_ = 0;
  std::map<std::string, DeviceQuotas, std::less<>> quotas_;  // By name.
  Adoptions adoptions_;
};

// The admission of one link: prove() if the peer has a proof, admit() after its greeting, and then end().
//
// Use it on the thread of the link's transport. After a Denial, the transport must end the link.
class PeerAdmission::Visit {
 public:
  // All arguments must outlive the visit, which sets `peer.proof` and `peer.admitted`.
  Visit(PeerAdmission& admission, LinkPeer& peer, Replica::Link& link)
      : admission_(admission), peer_(peer), link_(link) {}
  ~Visit() { end(); }
  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

  // Limits the session to what the peer has proved. Call it before the session gets any bytes.
  void prove(Proof proof);
  // Takes a later token of the peer.
  [[nodiscard]] std::optional<Denial> renew(std::string_view token);
  // Lets Security::access say what the peer may do in new keyspaces. Returns whether there were any.
  bool answer_questions();
  // Accepts the peer, unless it is one device too many.
  [[nodiscard]] std::optional<Denial> admit();
  // Gives the room of a device back.
  void end();

  // Returns why the peer's proof no longer holds, or nothing. Gives the link the user's newest roles.
  std::optional<Denial> check();
  // Returns when check() fails at the latest, because the proof expires. At most an hour.
  Milliseconds time_left() const;
  // Like check(), but also asks Security::access again.
  std::optional<Denial> check_anew();
  // Like check(), but only looks at the roles, which is cheap enough for each frame.
  std::optional<Denial> check_roles();
  std::optional<Denial> check_open() const;
  // Counts bytes that the session got, and the changes in them. Returns how long to read nothing.
  Milliseconds charge(std::size_t bytes);

  // Asks the peer for the passes that new calls of adopt() or new keyspaces allow. Call it before sending.
  void start_adoptions();
  void handle_adopted(const PeerAdopted& adopted);

 private:
  void follow_roles();
  void note_user();
  std::optional<Denial> after_answer(std::optional<Denial> denial);

  PeerAdmission& admission_;
  LinkPeer& peer_;
  Replica::Link& link_;
  Credentials::Files checked_;        // See Credentials::check().
  Credentials::Files asking_;         // Null unless the application decides about this peer.
  std::uint64_t adoption_calls_ = 0;  // How many the link has followed.
  // While a pattern of keyspaces covers the peer: the revision of the lists to which it was applied.
  std::optional<std::uint64_t> adopted_lists_;
  std::optional<Milliseconds> answer_due_;  // See after_answer().
  std::size_t file_credit_ = 0;             // Bytes that were charged before they turned out to be of a file.
  bool takes_room_ = false;
  bool is_user_noted_ = false;
};

}  // namespace syncline
