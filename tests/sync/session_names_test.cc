// What sessions send about very many actors when nearly all of them stopped writing.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "sim/rng.h"
#include "sync/replica/engine_parts.h"
#include "sync/session.h"
#include "tests/support/actor.h"
#include "tests/support/scale.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// Makes `times` changes, each under its own actor. The store is opened again after each one and can't prove
// that nothing else continued it.
void write_and_reopen(TestClock& clock, Peer& peer, int times) {
  for (int i = 0; i < times; ++i) {
    peer.put(clock, {leaf(std::to_string(i % 10))});
    peer.persist();
    peer.restart();
  }
}

// A link that counts the definitions of actors on it.
class CountedLink {
 public:
  CountedLink(TestClock& clock, Peer& a, Peer& b, std::size_t actors_named)
      : link_(clock, a, b, SessionSetup{.actors_named = actors_named}) {
    for (const std::size_t from : {0U, 1U})
      link_.operate_on(from, [this](Message& message) {
        std::visit([this](const auto& each) { count(each); }, message);
        return true;
      });
  }
  Link& operator*() { return link_; }
  Link* operator->() { return &link_; }
  std::size_t named() const { return named_; }
  std::size_t statuses() const { return statuses_; }
  // Returns the largest number of dependencies that a pushed change had.
  std::size_t dependencies() const { return dependencies_; }
  std::uint64_t bytes() {
    return link_.session(0).metrics().bytes_out + link_.session(1).metrics().bytes_out;
  }

 private:
  template <class Each>
  void count(const Each& each) {
    if constexpr (std::is_same_v<Each, Push>)
      for (const ChangeView& change : each.changes)
        dependencies_ = std::max(dependencies_, change.dependencies.size());
    if constexpr (requires { each.definitions; }) named_ += each.definitions.size();
    if constexpr (std::is_same_v<Each, Status>) ++statuses_;
  }

  Link link_;
  std::size_t named_ = 0;
  std::size_t statuses_ = 0;
  std::size_t dependencies_ = 0;
};

// Two peers in sync that know many actors.
struct Pair {
  TestClock clock;
  Peer a{1, {}, true}, b{2, {}, true};

  explicit Pair(int actors) {
    write_and_reopen(clock, a, actors);
    Link link(clock, a, b);
    link.run(milliseconds(2'000));
    expect_equal(a, b);
    EXPECT_EQ(b.version().entries().size(), static_cast<std::size_t>(actors));
  }
  void meet(CountedLink& link, milliseconds time = milliseconds(1'000)) {
    link->run(time);
    expect_equal(a, b);
    EXPECT_TRUE(link->session(0).in_sync());
    EXPECT_TRUE(link->session(1).in_sync());
  }
};

TEST(Names, ColdActorsAreSummarizedByOneHash_R_AE_4) {
  Pair pair(1'000);
  write_and_reopen(pair.clock, pair.a, 3);
  CountedLink link(pair.clock, pair.a, pair.b, 16);
  pair.meet(link);
  EXPECT_LE(link.named(), 2U * 16 + 2 * 3);
  EXPECT_LE(link.bytes(), 4'000U);
  EXPECT_EQ(link->session(1).metrics().passes_in, 1U);
  EXPECT_EQ(link->session(1).metrics().full_passes_in, 0U);
  // From now on, changes are pushed as usual, and the new actor is defined.
  const std::size_t before = link.named();
  pair.a.put(pair.clock, {leaf("later")});
  pair.meet(link);
  EXPECT_LE(link.named(), before + 2);
  EXPECT_EQ(link->session(1).metrics().changes_in, 1U);
  EXPECT_EQ(link.dependencies(), 1U);  // On the last change, which depends on all others.
}

// A new change depends on the last change of each concurrent history. A pass tells the receiver which changes
// those are.
TEST(Names, AChangeDependsOnTheLastConcurrentChanges_R_AE_4) {
  Pair pair(50);
  pair.a.put(pair.clock, {leaf("a")});
  pair.b.put(pair.clock, {leaf("b")});  // Concurrent, so there are two last changes.
  {
    CountedLink link(pair.clock, pair.a, pair.b, 4);
    pair.meet(link);
  }
  Peer fresh(3, {}, true);
  Link beside(pair.clock, fresh, pair.b);
  beside.run(milliseconds(1'000));
  CountedLink link(pair.clock, pair.a, fresh, 4);
  link->run(milliseconds(1'000));
  fresh.put(pair.clock, {leaf("c")});
  link->run(milliseconds(1'000));
  EXPECT_EQ(link.dependencies(), 2U);
  pair.a.put(pair.clock, {leaf("d")});
  link->run(milliseconds(1'000));
  EXPECT_EQ(link.dependencies(), 2U);
  expect_equal(pair.a, fresh);
}

TEST(Names, BothSidesMayHaveNewActors) {
  Pair pair(300);
  write_and_reopen(pair.clock, pair.a, 5);
  write_and_reopen(pair.clock, pair.b, 7);
  CountedLink link(pair.clock, pair.a, pair.b, 16);
  pair.meet(link);
  EXPECT_LE(link.named(), 2U * 16 + 2 * 12);
  EXPECT_EQ(link->session(0).metrics().passes_in, 1U);
  EXPECT_EQ(link->session(1).metrics().passes_in, 1U);
}

// An old actor writes again. It was last defined long ago, or never.
TEST(Names, AColdActorThatWritesAgainIsDefined) {
  TestClock clock;
  Peer a(1, {}, true), old(3, {}, true), b(2, {}, true);
  old.put(clock, {leaf("old")});
  {
    Link link(clock, a, old);
    link.run(milliseconds(2'000));
  }
  write_and_reopen(clock, a, 100);
  {
    Link link(clock, a, b);
    link.run(milliseconds(2'000));
  }
  CountedLink link(clock, a, b, 4);
  b.put(clock, {leaf("b")});  // Otherwise, only ticks would be sent.
  link->run(milliseconds(1'000));
  old.put(clock, {leaf("old")}, "again");
  Link beside(clock, a, old);
  beside.run(milliseconds(1'000));
  link->run(milliseconds(1'000));
  expect_equal(a, old);
  expect_equal(a, b);
  EXPECT_LE(link.named(), 40U);
}

// More actors differ than a session defines without being asked, on one side or on both.
TEST(Names, MoreActorsAreDefinedIfVersionsStillDiffer) {
  for (const int theirs : {0, 90}) {
    Pair pair(400);
    write_and_reopen(pair.clock, pair.a, 120);
    write_and_reopen(pair.clock, pair.b, theirs);
    CountedLink link(pair.clock, pair.a, pair.b, 4);
    pair.meet(link);
    EXPECT_LT(link.named(), 4U * 400) << theirs;
  }
}

// After a full pass, a replica also describes its version by a hash.
TEST(Names, AfterAFullPassTheVersionIsSentAsAHash) {
  Pair pair(500);
  Peer fresh(3, {}, true);
  CountedLink beside(pair.clock, fresh, pair.b, 8);
  beside->run(milliseconds(100));  // Nothing has arrived yet, so `fresh` has said that it is empty.
  const std::size_t of_pass = beside.named();
  EXPECT_GE(of_pass, 500U);
  pair.a.put(pair.clock, {leaf("a")});
  CountedLink link(pair.clock, pair.a, fresh, 8);
  link->run(milliseconds(1'000));
  expect_equal(pair.a, fresh);
  EXPECT_LE(link.named(), 2U * 8 + 4);
  EXPECT_LE(beside.named(), of_pass + 2 * 8 + 4);
}

TEST(Names, AnInterruptedPassContinuesAmongColdActors) {
  Pair pair(200);
  std::vector<std::string> leaves;
  for (int i = 0; i < 50; ++i) leaves.push_back(leaf("many" + std::to_string(i)));
  pair.a.put(pair.clock, leaves, std::string(100, 'x'));
  pair.a.persist();
  SessionSetup options{.chunk_bytes = 500, .actors_named = 4};
  std::uint64_t leaves_in = 0;
  for (int cut = 0; cut < 20 && pair.a.version() != pair.b.version(); ++cut) {
    Link link(pair.clock, pair.a, pair.b, options);
    link.settle(14);
    leaves_in += link.session(1).metrics().leaves_in;
  }
  Link link(pair.clock, pair.a, pair.b, options);
  link.run(milliseconds(1'000));
  leaves_in += link.session(1).metrics().leaves_in;
  expect_equal(pair.a, pair.b);
  EXPECT_EQ(leaves_in, 50U);  // No leaf came twice.
}

TEST(Names, StabilityWorksAmongColdActors) {
  Pair pair(200);
  const std::vector<ActorId> members{actor(0x41), actor(0x42)};
  pair.a.engine->set_members(MemberList(members, members[0]));
  pair.b.engine->set_members(MemberList(members, members[1]));
  pair.a.put(pair.clock, {leaf("a")});
  CountedLink link(pair.clock, pair.a, pair.b, 8);
  pair.meet(link, milliseconds(5'000));
  EXPECT_EQ(pair.a.engine->stable_version(*pair.a.shop), pair.a.version());
  EXPECT_EQ(pair.b.engine->stable_version(*pair.b.shop), pair.a.version());
  EXPECT_LE(link.named(), 2U * 8 + 4);
  // Later changes become stable, too, without more definitions.
  pair.a.put(pair.clock, {leaf("b")});
  pair.meet(link, milliseconds(5'000));
  EXPECT_EQ(pair.b.engine->stable_version(*pair.b.shop), pair.a.version());
  EXPECT_LE(link.named(), 2U * 8 + 4);
}

// A peer's Cut may summarize an actor's entry as "like my Status". Meanwhile, a tick can prove that the peer
// has newer changes of that actor. The Cut still means the old entry. The simulator found this.
TEST(Names, ACutDoesntCoverChangesAfterIt_R_GC_1) {
  TestClock clock;
  Peer a(1, {}, true), b(2, {}, true), c(3, {}, true), old(4, {}, true);
  const Dot first = old.put(clock, {leaf("old")});
  {
    Link link(clock, a, old);
    link.run(milliseconds(1'000));
  }
  write_and_reopen(clock, a, 40);
  Link link(clock, a, b, SessionSetup{.actors_named = 2});
  link.run(milliseconds(1'000));
  Link to_c(clock, b, c);
  to_c.run(milliseconds(1'000));
  a.put(clock, {leaf("a")});  // This makes both ends send their versions.
  link.run(milliseconds(1'000));
  to_c.run(milliseconds(1'000));

  const std::vector<ActorId> members{actor(0x41), actor(0x42), actor(0x43)};
  a.engine->set_members(MemberList(members, members[0]));
  b.engine->set_members(MemberList(members, members[1]));
  link.run(milliseconds(1'500));
  c.engine->set_members(MemberList(members, members[2]));
  to_c.run(milliseconds(100));
  const auto stable = [&](Peer& peer) {
    return peer.engine->stable_version(*peer.shop).counter(first.actor);
  };
  ASSERT_EQ(stable(b), 1U);  // All members have acknowledged, and B tells A at the next tick. Before that,
                             // both get a new change...
  ASSERT_EQ(stable(a), 0U);
  old.put(clock, {leaf("old")}, "news");
  Link to_a(clock, a, old), to_b(clock, b, old);
  to_a.settle();
  to_b.settle();
  ASSERT_EQ(a.version(), b.version());
  // ...and learn from a tick that both have it.
  for (const std::size_t end : {0U, 1U}) link.session(end).tick_now(clock.now);
  link.run(milliseconds(2'000));
  EXPECT_EQ(stable(b), 1U);
  EXPECT_EQ(stable(a), 1U);  // C doesn't have the new change.
}

// A hash that matches nothing makes the victim ask for definitions, but never for more than exist.
TEST(Names, AFalseRestCostsBytesButNoData_R_SEC_4) {
  Pair pair(60);
  pair.a.put(pair.clock, {leaf("a")});
  CountedLink link(pair.clock, pair.a, pair.b, 4);
  link->operate_on(0, [](Message& message) {
    if (auto* const status = std::get_if<Status>(&message); status != nullptr && status->rest)
      status->rest->sum.low ^= 1;
    return true;
  });
  pair.meet(link, milliseconds(3'000));
  EXPECT_LT(link.statuses(), 30U);
}

// A peer falsely claims that it knows all entries. That does no harm, either.
TEST(Names, AFalseClaimToKnowTheRestCostsNoData_R_SEC_4) {
  Pair pair(60);
  pair.a.put(pair.clock, {leaf("a")});
  CountedLink link(pair.clock, pair.a, pair.b, 4);
  std::size_t lies = 0;
  link->operate_on(0, [&](Message& message) {
    auto* const status = std::get_if<Status>(&message);
    if (status != nullptr && status->has_digests && lies++ < 3) status->knows = 1;
    return true;
  });
  pair.meet(link, milliseconds(5'000));
  EXPECT_GE(lies, 1U);
}

// If the sender doesn't know the asker's whole version, a pass would treat existing elements as removed, or
// leave out missing ones. So the sender refuses until it knows the rest.
TEST(Names, AWantIsRefusedUntilTheWholeVersionIsKnown) {
  TestClock clock;
  Peer a(1);
  a.put(clock, {leaf("a")});
  const SessionSetup options{.node = a.node};
  Session session(*a.engine, options, clock.now);
  Encoder stranger;
  Decoder heard;
  heard.accept_all();
  // Sends a message. Returns how often each type of message came back, by its index in the variant.
  const auto say = [&](const Message& message) {
    std::vector<std::size_t> answers(std::variant_size_v<Message>);
    for (const std::string& frame : stranger.encode(message))
      EXPECT_TRUE(session.handle_frame(clock.now, frame).has_value());
    while (const auto frame = session.poll_frame(clock.now)) {
      const auto decoded = heard.decode(*frame);
      EXPECT_TRUE(decoded && *decoded);
      ++answers[(*decoded)->message.index()];
    }
    return answers;
  };
  const std::size_t refuse = Message(Refuse()).index();
  const std::size_t chunk = Message(Chunk()).index();
  Hello hello;
  hello.cluster = options.cluster;
  hello.node[3] = 77;
  say(hello);
  say(Keyspaces{{"shop"}});
  Status status{.has_digests = true, .digests = {{1, 2}, {3, 4}}, .rest = Rest{{5, 6}, 1, 0}};
  say(status);
  auto answers = say(Want{.pass = 1});
  EXPECT_EQ(answers[refuse], 1U);
  EXPECT_EQ(answers[chunk], 0U);
  status.rest.reset();  // Nothing is left to summarize: the peer has no changes.
  say(status);
  say(Prints{.kind = Prints::Kind::answer});  // The session has asked about its unsent change.
  answers = say(Want{.pass = 2});
  EXPECT_EQ(answers[refuse], 0U);
  EXPECT_EQ(answers[chunk], 1U);
}

// A hub between two peers; all have actors of their own. Each of them must send its whole version before it
// asks for a pass. An earlier version counted an actor as sent when a chunk defined it, although a chunk
// doesn't tell the receiver's own entries. The Want was refused, and the next one came a tick later. The
// simulator's seed 205003418 found this.
TEST(Names, NobodyAsksBeforeItHasToldAll) {
  std::size_t refusals = 0;
  for (std::uint64_t seed = 1; seed <= scaled(300); ++seed) {
    sim::Rng rng(seed);
    TestClock clock;
    Peer hub(seed * 10, {}, true), left(seed * 10 + 1, {}, true), right(seed * 10 + 2, {}, true);
    for (Peer* peer : {&hub, &left, &right})
      write_and_reopen(clock, *peer, static_cast<int>(rng.between(1, 6)));
    const SessionSetup options{.chunk_bytes = 1, .actors_named = 1};
    std::array<Link, 2> links{Link(clock, hub, left, options), Link(clock, hub, right, options)};
    for (Link& link : links)
      for (const std::size_t from : {0U, 1U})
        link.operate_on(from, [&refusals](Message& message) {
          const auto* const refuse = std::get_if<Refuse>(&message);
          if (refuse != nullptr && refuse->reason.find("all that you have") != std::string::npos) ++refusals;
          return true;
        });
    for (int step = 0; step < 300; ++step) {
      Link& link = links[rng.below(2)];
      const std::size_t from = rng.below(2);
      link.collect(from, rng.between(1, 3));
      link.deliver(from);
      if (rng.one_in(60)) (rng.one_in(2) ? left : right).put(clock, {leaf(std::to_string(step % 10))});
      if (!rng.one_in(10)) continue;
      clock.pass(milliseconds(50));
      for (const std::size_t side : {0U, 1U}) link.session(side).handle_timeout(clock.now);
    }
    for (int turn = 0; turn < 4; ++turn)
      for (Link& link : links) link.run(milliseconds(1'000));
    expect_equal(hub, left);
    expect_equal(hub, right);
  }
  EXPECT_EQ(refusals, 0U);
}

// The limit 0 counts as 1. Otherwise, asking for more definitions would never end.
TEST(Names, TheLimitZeroCountsAsOne) {
  Pair pair(20);
  pair.a.put(pair.clock, {leaf("a")});
  pair.b.put(pair.clock, {leaf("b")});
  CountedLink link(pair.clock, pair.a, pair.b, 0);
  pair.meet(link, milliseconds(5'000));
}

// ---- every order of a few frames, with two writes among them ----

// Two peers that share old actors. Each also has an actor that the other one lacks. They define one actor
// without being asked.
class Meeting {
 public:
  Meeting() {
    for (int i = 0; i < 3; ++i) write(0, true);
    Link before(clock_, peers_[0], peers_[1], options_);
    before.run(milliseconds(200));
    write(0, true);
    write(1, true);
    write(1, true);
    link_.emplace(clock_, peers_[0], peers_[1], options_);
    link_->settle(4);  // Two Hellos and two lists of keyspaces.
  }

  // Writes under a fresh actor, or under the previous one.
  void write(std::size_t who, bool fresh) {
    if (fresh) EngineParts::of(*peers_[who].engine).keyspaces.of(*peers_[who].shop).writers.forget_self();
    peers_[who].put(clock_, {leaf("k")});
  }
  void move(std::size_t from) {
    link_->collect(from);
    link_->deliver(from);
  }
  // Returns whether neither session believes that its peer has something which it lacks.
  bool holds() {
    return peers_[0].version().includes(link_->session(1).peer_version("shop")) &&
           peers_[1].version().includes(link_->session(0).peer_version("shop"));
  }
  bool ends_equal() {
    link_->run(milliseconds(3'000));
    return holds() && link_->session(0).in_sync() && link_->session(1).in_sync() &&
           peers_[0].version() == peers_[1].version() &&
           peers_[0].engine->digests(*peers_[0].shop) == peers_[1].engine->digests(*peers_[1].shop);
  }

 private:
  SessionSetup options_{.chunk_bytes = 1, .actors_named = 1};
  TestClock clock_;
  std::array<Peer, 2> peers_{Peer(1), Peer(2)};
  std::optional<Link> link_;
};

// The bits of `order` say which end sends each frame. The two writes happen before the given steps. Bit 0 of
// a write is the writer, bit 1 asks for a fresh actor.
void expect_meeting(unsigned order, unsigned steps, std::array<unsigned, 2> before,
                    std::array<unsigned, 2> writes) {
  Meeting meeting;
  bool holds = true;
  for (unsigned step = 0; step < steps; ++step) {
    for (const std::size_t i : {0U, 1U})
      if (before[i] == step) meeting.write(writes[i] & 1, (writes[i] & 2) != 0);
    meeting.move(order >> step & 1);
    holds = holds && meeting.holds();
  }
  ASSERT_TRUE(holds && meeting.ends_equal())
      << "order " << order << " of " << steps << ", writes " << writes[0] << " before " << before[0] << ", "
      << writes[1] << " before " << before[1];
}

TEST(NamesSearch, EveryOrderOfFramesAndWritesEndsEqual_R_AE_4) {
  const char* const scale = std::getenv("SYNCLINE_TEST_SCALE");
  const std::string_view wanted = scale == nullptr ? "full" : scale;
  const unsigned steps = wanted == "small" ? 4 : wanted == "full" ? 7 : 10;
  std::size_t runs = 0;
  for (unsigned order = 0; order < 1U << steps; ++order)
    for (unsigned first = 0; first < steps; ++first)
      for (unsigned second = first; second < steps; ++second)
        for (unsigned writes = 0; writes < 16; ++writes, ++runs) {
          expect_meeting(order, steps, {first, second}, {writes & 3, writes >> 2});
          if (HasFatalFailure()) return;
        }
  std::printf("two peers who name one actor each: %zu orders of %u frames and two writes\n", runs, steps);
}

}  // namespace
}  // namespace syncline
