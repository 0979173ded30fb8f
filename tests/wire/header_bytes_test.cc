// Chunks whose headers travel apart from the characters.
#include <gtest/gtest.h>

#include <algorithm>

#include "crdt/leaf_key.h"
#include "tests/wire/message_checks.h"
#include "tests/wire/random_message.h"
#include "tests/wire/raw_frames.h"
#include "wire/codec.h"

namespace syncline {
namespace {

using test::describe;

std::vector<std::string> encode_apart(const Message& message, bool compresses = false) {
  Encoder encoder;
  if (compresses) encoder.compress_chunks();
  return encoder.encode(message);
}

// Returns the description of the message, or the error's detail.
std::string decode(const std::vector<std::string>& frames) {
  Decoder decoder;
  decoder.accept_all();
  const auto decoded = test::decode_all(decoder, frames);
  return decoded ? describe(decoded->message) : decoded.error().detail;
}

class HeadersApart : public testing::Test {
 protected:
  Chunk chunk_of(const std::vector<IndexedLiveDot>& dots) {
    return {.version = {{0, 1'000'000}},
            .leaves = {{box.keep(leaf_key("note", Type::text, "p")), box.keep(dots)}}};
  }
  // Returns what the receiver says about a chunk in which `from` was replaced.
  std::string decode_with(std::string_view from, std::string_view to) {
    std::string frame = encode_apart(chunk_of({{{0, 1},
                                                0,
                                                "ab\x83XYZ"
                                                "cd",
                                                5}}))
                            .front();
    frame.replace(frame.find(from), from.size(), to);
    test::reseal(frame);
    return decode({frame});
  }

  test::MessageBox box;
};

TEST_F(HeadersApart, OnlyTheFirstByteOfAHeaderStaysBetweenTheCharacters) {
  const Chunk chunk = chunk_of({{{0, 1},
                                 0,
                                 "a\x82"
                                 "1Xä\x80"
                                 "b",
                                 5},
                                {{0, 9},
                                 0,
                                 "\xa3"
                                 "2YZ"},
                                {{0, 10}, 0, "\x81no unit"},
                                {{0, 11}, 7, "\x81s"}});
  const auto frames = encode_apart(chunk);
  EXPECT_NE(frames.front().find("a\x82ä\x80"
                                "b\xa3\x81no unit\x81sH"),
            std::string::npos);
  EXPECT_NE(frames.front().find("\2"
                                "12XYZ"),
            std::string::npos);
  EXPECT_EQ(decode(frames), describe(chunk));
}

TEST_F(HeadersApart, AnyChunkIsDecodedAsItWas) {
  std::size_t split = 0;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    test::Random random(seed);
    const Message chunk = random_message(random, box, Message(Chunk()).index(), 1 + random.below(200));
    const auto has_run = [](const LeafView& leaf) {
      return std::ranges::any_of(leaf.dots,
                                 [](const auto& live) { return live.count > 1 && !live.is_left_out; });
    };
    if (std::ranges::any_of(std::get<Chunk>(chunk).leaves, has_run)) ++split;
    ASSERT_EQ(decode(encode_apart(chunk)), describe(chunk)) << seed;
    ASSERT_EQ(decode(encode_apart(chunk, true)), describe(chunk)) << seed;
  }
  EXPECT_GT(split, 50U);
}

TEST_F(HeadersApart, EditedProseCompressesBetter) {
  constexpr std::string_view words[] = {"the ",    "replica ", "merges ", "each ",
                                        "change ", "of ",      "a ",      "peer "};
  test::Random random(1);
  std::vector<IndexedLiveDot> runs;
  for (std::uint64_t counter = 1; runs.size() < 2'000; counter += 50) {
    std::string run = "\xa2" + random.bytes(1) + static_cast<char>(1 + random.below(4));
    for (int i = 0; i < 3; ++i) run += words[random.below(std::size(words))];
    runs.push_back({{0, counter}, 0, box.keep(run), run.size() - 2});
  }
  const auto apart = encode_apart(chunk_of(runs), true);
  EXPECT_LT(apart.front().size(), 11'800U);  // With the headers between the characters, it takes more.
  EXPECT_EQ(decode(apart), describe(chunk_of(runs)));
}

TEST_F(HeadersApart, BytesThatAreMissingOrLeftOverAreErrors_R_RES_5) {
  EXPECT_EQ(decode_with("\x83", "\x84"), "chunk: bad run");
  EXPECT_EQ(decode_with("\x83", "\x82"), "chunk: headers left over");
  EXPECT_EQ(decode_with("\x83"
                        "c",
                        "\x83\x81"),
            "chunk: bad run");
  EXPECT_EQ(decode_with("\1XYZ", "\4XYZ"), "chunk: headers cut short");
  EXPECT_EQ(decode_with("cdH", "c\xe0H"), "chunk: bad run");
  EXPECT_EQ(decode_with("ab", "ä"), "chunk: bad run");
}

}  // namespace
}  // namespace syncline
