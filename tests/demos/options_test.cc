#include "demos/gossip/options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossip {
namespace {

using ::testing::HasSubstr;

std::string option_error(const std::vector<std::string>& arguments) {
  const auto options = parse_options(arguments);
  return options ? "" : options.error().detail;
}

TEST(Options, AllAreRead) {
  const auto options = parse_options({"--peers", "64",          "--commits=100",
                                      "--git",   "/x y",        "--by",
                                      "author",  "--partition", "isolate",
                                      "--kill",  "none",        "--speed",
                                      "0",       "--seed",      "18446744073709551615",
                                      "--json",  "j",           "--keep",
                                      "k",       "--data",      "d"});
  ASSERT_TRUE(options) << options.error().detail;
  EXPECT_EQ(options->peers, 64U);
  EXPECT_EQ(options->commits, 100U);
  EXPECT_EQ(options->git, "/x y");
  EXPECT_EQ(options->assign, Assign::by_author);
  EXPECT_EQ(options->partition, Options::Partition::isolate);
  EXPECT_FALSE(options->kill);
  EXPECT_EQ(options->speed, 0);
  EXPECT_EQ(options->seed, UINT64_MAX);
  EXPECT_EQ(options->data, "d");
}

TEST(Options, ErrorsSayWhatIsAllowed) {
  const std::string help = "; --help explains all options";
  EXPECT_EQ(option_error({"--peers", "1"}), "--peers takes a number from 2 to 64, not \"1\"" + help);
  EXPECT_EQ(option_error({"--peers=65"}), "--peers takes a number from 2 to 64, not \"65\"" + help);
  EXPECT_EQ(option_error({"--peers", "8x"}), "--peers takes a number from 2 to 64, not \"8x\"" + help);
  EXPECT_EQ(option_error({"--peers"}), "--peers needs a value: a number from 2 to 64" + help);
  EXPECT_EQ(option_error({"--speed", "-1"}),
            "--speed takes changes per second, or 0 for no limit, not \"-1\"" + help);
  EXPECT_THAT(option_error({"--speed", "nan"}), HasSubstr("--speed takes changes per second"));
  EXPECT_THAT(option_error({"--partition", "thirds"}),
              HasSubstr("--partition takes none, halves or isolate"));
  EXPECT_THAT(option_error({"--kill", "all"}), HasSubstr("--kill takes none or one"));
  EXPECT_THAT(option_error({"--by", "me"}), HasSubstr("--by takes commit or author"));
  EXPECT_EQ(option_error({"--hubs", "3"}), "--hubs and --devices need each other" + help);
  EXPECT_THAT(option_error({"--hubs", "2", "--devices", "4"}),
              HasSubstr("--hubs takes a number from 3 to 63"));
  EXPECT_THAT(option_error({"--hubs", "3", "--devices", "4", "--peers", "7"}),
              HasSubstr("leave out --peers"));
  EXPECT_EQ(option_error({"--hubs", "30", "--devices", "35"}),
            "--hubs and --devices make 65 peers, and 64 are allowed" + help);
  EXPECT_EQ(option_error({"--fast"}), "there is no option --fast" + help);
}

TEST(Options, TheRerunLineGivesTheSameOptions) {
  const std::vector<std::string> arguments{"--peers", "5",       "--git", "it's here", "--by",
                                           "author",  "--speed", "0",     "--kill",    "none"};
  const auto options = parse_options(arguments);
  ASSERT_TRUE(options);
  EXPECT_EQ(rerun_line("./gossip", *options, 7),
            "./gossip --git 'it'\\''s here' --peers 5 --by author --kill none --speed 0 --seed 7");
}

TEST(Options, HubsAndDevicesArePeers) {
  const auto options = parse_options({"--hubs", "3", "--devices", "20"});
  ASSERT_TRUE(options);
  EXPECT_EQ(options->peers, 23U);
  EXPECT_EQ(rerun_line("gossip", *options, 7), "gossip --hubs 3 --devices 20 --seed 7");
}

TEST(Options, HelpNamesEachOption) {
  const auto help = help_text();
  for (const auto* name :
       {"--git", "--commits", "--by", "--trace", "--peers", "--hubs", "--devices", "--partition", "--kill",
        "--speed", "--seed", "--skip", "--json", "--keep", "--data"}) {
    EXPECT_THAT(help, HasSubstr(name));
  }
}

}  // namespace
}  // namespace gossip
