// What the choice of relays means for a hub's dials and its count of hubs. RelayChoice makes it for Topology.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sync/link/relay_message.h"

namespace syncline {

struct FleetPlan {
  // Up to so many instances keep a full mesh. Each then sends about as many packets as with relays.
  static constexpr std::size_t mesh_max = 12;

  std::size_t size = 0;  // About how many instances the cluster has. 0 for a full mesh.
  bool is_follower = false;
  bool is_unaware = false;     // This instance is new, and no peer has told it the size yet.
  bool awaits_relays = false;  // See Surroundings.
  // This hub has lost all relays. Its list of nodes came from them, so it must dial listed hubs, too.
  bool distrusts_list = false;
  std::optional<bool> is_cut_off{};  // By the word of the active relay. Nothing without a sound one.
  std::set<std::string> wanted{};    // The addresses to which this hub needs links.
  std::size_t direct_links = 0;      // It also needs links to so many listed hubs, whatever their roles.
  std::vector<NamedRelay> lasting{};
  std::vector<std::string> relays{};  // Their addresses, the seniors first. This hub's own is an empty text.

  bool has_relays() const { return size > 0; }
  friend bool operator==(const FleetPlan&, const FleetPlan&) = default;
};

}  // namespace syncline
