// Makes one attempt to reach an address. Resolves the name, and races its addresses; see dial_order.h.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "net/names/address.h"
#include "net/tcp/dial_order.h"
#include "net/tcp/name_lookup.h"
#include "net/tcp/socket.h"

namespace syncline {

class Dial {
 public:
  using Outcome = tl::expected<Connected, LinkError>;
  // Gets the addresses of a name, which it may rearrange. Returns whether to connect. If not, it must destroy
  // the dial.
  using Resolved = std::function<bool(DialOrder&)>;
  struct Timeouts {
    std::chrono::milliseconds resolving;
    std::chrono::milliseconds connecting;  // For each address.
  };
  static constexpr std::size_t candidates_max = 64;  // So many addresses of a name are tried,
  static constexpr std::size_t attempts_max = 8;     // and so many at a time.

  // Calls `done` once, on the loop's thread, but never from the constructor or after destruction. If all
  // addresses fail, `done` gets the error of the last one. If `address` is an error, `done` gets that.
  Dial(uv_loop_t* loop, const Result<Address>& address, Timeouts timeouts, bool may_leave_machine,
       std::function<void(Outcome)> done, Resolved resolved = {});
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;

 private:
  using Milliseconds = std::chrono::milliseconds;
  struct Attempt {
    Handle<uv_tcp_t> handle;
    Milliseconds until;
  };

  void resolve(const Address& address);
  void handle_resolved(NameLookup::Found found);
  // Ends the attempts that are late, and begins the next if it is due. Fails if none is left.
  void advance();
  Result<void> connect(std::size_t candidate);
  void handle_connected(const uv_stream_t* handle, int status);
  void note_failure(std::size_t candidate, LinkError error);
  void handle_lookup_timeout();
  void finish(Outcome outcome);
  Milliseconds now() const { return Milliseconds(uv_now(loop_)); }

  uv_loop_t* loop_;
  const Timeouts timeouts_;
  const bool may_leave_machine_;
  std::function<void(Outcome)> done_;
  Resolved resolved_;
  Handle<uv_timer_t> timer_;
  std::unique_ptr<NameLookup> lookup_;  // Null unless it runs.
  std::vector<sockaddr_storage> candidates_;
  std::size_t preferred_ = 0;                // The candidates from here on are fallbacks.
  std::size_t next_ = 0;                     // The candidate to try next.
  Milliseconds next_at_{0};                  // It waits until then, unless no attempt runs.
  std::map<std::size_t, Attempt> attempts_;  // By candidate.
  LinkError error_;                          // Of the last candidate, once that has failed.
};

}  // namespace syncline
