#include "net/tcp/name_lookup.h"

#include <atomic>
#include <cstring>
#include <string>

#include "net/system/system.h"
#include "net/tcp/handle.h"
#include "store/system/thread.h"

namespace syncline {
namespace {

// Limits the threads of the process that a silent name server can hold. One node stays far below this.
constexpr int lookups_max = 256;
std::atomic<int> lookups_running = 0;

// Without a callback, libuv resolves on this thread. It still wants a loop.
NameLookup::Found look_up(const Address& address) {
  uv_loop_t loop;
  if (const int status = uv_loop_init(&loop); status != 0)
    return tl::unexpected(LinkError(uv_failure(status, "resolving"), LinkFault::unresolved));
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  uv_getaddrinfo_t request{};
  const int status = uv_getaddrinfo(&loop, &request, nullptr, address.host.c_str(),
                                    std::to_string(address.port).c_str(), &hints);
  uv_loop_close(&loop);
  const bool is_unknown = status == UV_EAI_NONAME || status == UV_EAI_NODATA;
  if (is_unknown && !os::confirms_unknown_name(address.host))
    return tl::unexpected(
        LinkError(Errc::network, "resolving: the name server has failed to answer", LinkFault::unresolved));
  if (status != 0)
    return tl::unexpected(LinkError(uv_failure(status, "resolving"),
                                    is_unknown ? LinkFault::unknown_name : LinkFault::unresolved));
  std::vector<sockaddr_storage> all;
  for (const addrinfo* found = request.addrinfo; found != nullptr; found = found->ai_next)
    if (found->ai_family == AF_INET || found->ai_family == AF_INET6)
      std::memcpy(&all.emplace_back(), found->ai_addr, found->ai_addrlen);
  uv_freeaddrinfo(request.addrinfo);
  return all;
}

}  // namespace

Result<std::unique_ptr<NameLookup>> NameLookup::start(uv_loop_t* loop, const Address& address,
                                                      const std::function<void(Found)>& done) {
  if (lookups_running >= lookups_max)
    return failure(Errc::network, "resolving: too many names wait for the name server");
  auto mailbox = Mailbox::open(loop);
  if (!mailbox) return tl::unexpected(mailbox.error());
  (*mailbox)->start([] {});
  std::unique_ptr<NameLookup> lookup(new NameLookup(*mailbox));
  auto thread = os::Thread::start("sl-resolver", [answers = *mailbox, address, done] {
    answers->post_last([done, found = look_up(address)] { done(found); });
    --lookups_running;
  });
  if (!thread) return failure(Errc::network, thread.error().detail);
  ++lookups_running;
  thread->detach();
  return lookup;
}

}  // namespace syncline
