// HTTP for tests: requests that no bridge makes, and servers that answer as no real one does.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "bridges/http.h"
#include "tests/support/descriptors.h"

namespace syncline {

struct WebAnswer {
  long status = 0;  // 0 if there was no answer.
  std::string text;
};

inline WebAnswer web_call(bridges::Http::Method method, const std::string& url, const std::string& body,
                          const std::string& header = {}) {
  bridges::Http http({}, [] { return false; });
  std::string text;
  const auto answer =
      http.send({method, url, body, header, std::chrono::seconds(60)}, [&text](std::string_view data) {
        text.append(data);
        return true;
      });
  return answer ? WebAnswer{answer->status, text} : WebAnswer{0, answer.error().detail};
}

// A port on loopback that no other program can take. It refuses connections unless its owner listens.
class OwnPort {
 public:
  OwnPort() : socket_(open_socket(AF_INET)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const general = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(socket_, general, size), 0);
    EXPECT_EQ(::getsockname(socket_, general, &size), 0);
    host_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  }
  ~OwnPort() { ::close(socket_); }
  OwnPort(const OwnPort&) = delete;

  int socket() const { return socket_; }
  const std::string& host() const { return host_; }
  std::string address() const { return "http://" + host_; }

 private:
  int socket_;
  std::string host_;
};

// Answers each request with what a function returns for its text, and then closes the connection.
class FakeServer {
 public:
  struct Reply {
    int status = 200;
    std::string body;
    std::string headers;  // Each with its line end.
  };

  explicit FakeServer(std::function<Reply(const std::string& request)> reply) : reply_(std::move(reply)) {
    EXPECT_EQ(::listen(port_.socket(), 16), 0);
    thread_ = std::thread([this] {
      for (int client = 0; (client = accept_socket(port_.socket())) >= 0;) {
        serve(client);
        ::close(client);
      }
    });
  }
  ~FakeServer() {
    ::shutdown(port_.socket(), SHUT_RDWR);
    thread_.join();
  }
  FakeServer(const FakeServer&) = delete;

  const std::string& host() const { return port_.host(); }
  std::string address() const { return port_.address(); }

 private:
  static bool is_whole(const std::string& request) {
    constexpr std::string_view name = "Content-Length: ";
    const std::size_t end = request.find("\r\n\r\n");
    if (end == std::string::npos) return false;
    const std::size_t length = request.find(name);
    return length > end || request.size() >= end + 4 + std::stoul(request.substr(length + name.size()));
  }

  void serve(int client) const {
    std::string request;
    for (std::array<char, 4096> buffer{}; !is_whole(request);) {
      const ssize_t size = ::recv(client, buffer.data(), buffer.size(), 0);
      if (size <= 0) return;
      request.append(buffer.data(), static_cast<std::size_t>(size));
    }
    const Reply reply = reply_(request);
    const std::string text = "HTTP/1.1 " + std::to_string(reply.status) + " X\r\nConnection: close\r\n" +
                             reply.headers + "Content-Length: " + std::to_string(reply.body.size()) +
                             "\r\n\r\n" + reply.body;
    ::send(client, text.data(), text.size(), MSG_NOSIGNAL);
  }

  OwnPort port_;
  std::function<Reply(const std::string&)> reply_;
  std::thread thread_;
};

}  // namespace syncline
