#include "net/tcp/dial.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "net/system/system.h"

namespace syncline {
namespace {

// Returns whether the socket is connected to itself. When we dial a free port of this machine, the kernel may
// pick that port as our own. TCP then connects the socket to itself ("simultaneous open").
bool met_itself(const uv_tcp_t* handle) {
  sockaddr_storage here{};
  sockaddr_storage there{};
  int here_size = sizeof here;
  int there_size = sizeof there;
  return uv_tcp_getsockname(handle, reinterpret_cast<sockaddr*>(&here), &here_size) == 0 &&
         uv_tcp_getpeername(handle, reinterpret_cast<sockaddr*>(&there), &there_size) == 0 &&
         to_string(here) == to_string(there);
}

// The kernel gives a connection to one of its own addresses that address as its source.
bool leads_to_this_machine(const uv_tcp_t* handle, const sockaddr_storage& remote) {
  sockaddr_storage here{};
  int size = sizeof here;
  return is_loopback(remote) ||
         (uv_tcp_getsockname(handle, reinterpret_cast<sockaddr*>(&here), &size) == 0 && host_of(here) == host_of(remote));
}

}  // namespace

Dial::Dial(uv_loop_t* loop, const Result<Address>& address, Timeouts timeouts, bool may_leave_machine,
           std::function<void(Outcome)> done, Resolved resolved)
    : loop_(loop),
      timeouts_(timeouts),
      may_leave_machine_(may_leave_machine),
      done_(std::move(done)),
      resolved_(std::move(resolved)),
      timer_(make_timer(loop, this)),
      error_{Errc::network, "the name has no address"} {
  // Waits for the loop's next round, because a failure must not call `done` from the constructor.
  start_timer<&Dial::advance>(timer_, Milliseconds(0));
  if (!address) {
    error_ = address.error();
  } else if (const auto number = numeric(*address)) {
    candidates_.push_back(*number);
  } else {
    resolve(*address);
  }
}

void Dial::resolve(const Address& address) {
  auto started = NameLookup::start(loop_, address,
                                   [this](NameLookup::Found found) { handle_resolved(std::move(found)); });
  if (started) {
    lookup_ = std::move(*started);
    start_timer<&Dial::handle_lookup_timeout>(timer_, timeouts_.resolving);
  } else {
    error_ = {std::move(started.error()), LinkFault::unresolved};
  }
}

void Dial::handle_lookup_timeout() {
  finish(tl::unexpected(LinkError(
      Errc::timeout, fmt::format("the name wasn't resolved within {} ms", timeouts_.resolving.count()),
      LinkFault::unresolved)));
}

void Dial::handle_resolved(NameLookup::Found found) {
  lookup_.reset();
  if (!found) return finish(tl::unexpected(std::move(found.error())));
  DialOrder order{.preferred = std::move(*found)};
  if (const Resolved resolved = std::move(resolved_);
      resolved && !order.preferred.empty() && !resolved(order))
    return;
  alternate_families(order.preferred);
  alternate_families(order.fallbacks);
  candidates_ = std::move(order.preferred);
  preferred_ = candidates_.size();
  candidates_.insert(candidates_.end(), order.fallbacks.begin(), order.fallbacks.end());
  candidates_.resize(std::min(candidates_.size(), candidates_max));
  advance();
}

void Dial::advance() {
  while (!attempts_.empty() && attempts_.begin()->second.until <= now()) {
    note_failure(attempts_.begin()->first,
                 {Errc::timeout, fmt::format("no connection within {} ms", timeouts_.connecting.count())});
  }
  const auto has_next = [this] { return next_ < candidates_.size() && attempts_.size() < attempts_max; };
  while (has_next() && (attempts_.empty() || next_at_ <= now())) {
    const std::size_t candidate = next_++;
    next_at_ = now() + (next_ < preferred_ ? attempt_delay : fallback_delay);
    if (auto begun = connect(candidate); !begun) {
      const bool needs_keys = begun.error().code == Errc::invalid_argument;  // To leave this machine.
      note_failure(candidate,
                   {std::move(begun.error()), needs_keys ? LinkFault::needs_keys : LinkFault::other});
    }
  }
  if (attempts_.empty()) return finish(tl::unexpected(error_));
  const Milliseconds until = attempts_.begin()->second.until;
  start_timer<&Dial::advance>(timer_, (has_next() ? std::min(until, next_at_) : until) - now());
}

Result<void> Dial::connect(std::size_t candidate) {
  const sockaddr_storage& remote = candidates_[candidate];
  if (auto allowed = check_other_machine(remote, may_leave_machine_); !allowed) return allowed;
  Handle<uv_tcp_t> handle = make_tcp(loop_);
  handle->data = this;
  auto request = std::make_unique<uv_connect_t>();
  const int status =
      uv_tcp_connect(request.get(), handle.get(), reinterpret_cast<const sockaddr*>(&remote),
                     [](uv_connect_t* done, int result) noexcept {
                       const NetworkEvent event;
                       const std::unique_ptr<uv_connect_t> mine(done);
                       // Null if the handle was closed meanwhile.
                       if (done->handle->data != nullptr && !is_closing(done->handle))
                         static_cast<Dial*>(done->handle->data)->handle_connected(done->handle, result);
                     });
  if (status != 0) return tl::unexpected(uv_failure(status, "connecting"));
  static_cast<void>(request.release());
  attempts_.emplace(candidate, Attempt{std::move(handle), now() + timeouts_.connecting});
  return {};
}

void Dial::handle_connected(const uv_stream_t* handle, int status) {
  const auto attempt = std::ranges::find_if(
      attempts_, [handle](const auto& one) { return as_stream(one.second.handle.get()) == handle; });
  if (status == 0 && met_itself(attempt->second.handle.get())) status = UV_ECONNREFUSED;
  if (status != 0) {
    note_failure(attempt->first, {uv_failure(status, "connecting"),
                                  status == UV_ECONNREFUSED ? LinkFault::nobody_listens : LinkFault::other});
    return advance();
  }
  attempt->second.handle->data = nullptr;
  const sockaddr_storage& remote = candidates_[attempt->first];
  const bool is_local = leads_to_this_machine(attempt->second.handle.get(), remote);
  finish(Connected{std::move(attempt->second.handle), remote, is_local});
}

void Dial::note_failure(std::size_t candidate, LinkError error) {
  attempts_.erase(candidate);
  if (candidate + 1 == candidates_.size()) error_ = std::move(error);
  if (next_ < preferred_) next_at_ = now();
}

void Dial::finish(Outcome outcome) {
  uv_timer_stop(timer_.get());
  lookup_.reset();
  attempts_.clear();
  const auto done = std::move(done_);  // Calling it may destroy this object.
  done(std::move(outcome));
}

}  // namespace syncline
