// What a replica remembers of its hubs in one keyspace: whether the first sync has come, what the hubs have,
// and why they refuse the rest. Only a device stores these facts.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/delivery.h"
#include "sync/own/held_changes.h"
#include "sync/own/writers.h"

namespace syncline {

class DeliveryFacts {
 public:
  DeliveryFacts(KeyspaceState& keyspace, const Writers& writers) : keyspace_(keyspace), writers_(writers) {}

  // Makes sessions and the next record look at the facts.
  void note_changed() {
    keyspace_.note_change();
    keyspace_.note_unrecorded();
  }
  // Returns whether a hub has served or refused this keyspace, with this replica as its device.
  bool has_met_hub() const { return access_ || obstacle_; }
  std::optional<Access> access() const { return access_; }
  std::optional<Obstacle> obstacle() const { return obstacle_; }
  std::string_view rule() const { return rule_ ? std::string_view(*rule_) : std::string_view(); }
  // Return whether this is news.
  bool set_access(Access access);
  bool set_obstacle(std::optional<Obstacle> obstacle, std::string_view sentence = {});

  // ---- the first sync ----
  bool awaits_first_sync() const { return first_sync_ == FirstSync::awaited; }
  bool is_loaded() const { return first_sync_ == FirstSync::done; }
  // With `needs_record`, the first sync counts only when the next record is on disk.
  void note_first_sync(bool needs_record) {
    first_sync_ = needs_record ? FirstSync::merged : FirstSync::done;
  }
  // For a store of an earlier release: takes changes of other writers for the first sync.
  void infer_first_sync();

  // ---- what hubs have ----
  const LocalVersion& at_hubs() const { return at_hubs_; }
  void raise(const LocalVersion& hub);
  // Notes that the hubs have no more than this, whatever they acknowledged before.
  void lower(const LocalVersion& hubs);
  // Returns the own dots that no hub is known to have.
  std::vector<IndexedRange> waiting() const;
  // Returns the own dots that this version lacks.
  std::vector<IndexedRange> own_beyond(const LocalVersion& hub) const;

  // ---- changes of other writers that the hubs have lost: those beyond at_hubs() ----
  bool knows_loss() const { return knows_loss_; }
  // Notes the loss, if there are such changes. Returns whether this is news.
  bool note_loss() { return !knows_loss_ && look_for_loss(); }
  // Forgets the loss, if the hubs have all these changes again. Returns whether it did.
  bool end_loss() { return knows_loss_ && !look_for_loss(); }

  // ---- a change that a breaking link may never finish ----
  // Notes that a link has pushed a large change that the hub needs next.
  void note_large_push(const IndexedDot& first) {
    if (std::exchange(large_change_, first) != first) large_pushes_ = 0;
    if (large_pushes_ < failures_max) ++large_pushes_;
  }
  // Returns the first dot of the last change that several links have pushed.
  std::optional<IndexedDot> pushed_in_vain() const {
    return large_pushes_ == failures_max ? std::optional(large_change_) : std::nullopt;
  }

  // ---- records; store/disk/file/format.md describes the bytes ----
  // Returns what stands at the start of KeyspaceRecord::unsent. Empty if there are no facts and no marks.
  std::string to_bytes(const HeldChanges::Marks& marks = {}) const;
  // Reads to_bytes() at the start of `bytes`, and returns the rest. Fails as `damaged`.
  Result<std::string_view> restore(std::string_view bytes, HeldChanges& held);
  // Like to_bytes(), for the record with this number.
  std::string begin_record(std::uint64_t sequence, const HeldChanges& held);
  // Returns whether the last record names other waiting dots than waiting() does now.
  bool is_record_outdated() const;
  // `has_changes` says whether the record raised the version.
  void handle_persisted(std::uint64_t sequence, bool has_changes);
  // Notes that a commit has failed, so that the keyspace is back at this version.
  void undo(const LocalVersion& version);
  // Returns whether several commits have failed since the last change reached the disk.
  bool keeps_failing() const { return failures_ == failures_max; }

 private:
  // awaited -> merged -> recorded -> done. A failed commit leads back to awaited, except from done.
  enum class FirstSync : std::uint8_t { awaited, merged, recorded, done };
  static constexpr std::uint8_t failures_max = 2;

  bool is_own(const IndexedDot& last) const;
  // Returns the last dot of each other writer that is beyond at_hubs().
  std::vector<IndexedDot> others_beyond_hubs() const;
  bool look_for_loss() { return knows_loss_ = knows_hubs_ && !others_beyond_hubs().empty(); }

  KeyspaceState& keyspace_;
  const Writers& writers_;
  LocalVersion at_hubs_;
  std::vector<IndexedRange> recorded_;  // waiting() of the last record.
  std::unique_ptr<std::string> rule_;   // See Delivery::rule. Null in most keyspaces.
  IndexedDot large_change_;
  std::uint64_t first_sync_record_ = 0;
  std::optional<Access> access_;
  std::optional<Obstacle> obstacle_;
  FirstSync first_sync_ = FirstSync::awaited;
  bool knows_hubs_ = false;  // Otherwise `at_hubs_` means nothing.
  bool knows_loss_ = false;
  std::uint8_t failures_ = 0;
  std::uint8_t large_pushes_ = 0;
};

}  // namespace syncline
