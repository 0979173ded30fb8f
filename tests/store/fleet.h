// A hub and its devices in virtual time. Like a real transport, it touches a link only when the link is
// woken, gets bytes, or reaches its deadline. After each round, it checks that no other link had anything to
// send.
#pragma once

#include <deque>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "store/open/peer_link.h"
#include "tests/store/harness.h"

namespace syncline {

class Fleet {
 public:
  using Millis = std::chrono::milliseconds;
  struct End {
    std::unique_ptr<Replica::Link> link;
    bool is_woken = true;
    Millis deadline = Millis::max();
    std::size_t wakes = 0;
    std::string sent;
  };
  struct Line {
    End device;
    End hub;
    bool is_dead = false;  // Frames vanish.

    bool is_quiet() const {
      return with_session(*device.link, &Session::pace) == Pace::quiet &&
             with_session(*hub.link, &Session::pace) == Pace::quiet;
    }
    bool in_sync() const { return device.link->in_sync() && hub.link->in_sync(); }
    std::size_t take_bytes() {
      return std::exchange(device.sent, {}).size() + std::exchange(hub.sent, {}).size();
    }
  };

  explicit Fleet(ReplicaOptions options = {.hold = {""}}) : hub_(open(std::move(options))) {
    hub_.declare_hub();
  }

  static SessionSetup quiet() { return {.attached = true, .idle_interval = 50s}; }
  Replica& hub() { return hub_; }
  Replica& add(const std::string& keyspace, ReplicaOptions options = {}) {
    Replica& device = open(std::move(options));
    must(device.write_as(user));
    device.keyspace(keyspace);
    return device;
  }
  // The device may write in the keyspaces of this pattern.
  Line& connect(Replica& device, const std::string& pattern = "*", const SessionSetup& options = quiet()) {
    Line& line = lines_.emplace_back();
    line.device.link = PeerLink::open(device, options, waker_of(line.device));
    line.hub.link = hub_.connect({}, waker_of(line.hub));
    with_session(*line.hub.link, &Session::limit_peer, {{{pattern, Access::write}}, user});
    return line;
  }
  void cut(const Line& line) {
    lines_.remove_if([&line](const Line& each) { return &each == &line; });
  }

  // Lets one end send. Returns whether it had a reason to look.
  bool serve(Line& line, End& end) {
    const bool is_due = end.deadline <= now();
    if (!std::exchange(end.is_woken, false) && !is_due) return false;
    if (is_due) end.link->run();
    End& other = &end == &line.hub ? line.device : line.hub;
    Lane lane(*end.link, *other.link, [&](std::string& frame) {
      end.sent += frame;
      return !line.is_dead;
    });
    if (must(lane.carry()) > 0) other.is_woken = true;
    end.deadline = end.link->deadline();
    return true;
  }
  // Carries frames without letting time pass.
  void carry() {
    for (bool is_busy = true; std::exchange(is_busy, false);)
      for (Line& line : lines_)
        for (End* const end : {&line.device, &line.hub}) is_busy = serve(line, *end) || is_busy;
    for (Line& line : lines_) {
      EXPECT_FALSE(line.hub.link->send()) << "A link had a frame, and wasn't woken.";
      EXPECT_FALSE(line.device.link->send()) << "A link had a frame, and wasn't woken.";
    }
  }
  void run(Millis time) {
    for (const Millis end = now() + time; carry(), now() < end;) {
      Millis next = end;
      for (const Line& line : lines_) next = std::min({next, line.device.deadline, line.hub.deadline});
      pass(next - now());
    }
  }
  void pass(Millis time) { clock_.advance(time); }

 private:
  static constexpr ActorPrefix user{{1, 2, 3}};

  static std::function<void()> waker_of(End& end) {
    return [&end] {
      end.is_woken = true;
      ++end.wakes;
    };
  }
  Replica& open(ReplicaOptions options) {
    options.host_runs = true;
    return replicas_.emplace_back(open_replica(clock_, 10 * (replicas_.size() + 1), std::move(options)));
  }
  Millis now() const { return clock_.reader()().monotonic; }

  TestClock clock_;
  std::deque<Replica> replicas_;
  Replica& hub_;
  std::list<Line> lines_;
};

}  // namespace syncline
