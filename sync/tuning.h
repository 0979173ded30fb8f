// The values of sync/ that no user should change. Other parts of the library set some of them, and tests
// shrink others to reach a limit.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sync/options.h"
#include "wire/codec.h"

namespace syncline {

// The pause between two epochs of acknowledgements in each keyspace. Each epoch costs every member a message.
inline constexpr std::chrono::milliseconds epoch_rest = std::chrono::seconds(1);

// For EngineOptions::tuning.
struct EngineTuning {
  // Seeds the ids that this engine draws. If all are zero, Replica::open() takes the system's random bits.
  std::array<std::uint64_t, 4> entropy{};
  std::size_t path_depth_max = 32;  // Levels of nested maps. Peers refuse more.
  // The log keeps this much of what all members have, so that a device that is slightly behind needs no pass.
  std::size_t log_stable_bytes = 1024 * 1024;
  // Changes of one keyspace that wait for earlier ones. Further ones are dropped, and a pass brings them.
  std::size_t early_bytes_max = 4 * 1024 * 1024;
  std::size_t keyspaces_max = 1'048'576;  // WireLimits::keyspaces_max: a link can't refer to more.
  std::size_t events_max = 65'536;        // Notices that wait for poll_event(). Further ones are dropped.
  // This device has only one hub, so its log needn't keep own changes for a second one. It then stays near
  // `log_bytes_max`. But if that hub loses changes, the device may be unable to bring them again.
  bool has_one_hub = false;
  // Stores that peers have acknowledged all own changes, so that pending() is also right after a restart.
  // This costs a commit each time. A Journal keeps it, and a file doesn't.
  bool stores_pending = false;
};

inline std::shared_ptr<const EngineTuning> engine_tuning(const EngineTuning& tuning) {
  return std::make_shared<const EngineTuning>(tuning);
}
inline const EngineTuning& tuning_of(const EngineOptions& options) {
  static constexpr EngineTuning usual;
  return options.tuning ? *options.tuning : usual;
}
// Gives these options a tuning of their own, and returns it for a change. The next call ends the reference.
inline EngineTuning& tune(EngineOptions& options) {
  const auto own = std::make_shared<EngineTuning>(tuning_of(options));
  options.tuning = own;
  return *own;
}

// All that a session is made with. A field without a comment is one of SessionOptions.
struct SessionSetup {
  std::string cluster = SessionOptions().cluster;
  // Identifies this run of this replica. Copies of a store share the first 8 bytes; the others are random.
  std::array<std::uint8_t, 16> node{};
  // Where the peer can dial this replica. Empty if it can't.
  std::string address{};
  std::vector<std::string> keyspaces{};
  std::chrono::milliseconds tick_interval = SessionOptions().tick_interval;
  std::chrono::milliseconds ack_delay{20};        // Acknowledgements are collected for this long.
  std::chrono::milliseconds pass_grace{200};      // How long to wait for pushes before asking for a pass.
  std::chrono::milliseconds pass_timeout{5'000};  // How long a pass from the peer may make no progress.
  std::size_t chunk_bytes = 128 * 1024;  // Target size of a pass's chunk. Keep it below the frame limit.
  std::size_t push_bytes = SessionOptions().push_bytes;
  // How many recent writers of a keyspace a status names, unless the peer asks for more. One hash covers all
  // others.
  std::size_t actors_named = 256;
  // How many actors the peer may name whose changes this replica lacks, over all keyspaces. A peer that names
  // more is refused with `limit`. Each takes about 50 bytes until the link ends or its changes arrive.
  std::size_t strangers_max = 1 << 22;
  // Also push changes that other replicas made, unless the peer chose another feed. Turn it off in a full
  // mesh, where each replica pushes its own.
  bool relay = true;
  bool attached = false;
  // Other hubs serve these keyspaces, too, though perhaps none is linked yet. Then this replica, a hub, first
  // waits up to a second for them before it shows a change to a peer that may not pass on others' changes.
  bool has_hubs = false;
  // Compress passes if that saves at least an eighth.
  bool compress = true;
  WireLimits limits{};
  // Makes this an inner link: the peer is a front of this replica, and has this slot (sync/loan.h). The
  // slot's former link ends. The link serves only the keyspaces of lend(), and takes only their changes.
  std::optional<std::uint32_t> front{};
  // The front gets loans and data, but keeps its changes for a later link. Set it while nothing can be saved.
  bool front_only_reads = false;
  // Send frames of at most 8 KiB. Set it if the peer's transport shows only whole frames, as a browser's
  // WebSocket does. Otherwise a large frame on a slow link looks like silence.
  bool small_frames = false;
  // Announce that this end exchanges attached files. Replica::connect() sets it.
  bool files = false;
  // On a device: the time between two ticks while there is nothing to do, in whole seconds, up to 18 hours.
  // The transports of both ends must follow Session::pace(). With 0, `tick_interval` always counts.
  std::chrono::milliseconds idle_interval{0};
  bool wants_offers = true;
  // Announce that this end answers Session::ask_reread(). Replica::connect() sets it.
  bool rereads = false;
  // Compare the clock with that of each hub, and tell hubs which absent peers this end reaches, for
  // Replica::findings(). A Node sets it.
  bool tells_health = false;
  // Between hubs: an acknowledgement waits up to 1.5 s for the next tick, unless a call waits for it.
  // That halves the packets of a large mesh. A Node sets it, unless `ack_delay` was changed.
  bool acks_ride = false;
  // On a device: asks the hub to gather changes for this long; see NodeOptions::push_interval. Keep it within
  // `tick_interval`.
  std::chrono::milliseconds push_interval{0};
};

// Returns `setup` with what an app has chosen.
inline SessionSetup setup_of(const SessionOptions& options, SessionSetup setup = {}) {
  setup.cluster = options.cluster;
  setup.keyspaces = options.keyspaces;
  setup.tick_interval = options.tick_interval;
  setup.push_bytes = options.push_bytes;
  setup.attached = options.attached;
  setup.wants_offers = options.wants_offers;
  return setup;
}

}  // namespace syncline
