// The stack, the registers and the thread_local variables of one virtual thread.
#pragma once

#include <ucontext.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/net/virtual/machine.h"

namespace syncline::virt {

class Fiber {
 public:
  // runnable <-> parked, and runnable -> ended. A fiber that has ended may begin again.
  enum class State { runnable, parked, ended };

  // Stands for the real thread until begin() is called.
  explicit Fiber(Process& process) : owner_(&process), acts_for_(&process) {}

 private:
  friend class Scheduler;

  // Prepares a run of `entry`, with fresh thread_local variables.
  void begin(Process& process, void (*entry)());
  // Goes on in `next`, and returns when another fiber switches back.
  void switch_to(Fiber& next);

  ucontext_t context_{};
  void* stack_ = nullptr;
  std::string locals_;

  State state_ = State::runnable;
  Process* owner_;
  Process* acts_for_;
  std::function<void()> work_;
  std::vector<std::function<void()>> destructors_;
  bool is_late_ = false;  // Its last wait has timed out.
  bool is_detached_ = false;
  std::int64_t priority_ = 0;  // Counts only while the scheduler preempts.
};

}  // namespace syncline::virt
