// Fuzzes the reader of files that people save, and the parsers of policies and PEM behind it.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <string_view>

#include "net/crypto/pem_text.h"
#include "net/policy.h"
#include "net/text/saved_text.h"
#include "net/text/words.h"
#include "tests/fuzz/target.h"
#include "tests/net/saved_forms.h"

namespace syncline::fuzz {
namespace {

void check_words(const std::string& text) {
  EXPECT_EQ(text.find_first_of(std::string_view("\r\0", 2)), std::string::npos);
  for (LineReader lines(text); lines.next();) {
    for (const std::string_view word : lines.words()) {
      EXPECT_FALSE(word.empty());
      EXPECT_EQ(word.find_first_of(" \t\n#"), std::string_view::npos);
    }
  }
}

void check_policy(std::string_view bytes) {
  const auto policy = Policy::parse(bytes);
  if (!policy) return;
  for (const std::string& warning : policy->warnings()) EXPECT_TRUE(warning.starts_with("line "));
  const AccessRules rules = policy->rules_for("till", false, {});
  EXPECT_EQ(rules.of("votes/pay"), policy->check("till", false, "votes/pay").access);
  EXPECT_TRUE(rules.of("agreed/pay") > Access::none || rules.of("votes/pay") == Access::none);
}

bool read_saved_bytes(std::string_view bytes) {
  check_policy(bytes);
  if (const auto pem = decode_pem(bytes)) {
    EXPECT_TRUE(("\n" + *pem).find("\n-----BEGIN ") != std::string::npos);
  }
  const auto text = decode_saved(bytes);
  if (!text) return false;
  check_words(*text);
  // Lines of ASCII must come back from UTF-16 as they were.
  if (std::all_of(text->begin(), text->end(), [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); })) {
    for (const bool is_big_endian : {false, true})
      EXPECT_EQ(decode_saved((is_big_endian ? "\xfe\xff" : "\xff\xfe") + test::as_utf16(*text, is_big_endian))
                    .value_or("refused"),
                *text);
  }
  return true;
}

std::string some_saved_file(sim::Rng& rng) {
  static constexpr std::array texts = {
      "# name keyspaces access\ntill * write\ntill agreed/pay read\n* votes/* write\n",
      "'till' shop,menu read\ntill agreed/pay read\ntill votes/* write\nphone/ada orders/ read\n",
      "'till' shop,menu none\nphone/* * carry\nphone/ada orders/ read\n",
      "Subject\n-----BEGIN CERTIFICATE-----\nMIIB\nAA==\n-----END CERTIFICATE-----\n",
      "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nAAAA\n-----END EC PRIVATE KEY-----\n"};
  const auto forms = test::saved_forms(rng.pick(texts));
  return std::next(forms.begin(), static_cast<std::ptrdiff_t>(rng.below(forms.size())))->second;
}

const AddTargets saved_added(
    {{.name = "saved", .run = read_saved_bytes, .seed = some_saved_file, .bytes_max = 1'024}});

}  // namespace
}  // namespace syncline::fuzz
