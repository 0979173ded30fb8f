// Notices a call that doesn't return, and says what all threads were doing.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "tests/stress/tally.h"

namespace syncline::stress {

// The calls of one thread, which makes one at a time. Any thread may look at them.
class Activity {
 public:
  explicit Activity(std::string name) : name_(std::move(name)) {}

  void run(const std::function<void()>& call);

  const std::string& name() const { return name_; }
  std::int64_t calls_done() const { return calls_done_.value(); }
  // Returns how long the present call has taken so far, or zero between calls.
  std::chrono::milliseconds running_for() const;
  std::string description() const;

 private:
  std::string name_;
  Tally began_ms_;  // Zero between calls.
  Tally longest_ms_;
  Tally calls_done_;
};

// A count that should keep growing, such as the frames of a link. One thread updates it.
class Progress {
 public:
  explicit Progress(std::string name);

  void note(std::uint64_t count);
  std::string description() const;

 private:
  std::string name_;
  Tally count_;
  Tally changed_ms_;
  Tally noted_ms_;
};

// Never calls the library, so it works whatever hangs there.
class Watchdog {
 public:
  using OnStall = std::function<void(const std::string& report)>;

  // Prints the report and ends the process, because no test can join a thread that hangs.
  static void abort_with(const std::string& report);

  // Calls `on_stall` once, on its own thread, if a call takes longer than `limit`.
  explicit Watchdog(std::chrono::milliseconds limit, OnStall on_stall = abort_with);
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  // The results live as long as the watchdog.
  Activity& add_activity(std::string name);
  Progress& add_progress(std::string name);

  // Returns a line for each activity and each progress.
  std::string report() const;

 private:
  void watch();
  std::string lines() const;

  const std::chrono::milliseconds limit_;
  const OnStall on_stall_;

  mutable std::mutex mutex_;  // Guards the fields below.
  std::deque<Activity> activities_;
  std::deque<Progress> progress_;
  bool is_ending_ = false;
  std::condition_variable ending_;
  std::thread thread_;
};

}  // namespace syncline::stress
