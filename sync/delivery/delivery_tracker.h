// Computes the state of delivery of each keyspace from its DeliveryFacts and from all links to hubs.
//
// Work is refused if each linked hub refuses it. What these hubs have counts, not what a hub acknowledged
// earlier, because that hub may have been restored or lost. Without a link, the last result stays.
//
// Internal to sync/ and store/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "crdt/version.h"
#include "sync/delivery.h"
#include "sync/delivery/change_count.h"
#include "sync/state/local_version.h"
#include "sync/time.h"

namespace syncline {

class ChangeOrder;
class KeyspaceState;
class KeyspaceTable;
class KeyspaceLocks;
struct OpenKeyspace;
struct OwnNames;

// Returns false for the keyspaces that belong to Syncline.
SYNCLINE_EXPORT bool has_delivery(std::string_view keyspace);
// Like remedy_of(), but names only what works in this keyspace.
SYNCLINE_EXPORT std::string_view remedy_in(std::string_view keyspace, Obstacle obstacle);

// What one link knows of its hub in one keyspace.
struct HubView {
  enum class Stance : std::uint8_t {
    absent,     // The link has ended, or another group of hubs has the keyspace.
    undecided,  // The hub hasn't answered yet.
    serves,     // It serves the keyspace, and takes changes unless there is an obstacle.
    declines,   // It doesn't serve the keyspace, because of the obstacle.
  };
  Stance stance = Stance::absent;
  std::optional<Obstacle> obstacle{};
  std::optional<Access> access{};
  std::optional<LocalVersion> has{};
  std::string_view rule{};     // See Delivery::rule. Valid until the link works again.
  bool has_lost_data = false;  // The hub has long lacked a change of another writer that this device has.
  bool is_passing = false;     // The device is about to move its work past a forbidden change.
  bool is_denial = false;      // The hub is ready, and denies the keyspace.
};

// A link to a hub, as the tracker sees it.
class HubViewer {
 public:
  virtual HubView view_of(const OpenKeyspace& keyspace) const = 0;
  // Returns whether the hub is only a reserve.
  virtual bool is_reserve() const = 0;

 protected:
  ~HubViewer() = default;
};

// The health of the replica, as the tracker sees it.
class HealthViewer {
 public:
  // Returns `store_stopped`, `damaged`, `stalled` or nothing.
  virtual std::optional<Obstacle> obstacle_in(const KeyspaceState& keyspace) const = 0;

 protected:
  ~HealthViewer() = default;
};

class SYNCLINE_EXPORT DeliveryTracker {
 public:
  DeliveryTracker(const KeyspaceTable& keyspaces, ChangeOrder& changes, const OwnNames& names,
                  KeyspaceLocks& locks, bool stores_pending)
      : keyspaces_(keyspaces),
        changes_(changes),
        names_(names),
        locks_(locks),
        stores_pending_(stores_pending) {}

  // ---- for the replica ----
  Delivery state_of(const KeyspaceState& state, Time now);
  // Returns why the first sync can't come now. Leaves out what only earlier links have said.
  std::optional<Obstacle> obstacle_to_loading(const KeyspaceState& state) const;
  // Returns whether the linked hubs have said that they lack the keyspace, which this device may only read.
  bool is_empty_at_hubs(const KeyspaceState& state) const;
  // Returns Delivery::loaded.
  bool is_loaded(const KeyspaceState& state) const;
  // Returns the keyspace's version without the changes that wait, and without those that the hubs have lost.
  Version delivered(const KeyspaceState& state) const;
  // Returns whether this device has changes that wait, or that its hubs are known to have lost.
  bool has_last_copy(const KeyspaceState& state) const;
  // Returns whether the device has seen that its hubs lack changes of other writers.
  bool knows_loss(const KeyspaceState& state) const;
  // Returns whether the linked hubs have lost changes that this device has, where it may only read and has no
  // own ones to deliver. Returns nothing while that is open.
  std::optional<bool> has_reader_lost(const KeyspaceState& state) const;
  // Returns whether a hub has served or refused the keyspace, with this replica as its device.
  bool has_met_hub(const KeyspaceState& state) const;
  // Returns whether this replica is known to be a device, and isn't a front in the keyspace.
  bool is_device(const KeyspaceState& state) const;
  // Notes that a transport dials for this replica.
  void note_transport() { has_transport_ = true; }
  // Returns whether this replica is no hub, and has a transport or the name of a device.
  bool expects_hubs() const;
  // Notes that a hub doesn't let this device in. This holds until a hub does.
  void note_denied(bool is_hub_ready = true);
  bool is_denied() const { return is_denied_; }
  // Notes whether this replica's own store refuses writes.
  void set_store_stopped(bool is_stopped);
  bool is_store_stopped() const { return is_store_stopped_; }
  // Call note_links_changed() or note_news() whenever an answer of `health` changes.
  void follow(const HealthViewer& health) { health_ = &health; }
  // See Replica::set_needs_login().
  void set_needs_login(bool needs_login);
  bool needs_login() const { return needs_login_; }
  // Returns 0, unless this replica awaits its own first sync. A hub then vouches for nothing, and the number
  // tells other new hubs how close it is to beginning the cluster (store/health/joining.h).
  std::uint8_t joining() const { return joining_; }
  // Wake all links afterwards.
  void set_joining(std::uint8_t stage) { joining_ = stage; }
  // Makes the next record say what hubs have acknowledged. Otherwise that waits for a keyspace's next change.
  void record_all();
  // While `on`, collects the names of keyspaces whose state may have changed. take_news() returns them once.
  void collect_news(bool on);
  std::set<std::string> take_news();

  // ---- for the engine and its sessions ----
  void add_hub(const HubViewer& hub);
  void remove_hub(const HubViewer& hub);
  // Notes that a link's view of any keyspace may have changed. revision() grows with that.
  void note_links_changed() { ++revision_; }
  std::uint64_t revision() const { return revision_; }
  void note_news(const KeyspaceState& keyspace);
  void note_first_sync(OpenKeyspace& keyspace);
  // Notes that a hub of this device has this version on disk.
  void note_at_hub(OpenKeyspace& keyspace, const LocalVersion& hub);
  // Returns delivered(), or nothing if the linked hubs have shown that they have all of it.
  Version unconfirmed(const OpenKeyspace& keyspace) const;
  // Notes that a hub was asked for one version, and has only the other.
  void note_lost(OpenKeyspace& keyspace, const Version& asked, const Version& has);
  // Brings the keyspace's facts up to date with all links.
  void review(OpenKeyspace& keyspace);
  // Returns whether a hub that is no reserve shares the keyspace, and isn't known to refuse its changes.
  bool has_active_hub(const OpenKeyspace& keyspace) const;
  // Returns whether all linked hubs lack changes that only an adoption can bring them.
  bool have_hubs_lost_data(const OpenKeyspace& keyspace) const;
  // Returns whether each linked hub has answered, and none takes the next waiting change.
  bool is_forbidden_everywhere(const OpenKeyspace& keyspace) const;
  // Returns whether own changes wait in any keyspace. O(keyspaces).
  bool has_waiting() const;
  // Notes that the keyspace is dropped, or that its dots were taken back.
  void forget(const OpenKeyspace& keyspace);

 private:
  HubView view_of_all(const OpenKeyspace& keyspace) const;
  void review_lock(const OpenKeyspace& keyspace, const HubView& view);

  const KeyspaceTable& keyspaces_;
  ChangeOrder& changes_;
  const OwnNames& names_;
  KeyspaceLocks& locks_;
  const bool stores_pending_;
  std::vector<const HubViewer*> hubs_;
  const HealthViewer* health_ = nullptr;  // Null without a replica.
  bool is_denied_ = false;
  bool is_denier_ready_ = false;
  bool is_store_stopped_ = false;
  bool needs_login_ = false;
  std::uint8_t joining_ = 0;
  bool has_transport_ = false;
  std::uint64_t revision_ = 0;
  std::map<std::string, ChangeCount, std::less<>> counts_;  // Of keyspaces in which changes waited.

  struct News {
    std::set<std::string> names;
    std::uint64_t changes_seen = 0;  // Place in KeyspaceWork::changes.
    std::uint64_t revision_seen = 0;
  };
  std::optional<News> news_;
};

}  // namespace syncline
