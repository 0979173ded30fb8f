#include "tests/stress/linked_pair.h"

#include <cstdlib>
#include <ctime>
#include <iostream>
#include <utility>

#include "tests/support/eventually.h"
#include "tests/support/scale.h"

namespace syncline::stress {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds stall_limit{120};

std::uint64_t chosen_seed() {
  const char* const text = std::getenv("SYNCLINE_SEED");
  return text == nullptr ? 1 : std::strtoull(text, nullptr, 10);
}

// Unlike the wall clock, this gives a busy machine as many calls as an idle one.
std::chrono::duration<double> processor_time_used() {
  return std::chrono::duration<double>(static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
}

}  // namespace

// Test::HasFailure() can't be called while other threads fail.
class LinkedPair::FailureCount : public testing::EmptyTestEventListener {
 public:
  void OnTestPartResult(const testing::TestPartResult& result) override {
    count_.add(result.failed() ? 1 : 0);
  }
  bool has_any() const { return count_.value() > 0; }

 private:
  Tally count_;
};

std::vector<Storage> Storage::all() {
  if (test_scale() == Scale::small) return {{"Memory", Kind::memory}, {"Durable", Kind::durable}};
  return {{"Memory", Kind::memory},   {"MemoryWithSmallCaches", Kind::memory, true},
          {"Durable", Kind::durable}, {"DurableWithSmallCaches", Kind::durable, true},
          {"Relaxed", Kind::relaxed}, {"CommitWindow", Kind::commit_window}};
}

LinkedPair::LinkedPair()
    : seed_(chosen_seed()),
      failures_(new FailureCount),
      watchdog_(stall_limit),
      users_(watchdog_, 2 * seed_),
      operators_(watchdog_, 2 * seed_ + 1) {
  testing::UnitTest::GetInstance()->listeners().Append(failures_);
}

ReplicaOptions LinkedPair::replica_options() const {
  const Storage& storage = GetParam();
  ReplicaOptions options;
  if (storage.is_file()) options.path = path();
  if (storage.kind == Storage::Kind::relaxed) options.durability = Durability::relaxed;
  if (storage.kind == Storage::Kind::commit_window) options.commit_window = 3ms;
  if (storage.has_small_caches) {
    options.memory_bytes = 4 << 20;
    options.engine.index_memory_bytes = 1'000;
  }
  return options;
}

void LinkedPair::SetUp() {
  auto opened = Replica::open(replica_options());
  auto opened_hub = Replica::open();
  ASSERT_TRUE(worked(opened) && worked(opened_hub));
  replica_.emplace(std::move(*opened));
  hub_.emplace(std::move(*opened_hub));
}

void LinkedPair::TearDown() {
  close();
  watched("stop the nodes", [this] {
    node_.reset();
    hub_node_.reset();
  });
  std::cout << "SYNCLINE_SEED=" << seed_ << "\n" << watchdog_.report();
  delete testing::UnitTest::GetInstance()->listeners().Release(failures_);
}

void LinkedPair::watched(const std::string& name, const std::function<void()>& work) {
  watchdog_.add_activity(name).run(work);
}

void LinkedPair::link(const std::vector<std::string>& keyspaces) {
  for (const std::string& name : keyspaces) {
    static_cast<void>(replica().keyspace(name));
    static_cast<void>(hub().keyspace(name));
  }
  // Under a sanitizer, one call can take longer than the default timeouts.
  NodeOptions options{.cluster = "stress",
                      .listen = "127.0.0.1:0",
                      .keyspaces = keyspaces,
                      .dead_after = unlimited,
                      .handshake_timeout = unlimited,
                      .backoff_max = 200ms,
                      .bootstrap_after = 0ms};
  auto started_hub = Node::start(hub(), options);
  ASSERT_TRUE(worked(started_hub));
  hub_node_.emplace(std::move(*started_hub));

  options.join = {hub_node_->address()};
  options.bootstrap_after.reset();
  auto started = Node::start(replica(), options);
  ASSERT_TRUE(worked(started));
  node_.emplace(std::move(*started));

  observe_link();
  watched("sync for the first time", [this] { worked(node_->wait_until_synced(unlimited)); });
  watched("begin the cluster", [this] { worked(hub_node_->wait_until_ready(unlimited)); });
}

// Asks only the hub, which still answers if the replica hangs. The hub sends ticks even then. So frames from
// the replica show that its node gets the lock, and changes show that the link does its work.
void LinkedPair::observe_link() {
  Progress& frames_out = watchdog_.add_progress("link: frames to the replica");
  Progress& frames_in = watchdog_.add_progress("link: frames from the replica");
  Progress& changes_in = watchdog_.add_progress("link: changes and states from the replica");
  Progress& lost = watchdog_.add_progress("link: connections lost");
  users_.add("observe the link", 50ms, [&](Random&) {
    const NodeMetrics metrics = hub_node_->metrics();
    frames_out.note(metrics.traffic.frames_out);
    frames_in.note(metrics.traffic.frames_in);
    changes_in.note(metrics.engine.changes_remote + metrics.engine.passes_merged);
    lost.note(metrics.links.lost);
  });
}

void LinkedPair::run_and_close(std::chrono::seconds processor_time) {
  const std::size_t time_ms = scaled(static_cast<std::size_t>(processor_time / 1ms));
  const auto until = processor_time_used() + std::chrono::milliseconds(time_ms);
  const std::int64_t steps = test_scale() == Scale::small ? 1 : 3;
  const auto is_done = [&] {
    return processor_time_used() >= until && users_.fewest_steps() >= steps &&
           operators_.fewest_steps() >= steps;
  };
  // A thread that makes no step is the watchdog's job.
  while (!test::eventually([&] { return failures_->has_any() || is_done(); })) continue;
  close();
}

void LinkedPair::close() {
  if (!replica_) return;
  operators_.stop();
  closing_.set(1);
  watched("close the replica", [this] { replica_.reset(); });
  users_.stop();
  closing_.set(0);
}

}  // namespace syncline::stress
