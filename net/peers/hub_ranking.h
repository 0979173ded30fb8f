// Which hubs a device likes best. See sync/border/README.md.
//
// Each device gives each address a random but fixed score (D. Thaler and C. Ravishankar, "Using Name-Based
// Mappings to Increase Hit Rates", 1998). So devices spread evenly without talking to each other, and a new
// hub attracts only its share. A device also shuns a hub for a while after it has failed.
//
// It only decides. It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "net/peers/link_peer.h"
#include "net/tcp/dial_order.h"

namespace syncline {

class HubRanking {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // How long a hub is shunned. The time doubles from the first of these to the second.
  static constexpr Milliseconds shun_min = std::chrono::minutes(1);
  static constexpr Milliseconds shun_max = std::chrono::hours(1);
  static constexpr std::size_t shunned_max = 512;

  explicit HubRanking(std::uint64_t seed) : seed_(seed) {}

  // The greater score is the better one.
  std::uint64_t score(std::string_view address) const;
  // Returns the best score of the addresses that stand for this hub alone.
  std::uint64_t score(const LinkPeer& hub) const;

  void shun(const std::string& address, Milliseconds now);
  // Shuns all addresses of the hub. `has_served` begins again with the shortest time.
  void shun(const LinkPeer& hub, bool has_served, Milliseconds now);
  bool is_shunned(const std::string& address, Milliseconds now) const;

  // Sorts the records of a name by their scores, if they are those of several hosts. Shunned ones and those
  // in `taken` become fallbacks. The resolver still decides which family goes first.
  void arrange(const std::string& name, DialOrder& records, const std::set<std::string>& taken,
               Milliseconds now);
  // Returns whether this name had several hosts at its last arrange().
  bool is_pool(const std::string& name) const { return pools_.contains(name); }

 private:
  struct Shun {
    Milliseconds since{0};
    Milliseconds length{0};
  };

  std::uint64_t seed_;
  std::map<std::string, Shun> shunned_;  // Entries outlast their time, so that the next one can be longer.
  std::set<std::string> pools_;
};

}  // namespace syncline
