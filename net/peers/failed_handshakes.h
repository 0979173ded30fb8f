// Limits how many incoming handshakes may fail in a second, because each takes processor time.
//
// Handshakes that succeed don't count. So thousands of phones behind one address all return quickly after
// their hub has restarted.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>

namespace syncline {

class FailedHandshakes {
 public:
  using Micros = std::chrono::microseconds;
  static constexpr int per_host_max = 10;
  static constexpr int in_all_max = 300;

  // Returns whether this host may begin a handshake.
  bool allow(const std::string& host, Micros now) const {
    const auto found = hosts_.find(host);
    return all_ + second / in_all_max <= now + second &&
           (found == hosts_.end() || found->second + second / per_host_max <= now + second);
  }

  void add(const std::string& host, Micros now) {
    std::erase_if(hosts_, [now](const auto& each) { return each.second <= now; });
    all_ = std::max(all_, now) + second / in_all_max;
    // Behind a proxy on this machine, all peers have one of these addresses.
    if (host != "127.0.0.1" && host != "[::1]" && host != "[::ffff:127.0.0.1]")
      hosts_.try_emplace(host, now).first->second += second / per_host_max;
  }

  // Returns how many hosts are remembered. `in_all_max` bounds it.
  std::size_t hosts() const { return hosts_.size(); }

 private:
  static constexpr Micros second{1'000'000};

  // Each failure takes its share of a second. These are the times at which the shares end.
  Micros all_{0};
  std::map<std::string, Micros> hosts_;
};

}  // namespace syncline
