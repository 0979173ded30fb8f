// Runs queries on threads of their own, so that no caller can keep the others waiting for long.
//
// A caller runs one query at a time on each source. So however many it sends, another caller waits for only
// one of them. Any thread may call this.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "service/http/workers.h"

namespace syncline::service {

class QueryTurns {
 public:
  static constexpr std::size_t threads_max = 64;
  static constexpr std::size_t running_of_caller_max = 4;
  static constexpr std::size_t waiting_of_caller_max = 256;
  static constexpr std::size_t waiting_max = 4'096;

  QueryTurns() = default;
  QueryTurns(const QueryTurns&) = delete;
  QueryTurns& operator=(const QueryTurns&) = delete;
  ~QueryTurns() { stop(); }

  // Runs `job` in its turn. `source` is any text that stands for a database. Returns false if too many jobs
  // are waiting, and after stop().
  [[nodiscard]] bool run(const std::string& caller, std::string source, std::function<void()> job);
  // Drops the jobs that are waiting, and waits for the others.
  void stop();

 private:
  struct Job {
    std::string source;
    std::function<void()> work;
  };
  struct Queue {
    std::list<Job> waiting;
    std::set<std::string> running;  // Their sources.
  };

  void start_next(const std::string& caller);

  std::mutex mutex_;
  std::map<std::string, Queue> queues_;  // By caller.
  std::size_t jobs_ = 0;                 // Waiting and running.
  bool stops_ = false;
  // A thread counts for a moment after its job has ended.
  Workers workers_{threads_max, waiting_max + threads_max};
};

}  // namespace syncline::service
