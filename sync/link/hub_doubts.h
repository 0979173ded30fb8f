// Why a hub may lack some of its cluster's data. It tells this to the replicas that load from it.
//
// Internal to the library.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace syncline {

struct MissedHub {
  // The numbers are part of the protocol.
  enum class Kind : std::uint8_t {
    lasting = 1,      // It is expected back.
    ephemeral = 2,    // It is named only by a hub that is cut off.
    passed_over = 3,  // The cluster has begun without it, so only its address is known.
  };

  Kind kind = Kind::lasting;
  std::string address{};  // Empty if it can't be dialled.
  std::string store{};
  std::chrono::seconds away{0};  // How long ago an ephemeral hub was last heard.

  friend bool operator==(const MissedHub&, const MissedHub&) = default;
};

struct HubDoubts {
  // If the hub is cut off: how many hubs count for its side, itself included. Otherwise 0.
  std::uint32_t minority = 0;
  std::vector<MissedHub> hubs{};

  bool is_cut_off() const { return minority > 0; }
  friend bool operator==(const HubDoubts&, const HubDoubts&) = default;
};

}  // namespace syncline
