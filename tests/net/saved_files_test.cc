// Policies, tokens, secrets and PEM files as people save them, and the messages about wrong ones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "net/crypto/secrets.h"
#include "net/crypto/tokens.h"
#include "net/policy.h"
#include "net/text/line_warnings.h"
#include "net/text/saved_text.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"
#include "tests/net/saved_forms.h"

namespace syncline {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

std::vector<std::string> warnings_about(const std::string& policy) {
  const auto parsed = Policy::parse(policy);
  return parsed ? parsed->warnings() : std::vector{"refused: " + parsed.error().detail};
}

TEST(SavedPolicy, KeepsItsFirstAndLastRevocationInEachForm_R_SEC_3) {
  for (const auto& [form, text] : test::saved_forms("ada * none\n* shop write # all\nbob * none\n")) {
    const auto policy = Policy::parse(text);
    ASSERT_TRUE(policy) << form << ": " << policy.error().detail;
    EXPECT_EQ(policy->check("ada", false, "shop").access, Access::none) << form;
    EXPECT_EQ(policy->check("bob", false, "shop").access, Access::none) << form;
    EXPECT_EQ(policy->check("cleo", false, "shop").access, Access::write) << form;
    EXPECT_THAT(policy->warnings(), IsEmpty()) << form;
  }
}

TEST(SavedPolicy, HasTheSameKeyspacesInUtf16) {
  const std::string name("\xfc\0\x3d\xd8\x00\xde", 6);  // One letter of two bytes, and one of four.
  const auto policy =
      Policy::parse("\xff\xfe" + test::as_utf16("ada ", false) + name + test::as_utf16(" read", false));
  ASSERT_TRUE(policy);
  EXPECT_EQ(policy->check("ada", false, "\u00fc\U0001f600").access, Access::read);
}

TEST(SavedPolicy, KeepsKeyspacesWithUnusualCharacters) {
  for (const std::string keyspace : {"a\u3000b", "a\u00a0b", "voil\u00e0", "a\u200db"}) {
    const auto policy = Policy::parse("ada " + keyspace + " read\n");
    ASSERT_TRUE(policy) << keyspace;
    EXPECT_EQ(policy->check("ada", false, keyspace).access, Access::read) << keyspace;
  }
}

TEST(SavedPolicy, IsRefusedIfOnlyAGuessCouldTellItsEncoding) {
  const std::string half_a_pair("\xff\xfe#\0\x3d\xd8", 6);
  for (const std::string& text :
       {std::string("ada Dvo\xf8\xe1k read\n"), test::as_utf16("ada * read\n", false),
        test::as_utf16("ada * read\n", true), half_a_pair})
    EXPECT_THAT(warnings_about(text),
                ElementsAre(AllOf(StartsWith("refused: "), HasSubstr("file as UTF-8"))));
}

TEST(SavedPolicy, IsRefusedIfLinesInAnotherEncodingWereAppended_R_SEC_3) {
  const std::string first = "* shop write\n# stolen";
  for (const std::string last : {"\nada * none\n", "\nabel * none\n"}) {
    const auto wide = Policy::parse(first + test::as_utf16(last, false));
    ASSERT_FALSE(wide);
    EXPECT_THAT(wide.error().detail, StartsWith("line 3: this isn't UTF-8"));
    EXPECT_FALSE(Policy::parse("\xff\xfe" + test::as_utf16(first + "\n", false).append(last)));
    EXPECT_FALSE(Policy::parse("\xff\xfe" + test::as_utf16(first, false) + last));
  }
}

TEST(PolicyMistakes, AreRefusedIfTheyCanGiveMoreThanWasMeant) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"\"ada\" * none", "has quotes"},
      {"\u201cada\u201d * none", "has quotes"},
      {"ada 'shop' none", "has quotes"},
      {"ada,bob * none", "looks like a list"},
      {"ada shop;menu none", "looks like a list"},
      {"phone/? * none", "looks like a pattern"},
      {"phone/ * none", "ends with a slash"},
      {"user:eve|user:bob * none", "looks like a list"},
      {"j\u00fcrgen * none", "matches no node"},
      {"ada sh\u200bop none", "invisible character"},
      {"user:* notes/{user}* write", "longer id"},
      {"user:* notes/{org}-{user} read", "longer values"},
      {"* {user}/* write", "choose any keyspace"},
      {"user:staff:* {groups} write", "choose any keyspace"},
      {"user:* team/{nickname} none", "users can edit"},
      {"user:* team/{/preferred_username} write", "users can edit"},
      {"user:* team/{address.country} write", "users can edit"},
      {"phone/ada,phone/bob shop read", "no effect, because line 2 gives write"},
      {"phone/ada shop read", "no effect, because line 2 gives write"}};
  for (const auto& [line, words] : cases) {
    EXPECT_THAT(warnings_about("# Phones\nphone/* * write\n" + line),
                ElementsAre(AllOf(StartsWith("refused: line 3: "), HasSubstr(words))));
  }
}

TEST(PolicyMistakes, AreAllNamedAtOnce) {
  EXPECT_THAT(warnings_about("'ada' * none\nbob shop read\neve, * none"),
              ElementsAre(AllOf(StartsWith("refused: line 1: "), HasSubstr("; line 3: "))));
}

TEST(PolicyMistakes, AreWarningsIfTheyGrantNothing) {
  for (const std::string line :
       {"'ada' shop write", "ada,bob shop write", "ada shop/ read", "//ada * write", "//ada * none"})
    EXPECT_THAT(warnings_about(line), ElementsAre(StartsWith("line 1: "))) << line;
}

TEST(PolicyMistakes, LeaveAWayToRevokeAnIdWithAComma) {
  const Policy policy = Policy::parse("user:* shop write\nuser:cn=eve%2Cou=a%20b * none").value();
  EXPECT_EQ(policy.check("user:cn=eve,ou=a b", false, "shop").access, Access::none);
  EXPECT_EQ(policy.check("user:cn=eve%2Cou=a b", false, "shop").access, Access::write);
}

TEST(PolicyWarnings, LeaveOrdinaryPoliciesAlone) {
  EXPECT_THAT(warnings_about("phone/* * read\nphone/* orders write\nphone/ada * none\nphone/ada menu write\n"
                             "hub-1 agreed/grants read\nuser:staff:* {user} write\n"
                             "till * write\ntill agreed/pay none\nhub-1 * carry\nbob bob's-caf\u00e9 read\n"),
              IsEmpty());
}

TEST(PolicyWarnings, AreCountedBeyondALimit) {
  std::string policy;
  for (int i = 0; i < 100; ++i) policy += "'ada' * read\n";
  const std::vector<std::string> warnings = warnings_about(policy);
  ASSERT_EQ(warnings.size(), LineWarnings::count_max + 1);
  EXPECT_EQ(warnings.back(), "line 21: further warnings begin here, 80 in all");
}

TEST(SavedSecret, GivesTheSameKeyInEachForm) {
  std::string digits;
  std::string key;
  for (int i = 0; i < 16; ++i) digits += "0aff", key += "\x0a\xff";
  auto forms = test::saved_forms(digits + "\n# The old one\n" + std::string(64, '1') + "\n");
  forms["capitals"] = test::replaced(test::replaced(forms["plain"], 'a', "A"), 'f', "F");
  for (const auto& [form, text] : forms) {
    const auto secrets = parse_secrets(text);
    ASSERT_TRUE(secrets) << form << ": " << secrets.error().detail;
    ASSERT_EQ(secrets->size(), 2U) << form;
    EXPECT_EQ(secrets->front().key, key) << form;
  }
}

TEST(SavedTokens, AreEqualInEachForm) {
  const NewToken made = *make_token("ada", std::chrono::sys_days(std::chrono::days(30'000)), {"old"});
  for (const auto& [form, text] : test::saved_forms(made.device_file))
    EXPECT_EQ(parse_token(text).value_or(Token()), *parse_token(made.device_file)) << form;
  const TokenList plain = *TokenList::parse(made.hub_line);
  auto lists = test::saved_forms(made.hub_line);
  lists["capitals"] = test::replaced(made.hub_line.substr(0, 64), 'a', "A") + made.hub_line.substr(64);
  for (const auto& [form, text] : lists)
    EXPECT_EQ(TokenList::parse(text).value_or(TokenList()).all(), plain.all()) << form;
}

TEST(SavedTokens, WarnOfWordsThatCountAsFormerNames) {
  const auto list = TokenList::parse(std::string(64, 'a') + " ada 2030-01-01 eve\n\n" + std::string(64, 'b') +
                                     " bob 2030-01-01 ada 2029-01-01\n");
  ASSERT_TRUE(list);
  EXPECT_THAT(list->warnings(), ElementsAre(StartsWith("line 3: bob may write as ada"),
                                            StartsWith("line 3: 2029-01-01 counts as a former name")));
}

TEST(SavedTokens, NeverShowATokenInAnError) {
  const std::string token = "syncline_" + std::string(64, 'b');
  const auto twice = parse_token(token + " ada 2030-01-01 " + token + " ada 2030-01-01");
  ASSERT_FALSE(twice);
  EXPECT_THAT(twice.error().detail, AllOf(StartsWith("line 1: "), Not(HasSubstr("bbbb"))));
}

class SavedFiles : public ::testing::Test, protected test::CertificateFiles {
 protected:
  static NodeOptions secured(Security security) {
    NodeOptions options = test::quick();
    options.security = std::move(security);
    return options;
  }
  static std::string error_of(Security security) {
    Replica replica = *Replica::open();
    const auto node = Node::start(replica, secured(std::move(security)));
    return node ? "started" : node.error().detail;
  }

  const KeyPair foreign = *make_authority("test", test::hour);
  const KeyPair pair = *make_certificate(authority, "hub", test::hour);
  const Security good{.authority = file("authority", authority.certificate),
                      .certificate = file("certificate", pair.certificate),
                      .key = file("key", pair.key)};
};

TEST_F(SavedFiles, PemWorksInEachForm) {
  const auto forms_of = [](const std::string& pem) {
    auto forms = test::saved_forms(pem);
    for (const char* const damaged : {"blanks", "empty lines", "non-breaking spaces", "spaces without width"})
      forms.erase(damaged);
    forms["a block in a comment"] = "# -----BEGIN CERTIFICATE-----\n" + pem;
    forms["text around"] = "Subject: it's ours\n" + pem + "The end\n";
    return forms;
  };
  const auto authorities = forms_of(foreign.certificate + authority.certificate);
  const auto certificates = forms_of(pair.certificate);
  for (const auto& [form, key] : forms_of(pair.key)) {
    file("authority", authorities.at(form));
    file("certificate", certificates.at(form));
    file("key", key);
    const test::Peer hub(secured(good));
    ASSERT_TRUE(hub.node) << form;
    EXPECT_THAT(hub.node->file_warnings(), IsEmpty()) << form;
    EXPECT_EQ(inspect_keys(authorities.at(form)).value_or(std::vector<KeyContent>()).size(), 2U) << form;
    EXPECT_TRUE(make_certificate({forms_of(authority.certificate)[form], forms_of(authority.key)[form]},
                                 "till", test::hour))
        << form;
  }
}

TEST_F(SavedFiles, ThatAreWrongAreNamedWithTheCause) {
  struct Case {
    std::string Security::*role;
    std::string text;
    std::string cause;
  };
  const std::string damaged = test::replaced(pair.certificate, 'M', "!");
  const std::vector<Case> cases = {
      {&Security::authority, "", "it is empty"},
      {&Security::authority, pair.certificate, "it is the certificate of a node"},
      {&Security::authority, authority.key, "it contains a private key, but no certificate"},
      {&Security::authority, authority.certificate + damaged, "damaged"},
      {&Security::authority, authority.certificate + " " + foreign.certificate, "a line of its own"},
      {&Security::authority, test::replaced(foreign.certificate, '\n', " ") + "\n" + authority.certificate,
       "a line of its own"},
      {&Security::authority, authority.certificate + test::replaced(foreign.certificate, '\n', "\n\n"),
       "damaged"},
      {&Security::key, test::replaced(pair.key, '\n', "\\n"), "a line of its own"},
      {&Security::certificate, pair.key, "it contains a private key, but no certificate"},
      {&Security::certificate, pair.certificate.substr(0, 200), "cut off"},
      {&Security::certificate, authority.certificate + pair.certificate, "must be the first"},
      {&Security::certificate, std::string("\x30\x82\x01\x00", 4), "it is binary"},
      {&Security::key, pair.certificate, "it contains a certificate, but no private key"},
      {&Security::key, authority.key, "it doesn't belong to the certificate " + good.certificate},
      {&Security::key, *make_secret(), "it isn't PEM"},
      {&Security::tokens, pair.key, "line 1: it must begin with a hash"},
      {&Security::policy, std::string("a b read\n\0", 10), "line 2: this isn't UTF-8"}};
  for (const Case& each : cases) {
    Security security = good;
    security.*each.role = file("wrong", each.text);
    EXPECT_THAT(error_of(security), AllOf(HasSubstr(security.*each.role), HasSubstr(each.cause)));
  }
}

TEST_F(SavedFiles, ThatCannotBeReadAreNamedWithTheCause) {
  const Folder folder;
  const std::string directory = folder / ".";
  for (const auto role :
       {&Security::authority, &Security::certificate, &Security::key, &Security::tokens, &Security::policy}) {
    Security security = good;
    security.*role = directory;
    EXPECT_THAT(error_of(security), HasSubstr("can't be read: " + directory + " (Is a directory)"));
  }
  EXPECT_THAT(error_of({.secret = directory}), HasSubstr("(Is a directory)"));
  EXPECT_THAT(error_of({.authority = good.authority, .token = directory}), HasSubstr("(Is a directory)"));
  EXPECT_THAT(error_of({.secret = file("large", std::string(saved_bytes_max + 1, '#'))}),
              HasSubstr("(it has more than 64 MiB)"));
}

TEST_F(SavedFiles, ThatWouldBindNobodyKeepANodeFromStarting) {
  Replica replica = Replica::open({}).value();
  const std::string rules = file("rules", R"({"shop": {"keys": {"menu": {"write": ["*"]}}}})");
  const auto nothing = [](std::string_view, std::string_view) { return Access::none; };
  for (const Security& security : {Security{.policy = file("policy", "* shop read")},
                                   Security{.access = nothing}, Security{.rules = rules}}) {
    const auto node =
        Node::start(replica, {.cluster = "test", .listen = "127.0.0.1:0", .security = security});
    ASSERT_FALSE(node);
    EXPECT_THAT(node.error().detail, HasSubstr("would bind nobody"));
  }
}

TEST_F(SavedFiles, WarningsAreLoggedAndFollowTheFilesInUse) {
  Security security = good;
  security.policy = file("policy", "ada \"shop\" read\n");
  test::Peer hub(secured(security));
  const std::string warning = security.policy + ", line 1: the keyspace \"shop\" has quotes";
  EXPECT_TRUE(test::eventually([&] { return hub.log.count(LogLevel::warning, warning) == 1; }));

  file("policy", "ada * none\n");
  file("key", "");
  EXPECT_FALSE(hub.node->reload());
  EXPECT_THAT(hub.node->file_warnings(), ElementsAre(StartsWith(warning)));

  file("key", pair.key);
  file("authority", foreign.certificate);
  ASSERT_TRUE(hub.node->reload());
  EXPECT_THAT(hub.node->file_warnings(), ElementsAre(HasSubstr("another authority made the certificate")));
  EXPECT_TRUE(test::eventually([&] { return hub.log.count(LogLevel::warning, good.authority) == 1; }));
}

}  // namespace
}  // namespace syncline
