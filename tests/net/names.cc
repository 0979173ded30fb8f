#include "tests/net/names.h"

#include <netdb.h>

#include <map>
#include <memory>
#include <mutex>

#include "crdt/export.h"
#include "net/names/address.h"

namespace syncline::test {
namespace {

std::mutex mutex;  // Each lookup has its own thread.
std::map<std::string, std::vector<sockaddr_storage>> names;

struct Found {
  addrinfo info{};
  sockaddr_storage address{};
};

}  // namespace

void set_name(const std::string& name, const std::vector<std::string>& addresses) {
  const std::lock_guard lock(mutex);
  std::vector<sockaddr_storage>& all = names[name];
  all.clear();
  for (const std::string& address : addresses) all.push_back(*numeric(*parse_address(address)));
}

int resolve(const std::string& name, addrinfo** found) {
  const std::lock_guard lock(mutex);
  const auto known = names.find(name);
  if (known == names.end()) return EAI_NONAME;
  for (const sockaddr_storage& address : known->second) {
    auto one = std::make_unique<Found>();
    one->address = address;
    one->info.ai_family = address.ss_family;
    one->info.ai_socktype = SOCK_STREAM;
    one->info.ai_addrlen = sizeof one->address;
    one->info.ai_addr = reinterpret_cast<sockaddr*>(&one->address);
    *found = &one->info;
    found = &one.release()->info.ai_next;
  }
  return 0;
}

void release(addrinfo* found) {
  while (found != nullptr) {
    // `info` is the first member of Found.
    const std::unique_ptr<Found> one(reinterpret_cast<Found*>(found));
    found = found->ai_next;
  }
}

}  // namespace syncline::test

// Exported, because libuv would otherwise use the functions of the C library.
extern "C" {

SYNCLINE_EXPORT int getaddrinfo(const char* name, const char*, const addrinfo*, addrinfo** found) {
  *found = nullptr;
  return syncline::test::resolve(name, found);
}

SYNCLINE_EXPORT void freeaddrinfo(addrinfo* found) noexcept { syncline::test::release(found); }
}
