// Fuzzes the decoder of frames: with all messages of a connection, with each message alone, and with what a
// stranger can send.
#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <variant>

#include "tests/fuzz/frames.h"
#include "tests/wire/message_checks.h"
#include "tests/wire/random_message.h"
#include "wire/codec.h"

namespace syncline::fuzz {
namespace {

constexpr std::size_t messages = std::variant_size_v<Message>;
constexpr std::uint64_t messages_max = 4;
// Messages have the types 1, 2, 3..., in the order of Message.
constexpr std::uint8_t any_type = 0;
constexpr std::uint8_t hello_type = 1;
constexpr std::array<const char*, messages + 1> names = {
    "connection", "greeting",  "keyspaces", "tick",     "status",    "push",   "want",         "chunk",
    "refuse",     "addresses", "bye",       "cut",      "ranges",    "sketch", "more_symbols", "ask",
    "ask_prints", "prints",    "feed",      "presence", "ask_count", "count",  "proposal",     "beacon"};
static_assert(names.back() != nullptr, "each message needs a name");

// Decodes a stream up to the first error, because a connection ends there. Refuses other types of messages.
bool decode(std::string_view stream, std::uint8_t type) {
  // Few streams do, because it is slow. The choice depends on the whole stream. Otherwise, a frame that stays
  // the same while others change would travel in each run.
  const bool travels_again = std::hash<std::string_view>()(stream) % 128 == 0;
  FrameSplitter splitter;
  splitter.feed(stream);
  Decoder decoder;
  if (type != hello_type) decoder.accept_all();
  // A few messages reach all that one message leaves for the next. `connection` tries longer streams.
  for (std::uint64_t count = 0; type == any_type || count < messages_max;) {
    const auto frame = splitter.next();
    if (!frame || !*frame) return frame.has_value();
    if (type != any_type && (static_cast<std::uint8_t>((**frame)[3]) & 0x7f) != type) return false;
    const auto decoded = decoder.decode(**frame);
    if (!decoded) return false;
    if (!*decoded) continue;  // The message goes on in the next frame.
    EXPECT_EQ(travels_again ? test::flaw((*decoded)->message) : test::flaw_in_form((*decoded)->message), "");
    ++count;
  }
  return true;
}

std::string encode(std::uint8_t type, sim::Rng& rng) {
  test::Random random(rng.next());
  test::MessageBox box;
  Encoder encoder({.frame_bytes_max = type != hello_type && random.one_in(4) ? 100U : 60'000U});
  const bool compresses = random.one_in(4);
  if (compresses) encoder.compress_chunks();
  std::string stream;
  for (std::uint64_t left = 1 + random.below(messages_max); left > 0; --left) {
    const std::size_t index = type == any_type ? random.below(messages) : type - std::size_t{1};
    const std::size_t size = 1 + random.below(compresses ? 60 : 4);
    for (const std::string& frame : encoder.encode(test::random_message(random, box, index, size)))
      stream += frame;
  }
  return stream;
}

std::vector<Target> all() {
  std::vector<Target> all;
  for (std::uint8_t type = 0; type < names.size(); ++type)
    all.push_back({.name = names[type],
                   .run = [type](std::string_view input) { return decode(input, type); },
                   .seed = [type](sim::Rng& rng) { return encode(type, rng); },
                   .mutate = mutate_frames,
                   .bytes_max = 1'024});
  return all;
}

const AddTargets wire_added(all());

}  // namespace
}  // namespace syncline::fuzz
