// Tests journals, bookmarks and streams together, without sockets and threads.
#include "service/events/event_stream.h"

#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "service/data/key_form.h"
#include "service/events/journals.h"
#include "tests/store/copies.h"

namespace syncline::service {
namespace {

// A daemon and one reader. The journal has room for two changes, and each part of a snapshot has one key.
class Reading : public testing::Test {
 protected:
  ~Reading() override { std::filesystem::remove_all(folder); }

  static std::string scratch_folder() {
    std::string path = testing::TempDir() + "cursors-XXXXXX";
    return ::mkdtemp(path.data());
  }
  Keyspace shop() { return replica.keyspace("shop"); }
  void write(const std::string& key) {
    must(shop().update([&](Update& tx) { tx.reg(key).set(++writes); }));
  }
  Json present() {
    KeyPage page;
    must(shop().read(
        [&](Reader& reader) { page = read_page(reader, {.prefix = "k", .bytes_max = SIZE_MAX}); }));
    return Json::parse("{" + page.members + "}");
  }
  // Ends the daemon without a last bookmark, as a kill does. With a copy, the next one starts from that copy.
  void restart(const MapStore* copy = nullptr) {
    stream.reset();
    journals.reset();
    if (copy != nullptr) {
      store = std::make_shared<MapStore>(*copy);
      replica = open_replica(clock, ++writes, {.store = store});
      greatest.clear();
    }
    journals.emplace(replica, folder, journal_bytes);
  }

  // Takes one part, and connects first if necessary. Returns false if there was none.
  bool receive() {
    if (!stream) {
      stream.emplace(replica, journals->open("shop"),
                     EventStream::Options{"k", cursor, [] { return true; }, 1});
      stream->start([this] { ++wakes; });
    }
    const std::vector<std::string> lines = absl::StrSplit(*stream->poll(), '\n');
    for (const std::string& line : lines) {
      if (line == "event: snapshot") seen = Json::object(), ++snapshots;
      if (line.starts_with("id: ")) cursor = line.substr(4);
      if (line.starts_with("data: "))
        seen.merge_patch(Json::parse(line.substr(6)).value("keys", Json::object()));
    }
    if (lines.size() > 1) expect_no_older_values();
    return lines.size() > 1;
  }
  void expect_no_older_values() {
    for (const auto& [key, form] : seen.items()) {
      const int value = form["value"];
      EXPECT_LE(std::exchange(greatest[key], value), value) << key;
    }
  }
  void receive_all() {
    while (receive()) continue;
  }

  static constexpr std::size_t journal_bytes = 700;
  static constexpr std::uint64_t seed = 1'000'000;
  TestClock clock;
  std::shared_ptr<MapStore> store = std::make_shared<MapStore>();
  Replica replica = open_replica(clock, seed, {.store = store});
  const std::filesystem::path folder = scratch_folder();
  std::optional<Journals> journals{std::in_place, replica, folder, journal_bytes};
  std::optional<EventStream> stream;
  std::string cursor;
  Json seen = Json::object();
  std::map<std::string, int> greatest;
  unsigned writes = 0, snapshots = 0, wakes = 0;
};

TEST_F(Reading, GetsNoEditThatItsValueHasAlready) {
  const auto type = [&](const char* key) {
    must(shop().update([&](Update& tx) { tx.text(key).insert(0, "x"); }));
  };
  const auto has = [](const std::string& part, const char* word) {
    return part.find(word) != std::string::npos;
  };
  type("k0"), type("k1");
  EventStream events(replica, journals->open("shop"), {"k", "", [] { return true; }, 1});
  events.start([] {});
  ASSERT_TRUE(has(*events.poll(), "more"));
  type("k1");
  ASSERT_TRUE(has(*events.poll(), "xx")) << "The snapshot's second part has the edit.";
  const std::string repeated = *events.poll();
  EXPECT_TRUE(has(repeated, "xx") && !has(repeated, "edited")) << repeated;
  type("k1");
  EXPECT_TRUE(has(*events.poll(), "edited"));
}

TEST_F(Reading, SleepsThroughTheChangesOfOtherKeysAndKeepsItsPlace) {
  write("k0");
  receive_all();
  wakes = snapshots = 0;
  for (int i = 0; i < 10; ++i) write("other");  // More than the journal keeps.
  EXPECT_EQ(wakes, 0U);
  write("k1");
  EXPECT_EQ(wakes, 1U);
  const std::string event = *stream->poll();
  EXPECT_TRUE(event.starts_with("event: change\n") && event.find("\"writer\"") != std::string::npos) << event;
}

TEST_F(Reading, GetsAnEmptySnapshotAfterADrop) {
  write("k0");
  receive_all();
  journals->tick();
  wakes = 0;
  must(replica.drop_keyspace("shop"));
  EXPECT_EQ(wakes, 1U);
  const std::string event = *stream->poll();
  EXPECT_TRUE(event.starts_with("event: snapshot\n")) << event;
  EXPECT_TRUE(event.ends_with("data: {\"keys\":{},\"dropped\":true}\n\n")) << event;
  seen = Json::object();
  write("k1");
  receive_all();
  EXPECT_EQ(seen, present());
}

TEST_F(Reading, EndsWithThePresentDataWhateverHappens) {
  write("k0");
  std::mt19937 random(1);
  MapStore copy = *store;
  for (int step = 0; step < 10'000 && !HasFailure(); ++step) {
    const std::string key = std::array{"k0", "k1", "k2", "other"}[random() % 4];
    const auto what = random() % 24;
    if (what < 7) write(key);
    if (what == 7 || what == 8) must(shop().update([&](Update& tx) { tx.erase(key); }));
    if (what == 9 || what == 10) journals->tick();
    if (what == 11) stream.reset();
    if (what == 12) restart();
    if (what == 13) step % 20 == 0 ? void(copy = *store) : restart(&copy);
    if (what >= 14) receive();
    if (what < 22) continue;
    receive_all();
    ASSERT_EQ(seen, present()) << "step " << step;
  }
}

TEST_F(Reading, NeedsNoSnapshotAfterARestartOrWhenItFellBehind) {
  write("k0");
  receive_all();
  restart();
  write("k1");
  receive_all();
  for (int i = 0; i < 5; ++i) write("k2");
  EXPECT_EQ(wakes, 1U);
  EXPECT_LE(journals->bytes(), journal_bytes);
  receive_all();
  EXPECT_EQ(seen, present());
  EXPECT_EQ(snapshots, 1U);
}

TEST_F(Reading, ABookmarkLacksTheChangesWhoseEventsAreStillToCome) {
  const Subscription earlier = shop().watch("k0", [&](const EventBatch&) { write("k1"); });
  receive_all();
  const Subscription later = shop().watch("k0", [&](const EventBatch&) {
    journals->tick();
    receive_all();
  });
  write("k0");
  ASSERT_FALSE(seen.contains("k1"));
  restart();
  receive_all();
  EXPECT_EQ(seen, present());
}

TEST_F(Reading, MissesNoRepairIfTheDaemonIsKilledRightAfterIt) {
  write("k0");
  receive_all();
  journals->tick();
  meet_copy_that_wrote(clock, replica, seed, "k1");
  restart();
  receive_all();
  EXPECT_TRUE(seen.contains("k1"));
  EXPECT_EQ(seen, present());
}

TEST_F(Reading, GoesOnFromBookmarksThatAreNewerThanARepair) {
  write("k0");
  receive_all();
  meet_copy_that_wrote(clock, replica, seed, "k1");
  journals->tick();
  receive_all();
  EXPECT_EQ(snapshots, 2U);
  write("k2");
  receive_all();
  journals->tick();
  restart();
  write("k3");
  receive_all();
  EXPECT_EQ(seen, present());
  EXPECT_EQ(snapshots, 2U);
}

TEST_F(Reading, GetsASnapshotIfBookmarksAreDamaged) {
  write("k0");
  receive_all();
  std::ofstream(std::filesystem::directory_iterator(folder)->path(), std::ios::app) << 'x';
  restart();
  receive_all();
  EXPECT_EQ(snapshots, 2U);
}

TEST_F(Reading, AJournalEndsSomeTimeAfterItsLastReader) {
  write("k0");
  const std::weak_ptr<Journal> real = journals->open("shop"), invented = journals->open("invented");
  journals->tick();
  EXPECT_FALSE(real.expired());
  EXPECT_TRUE(invented.expired());
  clock.advance(Journals::linger);
  journals->tick();
  EXPECT_TRUE(real.expired());
}

TEST(Bookmarks, AreThinnedOutButKeepTheNewest) {
  Bookmarks bookmarks({}, "shop");
  std::set<std::uint64_t> kept;
  for (std::uint64_t number = 1; number <= 200; ++number) {
    bookmarks.add({7, number}, Version::of({{ActorId(), number}}));
    EXPECT_EQ(bookmarks.find({7, number}).value_or(Version()).size(), number);
  }
  for (std::uint64_t number = 1; number <= 200; ++number)
    if (const auto version = bookmarks.find({7, number})) kept.insert(version->size());
  EXPECT_LE(kept.size(), Bookmarks::count_max);
  EXPECT_GE(kept.size(), Bookmarks::count_max / 2);
}

}  // namespace
}  // namespace syncline::service
