// What a replica may do at its hubs, and which of its changes they have.
//
// A hub accepts no pass from a peer that may only write, for a pass also carries what others wrote. So such a
// replica must push each of its changes itself, and the log must keep a change until a hub has it on disk.
// The session sends it again if it got lost (sync/border/redelivery.h).
//
// If that hub is lost for good before another one has the change, the replica must bring it again. So the log
// also keeps a change that only one hub has, but only within the limit for unsent changes. It
// doesn't with EngineOptions::has_one_hub.
//
// A device that may carry can lose this right at any time. So it keeps its changes within that limit, too.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/own/writers.h"
#include "wire/message.h"

namespace syncline {

class Deliveries {
 public:
  Deliveries(KeyspaceState& keyspace, const Writers& writers, bool has_one_hub)
      : keyspace_(keyspace), writers_(writers), has_one_hub_(has_one_hub) {}

  // Returns what this replica may do, as the hub said that was connected last. `carry` before the first one.
  Access access() const { return access_; }
  // Returns whether this is news. The next record says so.
  bool set_access(Access access);
  // Notes whether this replica is a device with a name.
  void set_device(bool is_device) { is_device_ = is_device; }
  // Returns whether the log needs to know which changes the hubs have.
  bool are_tracked() const { return is_device_ || access_ < Access::carry; }

  // Returns what the store keeps: nothing unless are_tracked(). Stands behind the bytes of OwnWork.
  std::string to_bytes() const {
    return are_tracked() ? std::string{static_cast<char>(access_), '\0', '\0'} : std::string();
  }
  // Reads to_bytes() at the end of `bytes`, and returns what stands before it.
  std::string_view take_bytes(std::string_view bytes) {
    // The bytes of OwnWork never end with a zero.
    if (bytes.size() < 3 || bytes.back() != '\0') return bytes;
    access_ = std::min(static_cast<Access>(bytes[bytes.size() - 3]), Access::carry);
    is_device_ = access_ == Access::carry;
    return bytes.substr(0, bytes.size() - 3);
  }

  // Notes that a hub has this version on disk; `store` identifies the hub. Returns the number of the first
  // log entry that the hub lacks and that only this replica can bring, or nothing.
  std::optional<std::uint64_t> note_received(std::uint64_t store, const LocalVersion& hub);
  // Returns whether the log has more than `bytes_max`, because own changes wait for a hub.
  bool is_backlog_full(std::size_t bytes_max) const {
    return keyspace_.log().bytes() > bytes_max && is_open(keyspace_.log()[keyspace_.log().begin()]);
  }
  // Notes that no hub has more than this, whatever it acknowledged before.
  void lower(const LocalVersion& most) {
    for (Hub& hub : hubs_) hub.version.meet(most);
  }
  // Returns whether a hub is known to have the dot on disk.
  bool is_on_hub(const IndexedDot& dot) const { return count_hubs(dot) > 0; }
  // Returns whether only this replica can bring the change, and no hub is known to have it.
  bool is_open(const LogEntry& entry) const {
    return is_brought(entry) && count_hubs({entry.actor, entry.last()}) == 0;
  }
  // Returns whether only this replica can bring the change again if the hub that has it is lost.
  bool is_on_one_hub(const LogEntry& entry) const {
    return !has_one_hub_ && is_brought(entry) && count_hubs({entry.actor, entry.last()}) == 1;
  }

  // Returns whether this device may have to bring the change itself if it loses the right to carry.
  bool is_needed_without_carry(const LogEntry& entry) const {
    return is_device_ && access_ == Access::carry && entry.is_own() && entry.whole &&
           count_hubs({entry.actor, entry.last()}) < (has_one_hub_ ? 1U : 2U);
  }

  // Notes that the log drops a change that is_open(). No hub gets it any more.
  void lose() { ++lost_; }
  // Returns how many were lost since the last call.
  std::uint64_t take_lost() { return std::exchange(lost_, 0); }

 private:
  static constexpr std::size_t hubs_max = 4;
  struct Hub {
    std::uint64_t store = 0;
    LocalVersion version;
  };

  bool is_brought(const LogEntry& entry) const {
    return access_ < Access::carry && entry.is_own() && entry.whole;
  }
  std::size_t count_hubs(const IndexedDot& dot) const;

  KeyspaceState& keyspace_;
  const Writers& writers_;
  Access access_ = Access::carry;
  bool is_device_ = false;
  bool has_one_hub_;
  std::uint64_t lost_ = 0;
  std::vector<Hub> hubs_;  // The hubs that were linked last, the latest at the end.
};

}  // namespace syncline
