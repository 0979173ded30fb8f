// What libuv asks the system: names, the machine's addresses, and random numbers.
#include <uv.h>

#include <cstdio>
#include <string>
#include <string_view>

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
  NameServer& names = World::current().names();
  const Machine& machine = Scheduler::get().process().machine();
  for (const std::string& ip : names.look_up(machine, name)) {
    auto* const found = *last = new addrinfo{};
    found->ai_addr = reinterpret_cast<sockaddr*>(new sockaddr_storage{});
    found->ai_addrlen = write_address({ip, static_cast<std::uint16_t>(std::stoi(port))}, found->ai_addr);
    found->ai_family = found->ai_addr->sa_family;
    last = &found->ai_next;
  }
  return request->addrinfo == nullptr ? names.error_for(machine) : 0;
}

namespace syncline::virt {
namespace {

int search_dns(const char* name, int /*class*/, int /*type*/, unsigned char* /*answer*/, int size) {
  NameServer& names = World::current().names();
  const Machine& machine = Scheduler::get().process().machine();
  const bool was_down = names.is_down_for(machine);
  if (!names.look_up(machine, name).empty()) return size;
  h_errno = was_down ? TRY_AGAIN : HOST_NOT_FOUND;
  return -1;
}

}  // namespace
}  // namespace syncline::virt

// The library checks "no such name" with DNS itself, if nsswitch.conf has it as a source.
// NOLINTBEGIN(bugprone-reserved-identifier): the linker demands these names.
extern "C" {
void* __real_dlsym(void* library, const char* name);
std::FILE* __real_fopen(const char* path, const char* mode);

void* __wrap_dlsym(void* library, const char* name) {
  const bool is_search = std::string_view(name) == "res_search";
  return is_search ? reinterpret_cast<void*>(syncline::virt::search_dns) : __real_dlsym(library, name);
}

std::FILE* __wrap_fopen(const char* path, const char* mode) {
  static std::string sources = "hosts: files dns myhostname\n";
  if (std::string_view(path) != "/etc/nsswitch.conf") return __real_fopen(path, mode);
  return ::fmemopen(sources.data(), sources.size(), "r");
}
}
// NOLINTEND(bugprone-reserved-identifier)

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
