// Requests for changes that only another replica can make: ours that wait to be sent, and how many the peer
// may send.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "wire/message.h"

namespace syncline {

class RequestQueue {
 public:
  using Millis = std::chrono::milliseconds;
  // How many requests may wait here, and how many the peer may send at once.
  static constexpr std::size_t size_max = 64;
  // After this time, the peer may send another one.
  static constexpr Millis interval{50};

  explicit RequestQueue(Millis now) : counted_(now) {}

  // ---- our requests ----
  struct Waiting {
    std::uint32_t number = 0;  // The number of the shared keyspace.
    Ask ask;
  };
  // Adds a request. It replaces one for the same object and asker. Returns false if the queue is full.
  bool add(std::uint32_t number, Ask ask);
  bool empty() const { return waiting_.empty(); }
  const Waiting& front() const { return waiting_.front(); }
  void pop() { waiting_.pop_front(); }
  // Drops the requests about a keyspace that is no longer shared.
  void forget(std::uint32_t number) {
    std::erase_if(waiting_, [number](const Waiting& each) { return each.number == number; });
  }

  // ---- the peer's requests ----
  // Counts a request of the peer. Returns false if too many came.
  bool admit(Millis now);
  // Like admit(), but always admits the first request about a keyspace. A peer that leaves sends one for
  // each.
  bool admit(std::uint32_t number, Millis now);

 private:
  std::deque<Waiting> waiting_;
  std::vector<bool> was_asked_;       // By the number of the shared keyspace.
  std::size_t allowance_ = size_max;  // How many the peer may still send at once.
  Millis counted_;                    // When `allowance_` was last updated.
};

}  // namespace syncline
