// Owns libuv's handles.
#pragma once

#include <uv.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "store/core/dependents/network_event.h"

namespace syncline {

template <class H>
bool is_active(const H* handle) {
  return uv_is_active(reinterpret_cast<const uv_handle_t*>(handle)) != 0;
}

// Returns whether the handle is closing or closed. For one that is still owned, the application has done
// that, as with uv_walk() at the end of its loop. Don't touch that loop any more, because it may be gone.
template <class H>
bool is_closing(const H* handle) {
  return uv_is_closing(reinterpret_cast<const uv_handle_t*>(handle)) != 0;
}

// Keeps the memory of such a handle for good, because libuv tells only the application when it is done.
inline void abandon_handle(void* handle) {
  struct Abandoned {
    void* handle;
    Abandoned* next;
  };
  static std::atomic<Abandoned*> all = nullptr;
  auto* const one = new Abandoned{handle, nullptr};
  one->next = all.exchange(one);
}

// Closes a handle. Sets `data` to null, so that callbacks that still come can ignore it. The loop must run
// on, because it frees the handle later.
struct CloseHandle {
  template <class H>
  void operator()(H* handle) const noexcept {
    handle->data = nullptr;
    if (is_closing(handle)) return abandon_handle(handle);
    uv_close(reinterpret_cast<uv_handle_t*>(handle),
             [](uv_handle_t* closed) { delete reinterpret_cast<H*>(closed); });
  }
};

template <class H>
using Handle = std::unique_ptr<H, CloseHandle>;

// These two make no system call, so they can't fail.
inline Handle<uv_timer_t> make_timer(uv_loop_t* loop, void* data) {
  Handle<uv_timer_t> timer(new uv_timer_t);
  uv_timer_init(loop, timer.get());
  timer->data = data;
  return timer;
}

template <class T>
T* object_in(const uv_timer_t* timer, void (T::*)()) {
  return static_cast<T*>(timer->data);
}

// Calls `function` after `wait`, and then again after each `repeat`, unless that is zero. `function` is a
// member function of the object that make_timer() got.
template <auto function>
void start_timer(const Handle<uv_timer_t>& timer, std::chrono::milliseconds wait,
                 std::chrono::milliseconds repeat = {}) {
  uv_timer_start(
      timer.get(),
      [](uv_timer_t* fired) noexcept {
        const NetworkEvent event;
        (object_in(fired, function)->*function)();
      },
      static_cast<std::uint64_t>(wait.count()), static_cast<std::uint64_t>(repeat.count()));
}

inline Handle<uv_tcp_t> make_tcp(uv_loop_t* loop) {
  Handle<uv_tcp_t> tcp(new uv_tcp_t);
  uv_tcp_init(loop, tcp.get());
  tcp->data = nullptr;
  return tcp;
}

template <class H>
uv_stream_t* as_stream(H* handle) {
  return reinterpret_cast<uv_stream_t*>(handle);
}

// Runs a loop until it has freed all closed handles, and closes it.
inline void close_loop(uv_loop_t* loop) {
  uv_run(loop, UV_RUN_DEFAULT);
  const int status = uv_loop_close(loop);
  SYNCLINE_ASSERT(status == 0);
}

// Returns an error with `what`, the operation that failed, and libuv's reason.
inline Error uv_failure(int status, std::string_view what) {
  return Error{Errc::network, std::string(what) + ": " + uv_strerror(status)};
}

}  // namespace syncline
