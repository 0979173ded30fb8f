// Replicas whose wall clock was five years ahead for a while.
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

// A way to write one of several numbers to the key "k", and to read it.
struct StampedWrite {
  const char* name;
  std::function<void(Update&, std::int64_t)> write;
  std::function<std::int64_t(Reader&)> read;
};

std::size_t place_of_zero(const std::vector<Value>& values) {
  return static_cast<std::size_t>(std::find(values.begin(), values.end(), Value(0)) - values.begin());
}

std::vector<StampedWrite> stamped_writes() {
  return {
      {"register", [](Update& tx, std::int64_t n) { tx.reg("k").set(n); },
       [](Reader& in) { return *in.reg("k").value().value_or(Value(0)).integer(); }},
      {"map", [](Update& tx, std::int64_t n) { tx.map("k").set("field", n); },
       [](Reader& in) { return *in.map("k").find("field").value_or(Value(0)).integer(); }},
      {"list_set", [](Update& tx, std::int64_t n) { tx.list("list").set(0, n); },
       [](Reader& in) { return *in.list("list").values().front().integer(); }},
      {"list_move",
       [](Update& tx, std::int64_t n) {
         tx.list("list").move(place_of_zero(tx.list("list").values()), static_cast<std::size_t>(n));
       },
       [](Reader& in) { return static_cast<std::int64_t>(place_of_zero(in.list("list").values())); }},
      // Each format is shorter than the one before, so the earlier ones must stay.
      {"format",
       [](Update& tx, std::int64_t n) {
         tx.text("text").mark({0, static_cast<std::size_t>(6 - n)}, "n", n);
       },
       [](Reader& in) { return *in.text("text").spans().front().value.integer(); }},
  };
}

class WrongClock : public FileTest {
 protected:
  static constexpr std::chrono::hours five_years{5 * 365 * 24};

  WrongClock() {
    must(ada.keyspace("shop").update([](Update& tx) {
      for (std::int64_t i = 0; i < 6; ++i) tx.list("list").push_back(i);
      tx.text("text").insert(0, "abcdef");
    }));
    bob.keyspace("shop");
    meet();
  }
  Replica open_ada() {
    ReplicaOptions options;
    options.path = path;
    options.clock = [read = clock.reader(), by = ahead] { return Time{read().monotonic, read().wall + *by}; };
    return Replica::open(std::move(options)).value();
  }
  void restart_ada() {
    ada = open_replica(clock, 50);
    ada = open_ada();
  }
  void meet() { ASSERT_TRUE(Wire(clock, ada, bob).sync()); }
  void while_ahead(const std::function<void()>& act) {
    *ahead = five_years;
    act();
    *ahead = 0h;
  }

  std::shared_ptr<std::chrono::hours> ahead = std::make_shared<std::chrono::hours>(0);
  Replica ada = open_ada();
  Replica bob = open_replica(clock, 2);
};

class WrongClockAndType : public WrongClock, public testing::WithParamInterface<std::size_t> {
 protected:
  void write_number(Replica& replica, std::int64_t number) {
    clock.advance(1s);
    must(replica.keyspace("shop").update([&](Update& tx) { type.write(tx, number); }));
    EXPECT_EQ(shown(replica), number);
  }
  std::int64_t shown(Replica& replica) {
    std::int64_t number = 0;
    must(replica.keyspace("shop").read([&](Reader& reader) { number = type.read(reader); }));
    return number;
  }
  void expect_later_write_to_win(Replica& earlier, Replica& later) {
    write_number(earlier, 2);
    write_number(later, 3);
    meet();
    EXPECT_EQ(shown(ada), 3);
    EXPECT_EQ(shown(bob), 3);
  }

  StampedWrite type = stamped_writes()[GetParam()];
};

TEST_P(WrongClockAndType, ALaterWriteWinsOnceTheClockIsRight) {
  while_ahead([&] { write_number(ada, 1); });
  expect_later_write_to_win(ada, bob);
}

TEST_P(WrongClockAndType, ALaterWriteWinsAfterARestart) {
  while_ahead([&] { write_number(ada, 1); });
  restart_ada();
  expect_later_write_to_win(ada, bob);
}

TEST_P(WrongClockAndType, AReplicaDoesNotInheritAStampThatItReceived) {
  Replica cleo = open_replica(clock, 3);
  cleo.keyspace("shop");
  ASSERT_TRUE(Wire(clock, bob, cleo).sync());
  while_ahead([&] { write_number(ada, 1); });
  meet();
  write_number(bob, 2);
  write_number(cleo, 3);
  ASSERT_TRUE(Wire(clock, bob, cleo).sync());
  EXPECT_EQ(shown(bob), 3);
}

TEST_P(WrongClockAndType, APassReportsTheClockOnce_R_TIME_2) {
  while_ahead([&] { write_number(ada, 1); });
  Replica cleo = open_replica(clock, 3);
  cleo.keyspace("shop");
  ASSERT_TRUE(Wire(clock, ada, cleo).sync());
  ASSERT_EQ(cleo.metrics().changes_remote, 0U) << "nothing was pushed";
  must(ada.keyspace("shop").update([](Update& tx) { tx.list("list").push_back(9); }));
  ASSERT_TRUE(Wire(clock, ada, cleo).sync());
  EXPECT_EQ(cleo.metrics().clock_drift, 1U);
  const std::vector<Notice> notices = cleo.notices();
  ASSERT_EQ(notices.size(), 1U);
  EXPECT_EQ(notices.front().kind, Notice::Kind::clock_drift);
}

INSTANTIATE_TEST_SUITE_P(Each, WrongClockAndType, testing::Range<std::size_t>(0, 5),
                         [](const auto& each) { return stamped_writes()[each.param].name; });

TEST_F(WrongClock, APassDoesNotTakeACallersNanosecondsForAClock) {
  must(ada.keyspace("shop").update([](Update& tx) { tx.reg("k").set_at(1'800'000'000'000'000'000, 1); }));
  meet();
  EXPECT_EQ(bob.metrics().clock_drift, 0U);
}

TEST_F(WrongClock, AgreedChangesGoOnAndGetThePresentTime) {
  must(ada.found(registry));
  Keyspace names = ada.keyspace(registry);
  const auto agree = [&] { must(names.agree([](Update& tx) { tx.reg("k").set(1); }, 10s)); };
  while_ahead([&] { agree(), agree(); });
  agree();
  const std::vector<LiveWrite> writes = must(names.describe("k"));
  ASSERT_EQ(writes.size(), 1U);
  EXPECT_EQ(writes.front().time, ada.now().wall);
}

}  // namespace
}  // namespace syncline
