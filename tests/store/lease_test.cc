// Leases of one replica, whose clock the test moves. tests/net/lease_test.cc has several replicas.
#include "store/lease.h"

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "store/agreed/leases/contest.h"
#include "store/agreed/leases/lease_table.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;

constexpr const char* home = "agreed/registry";
constexpr auto ttl = 100ms;

// Commits to memory. Calls a function before the next commit.
class HookedStore : public MapStore {
 public:
  Result<void> commit(const Record& record) override {
    if (const auto hook = std::exchange(before_commit, nullptr)) hook();
    return MapStore::commit(record);
  }
  std::function<void()> before_commit;  // Set it while no other thread commits.
};

class LeaseTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(ada.found(home)); }

  LeaseContest contest(const std::string& key, const std::string& value) {
    return {ada.keyspace(home), key, value, ttl, [this] { return std::chrono::milliseconds(now); }};
  }
  // Takes a key like a replica that dies at once.
  void take_and_die(const std::string& key) {
    must(names.agree([&](Update& tx) { take_key(tx, key, "the dead", ttl); }, 10s));
  }
  // Lets the time pass, and waits until the holder of the key has noticed it and renewed its lease.
  void pass_and_renew(std::chrono::milliseconds time, const std::string& key) {
    now += time.count();
    for (int i = 0; i < 2; ++i) {  // The first renewal may have been sent before.
      std::optional<Renewal> last;
      must(names.read([&](Reader& reader) { last = newest_renewal(reader, key); }));
      must(names.wait_until([&](Reader& reader) { return newest_renewal(reader, key) != last; }, 60s));
    }
  }

  std::atomic<std::chrono::milliseconds::rep> now = 0;
  std::shared_ptr<HookedStore> disk = std::make_shared<HookedStore>();
  TestClock clock;
  Replica ada = open_replica(clock, 1, {.store = disk});
  Keyspace names = ada.keyspace(home);
};

TEST_F(LeaseTest, AReleasedKeyGoesToTheNext_R_ORD_4) {
  std::uint64_t fence = 0;
  {
    const auto first = names.hold("lock", "Ada", 1h, 10s);
    ASSERT_TRUE(first) << to_string(first.error());
    EXPECT_TRUE(first->valid());
    EXPECT_EQ(*names.reg("lock").value(), Value("Ada"));
    const auto refused = names.hold("lock", "Bob", 1h, 0ms);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Errc::timeout);
    EXPECT_THAT(refused.error().detail, HasSubstr("still holds \"lock\""));
    fence = first->fence();
  }
  EXPECT_FALSE(*names.reg("lock").value());
  const auto second = names.hold("lock", "Bob", 1h, 10s);
  ASSERT_TRUE(second) << to_string(second.error());
  EXPECT_GT(second->fence(), fence);
}

TEST_F(LeaseTest, AWaitingCallGetsTheKey) {
  std::optional<Result<Lease>> first = names.hold("lock", "Ada", 1h, 10s);
  ASSERT_TRUE(*first);
  auto second =
      std::async(std::launch::async, [&] { return names.hold("lock", "Bob", 1h, 60s).has_value(); });
  first.reset();
  EXPECT_TRUE(second.get());
}

TEST_F(LeaseTest, TheKeyOfADeadHolderIsFreeAfterItsTime_R_ORD_4) {
  take_and_die("lock");
  LeaseContest bob = contest("lock", "Bob");
  EXPECT_EQ(code_of(bob.win(0ms)), "timeout") << "it may have been renewed just now";
  now += 105;
  EXPECT_EQ(code_of(bob.win(0ms)), "timeout");
  now += 1;
  const auto lease = bob.win(10s);
  ASSERT_TRUE(lease) << to_string(lease.error());
  EXPECT_EQ(*names.reg("lock").value(), Value("Bob"));
}

TEST_F(LeaseTest, ARenewedLeaseIsNotTaken_R_ORD_4) {
  LeaseContest ada_wants = contest("lock", "Ada"), bob_wants = contest("lock", "Bob");
  const auto lease = ada_wants.win(10s);
  ASSERT_TRUE(lease) << to_string(lease.error());
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(code_of(bob_wants.win(0ms)), "timeout") << i;
    pass_and_renew(50ms, "lock");
  }
  EXPECT_EQ(code_of(bob_wants.win(0ms)), "timeout");
  EXPECT_TRUE(lease->valid());
}

TEST_F(LeaseTest, AFormerHolderChangesNothing_R_ORD_4) {
  LeaseContest ada_wants = contest("lock", "Ada"), bob_wants = contest("lock", "Bob");
  std::promise<void> lost;
  auto former = ada_wants.win(10s);
  ASSERT_TRUE(former) << to_string(former.error());
  former->on_lost([&] { lost.set_value(); });
  const auto write = [&](const Lease& lease) {
    return names.agree(
        [&](Update& tx) {
          lease.require(tx);
          tx.counter("pages").add(1);
        },
        10s);
  };
  EXPECT_TRUE(write(*former));

  now += 94;  // As if its machine had slept.
  EXPECT_FALSE(former->valid());
  ASSERT_EQ(lost.get_future().wait_for(60s), std::future_status::ready);
  EXPECT_TRUE(write(*former)) << "nobody else has the key yet";
  EXPECT_EQ(code_of(bob_wants.win(0ms)), "timeout");
  now += 106;
  const auto present = bob_wants.win(10s);
  ASSERT_TRUE(present) << to_string(present.error());
  EXPECT_GT(present->fence(), former->fence());
  const auto refused = write(*former);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::aborted);
  EXPECT_THAT(refused.error().detail, HasSubstr("the lease of \"lock\" was lost"));
  EXPECT_TRUE(write(*present));
  bool told = false;
  former->on_lost([&] { told = true; });
  EXPECT_TRUE(told) << "it was lost before";
}

TEST_F(LeaseTest, EndsIfItsKeyIsErased) {
  LeaseContest ada_wants = contest("lock", "Ada");
  std::promise<void> lost;
  auto lease = ada_wants.win(10s);
  ASSERT_TRUE(lease) << to_string(lease.error());
  lease->on_lost([&] { lost.set_value(); });
  must(names.agree([](Update& tx) { tx.erase("lock"); }, 10s));
  ASSERT_EQ(lost.get_future().wait_for(60s), std::future_status::ready);
  EXPECT_FALSE(lease->valid());
}

// Otherwise, the holder would trust it longer than others wait.
TEST_F(LeaseTest, CountsFromTheRequestAndNotFromTheAnswer_R_ORD_4) {
  disk->before_commit = [this] { now += 94; };
  EXPECT_EQ(code_of(contest("lock", "Ada").win(0ms)), "timeout");
}

TEST_F(LeaseTest, ADeadServiceDisappears) {
  take_and_die("service/1");
  LeaseContest second = contest("service/2", "10.0.0.2:80");
  const auto lease = second.win(10s);
  ASSERT_TRUE(lease) << to_string(lease.error());
  for (int i = 0; i < 4; ++i) pass_and_renew(50ms, "service/2");
  must(names.wait_until([](Reader& reader) { return !reader.reg("service/1").value(); }, 60s));
  EXPECT_EQ(*names.reg("service/2").value(), Value("10.0.0.2:80"));
  EXPECT_TRUE(lease->valid());
}

TEST_F(LeaseTest, AValueWithoutALeaseStays) {
  must(names.agree([](Update& tx) { tx.reg("lock").set("by hand"); }, 10s));
  LeaseContest wants = contest("lock", "Ada");
  EXPECT_EQ(code_of(wants.win(0ms)), "timeout");
  now += 1'000'000;
  EXPECT_EQ(code_of(wants.win(0ms)), "timeout");
}

TEST_F(LeaseTest, WrongArgumentsAreRefused) {
  EXPECT_EQ(code_of(ada.keyspace("shop").hold("lock", "Ada", 10s, 0ms)), "invalid_argument");
  EXPECT_EQ(code_of(names.hold("lock", "Ada", Lease::ttl_min - 1ms, 0ms)), "invalid_argument");
  EXPECT_EQ(code_of(names.hold("lock", "Ada", Lease::ttl_max + 1ms, 0ms)), "invalid_argument");
  EXPECT_EQ(code_of(ada.keyspace("agreed/other").hold("lock", "Ada", 10s, 0ms)), "no_peer");
}

TEST_F(LeaseTest, MayOutliveItsReplica) {
  auto lease = names.hold("lock", "Ada", 1h, 10s);
  ASSERT_TRUE(lease) << to_string(lease.error());
  { const Replica closed = std::move(ada); }
  EXPECT_EQ(code_of(names.hold("lock", "Bob", 1h, 10s)), "closed");
}

}  // namespace
}  // namespace syncline
