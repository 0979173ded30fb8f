// What keeps a change cheap in a full mesh: acknowledgements ride with ticks, and a change of one hub
// doesn't wake the links to the others.
#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <string>
#include <vector>

#include "tests/support/scale.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

SessionSetup of_full_mesh() {
  return {.tick_interval = std::chrono::hours(1), .relay = false, .acks_ride = true};
}

class RidingAcks : public ::testing::Test {
 protected:
  RidingAcks() { link.run(milliseconds(2'000)); }
  bool is_acknowledged() { return link.session(0).peer_has("shop", a.version()); }
  void write() {
    a.put(clock, {leaf("a")});
    link.run(milliseconds(100));
  }

  TestClock clock;
  Peer a{1};
  Peer b{2};
  Link link{clock, a, b, of_full_mesh()};
};

TEST_F(RidingAcks, AChangeTakesOneFrame) {
  const std::uint64_t before = link.session(1).metrics().frames_out;
  write();
  EXPECT_EQ(b.version(), a.version());
  EXPECT_EQ(link.session(1).metrics().frames_out, before);
}

TEST_F(RidingAcks, LeaveWithTheNextTick) {
  write();
  a.put(clock, {leaf("on its way")});  // So the ticks differ.
  const Version pushed = b.version();
  link.session(1).tick_now(clock.now);
  link.collect(1);
  while (link.deliver(1)) continue;
  EXPECT_TRUE(link.session(0).peer_has("shop", pushed));
}

TEST_F(RidingAcks, LeaveAloneIfTicksAreRare) {
  write();
  EXPECT_LE(link.session(1).poll_deadline(), clock.now.monotonic + milliseconds(1'500));
  link.run(milliseconds(1'500));
  EXPECT_TRUE(is_acknowledged());
}

TEST_F(RidingAcks, DoNotWaitWhileACallDoes) {
  write();
  ASSERT_TRUE(link.session(0).ask_version("shop"));
  link.settle();
  EXPECT_TRUE(is_acknowledged());
  write();  // The call may also need a change that was pushed after its question.
  EXPECT_TRUE(is_acknowledged());

  link.run(milliseconds(2'000));
  write();
  ASSERT_FALSE(is_acknowledged());
  link.session(0).begin_probe();
  link.settle();
  EXPECT_TRUE(is_acknowledged());
  write();
  EXPECT_TRUE(is_acknowledged());
}

TEST(RidingAcksOfADevice, AreNotPutOff) {
  TestClock clock;
  Peer hub(1), device(2);
  Link link(clock, hub, device, of_full_mesh(), true);
  link.run(milliseconds(500));
  device.put(clock, {leaf("a")});
  link.run(milliseconds(50));
  EXPECT_TRUE(link.session(1).peer_has("shop", device.version()));
}

// Three hubs whose sessions send only when a replica would wake them.
class ThreeHubs {
 public:
  static constexpr std::size_t ends = 6;  // The end 2 * i + side is on the link i, and at the hub i + side.
  // The steps below `ends` deliver what that end has sent. The others happen once.
  enum Step : std::size_t { first_writes = ends, second_writes, second_ticks, second_asks, steps };

  ThreeHubs() {
    for (int round = 0; round < 2; ++round)
      for (Link& link : links_) link.run(milliseconds(50));
  }

  std::vector<std::size_t> next_steps() {
    std::vector<std::size_t> next;
    for (std::size_t end = 0; end < ends; ++end)
      if (!links_[end / 2].frames(end % 2).empty()) next.push_back(end);
    if (!is_done_[first_writes]) next.push_back(first_writes);
    if (is_done_[first_writes] && !is_done_[second_writes]) next.push_back(second_writes);
    if (is_done_[first_writes] && !is_done_[second_ticks] && !is_done_[second_asks])
      next.insert(next.end(), {second_ticks, second_asks});
    return next;
  }

  // Returns false if a session that wasn't woken had something to send.
  bool take(std::size_t step) {
    constexpr std::size_t second_to_third = 2;
    is_done_[step] = true;
    if (step < ends) return deliver(step);
    if (step == second_ticks) session(second_to_third).tick_now(clock_.now);
    if (step == second_asks) session(second_to_third).ask_version("shop");
    if (step == first_writes || step == second_writes) hubs_[step - first_writes].put(clock_, {leaf("a")});
    for (std::size_t end = 0; end < ends; ++end)
      if (hub_of(end) == (step == first_writes ? 0U : 1U)) links_[end / 2].collect(end % 2);
    return true;
  }

  bool have_converged() const {
    return hubs_[0].version() == hubs_[1].version() && hubs_[0].version() == hubs_[2].version();
  }
  std::size_t wakes_spared() const { return wakes_spared_; }

 private:
  static std::size_t hub_of(std::size_t end) { return ((end / 2) + (end % 2)) % 3; }
  Session& session(std::size_t end) { return links_[end / 2].session(end % 2); }

  bool deliver(std::size_t from) {
    const std::size_t to = from ^ 1U;
    const Engine& engine = *hubs_[hub_of(to)].engine;
    const std::uint64_t news_before = engine.news();
    while (links_[from / 2].deliver(from % 2)) continue;
    const std::uint64_t for_relays = session(to).take_news_for_relays();
    links_[to / 2].collect(to % 2);
    const std::size_t other = (to % 2 == 0 ? to + ends - 1 : to + 1) % ends;
    if (engine.news() != news_before + for_relays ||
        (for_relays > 0 && session(other).follows_third_hubs())) {
      links_[other / 2].collect(other % 2);
      return true;
    }
    if (for_relays > 0) ++wakes_spared_;
    return !session(other).poll_frame(clock_.now);
  }

  TestClock clock_;
  std::array<Peer, 3> hubs_{Peer(1), Peer(2), Peer(3)};
  std::array<Link, 3> links_{Link(clock_, hubs_[0], hubs_[1], of_full_mesh()),
                             Link(clock_, hubs_[1], hubs_[2], of_full_mesh()),
                             Link(clock_, hubs_[2], hubs_[0], of_full_mesh())};
  std::array<bool, steps> is_done_{};
  std::size_t wakes_spared_ = 0;
};

// Tries the orders of two writes, a tick or a question, and their frames: all choices for the first steps,
// and then one way to the end.
TEST(FullMeshSearch, ALinkThatIsNotWokenHasNothingToSend) {
  const std::size_t choices = depth(5, 9, 12);
  std::vector<std::vector<std::size_t>> open{{}};
  std::size_t wakes_spared = 0;
  std::size_t orders = 0;
  for (; !open.empty(); ++orders) {
    std::vector<std::size_t> trace = std::move(open.back());
    open.pop_back();
    ThreeHubs hubs;
    for (std::size_t at = 0;; ++at) {
      if (at == trace.size()) {
        const std::vector<std::size_t> next = hubs.next_steps();
        if (next.empty()) break;
        for (std::size_t i = 1; i < next.size() && at < choices; ++i)
          open.emplace_back(trace).push_back(next[i]);
        trace.push_back(next.front());
      }
      ASSERT_TRUE(hubs.take(trace[at])) << ::testing::PrintToString(trace);
    }
    ASSERT_TRUE(hubs.have_converged()) << ::testing::PrintToString(trace);
    wakes_spared += hubs.wakes_spared();
  }
  EXPECT_GT(wakes_spared, orders);
}

}  // namespace
}  // namespace syncline
