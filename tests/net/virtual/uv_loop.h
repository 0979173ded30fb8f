// What a virtual loop of libuv keeps. The files uv_*.cc define the functions of libuv that use a loop, a
// socket or the name server. A program that links them takes only the others from the real library.
#pragma once

#include <uv.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "tests/net/virtual/scheduler.h"

namespace syncline::virt {

class UvLoop {
 public:
  // The values of uv_handle_t::flags.
  static constexpr unsigned closing = 1;
  static constexpr unsigned active = 2;

  explicit UvLoop(uv_loop_t* loop) : loop_(loop) {}
  static UvLoop& of(const uv_loop_t* loop) { return *static_cast<UvLoop*>(loop->internal_fields); }

  template <class Handle>
  void add(Handle* handle, uv_handle_type type) {
    void* const data = handle->data;
    *handle = {};
    handle->data = data;
    handle->loop = loop_;
    handle->type = type;
    handles_.push_back(reinterpret_cast<uv_handle_t*>(handle));
  }
  void remove(uv_handle_t* handle) { std::erase(handles_, handle); }
  bool has_handles() const { return !handles_.empty(); }

  void add_timer(uv_timer_t* timer) { timers_[{timer->timeout, timer->start_id}] = timer; }
  void remove_timer(const uv_timer_t* timer) { timers_.erase({timer->timeout, timer->start_id}); }
  // Runs `callback` in the loop's next round.
  void post(std::function<void()> callback);
  void run_round(bool may_wait);

 private:
  void run_timers();

  uv_loop_t* loop_;
  std::vector<uv_handle_t*> handles_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, uv_timer_t*> timers_;  // By when they are due.
  std::deque<std::function<void()>> posted_;
  Fiber* waiting_ = nullptr;
};

// Closes the socket of a handle, and cancels its requests.
void close_tcp(uv_tcp_t* tcp);

}  // namespace syncline::virt
