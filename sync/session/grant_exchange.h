// Tells a device its entries, and carries its requests to the hub, one at a time.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "sync/grants/grant_bytes.h"
#include "sync/link/link_context.h"
#include "sync/replica/known_grants.h"
#include "sync/replica/own_actors.h"
#include "sync/session/copy_check.h"

namespace syncline {

class GrantExchange {
 public:
  GrantExchange(LinkContext& link, Engine& engine, KnownGrants& grants, OwnActors& own,
                DeliveryTracker& delivery)
      : link_(link), engine_(engine), grants_(grants), own_(own), copies_(link, grants, delivery) {}

  // Sends the peer's entries. Call it before the first list of keyspaces.
  void begin();
  // Leaves a request without an answer to the device's next link.
  void end();
  Result<void> handle(std::string_view body, Time now);
  void look(Time now) {
    if (now.wall >= removal_ends_at_) end_old_removals(now);
  }
  // Returns false if there was nothing to send.
  bool send() {
    return (link_.options.attached || may_know_more_ || heard_ || !checked_.empty() || copies_.holds_any() ||
            owes_restore()) &&
           send_due();
  }

  // Returns whether the hub has said that it can't tell the user's roles. It ends the link when it can.
  bool is_hub_behind() const { return is_hub_behind_; }

  // ---- on a hub ----
  // Tell the device which of the hub's keyspaces its user has created, and which of its own were deleted.
  void tell_created(std::span<OpenKeyspace* const> announced);
  void tell_deleted(std::span<const std::string> listed);
  // Sends the entries of these keyspaces again.
  void tell_entries(std::span<const std::string> keyspaces);
  // Returns the removal that makes the device give up this keyspace, if there is one.
  std::optional<Grant> removal_from(const std::string& keyspace) const;
  bool owes_answer() const { return heard_ != nullptr; }

 private:
  bool is_device() const { return link_.options.attached && link_.peer.is_hub() && !engine_.is_hub(); }
  bool owes_restore() const {
    return restore_said_ != grants_.finished_restore() && link_.peer.is_attached();
  }
  bool send_due();
  void end_old_removals(Time now);
  void add_entry(std::string& entries, Grant grant) const;
  // Sends nothing without bytes.
  void say(GrantMessage kind, std::string_view bytes);
  Result<void> take_entries(ByteReader in);
  Result<void> take_checked(std::string_view answer);
  void follow(const Grant& entry);
  void tell_known();

  LinkContext& link_;
  Engine& engine_;
  KnownGrants& grants_;
  OwnActors& own_;
  CopyCheck copies_;
  bool may_know_more_ = false;  // The hub has sent entries since tell_known().
  std::uint64_t restore_said_ = 0;
  std::set<std::string> overruled_;  // The keyspaces in which the hub gives access despite a removal.
  std::chrono::milliseconds removal_ends_at_ = std::chrono::milliseconds::max();
  bool is_hub_behind_ = false;
  std::uint64_t known_said_ = 0;                   // The serial that it sent last.
  std::string checked_;                            // The answer to the peer's check, until it is sent.
  std::shared_ptr<GrantCall> heard_;               // The peer's request.
  std::optional<std::weak_ptr<GrantCall>> asked_;  // This device's request. Its caller may have given up.
};

}  // namespace syncline
