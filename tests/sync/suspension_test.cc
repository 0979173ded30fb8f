// How the pushes to a late hub stop and go on, and how it measures the queues of a link.
#include <gtest/gtest.h>

#include "sync/link/link_delay.h"
#include "sync/replica/engine_parts.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;

// `late` lacks 20 leaves that `giver` and `writer` have. Its link to the giver brings one in 100 ms.
class LateHub : public ::testing::Test {
 protected:
  void begin(const Hello::Release& release_of_writer) {
    for (int i = 0; i < 20; ++i) giver.put(clock, {leaf(std::to_string(i))});
    between.emplace(clock, giver, writer);
    between->run(50ms);
    slow.emplace(clock, giver, late, SessionSetup{.chunk_bytes = 1});
    while (slow->session(1).metrics().leaves_in == 0) move_slowly();
    pushes.emplace(clock, writer, late);
    pushes->operate_on(0, [release_of_writer](Message& message) {
      if (auto* const hello = std::get_if<Hello>(&message)) hello->release = release_of_writer;
      return true;
    });
    pushes->settle();
  }
  void move_slowly() {
    slow->collect(1);
    while (slow->deliver(1)) continue;
    slow->collect(0, 1);
    slow->deliver(0);
  }
  // Lets 100 ms pass, in which the writer writes.
  void step() {
    writer.put(clock, {leaf("written")}, "new");
    between->settle();
    pushes->run(100ms);
    for (const std::size_t end : {0U, 1U}) slow->session(end).handle_timeout(clock.now);
    move_slowly();
  }
  // Returns how many changes the writer pushes in the middle of the pass.
  std::uint64_t count_pushed() {
    for (int i = 0; i < 6; ++i) step();
    const std::uint64_t before = pushes->session(0).metrics().changes_out;
    for (int i = 0; i < 6; ++i) step();
    EXPECT_EQ(late.engine->metrics().passes_merged, 0U);
    return pushes->session(0).metrics().changes_out - before;
  }

  TestClock clock;
  Peer giver{1}, writer{2}, late{3};
  std::optional<Link> between, slow, pushes;
};

TEST_F(LateHub, GetsNoPushesDuringAPassAndAllOfThemAfterIt) {
  begin({0, 9, 0});
  EXPECT_EQ(count_pushed(), 0U);
  for (int i = 0; i < 60; ++i) step();
  writer.put(clock, {leaf("last")});
  pushes->settle();
  expect_equal(writer, late);
}

TEST_F(LateHub, GetsWhatChangedBehindTheCursorWithTheSamePass) {
  begin({0, 9, 0});
  while (slow->session(1).metrics().leaves_in < 10) move_slowly();  // Earlier, the giver takes a snapshot.
  giver.put(clock, {leaf("0")}, "new");
  for (int i = 0; i < 100 && late.engine->metrics().passes_merged == 0; ++i) move_slowly();
  expect_equal(giver, late);
}

TEST_F(LateHub, DoesNotAskAPeerOfTheLastRelease) {
  begin({0, 8, 0});
  EXPECT_EQ(count_pushed(), 6U);
}

TEST_F(LateHub, LetsPushesResumeIfThePassBreaksOff) {
  begin({0, 9, 0});
  EXPECT_EQ(count_pushed(), 0U);
  slow.reset();
  pushes->run(2s);
  writer.put(clock, {leaf("last")});
  pushes->settle();
  expect_equal(writer, late);
}

TEST(Pushes, ReturnToASkippedChangeOnceAThirdHubHasFilledTheGap) {
  TestClock clock;
  Peer writer(1), third(2), late(3);
  writer.put(clock, {leaf("first")});
  Link(clock, writer, third).run(50ms);
  Link link(clock, writer, late);
  link.operate_on(1, [](Message& message) { return !std::holds_alternative<Want>(message); });
  link.settle();
  writer.put(clock, {leaf("second")});
  link.settle();
  ASSERT_TRUE(late.version().empty());
  Link(clock, third, late).run(60s);
  ASSERT_EQ(late.version(), third.version());
  link.run(2s);
  expect_equal(writer, late);
}

TEST(SuspensionMessages, ReachAnEqualHubThatLinksWhileTheOthersDrain) {
  TestClock clock;
  Peer writer(1), late(2);
  writer.put(clock, {leaf("first")});
  Link(clock, writer, late).run(2s);
  Suspension& suspension = EngineParts::of(*late.engine).keyspaces.of(*late.shop).passes.suspension();
  const auto draining = suspension.drain(clock.now.monotonic + 10s);
  Link link(clock, writer, late);
  link.settle();
  writer.put(clock, {leaf("second")});
  link.settle();
  EXPECT_TRUE(late.live(leaf("second")).empty());
}

// The bytes are part of the protocol: a kind, the sender's index of the keyspace, and a number.
TEST(SuspensionMessages, StopAndResumePushes) {
  TestClock clock;
  Peer writer(1), reader(2);
  std::uint32_t index = 0;
  Link link(clock, writer, reader);
  link.operate_on(1, [&index](Message& message) {
    if (const auto* const status = std::get_if<Status>(&message)) index = status->keyspace;
    return true;
  });
  writer.put(clock, {leaf("first")});
  link.run(50ms);
  const auto say = [&](const std::string& body) {
    return link.session(0).handle_frame(clock.now, Encoder().encode_feature({45, body}).front());
  };
  const auto at = static_cast<char>(index);

  ASSERT_TRUE(say({1, at, 7}));
  writer.put(clock, {leaf("second")});
  link.collect(0);
  ASSERT_EQ(link.frames(0).size(), 1U);
  EXPECT_EQ(link.frames(0).front(), Encoder().encode_feature({45, std::string{2, at, 7}}).front());
  ASSERT_TRUE(say({9, at, 7}));  // A kind of a later release.
  link.settle();
  EXPECT_TRUE(reader.live(leaf("second")).empty());

  ASSERT_TRUE(say({3, at, 7}));
  link.settle();
  expect_equal(writer, reader);
  EXPECT_EQ(say({1, at}).error().code, Errc::malformed);
}

TEST(LinkDelay, StampsOnlyWhileMuchIsSent) {
  using enum LinkDelay::Stamp;
  LinkDelay link;
  EXPECT_EQ(link.poll_stamp(100, 0s), none);
  EXPECT_EQ(link.poll_stamp(1'000, 5s), none);
  EXPECT_EQ(link.poll_stamp(9'000, 6s), busy);
  EXPECT_EQ(link.poll_stamp(90'000, 7s), none);
  EXPECT_EQ(link.poll_stamp(90'100, 8s), busy);
  EXPECT_EQ(link.poll_stamp(90'200, 10s), last);
  EXPECT_EQ(link.poll_stamp(90'300, 12s), none);
}

TEST(LinkDelay, ComparesEachStampWithTheFastest) {
  LinkDelay link;
  link.handle_busy(500s, 10s);
  link.handle_busy(502s, 52s);
  EXPECT_EQ(link.delay(52s), 40s - 2ms);
  link.handle_busy(550s, 61s);
  EXPECT_EQ(link.delay(61s), 1s - 50ms);
  link.handle_last();
  EXPECT_EQ(link.delay(100s), 0s);
}

TEST(LinkDelay, NoticesAQueueThatHasFilledWithoutStamps) {
  LinkDelay link;
  link.handle_first(500s, 10s);
  EXPECT_EQ(link.delay(50s), 0s);
  link.handle_busy(505s, 60s);
  EXPECT_EQ(link.delay(60s), 45s - 5ms);
  link.handle_last();
  link.handle_busy(510s, 66s);
  EXPECT_EQ(link.delay(66s), 46s - 10ms);
}

}  // namespace
}  // namespace syncline
