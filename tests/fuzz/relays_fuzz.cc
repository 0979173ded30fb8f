// Fuzzes the readers of the messages by which hubs choose relays, and hold a roll call together.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "sync/link/relay_message.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

template <class RelayMessage>
bool reads_back(std::string_view input) {
  const Result<RelayMessage> message = RelayMessage::parse(input);
  if (message) {
    EXPECT_TRUE(RelayMessage::parse(message->body()) == *message);
  }
  return message.has_value();
}

bool read_relay_message(std::string_view input) {
  const RelayNote note = RelayNote::parse(input).value_or(RelayNote());
  EXPECT_LE(std::max(note.relays.size(), note.outsiders.size()), RelayNote::names_max);
  EXPECT_LE(note.size, RelayNote::size_max);
  const RelayTally tally = RelayTally::parse(input).value_or(RelayTally());
  EXPECT_TRUE(tally.slowest_clock.count() >= 0 && tally.slowest_clock <= RelayTally::clock_max);
  return reads_back<RelayNote>(input) || reads_back<RelayCall>(input) || reads_back<RelayTally>(input);
}

std::string some_relay_message(sim::Rng& rng) {
  if (rng.one_in(8)) return RelayCall{rng.next()}.body();
  if (rng.one_in(3)) {
    RelayTally tally{.number = rng.below(300),
                     .slowest_clock = std::chrono::milliseconds(rng.below(1U << 31))};
    tally.stores.assign(static_cast<std::size_t>(rng.below(5)), "0123456789abcdef");
    return tally.body();
  }
  RelayNote note{.is_relay = rng.one_in(2), .needs_link = rng.one_in(2), .rank = rng.next()};
  note.size = static_cast<std::size_t>(rng.below(1'000));
  note.relays.assign(static_cast<std::size_t>(rng.below(4)), {{1, 2, 3}, note.rank / 2, "10.0.0.7:7946"});
  note.outsiders.assign(static_cast<std::size_t>(rng.below(3)), "hub-3:7946");
  return note.body();
}

const AddTargets relays_added({{.name = "relays", .run = read_relay_message, .seed = some_relay_message}});

}  // namespace
}  // namespace syncline::fuzz
