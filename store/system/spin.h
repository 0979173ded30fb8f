// Waits for another processor without sleeping. Internal to store/.
#pragma once

#include <atomic>

namespace syncline::os {

// Returns true as soon as `is_met` does, and false after about as long as waking a thread takes. Asks ever
// less often, because each question takes a cache line away from the other processor.
template <class IsMet>
bool spin_until(IsMet is_met) {
  for (int pauses = 8; pauses <= 256; pauses *= 2) {
    for (int left = pauses; left > 0; --left) {
#if defined(__GNUC__) && (defined(__x86_64__) || defined(__i386__))
      __builtin_ia32_pause();
#elif defined(__GNUC__) && defined(__aarch64__)
      __asm__ volatile("isb");
#else
      std::atomic_signal_fence(std::memory_order_seq_cst);
#endif
    }
    if (is_met()) return true;
  }
  return false;
}

}  // namespace syncline::os
