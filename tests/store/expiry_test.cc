// Rules, deadlines and sweeps on one replica.
#include <ctime>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <set>

#include "store/expiry/deadline_index.h"
#include "tests/store/expiry_fixture.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

std::string refusal_of_rules(const std::string& json) {
  const auto rules = ExpiryRules::parse(json);
  return rules ? "" : rules.error().detail;
}

TEST(RulesOfExpiry, AWrongRuleIsNamed) {
  using testing::HasSubstr;
  const auto of_key = [](const std::string& rule) {
    return refusal_of_rules(R"({"e":{"expire":{)" + rule + "}}}");
  };
  EXPECT_THAT(of_key(R"("s/*":{"at":"until"})"), HasSubstr(R"("e": "s/*": "at" takes a JSON Pointer)"));
  EXPECT_THAT(of_key(R"("s/{tiem}/*":{"after":"2m"})"), HasSubstr("with {time}"));
  EXPECT_THAT(of_key(R"("{time}":{"after":"2"})"), HasSubstr("a duration"));
  EXPECT_THAT(of_key(R"("{time}":{"after":"2m","at":"/a"})"), HasSubstr("with {time}"));
  EXPECT_THAT(of_key(R"("*/s":{"at":"/a"})"), HasSubstr("only at the end"));
  EXPECT_THAT(refusal_of_rules(R"({"agreed/*":{}})"), HasSubstr("use leases"));
  EXPECT_THAT(refusal_of_rules(R"({"e":{"expires":{}}})"), HasSubstr(R"("expires" is wrong)"));
  std::string many = R"("":{"at":"/a"})";
  for (std::size_t i = 1; i <= ExpiryRules::count_max; ++i)
    many.append(",\"").append(i, 'k').append(R"(":{"at":"/a"})");
  EXPECT_THAT(of_key(many), HasSubstr("more than 256"));
}

TEST(RulesOfExpiry, TheMostPreciseRuleCounts) {
  const ExpiryRules rules = must(ExpiryRules::parse(R"({
    "*": {"expire": {"*": {"at": "/any"}, "r/{user}/{time}*": {"after": "1d"}}},
    "t/{id}": {"expire": {"*": {"at": "/tenant"}}}})"));
  EXPECT_EQ(rules.find("t/1", "k")->at, "/tenant");
  EXPECT_EQ(rules.find("t/1/2", "k")->at, "/any");
  EXPECT_EQ(rules.find("t/1", "r/ada/1800000000")->after, 24h);
  for (const char* const key : {"r/ada/180000000", "r/ada/1800000000000", "r//1800000000", "r/a/-180000000"})
    EXPECT_EQ(rules.find("x", key)->at, "/any") << key;
  EXPECT_FALSE(rules.covers("agreed/x") || rules.covers("syncline.bridges"));
}

class LoneExpiry : public ExpiringHubs {
 protected:
  std::string json(std::string_view key) { return must(hub.shop.doc(key).json()).value_or(""); }
  ExpiringHub& hub = add_hub();
};

TEST_F(LoneExpiry, ASessionIsHiddenFromItsDeadlineOnAndThenErased) {
  hub.put("session/1", 59s);
  EXPECT_EQ(json("session/1"), R"({"until":1800000060,"user":"ada"})");
  EXPECT_EQ(sweep_at(hub, 59s), 0U);
  EXPECT_EQ(hub.shows("session/1"), "ada");
  hub.wall = 60s;
  EXPECT_FALSE(hub.renew("session/1", 1h));
  EXPECT_EQ(hub.shows("session/1"), "hidden");
  EXPECT_EQ(hub.replica.deadline(), hub.replica.now().monotonic + 1s);
  clock.advance(1s);
  hub.replica.run();
  EXPECT_FALSE(hub.renew("session/1", 1h));
  EXPECT_EQ(data_leaves(hub.shop), 0U);
  EXPECT_EQ(hub.report().erased, 1U);
}

TEST_F(LoneExpiry, OnlyAWriteThatNamesADeadlineShortensIt) {
  const auto put = [&](const char* text) {
    return hub.shop.update([&](Update& tx) { tx.doc("cart/ada").put(text); });
  };
  hub.put("cart/ada", 99s);
  EXPECT_TRUE(hub.renew("cart/ada", 1s));
  must(put("{}"));
  EXPECT_EQ(code_of(put(R"({"meta":{"until":"never"}})")), "invalid_argument");
  EXPECT_EQ(json("cart/ada"), R"({"meta":{"until":1800000100}})");
  must(put(R"({"meta":{"until":1800000050}})"));
  EXPECT_EQ(json("cart/ada"), R"({"meta":{"until":1800000050}})");
  hub.put("cart/ada", 9s, json("cart/ada"));
  EXPECT_EQ(json("cart/ada"), R"({"meta":{"until":1800000010}})");
}

TEST_F(LoneExpiry, ANewDocumentNeedsADeadline) {
  hub.put("session/over", 1s);
  hub.put("session/erased", 99s);
  hub.wall = 2s;
  const Version before = hub.shop.version();
  for (const char* const key : {"session/new", "session/over", "session/erased"}) {
    const auto written = hub.shop.update([&](Update& tx) {
      tx.erase("session/erased");
      tx.doc(key).put(R"({"theme":"dark"})");
    });
    ASSERT_FALSE(written) << key;
    EXPECT_THAT(written.error().detail, testing::HasSubstr("needs a deadline"));
  }
  EXPECT_EQ(hub.shop.version(), before);
}

TEST_F(LoneExpiry, ANewKeyThatWouldNeverExpireIsRefused) {
  const auto in_milliseconds =
      hub.shop.update([](Update& tx) { tx.doc("session/new").put(R"({"until":1800000060000})"); });
  ASSERT_FALSE(in_milliseconds);
  EXPECT_THAT(in_milliseconds.error().detail, testing::HasSubstr("not milliseconds"));
  const auto no_document = hub.shop.update([](Update& tx) { tx.reg("session/new").set("ada"); });
  ASSERT_FALSE(no_document);
  EXPECT_THAT(no_document.error().detail, testing::HasSubstr("only a document"));
  EXPECT_TRUE(hub.shop.update([](Update& tx) { tx.doc("session/new").put(R"({"until":253402300799})"); }));
  EXPECT_FALSE(hub.shop.update([](Update& tx) {
    tx.doc("session/new").at("/a").set(1), tx.doc("session/new").erase(), tx.reg("session/new").set(1);
  }));
}

TEST_F(LoneExpiry, ASaveOfAnErasedOrExpiredSessionReturnsFalse) {
  hub.put("session/over", 1s);
  hub.put("session/erased", 1s);
  const std::string base = json("session/over");
  must(hub.shop.update([](Update& tx) { tx.erase("session/erased"); }));
  hub.wall = 2s;
  const auto save = [&](const char* key) {
    must(hub.shop.update(
        [&](Update& tx) { EXPECT_FALSE(tx.doc(key).save(R"({"until":1800009999,"user":"bob"})", base)); }));
  };
  const Version before = hub.shop.version();
  save("session/over");
  save("rate/1799999000/form");
  EXPECT_EQ(hub.shop.version(), before);  // Another hub may have renewed the session.
  save("session/erased");
  EXPECT_EQ(must(hub.shop.to_json()), "{}");
  must(hub.shop.for_each_key({}, [](std::string_view key, Type) {
    ADD_FAILURE() << key;
    return true;
  }));
  EXPECT_THAT(must(hub.shop.keys_with_conflicts()), testing::ElementsAre("session/erased"));
  sweep_at(hub, 3s);
  EXPECT_EQ(data_leaves(hub.shop), 0U);
}

TEST_F(ExpiringHubs, ARenewalOfAFormerSessionIsNoDeadlineOfTheNextOne) {
  ExpiringHub &one = add_hub(), &other = add_hub();
  one.put("session/1", 99s);
  meet(one, other);
  EXPECT_TRUE(other.renew("session/1", 1h));
  must(one.shop.update([](Update& tx) { tx.erase("session/1"); }));
  one.wall = 1s;
  one.put("session/1", 9s, R"({"user":"eve"})");
  meet(one, other);
  EXPECT_EQ(one.shows("session/1"), "eve");
  EXPECT_THAT(must(one.shop.keys_with_conflicts()), testing::ElementsAre("session/1"));
  one.wall = 20s;
  EXPECT_EQ(one.shows("session/1"), "hidden");
  EXPECT_THAT(must(one.shop.keys_with_conflicts()), testing::IsEmpty());
}

class HiddenKeys : public ExpiringHubs {
 protected:
  template <class Source>
  static std::string seen_by(Source& source) {
    std::string seen;
    for (const std::string& key : source.keys()) seen += key + " ";
    for (const std::string& key : source.keys({.reverse = true})) seen += key + " ";
    for (const auto& each : source.docs()) seen += each.key + " ";
    return seen + source.doc("session/1").json().value_or("-") + " " +
           std::to_string(source.counter("rate/1799999900/n").total()) + " " +
           std::to_string(source.text("rate/1799999900/t").size());
  }

  void expect_none_after_the_deadline(ExpiringHub& hub) {
    hub.put("session/1", 19s);
    hub.put("session/2", 99s);
    must(hub.shop.update([](Update& tx) {
      tx.counter("rate/1799999900/n").add(3);
      tx.text("rate/1799999900/t").insert(0, "abc");
    }));
    EXPECT_EQ(must(hub.shop.counter("rate/1799999900/n").total()), 3);
    hub.wall = 20s;
    const Version before = hub.shop.version();
    const char* const expected = "session/2 session/2 session/2 - 0 0";
    must(hub.shop.read([&](Reader& reader) { EXPECT_EQ(seen_by(reader), expected); }));
    must(hub.shop.update([&](Update& tx) { EXPECT_EQ(seen_by(tx), expected); }));
    must(hub.shop.wait_until([&](Reader& reader) { return seen_by(reader) == expected; }, 0s));
    EXPECT_EQ(must(hub.shop.to_json()), R"({"session/2":{"until":1800000100,"user":"ada"}})");
    EXPECT_EQ(must(hub.shop.doc("session/1").json()), std::nullopt);
    EXPECT_TRUE(must(hub.shop.describe("session/1")).empty());
    EXPECT_TRUE(must(hub.shop.text("rate/1799999900/t").spans()).empty());
    EXPECT_EQ(hub.shop.version(), before);
  }
};

TEST_F(HiddenKeys, AreAbsentForEachReadInMemory) { expect_none_after_the_deadline(add_hub()); }

TEST_F(HiddenKeys, AreAbsentForEachReadOfAFileButStayInItsBackup) {
  const Folder folder;
  ExpiringHub& hub = add_hub({.path = folder / "hub.db"});
  expect_none_after_the_deadline(hub);
  must(hub.replica.backup(folder / "backup.db"));
  EXPECT_EQ(add_hub({.path = folder / "backup.db"}).shows("session/1"), "ada");
  hubs.clear();
}

TEST_F(HiddenKeys, LeaveNothingToANewDocumentAndTakeNoWriteIfTheyHaveATime) {
  ExpiringHub& hub = add_hub();
  expect_none_after_the_deadline(hub);
  must(hub.shop.update([](Update& tx) { tx.doc("session/1").put(R"({"until":1800000099,"cart":[1]})"); }));
  EXPECT_EQ(must(hub.shop.doc("session/1").json()), R"({"cart":[1],"until":1800000099})");
  const std::function<void(Update&)> writes[] = {
      [](Update& tx) { tx.counter("rate/1799999900/n").add(1); },
      [](Update& tx) { tx.text("rate/1799999900/t").insert(0, "x"); },
      [](Update& tx) {
        tx.text("rate/1799999900/t").assign("new"), tx.text("rate/1799999900/t").insert(1, "x");
      },
      [](Update& tx) {
        tx.list("rate/1799999900/l").push_back(1), tx.list("rate/1799999900/l").push_back(2);
      },
      [](Update& tx) { tx.doc("rate/1799999900/d").put(R"({"a":[1,{"b":2}]})"); }};
  for (const auto& write : writes) EXPECT_EQ(code_of(hub.shop.update(write)), "invalid_argument");
}

TEST(ExpiryRuleSets, EachHidesItsKeysWhileItRuns) {
  Replica replica = Replica::open({.host_runs = true}).value();
  Keyspace edge = replica.keyspace("edge");
  must(edge.update([](Update& tx) { tx.doc("a").put(R"({"t":1})"), tx.doc("b").put(R"({"t":1})"); }));
  std::optional<Expiry> first =
      Expiry::start(replica, R"({"edge": {"expire": {"a": {"at": "/t"}}}})").value();
  const Expiry second = Expiry::start(replica, R"({"edge": {"expire": {"b": {"at": "/t"}}}})").value();
  EXPECT_EQ(must(edge.to_json()), "{}");
  first.reset();
  EXPECT_EQ(must(edge.to_json()), R"({"a":{"t":1}})");
}

TEST_F(LoneExpiry, OnlyANumberIsADeadline) {
  must(hub.shop.update([](Update& tx) {
    tx.leaves().show_expired();  // Like a peer without the rules.
    tx.doc("session/none").put("{}");
    tx.doc("session/text").put(R"({"until":"1"})");
    tx.doc("session/far").put(R"({"until":1e300})");
    tx.doc("session/real").put(R"({"until":1800000000.5})");
    tx.doc("session/negative").put(R"({"until":-1})");
    tx.map("session/map").set("until", 1);
    tx.doc("other").put(R"({"until":1})");
  }));
  EXPECT_EQ(sweep_at(hub, 0s), 1U);
  EXPECT_EQ(sweep_at(hub, 1s), 1U);
  EXPECT_EQ(json("session/real") + json("session/negative"), "");
}

TEST_F(LoneExpiry, AWrongWriteChangesNothing) {
  hub.put("session/1", 1s);
  hub.wall = 2s;
  const auto put = [&](const char* key, const char* text, std::chrono::milliseconds ttl) {
    return code_of(hub.shop.update([&](Update& tx) { hub.expiry.put(tx, key, text, ttl); }));
  };
  const Version before = hub.shop.version();
  EXPECT_EQ(put("other", "{}", 1s), "invalid_argument");
  EXPECT_EQ(put("rate/1800000000/a", "{}", 1s), "invalid_argument");
  EXPECT_EQ(put("session/1", "{}", 0s), "invalid_argument");
  EXPECT_EQ(put("session/1", "{}", std::chrono::milliseconds::max()), "invalid_argument");
  put("session/1", "17", 1s);
  EXPECT_TRUE(hub.shop.update([&](Update& tx) { hub.expiry.write(tx, "session/1", [] {}); }));
  EXPECT_EQ(hub.shop.version(), before);
}

TEST_F(LoneExpiry, AKeyWithATimeEndsWhateverItsTypeAndSize) {
  ExpiringHub& narrow = add_hub({.engine = {.change_bytes_max = 4'000}});
  for (int i = 0; i < 700; ++i)
    must(narrow.shop.update([&](Update& tx) {
      tx.set("rate/1800000000/set").insert(i);
      tx.text("rate/1800000000/text").insert(0, "x");
      tx.at<BoundedCounter>("rate/1800000000/" + std::to_string(i)).add(1);
    }));
  must(narrow.count("rate/1800000001/ada"));
  EXPECT_EQ(sweep_at(narrow, 120s), 702U);
  EXPECT_EQ(code_of(narrow.count("rate/1800000000/ada")), "invalid_argument");
  EXPECT_EQ(data_leaves(narrow.shop), 1U);
}

TEST_F(LoneExpiry, SweepsGoOnAfterADropAPurgeAndARestore) {
  const Folder folder;
  sweep_at(hub, 0s);
  must(hub.replica.drop_keyspace("shop"));
  sweep_at(hub, 0s);
  EXPECT_TRUE(hub.expiry.reports().empty() && hub.replica.keyspaces().empty());
  hub.replica.keyspace("shop");
  hub.put("session/1", 1s);
  must(hub.replica.purge());
  must(hub.replica.backup(folder / "backup.db"));
  EXPECT_EQ(sweep_at(hub, 2s), 1U);
  EXPECT_EQ(sweep_at(add_hub({.path = folder / "backup.db"}), 2s), 1U);
  hubs.clear();
}

TEST_F(LoneExpiry, AFailedSweepIsReportedAndRepeated) {
  const auto store = std::make_shared<MapStore>();
  ExpiringHub& stored = add_hub({.store = store});
  stored.put("session/1", 1s);
  stored.wall = 2s;
  store->fail_next(1);
  EXPECT_EQ(code_of(stored.expiry.sweep()), "storage");
  EXPECT_TRUE(stored.report().error);
  EXPECT_EQ(stored.shows("session/1"), "hidden");
  EXPECT_EQ(sweep_at(stored, 2s), 1U);
  EXPECT_FALSE(stored.report().error);
}

TEST_F(LoneExpiry, AMarkKeepsItsBytesAndIsNoKey) {
  std::size_t batches = 0;
  const Subscription watch = hub.shop.watch("", [&](const EventBatch&) { ++batches; });
  std::string bytes;
  must(hub.shop.update([&](Update& tx) {
    expiring::ClockMarks::write(tx.leaves(), "0123456789abcdef", ExpiringHub::epoch);
    tx.leaves().scan({}, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      bytes.append(leaf).append(live.front().bytes);
      return true;
    });
  }));
  EXPECT_EQ(bytes, golden_of_expiry("mark.bin"));
  EXPECT_EQ(must(hub.shop.to_json()), "{}");
  EXPECT_TRUE(must(hub.shop.changes_since({})).empty());
  EXPECT_EQ(batches, 0U);
}

// ---- what a sweep reads ----

class LeafCountingStore : public MapStore {
 public:
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    ++leaves_read;
    return MapStore::find(keyspace, leaf);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override {
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      ++leaves_read;
      return visit(leaf, value);
    });
  }

  std::size_t leaves_read = 0;
};

class SweepCosts : public ExpiringHubs {
 protected:
  struct Costs {
    std::size_t idle, after_writes, after_ends;
  };

  // Returns how many leaves the sweeps read from a store with so many sessions.
  Costs costs_among(std::size_t sessions) {
    const auto store = std::make_shared<LeafCountingStore>();
    ExpiringHub& hub = add_hub({.store = store});
    const auto key = [&](std::size_t number) { return "session/" + std::to_string(10'000 + number); };
    const auto read_at = [&](std::chrono::seconds wall) {
      hub.replica.trim_memory();
      store->leaves_read = 0;
      sweep_at(hub, wall);
      return store->leaves_read;
    };
    must(hub.shop.update([&](Update& tx) {
      for (std::size_t i = 0; i < sessions; ++i)
        hub.expiry.put(tx, key(i), "{}", i % (sessions / 2) == 40 ? 10s : 1h);
    }));
    EXPECT_GE(read_at(0s), sessions);
    const std::size_t idle = read_at(1s);
    hub.renew(key(100), 2h);
    hub.put(key(200) + "b", 2h);
    must(hub.count("visits"));
    const std::size_t after_writes = read_at(2s);
    const std::size_t after_ends = read_at(20s) + read_at(21s);
    EXPECT_EQ(hub.report().erased, 2U);
    return {idle, after_writes, after_ends};
  }
};

TEST_F(SweepCosts, DoNotGrowWithTheLiveSessions) {
  const Costs few = costs_among(500);
  const Costs many = costs_among(5'000);
  EXPECT_LE(many.idle, 2 * few.idle);
  EXPECT_LE(many.after_writes, 2 * few.after_writes);
  EXPECT_LE(many.after_ends, 2 * few.after_ends);
}

TEST(DeadlineIndex, StaysSmallWhileKeysComeAndGo) {
  using expiring::DeadlineIndex;
  DeadlineIndex index;
  std::set<std::string> keys;
  const auto walk = [&] {
    const auto ranges = index.take_ranges(0s, {0s, 0s});
    for (const DeadlineIndex::Range& range : ranges)
      for (auto key = keys.lower_bound(range.from); key != keys.end() && (!range.end || *key < *range.end);
           ++key)
        index.add(*key, {});
    index.finish(ranges);
  };
  for (int i = 2'000; i > 1'000; --i) {
    index.note_change(*keys.insert(std::to_string(i)).first);
    walk();
  }
  EXPECT_LE(index.stretch_count(), 2 * keys.size() / DeadlineIndex::stretch_keys_max);
  while (!keys.empty()) {
    index.note_change(keys.extract(keys.begin()).value());
    walk();
  }
  EXPECT_EQ(index.stretch_count(), 1U);
}

// The hub erases only up to the mark of a second member, so expired keys wait. Its clock also goes back.
TEST_F(ExpiringHubs, SweepsMissNoKeyWhateverChangesBetweenThem) {
  ExpiringHub* hub = &add_hub();
  ExpiringHub* other = &add_hub();
  if (other->replica.member_id() < hub->replica.member_id()) std::swap(hub, other);
  for (const ExpiringHub& each : hubs) must(hub->replica.add_member(each.replica.member_id()));
  Random random(1);
  std::map<std::string, std::chrono::seconds> deadlines;
  std::chrono::seconds now = 100s;
  for (int round = 0; round < 150; ++round) {
    must(hub->shop.update([&](Update& tx) {
      tx.leaves().show_expired();  // Like a peer without the rules.
      for (std::size_t left = round % 50 == 0 ? 300 : random.below(6); left > 0; --left) {
        const std::chrono::seconds deadline = now + std::chrono::seconds(random.below(60)) - 5s;
        const std::chrono::seconds time = ExpiringHub::epoch + deadline;
        const std::string session = "session/" + std::to_string(random.below(400));
        if (random.chance(1, 3)) {
          const std::string rate = "rate/" + std::to_string((time - 2min).count()) + "/" + session;
          tx.reg(rate).set(1);
          deadlines[rate] = deadline;
        } else if (random.chance(1, 5)) {
          tx.erase(session);
          deadlines.erase(session);
        } else {
          tx.doc(session).put(R"({"until":)" + std::to_string(time.count()) + "}");
          deadlines[session] = deadline;
        }
      }
    }));
    const std::chrono::seconds mark = now - std::chrono::seconds(random.below(20));
    must(hub->shop.update([&](Update& tx) {
      expiring::ClockMarks::write(tx.leaves(), other->replica.member_id(), ExpiringHub::epoch + mark);
    }));
    now += std::chrono::seconds(random.below(6)) - 2s;
    const auto erased =
        std::erase_if(deadlines, [&](const auto& each) { return each.second <= std::min(mark, now); });
    ASSERT_EQ(sweep_at(*hub, now), erased) << round;
    const auto expired =
        std::ranges::count_if(deadlines, [&](const auto& each) { return each.second <= now; });
    ASSERT_EQ(hub->report().expired, static_cast<std::uint64_t>(expired)) << round;
  }
  EXPECT_GT(hub->report().erased, 300U);
}

TEST_F(LoneExpiry, ASweepFindsTheKeysOfAStateTransferAndAfterADrop) {
  ExpiringHub& source = add_hub();
  must(hub.replica.add_member(hub.replica.member_id()));
  for (const char* const key : {"session/1", "session/2"}) {
    sweep_at(hub, 0s);
    source.put(key, 1s);
    must(source.replica.purge());
    meet(hub, source);
    EXPECT_EQ(sweep_at(hub, 2s), 1U) << key;
    meet(hub, source);
    must(hub.replica.drop_keyspace("shop"));
    hub.replica.keyspace("shop");
  }
}

TEST(ExpiryThread, ErasesByItselfAndTheManualsExampleWorks) {
  Replica replica = Replica::open().value();
  Keyspace edge = replica.keyspace("edge");
  must(edge.update([](Update& tx) { tx.doc("session/old").put(R"({"until":1})"); }));
  std::promise<void> erased;
  const Subscription watch = edge.watch("session/old", [&](const EventBatch&) { erased.set_value(); });

  const char* rules = R"({"edge": {"expire": {"session/*": {"at": "/until"}}}})";
  syncline::Expiry expiry = syncline::Expiry::start(replica, rules).value();
  edge.update([&](auto& tx) { expiry.put(tx, "session/f3a9", R"({"user":"ada"})", 30min); }).value();

  std::optional<std::string> session;
  const auto renewed = edge.update([&](auto& tx) {
    if (expiry.renew(tx, "session/f3a9", 30min)) session = tx.doc("session/f3a9").json();
  });

  const auto stored = edge.doc("session/f3a9").json();
  const auto edited = edge.update([&](syncline::Update& tx) {
    if (expiry.renew(tx, "session/f3a9", 30min)) tx.doc("session/f3a9").merge(R"({"theme":"dark"})");
  });
  for (const syncline::ExpiryReport& report : expiry.reports()) {
    if (report.horizon_age < 5min) continue;
    std::cerr << report.expired << " keys of " << report.keyspace << " wait to be erased\n";
    for (const std::string& member : report.waiting_for) std::cerr << "check the member " << member << '\n';
  }

  EXPECT_TRUE(renewed && session && stored && edited);
  EXPECT_THAT(must(edge.doc("session/f3a9").json()), testing::Optional(testing::HasSubstr("dark")));
  EXPECT_EQ(must(edge.doc("session/old").json()), std::nullopt);
  EXPECT_EQ(erased.get_future().wait_for(1min), std::future_status::ready);
}

TEST(ExpiryThread, TheManualsRateLimitRefusesTheHundredAndFirstRequest) {
  Replica replica = Replica::open().value();
  Keyspace edge = replica.keyspace("edge");
  const char* rules = R"({"edge": {"expire": {"rate/{time}/*": {"after": "2m"}}}})";
  syncline::Expiry expiry = syncline::Expiry::start(replica, rules).value();
  const auto is_allowed = [&](const std::string& user, std::time_t now) {
    const std::string key = "rate/" + std::to_string(now / 60 * 60) + "/" + user;
    bool is_within = false;
    const auto counted = edge.update([&](syncline::Update& tx) {
      tx.counter(key).add(1);
      is_within = tx.counter(key).total() <= 100;
    });
    return counted && is_within;
  };

  const std::time_t now = std::time(nullptr);
  for (int request = 1; request <= 101; ++request) EXPECT_EQ(is_allowed("ada", now), request <= 100);
  EXPECT_TRUE(is_allowed("ada", now + 60));
  EXPECT_FALSE(is_allowed("bob", now - 600));
}

}  // namespace
}  // namespace syncline
