// Threads that each repeat one step, under a watchdog.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/stress/watchdog.h"
#include "tests/support/random.h"

namespace syncline::stress {

// The threads share no lock, because a lock would hide races from the thread sanitizer. Only one thread may
// call a Crew.
class Crew {
 public:
  using Step = std::function<void(Random&)>;

  // The seed fixes the choices of each thread, but not how the threads interleave.
  Crew(Watchdog& watchdog, std::uint64_t seed);
  // Calls stop().
  ~Crew();
  Crew(const Crew&) = delete;
  Crew& operator=(const Crew&) = delete;

  // Starts a thread with its own copy of `step`. Between two steps, it rests for a random time whose mean is
  // `rest`. The rests only choose the mix of the calls.
  void add(std::string name, std::chrono::microseconds rest, Step step);
  // Returns how many steps the slowest thread has finished.
  std::int64_t fewest_steps() const;
  // Waits until each thread has finished its present step.
  void stop();

 private:
  class Member;

  Watchdog& watchdog_;
  Random seeds_;
  std::vector<std::unique_ptr<Member>> members_;
};

}  // namespace syncline::stress
