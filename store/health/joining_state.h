// How far a new replica is on its way to its cluster's data. store/health/joining.h has the rules.
//
// Internal to the library.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace syncline {

// A new replica goes from `settled` to `loading`. A device stays there, and a hub moves among all states.
// Each returns to `settled` when the data has arrived. A hub also does so when it begins a cluster: from
// `agreeing`, or by Node::bootstrap().
enum class JoiningState : std::uint8_t {
  settled,          // It awaits nothing.
  loading,          // It expects data from a hub.
  refused,          // A node refuses it, or is refused. That node may have the data.
  awaits_operator,  // `bootstrap_after` is `never`.
  looking,          // `bootstrap_after` hasn't passed, or an address or name is still in doubt.
  awaits_seeds,     // Hubs that may have the data are silent.
  gathering,        // It takes the data of its devices.
  agreeing,         // It would begin a cluster, once the linked hubs would, too.
};

// This hub has begun a cluster.
struct ClusterBeginning {
  enum class Reason : std::uint8_t { ordered, no_data, too_little };

  std::chrono::milliseconds at{0};  // On the monotonic clock.
  Reason reason{};
  std::vector<std::string> passed_over{};

  std::string_view reason_text() const {
    if (reason == Reason::ordered) return "it was told to";
    return reason == Reason::no_data ? "it found no data" : "it could reach no hub with all of the data";
  }
};

}  // namespace syncline
