// What libuv asks the system: names, the machine's addresses, and random numbers.
#include <uv.h>

#include <string>

#include "tests/net/virtual/socket_address.h"
#include "tests/net/virtual/world.h"

// Has only the form without a callback, which waits on the caller's thread.
int uv_getaddrinfo(uv_loop_t* /*loop*/, uv_getaddrinfo_t* request, uv_getaddrinfo_cb done, const char* name,
                   const char* port, const addrinfo* /*hints*/) {
  using namespace syncline::virt;
  if (done != nullptr) return UV_ENOSYS;
  // The library limits the lookups of the whole program, so one that never ended would keep its place.
  Scheduler::get().outlive_process();
  request->addrinfo = nullptr;
  addrinfo** last = &request->addrinfo;
  for (const std::string& ip : World::current().names().look_up(Scheduler::get().process().machine(), name)) {
    auto* const found = *last = new addrinfo{};
    found->ai_addr = reinterpret_cast<sockaddr*>(new sockaddr_storage{});
    found->ai_addrlen = write_address({ip, static_cast<std::uint16_t>(std::stoi(port))}, found->ai_addr);
    found->ai_family = found->ai_addr->sa_family;
    last = &found->ai_next;
  }
  return request->addrinfo == nullptr ? UV_EAI_NONAME : 0;
}

void uv_freeaddrinfo(addrinfo* found) {
  while (found != nullptr) {
    delete reinterpret_cast<sockaddr_storage*>(found->ai_addr);
    delete std::exchange(found, found->ai_next);
  }
}

int uv_interface_addresses(uv_interface_address_t** all, int* count) {
  using namespace syncline::virt;
  const Machine& machine = Scheduler::get().process().machine();
  *count = 2;
  *all = new uv_interface_address_t[2]{};
  write_address({machine.ip(Family::ipv4)}, &(*all)[0].address);
  write_address({machine.ip(Family::ipv6)}, &(*all)[1].address);
  return 0;
}

void uv_free_interface_addresses(uv_interface_address_t* all, int /*count*/) { delete[] all; }

int uv_random(uv_loop_t* /*loop*/, uv_random_t* /*request*/, void* bytes, std::size_t size,
              unsigned /*flags*/, uv_random_cb /*done*/) {
  syncline::virt::Scheduler::get().fill(bytes, size);
  return 0;
}
