#include "store/elected_job.h"

#include <atomic>
#include <condition_variable>
#include <mutex>

#include "store/agreed/leases/contest.h"
#include "store/agreed/leases/holder.h"
#include "store/core/dependents/callback_gate.h"
#include "store/core/dependents/dependent.h"
#include "store/core/dependents/network_event.h"
#include "store/lease.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// How soon a job that waits for its turn notices that it was stopped.
constexpr milliseconds turn_wait{200};
// How long to wait after the voters couldn't be asked, the disk failed, or the job threw.
constexpr milliseconds failure_rest{500};

}  // namespace

struct ElectedJob::Impl final : Dependent {
  Impl(const SharedReplica& its_replica, LeaseContest turn, milliseconds lease_ttl,
       std::function<std::shared_ptr<void>()> begin_job)
      : Dependent(its_replica, "the job"),
        contest(std::move(turn)),
        ttl(lease_ttl),
        begin(std::move(begin_job)) {}

  Result<void> start() override {
    return start_thread(thread, "sl-job", [this] { run(); });
  }
  void shut_down() override {
    {
      const std::lock_guard lock(mutex);
      stopping = true;
    }
    changed.notify_all();
    gate->end();
    // The release of the key may need this very thread.
    if (!NetworkEvent::is_running_here()) thread.wait();
  }
  void mute() override { gate->mute(); }
  // The loss of the lease ends the job.
  void handle_close() override {}

  void run() {
    while (!rest(milliseconds(0))) {
      const Result<void> is_free = contest.wait_until_free(turn_wait);
      Result<Lease> lease = is_free ? contest.take(ttl) : tl::unexpected(is_free.error());
      if (lease) {
        const bool has_begun = work(std::move(*lease));
        if (!has_begun) rest(failure_rest);
        continue;
      }
      const Errc why = lease.error().code;
      if (why == Errc::closed) return;
      if (why != Errc::aborted && why != Errc::timeout) rest(failure_rest);
    }
  }
  // Returns whether the job began.
  bool work(Lease lease) {
    lost = false;
    LeaseHolder::on_lost_promptly(lease, [this] {
      {
        const std::lock_guard lock(mutex);
        lost = true;
      }
      changed.notify_all();
    });
    bool has_begun = false;
    gate->run("an elected job", [&] {
      const std::shared_ptr<void> job = begin();
      is_running = has_begun = true;
      std::unique_lock lock(mutex);
      changed.wait(lock, [this] { return stopping || lost; });
      is_running = false;
    });
    return has_begun;
  }
  // Returns whether the job is being stopped. Waits for that for some time.
  bool rest(milliseconds time) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, time, [this] { return stopping; });
  }

  LeaseContest contest;
  milliseconds ttl;
  std::function<std::shared_ptr<void>()> begin;
  const std::shared_ptr<CallbackGate> gate = std::make_shared<CallbackGate>(replica());
  std::atomic<bool> is_running = false;
  std::mutex mutex;  // Guards the next three.
  std::condition_variable changed;
  bool stopping = false;
  bool lost = false;  // The present lease.
  os::Thread thread;
};

Result<ElectedJob> ElectedJob::start_any(Keyspace registry, std::string key, Value value, milliseconds ttl,
                                         std::function<std::shared_ptr<void>()> begin) {
  if (const auto checked = check_lease(registry, ttl); !checked) return tl::unexpected(checked.error());
  const SharedReplica replica(registry);
  auto impl = Dependent::launch<Impl>(
      replica, LeaseContest(std::move(registry), std::move(key), std::move(value), ttl), ttl,
      std::move(begin));
  if (!impl) return tl::unexpected(impl.error());
  return ElectedJob(std::move(*impl));
}

ElectedJob::ElectedJob(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
ElectedJob::ElectedJob(ElectedJob&&) noexcept = default;
ElectedJob& ElectedJob::operator=(ElectedJob&&) noexcept = default;
ElectedJob::~ElectedJob() = default;

bool ElectedJob::is_running() const { return Dependent::find(impl_) && impl_->is_running; }

}  // namespace syncline
