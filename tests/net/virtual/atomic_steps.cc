// Makes each atomic operation a step of the Scheduler.
//
// Compile the code under test with -fsanitize=thread, and link this file instead of the sanitizer's library.
// All fibers share one real thread, so plain operations do.
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "tests/net/virtual/scheduler.h"

namespace {

template <class T>
T& after_step(T* place) {
  syncline::virt::Scheduler::get().step();
  return *place;
}

template <class T>
T swap_if_equal(T* place, T expected, T value) {
  return after_step(place) == expected ? std::exchange(*place, value) : *place;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier, bugprone-macro-parentheses): the compiler demands these names.
#define SYNCLINE_UPDATE(bits, T, name, result)             \
  T __tsan_atomic##bits##_##name(T* place, T value, int) { \
    const T old = after_step(place);                       \
    *place = static_cast<T>(result);                       \
    return old;                                            \
  }
#define SYNCLINE_SWAP(bits, T, name)                                           \
  int __tsan_atomic##bits##_##name(T* place, T* expected, T value, int, int) { \
    const T old = swap_if_equal(place, *expected, value);                      \
    return old == std::exchange(*expected, old);                               \
  }
#define SYNCLINE_ATOMICS(bits, T)                                                         \
  T __tsan_atomic##bits##_load(const T* place, int) { return after_step(place); }         \
  void __tsan_atomic##bits##_store(T* place, T value, int) { after_step(place) = value; } \
  T __tsan_atomic##bits##_compare_exchange_val(T* place, T expected, T value, int, int) { \
    return swap_if_equal(place, expected, value);                                         \
  }                                                                                       \
  SYNCLINE_SWAP(bits, T, compare_exchange_strong)                                         \
  SYNCLINE_SWAP(bits, T, compare_exchange_weak)                                           \
  SYNCLINE_UPDATE(bits, T, exchange, value)                                               \
  SYNCLINE_UPDATE(bits, T, fetch_add, old + value)                                        \
  SYNCLINE_UPDATE(bits, T, fetch_sub, old - value)                                        \
  SYNCLINE_UPDATE(bits, T, fetch_or, old | value)                                         \
  SYNCLINE_UPDATE(bits, T, fetch_and, old& value)
#define SYNCLINE_IGNORE(name) \
  void __tsan_##name() {}
#define SYNCLINE_IGNORE_ACCESSES(size) \
  SYNCLINE_IGNORE(read##size)          \
  SYNCLINE_IGNORE(write##size)         \
  SYNCLINE_IGNORE(unaligned_read##size) SYNCLINE_IGNORE(unaligned_write##size)

extern "C" {
SYNCLINE_ATOMICS(8, std::uint8_t)
SYNCLINE_ATOMICS(32, std::uint32_t)
SYNCLINE_ATOMICS(64, std::uint64_t)

SYNCLINE_IGNORE_ACCESSES(1)
SYNCLINE_IGNORE_ACCESSES(2)
SYNCLINE_IGNORE_ACCESSES(4)
SYNCLINE_IGNORE_ACCESSES(8)
SYNCLINE_IGNORE_ACCESSES(16)
SYNCLINE_IGNORE_ACCESSES(_range)
SYNCLINE_IGNORE(init)
SYNCLINE_IGNORE(func_entry)
SYNCLINE_IGNORE(func_exit)
SYNCLINE_IGNORE(vptr_read)
SYNCLINE_IGNORE(vptr_update)
SYNCLINE_IGNORE(atomic_thread_fence)
SYNCLINE_IGNORE(atomic_signal_fence)
SYNCLINE_IGNORE(ignore_thread_begin)
SYNCLINE_IGNORE(ignore_thread_end)

// Newer versions of clang call these three.
void* __tsan_memcpy(void* to, const void* from, std::size_t size) { return std::memcpy(to, from, size); }
void* __tsan_memmove(void* to, const void* from, std::size_t size) { return std::memmove(to, from, size); }
void* __tsan_memset(void* to, int byte, std::size_t size) { return std::memset(to, byte, size); }
}
// NOLINTEND(bugprone-reserved-identifier, bugprone-macro-parentheses)
