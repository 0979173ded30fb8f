// Fuzzes the reader of the messages by which hubs suspend and resume each other's pushes.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "sync/gossip/push_control.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

bool read_suspension(std::string_view input) {
  const Result<SuspensionMessage> message = SuspensionMessage::parse(input);
  if (!message) return false;
  const std::string body = message->body();
  EXPECT_TRUE(input.starts_with(body));  // A later release may add fields.
  EXPECT_FALSE(SuspensionMessage::parse(std::string_view(body).substr(0, body.size() - 1)));
  return true;
}

std::string some_suspension(sim::Rng& rng) {
  return SuspensionMessage{.kind = rng.between(1, 3),
                           .keyspace = static_cast<std::uint32_t>(rng.next() >> 32),
                           .number = rng.next() >> 8}
      .body();
}

const AddTargets suspension_added({{.name = "suspension", .run = read_suspension, .seed = some_suspension}});

}  // namespace
}  // namespace syncline::fuzz
