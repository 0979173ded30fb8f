// Texts and lists in a keyspace: indexes, events, sync, JSON and garbage collection.
#include <gtest/gtest.h>

#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

// Knows the texts and lists directly under keys by events alone, as an editor does.
struct Follower {
  void operator()(const EventBatch& batch) {
    for (const Event& event : batch.events) {
      if (!event.path.empty()) continue;
      ASSERT_EQ(event.text_utf16.size(), event.text.size());
      auto range = event.text_utf16.begin();
      for (const auto& [at, erased, inserted] : event.text) {
        std::string& text = texts[event.key];
        const auto utf16 = [&](std::size_t n) {
          return sequence::measure(std::string_view(text).substr(0, units_size(text, n))).utf16;
        };
        EXPECT_EQ(range->begin, utf16(at));
        if (erased != Event::everything) {
          EXPECT_EQ(range->end, utf16(at + erased));
        }
        ++range;
        text.replace(units_size(text, at), units_size(text, at + erased) - units_size(text, at), inserted);
      }
      for (const auto& [at, erased, inserted] : event.list) {
        const auto place = [&](std::size_t n) {
          return list.begin() + static_cast<std::ptrdiff_t>(std::min(n, list.size()));
        };
        list.insert(list.erase(place(at), place(at + erased)), inserted.begin(), inserted.end());
      }
    }
  }

  std::map<std::string, std::string> texts;
  std::vector<ListItem> list;
};

void write_at_random(Random& random, Update& tx) {
  const char* const key = random.chance(1, 4) ? "b" : "a";
  TextWriter text = tx.text(key);
  ListWriter list = tx.list("list");
  const std::size_t kind = random.below(40);
  if (kind < 22) {
    std::string inserted;
    for (std::size_t n = random.below(kind == 0 ? 700 : 4); n > 0; --n)
      inserted += random.chance(1, 5) ? (n % 2 == 0 ? "é" : "🍎")
                                      : std::string(1, static_cast<char>('a' + random.below(26)));
    const std::size_t at = random.chance(1, 3) ? text.size() : random.below(text.size() + 1);
    text.splice(at, std::min(random.below(kind == 1 ? 400 : 3), text.size() - at), inserted);
  } else if (kind < 24) {
    text.mark({random.below(text.size() + 1), text.size()}, "size", random.below(9));
  } else if (kind < 26) {
    tx.set("ab").insert(random.below(3));
  } else if (kind == 26) {
    tx.erase(random.chance(1, 2) ? key : "list");
  } else if (const std::size_t at = random.below(list.size() + 1); kind < 31 || at == list.size()) {
    kind % 3 == 0 ? list.insert<Text>(at).insert(0, "inner")
                  : static_cast<void>(list.insert(at, random.next() / 2));
  } else if (kind < 37) {
    kind < 33 ? list.erase(at) : list.move(at, random.below(list.size()));
  } else {
    list.items(at, 1).at(0).type ? list.edit<Text>(at).insert(0, "!") : list.set(at, random.below(99));
  }
}

// A replica whose open indexes and events are compared with its leaves.
struct Checked {
  explicit Checked(Replica opened) : replica(std::move(opened)) {}

  void check() {
    static_cast<void>(pad.flush());  // It reports the commits that the test made fail.
    must(pad.read([&](Reader& reader) {
      for (const char* key : {"a", "b"}) {
        const std::string built =
            sequence::Index::build(leaf_prefix(key, Type::text), sequence::scan_of(reader)).text();
        EXPECT_EQ(reader.text(key).str(), built);
        EXPECT_EQ(follower.texts[key], built);
      }
      EXPECT_EQ(follower.list, reader.list("list").items());
    }));
  }

  Replica replica;
  Keyspace pad = replica.keyspace("pad");
  Follower follower;
  Subscription watch = pad.watch("", std::ref(follower));
};

class Sequences : public TwoReplicas {
 protected:
  // A link ends when a commit fails or a replica moves its own changes.
  void meet(Replica& a, Replica& b) {
    for (int links = 0; links < 4; ++links)
      if (Wire(clock, a, b).sync()) return;
    ADD_FAILURE() << "they don't agree";
  }
  void run_for(std::chrono::seconds time) { run_for(time, ada, bob); }
  void run_for(std::chrono::seconds time, Replica& a, Replica& b) {
    Wire wire(clock, a, b);
    for (auto passed = 0ms; passed < time; passed += 100ms) {
      clock.advance(100ms), wire.a().run(), wire.b().run();
      ASSERT_TRUE(wire.drain());
    }
  }
};

// Each change mixes two texts, a list and a set. Bob gathers commits, and some of them fail. Carl keeps no
// log.
TEST_F(Sequences, IndexesAndEventsFollowTheLeavesAndReplicasConverge) {
  for (std::size_t seed = 0; seed < scaled(300) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const auto disk = std::make_shared<MapStore>();
    ReplicaOptions stored, forgetful;
    stored.store = disk, stored.commit_window = 1s, stored.host_runs = true;
    forgetful.engine.log_bytes_max = 0;
    Checked all[] = {Checked(open_replica(clock, 10 + seed)), Checked(open_replica(clock, 2, stored)),
                     Checked(open_replica(clock, 3, forgetful))};
    std::optional<Wire> wire;
    for (int step = 0; step < 100; ++step) {
      const std::size_t who = random.below(3);
      static_cast<void>(all[who].pad.update([&](Update& tx) {
        do write_at_random(random, tx);
        while (random.chance(1, 2));
        EXPECT_FALSE(tx.failed());
        if (random.chance(1, 20)) tx.abort();
      }));
      if (random.chance(1, 60)) disk->fail_next(1);
      if (random.chance(1, 8)) wire.emplace(clock, all[who].replica, all[(who + 1) % 3].replica);
      if (wire && random.chance(1, 2) && !wire->drain()) wire.reset();
      if (random.chance(1, 3)) all[random.below(3)].check();
    }
    wire.reset();
    disk->fail_next(0);
    for (std::size_t round = 0; round < 6; ++round) {
      Wire link(clock, all[0].replica, all[1 + round % 2].replica);
      for (int turn = 0; turn < 20 && !link.sync(200ms); ++turn) all[1].check();
    }
    for (Checked& each : all) {
      each.check();
      EXPECT_EQ(each.pad.digests(), all[0].pad.digests());
      EXPECT_EQ(must(each.pad.to_json()), must(all[0].pad.to_json()));
      EXPECT_EQ(must(each.pad.text("a").spans()), must(all[0].pad.text("a").spans()));
      EXPECT_EQ(each.replica.metrics().divergence_detected + each.replica.metrics().dots_reused, 0U);
    }
  }
}

TEST_F(Sequences, OfflineWorkReadsTheSameAfterItMovedToAFreshActor_R_ID_4) {
  for (std::size_t seed = 0; seed < scaled(200) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ReplicaOptions options;
    if (seed % 2 == 0) options.store = std::make_shared<MapStore>();
    Checked hub(open_replica(clock, 5)), original(open_replica(clock, 6, options)),
        clone(open_replica(clock, 6));
    const auto write = [](Checked& to, Random random) {
      for (int i = 0; i < 20; ++i) must(to.pad.update([&](Update& tx) { write_at_random(random, tx); }));
    };
    write(original, Random(seed)), write(clone, Random(seed));
    must(clone.pad.update([](Update& tx) { tx.reg("clone").set(1); }));
    write(original, Random(~seed));
    const auto read = [](Checked& from) {
      return must(from.pad.to_json("a")) + must(from.pad.to_json("list"));
    };
    const std::string wanted = read(original);
    meet(clone.replica, hub.replica), meet(original.replica, hub.replica);
    EXPECT_GT(original.replica.metrics().changes_moved, 0U);
    EXPECT_EQ(read(hub), wanted);
    original.check();
  }
}

TEST_F(Sequences, AnEventHasTheEditAndAReplayHasEverything) {
  const Version first = must(adas.update([](Update& tx) { tx.text("a").insert(0, "grüne Wiese"); }));
  must(adas.update([](Update& tx) { tx.text("a").insert(11, "n"); }));
  std::vector<Event> events;
  const Subscription watch =
      must(adas.watch("a", first, [&](const EventBatch& batch) { events.push_back(batch.events.front()); }));
  must(adas.update([](Update& tx) { tx.text("a").splice(6, 6, "Äcker"); }));
  must(adas.update([](Update& tx) { tx.text("a").mark({0, 5}, "bold", true); }));
  ASSERT_EQ(events.size(), 3U);
  EXPECT_EQ(events[0].text, (std::vector<TextEdit>{{0, Event::everything, "grüne Wiesen"}}));
  EXPECT_EQ(events[1].text, (std::vector<TextEdit>{{6, 6, "Äcker"}}));
  EXPECT_TRUE(events[2].text.empty() && events[2].has_new_spans && !events[1].has_new_spans);
}

TEST_F(Sequences, AnEventCountsItsEditsInUtf16Too) {
  must(adas.update([](Update& tx) { tx.text("a").insert(0, "🍎ä🍐 and 🍋"); }));
  std::vector<TextRange> ranges;
  const Subscription watch =
      adas.watch("a", [&](const EventBatch& batch) { ranges = batch.events.front().text_utf16; });
  must(adas.update([](Update& tx) { tx.text("a").splice(2, 2, "🍇"); }));
  EXPECT_EQ(ranges, (std::vector<TextRange>{{3, 6}}));
  must(adas.update([](Update& tx) { tx.text("a").insert(8, "!"); }));
  EXPECT_EQ(ranges, (std::vector<TextRange>{{11, 11}}));
}

TEST_F(Sequences, AnObjectInAListHasItsOwnEvents) {
  std::vector<Event> events;
  const Subscription watch = adas.watch(
      "", [&](const EventBatch& batch) { events.assign(batch.events.begin(), batch.events.end()); });
  must(adas.update([](Update& tx) { tx.list("todo").insert<PnCounter>(0).add(2); }));
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[1].path, std::vector{events[0].list.at(0).inserted.at(0).id});
  EXPECT_EQ(events[1].after, Value(2));
}

TEST_F(Sequences, ALongTextSurvivesEditsEverywhereAndARestart) {
  const Folder folder;
  ReplicaOptions options;
  options.path = folder / "pad.db";
  Random random(1);
  std::string wanted;
  for (int start = 0; start < 4; ++start) {
    Replica replica = open_replica(clock, random.next(), options);
    Keyspace pad = replica.keyspace("shop");
    must(pad.update([&](Update& tx) {
      ASSERT_EQ(tx.text("a").str(), wanted);
      for (int i = 0; i < 4'000; ++i) {
        const std::size_t at = random.below(wanted.size() + 1);
        const std::size_t erased = std::min(random.below(i == 3'000 ? 50'000 : 4), wanted.size() - at);
        const std::string inserted(random.below(i % 500 == 0 ? 9'000 : 9), static_cast<char>('a' + i % 26));
        tx.text("a").splice(at, erased, inserted), wanted.replace(at, erased, inserted);
      }
    }));
    meet(replica, bob);
    EXPECT_EQ(must(pad.text("a").str()), wanted);
    EXPECT_EQ(must(bobs.text("a").str()), wanted);
  }
}

TEST_F(Sequences, MoreTextsThanOpenIndexesCanBeWrittenInOneChange) {
  ReplicaOptions options;
  options.engine.index_memory_bytes = 10'000;
  Replica small = open_replica(clock, 7, options);
  Keyspace texts = small.keyspace("texts");
  must(texts.update([](Update& tx) {
    for (const char* piece : {"b", "a"})
      for (int i = 0; i < 600; ++i) tx.text(std::to_string(i)).insert(0, piece);
  }));
  for (int i = 0; i < 600; ++i) ASSERT_EQ(must(texts.text(std::to_string(i)).str()), "ab");
}

TEST_F(Sequences, AFailedUpdateLeavesNothingInTheIndexesOfManyTexts) {
  EXPECT_EQ(code_of(adas.update([](Update& tx) {
              for (int i = 0; i < 600; ++i) tx.text(std::to_string(i)).insert(0, "a");
              tx.fail({Errc::aborted, "no"});
            })),
            "aborted");
  for (int i = 0; i < 600; ++i) ASSERT_EQ(must(adas.text(std::to_string(i)).str()), "");
}

TEST_F(Sequences, LimitsOfValuesAndChangesHold) {
  EXPECT_EQ(code_of(adas.update([](Update& tx) { tx.list("l").push_back(std::string(70'000, 'x')); })),
            "too_large");
  ReplicaOptions options;
  options.engine.change_bytes_max = 1'000;
  Replica small = open_replica(clock, 7, options);
  EXPECT_EQ(code_of(small.keyspace("k").update(
                [](Update& tx) { tx.text("t").insert(0, std::string(1'000, 'x')); })),
            "too_large");
  EXPECT_EQ(must(small.keyspace("k").text("t").size()) + must(adas.list("l").size()), 0U);
}

TEST_F(Sequences, JsonComesBackTheSameAndKeepsUnchangedElements) {
  must(adas.update([](Update& tx) {
    tx.text("note").insert(0, "hello");
    ListWriter list = tx.list("todo");
    list.push_back(2), list.push_back(1), list.insert<OrMap>(2).at<Text>("title").assign("call");
    list.insert<List>(3).push_back(true), list.insert<Text>(4), list.insert<PnCounter>(5);
  }));
  EXPECT_EQ(must(adas.to_json()), R"({"note":"hello","todo":[2,1,{"title":"call"},[true],)"
                                  R"({"$types":{"text":""}},{"$types":{"pn_counter":null}}]})");
  const std::string typed = must(adas.to_json({}, JsonTypes::always));
  must(bobs.update([&](Update& tx) { tx.write_json(typed); }));
  EXPECT_EQ(must(bobs.to_json({}, JsonTypes::always)), typed);

  const std::string id = must(adas.list("todo").items()).at(1).id;
  const char* const edited = R"({"note":"hello you","todo":[1,7,{"title":"call Bob"}]})";
  must(adas.update([&](Update& tx) { tx.write_json(edited); }));
  EXPECT_EQ(must(adas.to_json()), edited);
  EXPECT_EQ(must(adas.list("todo").find(id)), 0U);
}

// The index remembers where the last insertion ended. The next two tests move the text under that position.
TEST_F(Sequences, TypingFindsItsPlaceAgainAfterAnErase) {
  must(adas.update([](Update& tx) {
    tx.text("a").insert(0, "XY");
    tx.text("a").insert(0, "abcd");
    tx.text("a").erase(0, 1);
    tx.text("a").insert(4, "!");
  }));
  run_for(1s);
  EXPECT_EQ(must(adas.text("a").str()), "bcdX!Y");
  EXPECT_EQ(must(bobs.text("a").str()), "bcdX!Y");
}

TEST_F(Sequences, TypingFindsItsPlaceAgainAfterAPeerTypedBeforeIt) {
  const auto type = [&](Keyspace& pad, std::size_t at, std::string_view text) {
    must(pad.update([&](Update& tx) { tx.text("a").insert(at, text); }));
    run_for(1s);
  };
  type(adas, 0, "--");
  type(bobs, 0, "x");
  type(adas, 2, "a");
  type(bobs, 1, "y");
  type(adas, 3, "!");
  EXPECT_EQ(must(adas.text("a").str()), "xy-!a-");
  EXPECT_EQ(must(bobs.text("a").str()), "xy-!a-");
}

TEST_F(Sequences, HeadersGoOnlyWhenAllMembersHaveSeenTheDeletion) {
  must(ada.add_member(ada.member_id())), must(ada.add_member(bob.member_id()));
  for (int i = 0; i < 20; ++i) must(adas.update([](Update& tx) { tx.text("a").insert(0, "xx"); }));
  must(adas.update([](Update& tx) { tx.text("a").insert(40, "end"); }));
  run_for(5s);
  const Anchor anchor = must(adas.text("a").anchor(1));
  must(adas.update([](Update& tx) { tx.text("a").erase(0, 40); }));
  must(bobs.update([](Update& tx) { tx.text("a").insert(37, "the "); }));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(must(adas.collect()).leaves, 0U);
  run_for(20s);
  EXPECT_EQ(must(bobs.text("a").str()), "the end");
  EXPECT_EQ(must(bobs.describe("a")).size(), 7 + 4U)
      << "two bunches have characters, and two hold them in place";
  EXPECT_EQ(must(bobs.text("a").find(anchor)), 1U) << "an anchor without its header keeps its first position";
}

// Cleo collects only on demand, so her first walk finds the garbage. Bob may still write into that place.
TEST_F(Sequences, HeadersStayIfAWalkFindsThemBeforeTheDeletionIsStable) {
  Replica cleo = open_replica(clock, 3, {.collect_leaves = 0});
  Keyspace cleos = cleo.keyspace("shop");
  must(cleo.add_member(cleo.member_id())), must(cleo.add_member(bob.member_id()));
  for (int i = 0; i < 20; ++i) must(cleos.update([](Update& tx) { tx.text("a").insert(0, "xx"); }));
  must(cleos.update([](Update& tx) { tx.text("a").insert(40, "end"); }));
  run_for(5s, cleo, bob);
  must(cleos.update([](Update& tx) { tx.text("a").erase(0, 40); }));
  const Version deleted = cleos.version();
  EXPECT_EQ(must(cleos.collect()).leaves, 0U);
  EXPECT_EQ(cleos.version(), deleted) << "headers were removed before Bob saw the deletion";

  must(bobs.update([](Update& tx) { tx.text("a").insert(21, "the "); }));
  run_for(5s, cleo, bob);
  EXPECT_EQ(must(cleos.text("a").str()), "the end");
}

}  // namespace
}  // namespace syncline
