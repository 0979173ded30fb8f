// Every message survives encoding and decoding, whatever it contains.
#include "wire/codec.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstring>

#include "crdt/leaf_key.h"
#include "tests/wire/message_checks.h"
#include "tests/wire/random_message.h"

namespace syncline {
namespace {

using test::decode_all;
using test::describe;
using test::MessageBox;
using test::Random;
using test::random_message;

Decoder open_decoder(WireLimits limits = {}) {
  Decoder decoder(limits);
  decoder.accept_all();
  return decoder;
}

TEST(Codec, DecodesWhatWasEncoded) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    MessageBox box;
    Encoder encoder;
    Decoder decoder = open_decoder();
    // On one connection, the encoding of a message depends on those before it.
    for (int i = 0; i < 30; ++i) {
      const Message message =
          random_message(random, box, random.below(std::variant_size_v<Message>), 1 + random.below(40));
      const auto decoded = decode_all(decoder, encoder.encode(message));
      ASSERT_TRUE(decoded) << to_string(decoded.error()) << "\n" << describe(message);
      ASSERT_EQ(describe(decoded->message), describe(message));
    }
  }
}

// Returns a chunk with orders of a shop, or with random bytes.
Chunk chunk_of(MessageBox& box, std::size_t leaves, bool text) {
  Random random(1);
  Chunk chunk;
  for (std::size_t i = 0; i < leaves; ++i) {
    const std::string number = std::to_string(100'000 + i);
    const std::string payload = R"({"order":)" + number + R"(,"state":"delivered","paid":true,"cents":)" +
                                std::to_string(random.below(100'000)) + "}";
    const std::string key = text ? "order-" + number : random.bytes(16);
    chunk.leaves.push_back({box.keep(leaf_key("orders", Type::lww_map, key)),
                            box.keep(std::vector<IndexedLiveDot>{
                                {{0, i + 1}, i << 20, box.keep(text ? payload : random.bytes(32))}})});
  }
  std::sort(chunk.leaves.begin(), chunk.leaves.end(),
            [](const LeafView& a, const LeafView& b) { return a.leaf < b.leaf; });
  return chunk;
}

std::size_t bytes_of(const std::vector<std::string>& frames) {
  std::size_t bytes = 0;
  for (const std::string& frame : frames) bytes += frame.size();
  return bytes;
}

TEST(Codec, ChunksAreCompressedIfItSavesBytesAndThePeerSupportsIt) {
  MessageBox box;
  for (const std::size_t leaves : {5U, 20U, 2'000U})
    for (const bool text : {false, true}) {
      SCOPED_TRACE(testing::Message() << leaves << (text ? " of text" : " of noise"));
      const Chunk chunk = chunk_of(box, leaves, text);
      Encoder plain, compressing;
      compressing.compress_chunks();
      const auto as_it_is = plain.encode(chunk);
      const auto frames = compressing.encode(chunk);
      if (text && leaves > 5) {
        EXPECT_LT(bytes_of(frames) * 2, bytes_of(as_it_is));
      } else {
        EXPECT_EQ(frames, as_it_is);
      }
      Decoder decoder = open_decoder();
      const auto decoded = decode_all(decoder, frames);
      ASSERT_TRUE(decoded) << to_string(decoded.error());
      EXPECT_EQ(describe(decoded->message), describe(chunk));
    }
}

// Tests any content. Most of these messages are too small for compression, but some aren't.
TEST(Codec, DecodesWhatWasCompressed) {
  std::size_t smaller = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    MessageBox box;
    Encoder encoder, plain;
    encoder.compress_chunks();
    Decoder decoder = open_decoder();
    for (int i = 0; i < 4; ++i) {
      const Message message = random_message(random, box, Message(Chunk()).index(), 1 + random.below(400));
      const auto frames = encoder.encode(message);
      if (bytes_of(frames) < bytes_of(plain.encode(message))) ++smaller;
      const auto decoded = decode_all(decoder, frames);
      ASSERT_TRUE(decoded) << to_string(decoded.error()) << "\n" << describe(message);
      ASSERT_EQ(describe(decoded->message), describe(message));
    }
  }
  EXPECT_GT(smaller, 10U);
}

// One byte for each counter, and almost none for its actor.
TEST(Codec, AVersionOfManyWritersIsSmall) {
  Status status;
  for (std::uint32_t actor = 0; actor < 100; ++actor) status.version.push_back({actor, 51});
  Encoder encoder;
  EXPECT_LE(encoder.encode(status).front().size(), 140U);
}

TEST(Codec, MessagesNameAnyOfAMillionKeyspaces) {
  constexpr std::uint32_t last = 999'999;
  for (const Message& message : {Message(Status{.keyspace = last}), Message(AskPrints{.keyspace = last}),
                                 Message(Prints{.keyspace = last}), Message(Push{.keyspace = last})}) {
    Encoder encoder;
    Decoder decoder = open_decoder();
    const auto decoded = decode_all(decoder, encoder.encode(message));
    ASSERT_TRUE(decoded) << to_string(decoded.error());
    EXPECT_EQ(describe(decoded->message), describe(message));
  }
}

TEST(Codec, OneMessageMayNameAHundredThousandWriters) {
  Status status;
  for (std::uint32_t index = 0; index < 100'000; ++index) {
    ActorId actor;
    std::memcpy(actor.bytes.data(), &index, sizeof index);
    status.definitions.push_back(actor);
    status.version.push_back({index, 1});
  }
  Encoder encoder;
  Decoder decoder = open_decoder();
  const auto decoded = decode_all(decoder, encoder.encode(status));
  ASSERT_TRUE(decoded) << to_string(decoded.error());
  EXPECT_EQ(std::get<Status>(decoded->message).version, status.version);
}

// A decoder wants a byte for each symbol, but a column needs less for equal gaps. Found by `make fuzz`.
TEST(Codec, SymbolsWithEqualGapsAreDecoded) {
  Chunk chunk{.by_digests = true};
  for (std::uint64_t symbol = 48; chunk.symbols.size() < 100; symbol += 48) {
    chunk.symbols.push_back(symbol);
    Decoder decoder = open_decoder();
    const auto decoded = decode_all(decoder, Encoder().encode(chunk));
    ASSERT_TRUE(decoded) << chunk.symbols.size() << " symbols: " << to_string(decoded.error());
    EXPECT_EQ(std::get<Chunk>(decoded->message).symbols, chunk.symbols);
  }
}

// The cost of acknowledging while one of up to eight members writes.
TEST(Codec, ACutOfOneBusyWriterIsSmall) {
  Encoder encoder;
  Cut cut{.members = 0x1122334455667788, .epoch = 5, .acknowledged = "\x03", .met = {{0, 900}}};
  EXPECT_EQ(encoder.encode(cut).front().size(), 42U);
  cut = {.members = cut.members, .epoch = 5, .stable = {{0, 900}}};
  EXPECT_EQ(encoder.encode(cut).front().size(), 39U);
}

}  // namespace
}  // namespace syncline
