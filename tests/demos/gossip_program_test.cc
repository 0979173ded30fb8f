// Runs the demo like a person would. Which peer gets which change first depends on the system, but the result
// must not.
#include <errno.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "tests/demos/history_stream.h"
#include "tests/demos/program.h"
#include "tests/docs/shown.h"

namespace gossip {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

const std::string gossip_program = SYNCLINE_GOSSIP;

std::vector<std::string> gossip(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), gossip_program);
  return arguments;
}

// Runs the demo where git finds this repository. Without a long history there, it replays its bundled trace.
std::vector<std::string> gossip_on_trace(std::vector<std::string> arguments,
                                         const std::string& git = "/dev/null") {
  arguments.insert(arguments.begin(), {"env", "GIT_DIR=" + git, gossip_program});
  return arguments;
}

// Creates a repository with its own history in this folder.
void make_repository(const std::string& path, std::size_t commits) {
  ASSERT_EQ(run({"git", "init", "-q", "-b", "main", path}).status, 0);
  const auto imported = run({"git", "-C", path, "fast-import", "--quiet", "--done"}, history_stream(commits));
  ASSERT_EQ(imported.status, 0) << imported.output;
}

// Returns the first line of the output that contains `text`.
std::string line_with(const std::string& text, const std::string& output) {
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);)
    if (line.find(text) != std::string::npos) return line;
  return {};
}

nlohmann::json report(const Folder& folder) {
  auto json = nlohmann::json::parse(folder.read("report.json"), nullptr, false);
  EXPECT_FALSE(json.is_discarded());
  return json;
}

TEST(GossipProgram, ReplaysTheBundledTraceWhereThereIsNoRepository) {
  const Folder folder;
  const auto outcome = run(gossip_on_trace({"--peers", "4", "--speed", "0", "--seed", "1", "--json",
                                            folder.path("report.json"), "--keep", folder.path("logs")}));
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.output, HasSubstr("replaying the trace that comes with this program"));
  EXPECT_THAT(outcome.output, HasSubstr("peers agree"));
  EXPECT_THAT(outcome.output, Not(HasSubstr("\x1b"))) << "There are no escape codes without a terminal.";
  EXPECT_THAT(outcome.output, HasSubstr("CUT: "));
  EXPECT_THAT(outcome.output, HasSubstr("KILL: "));
  EXPECT_THAT(outcome.output, HasSubstr("HEAL: "));
  const auto json = report(folder);
  EXPECT_EQ(json["proven"], true);
  EXPECT_EQ(json["changes"], 2000);
  EXPECT_EQ(json["peers"].size(), 4U);
  EXPECT_GT(json["waited"], 0);
  EXPECT_TRUE(json["killed"].is_string());
  EXPECT_GT(json["convergence_after_heal_seconds"], 0);
  EXPECT_GE(json["bytes_sent_over_own"], 3.0) << "Each of three others must get each change.";
  EXPECT_GE(json["copies_per_change"], 1.0);
  for (const auto& peer : json["peers"]) EXPECT_EQ(peer["digest"], json["digest"]);
  const auto rerun = json["rerun"].get<std::string>();
  EXPECT_THAT(rerun, AllOf(HasSubstr("--seed 1"), HasSubstr("--peers 4"), HasSubstr("--speed 0")));
  EXPECT_NE(folder.read("logs/peer-1.log"), "");
  EXPECT_NE(folder.read("logs/report.json"), "");
}

TEST(GossipProgram, ReplaysAGitHistoryWithOddNamesAndMerges) {
  const Folder folder;
  make_repository(folder.path(), 400);
  const auto by_commit = run(gossip({"--git", folder.path(), "--peers", "5", "--speed", "0", "--seed", "2",
                                     "--json", folder.path("report.json")}));
  EXPECT_EQ(by_commit.status, 0) << by_commit.output;
  EXPECT_EQ(report(folder)["changes"], 400);
  EXPECT_THAT(by_commit.output, HasSubstr("git ls-tree -rz --name-only"));
  EXPECT_THAT(by_commit.output, HasSubstr("9 authors"));

  const auto by_author =
      run(gossip({"--git", folder.path(), "--by", "author", "--partition", "isolate", "--speed", "0",
                  "--seed", "3", "--commits", "150", "--json", folder.path("report.json")}));
  EXPECT_EQ(by_author.status, 0) << by_author.output;
  EXPECT_EQ(report(folder)["changes"], 150);
}

TEST(GossipProgram, AShortHistoryIsReplacedByTheTrace) {
  const Folder folder;
  make_repository(folder.path(), 199);
  const auto outcome = run(gossip_on_trace(
      {"--peers", "2", "--kill", "none", "--partition", "none", "--speed", "0"}, folder.path(".git")));
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  syncline::docs::expect_shown(line_with("commits here", outcome.output), {{"199", "42"}});
}

TEST(GossipProgram, AChosenRepositoryIsNeverReplacedByTheTrace) {
  const Folder folder;
  ASSERT_EQ(run({"git", "init", "-q", folder.path("empty")}).status, 0);
  for (const std::string& wrong : {folder.path("missing"), folder.path("empty")}) {
    const auto outcome = run(gossip({"--git", wrong}));
    EXPECT_EQ(outcome.status, 2);
    EXPECT_THAT(outcome.output, AllOf(HasSubstr("--git " + wrong + ": "), HasSubstr("leave --git out")));
  }
  make_repository(folder.path("short"), 3);
  const auto outcome = run(gossip({"--git", folder.path("short"), "--peers", "3", "--speed", "0"}));
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.output, AllOf(HasSubstr("git ls-tree"), HasSubstr("contents of 0 of 3 peers"),
                                    HasSubstr("contents of 3 of 3 peers")));
}

TEST(GossipProgram, TwoPeersOneIsolatedAndOneKilledStillAgree) {
  for (const std::string seed : {"1", "2", "3"}) {
    const auto outcome =
        run(gossip_on_trace({"--peers", "2", "--partition", "isolate", "--speed", "0", "--seed", seed}));
    EXPECT_EQ(outcome.status, 0) << outcome.output;
  }
}

TEST(GossipProgram, WithChurnEachPeerIsReplacedAndNoChangeIsLost) {
  const auto outcome = run(gossip_on_trace({"--peers", "4", "--churn", "--speed", "0", "--seed", "1"}));
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  for (const std::string peer : {"1", "2", "3", "4"})
    EXPECT_THAT(outcome.output, HasSubstr("LEAVE: peer " + peer));
}

TEST(GossipProgram, InstancesChooseNewRelaysAfterAllWereKilled) {
  const auto outcome = run(gossip_on_trace({"--instances", "20", "--partition", "none", "--seed", "1"}));
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.output, HasSubstr("KILL: all relays get SIGKILL"));
  EXPECT_THAT(outcome.output, HasSubstr("All 20 peers agree"));
}

TEST(GossipProgram, DevicesMoveToAnotherHubWhenTheirsIsKilled) {
  const Folder folder;
  bool moved = false;
  for (const std::string seed : {"1", "2"}) {
    const auto outcome = run(gossip_on_trace({"--hubs", "3", "--devices", "9", "--speed", "0", "--seed", seed,
                                              "--json", folder.path("report.json")}));
    EXPECT_EQ(outcome.status, 0) << outcome.output;
    EXPECT_THAT(outcome.output, HasSubstr("changes that arrived: 2,000 at each of 3 hubs and 9 devices"));
    moved = moved ||
            outcome.output.find("Its devices get their changes from other hubs now:") != std::string::npos;
    const auto json = report(folder);
    ASSERT_THAT(json["peers"], SizeIs(12));
    for (std::size_t i = 0; i < 12; ++i) {
      const auto role = json["peers"][i]["role"].get<std::string>();
      const std::string proof = "orders of revoked peer " + std::to_string(i + 1) + ":";
      const bool is_revoked = outcome.output.find(proof) != std::string::npos;
      EXPECT_THAT(role, StartsWith(i < 3 ? "hub" : is_revoked ? "revoked" : "device at "));
    }
    EXPECT_THAT(outcome.output, HasSubstr("5 from before at all 11 others, 5 from after at none"));
  }
  EXPECT_TRUE(moved) << "None of the killed hubs had a device.";
}

TEST(GossipProgram, WithStoresAKilledPeerComesBackWithItsData) {
  const Folder folder;
  const auto outcome = run(gossip_on_trace({"--peers", "3", "--speed", "0", "--seed", "1", "--data",
                                            folder.path("data"), "--json", folder.path("report.json")}));
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.output, HasSubstr("is back with its own store"));
  const auto json = report(folder);
  EXPECT_EQ(json["own_store"], true);
  // The killed peer may have had a few changes on disk that it hadn't reported.
  EXPECT_LT(json["made_before"], 200);

  // The stores have everything. So another run makes no changes, and proves the result again.
  const auto again = run(gossip_on_trace(
      {"--peers", "3", "--speed", "0", "--data", folder.path("data"), "--json", folder.path("report.json")}));
  EXPECT_EQ(again.status, 0) << again.output;
  EXPECT_EQ(report(folder)["made_before"], 2000);

  const auto other = run(gossip_on_trace({"--peers", "4", "--data", folder.path("data")}));
  EXPECT_EQ(other.status, 2);
  EXPECT_THAT(other.output, HasSubstr("holds the stores of another run"));
}

TEST(GossipProgram, WithStoresAnInterruptedRunGoesOn) {
  const Folder folder;
  const auto arguments = gossip_on_trace({"--peers", "3", "--speed", "500", "--seed", "2", "--data",
                                          folder.path("data"), "--json", folder.path("report.json")});
  Program program(arguments);
  ASSERT_NE(program.read_until("HEAL: "), "");
  ASSERT_EQ(::kill(program.pid(), SIGINT), 0);
  program.read_all();
  EXPECT_EQ(program.wait(), 130);

  const auto outcome = run(arguments);
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.output, HasSubstr("continued"));
  const auto json = report(folder);
  EXPECT_EQ(json["changes"], 2000);
  EXPECT_GE(json["made_before"], 2000 / 3) << "The network is cut after a third of the changes.";
  EXPECT_LT(json["made_before"], 2000);
}

TEST(GossipProgram, AMissingChangeIsFound) {
  const Folder folder;
  const auto outcome = run(gossip_on_trace(
      {"--peers", "3", "--speed", "0", "--seed", "1", "--skip", "1", "--json", folder.path("report.json")}));
  EXPECT_EQ(outcome.status, 1) << outcome.output;
  EXPECT_THAT(outcome.output, HasSubstr("FAILED: "));
  EXPECT_THAT(outcome.output, HasSubstr("DIFFERENT"));
  const auto json = report(folder);
  EXPECT_EQ(json["proven"], false);
  EXPECT_EQ(json["digests_equal"], true) << "All peers lack the same change.";
  ASSERT_THAT(json["differences"], SizeIs(1));
  EXPECT_THAT(json["differences"][0].get<std::string>(), HasSubstr("every peer: "));
}

TEST(GossipProgram, TakesATraceFromStandardInput) {
  const auto trace = run({SYNCLINE_MAKE_TRACE});
  ASSERT_EQ(trace.status, 0);
  const auto outcome = run(gossip({"--trace", "-", "--speed", "0", "--kill", "none"}), trace.output);
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.output, HasSubstr("All 8 peers agree"));

  const auto bad = run(gossip({"--trace", "-"}), "{\"peer\":1,\"op\":\"inc\",\"key\":\"k\"}\n{\"peer\":0}\n");
  EXPECT_EQ(bad.status, 2);
  EXPECT_THAT(bad.output, HasSubstr("standard input:2: \"peer\" must be a whole number from 1 to 64"));
}

TEST(GossipProgram, ABadTraceIsRefusedAsTheDocsShow) {
  const auto outcome =
      run(gossip({"--trace", "-"}),
          "{\"peer\":1,\"op\":\"inc\",\"key\":\"k\"}\n{\"peer\":1,\"op\":\"sub\",\"key\":\"k\"}\n");
  EXPECT_EQ(outcome.status, 2);
  syncline::docs::expect_shown(line_with("must be inc", outcome.output), {{"standard input", "ops.jsonl"}});
}

TEST(GossipProgram, WrongUsageIsStatusTwo) {
  EXPECT_EQ(run(gossip({"--peers", "1"})).status, 2);
  EXPECT_EQ(run(gossip({"--trace", "/nonexistent"})).status, 2);
  EXPECT_EQ(run(gossip_on_trace({"--skip", "2001"})).status, 2);
  const auto help = run(gossip({"--help"}));
  EXPECT_EQ(help.status, 0);
  EXPECT_THAT(help.output, HasSubstr("usage: gossip"));
}

TEST(GossipProgram, CtrlCEndsEveryPeer) {
  Program program(gossip_on_trace({"--speed", "20"}), TerminalSize{});
  ASSERT_NE(program.read_until("All 8 peers are connected"), "");
  program.write("\x03");
  const auto output = program.read_all();  // Returns when the last process has closed the terminal.
  EXPECT_EQ(program.wait(), 130);
  EXPECT_THAT(output, HasSubstr("interrupted; all peers have been ended"));
  EXPECT_THAT(output, HasSubstr("\x1b[?25h")) << "The cursor is back.";
  EXPECT_EQ(::kill(-program.pid(), 0), -1);
  EXPECT_EQ(errno, ESRCH) << "No process of the group is left.";
}

TEST(GossipProgram, WhenItIsKilledItsPeersEnd) {
  Program program(gossip_on_trace({"--speed", "20"}));
  ASSERT_NE(program.read_until("All 8 peers are connected"), "");
  ::kill(program.pid(), SIGKILL);
  program.read_all();  // Returns when no peer has the output open. If that never happens, the test times out.
  EXPECT_EQ(program.wait(), 128 + SIGKILL);
}

std::string without_escapes(const std::string& text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\x1b') {
      if (text[i] != '\r') out += text[i];
      continue;
    }
    if (text.compare(i, 3, "\x1b[H") == 0) out += '\n';                      // The next picture.
    for (i += 2; i < text.size() && (text[i] < '@' || text[i] > '~');) ++i;  // ESC [ ... letter.
  }
  return out;
}

TEST(GossipProgram, ANarrowTerminalGetsNarrowLines) {
  constexpr TerminalSize size{.rows = 14, .columns = 30};
  Program program(gossip_on_trace({"--peers", "12", "--speed", "0"}), size);
  const auto output = program.read_all();
  EXPECT_EQ(program.wait(), 0) << output;
  const auto first = output.find("\x1b[?1049h");
  const auto last = output.find("\x1b[?1049l");
  ASSERT_NE(first, std::string::npos);
  ASSERT_NE(last, std::string::npos);
  std::istringstream pictures(without_escapes(output.substr(first, last - first)));
  std::size_t lines = 0;
  for (std::string line; std::getline(pictures, line); ++lines) {
    EXPECT_LE(line.size(), size.columns) << line;
  }
  EXPECT_GT(lines, 10U);
  EXPECT_THAT(output, HasSubstr("more peers"));
  EXPECT_THAT(output.substr(last), HasSubstr("peers agree"));
}

}  // namespace
}  // namespace gossip
