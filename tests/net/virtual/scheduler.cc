#include "tests/net/virtual/scheduler.h"

#include <sys/single_threaded.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include "tests/net/virtual/fiber.h"

namespace syncline::virt {

Scheduler::Scheduler() : current_(new Fiber(outer_process_)) {
  __libc_single_threaded = 0;  // Otherwise, locks and shared pointers take shortcuts.
}

Scheduler& Scheduler::get() {
  static auto* const only = new Scheduler();  // Static objects may still lock a mutex after main().
  return *only;
}

void Scheduler::reset(std::uint64_t seed) {
  now_ = std::chrono::seconds(1'000);
  choices_ = Random(seed);
  entropy_ = Random(~seed);
  trace_ = steps_ = 0;
  preemption_.reset();
  current_->priority_ = 0;
  outer_machine_.set_clock_lead(Micros(0));
  events_.clear();
  timeouts_.clear();
  runnable_.clear();
  held_.clear();
  waiters_.clear();
}

// ---- time and chance ----

void Scheduler::fill(void* bytes, std::size_t size) {
  std::generate_n(static_cast<char*>(bytes), size, [this] { return static_cast<char>(entropy_.next()); });
}

void Scheduler::after(Micros wait, std::function<void()> event) {
  events_.emplace(now_ + wait, std::move(event));
}

void Scheduler::note(std::string_view bytes) {
  constexpr std::uint64_t prime = 0x100'0000'01b3;
  trace_ = (trace_ ^ static_cast<std::uint64_t>(now_.count())) * prime;
  for (const char byte : bytes) trace_ = (trace_ ^ static_cast<unsigned char>(byte)) * prime;
}

// ---- fibers ----

Fiber* Scheduler::start(std::function<void()> work) {
  if (spare_.empty()) spare_.push_back(new Fiber(process()));
  Fiber* const fiber = spare_.back();
  spare_.pop_back();
  fiber->begin(process(), run_fiber);
  fiber->work_ = std::move(work);
  fiber->priority_ = preemption_ ? static_cast<std::int64_t>(1 + draw(1 << 20)) : 0;
  runnable_.push_back(fiber);
  return fiber;
}

void Scheduler::run_fiber() {
  Scheduler& all = get();
  Fiber* const fiber = all.current_;
  all.is_switching_ = false;
  std::exchange(fiber->work_, nullptr)();
  while (!fiber->destructors_.empty()) {
    const auto destroy = std::move(fiber->destructors_.back());
    fiber->destructors_.pop_back();
    destroy();
  }
  fiber->state_ = Fiber::State::ended;
  all.notify(fiber);
  all.release(fiber);
  all.run_another();
}

// Only fibers start fibers, so the stack isn't used again before the next switch.
void Scheduler::release(Fiber* fiber) {
  if (fiber->is_detached_ && fiber->state_ == Fiber::State::ended) spare_.push_back(fiber);
}

void Scheduler::join(Fiber* fiber) {
  while (fiber->state_ != Fiber::State::ended) wait_on(fiber, never);
  detach(fiber);
}

void Scheduler::detach(Fiber* fiber) {
  fiber->is_detached_ = true;
  release(fiber);
}

void Scheduler::at_end(std::function<void()> destroy) {
  current_->destructors_.push_back(std::move(destroy));
}

void Scheduler::outlive_process() { current_->owner_ = &outer_process_; }

void Scheduler::run_first_event() {
  const auto event = events_.extract(events_.begin());
  now_ = std::max(now_, event.key());
  event.mapped()();
}

Fiber* Scheduler::choose_next() {
  for (;;) {
    while (runnable_.empty()) {
      if (events_.empty()) {
        if (preemption_) preemption_->give_up("all threads wait for ever");
        std::fputs("deadlock: all threads wait for ever\n", stderr);
        std::abort();
      }
      run_first_event();
    }
    if (preemption_) {
      std::swap(*std::ranges::max_element(runnable_, {}, &Fiber::priority_), runnable_.back());
    } else if (runnable_.size() > 1) {
      std::swap(runnable_[draw(runnable_.size())], runnable_.back());
    }
    Fiber* const next = runnable_.back();
    runnable_.pop_back();
    if (next->owner_->state() == Process::State::running) return next;
    if (next->owner_->state() == Process::State::frozen) held_.push_back(next);
  }
}

void Scheduler::run_another() {
  is_switching_ = true;
  Fiber* const next = choose_next();
  if (next != current_) {
    if (preemption_) note(std::to_string(steps_));
    std::exchange(current_, next)->switch_to(*next);
  }
  is_switching_ = false;
}

bool Scheduler::park(Micros until) {
  Fiber* const fiber = current_;
  fiber->state_ = Fiber::State::parked;
  fiber->is_late_ = false;
  if (until != never) {
    // Each wait takes some time, so that a loop of waits can't stop the clock.
    timeouts_[fiber] = events_.emplace(std::max(until, now_ + Micros(1)), [this, fiber] {
      timeouts_.erase(fiber);
      fiber->is_late_ = true;
      wake(fiber);
    });
  }
  run_another();
  return !fiber->is_late_;
}

void Scheduler::wake(Fiber* fiber) {
  if (fiber->state_ != Fiber::State::parked) return;
  fiber->state_ = Fiber::State::runnable;
  if (const auto timeout = timeouts_.extract(fiber)) events_.erase(timeout.mapped());
  runnable_.push_back(fiber);
}

void Scheduler::pass_time(Micros length) {
  const Micros until = now_ + length;
  while (park(until)) continue;
}

bool Scheduler::wait_on(const void* address, Micros until) {
  const auto place = waiters_.emplace(address, current_);
  const bool was_woken = park(until);
  waiters_.erase(place);
  return was_woken;
}

void Scheduler::notify(const void* address) {
  for (auto [each, end] = waiters_.equal_range(address); each != end; ++each) wake(each->second);
}

void Scheduler::notify_one(const void* address) {
  std::vector<Fiber*> asleep;
  for (auto [each, end] = waiters_.equal_range(address); each != end; ++each)
    if (each->second->state_ == Fiber::State::parked) asleep.push_back(each->second);
  if (!asleep.empty()) wake(asleep[asleep.size() > 1 ? draw(asleep.size()) : 0]);
}

// ---- preemption ----

void Scheduler::step() {
  if (!preemption_ || is_switching_) return;
  is_switching_ = true;
  if (++steps_ > preemption_->steps_max) preemption_->give_up("threads work without end");
  if (draw(preemption_->steps_between_switches) == 0)
    current_->priority_ = -static_cast<std::int64_t>(steps_);
  while (!events_.empty() && events_.begin()->first <= now_) run_first_event();
  runnable_.push_back(current_);
  run_another();
}

Micros Scheduler::read_clock() {
  if (!preemption_ || is_switching_) return now_;
  now_ += Micros(draw(2) == 0 ? 1 : 1 + draw(static_cast<std::size_t>(preemption_->work_max.count())));
  const Micros read = now_;
  step();  // So the caller may go on with a time that is long past.
  return read;
}

// ---- processes ----

Process& Scheduler::process() const { return *current_->acts_for_; }

Process& Scheduler::act_for(Process& process) { return *std::exchange(current_->acts_for_, &process); }

void Scheduler::freeze(Process& process) {
  if (process.state_ == Process::State::running) process.state_ = Process::State::frozen;
}

void Scheduler::thaw(Process& process) {
  if (process.state_ != Process::State::frozen) return;
  process.state_ = Process::State::running;
  for (Fiber* const fiber : std::exchange(held_, {})) runnable_.push_back(fiber);
}

void Scheduler::kill(Process& process) { process.state_ = Process::State::killed; }

}  // namespace syncline::virt
