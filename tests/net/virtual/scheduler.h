// Virtual time, and threads as fibers on one real thread.
//
// A fiber runs until it waits. Time advances only when all fibers wait, and then jumps to the next event. One
// seed decides each switch and each random byte.
//
// With begin_preempting(), fibers are also interrupted while they work. The runnable fiber with the highest
// priority runs, and the seed lowers priorities now and then (Burckhardt et al., "A Randomized Scheduler with
// Probabilistic Guarantees of Finding Bugs", 2010).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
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
  // Like notify(), but wakes only one fiber, which the seed chooses.
  void notify_one(const void* address);

  // ---- preemption ----
  struct Preemption {
    std::size_t steps_between_switches = 1;  // On average.
    Micros work_max{1};                      // How long the work between two readings of the clock may take.
    // Is called if all fibers wait for ever, or take more than `steps_max` steps. It must not return.
    void (*give_up)(std::string_view why) = nullptr;
    std::uint64_t steps_max = 0;
  };
  // Lasts until reset().
  void begin_preempting(const Preemption& how) { preemption_ = how; }
  // Marks a place at which a real thread could lose its processor. The wrapped calls of mutexes, condition
  // variables and the steady clock are such steps.
  void step();
  // Like now(), but while the scheduler preempts, work takes time, too.
  Micros read_clock();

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
  void run_first_event();
  Fiber* choose_next();
  void run_another();
  void release(Fiber* fiber);

  Machine outer_machine_{0};
  Process outer_process_{outer_machine_};
  Micros now_{0};
  Random choices_{0};
  Random entropy_{0};
  std::uint64_t trace_ = 0;
  std::optional<Preemption> preemption_;
  std::uint64_t steps_ = 0;
  bool is_switching_ = false;  // The scheduler's own code runs, which takes no steps.
  Events events_;
  std::map<Fiber*, Events::iterator> timeouts_;
  Fiber* current_;
  std::vector<Fiber*> runnable_;
  std::vector<Fiber*> held_;   // Woken while their process was frozen.
  std::vector<Fiber*> spare_;  // Have ended, and lend their stacks to new fibers.
  std::multimap<const void*, Fiber*> waiters_;
};

}  // namespace syncline::virt
