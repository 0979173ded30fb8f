// Notes for how many hubs the calls wait in vain, so that a hub with few links can dial more.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

namespace syncline {

class HubDemand {
 public:
  // Returns the number of the wait.
  std::uint64_t begin(std::size_t hubs) {
    open_.emplace(++last_, hubs);
    return last_;
  }
  void end(std::uint64_t wait, bool has_failed) {
    if (has_failed) failed_ = std::max(failed_, open_.at(wait));
    open_.erase(wait);
  }
  // Returns the greatest number of hubs among the waits that have failed since the last call, or outlasted
  // it.
  std::size_t take() {
    std::size_t most = std::exchange(failed_, 0);
    for (const auto& [wait, hubs] : open_)
      if (wait <= seen_) most = std::max(most, hubs);
    seen_ = last_;
    return most;
  }

 private:
  std::map<std::uint64_t, std::size_t> open_;
  std::uint64_t last_ = 0;
  std::uint64_t seen_ = 0;
  std::size_t failed_ = 0;
};

}  // namespace syncline
