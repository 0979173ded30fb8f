#include "bridges/postgres/database/alarm.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "bridges/postgres/database/failure.h"

namespace syncline::postgres {

Alarm::Alarm() {
  if (::pipe(pipe_.data()) != 0)
    give_up(Errc::limit, "the process has no file descriptor left: raise its limit on open files");
  for (const int end : pipe_) {
    ::fcntl(end, F_SETFL, O_NONBLOCK);
    ::fcntl(end, F_SETFD, FD_CLOEXEC);
  }
}

Alarm::~Alarm() {
  for (const int end : pipe_) ::close(end);
}

// If the pipe is full, the thread wakes anyway.
void Alarm::interrupt() { [[maybe_unused]] const auto written = ::write(pipe_[1], "!", 1); }

void Alarm::ring() {
  if (!has_rung_.exchange(true)) interrupt();
}

void Alarm::stop() {
  is_stopped_ = true;
  interrupt();
}

std::optional<std::size_t> Alarm::wait_once(std::span<const Watch> watches, Clock::time_point until) {
  using std::chrono::milliseconds;
  if (is_stopped_) give_up(Errc::aborted, "the bridge was stopped");
  const auto left = std::clamp(std::chrono::ceil<milliseconds>(until - Clock::now()), milliseconds(0),
                               milliseconds(std::chrono::minutes(1)));
  std::vector<pollfd> watched;
  watched.reserve(watches.size() + 1);
  for (const auto& [socket, need] : watches) {
    const int events = (need != Need::output ? POLLIN : 0) | (need != Need::input ? POLLOUT : 0);
    watched.push_back({socket, static_cast<short>(events), 0});
  }
  watched.push_back({pipe_[0], POLLIN, 0});
  ::poll(watched.data(), watched.size(), static_cast<int>(left.count()));
  std::array<char, 16> rings{};
  for (bool has_more = watched.back().revents != 0; has_more;)
    has_more = ::read(pipe_[0], rings.data(), rings.size()) > 0;
  for (std::size_t i = 0; i < watches.size(); ++i)
    if (watched[i].revents != 0) return i;
  return std::nullopt;
}

std::optional<std::size_t> Alarm::wait_for_any(std::span<const Watch> watches, Clock::time_point until) {
  for (;;)
    if (const auto ready = wait_once(watches, until); ready || Clock::now() >= until) return ready;
}

bool Alarm::wait(int socket, Need need, Clock::time_point until) {
  return wait_for_any(std::array{Watch{socket, need}}, until).has_value();
}

bool Alarm::rest(int socket, Clock::time_point until) {
  while (!has_rung_.exchange(false) && Clock::now() < until)
    if (wait_once(std::array{Watch{socket, Need::input}}, until)) return true;
  return false;
}

}  // namespace syncline::postgres
