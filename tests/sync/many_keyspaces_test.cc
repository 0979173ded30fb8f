// What idle keyspaces cost: engines and sessions look only at keyspaces where something happened.
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "sync/link/agenda.h"
#include "sync/replica/engine_parts.h"
#include "sync/session/keyspace_lists.h"
#include "sync/state/change_order.h"
#include "sync/state/recent_pairs.h"
#include "sync/state/short_queue.h"
#include "tests/support/heap.h"
#include "tests/sync/peers.h"
#include "tests/sync/session_inspector.h"

namespace syncline {
namespace {

struct Numbered : ChangeOrder::Item {
  explicit Numbered(int value) : number(value) {}
  int number;
};

std::vector<int> changed_since(ChangeOrder& order, std::uint64_t since) {
  std::vector<int> numbers;
  order.for_each_since(
      since, [&](ChangeOrder::Item& item) { numbers.push_back(static_cast<Numbered&>(item).number); });
  return numbers;
}

TEST(ChangeOrder, AReaderVisitsWhatChangedSinceItReadLast) {
  ChangeOrder order;
  std::deque<Numbered> items;
  for (int i = 0; i < 5; ++i) order.note(items.emplace_back(i));
  const std::uint64_t read = order.end();
  EXPECT_EQ(changed_since(order, 0), (std::vector<int>{0, 1, 2, 3, 4}));
  EXPECT_EQ(changed_since(order, read), std::vector<int>());
  for (const std::size_t i : {3U, 1U, 3U, 3U}) order.note(items[i]);
  EXPECT_EQ(changed_since(order, read), (std::vector<int>{1, 3}));
}

TEST(ChangeOrder, WhatIsDestroyedLeavesTheOrder) {
  ChangeOrder order;
  Numbered first(1), last(3);
  order.note(first);
  {
    Numbered middle(2);
    order.note(middle);
    order.note(last);
  }
  EXPECT_EQ(changed_since(order, 0), (std::vector<int>{1, 3}));
}

// Takes random steps and compares the queue with a std::deque. The queue gets long enough to change its form.
TEST(ShortQueue, HoldsWhatADequeHolds) {
  ShortQueue<std::string> queue;
  std::deque<std::string> model;
  std::uint64_t random = 1;
  std::size_t longest = 0;
  for (int step = 0; step < 20'000; ++step) {
    random = random * 6364136223846793005 + 1442695040888963407;
    const bool grows = (step / 100) % 2 == 0 ? (random >> 33) % 3 != 0 : (random >> 33) % 3 == 0;
    const bool front = (random >> 40) % 2 == 0;
    const std::string entry = std::to_string(step);
    if (grows) {
      front ? queue.push_front(entry) : queue.push_back(entry);
      front ? model.push_front(entry) : model.push_back(entry);
    } else if (!model.empty()) {
      front ? queue.pop_front() : queue.pop_back();
      front ? model.pop_front() : model.pop_back();
    }
    longest = std::max(longest, model.size());
    ASSERT_EQ(queue.size(), model.size());
    for (std::size_t i = 0; i < model.size(); ++i) ASSERT_EQ(queue[i], model[i]);
  }
  EXPECT_GT(longest, 20U);
}

// If entries were moved by assignment, a short one could keep the memory of a long one.
TEST(ShortQueue, AnEntryKeepsNoMemoryOfTheOneBeforeIt) {
  ShortQueue<std::string> queue;
  queue.push_back(std::string(10'000, 'x'));
  queue.push_back("y");
  queue.pop_front();
  EXPECT_LT(queue.front().capacity(), 100U);
  queue.push_front(std::string(10'000, 'x'));
  queue.push_front("z");
  EXPECT_LT(queue.front().capacity(), 100U);
}

TEST(RecentPairs, FindsTheNewestOfTheLast64) {
  RecentPairs pairs;
  const auto pair = [](std::uint64_t context, std::uint64_t state) {
    return DigestPair{{context, 0}, {state, 0}};
  };
  for (std::uint64_t i = 1; i <= 100; ++i) pairs.add(pair(i, i));
  EXPECT_FALSE(pairs.find({36, 0}).has_value());
  EXPECT_EQ(pairs.find({37, 0}), pair(37, 37));
  pairs.add(pair(50, 1));  // After a repair: another state with an equal version.
  EXPECT_EQ(pairs.find({50, 0}), pair(50, 1));
}

// A failed commit affects one keyspace. The others keep their actors.
TEST(ManyKeyspaces, AFailedCommitUndoesOnlyTheKeyspacesInIt) {
  TestClock clock;
  Peer peer(1, {}, true);
  KeyspaceState* const other = *peer.engine->open_keyspace("other");
  Transaction tx = peer.engine->begin(*other, clock.now);
  tx.put(tx.open(leaf("x")), 0, "x");
  ASSERT_TRUE(peer.engine->commit(std::move(tx)).has_value());
  peer.persist();
  const auto actor = peer.engine->own_actor(*other);
  ASSERT_TRUE(actor.has_value());

  peer.put(clock, {leaf("y")});
  peer.engine->handle_failed(Error{Errc::storage, "no room"});
  EXPECT_FALSE(peer.engine->own_actor(*peer.shop).has_value());
  EXPECT_EQ(peer.engine->own_actor(*other), actor);
  EXPECT_EQ(peer.notices(), std::vector<Notice::Kind>{Notice::Kind::commit_failed});
}

TEST(ManyKeyspaces, ARecordHasOnlyWhatChangedInTheOrderOfNames) {
  TestClock clock;
  Peer peer(1, {}, true);
  for (const char* name : {"c", "a", "d", "b"}) ASSERT_TRUE(peer.engine->open_keyspace(name).has_value());
  peer.persist();
  for (const char* name : {"d", "a", "d"}) {
    Transaction tx = peer.engine->begin(*peer.engine->find_keyspace(name), clock.now);
    tx.put(tx.open(leaf("x")), 0, "x");
    ASSERT_TRUE(peer.engine->commit(std::move(tx)).has_value());
  }
  const auto record = peer.engine->poll_record();
  ASSERT_TRUE(record.has_value());
  ASSERT_EQ(record->keyspaces.size(), 2U);
  EXPECT_EQ(record->keyspaces[0].name, "a");
  EXPECT_EQ(record->keyspaces[1].name, "d");
  EXPECT_FALSE(peer.engine->poll_record().has_value());
}

// ---- which keyspaces a session looks at ----

using std::chrono::milliseconds;

TEST(Agenda, CalledKeyspacesComeInTurn) {
  Agenda agenda;
  for (const std::uint32_t keyspace : {7U, 3U, 7U, 5U}) agenda.call(keyspace);
  EXPECT_EQ(agenda.size(), 3U);
  EXPECT_EQ(agenda.front(), 7U);
  agenda.defer_front();
  EXPECT_EQ(agenda.front(), 3U);
  agenda.finish_front();
  agenda.finish_front();
  EXPECT_EQ(agenda.front(), 7U);
  agenda.finish_front();
  EXPECT_TRUE(agenda.empty());
}

TEST(Agenda, ANewTimeReplacesTheOldOne) {
  Agenda agenda;
  agenda.set_due(1, milliseconds(10));
  agenda.set_due(2, milliseconds(20));
  agenda.set_due(1, milliseconds(30));
  EXPECT_EQ(agenda.next_due(), milliseconds(20));
  agenda.set_due(2, Agenda::never);
  EXPECT_EQ(agenda.take_due(milliseconds(29)), std::vector<std::uint32_t>());
  EXPECT_EQ(agenda.take_due(milliseconds(30)), std::vector<std::uint32_t>{1});
  EXPECT_EQ(agenda.next_due(), Agenda::never);
}

TEST(KeyspaceLists, AKeyspaceIsSharedOnceItIsOnBothLists) {
  KeyspaceLists lists;
  EXPECT_FALSE(lists.announce(4, "mine").has_value());
  const auto theirs = lists.offer("theirs", KeyspaceLists::none, {});
  const auto mine = lists.offer("mine", 4, {});
  ASSERT_TRUE(theirs.has_value() && mine.has_value());
  EXPECT_FALSE(theirs->has_value());
  EXPECT_TRUE(mine->has_value());
  EXPECT_TRUE(lists.announce(9, "theirs").has_value());
  EXPECT_EQ(lists.at_theirs(1), lists.at_place(4));
  EXPECT_EQ(lists.at_theirs(0), lists.at_place(9));
  EXPECT_EQ(lists.at_theirs(2), KeyspaceLists::none);
  EXPECT_TRUE(lists.offers().empty());
  EXPECT_FALSE(lists.offer("mine", 4, {}).has_value());
}

// Two replicas that share "shop" and `count` other keyspaces, each with one leaf.
class Many {
 public:
  explicit Many(std::size_t count, bool with_disk = false) : a(1, {}, with_disk), b(2, {}, with_disk) {
    for (std::size_t i = 0; i < count; ++i) write(a, name(i));
    for (std::size_t i = 0; i < count; ++i) EXPECT_TRUE(b.engine->open_keyspace(name(i)).has_value());
  }

  static std::string name(std::size_t i) { return "doc/" + std::to_string(i); }
  void write(Peer& peer, const std::string& name, const std::string& element = "x") {
    KeyspaceState* const keyspace = *peer.engine->open_keyspace(name);
    Transaction tx = peer.engine->begin(*keyspace, clock.now);
    tx.put(tx.open(leaf(element)), 0, "x");
    EXPECT_TRUE(peer.engine->commit(std::move(tx)).has_value());
  }
  // Returns how often both ends of a link looked at a keyspace.
  static std::uint64_t looks(Link& link) {
    return link.session(0).metrics().keyspaces_looked_at + link.session(1).metrics().keyspaces_looked_at;
  }
  void expect_equal_keyspaces(std::size_t count) const {
    for (std::size_t i = 0; i < count; ++i) {
      const KeyspaceState* const there = b.engine->find_keyspace(name(i));
      ASSERT_EQ(a.engine->digests(*a.engine->find_keyspace(name(i))), b.engine->digests(*there)) << name(i);
      ASSERT_NE(b.engine->digests(*there), DigestPair{});
    }
  }

  TestClock clock;
  Peer a, b;
};

// Counts the Status messages from one end, by keyspace.
std::map<std::uint32_t, int>& count_statuses(Link& link, std::size_t from,
                                             std::map<std::uint32_t, int>& counts) {
  link.operate_on(from, [&counts](Message& message) {
    if (const auto* status = std::get_if<Status>(&message)) ++counts[status->keyspace];
    return true;
  });
  return counts;
}

TEST(ManyKeyspaces, AllAreSynced) {
  for (const bool with_disk : {false, true}) {
    Many many(300, with_disk);
    Link link(many.clock, many.a, many.b);
    link.run(milliseconds(3'000));
    many.expect_equal_keyspaces(300);
    EXPECT_TRUE(link.session(0).in_sync());
    EXPECT_TRUE(link.session(1).in_sync());
  }
}

TEST(ManyKeyspaces, ATickLooksAtNone) {
  Many many(300);
  Link link(many.clock, many.a, many.b);
  link.run(milliseconds(5'000));
  const std::uint64_t looks = Many::looks(link);
  const std::uint64_t ticks = link.session(0).metrics().ticks_equal;
  link.run(milliseconds(10'000));
  EXPECT_GE(link.session(0).metrics().ticks_equal, ticks + 5);
  EXPECT_EQ(Many::looks(link), looks);
}

TEST(ManyKeyspaces, AChangeIsLookedAtAlone) {
  Many many(300);
  Link link(many.clock, many.a, many.b);
  link.run(milliseconds(5'000));
  const std::uint64_t looks = Many::looks(link);
  many.write(many.a, Many::name(7), "y");
  link.run(milliseconds(5'000));
  many.expect_equal_keyspaces(300);
  EXPECT_GT(Many::looks(link), looks);
  EXPECT_LE(Many::looks(link), looks + 20);
  EXPECT_EQ(link.session(0).metrics().changes_out, 1U);
}

// The push is dropped, so that the ticks differ.
TEST(ManyKeyspaces, AfterAnUnequalTickOnlyChangedKeyspacesSendAStatus) {
  Many many(300);
  Link link(many.clock, many.a, many.b, {.relay = false});
  std::map<std::uint32_t, int> counts;
  bool drops = false;
  for (const std::size_t from : {0U, 1U})
    link.operate_on(from, [&](Message& message) {
      if (drops && std::holds_alternative<Status>(message)) ++counts[std::get<Status>(message).keyspace];
      return !drops || !std::holds_alternative<Push>(message);
    });
  link.run(milliseconds(5'000));
  drops = true;
  many.write(many.a, Many::name(7), "y");
  link.run(milliseconds(5'000));
  many.expect_equal_keyspaces(300);
  EXPECT_GT(link.session(1).metrics().ticks_unequal, 0U);
  EXPECT_GE(counts.size(), 1U);
  EXPECT_LE(counts.size(), 2U);  // One keyspace, which has its own index on the list of each end.
}

TEST(ManyKeyspaces, OnANewLinkOnlyDifferentKeyspacesSendAStatus) {
  Many many(300);
  {
    Link link(many.clock, many.a, many.b);
    link.run(milliseconds(3'000));
  }
  many.write(many.a, Many::name(7), "y");
  Link link(many.clock, many.a, many.b);
  std::map<std::uint32_t, int> of_a, of_b;
  count_statuses(link, 0, of_a);
  count_statuses(link, 1, of_b);
  link.run(milliseconds(3'000));
  many.expect_equal_keyspaces(300);
  EXPECT_EQ(of_a.size(), 1U);
  EXPECT_EQ(of_b.size(), 1U);
}

// Older versions send lists without hashes.
TEST(ManyKeyspaces, WithoutHashesInTheListsATickComparesAll) {
  Many many(300);
  Link link(many.clock, many.a, many.b);
  for (const std::size_t from : {0U, 1U})
    link.operate_on(from, [](Message& message) {
      if (auto* const keyspaces = std::get_if<Keyspaces>(&message)) keyspaces->hashes.clear();
      return true;
    });
  link.run(milliseconds(3'000));
  many.expect_equal_keyspaces(300);
  Link next(many.clock, many.a, many.b);
  std::map<std::uint32_t, int> counts;
  next.operate_on(0, [&](Message& message) {
    if (auto* const keyspaces = std::get_if<Keyspaces>(&message)) keyspaces->hashes.clear();
    if (const auto* status = std::get_if<Status>(&message)) ++counts[status->keyspace];
    return true;
  });
  next.run(milliseconds(3'000));
  EXPECT_TRUE(counts.empty());
  EXPECT_TRUE(next.session(1).in_sync());
}

// Takes pseudo-random steps: writes, fresh actors, single frames and new connections. After each step, it
// compares the session with a scan of all keyspaces.
TEST(ManyKeyspaces, ASessionMissesNothingThatAScanFinds) {
  Many many(3, true);
  std::optional<Link> link;
  std::uint64_t random = 1;
  const auto below = [&random](std::uint64_t end) {
    random = random * 6364136223846793005 + 1442695040888963407;
    return (random >> 33) % end;
  };
  const auto write = [&] {
    Peer& writer = below(2) == 0 ? many.a : many.b;
    const std::string name = Many::name(below(3));
    if (below(2) == 0) EngineParts::of(*writer.engine).keyspaces.find(name)->writers.forget_self();
    many.write(writer, name, std::to_string(below(10)));
  };
  for (int step = 0; step < 10'000; ++step) {
    if (!link || below(30) == 0) link.emplace(many.clock, many.a, many.b, SessionSetup{.actors_named = 1});
    for (std::uint64_t writes = below(4) == 0 ? below(8) : 0; writes > 0; --writes) write();
    if (below(50) == 0) link->run(milliseconds(50 * below(20)));
    link->deliver(below(2));
    for (const std::size_t end : {0U, 1U}) {
      link->collect(end);
      ASSERT_EQ(SessionInspector::inspect(link->session(end), many.clock.now), "") << "step " << step;
    }
  }
}

// Simulates a session that takes unequal keyspaces for equal: the ticks differ, but no keyspace seems to.
TEST(ManyKeyspaces, IfTicksStayUnequalAllKeyspacesSendAStatus) {
  Many many(300);
  Link link(many.clock, many.a, many.b);
  bool differs = false;
  std::set<std::uint32_t> told;
  link.operate_on(0, [&](Message& message) {
    if (auto* const tick = std::get_if<Tick>(&message); tick != nullptr && differs) ++tick->hash.low;
    return true;
  });
  link.operate_on(1, [&](Message& message) {
    if (const auto* status = std::get_if<Status>(&message); status != nullptr && differs)
      told.insert(status->keyspace);
    return true;
  });
  link.run(milliseconds(5'000));
  differs = true;
  link.run(milliseconds(3'000));
  EXPECT_TRUE(told.empty());
  link.run(milliseconds(10'000));
  EXPECT_EQ(told.size(), 301U);  // All 300, and "shop".
  differs = false;
  link.run(milliseconds(5'000));
  EXPECT_TRUE(link.session(0).in_sync() && link.session(1).in_sync());
}

// A link frees most of its state for an idle keyspace. It must rebuild that state when either end writes, so
// that the change can be pushed at once.
TEST(ManyKeyspaces, AnIdleKeyspaceSyncsChangesAtOnce) {
  Many many(20);
  Link link(many.clock, many.a, many.b);
  link.run(milliseconds(5'000));
  for (int round = 0; round < 5; ++round) {
    for (Peer* const peer : {&many.a, &many.b}) {
      const std::uint64_t passes =
          many.a.engine->metrics().passes_merged + many.b.engine->metrics().passes_merged;
      many.write(*peer, Many::name(3), std::to_string(round));
      link.settle();
      many.expect_equal_keyspaces(20);
      EXPECT_EQ(many.a.engine->metrics().passes_merged + many.b.engine->metrics().passes_merged, passes);
      link.run(milliseconds(5'000));
      EXPECT_TRUE(link.session(0).in_sync() && link.session(1).in_sync());
    }
  }
}

// Both ends of the link are in this process, so it takes twice that much. Sanitizers have their own heap, so
// the test measures 0 there.
TEST(ManyKeyspaces, ALinkKeepsAtMost256BytesOfAnIdleOne) {
  constexpr std::size_t count = 5'000;
  const auto allocated = [] { return is_sanitized ? 0 : heap_bytes(); };
  Many many(count);
  auto link = std::make_unique<Link>(many.clock, many.a, many.b);
  link->run(milliseconds(5'000));
  EXPECT_TRUE(link->session(0).in_sync() && link->session(1).in_sync());
  for (const std::size_t end : {0U, 1U})
    while (link->session(end).poll_event()) continue;  // A transport takes them, too.
  const std::size_t with_link = allocated();
  link.reset();
  EXPECT_LE(with_link - allocated(), 2 * count * 256);
}

// A message of the first protocol version can't list that many.
TEST(ManyKeyspaces, ALinkCanShareMoreThan65536) {
  constexpr std::size_t count = 66'000;
  Many many(0);
  for (Peer* const peer : {&many.a, &many.b})
    for (std::size_t i = 0; i < count; ++i)
      ASSERT_TRUE(peer->engine->open_keyspace(Many::name(i)).has_value());
  Link link(many.clock, many.a, many.b);
  link.settle();
  many.write(many.a, Many::name(count - 1));
  link.run(milliseconds(300));
  EXPECT_NE(many.b.engine->digests(*many.b.engine->find_keyspace(Many::name(count - 1))), DigestPair{});
}

}  // namespace
}  // namespace syncline
