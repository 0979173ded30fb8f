// Encryption without sockets: two streams whose bytes the test carries.
#include "net/tls/tls_stream.h"

#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/folder.h"

namespace syncline {
namespace {

using Side = TlsStream::Side;

std::shared_ptr<const TlsContext> context(const std::string& text) {
  const Folder folder;
  std::ofstream(folder / "secret") << text;
  auto read = TlsContext::read({.secret = folder / "secret"}, "test");
  EXPECT_TRUE(read);
  return *read;
}

const std::string secret = std::string(64, '1');

// Carries bytes until both streams are open. Returns false if one fails.
bool shake(TlsStream& dialled, TlsStream& accepted) {
  std::string bytes;
  TlsStream* next = &dialled;
  while (next->state() == TlsStream::State::shaking) {
    std::string_view rest = bytes;
    if (!next->shake_hands(rest)) return false;
    bytes = next->take_output();
    next = next == &dialled ? &accepted : &dialled;
  }
  return true;
}

std::string read_all(TlsStream& stream, std::string_view bytes) {
  std::array<char, 16'384> memory{};
  std::string all;
  while (true) {
    const auto plain = stream.decrypt(bytes, memory);
    EXPECT_TRUE(plain);
    if (!plain || plain->empty()) return all;
    all += *plain;
  }
}

TEST(TlsStream, CarriesFramesOfAnySize) {
  TlsStream a(context(secret), Side::dialled);
  TlsStream b(context(secret), Side::accepted);
  ASSERT_TRUE(shake(a, b));
  const std::vector<std::string> frames = {"one", std::string(100'000, 'x'), "three"};
  const std::string bytes = *a.encrypt(frames);
  EXPECT_EQ(bytes.find("three"), std::string::npos);
  EXPECT_EQ(read_all(b, bytes), frames[0] + frames[1] + frames[2]);
  EXPECT_EQ(read_all(a, *b.encrypt({"answer"})), "answer");
}

TEST(TlsStream, SmallFramesShareARecord) {
  TlsStream a(context(secret), Side::dialled);
  TlsStream b(context(secret), Side::accepted);
  ASSERT_TRUE(shake(a, b));
  const std::vector<std::string> frames(100, "frame");
  const std::string bytes = *a.encrypt(frames);
  EXPECT_LT(bytes.size(), 500U + 50U);
}

TEST(TlsStream, ChangesItsKeyWhileDataFlows) {
  TlsStream a(context(secret), Side::dialled, 3);
  TlsStream b(context(secret), Side::accepted);
  ASSERT_TRUE(shake(a, b));
  std::vector<std::size_t> sizes;
  for (int i = 0; i < 10; ++i) {
    const std::string bytes = *a.encrypt({std::to_string(i)});
    sizes.push_back(bytes.size());
    EXPECT_EQ(read_all(b, bytes), std::to_string(i));
  }
  EXPECT_EQ(sizes[0], sizes[1]);
  EXPECT_GT(sizes[2], sizes[1]) << "the third record brings a new key";
}

TEST(TlsStream, RefusesAnotherSecret) {
  TlsStream a(context(std::string(64, '2')), Side::dialled);
  TlsStream b(context(secret), Side::accepted);
  EXPECT_FALSE(shake(a, b));
  EXPECT_FALSE(a.proof());
  EXPECT_FALSE(b.proof());
}

TEST(Secrets, AreWholeLinesOfHexadecimalDigits) {
  const auto two = parse_secrets("# made today\r\n" + secret + "\r\n\n" + std::string(64, 'a'));
  ASSERT_TRUE(two);
  ASSERT_EQ(two->size(), 2U);
  EXPECT_EQ(two->front().key, std::string(32, '\x11'));
  EXPECT_NE(two->front().label, two->back().label);
  for (const std::string& text :
       {std::string(), std::string("password"), std::string(63, '1'), std::string(64, 'g'), secret + " 1"}) {
    EXPECT_FALSE(parse_secrets(text)) << text;
  }
}

}  // namespace
}  // namespace syncline
