// Reaches the limits that a test of the real program would need minutes or days for.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#include <deque>
#include <fstream>
#include <future>

#include "net/keys.h"
#include "service/daemon/daemon.h"
#include "service/http/room.h"
#include "tests/store/harness.h"

namespace syncline::service {
namespace {

TEST(Workers, RefuseJobsBeyondTheirLimitAndFinishTheOthers) {
  std::promise<void> go;
  std::atomic<int> done = 0;
  const auto job = [&, going = go.get_future().share()] { going.wait(), ++done; };
  Workers workers(1, 2);
  EXPECT_TRUE(workers.run(job) && workers.run(job));
  EXPECT_FALSE(workers.run(job));
  go.set_value();
  workers.stop();
  EXPECT_EQ(done, 2);
  EXPECT_EQ(workers.refused(), 1U);
}

TEST(WriteQuotas, LimitSeedsADayOnceAKeyspaceHasMany) {
  WriteQuotas quotas(1'000'000);
  for (std::size_t seeds = 0; seeds < 1'034; ++seeds)
    EXPECT_TRUE(quotas.allows_seed("greedy", "shop", seeds, 0s));
  EXPECT_FALSE(quotas.allows_seed("greedy", "shop", 1'034, 1h));
  EXPECT_TRUE(quotas.allows_seed("modest", "shop", 1'034, 1h));
  EXPECT_TRUE(quotas.allows_seed("greedy", "shop", 1'034, 25h));
}

TEST(WriteQuotas, LimitWritesASecondAndKeyspacesADay) {
  WriteQuotas quotas(1'000'000);
  for (int i = 0; i <= 100; ++i) quotas.take_write("fast", 1, 0s);
  EXPECT_THROW(quotas.take_write("fast", 1, 0s), Refusal);
  EXPECT_NO_THROW(quotas.take_write("fast", 1, 10ms));
  for (int i = 0; i < 1'034; ++i) quotas.take_keyspace("greedy", i * 1s);
  EXPECT_THROW(quotas.take_keyspace("greedy", 1h), Refusal);
  quotas.give_keyspace_back("greedy");
  EXPECT_NO_THROW(quotas.take_keyspace("greedy", 1h));
  EXPECT_NO_THROW(quotas.take_keyspace("greedy", 25h));
}

TEST(Gate, EndsAStreamWhenItsTokenExpires) {
  TestClock clock;
  const Replica replica = open_replica(clock, 1);
  std::string folder = testing::TempDir() + "gate-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const auto file = [&](const char* name, const std::string& text) {
    std::ofstream(folder + name) << text;
    return folder + name;
  };
  const KeyPair authority = must(make_authority("shop", 1h)),
                hub = must(make_certificate(authority, "hub", 1h));
  const NewToken token = must(
      make_token("ada", std::chrono::sys_days(std::chrono::floor<std::chrono::days>(replica.now().wall))));
  Gate gate(replica, "shop",
            {.authority = file("/a", authority.certificate),
             .certificate = file("/c", hub.certificate),
             .key = file("/k", hub.key),
             .tokens = file("/t", token.hub_line),
             .policy = file("/p", "ada * read")},
            {});
  must(gate.reload());
  std::filesystem::remove_all(folder);
  const auto is_allowed = gate.watch(gate.identify_token(must(parse_token(token.device_file)).text));
  EXPECT_TRUE(is_allowed());
  clock.advance(24h);
  EXPECT_FALSE(is_allowed());
}

// Connects to a new server and says nothing. Returns how many overloads it had counted when it hung up.
std::uint64_t overloads_after_silence(ServerOptions options) {
  options.host = "127.0.0.1";
  const auto server = must(HttpServer::open(options));
  server->start([](const Request&) { return Response(); });
  const int caller = ::socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{AF_INET, htons(server->port()), {htonl(INADDR_LOOPBACK)}};
  EXPECT_EQ(::connect(caller, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  char byte = 0;
  EXPECT_EQ(::read(caller, &byte, 1), 0);
  ::close(caller);
  return server->metrics().overloads;
}

TEST(HttpServer, HangsUpOnSilentCallersAndOnTooMany) {
  EXPECT_EQ(overloads_after_silence({.timeout = 10ms}), 0U);
  EXPECT_EQ(overloads_after_silence({.connections_max = 0, .timeout = 24h}), 1U);
}

TEST(HttpServer, AnswersOnlyTheProbeOfLifeWhileAllConnectionsAreBusy) {
  const auto server = must(HttpServer::open({.host = "127.0.0.1", .connections_max = 1}));
  std::promise<Reply> held;
  server->start([&held](const Request&) {
    return BodyHandler([&held](const Request& request, const Reply& reply) {
      request.path == "/wait" ? held.set_value(reply) : reply({});
    });
  });
  std::vector<int> callers;
  const auto call = [&](const std::string& path) {
    callers.push_back(::socket(AF_INET, SOCK_STREAM, 0));
    const sockaddr_in address{AF_INET, htons(server->port()), {htonl(INADDR_LOOPBACK)}};
    EXPECT_EQ(::connect(callers.back(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    const std::string request = "GET " + path + " HTTP/1.1\r\n\r\n";
    ::send(callers.back(), request.data(), request.size(), MSG_NOSIGNAL);
  };
  const auto answer = [&callers] {
    std::string text;
    for (char byte = 0; ::read(callers.back(), &byte, 1) == 1;) text += byte;
    return text.substr(0, text.find('\r'));
  };
  call("/wait");
  const Reply reply = held.get_future().get();
  call("/v1/events");
  EXPECT_EQ(answer(), "HTTP/1.1 503 Service Unavailable");
  call("/livez");  // The refused caller hasn't hung up, and gives way.
  EXPECT_EQ(answer(), "HTTP/1.1 200 OK");
  server->stop(0ms);
  for (const int caller : callers) ::close(caller);
}

// Sends `start`, and then `more` whenever 10 ms pass without an answer. Returns the answer's first line.
std::string answer_to_slow_caller(const std::string& start, const std::string& more) {
  const auto server = must(HttpServer::open({.host = "127.0.0.1", .timeout = 500ms}));
  server->start(
      [](const Request&) { return BodyHandler([](const Request&, const Reply& reply) { reply({}); }); });
  const int caller = ::socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{AF_INET, htons(server->port()), {htonl(INADDR_LOOPBACK)}};
  EXPECT_EQ(::connect(caller, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ::send(caller, start.data(), start.size(), MSG_NOSIGNAL);
  pollfd answered{caller, POLLIN, 0};
  for (int i = 0; i < 3'000 && ::poll(&answered, 1, 10) == 0; ++i)
    ::send(caller, more.data(), more.size(), MSG_NOSIGNAL);
  std::string answer(100, '\0');
  EXPECT_GT(::recv(caller, answer.data(), answer.size(), MSG_DONTWAIT), 0);
  ::close(caller);
  return answer.substr(0, answer.find('\r'));
}

// Asks once, waits until the server has hung up on a later caller that says nothing, and sends `more`.
// Returns all that the server sends until it hangs up.
std::string answers_around_a_pause(milliseconds idle_timeout, const std::string& more) {
  const auto server =
      must(HttpServer::open({.host = "127.0.0.1", .timeout = 300ms, .idle_timeout = idle_timeout}));
  server->start([](const Request&) { return Response(); });
  const auto call = [&](std::string_view request) {
    const int caller = ::socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in address{AF_INET, htons(server->port()), {htonl(INADDR_LOOPBACK)}};
    EXPECT_EQ(::connect(caller, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    ::send(caller, request.data(), request.size(), MSG_NOSIGNAL);
    pollfd answered{caller, POLLIN, 0};
    EXPECT_EQ(::poll(&answered, 1, 60'000), 1);
    return caller;
  };
  const int caller = call("GET / HTTP/1.1\r\n\r\n");
  ::close(call(""));
  ::send(caller, more.data(), more.size(), MSG_NOSIGNAL);
  std::string answers;
  for (char byte = 0; ::read(caller, &byte, 1) == 1;) answers += byte;
  ::close(caller);
  return answers;
}

TEST(HttpServer, GivesAnIdleConnectionMoreTimeThanAHeader) {
  EXPECT_NE(answers_around_a_pause(24h, "GET / HT").find("HTTP/1.1 408"), std::string::npos);
  EXPECT_TRUE(answers_around_a_pause(400ms, "").starts_with("HTTP/1.1 200"));
}

TEST(HttpServer, RefusesRequestsThatTrickle) {
  const std::string head = "PUT / HTTP/1.1\r\n", too_slow = "HTTP/1.1 408 Request Timeout";
  EXPECT_EQ(answer_to_slow_caller(head + "Content-Length: 100000\r\n\r\n", "x"), too_slow);
  EXPECT_EQ(answer_to_slow_caller(head + "Transfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n"), too_slow);
  EXPECT_EQ(answer_to_slow_caller(head + "Name: ", "x"), too_slow);
}

// The first caller doesn't read its response, which fills the room. Only on a very slow machine does it count
// as stalled, and give way.
TEST(HttpServer, AnswersAReadForWhoseResponseItHasNoRoom) {
  const auto server = must(HttpServer::open({.host = "127.0.0.1"}));
  server->start([](const Request&) {
    return BodyHandler([](const Request request, const Reply& reply) {
      reply({200, std::string(request.path == "/huge" ? std::size_t{256} << 20U : 100'000, 'x')});
    });
  });
  std::vector<int> callers;
  const auto status_of = [&](const std::string& line) {
    const int caller = callers.emplace_back(::socket(AF_INET, SOCK_STREAM, 0));
    const sockaddr_in address{AF_INET, htons(server->port()), {htonl(INADDR_LOOPBACK)}};
    EXPECT_EQ(::connect(caller, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    const std::string request = line + " HTTP/1.1\r\n\r\n";
    ::send(caller, request.data(), request.size(), MSG_NOSIGNAL);
    std::string start(12, ' ');
    ::recv(caller, start.data(), start.size(), MSG_WAITALL);
    return start.substr(9);
  };
  EXPECT_EQ(status_of("GET /huge"), "200");
  for (const char* const line : {"GET /", "HEAD /"})
    EXPECT_THAT(status_of(line), ::testing::AnyOf("503", "200")) << line;
  for (const int caller : callers) ::close(caller);
}

TEST(HttpServer, WritesDatesAsTheStandardShows) {
  EXPECT_EQ(http_date(std::chrono::sys_seconds(784'111'777s)), "Sun, 06 Nov 1994 08:49:37 GMT");
}

class FullRoom : public ::testing::Test {
 protected:
  using Use = Room::Use;
  static constexpr std::size_t mebibyte = std::size_t{1} << 20;

  // Adds a caller that takes this much, and then stalls. Returns whether it got room.
  bool add(Use use, std::size_t amount) {
    const std::size_t number = seats.size();
    Room::Seat& seat = seats.emplace_back(room, [this, number](Use) { gone.push_back(number); });
    seat.begin_waiting(now += 1us);
    return seat.take(use, amount, now);
  }

  Room room{2};
  std::deque<Room::Seat> seats;
  std::vector<std::size_t> gone;  // The numbers of the callers that had to give way.
  Room::Time now{1h};
};

TEST_F(FullRoom, TakesSmallerBodiesAndLetsOnlyStalledUploadsGiveWayToLargeOnes) {
  for (int i = 0; i < 16; ++i) ASSERT_TRUE(add(Use::body, 16 * mebibyte));
  EXPECT_FALSE(add(Use::body, 2 * mebibyte));
  for (int i = 0; i < 64; ++i) ASSERT_TRUE(add(Use::body, mebibyte));
  EXPECT_FALSE(add(Use::body, mebibyte));
  for (int i = 0; i < 1'024; ++i) ASSERT_TRUE(add(Use::body, Room::small_bytes));
  EXPECT_TRUE(gone.empty());
  EXPECT_TRUE(add(Use::body, 10));
  EXPECT_EQ(gone, std::vector<std::size_t>{0});

  now += 2s;
  seats[1].handle_bytes(8 * 1'024, now);
  EXPECT_TRUE(add(Use::body, mebibyte));
  EXPECT_EQ(gone, (std::vector<std::size_t>{0, 2, 3, 4, 5}));
}

TEST_F(FullRoom, NeverEndsACallerThatWaitsForTheServer) {
  ASSERT_TRUE(add(Use::connection, 1) && add(Use::connection, 1));
  seats[0].end_waiting();
  EXPECT_TRUE(add(Use::connection, 1));
  seats[2].end_waiting();
  EXPECT_FALSE(add(Use::connection, 1));
  EXPECT_EQ(gone, std::vector<std::size_t>{1});
}

TEST_F(FullRoom, BoundsHeadersAndLargeResponses) {
  for (int i = 0; i <= 1'024; ++i) ASSERT_TRUE(add(Use::header, 64 * 1'024));
  EXPECT_EQ(gone.size(), 1U);
  EXPECT_TRUE(add(Use::response, 300 * mebibyte));
  EXPECT_FALSE(add(Use::response, mebibyte));
  EXPECT_TRUE(add(Use::response, 100));
  now += 2s;
  EXPECT_TRUE(add(Use::response, mebibyte));
  EXPECT_EQ(gone, (std::vector<std::size_t>{0, 1'025}));
}

TEST_F(FullRoom, ACallerKeepsUpAtTheMinimumRateAndCannotGetAhead) {
  ASSERT_TRUE(add(Use::body, 16 * mebibyte));
  for (int i = 0; i < 100; ++i) seats[0].handle_bytes(4 * 1'024, now += 1s);
  EXPECT_EQ(seats[0].behind_since(), now);
  seats[0].handle_bytes(mebibyte, now);
  for (int i = 0; i < 100; ++i) seats[0].handle_bytes(1'024, now += 1s);
  EXPECT_EQ(seats[0].behind_since(), now - 75s);
}

}  // namespace
}  // namespace syncline::service
