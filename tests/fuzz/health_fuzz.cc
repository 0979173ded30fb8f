// Fuzzes the reader of the messages by which peers compare their clocks and name absent peers.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "sync/link/health_message.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

bool read_health_message(std::string_view input) {
  const std::optional<HealthMessage> message = HealthMessage::parse(input).value_or(std::nullopt);
  if (!message) return false;
  EXPECT_LE(message->names.size(), HealthMessage::names_max);
  EXPECT_LE(message->doubts.hubs.size(), HealthMessage::names_max);
  EXPECT_TRUE(message->wall.count() >= 0 && message->wall <= HealthMessage::wall_max);
  EXPECT_TRUE(HealthMessage::parse(message->body()).value_or(std::nullopt) == message);
  return true;
}

std::string some_health_message(sim::Rng& rng) {
  HealthMessage message{.kind = static_cast<HealthMessage::Kind>(rng.between(1, 9))};
  if (message.has_time()) {
    message.wall = std::chrono::milliseconds(rng.next() >> 20);
  } else if (message.kind == HealthMessage::Kind::doubts) {
    message.doubts.minority = static_cast<std::uint32_t>(rng.below(3));
    message.doubts.hubs.assign(rng.between(0, 5),
                               {MissedHub::Kind::ephemeral, "hub.example:7946", "0123456789abcdef"});
  } else {
    message.names.assign(rng.between(0, 5), "hub.example:7946");
  }
  return message.body();
}

const AddTargets health_added({{.name = "health", .run = read_health_message, .seed = some_health_message}});

}  // namespace
}  // namespace syncline::fuzz
