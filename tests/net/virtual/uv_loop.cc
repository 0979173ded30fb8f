#include "tests/net/virtual/uv_loop.h"

#include <algorithm>

namespace syncline::virt {

void UvLoop::post(std::function<void()> callback) {
  posted_.push_back(std::move(callback));
  if (waiting_ != nullptr) Scheduler::get().wake(waiting_);
}

void UvLoop::run_round(bool may_wait) {
  if (posted_.empty() && may_wait) {
    waiting_ = Scheduler::get().self();
    Scheduler::get().park(timers_.empty() ? never : std::chrono::milliseconds(timers_.begin()->first.first));
    waiting_ = nullptr;
  }
  uv_update_time(loop_);
  run_timers();
  for (std::size_t left = posted_.size(); left > 0; --left) {
    const auto callback = std::move(posted_.front());
    posted_.pop_front();
    callback();
  }
}

// A timer that a callback starts waits for the next round.
void UvLoop::run_timers() {
  for (const std::uint64_t started = loop_->timer_counter; !timers_.empty();) {
    uv_timer_t* const timer = timers_.begin()->second;
    if (timer->timeout > loop_->time || timer->start_id >= started) return;
    uv_timer_stop(timer);
    if (timer->repeat > 0) uv_timer_start(timer, timer->timer_cb, timer->repeat, timer->repeat);
    timer->timer_cb(timer);
  }
}

}  // namespace syncline::virt

using syncline::virt::UvLoop;

// ---- loops and handles ----

int uv_loop_init(uv_loop_t* loop) {
  loop->internal_fields = new UvLoop(loop);
  loop->timer_counter = 0;
  uv_update_time(loop);
  return 0;
}

int uv_loop_close(uv_loop_t* loop) {
  if (UvLoop::of(loop).has_handles()) return UV_EBUSY;
  delete &UvLoop::of(loop);
  return 0;
}

void uv_update_time(uv_loop_t* loop) {
  loop->time = static_cast<std::uint64_t>(syncline::virt::Scheduler::get().now().count() / 1'000);
}

std::uint64_t uv_now(const uv_loop_t* loop) { return loop->time; }

int uv_run(uv_loop_t* loop, uv_run_mode mode) {
  UvLoop& own = UvLoop::of(loop);
  while (own.has_handles()) {
    own.run_round(mode != UV_RUN_NOWAIT);
    if (mode != UV_RUN_DEFAULT) break;
  }
  return own.has_handles() ? 1 : 0;
}

int uv_is_active(const uv_handle_t* handle) { return handle->flags == UvLoop::active ? 1 : 0; }
int uv_is_closing(const uv_handle_t* handle) { return handle->flags == UvLoop::closing ? 1 : 0; }

void uv_close(uv_handle_t* handle, uv_close_cb done) {
  if (handle->type == UV_TIMER) uv_timer_stop(reinterpret_cast<uv_timer_t*>(handle));
  if (handle->type == UV_TCP) syncline::virt::close_tcp(reinterpret_cast<uv_tcp_t*>(handle));
  handle->flags = UvLoop::closing;
  UvLoop::of(handle->loop).post([handle, done] {
    UvLoop::of(handle->loop).remove(handle);
    if (done != nullptr) done(handle);
  });
}

// ---- timers ----

int uv_timer_init(uv_loop_t* loop, uv_timer_t* timer) {
  UvLoop::of(loop).add(timer, UV_TIMER);
  return 0;
}

int uv_timer_stop(uv_timer_t* timer) {
  if (timer->flags != UvLoop::active) return 0;
  UvLoop::of(timer->loop).remove_timer(timer);
  timer->flags = 0;
  return 0;
}

int uv_timer_start(uv_timer_t* timer, uv_timer_cb fire, std::uint64_t wait, std::uint64_t repeat) {
  constexpr std::uint64_t wait_max = std::uint64_t{1} << 42;  // In microseconds, it still fits.
  if (timer->flags == UvLoop::closing) return UV_EINVAL;
  uv_timer_stop(timer);
  timer->flags = UvLoop::active;
  timer->timer_cb = fire;
  timer->repeat = repeat;
  timer->timeout = timer->loop->time + std::min(wait, wait_max);
  timer->start_id = timer->loop->timer_counter++;
  UvLoop::of(timer->loop).add_timer(timer);
  return 0;
}

std::uint64_t uv_timer_get_due_in(const uv_timer_t* timer) {
  return timer->timeout - std::min(timer->timeout, timer->loop->time);
}

// ---- calls from other threads ----

int uv_async_init(uv_loop_t* loop, uv_async_t* async, uv_async_cb ring) {
  UvLoop::of(loop).add(async, UV_ASYNC);
  async->async_cb = ring;
  async->flags = UvLoop::active;
  return 0;
}

int uv_async_send(uv_async_t* async) {
  if (async->flags == UvLoop::closing || std::exchange(async->pending, 1) != 0) return 0;
  UvLoop::of(async->loop).post([async] {
    async->pending = 0;
    if (async->flags != UvLoop::closing) async->async_cb(async);
  });
  return 0;
}
