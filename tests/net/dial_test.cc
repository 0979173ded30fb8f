// A name may have many addresses, and the first ones may not work: IPv6 on a network without it, or a machine
// that is off.
#include "net/tcp/dial.h"

#include <gtest/gtest.h>

#include <optional>

#include "tests/net/loop.h"
#include "tests/net/names.h"
#include "tests/net/raw_peer.h"

namespace syncline {
namespace {

using namespace test;

// A port that accepts connections.
class OpenPort {
 public:
  explicit OpenPort(Loop& loop) : handle_(make_tcp(loop.get())) {
    sockaddr_storage here = *numeric(*parse_address("127.0.0.1:0"));
    EXPECT_EQ(uv_tcp_bind(handle_.get(), reinterpret_cast<const sockaddr*>(&here), 0), 0);
    EXPECT_EQ(uv_listen(as_stream(handle_.get()), 16, [](uv_stream_t*, int) {}), 0);
    int size = sizeof here;
    EXPECT_EQ(uv_tcp_getsockname(handle_.get(), reinterpret_cast<sockaddr*>(&here), &size), 0);
    address_ = to_string(here);
  }
  const std::string& address() const { return address_; }

 private:
  Handle<uv_tcp_t> handle_;
  std::string address_;
};

// Dials the name. Returns the address that it reached, or the error.
std::string dialled(Loop& loop, const std::string& name, milliseconds timeout = patience) {
  std::optional<std::string> found;
  const Dial dial(loop.get(), Address{name, 1}, {patience, timeout}, false, [&](Dial::Outcome connected) {
    found = connected ? to_string(connected->remote) : to_string(connected.error());
  });
  EXPECT_TRUE(loop.run_until([&] { return found.has_value(); }));
  return found.value_or("nothing");
}

TEST(Dial, TriesTheNextAddressAfterARefusal) {
  Loop loop;
  const OpenPort open(loop);
  const DeadPort dead;
  set_name("shop.test", {"[::1]:1", dead.address(), dead.address(), open.address()});
  EXPECT_EQ(dialled(loop, "shop.test"), open.address());
}

TEST(Dial, TriesTheNextAddressAfterSilence) {
  Loop loop;
  const OpenPort open(loop);
  const SilentPort silent;
  set_name("shop.test", {silent.address(), open.address()});
  EXPECT_EQ(dialled(loop, "shop.test", std::chrono::hours(1)), open.address());
}

TEST(Dial, TriesTheNextAddressAfterOneThatPlaintextMayNotReach) {
  Loop loop;
  const OpenPort open(loop);
  set_name("shop.test", {"192.0.2.1:7946", open.address()});
  EXPECT_EQ(dialled(loop, "shop.test"), open.address());
}

TEST(Dial, ReturnsTheErrorOfTheLastAddress) {
  Loop loop;
  const DeadPort dead;
  const SilentPort silent;
  set_name("shop.test", {silent.address(), dead.address()});
  EXPECT_EQ(dialled(loop, "shop.test", milliseconds(50)), "network: connecting: connection refused");
  set_name("shop.test", {dead.address(), silent.address()});
  EXPECT_EQ(dialled(loop, "shop.test", milliseconds(50)), "timeout: no connection within 50 ms");
  set_name("shop.test", {});
  EXPECT_EQ(dialled(loop, "shop.test"), "network: the name has no address");
  EXPECT_EQ(dialled(loop, "unknown.test").find("network: resolving: "), 0U);
}

TEST(Dial, TriesSoManyAddressesAtMost_R_RES_1) {
  Loop loop;
  const OpenPort open(loop);
  const DeadPort dead;
  std::vector<std::string> addresses(Dial::candidates_max - 1, dead.address());
  addresses.push_back(open.address());
  set_name("shop.test", addresses);
  EXPECT_EQ(dialled(loop, "shop.test"), open.address());
  addresses.insert(addresses.begin(), dead.address());
  set_name("shop.test", addresses);
  EXPECT_EQ(dialled(loop, "shop.test"), "network: connecting: connection refused");
}

}  // namespace
}  // namespace syncline
