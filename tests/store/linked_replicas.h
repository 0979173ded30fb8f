// Replicas without threads, and links between them. Time is virtual, and links run only at their deadlines.
#pragma once

#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/open/peer_link.h"
#include "tests/store/harness.h"

namespace syncline {

class LinkedReplicas : public testing::Test {
 protected:
  // One direction of a connection.
  struct End {
    Replica* replica = nullptr;
    std::unique_ptr<Replica::Link> link;
    End* other = nullptr;
    std::function<void(Message&)> edit{};  // Changes the greeting and beacons on their way.
    std::vector<Beacon> beacons{};         // Those that it has sent.
    Decoder decoder{};
  };

  Replica& add(ReplicaOptions options = {}) {
    options.host_runs = true;
    return replicas_.emplace_back(open_replica(clock_, 10 * (replicas_.size() + 1), std::move(options)));
  }
  // Returns the end at `a`.
  End& connect(Replica& a, Replica& b, const SessionSetup& at_a = {}, const SessionSetup& at_b = {}) {
    End& left = ends_.emplace_back(End{&a, PeerLink::open(a, at_a, nullptr)});
    End& right = ends_.emplace_back(End{&b, PeerLink::open(b, at_b, nullptr)});
    left.other = &right;
    right.other = &left;
    left.decoder.accept_all();
    right.decoder.accept_all();
    return left;
  }
  End& attach(Replica& device, Replica& hub) { return connect(device, hub, {.attached = true}); }
  void cut(End& end) {
    ends_.remove_if([&end, other = end.other](const End& each) { return &each == &end || &each == other; });
  }

  // Carries frames until none are left.
  void carry() {
    for (bool is_busy = true; std::exchange(is_busy, false);) {
      for (End& end : ends_) {
        if (end.link->deadline() <= now()) end.link->run();
        Lane lane(*end.link, *end.other->link, [&end](std::string& frame) { return inspect(end, frame); });
        is_busy = must(lane.carry()) > 0 || is_busy;
      }
    }
  }
  void run(std::chrono::milliseconds time) {
    for (const auto end = now() + time; carry(), now() < end;) {
      auto next = end;
      for (const End& each : ends_) next = std::min(next, each.link->deadline());
      clock_.advance(std::max(next - now(), 1ms));
    }
  }
  // Drives a call to its end, like a program without threads.
  template <class T>
  Result<T> finish(const std::unique_ptr<Polled<T>>& call) {
    for (;; run(10ms))
      if (auto result = call->poll()) return std::move(*result);
  }
  std::chrono::milliseconds now() const { return clock_.reader()().monotonic; }
  void pass(std::chrono::milliseconds time) { clock_.advance(time); }

 private:
  static bool inspect(End& from, std::string& frame) {
    auto decoded = from.decoder.decode(frame);
    EXPECT_TRUE(decoded && *decoded);
    if (!decoded || !*decoded) return false;
    Message& message = (*decoded)->message;
    const auto* const beacon = std::get_if<Beacon>(&message);
    if (beacon != nullptr) from.beacons.push_back(*beacon);
    if (from.edit && (beacon != nullptr || std::holds_alternative<Hello>(message))) {
      from.edit(message);
      frame = Encoder().encode(message).front();
    }
    return true;
  }

  TestClock clock_;
  std::deque<Replica> replicas_;
  std::list<End> ends_;
};

}  // namespace syncline
