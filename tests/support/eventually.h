// Waits for what another thread or process does.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace syncline::test {

using std::chrono::milliseconds;

inline constexpr milliseconds patience{30'000};  // Only a failing test waits so long.

// Checks `holds` again and again until it returns true. Returns false if it doesn't within `limit`.
template <class Condition>
bool eventually(Condition holds, milliseconds limit = patience) {
  const auto until = std::chrono::steady_clock::now() + limit;
  std::mutex mutex;
  std::condition_variable never;
  std::unique_lock lock(mutex);
  while (!holds()) {
    if (std::chrono::steady_clock::now() >= until) return false;
    never.wait_for(lock, milliseconds(2));
  }
  return true;
}

}  // namespace syncline::test
