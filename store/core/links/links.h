// The links of a replica: their sessions, and whether they must hear of new work.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "crdt/error.h"
#include "store/core/access/replica_log.h"
#include "store/core/access/replica_mutex.h"
#include "store/core/links/hub_demand.h"
#include "store/core/links/waker.h"
#include "sync/replica/audiences.h"
#include "sync/session.h"
#include "wire/codec.h"

namespace syncline {

struct LinkState {
  LinkState(FrameSplitter frames, std::function<void()> wake)
      : splitter(std::move(frames)), waker(std::move(wake)) {}

  std::optional<Session> session;  // Empty after its end; see `error`.
  Audiences::Tag tag = 0;
  std::array<std::uint8_t, 16> own_node{};  // SessionSetup::node, which tells the link's transport.
  FrameSplitter splitter;
  std::optional<Error> error;
  SessionMetrics last_metrics;  // The metrics of the session after its end.
  Waker waker;
  std::optional<std::string> ahead;  // The next frame, if a call had to say whether there is one.
  bool holds_proposal = false;       // The transport hasn't fetched all frames since Links::propose().
  std::uint64_t question_taken = 0;  // The number of the peer's last question that DeviceWaits knows.

  // What the FileConnector has told its exchange about this link.
  struct Files {
    FileLinkId id = 0;
    std::uint32_t shared = 0;
    bool is_active = false;
    std::atomic<std::size_t> bytes_in = 0;  // For Link::take_file_bytes(), which takes no lock.
  } files;

  // Ends the session for good.
  void end_session(const Error& why);
};

class Links {
 public:
  const std::vector<std::shared_ptr<LinkState>>& all() const { return all_; }
  void add(std::shared_ptr<LinkState> link, Engine& engine);
  void remove(const std::shared_ptr<LinkState>& link);

  // Notes that the engine has new work. wake() tells all links to hubs and fronts, and those to the devices
  // that it concerns (sync/replica/audiences.h).
  void wake_later() { to_tell_ = all_.empty() ? ToTell::none : ToTell::all; }
  // Like wake_later(), if the only news is changes of another hub. A full mesh doesn't pass them on.
  void wake_relays_later() {
    if (to_tell_ == ToTell::none) to_tell_ = ToTell::relays;
  }
  // Like wake_later(), for work that may concern any device.
  void wake_all_later() { to_wake_ = all_; }
  // Like wake_later(), but only for devices, and only if no commit is going to do that.
  void wake_devices_later(const Engine& engine) {
    if (audiences_ != nullptr && to_tell_ == ToTell::none && audiences_->has_called() && !engine.has_record())
      take_called(ToTell::none, nullptr);
  }
  // Like wake_later(), for one link.
  void wake_later(const std::shared_ptr<LinkState>& link) { to_wake_.push_back(link); }
  // Like wake_later(), if Engine::news() has changed since `before`.
  void wake_for_news(const Engine& engine, std::uint64_t before) {
    if (engine.news() != before) wake_later();
  }
  bool must_wake() const { return to_tell_ != ToTell::none || !to_wake_.empty(); }
  // If wake_later() was called, calls `wake` of these links but `caller`, which looks for work itself.
  // Releases the lock meanwhile. Returns whether it did.
  bool wake(ReplicaMutex::Lock& lock, const LinkState* caller, ReplicaLog& log);

  // Gives proposals to all links that can use them. Returns whether there was such a link.
  bool propose(const std::vector<EarlyVote>& proposals);
  bool holds_proposal() const;

  // Returns whether a linked peer follows another order of this agreed keyspace.
  bool has_rival_order(std::string_view keyspace) const {
    return std::any_of(all_.begin(), all_.end(), [&](const auto& link) {
      return link->session && link->session->has_rival_order(keyspace);
    });
  }

  // Whether a node runs, which may bring further links.
  bool has_node() const { return has_node_; }
  void set_has_node(bool has_node) { has_node_ = has_node; }

  HubDemand& hub_demand() { return hub_demand_; }

  // Ends all sessions for good.
  void end_sessions(const Error& why);
  // Ends all sessions for good if they were made for an older generation of the engine; see
  // Engine::generation().
  void follow(std::uint64_t generation, const Error& why);
  bool follows(std::uint64_t generation) const { return generation == generation_; }
  // Drops a keyspace from the engine. The sessions tell their peers, and go on.
  Result<void> drop_keyspace(Engine& engine, std::string_view name, const Error& why);

 private:
  enum class ToTell : std::uint8_t { none, all, relays };  // Of the links to hubs and fronts.

  std::vector<std::shared_ptr<LinkState>>::iterator find(Audiences::Tag tag);
  void take_called(ToTell to_tell, const LinkState* caller);

  std::vector<std::shared_ptr<LinkState>> all_;  // Sorted by their tags.
  Audiences::Tag last_tag_ = 0;
  Audiences* audiences_ = nullptr;  // Null if no link has a session, because the engine may be gone then.
  std::vector<std::shared_ptr<LinkState>> proposing_;  // The links that got the last proposals.
  ToTell to_tell_ = ToTell::none;
  std::vector<std::shared_ptr<LinkState>> to_wake_;
  std::uint64_t generation_ = 0;
  HubDemand hub_demand_;
  bool has_node_ = false;
};

}  // namespace syncline
