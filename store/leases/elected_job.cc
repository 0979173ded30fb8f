#include "store/elected_job.h"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "store/lease.h"
#include "store/leases/contest.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// How soon a job that waits for its turn notices that it was stopped.
constexpr milliseconds turn_wait{200};
// How long to wait after the voters couldn't be asked, or the disk failed.
constexpr milliseconds failure_rest{500};

}  // namespace

struct ElectedJob::Impl {
  Impl(LeaseContest turn, milliseconds lease_ttl, std::function<std::shared_ptr<void>()> begin_job)
      : contest(std::move(turn)), ttl(lease_ttl), begin(std::move(begin_job)) {}
  ~Impl() {
    {
      const std::lock_guard lock(mutex);
      stopping = true;
    }
    changed.notify_all();
    if (thread.joinable()) thread.join();
  }

  void run() {
    while (!rest(milliseconds(0))) {
      const Result<void> is_free = contest.wait_until_free(turn_wait);
      Result<Lease> lease = is_free ? contest.take(ttl) : tl::unexpected(is_free.error());
      if (lease) {
        work(*lease);
        continue;
      }
      const Errc why = lease.error().code;
      if (why == Errc::closed) return;
      if (why != Errc::aborted && why != Errc::timeout) rest(failure_rest);
    }
  }
  void work(Lease& lease) {
    lost = false;
    lease.on_lost([this] {
      {
        const std::lock_guard lock(mutex);
        lost = true;
      }
      changed.notify_all();
    });
    const std::shared_ptr<void> job = begin();
    is_running = true;
    std::unique_lock lock(mutex);
    changed.wait(lock, [this] { return stopping || lost; });
    is_running = false;
  }
  // Returns whether the job is being stopped. Waits for that for some time.
  bool rest(milliseconds time) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, time, [this] { return stopping; });
  }

  LeaseContest contest;
  milliseconds ttl;
  std::function<std::shared_ptr<void>()> begin;
  std::atomic<bool> is_running = false;
  std::mutex mutex;  // Guards the next three.
  std::condition_variable changed;
  bool stopping = false;
  bool lost = false;  // The present lease.
  std::thread thread;
};

Result<ElectedJob> ElectedJob::start_any(Keyspace registry, std::string key, Value value, milliseconds ttl,
                                         std::function<std::shared_ptr<void>()> begin) {
  if (const auto checked = check_lease(registry, ttl); !checked) return tl::unexpected(checked.error());
  auto impl = std::make_unique<Impl>(LeaseContest(std::move(registry), std::move(key), std::move(value), ttl),
                                     ttl, std::move(begin));
  impl->thread = std::thread([running = impl.get()] { running->run(); });
  return ElectedJob(std::move(impl));
}

ElectedJob::ElectedJob(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ElectedJob::ElectedJob(ElectedJob&&) noexcept = default;
ElectedJob& ElectedJob::operator=(ElectedJob&&) noexcept = default;
ElectedJob::~ElectedJob() = default;

bool ElectedJob::is_running() const { return impl_->is_running; }

}  // namespace syncline
