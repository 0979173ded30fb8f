#include "net/names/address.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace syncline {
namespace {

TEST(Address, IsParsedAndFormatted) {
  const std::map<std::string, std::string> normal = {
      {"127.0.0.1:7946", "127.0.0.1:7946"}, {"edge-1.example:1", "edge-1.example:1"},
      {"[::1]:65535", "[::1]:65535"},       {"[0:0::0:1]:5", "[::1]:5"},
      {"0.0.0.0:0", "0.0.0.0:0"},           {"[fe80::1%eth0]:9", "[fe80::1%eth0]:9"},
  };
  for (const auto& [text, expected] : normal) {
    const auto address = parse_address(text);
    ASSERT_TRUE(address) << text;
    EXPECT_EQ(to_string(*address), expected);
  }
}

TEST(Address, RefusesMalformedText) {
  const std::vector<std::string> bad = {"",
                                        "7946",
                                        ":7946",
                                        "host",
                                        "host:",
                                        "host:x",
                                        "host:65536",
                                        "host:-1",
                                        "host:1 ",
                                        "::1:7946",
                                        "[::1]",
                                        "[host]:1",
                                        "[1.2.3.4]:1",
                                        "ho st:1",
                                        "host/x:1",
                                        "[]:1",
                                        "host\n:1",
                                        std::string("ho\0st:1", 7),
                                        std::string(254, 'a') + ":1",
                                        "fe80::1%eth0:1"};
  for (const std::string& text : bad) {
    const auto address = parse_address(text);
    ASSERT_FALSE(address) << text;
    EXPECT_EQ(address.error().code, Errc::invalid_argument);
    EXPECT_LT(address.error().detail.size(), 200U);  // Even if a stranger sent far more.
  }
  EXPECT_TRUE(parse_address(std::string(253, 'a') + ":1"));
}

TEST(Address, KnowsThisMachine) {
  for (const char* here : {"127.0.0.1:1", "127.9.9.9:1", "[::1]:1", "[::ffff:127.0.0.1]:1"}) {
    EXPECT_TRUE(is_loopback(*numeric(*parse_address(here)))) << here;
    EXPECT_TRUE(check_other_machine(*numeric(*parse_address(here)), false)) << here;
  }
  for (const char* there :
       {"192.0.2.1:1", "0.0.0.0:1", "[::]:1", "[2001:db8::1]:1", "[::ffff:192.0.2.1]:1"}) {
    EXPECT_FALSE(is_loopback(*numeric(*parse_address(there)))) << there;
    EXPECT_FALSE(check_other_machine(*numeric(*parse_address(there)), false)) << there;
    EXPECT_TRUE(check_other_machine(*numeric(*parse_address(there)), true)) << there;
  }
  EXPECT_FALSE(numeric(*parse_address("localhost:1")));
}

TEST(Address, AWildcardIsReplacedByTheAddressOfTheConnection) {
  const auto seen = *numeric(*parse_address("192.0.2.7:50000"));
  EXPECT_EQ(to_string(reachable(*parse_address("0.0.0.0:7946"), seen)), "192.0.2.7:7946");
  EXPECT_EQ(to_string(reachable(*parse_address("[::]:7946"), seen)), "192.0.2.7:7946");
  EXPECT_EQ(to_string(reachable(*parse_address("198.51.100.1:7946"), seen)), "198.51.100.1:7946");
  const auto mapped = *numeric(*parse_address("[::ffff:192.0.2.7]:50000"));
  EXPECT_EQ(to_string(reachable(*parse_address("[::]:7946"), mapped)), "192.0.2.7:7946");
}

}  // namespace
}  // namespace syncline
