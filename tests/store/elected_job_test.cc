#include "store/elected_job.h"

#include <atomic>
#include <utility>

#include "tests/store/harness.h"

namespace syncline {
namespace {

// Counts the jobs that run.
class Job {
 public:
  explicit Job(std::atomic<int>& running) : running_(&running) {
    EXPECT_EQ(++running, 1) << "two run at once";
  }
  Job(Job&& other) noexcept : running_(std::exchange(other.running_, nullptr)) {}
  ~Job() {
    if (running_ != nullptr) --*running_;
  }

 private:
  std::atomic<int>* running_;
};

class ElectedJobTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(ada.found(registry)); }

  Result<ElectedJob> start(const char* name, std::chrono::milliseconds ttl) {
    return ElectedJob::start(names, "job", name, ttl, [this] {
      must(names.agree([](Update& tx) { tx.counter("begun").add(1); }, 60s));
      return Job(running);
    });
  }
  void wait_until_begun(int times) {
    must(names.wait_until([&](Reader& reader) { return reader.counter("begun").total() >= times; }, 60s));
  }

  TestClock clock;
  Replica ada = open_replica(clock, 1);
  Keyspace names = ada.keyspace(registry);
  std::atomic<int> running = 0;
};

TEST_F(ElectedJobTest, RunsOnceAtATime) {
  auto first = start("first", 1h), second = start("second", 1h);
  ASSERT_TRUE(first && second);
  wait_until_begun(1);
  { const auto ended = std::move(*names.reg("job").value() == Value("first") ? first : second); }
  wait_until_begun(2);
}

TEST_F(ElectedJobTest, EndsWithItsLeaseAndWaitsForTheNextTurn) {
  const auto job = start("Ada", 100ms);
  ASSERT_TRUE(job);
  wait_until_begun(1);
  must(names.agree([](Update& tx) { tx.erase("job"); }, 60s));
  wait_until_begun(2);
}

TEST_F(ElectedJobTest, NeedsAnAgreedKeyspaceAndAPossibleTtl) {
  const auto begin = [] { return 0; };
  EXPECT_EQ(code_of(ElectedJob::start(ada.keyspace("shop"), "job", "Ada", 10s, begin)), "invalid_argument");
  EXPECT_EQ(code_of(ElectedJob::start(names, "job", "Ada", 1ms, begin)), "invalid_argument");
}

}  // namespace
}  // namespace syncline
