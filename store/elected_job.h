// Runs a job on one replica at a time, such as a bridge that must not run twice:
//
//   auto mirror = syncline::ElectedJob::start(registry, "mirror/config", "hub 1", 30s, [&] {
//     return syncline::EtcdMirror::start(*replica, options);
//   });
//
// Start it on each replica that may do the job. One of them does. If it dies or is cut off, another one
// begins soon after `ttl`.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../crdt/value.h"
#include "keyspace.h"

namespace syncline {

class SYNCLINE_EXPORT ElectedJob {
 public:
  // Holds `key` with a lease whenever it is free (Keyspace::hold()). Then calls `begin`, on a thread of its
  // own, and keeps the object that this returns. Destroys that object when the lease is lost, and waits for
  // its next turn. If the destructor takes long, the next replica may already have begun. If `begin` throws,
  // logs that, releases the key, and competes again after half a second.
  //
  // `begin` never runs on ReplicaOptions::executor. Its thread blocks signals, and so do the threads and
  // processes that it starts, unless they unblock them.
  //
  // `registry` is an agreed keyspace, and its voters needn't be in reach yet. Others read `value` from the
  // register at `key`. Fails with `invalid_argument` for a wrong keyspace or `ttl`.
  template <class Begin>
  static Result<ElectedJob> start(Keyspace registry, std::string key, Value value,
                                  std::chrono::milliseconds ttl, Begin begin) {
    using Job = std::invoke_result_t<Begin&>;
    return start_any(std::move(registry), std::move(key), std::move(value), ttl,
                     [begin = std::move(begin)]() mutable { return std::make_shared<Job>(begin()); });
  }
  ElectedJob(ElectedJob&&) noexcept;
  ElectedJob& operator=(ElectedJob&&) noexcept;
  // Ends the job, and then releases the key. If voters don't answer, waits for at most twice the `ttl`. May
  // run in any callback, also in `begin`. The end of the replica ends the job, too.
  ~ElectedJob();

  // Returns whether this replica does the job now. Any thread may call it.
  bool is_running() const;

 private:
  struct Impl;
  static Result<ElectedJob> start_any(Keyspace registry, std::string key, Value value,
                                      std::chrono::milliseconds ttl,
                                      std::function<std::shared_ptr<void>()> begin);
  explicit ElectedJob(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
