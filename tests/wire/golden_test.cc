// Frames that this release writes and reads. Peers of the last release must be able to read them, too.
//
// If the bytes of a message change, move its file to the folder of the last release, such as `0.8`. Those
// frames are only decoded, for as long as that release is supported.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include "crdt/leaf_key.h"
#include "tests/support/source_path.h"
#include "tests/wire/message_checks.h"
#include "tests/wire/random_message.h"
#include "wire/codec.h"

namespace syncline {
namespace {

using test::decode_all;
using test::describe;
using test::MessageBox;

std::string file(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  EXPECT_TRUE(in) << path;
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

std::string golden_path(const std::string& name) { return source_path("tests/wire/golden/") + name + ".hex"; }

// Returns the bytes as text, with 16 bytes on each line.
std::string to_hex(std::string_view bytes) {
  static constexpr char digits[] = "0123456789abcdef";
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const auto value = static_cast<std::uint8_t>(bytes[i]);
    text += {digits[value >> 4], digits[value & 15], i % 16 == 15 || i + 1 == bytes.size() ? '\n' : ' '};
  }
  return text;
}

std::string from_hex(const std::string& text) {
  std::string bytes;
  std::istringstream in(text);
  for (std::string digits; in >> digits;) bytes.push_back(static_cast<char>(std::stoi(digits, nullptr, 16)));
  return bytes;
}

ActorId actor(std::uint8_t byte) {
  ActorId id;
  id.bytes.fill(byte);
  return id;
}

struct Golden {
  const char* name;
  Message message;
  // Only decoded, because another version of the library may compress to other bytes.
  bool compressed = false;
};

constexpr std::uint64_t hlc = std::uint64_t{1'767'225'600'000} << 16;
constexpr DigestPair digests{{1, 2}, {3, 4}};

// Returns a push with two writers, a counter and a set, a removal, a dependency, and a caller's timestamp.
Message large_push(MessageBox& box) {
  const std::string likes = leaf_key("likes", Type::pn_counter, actor(0xaa).view());
  const std::string apples = leaf_key("cart", Type::or_set, "apples");
  const std::string pears = leaf_key("cart", Type::or_set, "pears");
  const std::string name = leaf_key("user", Type::lww_map, std::string_view("na\0me", 5));
  return Push{
      .keyspace = 1,
      .definitions = {actor(0xaa), actor(0xbb)},
      .changes = {
          {.actor = 0,
           .first = 8,
           .hlc = hlc,
           .rows = box.keep(std::vector<RowView>{{.leaf = box.keep(apples), .has_payload = true},
                                                 {.leaf = box.keep(likes),
                                                  .removed = box.keep(std::vector<IndexedRange>{{0, 5}}),
                                                  .has_payload = true,
                                                  .payload = "\x01\x02\x03"}})},
          {.actor = 1,
           .first = 1,
           .hlc = hlc + 3,
           .dependencies = box.keep(std::vector<IndexedDot>{{0, 9}}),
           .rows = box.keep(std::vector<RowView>{
               {.leaf = box.keep(apples), .removed = box.keep(std::vector<IndexedRange>{{0, 8}})},
               {.leaf = box.keep(pears), .has_payload = true},
               {.leaf = box.keep(name), .has_payload = true, .stamp = 42, .payload = "Ada"}})},
      }};
}

Message chunk(MessageBox& box) {
  Chunk chunk{.keyspace = 1,
              .pass = 7,
              .number = 2,
              .definitions = {actor(0xaa)},
              .version = {{0, 900}, {1, 12}},
              .new_round = true,
              .full = true,
              .closing = true,
              .digests = digests};
  for (std::uint64_t i = 0; i < 12; ++i) {
    chunk.leaves.push_back(
        {box.keep(leaf_key("map", Type::lww_map, "field" + std::to_string(10 + i))),
         box.keep(std::vector<IndexedLiveDot>{
             {{static_cast<std::uint32_t>(i / 10), 100 + 37 * i % 64}, hlc + (i << 18), "value"}})});
  }
  chunk.leaves.push_back({box.keep(leaf_key("set", Type::or_set, "both")),
                          box.keep(std::vector<IndexedLiveDot>{{{0, 3}, 0, ""}, {{1, 4}, 0, ""}})});
  chunk.leaves.push_back({box.keep(leaf_key("set", Type::or_set, "gone")), {}});
  chunk.dead = {{{0, 5}, box.keep(leaf_key("map", Type::lww_map, "old"))},
                {{0, 6}, box.keep(leaf_key("map", Type::lww_map, "older"))}};
  return chunk;
}

Message compressed_chunk(MessageBox& box) {
  Chunk chunk{.pass = 7, .version = {{0, 80}}};
  for (std::uint64_t i = 0; i < 80; ++i)
    chunk.leaves.push_back(
        {box.keep(leaf_key("orders", Type::lww_map, "order-" + std::to_string(100 + i))),
         box.keep(std::vector<IndexedLiveDot>{
             {{0, i + 1}, hlc, box.keep("paid in cash: " + std::to_string(i * i * 7'919 % 100'003))}})});
  return chunk;
}

std::vector<Golden> goldens(MessageBox& box) {
  const RowView row{.leaf = box.keep(leaf_key("cart", Type::or_set, "apples")), .has_payload = true};
  return {
      {"hello", Hello{.protocol = 1,
                      .reads = 0,
                      .cluster = "corner-shop",
                      .node = actor(0x11).bytes,
                      .address = "10.0.0.7:7946"}},
      {"hello_reads", Hello{.reads = 1, .cluster = "corner-shop", .node = actor(0x11).bytes}},
      {"hello_attached",
       Hello{.reads = 0, .cluster = "corner-shop", .node = actor(0x11).bytes, .attached = true}},
      {"hello_release", Hello{.cluster = "corner-shop", .node = actor(0x11).bytes, .release = {1, 2, 3}}},
      {"feed", Feed{Feed::Kind::none}},
      {"keyspaces", Keyspaces{{"shop", "staff"}}},
      {"keyspaces_with_hashes", Keyspaces{{"shop", "staff"}, {{1, 2}, {0x1122334455667788, 4}}}},
      {"keyspaces_with_prefixes",
       Keyspaces{.names = {"a/shop"}, .prefixes = std::vector<std::string>{"a/", "b/"}}},
      {"keyspaces_with_refusals", Keyspaces{.refusals = {{"shop", 3}, {"staff", 0}}}},
      {"hello_waiting", Hello{.reads = 0,
                              .cluster = "corner-shop",
                              .node = actor(0x11).bytes,
                              .attached = true,
                              .has_waiting = true}},
      {"hello_ephemeral",
       Hello{.reads = 0, .cluster = "corner-shop", .node = actor(0x11).bytes, .ephemeral = true}},
      {"hello_quiet", Hello{.reads = 0,
                            .cluster = "corner-shop",
                            .node = actor(0x11).bytes,
                            .attached = true,
                            .idle_seconds = 50,
                            .chooses_keyspaces = true}},
      {"tick", Tick{{0x1122334455667788, 0x99aabbccddeeff00}}},
      {"status", Status{.keyspace = 1,
                        .definitions = {actor(0xaa)},
                        .version = {{0, 900}, {1, 12}},
                        .has_digests = true,
                        .digests = digests,
                        .reply = true}},
      {"status_with_rest", Status{.keyspace = 1,
                                  .definitions = {actor(0xbb)},
                                  .version = {{1, 12}},
                                  .has_digests = true,
                                  .digests = digests,
                                  .rest = Rest{{5, 6}, 2, 3},
                                  .knows = 1,
                                  .more = true}},
      {"status_with_question", Status{.keyspace = 1, .question = 300}},
      {"status_with_answer", Status{.keyspace = 1, .has_digests = true, .digests = digests, .answer = 300}},
      {"status_in_doubt",
       Status{.keyspace = 1, .has_digests = true, .digests = digests, .answer_in_doubt = 300}},
      {"status_of_many",
       Status{.keyspace = 1,
              .version = {{0, 1}, {1, 900}, {2, 3}, {3, 3}, {7, 3}, {300, 5}, {301, 1'000'000}, {302, 6}}}},
      {"push", Push{.definitions = {actor(0xaa)},
                    .changes = {{.actor = 0, .first = 1, .hlc = hlc, .rows = box.keep(std::vector{row})}}}},
      {"push_large", large_push(box)},
      {"want", Want{.keyspace = 1,
                    .definitions = {actor(0xaa)},
                    .version = {{0, 900}},
                    .pass = 7,
                    .full = true,
                    .has_resume = true,
                    .resume = {.base = {{0, 1}},
                               .start = {{0, 900}},
                               .from_nothing = true,
                               .cursor = leaf_key("cart", Type::or_set, "apples")}}},
      {"want_by_digests", Want{.keyspace = 1,
                               .definitions = {actor(0xaa)},
                               .version = {{0, 900}},
                               .pass = 8,
                               .by_digests = true,
                               .leaves = 300,
                               .salt = 0x0123456789abcdef,
                               .ranges = {.bits = 2, .ranges = {0, 1, 2, 3}, .digests = {1, 2, 3, 0xffff}},
                               .lost = {leaf_key("cart", Type::or_set, "apples")}}},
      {"chunk", chunk(box)},
      {"chunk_compressed", compressed_chunk(box), true},
      {"chunk_with_headers",
       Chunk{.pass = 7,
             .version = {{0, 20}},
             .leaves = {{box.keep(leaf_key("note", Type::text, "p")),
                         box.keep(std::vector<IndexedLiveDot>{{{0, 1}, 0, "\xa0Hi", 3},
                                                              {{0, 9}, 0, "\x82\x81\x01ä!", 3}})}}}},
      {"chunk_with_frontier", Chunk{.keyspace = 1,
                                    .pass = 7,
                                    .version = {{0, 900}, {1, 12}},
                                    .closing = true,
                                    .digests = digests,
                                    .frontier = {1}}},
      {"chunk_with_erasures", Chunk{.keyspace = 1,
                                    .pass = 7,
                                    .version = {{0, 900}, {1, 12}},
                                    .closing = true,
                                    .digests = digests,
                                    .erasures = std::vector<IndexedRange>{{0, 300, 2}, {1, 12, 1}}}},
      {"chunk_by_digests", Chunk{.keyspace = 1,
                                 .pass = 8,
                                 .version = {{0, 900}},
                                 .new_round = true,
                                 .by_digests = true,
                                 .symbols = {7, 0xffffffffffff}}},
      {"ranges", Ranges{1, 8, 301, {.bits = 4, .ranges = {4, 5, 6, 7}, .digests = {1, 2, 3, 4}}}},
      {"sketch", Sketch{.keyspace = 1,
                        .pass = 8,
                        .list = {.bits = 4, .ranges = {5, 7}},
                        .cells = {0x1122334455667788, 0, 0x99aabbccddeeff00}}},
      {"more_symbols", MoreSymbols{1, 8, 12}},
      {"refuse", Refuse{1, 7, "busy"}},
      {"addresses", Addresses{{"10.0.0.7:7946", "[::1]:7947"}}},
      {"addresses_with_prefixes", Addresses{{"10.0.0.7:7946"}, std::vector<std::string>{"a/"}}},
      {"bye", Bye{7, "wrong cluster"}},
      {"bye_unsupported", Bye{7, "upgrade the older program"}},
      {"bye_at_limit", Bye{9, "too many keyspaces"}},
      {"bye_denied", Bye{19, "no access"}},
      {"bye_for_good", Bye{16, "this node leaves the cluster", true}},
      {"presence",
       NodeList{.restarts = true,
                .present = {{.node = actor(0x11).bytes,
                             .hub = actor(0x11).bytes,
                             .name = "hub-1",
                             .address = "10.0.0.7:7946",
                             .age_ms = 86'400'000},
                            {.node = actor(0x22).bytes, .hub = actor(0x11).bytes, .name = "till-1"},
                            {.node = actor(0x33).bytes, .hub = actor(0x11).bytes}},
                .gone = {actor(0x44).bytes},
                .left = {actor(0x55).bytes}}},
      {"presence_with_tags", NodeList{.present = {{.node = actor(0x22).bytes, .hub = actor(0x11).bytes},
                                                  {.node = actor(0x33).bytes,
                                                   .hub = actor(0x11).bytes,
                                                   .tags = {300, {{"app", "till 2"}, {"idle", ""}}}}},
                                      .tags = {1, {{"zone", "a"}}}}},
      {"cut", Cut{.keyspace = 1,
                  .definitions = {actor(0xaa)},
                  .members = 0x1122334455667788,
                  .epoch = 300,
                  .acknowledged = "\x05",
                  .stable = {{0, 900}},
                  .stable_heard = {{1, 12}},
                  .met = {{0, 905}},
                  .heard = {{0, 907}, {1, 13}}}},
      {"ask", Ask{.keyspace = 1,
                  .asker = actor(0xaa),
                  .leaf = leaf_key("stock", Type::bounded_counter, {}),
                  .bytes = "\x05"}},
      {"ask_count", AskCount{.keyspace = 1,
                             .number = 7,
                             .kind = AskCount::Kind::have_version,
                             .needed = 2,
                             .members = {0x1122334455667788, 5},
                             .version = {{actor(0xaa), 4}}}},
      {"ask_count_of_hubs", AskCount{.keyspace = 1,
                                     .number = 7,
                                     .kind = AskCount::Kind::hubs_have_version,
                                     .needed = 2,
                                     .version = {{actor(0xaa), 4}}}},
      {"ask_count_of_hubs_with_all",
       AskCount{.keyspace = 1, .number = 7, .kind = AskCount::Kind::hubs_have_all, .needed = 2}},
      {"count", Counted{7, 2}},
      {"proposal", Proposal{1, "a vote"}},
      {"beacon", Beacon{.keyspace = 1,
                        .sender = actor(0x11),
                        .name = "ada",
                        .number = 300,
                        .hops = 2,
                        .after = {{actor(0xaa), 4}},
                        .value = "line 7"}},
      {"ask_prints", AskPrints{.keyspace = 1, .above = {{actor(0xaa), 4}, {actor(0xbb), 0}}}},
      {"prints", Prints{.keyspace = 1,
                        .kind = Prints::Kind::answer,
                        .known = {{actor(0xaa), 300, {{5, 0x11223344}, {200, 1}}}, {actor(0xbb), 0, {}}}}},
  };
}

TEST(Golden, FramesOfThisReleaseAreDecoded_R_UPG_1) {
  MessageBox box;
  for (const Golden& golden : goldens(box)) {
    SCOPED_TRACE(golden.name);
    Decoder decoder;
    decoder.accept_all();
    const auto decoded = decode_all(decoder, {from_hex(file(golden_path(golden.name)))});
    ASSERT_TRUE(decoded) << to_string(decoded.error());
    EXPECT_EQ(describe(decoded->message), describe(golden.message));
  }
}

// These have shorter structs, and no Hello names a release.
TEST(Golden, FramesOfTheLastReleaseAreDecoded_R_UPG_1) {
  MessageBox box;
  std::ptrdiff_t count = 0;
  for (const Golden& golden : goldens(box)) {
    const std::string path = golden_path(std::string("0.8/") + golden.name);
    if (!std::filesystem::exists(path)) continue;
    SCOPED_TRACE(golden.name);
    ++count;
    Decoder decoder;
    decoder.accept_all();
    const auto decoded = decode_all(decoder, {from_hex(file(path))});
    ASSERT_TRUE(decoded) << to_string(decoded.error());
    EXPECT_EQ(describe(decoded->message), describe(golden.message));
  }
  EXPECT_EQ(count,
            std::distance(std::filesystem::directory_iterator(source_path("tests/wire/golden/0.8")), {}));
}

TEST(Golden, TheSameMessagesMakeTheSameBytes) {
  MessageBox box;
  for (const Golden& golden : goldens(box)) {
    if (golden.compressed) continue;
    Encoder encoder;
    const auto frames = encoder.encode(golden.message);
    ASSERT_EQ(frames.size(), 1U);
    EXPECT_EQ(to_hex(frames.front()), file(golden_path(golden.name))) << golden.name;
  }
}

// The state that both ends keep between pushes is also a part of the format.
TEST(Golden, ALaterPushDependsOnEarlierOnes) {
  MessageBox box;
  const std::string pears = leaf_key("cart", Type::or_set, "pears");
  const std::string last = leaf_key("last", Type::lww_map, "a.txt");
  const auto push = [&](std::uint64_t counter, std::uint64_t stamp) {
    return Push{.changes = {{.actor = 0,
                             .first = counter,
                             .hlc = hlc + counter * 70'000,
                             .rows = box.keep(std::vector<RowView>{
                                 {.leaf = pears, .removed = box.keep(std::vector<IndexedRange>{{0, 1}})},
                                 {.leaf = last, .has_payload = true, .stamp = stamp, .payload = "v"}})}}};
  };
  Encoder encoder;
  Decoder decoder;
  decoder.accept_all();
  ASSERT_TRUE(decode_all(decoder, encoder.encode(Push{.definitions = {actor(0xaa)}})));
  ASSERT_TRUE(decode_all(decoder, encoder.encode(push(2, 4711))));
  const Push later = push(4, 4712);
  EXPECT_EQ(to_hex(encoder.encode(later).front()), file(golden_path("push_later")));
  const auto decoded = decode_all(decoder, {from_hex(file(golden_path("push_later")))});
  ASSERT_TRUE(decoded) << to_string(decoded.error());
  EXPECT_EQ(describe(decoded->message), describe(later));
}

TEST(Golden, TheProtocolPageExplainsTheGoldenPush) {
  EXPECT_NE(file(source_path("wire/README.md")).find(file(golden_path("push"))), std::string::npos);
}

}  // namespace
}  // namespace syncline
