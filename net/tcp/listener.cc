#include "net/tcp/listener.h"

#include <type_traits>
#include <utility>

namespace syncline {
namespace {

constexpr int backlog = 511;  // Connections that the kernel keeps until they are accepted.

// A socket without a descriptor isn't one of the system.
template <class Descriptor = uv_os_fd_t>
bool passes_screen(const std::function<bool(int)>& takes, const uv_tcp_t* socket) {
  if constexpr (std::is_same_v<Descriptor, int>) {
    Descriptor descriptor = -1;
    return uv_fileno(reinterpret_cast<const uv_handle_t*>(socket), &descriptor) != 0 || takes(descriptor);
  } else {
    return true;
  }
}

}  // namespace

Result<std::unique_ptr<Listener>> Listener::open(uv_loop_t* loop, const std::string& address) {
  Address wanted = *parse_address(address);
  if (wanted.host == "localhost") wanted.host = "127.0.0.1";
  std::unique_ptr<Listener> listener(new Listener(loop));
  if (const int status = listener->listen(wanted); status != 0) {
    Error error = uv_failure(status, "listening on " + address);
    if (status == UV_EADDRINUSE) error.detail += "; choose another port, or 0 for any";
    return tl::unexpected(std::move(error));
  }
  return listener;
}

int Listener::listen(const Address& wanted) {
  sockaddr_storage here = *numeric(wanted);
  int status = uv_tcp_bind(handle_.get(), reinterpret_cast<const sockaddr*>(&here), 0);
  if (status == 0) {
    status = uv_listen(as_stream(handle_.get()), backlog, [](uv_stream_t* server, int accepted) noexcept {
      const NetworkEvent event;
      // Null if the listener was stopped meanwhile.
      if (accepted == 0 && server->data != nullptr) static_cast<Listener*>(server->data)->handle_connection();
    });
  }
  if (status == 0) not_for_children_.emplace(*handle_);
  int size = sizeof here;
  if (status == 0) status = uv_tcp_getsockname(handle_.get(), reinterpret_cast<sockaddr*>(&here), &size);
  if (status == 0) address_ = *parse_address(to_string(here));
  return status;
}

void Listener::handle_connection() {
  Connected connected{make_tcp(handle_->loop), {}};
  if (uv_accept(as_stream(handle_.get()), as_stream(connected.handle.get())) != 0) return;
  int size = sizeof connected.remote;
  auto* remote = reinterpret_cast<sockaddr*>(&connected.remote);
  if (uv_tcp_getpeername(connected.handle.get(), remote, &size) != 0) return;
  if (takes_ && !passes_screen(takes_, connected.handle.get())) return;
  accept_(std::move(connected));
}

}  // namespace syncline
