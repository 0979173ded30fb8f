// After each complete event, a reader holds a state that the keyspace had.
#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "service/data/key_form.h"
#include "service/events/event_stream.h"
#include "service/events/journals.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/scale.h"

namespace syncline::service {
namespace {

// Ada moves money between accounts. A reader follows those on Bob whose names begin with "k".
class WholeEvents : public TwoReplicas {
 protected:
  WholeEvents() {
    states.insert(Json::object().dump());
    EXPECT_TRUE(wire.sync());
  }

  void transfer(const std::string& from, const std::string& to) {
    must(adas.update([&](Update& tx) {
      tx.counter(from).add(-1);
      tx.counter(to).add(1);
    }));
    states.insert(accounts_of(adas).dump());
  }
  // Bob commits all changes together, so each batch finds the later ones applied.
  void deliver() {
    must(wire.b().receive(take_frames(wire.a())));
    ASSERT_TRUE(wire.drain());
  }
  static Json accounts_of(const Keyspace& keyspace) {
    KeyPage page;
    must(keyspace.read(
        [&](Reader& reader) { page = read_page(reader, {.prefix = "k", .bytes_max = SIZE_MAX}); }));
    return Json::parse("{" + page.members + "}");
  }

  // Takes one part, and connects first if necessary. Returns false if there was none.
  bool receive() {
    if (!stream) {
      options.cursor = cursor;
      stream = std::make_unique<EventStream>(bob, journals->open("shop"), options);
      stream->start([] {});
    }
    const std::vector<std::string> lines = absl::StrSplit(stream->poll().value_or(""), '\n');
    for (const std::string& line : lines) {
      if (line == "event: snapshot") seen = Json::object();
      if (line.starts_with("id: ")) cursor = line.substr(4);
      if (!line.starts_with("data: ")) continue;
      const Json event = Json::parse(line.substr(6));
      seen.merge_patch(event.value("keys", Json::object()));
      writers += event.contains("writer") ? 1 : 0;
      if (event.contains("more")) continue;
      ++complete;
      EXPECT_TRUE(states.contains(seen.dump())) << line << " makes " << seen;
    }
    return lines.size() > 1;
  }
  void receive_all() {
    while (receive()) continue;
    EXPECT_EQ(seen, accounts_of(bobs));
  }
  void restart(std::size_t journal_bytes) {
    stream.reset();
    journals.reset();
    journals = std::make_unique<Journals>(bob, folder / "cursors", journal_bytes);
  }

  Folder folder;
  Wire wire{clock, ada, bob};
  std::unique_ptr<Journals> journals = std::make_unique<Journals>(bob, folder / "cursors", 100'000);
  // Each part of a snapshot has one key.
  EventStream::Options options{
      .prefix = "k", .cursor = "", .is_allowed = [] { return true; }, .part_bytes = 1};
  std::unique_ptr<EventStream> stream;
  std::string cursor;
  Json seen = Json::object();
  std::set<std::string> states;
  int complete = 0;
  int writers = 0;
};

TEST_F(WholeEvents, ChangesThatArriveTogetherAreNotTorn) {
  receive_all();
  transfer("kx", "ky"), transfer("ky", "kz");
  deliver();
  receive_all();
  EXPECT_EQ(writers, 2) << "each change still names its writer";
}

TEST_F(WholeEvents, ManyChangesOfOtherKeysThatArriveTogetherAreNotTorn) {
  receive_all();
  for (int i = 0; i < 40; ++i) transfer("kx" + std::to_string(i), "ky" + std::to_string(i));
  deliver();
  receive_all();
  EXPECT_EQ(writers, 40);
}

TEST_F(WholeEvents, ASnapshotEndsWithTheKeysThatChangedMeanwhile) {
  transfer("ka", "kz");
  deliver();
  ASSERT_TRUE(receive());
  transfer("ka", "kz");
  deliver();
  ASSERT_TRUE(receive());
  EXPECT_EQ(complete, 1);
  receive_all();
}

TEST_F(WholeEvents, AReplayEndsThoughEachPartIsFollowedByAChange) {
  receive_all();
  restart(100'000);
  transfer("ka", "kb"), transfer("kc", "kd");
  deliver();
  for (int part = 0; part < 4 && complete == 1; ++part) {
    ASSERT_TRUE(receive());
    transfer("ka", "kd");
    deliver();
  }
  EXPECT_EQ(complete, 2);
  receive_all();
}

TEST_F(WholeEvents, NoneIsTornWhateverHappens) {
  std::mt19937 random(1);
  const auto account = [&] { return std::array{"ka", "kb", "kc", "kd", "other"}[random() % 5]; };
  for (std::size_t step = 0; step < 1'000 + scaled(10'000) && !HasFailure(); ++step) {
    const auto what = random() % 32;
    if (what < 9) {
      const char* const from = account();
      transfer(from, account());
    }
    if (what >= 9 && what < 14) deliver();
    if (what == 14) journals->tick();
    if (what == 15) stream.reset();
    if (what == 16) {
      options.changed_bytes_max = random() % 2 * 1'000;
      restart(random() % 2 == 0 ? 900 : 100'000);
    }
    if (what > 16) receive();
    if (what == 31) receive_all();
  }
  EXPECT_GT(complete, 100);
}

}  // namespace
}  // namespace syncline::service
