// Virtual time, and threads as fibers on one real thread.
//
// A fiber runs until it waits. Time advances only when all fibers wait, and then jumps to the next event. One
// seed decides each switch and each random byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "tests/net/virtual/machine.h"
#include "tests/support/random.h"

namespace syncline::virt {

class Fiber;

class Scheduler {
 public:
  // The true time of day when the monotonic clock shows 0. It is later than the time of any real file.
  static constexpr std::chrono::seconds epoch{4'000'000'000};

  // Returns the only scheduler, on which the wrapped calls of the system run.
  static Scheduler& get();
  // Forgets all events and all fibers but the caller, and sets the time back.
  void reset(std::uint64_t seed);

  // ---- time and chance ----
  Micros now() const { return now_; }
  // Returns the time of day on the caller's machine.
  Micros wall() const { return epoch + now_ + process().machine().clock_lead(); }
  std::size_t draw(std::size_t below) { return choices_.below(below); }
  void fill(void* bytes, std::size_t size);
  // Runs `event` later, outside of any process. It must not wait.
  void after(Micros wait, std::function<void()> event);
  // Adds the time and the bytes to trace(), which is equal for equal runs.
  void note(std::string_view bytes);
  std::uint64_t trace() const { return trace_; }

  // ---- fibers ----
  // Starts a fiber in the caller's process. Pass the result to join() or detach().
  Fiber* start(std::function<void()> work);
  void join(Fiber* fiber);
  void detach(Fiber* fiber);
  Fiber* self() const { return current_; }
  // Runs `destroy` when the calling fiber ends.
  void at_end(std::function<void()> destroy);
  // Lets the calling fiber go on even if its process is killed.
  void outlive_process();

  // Waits for wake(). Returns false if the time `until` came first.
  bool park(Micros until);
  void wake(Fiber* fiber);
  void pass_time(Micros length);
  // Like park() and wake(), for all fibers that wait for one address.
  bool wait_on(const void* address, Micros until);
  void notify(const void* address);

  // ---- processes ----
  // Returns the process for which the caller acts. New fibers and sockets belong to it.
  Process& process() const;
  // Lets the caller act for another process, and returns the one before. A freeze or a kill of that process
  // doesn't stop the caller.
  Process& act_for(Process& process);
  void freeze(Process& process);
  void thaw(Process& process);
  // The fibers of the process never run again, so none of its objects is destroyed.
  void kill(Process& process);

 private:
  using Events = std::multimap<Micros, std::function<void()>>;

  Scheduler();
  static void run_fiber();
  Fiber* choose_next();
  void run_another();
  void release(Fiber* fiber);

  Machine outer_machine_{0};
  Process outer_process_{outer_machine_};
  Micros now_{0};
  Random choices_{0};
  Random entropy_{0};
  std::uint64_t trace_ = 0;
  Events events_;
  std::map<Fiber*, Events::iterator> timeouts_;
  Fiber* current_;
  std::vector<Fiber*> runnable_;
  std::vector<Fiber*> held_;   // Woken while their process was frozen.
  std::vector<Fiber*> spare_;  // Have ended, and lend their stacks to new fibers.
  std::multimap<const void*, Fiber*> waiters_;
};

}  // namespace syncline::virt
