// Lets the bridge's thread wait for a socket, and other threads end that wait.
//
// Internal to bridges/postgres/.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>

namespace syncline::postgres {

using Clock = std::chrono::steady_clock;

class Alarm {
 public:
  enum class Need { input, output, either };
  struct Watch {
    int socket;
    Need need;
  };

  // Gives up with `limit` if the process has no file descriptor left.
  Alarm();
  ~Alarm();
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Ends the present rest(), or the next one. Any thread may call it.
  void ring();
  // Makes all waits give up from now on. Any thread may call it.
  void stop();
  bool is_stopped() const { return is_stopped_; }

  // Waits until the socket is ready. Returns false if `until` comes first.
  bool wait(int socket, Need need, Clock::time_point until);
  // Like wait(), for several sockets. Returns the place of one that is ready.
  std::optional<std::size_t> wait_for_any(std::span<const Watch> watches, Clock::time_point until);
  // Like wait() for input, but also returns false after ring().
  bool rest(int socket, Clock::time_point until);

 private:
  std::optional<std::size_t> wait_once(std::span<const Watch> watches, Clock::time_point until);
  void interrupt();

  std::array<int, 2> pipe_{-1, -1};
  std::atomic<bool> has_rung_ = false;
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace syncline::postgres
