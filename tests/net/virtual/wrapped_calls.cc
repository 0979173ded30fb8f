// Threads, waits, clocks and random numbers, on the Scheduler.
//
// The linker sends the calls of all static libraries here, because CMakeLists.txt passes it each name that
// follows the prefix of these functions. Shared libraries keep the real calls.
#include <pthread.h>

#include <cerrno>
#include <cstdint>
#include <ctime>
#include <mutex>

#include "tests/net/virtual/scheduler.h"

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker demands this name.
extern "C" int __real_pthread_mutex_unlock(pthread_mutex_t* mutex);

namespace syncline::virt {
namespace {

Micros micros_of(std::int64_t seconds, std::int64_t nanoseconds) {
  return std::chrono::seconds(seconds) + std::chrono::ceil<Micros>(std::chrono::nanoseconds(nanoseconds));
}

Micros from_wall_clock(std::int64_t seconds, std::int64_t nanoseconds) {
  return micros_of(seconds, nanoseconds) - Scheduler::get().wall() + Scheduler::get().now();
}

// NOLINTNEXTLINE(performance-no-int-to-ptr): the id of a thread is the address of its fiber.
Fiber* fiber_of(pthread_t id) { return reinterpret_cast<Fiber*>(id); }

void take_mutex(pthread_mutex_t* mutex) {
  Scheduler::get().step();
  while (::pthread_mutex_trylock(mutex) == EBUSY) Scheduler::get().wait_on(mutex, never);
}

void free_mutex(pthread_mutex_t* mutex) {
  __real_pthread_mutex_unlock(mutex);
  Scheduler::get().notify(mutex);
}

bool wait_unlocked(const void* condition, pthread_mutex_t* mutex, Micros until) {
  Scheduler::get().step();
  free_mutex(mutex);
  const bool was_woken = Scheduler::get().wait_on(condition, until);
  take_mutex(mutex);
  return was_woken;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the linker demands these names.
extern "C" {

// ---- threads ----

int __wrap_pthread_create(pthread_t* id, const pthread_attr_t* /*attributes*/, void* (*run)(void*),
                          void* given) {
  *id = reinterpret_cast<pthread_t>(Scheduler::get().start([run, given] { run(given); }));
  return 0;
}

int __wrap_pthread_detach(pthread_t id) {
  Scheduler::get().detach(fiber_of(id));
  return 0;
}

int __wrap_pthread_join(pthread_t id, void** /*result*/) {
  Scheduler::get().join(fiber_of(id));
  return 0;
}

pthread_t __wrap_pthread_self() { return reinterpret_cast<pthread_t>(Scheduler::get().self()); }

int __wrap_pthread_setname_np(pthread_t /*id*/, const char* /*name*/) { return 0; }

int __wrap___cxa_thread_atexit(void (*destroy)(void*), void* object, void* /*library*/) {
  Scheduler::get().at_end([destroy, object] { destroy(object); });
  return 0;
}

// ---- waits ----

int __wrap_pthread_mutex_lock(pthread_mutex_t* mutex) {
  take_mutex(mutex);
  return 0;
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t* mutex) {
  free_mutex(mutex);
  Scheduler::get().step();
  return 0;
}

int __wrap_pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t /*monotonic*/,
                                  const timespec* until) {
  return wait_unlocked(condition, mutex, micros_of(until->tv_sec, until->tv_nsec)) ? 0 : ETIMEDOUT;
}

// A standard library that was built for an old C library waits by the wall clock instead.
int __wrap_pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* until) {
  return wait_unlocked(condition, mutex, from_wall_clock(until->tv_sec, until->tv_nsec)) ? 0 : ETIMEDOUT;
}

int __wrap_nanosleep(const timespec* length, timespec* /*left*/) {
  Scheduler::get().pass_time(micros_of(length->tv_sec, length->tv_nsec));
  return 0;
}

// std::condition_variable. If notify_one() woke all waiters, no lost wake-up would show.
void __wrap__ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE(void* condition,
                                                                      std::unique_lock<std::mutex>& lock) {
  wait_unlocked(condition, lock.mutex()->native_handle(), never);
}
void __wrap__ZNSt18condition_variable10notify_oneEv(void* condition) {
  Scheduler::get().notify_one(condition);
}
void __wrap__ZNSt18condition_variable10notify_allEv(void* condition) { Scheduler::get().notify(condition); }

// std::future.
bool __wrap__ZNSt28__atomic_futex_unsigned_base26_M_futex_wait_until_steadyEPjjbNSt6chrono8durationIlSt5ratioILl1ELl1EEEENS2_IlS3_ILl1ELl1000000000EEEE(
    void* /*futex*/, const unsigned* word, unsigned value, bool is_timed, long seconds, long nanoseconds) {
  return *word != value || Scheduler::get().wait_on(word, is_timed ? micros_of(seconds, nanoseconds) : never);
}
bool __wrap__ZNSt28__atomic_futex_unsigned_base19_M_futex_wait_untilEPjjbNSt6chrono8durationIlSt5ratioILl1ELl1EEEENS2_IlS3_ILl1ELl1000000000EEEE(
    void* /*futex*/, const unsigned* word, unsigned value, bool is_timed, long seconds, long nanoseconds) {
  return *word != value ||
         Scheduler::get().wait_on(word, is_timed ? from_wall_clock(seconds, nanoseconds) : never);
}
void __wrap__ZNSt28__atomic_futex_unsigned_base19_M_futex_notify_allEPj(unsigned* word) {
  Scheduler::get().notify(word);
}

// ---- clocks ----

int __wrap_clock_gettime(clockid_t clock, timespec* time) {
  const Micros now = clock == CLOCK_REALTIME ? Scheduler::get().wall() : Scheduler::get().now();
  *time = {now.count() / 1'000'000, now.count() % 1'000'000 * 1'000};
  return 0;
}

// std::chrono::steady_clock and system_clock.
std::int64_t __wrap__ZNSt6chrono3_V212steady_clock3nowEv() {
  return Scheduler::get().read_clock().count() * 1'000;
}
std::int64_t __wrap__ZNSt6chrono3_V212system_clock3nowEv() { return Scheduler::get().wall().count() * 1'000; }

// Replaces the function for shared libraries, too, because OpenSSL checks certificates by it.
[[gnu::visibility("default")]] time_t time(time_t* copy) noexcept {
  const time_t seconds = Scheduler::get().wall() / std::chrono::seconds(1);
  if (copy != nullptr) *copy = seconds;
  return seconds;
}

// ---- random numbers ----

int __wrap_getentropy(void* bytes, std::size_t size) {
  Scheduler::get().fill(bytes, size);
  return 0;
}

int __wrap_RAND_bytes(unsigned char* bytes, int size) {
  Scheduler::get().fill(bytes, static_cast<std::size_t>(size));
  return 1;
}
}
// NOLINTEND(bugprone-reserved-identifier)

}  // namespace syncline::virt
