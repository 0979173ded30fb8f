// What a bridge learns about a request if the connection breaks.
#include "bridges/http.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "tests/support/descriptors.h"

static std::atomic<int> slow_lookups = 0;
static std::promise<void> may_answer;

// Replaces the function of the C library, also for libcurl. "slow.test" is this machine, but the answer is
// late.
extern "C" __attribute__((visibility("default"))) int getaddrinfo(const char* name, const char* port,
                                                                  const addrinfo* hints, addrinfo** found) {
  if (std::string_view(name) == "slow.test") {
    ++slow_lookups;
    static const std::shared_future<void> allowed = may_answer.get_future();
    allowed.wait_for(std::chrono::seconds(1));  // After a timeout, libcurl waits for this thread.
    name = "127.0.0.1";
  }
  return reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"))(name, port, hints,
                                                                                     found);
}

namespace syncline::bridges {
namespace {

// Answers the first request. Reads the second one and then disappears, like a server that crashes.
class ShortLivedServer {
 public:
  ShortLivedServer() : listener_(open_socket(AF_INET)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const general = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_, general, size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    EXPECT_EQ(::getsockname(listener_, general, &size), 0);
    url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "/";
    thread_ = std::thread([this] { serve(); });
  }
  ~ShortLivedServer() { thread_.join(); }
  ShortLivedServer(const ShortLivedServer&) = delete;

  const std::string& url() const { return url_; }

 private:
  void serve() const {
    const int client = ::accept(listener_, nullptr, nullptr);
    read_request(client);
    constexpr std::string_view answer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    EXPECT_EQ(::send(client, answer.data(), answer.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(answer.size()));
    read_request(client);
    ::close(listener_);
    ::close(client);
  }
  static void read_request(int client) {
    std::string text;
    for (std::array<char, 1024> buffer; !text.ends_with("body");) {
      const ssize_t size = ::recv(client, buffer.data(), buffer.size(), 0);
      if (size <= 0) return;
      text.append(buffer.data(), static_cast<std::size_t>(size));
    }
  }

  int listener_;
  std::string url_;
  std::thread thread_;
};

TEST(Http, ARequestThatLeftIsNeverCalledUnsent) {
  Http http({}, [] { return false; });
  const auto send = [&](const std::string& url) {
    return http.send({Http::Method::post, url, "body", {}, std::chrono::seconds(60)},
                     [](std::string_view) { return true; });
  };
  std::string url;
  {
    ShortLivedServer server;
    url = server.url();
    ASSERT_TRUE(send(url));
    const auto lost = send(url);
    ASSERT_FALSE(lost);
    EXPECT_EQ(lost.error().code, Errc::network);
  }
  const auto unsent = send(url);
  ASSERT_FALSE(unsent);
  EXPECT_EQ(unsent.error().code, Errc::no_peer);
}

TEST(Http, ALookupThatOutlastsItsRequestServesTheNextOne) {
  const int closed_port = open_socket(AF_INET);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(closed_port, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::getsockname(closed_port, reinterpret_cast<sockaddr*>(&address), &size), 0);
  const std::string url = "http://slow.test:" + std::to_string(ntohs(address.sin_port));
  ::setenv("no_proxy", "*", 1);
  // The answer comes once the first request's time is over.
  std::optional<std::chrono::steady_clock::time_point> begun;
  bool has_answered = false;
  Http http({}, [&] {
    const auto now = std::chrono::steady_clock::now();
    if (!begun) begun = now;
    if (now - *begun >= std::chrono::milliseconds(10) && !std::exchange(has_answered, true))
      may_answer.set_value();
    return false;
  });
  const auto send = [&](std::chrono::milliseconds timeout) {
    return http.send({Http::Method::post, url, "body", {}, timeout}, [](std::string_view) { return true; });
  };
  EXPECT_FALSE(send(std::chrono::milliseconds(10)));
  const int lookups = slow_lookups;
  const auto second = send(std::chrono::seconds(60));
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::no_peer);
  EXPECT_EQ(slow_lookups, lookups);
  ::close(closed_port);
}

TEST(Http, ARequestForThisMachineBypassesTheProxy) {
  const ShortLivedServer server;
  ::unsetenv("no_proxy");
  ::unsetenv("NO_PROXY");
  ::setenv("http_proxy", "unknown://127.0.0.1", 1);  // Fails each request that uses it.
  {
    Http http({}, [] { return false; });
    EXPECT_TRUE(http.send({Http::Method::post, server.url(), "body", {}, std::chrono::seconds(60)},
                          [](std::string_view) { return true; }));
  }
  ::setenv("http_proxy", "socks5h://127.0.0.1", 1);
  EXPECT_FALSE(has_http_proxy());
  ::unsetenv("http_proxy");
}

TEST(Http, OnlyUnencryptedLoopbackBypassesTheProxy) {
  for (const char* const url :
       {"http://127.0.0.1:7947/v1", "LOCALHOST:7947", "http://a:b@[::1]/", "http://127.1"})
    EXPECT_TRUE(is_plain_loopback(url)) << url;
  for (const char* const url :
       {"https://localhost", "http://127.0.0.1.test", "http://localhost@hub.test", ""})
    EXPECT_FALSE(is_plain_loopback(url)) << url;
}

TEST(Http, AnAddressIsShownWithoutItsCredentials) {
  EXPECT_EQ(shown_address("https://etcd:2379/base"), "https://etcd:2379/base");
  EXPECT_EQ(shown_address("https://ada:secret@etcd:2379/base"), "https://etcd:2379/base");
  EXPECT_EQ(shown_address("ada:se://c/r@t@etcd:2379"), "etcd:2379");
  EXPECT_EQ(shown_address("http://consul/?token=secret#more"), "http://consul/");
  EXPECT_EQ(shown_address("http://ada:sec?ret@consul"), "http://(hidden)");
  EXPECT_EQ(shown_address("http://consul?token=sec@ret"), "http://(hidden)");
}

TEST(Http, AQuoteHasNoPartOfASecret) {
  Secrets secrets;
  secrets.add("secret");
  secrets.add("retina");
  EXPECT_EQ(secrets.quote("a secretina\x1b.\r\n"), "a (hidden) .");
  const std::string begin(Secrets::quote_bytes_max - 3, '.');
  EXPECT_EQ(secrets.quote(begin + "secret and more"), begin + "(hidden)");
}

}  // namespace
}  // namespace syncline::bridges
