// Decides which changes of a keyspace a hub may show to its devices: the safe ones, which another hub has on
// disk, too.
//
// A device builds on what it sees. If it saw a change that only one hub has, and that hub were lost for good,
// no other hub could ever take what the device wrote since. sync/border/README.md has the rules.
//
// Changes become safe in the order of the log. While a device waits for some of them, there is a deadline:
//
// open (everything may be shown) -> waiting -> open, or -> impatient -> open
//
// A hub is impatient once no other hub has acknowledged a change for `patience`. Then it shows everything,
// until another hub has all that was there when its patience ended.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sync/state/local_version.h"
#include "sync/state/recent_log.h"

namespace syncline {

class SafeChanges {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr Millis patience{1'000};

  // ---- other hubs ----
  // Notes that other hubs exist, though perhaps none is linked. Before that, and before handle_hub(), this
  // hub counts as the only one and shows everything.
  void expect_hubs() { has_others_ = true; }
  // Notes that another hub has this version on disk. `store` identifies the hub. Returns whether a device
  // waits for changes that are safe now.
  bool handle_hub(std::uint64_t store, const LocalVersion& version, const RecentLog& log);
  // Like the above, but only notes the changes of one actor, up to a counter.
  bool handle_hub(std::uint64_t store, const IndexedDot& last, const RecentLog& log);
  // Returns whether to ask this hub for an acknowledgement as soon as it has a change. True for the two that
  // acknowledged first of late, while there are devices. The others acknowledge later, and several at once.
  bool asks(std::uint64_t store) const;

  // ---- devices ----
  void add_device() {
    ++devices_;
    has_devices_ = true;
  }
  void remove_device() { --devices_; }
  // Returns whether the log must keep its oldest change, because no other hub is known to have it.
  bool needs_oldest(const RecentLog& log);
  // Returns the end of the part of the log that devices may see. `end` is the end of the part that is on
  // disk. If changes must wait, begins to wait for them.
  std::uint64_t shown_end(const RecentLog& log, std::uint64_t end, Millis now);
  // Returns when patience ends, if a device waits.
  const std::optional<Millis>& due() const { return due_; }
  // Returns whether devices may have seen changes that no other hub is known to have. If this hub is lost for
  // good now, their work may need an operator (docs/operate/recovery.md).
  bool has_shown_unsafe(const RecentLog& log);

  // Forgets everything but that devices and other hubs exist. Call it when all sessions end, because the log
  // and the numbers of actors may change then.
  void clear();

 private:
  static constexpr std::size_t asked_max = 2;

  void advance(const RecentLog& log, std::uint64_t end);
  // Notes that a hub has acknowledged something. Returns whether a device waits for changes that are safe
  // now.
  bool wakes_devices(std::uint64_t store, const RecentLog& log);

  bool has_others_ = false;
  bool has_devices_ = false;          // There was a session with a device.
  std::size_t devices_ = 0;           // Sessions with devices.
  std::vector<std::uint64_t> quick_;  // The hubs to ask, the quickest first.
  LocalVersion on_others_;            // What other hubs have on disk, together.
  std::uint64_t safe_end_ = 0;        // All changes before this place in the log are safe.
  std::uint64_t shown_end_ = 0;       // Devices may have seen all changes before this place.
  std::uint64_t told_end_ = 0;        // What shown_end() returned last, or what woke the devices since.
  std::uint64_t awaited_ = 0;         // The hub waits, or is impatient, until all before this place are safe.
  bool is_impatient_ = false;
  std::optional<Millis> due_;  // Set while a device waits.
};

}  // namespace syncline
