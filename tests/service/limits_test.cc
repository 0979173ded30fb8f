// Reaches the limits that a test of the real program would need minutes or days for.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <unistd.h>

#include <fstream>
#include <future>

#include "net/keys.h"
#include "service/api/daemon.h"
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
  for (int i = 0; i <= 100; ++i) quotas.take_write("fast", 1, false, 0s);
  EXPECT_THROW(quotas.take_write("fast", 1, false, 0s), Refusal);
  EXPECT_NO_THROW(quotas.take_write("fast", 1, false, 10ms));
  for (int i = 0; i < 1'034; ++i) quotas.take_write("greedy", 1, true, i * 1s);
  EXPECT_THROW(quotas.take_write("greedy", 1, true, 1h), Refusal);
  EXPECT_NO_THROW(quotas.take_write("greedy", 1, true, 25h));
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

}  // namespace
}  // namespace syncline::service
