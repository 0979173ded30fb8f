// Tells the other end of a link about refused work, and shows the link to the DeliveryTracker.
//
// A hub says why it doesn't serve a keyspace, or doesn't store changes. A device says where none of its hubs
// takes its work, because a hub can't see changes that never leave the device.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sync/delivery/delivery_tracker.h"
#include "sync/delivery/turned_away.h"
#include "sync/link/link_context.h"
#include "sync/session/keyspace_announcer.h"
#include "sync/session/shared_keyspaces.h"

namespace syncline {

class RefusalExchange final : public HubViewer {
 public:
  RefusalExchange(LinkContext& link, SharedKeyspaces& shared, const KeyspaceAnnouncer& announcer,
                  DeliveryTracker& delivery, TurnedAway& turned_away, ChangeOrder& changes)
      : link_(link),
        delivery_(delivery),
        turned_away_(turned_away),
        changes_(changes),
        shared_(shared),
        announcer_(announcer) {}

  // Notes that the peer's first list is here, so it has let this replica in.
  void begin();
  void end();

  void handle(const Hello& hello, Time now);
  void handle(const std::vector<Keyspaces::Refusal>& refusals);
  // Notes that the peer knows other hubs that hold these prefixes.
  void handle_group(const std::vector<std::string>& prefixes);
  // Follows what has changed in the engine and on its other links.
  void look(Time now) {
    last_look_ = now.monotonic;
    if (is_device()) look_at_troubled();
  }
  // Returns false if there was nothing to send.
  bool send() { return link_.obstacles.has_unsent() && send_unsent(); }

  // ---- on a device ----
  HubView view_of(const OpenKeyspace& keyspace) const override;
  bool is_reserve() const override { return link_.peer.gives() == Feed::Kind::none; }

  // ---- on a hub; see Session ----
  std::optional<Obstacle> refuses(std::string_view keyspace) const;
  std::vector<RefusedWork> refused_work() const;

 private:
  static constexpr std::size_t group_prefixes_max = 4'096;  // Further ones are ignored.

  bool is_device() const { return link_.options.attached && link_.peer.is_hub(); }
  void look_at_troubled();
  bool send_unsent();
  HubView view_of_unshared(const std::string& keyspace) const;

  LinkContext& link_;
  DeliveryTracker& delivery_;
  TurnedAway& turned_away_;
  ChangeOrder& changes_;
  SharedKeyspaces& shared_;
  const KeyspaceAnnouncer& announcer_;

  std::set<std::string> group_prefixes_;
  std::uint64_t changes_seen_ = 0;   // Place in KeyspaceWork::changes.
  std::uint64_t revision_seen_ = 0;  // Of the desk.
  std::chrono::milliseconds last_look_{};
};

}  // namespace syncline
