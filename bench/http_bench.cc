// Measures the processor time that the daemon needs for a request, with a replica in a file. The floor is a
// server that answers each read with fixed bytes. The time of the caller doesn't count.
//
// usage: http_bench [REQUESTS]
#include <netinet/in.h>
#include <unistd.h>

#include <filesystem>
#include <functional>
#include <thread>

#include "bench/record.h"
#include "service/service.h"

namespace syncline::bench {
namespace {

constexpr std::size_t keys = 10'000;

sockaddr_in loopback(std::uint16_t port) { return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}}; }

double own_cpu_ms() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) * 1e3 + static_cast<double>(now.tv_nsec) * 1e-6;
}

// Sends requests over one connection, one after the other. Returns the microseconds that all other threads
// worked for each.
double measure(std::uint16_t port, std::size_t count,
               const std::function<std::string(std::size_t)>& request_of) {
  const int caller = ::socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address = loopback(port);
  require(::connect(caller, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
          "the server listens");
  const Stopwatch watch;
  const double own_before = own_cpu_ms();
  for (std::size_t i = 0; i < count; ++i) {
    const std::string request = request_of(i * 7'919 % keys);
    char answer[1024] = {};
    require(
        ::write(caller, request.data(), request.size()) > 0 && ::read(caller, answer, sizeof answer - 1) > 0,
        "the server answers");
    require(std::string_view(answer).starts_with("HTTP/1.1 200"), "the request succeeds");
  }
  const double others_ms = watch.elapsed().cpu_ms - (own_cpu_ms() - own_before);
  ::close(caller);
  return 1e3 * others_ms / static_cast<double>(count);
}

std::string get_request(std::size_t key) {
  return fmt::format(
      "GET /v1/data?keyspace=shop&key=cart/{} HTTP/1.1\r\nHost: localhost:7947\r\nAccept: */*\r\n\r\n", key);
}

std::string update_request(std::size_t key) {
  const std::string body = fmt::format(R"([{{"counter":"stock/{}","add":1}}])", key);
  return fmt::format(
      "POST /v1/update?keyspace=shop HTTP/1.1\r\nHost: localhost:7947\r\nContent-Length: {}\r\n\r\n{}",
      body.size(), body);
}

double measure_floor(std::size_t count) {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  require(::bind(listener, any, size) == 0 && ::listen(listener, 1) == 0 &&
              ::getsockname(listener, any, &size) == 0,
          "a port is free");
  const std::jthread server([listener] {
    const int caller = ::accept(listener, nullptr, nullptr);
    const std::string answer = "HTTP/1.1 200" + std::string(200, ' ');
    for (char request[1024]; ::read(caller, request, sizeof request) > 0;)
      require(::write(caller, answer.data(), answer.size()) > 0, "the caller reads");
    ::close(caller);
    ::close(listener);
  });
  return measure(ntohs(address.sin_port), count, get_request);
}

void run(const std::string& folder, std::size_t count) {
  auto replica = Replica::open({.path = folder + "/replica.db"});
  require(replica.has_value(), "the replica opens");
  const auto filled = replica->keyspace("shop").update([](Update& tx) {
    for (std::size_t key = 0; key < keys; ++key)
      for (const char* const item : {"apples", "bread"}) tx.set(fmt::format("cart/{}", key)).insert(item);
  });
  require(filled.has_value(), "the data is written");
  const auto daemon = service::Service::start(*replica, {.node = {.cluster = "bench"}});
  require(daemon.has_value(), "the daemon starts");
  const std::string& url = (*daemon)->url();
  const auto port = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  const double floor = measure_floor(count);
  const double get = measure(port, count, get_request);
  fmt::print(
      "floor           {:6.1f} µs\nGET of one key  {:6.1f} µs, {:.1f} times the floor (target: 40 µs)\n",
      floor, get, get / floor);
  fmt::print("durable update  {:6.1f} µs\n", measure(port, count / 50 + 1, update_request));
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  const std::size_t count = argc > 1 ? std::strtoul(argv[1], nullptr, 10) : 100'000;
  std::string folder = std::filesystem::temp_directory_path() / "http-bench-XXXXXX";
  syncline::bench::require(count > 0 && ::mkdtemp(folder.data()) != nullptr,
                           "there are requests, and a folder can be made");
  syncline::bench::run(folder, count);
  std::filesystem::remove_all(folder);
}
