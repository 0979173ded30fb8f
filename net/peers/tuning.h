// The values of net/ that no user should change. Tests shrink them to reach a limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "net/node.h"
#include "sync/tuning.h"

namespace syncline {

// For NodeOptions::tuning.
struct NodeTuning {
  // After so many failures in a row, the node forgets an address at which it met no node. It keeps the other
  // addresses in the replica.
  std::size_t failures_max = 100;
  // Creates frames for a peer only while fewer bytes than this wait for it. At least 4 KiB. With more than
  // 256 links, each gets its share of 256 such queues, but at least a sixteenth of one.
  std::size_t write_queue_bytes_max = 1024 * 1024;
  std::size_t dials_max = 32;  // Dialled at the same time. Each takes a socket, and perhaps a lookup.
  std::uint64_t seed = 0;      // For random pauses. 0 takes one from the system.
  SessionSetup session{};      // What each link begins with. NodeOptions::session and the node overrule it.
};

inline std::shared_ptr<const NodeTuning> node_tuning(const NodeTuning& tuning) {
  return std::make_shared<const NodeTuning>(tuning);
}
inline const NodeTuning& tuning_of(const NodeOptions& options) {
  static const auto* const usual = new NodeTuning();  // A node may still run in exit().
  return options.tuning ? *options.tuning : *usual;
}
// Gives these options a tuning of their own, and returns it for a change. The next call ends the reference.
inline NodeTuning& tune(NodeOptions& options) {
  const auto own = std::make_shared<NodeTuning>(tuning_of(options));
  options.tuning = own;
  return *own;
}

}  // namespace syncline
