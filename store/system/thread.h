// The threads that the library starts. Internal to the library.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline::os {

#ifdef __wasm__
inline constexpr bool has_threads = false;  // Lets the compiler leave out what only threads need.
#else
inline constexpr bool has_threads = true;
#endif

// A thread with a name and a stack of a known size. It takes none of the application's signals.
class SYNCLINE_EXPORT Thread {
 public:
  // Callbacks run on these stacks, so they are as large as a main thread's on Linux.
  static constexpr std::size_t stack_bytes = std::size_t{8} << 20;

  // Runs `work` on a new thread, and destroys it there. `name` is a literal of at most 15 characters that
  // starts with "sl-". Fails with `limit` if the system refuses, and with `unsupported` in WebAssembly.
  [[nodiscard]] static Result<Thread> start(const char* name, std::function<void()> work);
  // Returns true on every thread that start() made.
  static bool is_ours();

  Thread();
  Thread(Thread&& other) noexcept;
  // Calls join() first.
  Thread& operator=(Thread&& other) noexcept;
  // Calls join().
  ~Thread();

  // Returns true from start() until join() or detach().
  bool is_started() const { return handle_ != nullptr; }
  // Returns true on the thread itself, while is_started().
  bool is_current() const;
  // Waits for the thread's end. Returns at once on the thread itself, if the thread waits for the caller (see
  // ThreadWait), and in a forked child. Several threads may call it at a time.
  void wait() const;
  // Calls wait(), and then detach().
  void join();
  // Forgets the thread, which ends by itself.
  void detach();

 private:
  struct Handle;
  std::shared_ptr<Handle> handle_;
};

// Calls `function` while this thread blocks all signals but those of faults and profilers. Threads that other
// libraries start in `function` inherit that.
SYNCLINE_EXPORT void with_signals_blocked(const std::function<void()>& function);

}  // namespace syncline::os
