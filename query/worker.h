// Runs jobs when they are due: on a thread of its own, or when the application calls Replica::run().
//
// Internal to query/. Any thread may call it. schedule() and due() may run under the replica's lock.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "store/core/watch/companion.h"
#include "store/system/job_thread.h"

namespace syncline::querying {

// A time on the worker's clock.
using Moment = std::chrono::microseconds;
inline constexpr Moment never = Moment::max();

class Job : public std::enable_shared_from_this<Job> {
 public:
  // Does some work, and returns when more is due. Never runs on two threads at once.
  virtual Moment work() = 0;

 protected:
  virtual ~Job() = default;

 private:
  friend class Worker;
  std::optional<std::multimap<Moment, Job*>::iterator> slot_;  // Its place in the worker's queue.
};

class Worker {
 public:
  explicit Worker(const CompanionHost& host) : host_(host), host_runs_(host.host_runs()) {}

  // Starts the thread, unless the application drives the replica. The thread keeps `owner`, which must own
  // the worker. Fails with `limit` if the system has no further thread.
  Result<void> start(std::shared_ptr<void> owner);
  // Runs no further job. Waits for the thread, unless this is the thread.
  void stop() { thread_.stop(); }

  // Takes the replica's lock if the application drives the replica.
  Moment now() const;
  // Makes the job due at that time, or else at once, unless it is due earlier.
  void schedule(Job& job, std::optional<Moment> due = std::nullopt);
  // Call it before the job ends.
  void cancel(Job& job);

  // ---- for an application that drives the replica ----
  Moment due() const;
  // Runs each job that is due once.
  void run();

 private:
  void run_due(Moment time);

  const CompanionHost& host_;
  const bool host_runs_;
  os::JobThread thread_;

  mutable std::mutex mutex_;  // Guards everything below. Never take the replica's lock under it.
  std::multimap<Moment, Job*> queue_;
  Moment last_run_{0};  // No job becomes due before this time, so none overtakes one that is overdue.
  bool is_running_ = false;
};

}  // namespace syncline::querying
