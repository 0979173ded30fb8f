// Accepts connections on one address of this machine.
//
// Use this class on the loop's thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/names/address.h"
#include "net/system/parent_socket.h"
#include "net/tcp/socket.h"

namespace syncline {

class Listener {
 public:
  // Starts to listen on `address`, such as "127.0.0.1:0". With port 0, the system chooses one. Fails with
  // `network`, for example if another program uses the port.
  static Result<std::unique_ptr<Listener>> open(uv_loop_t* loop, const std::string& address);

  // Calls `accept` for each connection. Call this once, before the loop runs. Earlier connections wait.
  void start(std::function<void(Connected)> accept) { accept_ = std::move(accept); }
  // Closes each connection for whose descriptor `takes` returns false. Has no effect on Windows.
  void screen(std::function<bool(int socket)> takes) { takes_ = std::move(takes); }
  void stop() {
    not_for_children_.reset();
    handle_.reset();
  }

  // Returns the address on which it listens, or listened, with the port that the system chose.
  const Address& address() const { return address_; }

 private:
  explicit Listener(uv_loop_t* loop) : handle_(make_tcp(loop)) { handle_->data = this; }
  int listen(const Address& wanted);
  void handle_connection();

  Handle<uv_tcp_t> handle_;  // Null after stop().
  std::optional<os::ParentSocket> not_for_children_;
  Address address_;
  std::function<void(Connected)> accept_;
  std::function<bool(int)> takes_;
};

}  // namespace syncline
