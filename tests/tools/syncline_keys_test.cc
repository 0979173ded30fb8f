// Runs syncline-keys as an operator would.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/demos/program.h"

namespace syncline {
namespace {

using gossip::run;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;

const std::string program = SYNCLINE_KEYS;

// The program works in the current folder, so each test has one of its own.
class SynclineKeys : public ::testing::Test {
 protected:
  SynclineKeys() { std::filesystem::current_path(folder_.path()); }
  ~SynclineKeys() override { std::filesystem::current_path(before_); }

  const std::filesystem::path before_ = std::filesystem::current_path();
  const gossip::Folder folder_;
};

TEST_F(SynclineKeys, MakesASecretThatOnlyItsOwnerCanRead) {
  const auto made = run({program, "secret", "shop.secret"});
  EXPECT_EQ(made.status, 0) << made.output;
  EXPECT_EQ(std::filesystem::status("shop.secret").permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  const std::string secret = folder_.read("shop.secret");
  EXPECT_THAT(secret, MatchesRegex("[0-9a-f]+\n"));
  const auto shown = run({program, "show", "shop.secret"});
  EXPECT_THAT(shown.output, MatchesRegex("secret [0-9a-f]+, never expires\n"));
  EXPECT_THAT(made.output + shown.output, Not(HasSubstr(secret.substr(0, 16))));

  const auto again = run({program, "secret", "shop.secret"});
  EXPECT_EQ(again.status, 1);
  EXPECT_THAT(again.output, HasSubstr("shop.secret: File exists"));
  EXPECT_EQ(folder_.read("shop.secret"), secret);
}

TEST_F(SynclineKeys, MakesAnAuthorityAndCertificates) {
  const auto early = run({program, "node", "till-1"});
  EXPECT_EQ(early.status, 1);
  EXPECT_THAT(early.output, HasSubstr("syncline-keys authority CLUSTER"));
  EXPECT_EQ(run({program, "authority", "corner-shop"}).status, 0);
  EXPECT_EQ(run({program, "node", "till/1", "--days", "30"}).status, 0);
  EXPECT_THAT(run({program, "show", "authority.pem"}).output,
              HasSubstr("authority of corner-shop, expires 2"));
  EXPECT_THAT(run({program, "show", "till-1.pem"}).output,
              HasSubstr("certificate of corner-shop/till/1, expires 2"));
  EXPECT_EQ(run({program, "show", "till-1.key"}).output, "private key\n");
}

TEST_F(SynclineKeys, MakesDevicesAndSaysWhatTheyMayDo) {
  EXPECT_EQ(run({program, "authority", "corner-shop"}).status, 0);
  EXPECT_EQ(run({program, "device", "phone/ada"}).status, 0);
  EXPECT_THAT(run({program, "show", "phone-ada.pem"}).output,
              HasSubstr("certificate of the device corner-shop/phone/ada, expires 2"));
  std::ofstream("policy.txt") << "phone/* menu read\nphone/* orders write\n";
  EXPECT_EQ(run({program, "check", "policy.txt", "phone/ada", "orders"}).output, "write (line 2)\n");
  EXPECT_EQ(run({program, "check", "policy.txt", "phone/ada", "salaries"}).output,
            "none (no line matches)\n");
  EXPECT_EQ(run({program, "check", "policy.txt", "phone/ada"}).status, 2);
  EXPECT_EQ(run({program, "check", "phone-ada.pem", "phone/ada", "orders"}).status, 1);
}

TEST_F(SynclineKeys, MakesATokenAndTheLineForItsHubs) {
  const auto made = run({program, "token", "phone/ada", "--days", "30", "--formerly", "ada"});
  EXPECT_EQ(made.status, 0) << made.output;
  EXPECT_THAT(made.output, HasSubstr("made phone-ada.token\n"));
  EXPECT_THAT(made.output, ContainsRegex("[0-9a-f]+ phone/ada 2[0-9]+-[0-9]+-[0-9]+ ada\n"));
  const std::string token = folder_.read("phone-ada.token");
  EXPECT_THAT(token, MatchesRegex("syncline_[0-9a-f]+ phone/ada 2[0-9]+-[0-9]+-[0-9]+ ada\n"));
  EXPECT_THAT(made.output, Not(HasSubstr(token.substr(0, 40))));
  EXPECT_THAT(run({program, "show", "phone-ada.token"}).output,
              HasSubstr("token of the device phone/ada, formerly ada, expires 2"));
  EXPECT_EQ(std::filesystem::status("phone-ada.token").permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
}

TEST_F(SynclineKeys, NamesTheFormerNamesOfADevice) {
  EXPECT_EQ(run({program, "authority", "corner-shop"}).status, 0);
  EXPECT_EQ(run({program, "device", "phone/ada", "--formerly", "ada", "--formerly", "phone/a"}).status, 0);
  EXPECT_THAT(run({program, "show", "phone-ada.pem"}).output,
              HasSubstr("corner-shop/phone/ada, formerly ada and phone/a, expires 2"));
  EXPECT_EQ(run({program, "device", "bob", "--formerly", "b*b"}).status, 1);
}

TEST_F(SynclineKeys, SaysWhatIsWrong) {
  EXPECT_EQ(run({program, "--help"}).status, 0);
  for (const auto& wrong : {std::vector<std::string>{program},
                            {program, "frob", "x"},
                            {program, "secret"},
                            {program, "node", "x", "--days", "0"},
                            {program, "node", "x", "--days"}}) {
    const auto outcome = run(wrong);
    EXPECT_EQ(outcome.status, 2) << outcome.output;
    EXPECT_THAT(outcome.output, HasSubstr("try --help"));
  }
  const auto missing = run({program, "show", "nowhere"});
  EXPECT_EQ(missing.status, 1);
  EXPECT_THAT(missing.output, HasSubstr("can't be read: nowhere (No such file or directory)"));
}

}  // namespace
}  // namespace syncline
