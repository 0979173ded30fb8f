// How much memory a connection keeps after it transferred a lot. Links live for weeks, so a limit for each
// message isn't enough.
#include <gtest/gtest.h>
#ifdef __APPLE__
#include <malloc/malloc.h>
#else
#include <malloc.h>
#endif

#include <cstdlib>
#include <new>
#include <string>
#include <string_view>

#include "crdt/leaf_key.h"
#include "wire/codec.h"

namespace {

// Memory that this program has allocated. It has only one thread.
std::size_t held_bytes = 0;

std::size_t block_bytes(void* memory) {
#ifdef __APPLE__
  return ::malloc_size(memory);
#else
  return ::malloc_usable_size(memory);
#endif
}

}  // namespace

void* operator new(std::size_t bytes) {
  void* const memory = std::malloc(bytes);
  if (memory == nullptr) std::abort();
  held_bytes += block_bytes(memory);
  return memory;
}
// Not inline, because g++ would then only see free() and report a mismatch.
[[gnu::noinline]] void operator delete(void* memory) noexcept {
  if (memory != nullptr) held_bytes -= block_bytes(memory);
  std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { operator delete(memory); }

namespace syncline {
namespace {

// No part of the stream ends at the end of a frame, so the splitter is never empty.
TEST(FrameSplitter, OnlyNeedsMemoryForOneFrameAndOneFeed_R_RES_1) {
  constexpr std::size_t fed_bytes = 1'000;
  Encoder encoder;
  std::string stream;
  for (int i = 0; i < 10; ++i)
    for (const std::string& frame : encoder.encode(Bye{1, std::string(3'000, 'r')})) stream += frame;
  const std::size_t frame_bytes = stream.size() / 10;
  ASSERT_NE(stream.size() % fed_bytes, 0U);
  FrameSplitter splitter;
  const std::size_t before = held_bytes;
  std::size_t frames = 0;
  for (int round = 0; round < 1'000; ++round) {  // 30 MB.
    for (std::string_view left = stream; !left.empty();) {
      const auto part = left.substr(0, fed_bytes);
      left.remove_prefix(part.size());
      splitter.feed(part);
      while (true) {
        const auto frame = splitter.next();
        ASSERT_TRUE(frame);
        if (!*frame) break;
        ++frames;
      }
      // A growing buffer needs twice the memory for a moment.
      ASSERT_LE(held_bytes - before, 4 * (frame_bytes + fed_bytes)) << "after " << frames << " frames";
    }
  }
  EXPECT_EQ(frames, 10'000U);
}

// Both ends of a connection.
class Codec : public ::testing::Test {
 protected:
  Codec() { decoder_.accept_all(); }

  void carry(const Message& message) {
    std::size_t decoded = 0;
    for (const std::string& frame : encoder_.encode(message)) {
      splitter_.feed(frame);
      for (auto next = splitter_.next(); next && *next; next = splitter_.next()) {
        const auto taken = decoder_.decode(**next);
        ASSERT_TRUE(taken) << to_string(taken.error());
        if (*taken) ++decoded;
      }
    }
    ASSERT_EQ(decoded, 1U);
  }
  // Sends pushes of different sizes. Their actors are known already, because the names of new ones stay as
  // long as the link.
  void carry_pushes(std::size_t count) {
    const std::string leaf = leaf_key("photos", Type::lww_map, "a");
    for (std::size_t i = 0; i < count; ++i) {
      const std::string value(i * 7'919 % 100'000, 'v');
      const RowView row{.leaf = leaf, .has_payload = true, .payload = value};
      carry(Push{.changes = {{.first = i + 1, .rows = {&row, 1}}}});
      carry(Tick{{i, i}});
    }
  }

 private:
  Encoder encoder_;
  Decoder decoder_;
  FrameSplitter splitter_;
};

TEST_F(Codec, DoesNotGrowOverThousandsOfMessages_R_RES_1) {
  carry_pushes(200);
  const std::size_t before = held_bytes;
  carry_pushes(5'000);
  EXPECT_LE(held_bytes, before + 64 * 1'024);
}

// A hub may have thousands of devices, and nearly all of them are idle.
TEST_F(Codec, AnIdleLinkKeepsNoMessageInMemory_R_RES_1) {
  const std::string leaf = leaf_key("photos", Type::lww_map, "a");
  const std::string value(40'000, 'v');
  const RowView row{.leaf = leaf, .has_payload = true, .payload = value};
  const Push push{.changes = {{.first = 1, .rows = {&row, 1}}}};
  Encoder().encode(push);  // All encoders of a thread share their memory.
  const std::size_t before = held_bytes;
  carry(push);
  EXPECT_LE(held_bytes, before + 4'096);
}

TEST_F(Codec, FreesMostMemoryAfterALargeMessage_R_RES_1) {
  constexpr std::size_t mebibyte = std::size_t{1} << 20;
  carry_pushes(200);
  const std::size_t before = held_bytes;
  {
    const std::string value(64 * 1024, 'v');
    std::vector<std::string> keys;
    for (int i = 100; i < 300; ++i) keys.push_back(leaf_key("photos", Type::lww_map, std::to_string(i)));
    std::vector<RowView> rows;
    for (const std::string& key : keys) rows.push_back({.leaf = key, .has_payload = true, .payload = value});
    const ChangeView change{.first = 1, .rows = rows};
    carry(Push{.changes = {change}});  // 12.5 MiB.
  }
  EXPECT_LE(held_bytes, before + mebibyte);
}

}  // namespace
}  // namespace syncline
