// Says in words how a daemon is, and what its operator should do.
#pragma once

#include <deque>
#include <mutex>

#include "service/status/census.h"

namespace syncline::service {

struct Finding {
  LogLevel level{};
  std::string what;
  std::string advice;
};

// What the checks look at, beside a survey.
struct Symptoms {
  std::chrono::milliseconds now{0};  // On the wall clock.
  std::optional<Error> refusal;      // Why the store takes no writes.
  std::optional<std::uint64_t> free_bytes;
  FileHealth health;
  std::vector<Member> members;
  std::optional<std::chrono::milliseconds> expires;  // The node's certificate or token, on the wall clock.
};

// Returns one sentence, such as "2 of 5 replicas aren't in sync; edge-3 lacks 214 changes since 3.2 s".
// `reservation` says why equal versions aren't enough.
std::string summary_of(const Survey& survey, std::chrono::milliseconds now,
                       const std::string& reservation = {});
// These append what is wrong now.
void diagnose_store(const Symptoms& symptoms, std::vector<Finding>& findings);
void diagnose_damage(const FileHealth& health, std::vector<Finding>& findings);
void diagnose_peers(const Survey& survey, std::chrono::milliseconds now, std::vector<Finding>& findings);
void diagnose_setup(const Symptoms& symptoms, std::vector<Finding>& findings);
Finding explain(const Notice& notice);

// The newest notices of the replica. Any thread may call it.
class RecentNotices {
 public:
  static constexpr std::size_t count_max = 256;
  struct Dated {
    std::chrono::milliseconds time;  // On the wall clock.
    Notice notice;
  };

  void add(Dated notice) {
    const std::lock_guard lock(mutex_);
    notices_.push_front(std::move(notice));
    if (notices_.size() > count_max) notices_.pop_back();
  }
  // Returns them with the newest first.
  std::deque<Dated> all() const {
    const std::lock_guard lock(mutex_);
    return notices_;
  }

 private:
  mutable std::mutex mutex_;
  std::deque<Dated> notices_;
};

}  // namespace syncline::service
