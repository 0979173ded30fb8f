// The addresses that an operator has told the hubs to forget, in the keyspace `syncline.hubs`.
//
// Taking an address off the list of hubs isn't enough: it may not be listed yet, or another hub may list it
// at the same time. So the wish itself is stored, and holds until a hub is joined or met at the address
// again.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "net/peers/topology.h"

namespace syncline {

class ForgottenHubs {
 public:
  static constexpr std::size_t addresses_max = 1'024;  // Beyond it, the oldest wish is dropped.

  // All arguments must outlive this object. It does nothing on a device.
  ForgottenHubs(Replica& replica, const NodeOptions& options, Topology& topology)
      : replica_(replica), options_(options), topology_(topology) {}

  // These take effect at the next tend().
  void forget(const std::string& address) { unwritten_[address] = Wish::forget; }
  void handle_joined(const std::string& address);
  bool contains(const std::string& address) const { return known_.contains(address); }
  // Writes the wishes, and takes forgotten addresses out of the book. Returns whether the book has changed.
  // If the store fails, the next call tries again.
  bool tend(const LinkPeers& links, std::chrono::milliseconds now);

 private:
  enum class Wish { forget, keep };
  struct Known {
    std::int64_t written_at = 0;  // On the writer's wall clock.
    // From this time on, a link shows that a hub lives there. An earlier one may be dead without a sign.
    std::chrono::milliseconds links_count_at{0};
  };

  void read(std::chrono::milliseconds now);
  void write();
  bool is_configured(const std::string& address) const;

  Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  std::map<std::string, Known> known_;
  Version read_at_;  // The keyspace's version when `known_` was read.
  std::map<std::string, Wish> unwritten_;
};

}  // namespace syncline
