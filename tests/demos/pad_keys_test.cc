#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "demos/pad/keys.h"
#include "demos/pad/unicode.h"

namespace pad {
namespace {

using Keys = std::vector<Key>;
using Kind = Key::Kind;

// Returns the keys, and expects that they don't depend on how the bytes are split.
Keys keys_in(std::string_view bytes) {
  KeyDecoder decoder;
  Keys keys;
  for (const char& byte : bytes)
    for (const Key& key : decoder.handle_bytes({&byte, 1})) keys.push_back(key);
  EXPECT_EQ(KeyDecoder().handle_bytes(bytes), keys);
  return keys;
}

std::string typed(std::string_view bytes) {
  std::string text;
  for (const Key& key : keys_in(bytes)) text += key.kind == Kind::type ? encode(key.text) : "<key>";
  return text;
}

TEST(PadKeys, CharactersOfEachSizeAreTyped) { EXPECT_EQ(typed("aé漢🙂\t\r"), "aé漢🙂\t\n"); }

TEST(PadKeys, SequencesAndControlCharactersAreKeys) {
  EXPECT_EQ(keys_in("\033[A\033OD\033[3~\x7f\x1a\x03"),
            (Keys{{Kind::up}, {Kind::left}, {Kind::erase}, {Kind::backspace}, {Kind::undo}, {Kind::quit}}));
}

TEST(PadKeys, UnknownKeysTypeNothing) { EXPECT_EQ(typed("w\033[15;2~x\x07y\033z\xc2\x9b"), "wxyz"); }

TEST(PadKeys, InvalidBytesBecomeReplacementCharacters) {
  EXPECT_EQ(typed("\xff|\x80|\xe6\xbc|"), "�|�|�|");
  EXPECT_EQ(typed("\xe0\x80\x80"), "�") << "This form is longer than needed.";
  EXPECT_EQ(typed("\xed\xa0\x80"), "�") << "This is a surrogate.";
  EXPECT_EQ(typed("\xf4\x90\x80\x80"), "�") << "This is above U+10FFFF.";
}

TEST(PadKeys, BrokenSequenceEnds) {
  EXPECT_EQ(keys_in("\033[1\x03"), (Keys{{Kind::quit}}));
  EXPECT_EQ(typed(std::string("\033[").append(KeyDecoder::escape_bytes_max, '1')), "11");
}

TEST(PadKeys, PasteIsOneKeyAndRunsNoCommand) {
  EXPECT_EQ(keys_in("\033[200~x\r\ny\x03\033[A\rz\033[201~!"),
            (Keys{{Kind::paste, U"x\ny\nz"}, {Kind::type, U"!"}}));
}

TEST(PadKeys, LongPasteComesInParts) {
  const Keys keys =
      keys_in(std::string("\033[200~").append(KeyDecoder::paste_characters_max, 'x') + "y\033[201~");
  ASSERT_EQ(keys.size(), 2U);
  EXPECT_EQ(encode(keys[1].text), "y");
}

TEST(PadKeys, SilenceEndsAPasteAndASequence) {
  KeyDecoder decoder;
  EXPECT_EQ(decoder.handle_bytes("\033[200~x\033"), Keys());
  EXPECT_EQ(decoder.handle_silence(), (Keys{{Kind::paste, U"x"}}));
  EXPECT_EQ(decoder.handle_bytes("O"), (Keys{{Kind::type, U"O"}}));
}

}  // namespace
}  // namespace pad
