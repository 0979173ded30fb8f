// The small parts of a replica's state, each by itself.
#include <map>
#include <type_traits>

#include "store/core/access/read_access.h"
#include "store/core/access/replica_log.h"
#include "store/core/access/timekeeper.h"
#include "store/core/commit/commit_window.h"
#include "store/core/commit/record_writer.h"
#include "store/core/slots/collecting_schedule.h"
#include "sync/tuning.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;

TEST(CommitWindow, WithoutLengthEachUpdateIsCommittedAtOnce) {
  const CommitWindow window(0ms);
  EXPECT_FALSE(window.gathers());
  EXPECT_TRUE(window.is_full());
}

TEST(CommitWindow, EndsAfterItsLengthOrWithTooMuchData) {
  CommitWindow window(100ms);
  EXPECT_TRUE(window.open(5ms));
  EXPECT_FALSE(window.open(50ms)) << "it is open already";
  EXPECT_EQ(window.due(), 105ms);
  window.add(1'000);
  EXPECT_FALSE(window.is_full());
  window.add(std::size_t{4} << 20);
  EXPECT_TRUE(window.is_full());
  EXPECT_TRUE(window.close());
  EXPECT_FALSE(window.is_full());
  EXPECT_EQ(window.due(), std::nullopt);
  EXPECT_FALSE(window.close()) << "nothing was gathered";
}

TEST(CollectingSchedule, TakesOneKeyspaceASecondInACircle) {
  std::map<std::string, int, std::less<>> keyspaces{{"a", 0}, {"b", 0}};
  CollectingSchedule schedule(10);
  std::vector<std::string> turns;
  for (auto now = 1'000ms; now < 4'000ms; now += 500ms)
    if (schedule.due(now) == 10) turns.push_back(schedule.next(keyspaces)->first);
  EXPECT_THAT(turns, ElementsAre("a", "b", "a"));
  keyspaces.clear();
  EXPECT_EQ(schedule.next(keyspaces), keyspaces.end());
  EXPECT_EQ(CollectingSchedule(0).due(1h), 0U);
}

TEST(Timekeeper, WaitsForTheNextChoreOrTheEnd) {
  TestClock clock;
  Timekeeper keeper(clock.reader(), true);
  ReplicaMutex mutex;
  auto lock = mutex.lock();
  auto due = clock.reader()().monotonic;
  EXPECT_EQ(keeper.chore_time(), due) << "the host's clock";
  EXPECT_TRUE(keeper.wait(lock, [&] { return due; }));
  std::thread host([&] {
    auto held = mutex.lock();
    keeper.stop();
  });
  EXPECT_FALSE(keeper.wait(lock, [] { return Timekeeper::never; }));
  lock.unlock();
  host.join();
}

TEST(ReplicaLog, KeepsTheLastNoticesAndWritesEachLineOnce) {
  std::vector<std::string> lines;
  ReplicaLog log([&](LogLevel, std::string_view text, const auto&) { lines.emplace_back(text); });
  for (std::size_t i = 0; i <= Replica::notices_max; ++i)
    log.add({Notice::Kind::dot_reused, "shop", std::to_string(i)});
  const auto notices = log.take_notices();
  ASSERT_EQ(notices.size(), Replica::notices_max);
  EXPECT_EQ(notices.front().detail, "1");
  EXPECT_TRUE(log.take_notices().empty());
  ReplicaMutex mutex;
  auto lock = mutex.lock();
  for (int i = 0; i < 2; ++i) log.write(lock);
  EXPECT_EQ(lines.size(), Replica::notices_max + 1);
  EXPECT_TRUE(lock.owns_lock());
}

// A store that is full until the test makes room.
class FullStore : public MapStore {
 public:
  bool ready() override { return ++asked, has_room; }
  bool has_room = false;
  int asked = 0;
};

TEST(RecordWriter, RefusesAfterAFailureUntilTheStoreIsReady) {
  const auto store = std::make_shared<FullStore>();
  auto engine = *Engine::restore({}, *store, *store->load());
  RecordWriter writer(0);
  FairLock lock;
  EXPECT_EQ(writer.state(), RecordWriter::State::in_memory);
  writer.open(store);
  EXPECT_EQ(writer.state(), RecordWriter::State::writing);
  const auto life = writer.tokens().begin_life();
  writer.tokens().remember(life, "order-1");
  writer.tokens().store_later(life, "shop", "order-1");
  store->fail_next(1);
  EXPECT_EQ(code_of(writer.begin_commit(*engine, lock, false)), "storage");
  writer.refuse({Errc::storage, "no space left"});
  EXPECT_EQ(writer.state(), RecordWriter::State::refusing);
  EXPECT_FALSE(writer.tokens().print_of(life, "order-1")) << "its update was undone";

  EXPECT_TRUE(writer.ask_again(0ms));
  EXPECT_FALSE(writer.ask_again(999ms)) << "only once a second";
  store->has_room = true;
  EXPECT_TRUE(writer.ask_again(1s));
  EXPECT_EQ(store->asked, 2);
  EXPECT_EQ(writer.refusal(), std::nullopt);
  must(writer.begin_commit(*engine, lock, false));
}

static_assert(!std::is_copy_constructible_v<WriteAccess>, "a wait must consume its access");
static_assert(!std::is_constructible_v<WriteAccess, ReplicaLock&>, "only an open gate gives an access");
static_assert(std::is_same_v<decltype(std::declval<ReadAccess&>().engine()), const Engine&>);

TEST(ReplicaGate, AWaitEndsAllEarlierAccesses) {
  const Timekeeper keeper({}, true);
  ReplicaGate gate(keeper);
  gate.open(std::make_unique<Engine>(EngineOptions{.tuning = engine_tuning({.entropy = {1}})}));
  auto lock = gate.lock();
  const WriteAccess before = lock.open_access();
  EXPECT_TRUE(before.is_current());
  lock.wait_for_change({});
  EXPECT_FALSE(before.is_current());
  const WriteAccess after = lock.open_access();
  EXPECT_TRUE(after.is_current());
  lock.open_access().give_up();
  EXPECT_FALSE(after.is_current());
}

TEST(ReplicaGate, GivesNoAccessAfterItWasClosed) {
  const Timekeeper keeper({}, true);
  ReplicaGate gate(keeper);
  gate.open(std::make_unique<Engine>(EngineOptions{.tuning = engine_tuning({.entropy = {1}})}));
  {
    auto lock = gate.lock();
    ASSERT_TRUE(lock.open_access().engine().open_keyspace("notes").has_value());
    gate.close(lock.open_access());
    const auto access = lock.access();
    ASSERT_FALSE(access.has_value());
    EXPECT_EQ(access.error().code, Errc::closed);
  }
  EXPECT_EQ(ReadAccess(gate, ReadAccess::View::persisted).find_keyspace("notes"), nullptr);
}

}  // namespace
}  // namespace syncline
