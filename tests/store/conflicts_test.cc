// Apps find conflicts and hear of them, and hidden edits stay long enough for that.
#include <array>
#include <optional>
#include <random>
#include <set>

#include "store/disk/leaf_group.h"
#include "tests/store/file_fixture.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using KeyList = std::vector<std::string>;
using ConflictsByKey = std::map<std::string, std::vector<DocumentConflict>>;

constexpr std::chrono::hours one_day{24};

class LookupCountingStore final : public MapStore {
 public:
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    ++reads_;
    return MapStore::find(keyspace, leaf);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override {
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      ++reads_;
      return visit(leaf, value);
    });
  }
  std::size_t take_reads() { return std::exchange(reads_, 0); }

 private:
  std::size_t reads_ = 0;
};

void put_at(Replica& replica, const std::string& key, std::string_view json, std::string_view pointer = {}) {
  must(replica.keyspace("shop").update([&](Update& tx) { tx.doc(key).at(pointer).put(json); }));
}
void erase_at(Replica& replica, const std::string& key, std::string_view pointer = {}) {
  must(replica.keyspace("shop").update([&](Update& tx) { tx.doc(key).at(pointer).erase(); }));
}
KeyList conflicting(Replica& replica, std::string_view prefix = {}) {
  return must(replica.keyspace("shop").keys_with_conflicts(prefix));
}

// Reads every leaf, and asks each document.
ConflictsByKey scanned_conflicts(Replica& replica) {
  ConflictsByKey all;
  must(replica.keyspace("shop").read([&](Reader& reader) {
    reader.scan({}, [&](std::string_view leaf, std::span<const LiveDotView>) {
      if (LeafGroup group; parse_group(leaf, group) != 0) all[group.key];
      return true;
    });
    for (auto& [key, conflicts] : all) conflicts = reader.doc(key).conflicts();
  }));
  std::erase_if(all, [](const auto& each) { return each.second.empty(); });
  return all;
}
KeyList keys_in(const ConflictsByKey& all) {
  KeyList keys;
  for (const auto& [key, conflicts] : all) keys.push_back(key);
  return keys;
}

class Conflicts : public FileTest {
 protected:
  void meet(Replica& one, Replica& other) {
    one.keyspace("shop"), other.keyspace("shop");
    Wire wire(clock, one, other);
    // The test's clock can outrun the thread that merges a state transfer into a file.
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!wire.sync()) ASSERT_TRUE(wire.drain() && std::chrono::steady_clock::now() < end);
  }
  // Leaves an edit of Bob's hidden in a record that `eraser` has erased.
  void hide_edit(Replica& eraser, const std::string& key, std::string_view json = R"("paid")") {
    put_at(eraser, key, R"({"status":"open"})");
    meet(eraser, bob);
    erase_at(eraser, key);
    put_at(bob, key, json, "/status");
    meet(eraser, bob);
  }
  void fill(Replica& replica) {
    must(replica.keyspace("shop").update([](Update& tx) {
      for (int i = 0; i < 500; ++i) tx.doc("item/" + std::to_string(i)).put(R"({"a":1,"b":2,"c":3})");
    }));
  }
  Replica open_counted(ReplicaOptions options = {}) {
    options.store = disk;
    return open_replica(clock, ++seed, std::move(options));
  }
  // Expects these keys, after far fewer reads than fill() has written leaves.
  void expect_cheaply(Replica& replica, const KeyList& keys) {
    disk->take_reads();
    EXPECT_EQ(conflicting(replica), keys);
    EXPECT_LT(disk->take_reads(), 100U);
  }
  void collect_all(Replica& replica) {
    for (int walk = 0; walk < 3; ++walk) must(replica.keyspace("shop").collect());
  }

  std::shared_ptr<LookupCountingStore> disk = std::make_shared<LookupCountingStore>();
  Replica bob = open_replica(clock, 100);
};

TEST_F(Conflicts, AreFoundByPrefixUntilTheyEnd) {
  Replica ada = open(path);
  EXPECT_THAT(conflicting(ada), IsEmpty());
  hide_edit(ada, "order/1");
  put_at(ada, "item/1", "1"), put_at(bob, "item/1", "2"), put_at(bob, "item/2", "2");
  meet(ada, bob);
  EXPECT_THAT(conflicting(ada), ElementsAre("item/1", "order/1"));
  EXPECT_THAT(conflicting(bob, "order/"), ElementsAre("order/1"));
  EXPECT_THAT(conflicting(ada, "order/2"), IsEmpty());
  erase_at(ada, "order/1");
  must(ada.keyspace("shop").update([](Update& tx) { tx.doc("item/1").set(3); }));
  EXPECT_THAT(conflicting(ada), IsEmpty());
}

TEST_F(Conflicts, ALaterCallReadsOnlyWhatHasChanged) {
  ReplicaOptions without_log;
  without_log.engine.log_bytes_max = without_log.engine.log_unsent_bytes_max = 1;
  {
    Replica ada = open_counted(without_log);
    fill(ada);
    EXPECT_THAT(conflicting(ada), IsEmpty());
    hide_edit(ada, "order/1");
    expect_cheaply(ada, {"order/1"});
    hide_edit(ada, "order/2");
  }
  Replica ada = open_counted(without_log);
  Replica eve = open_replica(clock, 200, without_log);  // So Eve must send state.
  meet(eve, bob);
  put_at(ada, "item/7", "5", "/a"), put_at(eve, "item/7", "6", "/a");
  meet(ada, eve);
  expect_cheaply(ada, {"item/7", "order/1", "order/2"});
}

TEST_F(Conflicts, TheLogAddsWhatChangedBeforeACrash) {
  Replica ada = open_counted();
  fill(ada);
  EXPECT_THAT(conflicting(ada), IsEmpty());
  must(ada.keyspace("shop").update([](Update& tx) { tx.doc("gone").save(R"({"a":2})", R"({"a":1})"); }));
  disk = std::make_shared<LookupCountingStore>(*disk);
  Replica after_crash = open_counted();
  expect_cheaply(after_crash, {"gone"});
}

TEST_F(Conflicts, AreNotFoundInADroppedKeyspace) {
  Replica ada = open(path);
  hide_edit(ada, "SECRET");
  EXPECT_THAT(conflicting(ada), ElementsAre("SECRET"));
  must(ada.drop_keyspace("shop", {.last_copy = true}));
  must(ada.purge());
  EXPECT_THAT(read(path) + read(path + "-wal"), testing::Not(testing::HasSubstr("SECRET")));
  EXPECT_THAT(conflicting(ada), IsEmpty());
}

TEST_F(Conflicts, AWatcherHearsOfThemAndAnErasedRecordDoesNotReturn) {
  Replica ada = open_replica(clock, 1);
  put_at(ada, "order", R"({"note":"","lines":[{"id":1,"qty":1}]})");
  meet(ada, bob);
  std::vector<std::pair<std::string, bool>> heard;
  const Subscription watch = ada.keyspace("shop").watch("", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) heard.emplace_back(event.patch, event.only_conflicts);
  });
  const auto hears = [&](const char* patch, bool only_conflicts) {
    await_watchers(ada.keyspace("shop"));
    EXPECT_THAT(std::exchange(heard, {}), ElementsAre(std::pair<std::string, bool>(patch, only_conflicts)));
  };
  erase_at(ada, "order", "/lines/0");
  hears(R"([{"op":"remove","path":"/lines/0"}])", false);
  put_at(bob, "order", "2", "/lines/0/qty");
  meet(ada, bob);
  hears("[]", true);
  erase_at(ada, "order");
  hears(R"([{"op":"remove","path":""}])", false);
  put_at(bob, "order", R"("urgent")", "/note");
  meet(ada, bob);
  hears(R"([{"op":"remove","path":""}])", true);
}

TEST_F(Conflicts, AHiddenEditStaysForThirtyDaysFromWhenItWasFirstSeen) {
  {
    Replica ada = open(path);
    must(ada.add_member(ada.member_id()));
    put_at(ada, "order", R"({"note":"","lines":[{"id":1,"qty":1},{"id":2,"qty":1}]})");
    meet(ada, bob);
    put_at(bob, "order", "7", "/lines/0/qty");
    meet(ada, bob);
    put_at(bob, "order", "8", "/lines/0/qty");
    erase_at(ada, "order", "/lines/0");
    clock.advance(100 * one_day);  // Bob's edit is old when it arrives.
    meet(ada, bob);
    collect_all(ada);
    clock.advance(20 * one_day);
    put_at(bob, "order", "9", "/lines/0/qty");
    erase_at(ada, "order", "/lines/0");
    meet(ada, bob);
    collect_all(ada);
  }
  Replica ada = open(path);
  put_at(ada, "other", "1");  // After a restart, nothing is stable before the next commit.
  meet(ada, bob);
  const auto hidden_after = [&](std::chrono::hours time) {
    clock.advance(time);
    collect_all(ada);
    KeyList values;
    for (const DocumentConflict& each : must(ada.keyspace("shop").doc("order").conflicts()))
      values.push_back(each.json);
    return values;
  };
  EXPECT_THAT(hidden_after(9 * one_day), testing::UnorderedElementsAre("8", "9"));
  EXPECT_THAT(hidden_after(2 * one_day), ElementsAre("9"));
  EXPECT_THAT(hidden_after(20 * one_day), IsEmpty());
  EXPECT_EQ(must(ada.keyspace("shop").doc("order").json()), R"({"lines":[],"note":""})");
}

TEST_F(Conflicts, ABackupKeepsHiddenEditsAndAPurgeRemovesThem) {
  Replica ada = open(path);
  hide_edit(ada, "SECRET key", R"("SECRET edit")");
  put_at(ada, "cards", R"(["SECRET card","cash"])");
  put_at(ada, "cards", R"("removed")", "/0");
  EXPECT_THAT(conflicting(ada), ElementsAre("SECRET key"));
  const std::string saved = folder / "saved.db";
  must(ada.backup(saved));
  Replica restored = open(saved);
  EXPECT_THAT(conflicting(restored), ElementsAre("SECRET key"));
  EXPECT_THAT(conflicting(ada), ElementsAre("SECRET key"));

  EXPECT_EQ(must(ada.purge()).hidden_kept, 0U);
  EXPECT_THAT(read(path) + read(path + "-wal"), testing::Not(testing::HasSubstr("SECRET")));
  meet(ada, bob);
  EXPECT_THAT(conflicting(bob), IsEmpty());
  EXPECT_EQ(must(bob.keyspace("shop").to_json()), R"({"cards":["removed","cash"]})");
}

TEST_F(Conflicts, AWatcherHearsEachRemovalOfABurstAfterAPurge) {
  Replica ada = open(path);
  put_at(ada, "cards", R"(["a","old","c","d"])");
  put_at(ada, "cards", R"("new")", "/1");
  meet(ada, bob);
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  must(ada.purge());  // It gives "new" a position that Bob doesn't know.
  await_watchers(ada.keyspace("shop"));
  KeyList heard;
  const Subscription watch = ada.keyspace("shop").watch("", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) heard.push_back(event.patch);
  });
  for (const char* pointer : {"/0", "/0", "/1"}) erase_at(bob, "cards", pointer);
  ASSERT_TRUE(wire.sync());
  await_watchers(ada.keyspace("shop"));
  EXPECT_EQ(must(ada.keyspace("shop").doc("cards").json()), R"(["c"])");
  EXPECT_THAT(heard, ElementsAre(R"([{"op":"remove","path":"/0"}])",
                                 R"([{"op":"replace","path":"","value":["c","d"]}])",
                                 R"([{"op":"remove","path":"/1"}])"));
}

TEST_F(Conflicts, APurgeLeavesNoKeyOfAnErasedRecordWhoseEditWasUndone) {
  Replica ada = open(path);
  put_at(ada, "SECRET", "{}");
  meet(ada, bob);
  erase_at(ada, "SECRET");
  put_at(bob, "SECRET", "1", "/a");
  erase_at(bob, "SECRET", "/a");
  meet(ada, bob);
  must(ada.purge());
  EXPECT_THAT(read(path) + read(path + "-wal"), testing::Not(testing::HasSubstr("SECRET")));
}

// The file has both notes. "order/1" has a hidden edit, which was first seen in 2027.
TEST_F(Conflicts, StoredNotesAreRead) {
  copy(source_path("tests/store/golden_records/conflict-notes-1.db"), path);
  clock.advance(8 * 365 * one_day);
  Replica ada = open(path);
  const std::uint64_t changes = ada.metrics().changes_local;
  EXPECT_THAT(conflicting(ada), ElementsAre("order/1"));
  EXPECT_EQ(ada.metrics().changes_local, changes);  // A scan would have ended with a new note.
  for (const Member& member : must(ada.members())) must(ada.remove_member(member.id));
  must(ada.add_member(ada.member_id()));
  put_at(ada, "other", "1");  // After a restart, nothing is stable before the next commit.
  collect_all(ada);
  EXPECT_EQ(ada.keyspace("shop").stable_version(), ada.keyspace("shop").version());
  collect_all(ada);
  EXPECT_THAT(conflicting(ada), IsEmpty());
}

// Makes a random edit, which may be refused because its place is absent or of another kind.
void edit_at_random(Replica& replica, std::mt19937& random) {
  const auto pick = [&](std::initializer_list<const char*> all) {
    return all.begin()[random() % all.size()];
  };
  const std::string whole =
      R"({"n":0,"t":"a b\nc d\n","o":{"x":1,"l":[1]},"a":[{"id":1,"x":1},{"id":2,"x":1}],"b":[]})";
  const std::string number = std::to_string(random() % 3);
  static_cast<void>(replica.keyspace("shop").update([&](Update& tx) {
    auto doc = tx.doc(pick({"a", "b"}));
    auto place =
        doc.at(pick({"", "/n", "/t", "/o", "/o/x", "/o/l", "/a", "/a/0", "/a/1/x", "/a/0/x", "/b/0"}));
    const auto card = doc.at("/a/0").json();
    switch (doc.exists() || random() % 4 == 0 ? random() % 12 : 0) {
      case 0:
        doc.put(whole);
        doc.at("/n").counter(), doc.at("/t").text();
        break;
      case 1:
        return void(place.erase());
      case 2:
      case 3:
        return place.put(number);
      case 4:
        return place.set_json(pick({"1", "[1,2]", R"({"x":2})"}));
      case 5:
        return random() % 2 == 0 ? void(doc.at("/n").counter().add(1)) : doc.at("/n").put(number);
      case 6:
        return void(doc.at("/t").text().insert(0, pick({"x", "y\n"})));
      case 7:
        return doc.at("/t").put(pick({R"("a e\nc d\n")", R"("a f\nc d\n")", R"("c d\n")"}));
      case 8:
        return void(doc.at(pick({"/a", "/b", "/o/l"})).push_back(R"({"id":)" + number + "}"));
      case 9:
        doc.at("/a/0").erase();
        return void(doc.at(pick({"/b", "/o/l"})).push_back(card.value_or("1")));
      case 10:
        return void(doc.at(pick({"/a", "/b"})).move(0, 1));
      default:
        return void(doc.at("/o").save(R"({"x":)" + number + R"(,"l":[1,2]})", R"({"x":1,"l":[1]})"));
    }
  }));
}

// Ada has a file, and merges most state transfers in slices.
TEST_F(Conflicts, TheListAndTheEventsAgreeWithAScanInRandomHistories) {
  ReplicaOptions options;
  options.engine.pass_memory_bytes = 1'024;
  std::size_t changes = 0;
  for (unsigned history = 0; history < depth(10, 300, 3'000); ++history) {
    std::mt19937 random(history);
    const std::string file = folder / std::to_string(history);
    std::optional<Replica> ada = open(file, options);
    Replica eve = open_replica(clock, ++seed), joe = open_replica(clock, ++seed);
    std::set<std::string> heard;
    const Subscription watch = eve.keyspace("shop").watch("", [&](const EventBatch& batch) {
      for (const Event& event : batch.events) heard.insert(event.key);
    });
    ConflictsByKey known;
    for (int step = 0; step < 120; ++step) {
      SCOPED_TRACE(testing::Message() << "history " << history << ", step " << step);
      const std::array<Replica*, 3> all{&*ada, &eve, &joe};
      const std::size_t one = random() % 3, action = random() % 40;
      if (action < 28) {
        edit_at_random(*all[one], random);
      } else if (action < 36) {
        meet(*all[one], *all[(one + 1) % 3]);
      } else if (action < 37) {
        must(all[one]->purge());
      } else if (action < 38) {
        ada.reset();
        ada = open(file, options);
      } else {
        ASSERT_EQ(conflicting(*all[one]), keys_in(scanned_conflicts(*all[one])));
      }
      await_watchers(eve.keyspace("shop"));
      ConflictsByKey now = scanned_conflicts(eve);
      for (const char* const key : {"a", "b"}) {
        const bool has_changed = now[key] != known[key];
        changes += has_changed ? 1 : 0;
        ASSERT_TRUE(!has_changed || heard.contains(key)) << key;
      }
      heard.clear();
      known = std::move(now);
    }
    for (Replica* const each : {&*ada, &eve, &joe})
      ASSERT_EQ(conflicting(*each), keys_in(scanned_conflicts(*each))) << "history " << history;
  }
  EXPECT_GT(changes, 20U);
}

}  // namespace
}  // namespace syncline
