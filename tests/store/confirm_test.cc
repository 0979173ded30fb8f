// Waiting for members: how many have a change on disk, and what a majority has.
#include <array>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/open/peer_link.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using testing::HasSubstr;

// Ada is linked to Bob, and Cleo is away. All three are members.
class Confirm : public testing::Test {
 protected:
  Confirm() {
    for (const Replica* each : {&ada, &bob, &cleo}) EXPECT_TRUE(ada.add_member(each->member_id()));
    EXPECT_TRUE(ada.add_member(cleo.member_id(), "Cleo's till"));
    bob.keyspace("shop");
    wire.emplace(clock, ada, bob);
    EXPECT_TRUE(wire->sync());
  }
  Version write() {
    return *shop.update([](Update& tx) { tx.counter("apples").add(1); });
  }
  // Transfers all frames, and then lets the acknowledgements become due.
  void settle(Wire& over) {
    ASSERT_TRUE(over.drain());
    clock.advance(50ms);
    over.a().run(), over.b().run();
    ASSERT_TRUE(over.drain());
  }

  TestClock clock;
  Replica ada = open_replica(clock, 1), bob = open_replica(clock, 2), cleo = open_replica(clock, 3);
  Keyspace shop = ada.keyspace("shop");
  std::optional<Wire> wire;
};

TEST_F(Confirm, CountsTheMembersThatHaveTheChange) {
  const Version written = write();
  EXPECT_FALSE(shop.confirm(written, Quorum::majority(), 0ms));
  settle(*wire);
  const auto reached = shop.confirm(written, Quorum::majority(), 0ms);
  ASSERT_TRUE(reached) << to_string(reached.error());
  EXPECT_EQ(reached->held_by, 2U);
  EXPECT_EQ(reached->of, 3U);
  EXPECT_TRUE(shop.confirm(written, Quorum::members(1), 0ms));

  const auto all = shop.confirm(written, Quorum::all(), 0ms);
  ASSERT_FALSE(all);
  EXPECT_EQ(all.error().code, Errc::timeout);
  EXPECT_THAT(all.error().detail,
              HasSubstr("2 of 3 members are known to have the change, and 3 must have it"));
  EXPECT_THAT(all.error().detail, HasSubstr("waiting for Cleo's till (" + cleo.member_id() + ")"));
}

TEST_F(Confirm, CountsAHubOnceAndNeitherADeviceNorItself) {
  cleo.keyspace("shop");
  Wire again(clock, ada, bob), device(clock, ada, cleo, {.attached = true});
  const Version written = write();
  ASSERT_TRUE(wire->sync() && again.sync() && device.sync());
  EXPECT_EQ(must(shop.confirm(written, Quorum::hubs(1), 0ms)).of, 1U);
  EXPECT_EQ(code_of(shop.confirm(written, Quorum::hubs(2), 0ms)), "timeout");
}

TEST_F(Confirm, BelievesAMemberOnlyWhileItIsLinked) {
  const Version written = write();
  settle(*wire);
  ASSERT_TRUE(shop.confirm(written, Quorum::members(2), 0ms));
  wire.reset();
  EXPECT_FALSE(shop.confirm(written, Quorum::members(2), 0ms));
}

TEST_F(Confirm, NeedsEnoughMembers) {
  const auto reached = shop.confirm(write(), Quorum::members(4), 0ms);
  ASSERT_FALSE(reached);
  EXPECT_EQ(reached.error().code, Errc::invalid_argument);
  Replica alone = open_replica(clock, 4);
  EXPECT_FALSE(alone.keyspace("shop").confirm({}, Quorum::members(0), 0ms));
}

// A backup that was restored beside the original makes no second member.
TEST_F(Confirm, CountsCopiesOfAStoreOnce) {
  const Folder folder;
  const auto open = [&](std::uint64_t seed, const std::string& name) {
    ReplicaOptions options;
    options.path = folder / name;
    Replica opened = open_replica(clock, seed, std::move(options));
    opened.keyspace("shop");
    return opened;
  };
  std::string id;
  id = open(5, "a.db").member_id();
  for (const auto& file : std::filesystem::directory_iterator(folder / "")) {
    std::string name = file.path().filename();
    std::filesystem::copy_file(file.path(), folder / name.replace(0, 1, "b"));
  }
  Replica original = open(6, "a.db"), copy = open(7, "b.db");
  ASSERT_EQ(copy.member_id(), id);
  ASSERT_TRUE(ada.add_member(id));
  Wire first(clock, ada, original), second(clock, ada, copy);
  ASSERT_TRUE(first.sync() && second.sync());
  const Version written = write();
  for (Wire* each : {&*wire, &first, &second}) settle(*each);
  const auto reached = shop.confirm(written, Quorum::members(3), 0ms);
  ASSERT_TRUE(reached) << to_string(reached.error());
  EXPECT_EQ(reached->held_by, 3U);
  EXPECT_EQ(reached->of, 4U);
}

// ---- without waiting for delayed acknowledgements ----

// Three members whose links carry frames as soon as a call wakes them, like the thread of a Node. The clock
// stands still, so nothing that a peer delays ever arrives.
class Waits : public testing::Test {
 protected:
  Waits() {
    for (const Replica* each : {&ada, &bob, &cleo}) must(ada.add_member(each->member_id()));
    for (Replica* each : {&ada, &bob, &cleo}) each->keyspace("shop");
  }
  ~Waits() override { carries = false; }  // Links that close wake others.
  // Like nodes in a mesh, the links pass on no changes of others.
  void link(Replica& a, Replica& b, const SessionSetup& options = {.relay = false}) {
    wires.push_back(std::make_unique<Wire>(clock, a, b, options, [this] { carry(); }));
    Wire& wire = *wires.back();
    for (int round = 0; round < 1'000 && !(wire.a().in_sync() && wire.b().in_sync()); ++round) {
      carry();
      for (Replica* each : {&a, &b}) must(each->keyspace("shop").flush());
      clock.advance(10ms);
      wire.a().run(), wire.b().run();
    }
    ASSERT_TRUE(wire.a().in_sync() && wire.b().in_sync());
  }
  void carry() {
    if (!carries) return;
    carries = false;  // Carrying wakes links, too.
    if (carries_answers_only) return carry_answers(*wires.back());
    for (int round = 0; round < 3; ++round) {
      for (const auto& wire : wires) EXPECT_TRUE(wire->drain());
    }
    carries = true;
  }
  // Carries what `a` asks and what `b` answers, but nothing that `a` asks for then.
  static void carry_answers(Wire& wire) {
    while (const auto frame = wire.a().send()) must(wire.b().receive(*frame));
    while (const auto frame = wire.b().send()) must(wire.a().receive(*frame));
  }
  static Version write(Replica& replica) {
    return must(replica.keyspace("shop").update([](Update& tx) { tx.counter("apples").add(1); }));
  }

  TestClock clock;
  Replica ada = open_replica(clock, 1), cleo = open_replica(clock, 3);
  // Bob gathers what he receives, until he flushes it.
  Replica bob = open_replica(clock, 2, {.store = std::make_shared<MapStore>(), .commit_window = 1h});
  bool carries = true;
  bool carries_answers_only = false;
  std::vector<std::unique_ptr<Wire>> wires;
};

TEST_F(Waits, ConfirmAsksForAnAcknowledgementAtOnce) {
  link(ada, cleo);
  Keyspace shop = ada.keyspace("shop");
  const Version written = write(ada);
  ASSERT_TRUE(cleo.keyspace("shop").version().includes(written)) << "the push must have left";
  ASSERT_FALSE(with_session(wires[0]->a(), &Session::peer_version, "shop").includes(written))
      << "the acknowledgement is delayed";
  const auto reached = shop.confirm(written, Quorum::majority(), 0ms);
  EXPECT_TRUE(reached) << to_string(reached.error());
}

TEST_F(Waits, ConfirmAsksBehindThePushThatIsStillToCome) {
  link(ada, cleo);
  carries = false;
  Keyspace shop = ada.keyspace("shop");
  const Version written = write(ada);
  EXPECT_FALSE(shop.confirm(written, Quorum::majority(), 0ms));
  ASSERT_TRUE(wires[0]->drain());
  EXPECT_TRUE(shop.confirm(written, Quorum::majority(), 0ms));
}

TEST_F(Waits, AMemberAnswersOnceTheChangeIsOnItsDisk) {
  link(ada, bob);
  must(bob.keyspace("shop").flush());
  Keyspace shop = ada.keyspace("shop");
  const Version written = write(ada);
  EXPECT_FALSE(shop.confirm(written, Quorum::majority(), 0ms));
  must(bob.keyspace("shop").flush());
  carry();
  EXPECT_TRUE(with_session(wires[0]->a(), &Session::peer_version, "shop").includes(written))
      << "nobody asked again";
  EXPECT_TRUE(shop.confirm(written, Quorum::majority(), 0ms));
}

// Ada's change builds on one of Bob, which reaches Cleo later.
TEST_F(Waits, AMemberAnswersOnceAnEarlyChangeCounts) {
  write(ada);  // On first contact, Cleo would ask for a pass at once.
  link(ada, cleo), link(ada, bob), link(bob, cleo);
  carries = false;
  const Version earlier = write(bob);
  must(bob.keyspace("shop").flush());
  ASSERT_TRUE(wires[1]->drain());
  Keyspace shop = ada.keyspace("shop");
  ASSERT_TRUE(shop.version().includes(earlier));
  const Version written = write(ada);
  EXPECT_FALSE(shop.confirm(written, Quorum::majority(), 0ms));
  ASSERT_TRUE(wires[0]->drain());
  ASSERT_FALSE(cleo.keyspace("shop").version().includes(written));
  EXPECT_FALSE(shop.confirm(written, Quorum::majority(), 0ms));
  ASSERT_TRUE(wires[2]->drain());
  ASSERT_TRUE(cleo.keyspace("shop").version().includes(written));
  ASSERT_TRUE(wires[0]->drain());
  EXPECT_TRUE(shop.confirm(written, Quorum::majority(), 0ms));
}

TEST_F(Waits, CatchUpBringsWhatAMajorityConfirmed) {
  link(ada, cleo);
  link(bob, cleo, {});
  carries = false;  // So Bob hears nothing of the write before he asks.
  const Version written = write(ada);
  Keyspace adas = ada.keyspace("shop");
  Keyspace bobs = bob.keyspace("shop");
  ASSERT_FALSE(adas.confirm(written, Quorum::majority(), 0ms));
  ASSERT_TRUE(wires[0]->drain());
  ASSERT_TRUE(adas.confirm(written, Quorum::majority(), 0ms));
  ASSERT_FALSE(bobs.version().includes(written));
  carries = true;
  const auto level = bobs.catch_up(0ms);
  ASSERT_TRUE(level) << to_string(level.error());
  EXPECT_EQ(must(bobs.counter("apples").total()), 1);
}

// Cleo has a change that she passes on only when she is asked for it. The answer comes before the change.
TEST_F(Waits, CatchUpNeedsTheDataAndNotOnlyAnswers) {
  link(ada, cleo), link(bob, cleo);
  const Version written = write(ada);
  carries_answers_only = true;
  Keyspace bobs = bob.keyspace("shop");
  ASSERT_TRUE(cleo.keyspace("shop").version().includes(written));
  ASSERT_FALSE(bobs.version().includes(written));
  const auto level = bobs.catch_up(0ms);
  ASSERT_FALSE(level);
  EXPECT_THAT(level.error().detail,
              testing::StartsWith("2 of 3 members answered, and this replica has all data of 1"));
}

TEST_F(Waits, CatchUpSaysHowManyMembersAnswered) {
  const auto alone = ada.keyspace("shop").catch_up(0ms);
  ASSERT_FALSE(alone);
  EXPECT_EQ(alone.error().code, Errc::timeout);
  EXPECT_THAT(alone.error().detail, testing::StartsWith("1 of 3 members answered"));
  EXPECT_THAT(alone.error().detail, HasSubstr("reads still work"));
  Replica other = open_replica(clock, 4);
  EXPECT_EQ(code_of(other.keyspace("shop").catch_up(0ms)), "invalid_argument") << "there are no members";
}

// ---- any order of frames ----

// Three members whose links carry one frame at a time, in any order, and break now and then.
class RandomLinks {
 public:
  explicit RandomLinks(std::uint64_t seed) : random(seed) {
    for (const Replica& each : replicas) must(replicas[0].add_member(each.member_id()));
    for (Replica& each : replicas) each.keyspace("shop");
    is_carrying = true;  // Until all is in sync, the links carry frames in order.
    for (std::size_t i = 0; i < pairs.size(); ++i) connect(i);
    for (int round = 0; round < 3; ++round) {
      for (std::size_t i = 0; i < pairs.size(); ++i) settle(i);
    }
    is_carrying = false;
  }
  ~RandomLinks() { is_carrying = true; }  // Links that close wake others.
  RandomLinks(const RandomLinks&) = delete;
  RandomLinks& operator=(const RandomLinks&) = delete;

  Keyspace shop(std::size_t replica) { return replicas[replica].keyspace("shop"); }

  // Carries some frames. Runs in the middle of calls, whenever these wake a link.
  void carry_some(std::size_t steps_max) {
    if (std::exchange(is_carrying, true)) return;  // Carrying wakes links, too.
    for (std::size_t steps = random.below(steps_max); steps > 0; --steps) {
      const std::size_t at = random.below(pairs.size());
      Pair& pair = pairs[at];
      if (pair.a == away || pair.b == away) continue;
      if (random.chance(1, 300)) {
        connect(at);
      } else if (random.chance(1, 4)) {
        clock.advance(std::chrono::milliseconds(random.below(30)));
        pair.left->run(), pair.right->run();
      } else {
        step(pair, random.chance(1, 2));
      }
    }
    is_carrying = false;
  }

  TestClock clock;
  Random random;
  std::size_t away = 3;  // This replica's links carry nothing. 3 for none.

 private:
  struct Pair {
    std::size_t a, b;
    std::unique_ptr<Replica::Link> left, right;
    std::deque<std::string> to_left, to_right;
  };

  void connect(std::size_t at) {
    Pair& pair = pairs[at];
    pair.left.reset(), pair.right.reset();
    pair.to_left.clear(), pair.to_right.clear();
    pair.left = replicas[pair.a].connect({}, [this] { carry_some(300); });
    pair.right = replicas[pair.b].connect({}, [this] { carry_some(300); });
  }
  // Makes or delivers a frame.
  void step(Pair& pair, bool to_right) {
    Replica::Link* const from = (to_right ? pair.left : pair.right).get();
    Replica::Link* const to = (to_right ? pair.right : pair.left).get();
    std::deque<std::string>& frames = to_right ? pair.to_right : pair.to_left;
    if (from == nullptr || to == nullptr) return;
    if (random.chance(1, 2)) {
      if (auto frame = from->send()) frames.push_back(std::move(*frame));
    } else if (!frames.empty()) {
      const std::string frame = std::move(frames.front());
      frames.pop_front();
      EXPECT_TRUE(to->receive(frame));
    }
  }
  void settle(std::size_t at) {
    for (int i = 0; i < 400; ++i) {
      step(pairs[at], i % 2 == 0);
      clock.advance(10ms);
      pairs[at].left->run(), pairs[at].right->run();
    }
  }

  bool is_carrying = false;
  std::array<Replica, 3> replicas{open_replica(clock, random.next()), open_replica(clock, random.next()),
                                  open_replica(clock, random.next())};
  std::array<Pair, 3> pairs{Pair{0, 1, {}, {}, {}, {}}, Pair{1, 2, {}, {}, {}, {}},
                            Pair{0, 2, {}, {}, {}, {}}};
};

TEST(WaitsAtRandom, AReadAfterCatchingUpSeesWhatAMajorityConfirmed) {
  int confirmed = 0;
  int caught_up = 0;
  int brought_news = 0;
  for (std::uint64_t seed = 1; seed <= scaled(50); ++seed) {
    RandomLinks links(seed);
    Version safe;  // Everything that a majority confirmed.
    for (int step = 0; step < 40; ++step) {
      links.away = links.random.below(4);
      Keyspace shop = links.shop(links.random.below(3));
      const Version before = shop.version();
      if (links.random.chance(1, 2)) {
        const Version written = must(shop.update([](Update& tx) { tx.counter("n").add(1); }));
        if (!shop.confirm(written, Quorum::majority(), 0ms)) continue;
        safe.merge(written);
        ++confirmed;
      } else if (const Version must_read = safe; shop.catch_up(0ms)) {
        EXPECT_TRUE(shop.version().includes(must_read)) << "seed " << seed << ", step " << step;
        ++caught_up;
        brought_news += before.includes(must_read) ? 0 : 1;
      }
      links.carry_some(20);
    }
    if (testing::Test::HasFailure()) return;
  }
  EXPECT_GT(confirmed, 0);
  EXPECT_GT(caught_up, 0);
  EXPECT_GT(brought_news, 0);
  std::printf("%d writes confirmed, caught up %d times, %d times with news\n", confirmed, caught_up,
              brought_news);
}

}  // namespace
}  // namespace syncline
