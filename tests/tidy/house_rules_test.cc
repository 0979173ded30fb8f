#include "tests/tidy/house_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/support/source_path.h"
#include "tests/tidy/type_names.h"

namespace syncline::tidy {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string read(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

bool is_text(const std::filesystem::path& path) {
  static const std::vector<std::string> kinds = {".h",     ".cc", ".cmake", ".in", ".md", ".txt", ".json",
                                                 ".capnp", ".sh", ".py",    ".c",  ".mk", ""};
  return std::find(kinds.begin(), kinds.end(), path.extension().string()) != kinds.end();
}

TEST(HouseRules, HoldInTheSourceTree) {
  const std::filesystem::path root(source_root());
  std::size_t sources = 0;
  TypeNames type_names;
  std::vector<std::string> found;
  const auto add = [&found](const std::vector<std::string>& broken) {
    found.insert(found.end(), broken.begin(), broken.end());
  };
  for (const std::string top :
       {"crdt", "wire", "sync", "store", "net", "sim", "bridges", "service", "tests", "demos", "bench",
        "docs", "cmake", "tools", "bindings", "packaging", "query", "calls"}) {
    for (std::filesystem::recursive_directory_iterator walk(root / top), end; walk != end; ++walk) {
      const std::filesystem::directory_entry& entry = *walk;
      if (entry.path().filename() == "node_modules") walk.disable_recursion_pending();
      if (!entry.is_regular_file() || !is_text(entry.path())) continue;
      const auto path = std::filesystem::relative(entry.path(), root).generic_string();
      const std::string text = read(entry.path());
      add(check_file(path, text));
      if (!path.ends_with(".h") && !path.ends_with(".cc")) continue;
      add(type_names.check(path, text));
      ++sources;
    }
  }
  for (const std::string file : {"README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md",
                                 "Makefile", "CMakeLists.txt", ".ci/run"}) {
    add(check_file(file, read(root / file)));
  }
  EXPECT_THAT(found, IsEmpty());
  EXPECT_GT(sources, 15U) << "found too few files in " << root;
}

TEST(HouseRules, PublicHeadersFindEachOtherWithoutTheIncludePath) {
  std::ifstream list(SYNCLINE_PUBLIC_HEADERS);
  const std::set<std::string> headers(std::istream_iterator<std::string>(list), {});
  ASSERT_TRUE(headers.contains("store/event.h"));
  const std::filesystem::path root(source_root());
  for (const std::string& path : headers)
    EXPECT_THAT(check_public_header(path, read(root / path), headers), IsEmpty());

  for (const std::string wrong :
       {"\"store/event.h\"", "<store/event.h>", "\"../store/core/access/guarded.h\""})
    EXPECT_THAT(check_public_header("net/node.h", "#include " + wrong, headers),
                ElementsAre(HasSubstr("by their path from this one")));
}

struct Planted {
  std::string path;
  std::string line;
  std::string complaint;
};

// The tree has no violations, so these show that the checker would find them.
class HouseRulesPlanted : public ::testing::TestWithParam<Planted> {};

TEST_P(HouseRulesPlanted, IsFoundOnItsLine) {
  const auto& planted = GetParam();
  const auto found = check_file(planted.path, "#pragma once\n" + planted.line + "\n");
  EXPECT_THAT(found, ElementsAre(HasSubstr(planted.complaint)));
  ASSERT_FALSE(found.empty());
  EXPECT_THAT(found.front(), ::testing::StartsWith(planted.path + ":2: "));
}

INSTANTIATE_TEST_SUITE_P(
    Violations, HouseRulesPlanted,
    ::testing::Values(
        Planted{"crdt/dot.h", "#include \"wire/codec.h\"", "wrong way"},
        Planted{"crdt/dot.h", "#include \"../wire/codec.h\"", "wrong way"},
        Planted{"crdt/crdt.h", "#include \"adapters/fmt.h\"", "only apps"},
        Planted{"wire/codec.cc", "#include \"sync/session.h\"", "wrong way"},
        Planted{"sync/session/session.cc", "  #  include \"store/replica.h\"", "wrong way"},
        Planted{"store/replica.h", "#include \"net/node.h\"", "wrong way"},
        Planted{"store/replica.h", "#include \"sim/world.h\"", "wrong way"},
        Planted{"sim/world.h", "#include \"net/node.h\"", "wrong way"},
        Planted{"net/node.h", "#include \"sim/world.h\"", "wrong way"},
        Planted{"store/core/keyspaces/turn.cc", "#include <uv.h>", "only net/"},
        Planted{"tests/sim/sim.cc", "#include <uv.h>", "only net/"},
        Planted{"net/mesh/node.cc", "#include <sqlite3.h>", "sqlite3.h"},
        Planted{"net/mesh/node.cc", "#include <openssl/ssl.h>", "only net/tls/"},
        Planted{"net/tls/tls_stream.h", "#include <openssl/ssl.h>", "headers may not"},
        Planted{"sync/session/session.cc", "#include <capnp/message.h>", "Cap'n Proto"},
        Planted{"net/mesh/node.cc", "#include <kj/async.h>", "Cap'n Proto"},
        Planted{"sync/session/session.cc", "#include \"wire/schema.capnp.h\"", "Cap'n Proto"},
        Planted{"wire/codec.h", "#include <kj/common.h>", "headers may not"},
        Planted{"net/node.h", "#include \"bridges/retries.h\"", "wrong way"},
        Planted{"net/mesh/node.cc", "#include <librdkafka/rdkafka.h>", "only bridges/kafka/"},
        Planted{"bridges/kafka/kafka_export.h", "#include <librdkafka/rdkafka.h>", "public headers"},
        Planted{"net/mesh/node.cc", "#include \"bindings/syncline.h\"", "wrong way"},
        Planted{"bindings/call.cc", "#include \"bridges/retries.h\"", "wrong way"},
        Planted{"bindings/syncline.h", "#include \"crdt/error.h\"", "the C header"},
        Planted{"crdt/dot.h", "#include <fmt/core.h>", "only the standard library"},
        Planted{"crdt/dot.h", "#include <absl/container/btree_map.h>", "only the standard library"},
        Planted{"crdt/dot.h", "#include \"absl/hash/hash.h\"", "only the standard library"},
        Planted{"crdt/text.h", "#include <utf8proc.h>", "only the standard library"},
        Planted{"crdt/hlc.h", "#include <random>", "may not use threads"},
        Planted{"sync/engine.h", "#include <mutex>", "may not use threads"},
        Planted{"sync/engine/engine.cc", "#include <unistd.h>", "may not use threads"},
        Planted{"wire/codec.cc", "#include <fstream>", "may not use threads"},
        Planted{"sync/engine/engine.cc", "auto now = std::chrono::steady_clock::now();", "steady_clock"},
        Planted{"sync/engine/engine.cc", "std::thread worker(run);", "std::thread"},
        Planted{"crdt/hlc.cc", "int r = rand();", "rand("},
        Planted{"sim/rng.h", "std::mt19937 random;", "mt19937"},
        Planted{"wire/codec.cc", "auto* f = fopen(name, mode);", "fopen"},
        Planted{"sync/engine/engine.cc", "std::this_thread::sleep_for(1s);", "instead of sleeping"},
        Planted{"tests/net/node_test.cc", "std::this_thread::sleep_for(1s);", "instead of sleeping"},
        Planted{"crdt/leaf_map.h", "#ifdef SYNCLINE_WITHOUT_FILES", "the same code"},
        Planted{"wire/codec.cc", "#if !defined(SYNCLINE_WITHOUT_FILES)", "the same code"},
        Planted{"sync/session/features.cc", "#ifndef SYNCLINE_WITHOUT_FILES  // Smaller.", "the same code"},
        Planted{"store/disk/file/vote_seal.cc", "#include <sys/stat.h>", "only store/system/"},
        Planted{"store/core/keyspaces/turn.cc", "#include <filesystem>", "only store/system/"},
        Planted{"net/tcp/dial.cc", "#include <netdb.h>", "only store/system/"},
        Planted{"store/core/chores/purging.cc", "if (::unlink(path) != 0) return;", "operating system"},
        Planted{"store/core/keyspaces/turn.cc", "getentropy(bits, 8);", "operating system"},
        Planted{"net/mesh/node.cc", "auto now = std::chrono::system_clock::now();", "operating system"},
        Planted{"net/mesh/node.cc", "#ifdef __APPLE__", "operating system"},
        Planted{"crdt/counter.h", "__int128 sum = 0;", "32-bit"},
        Planted{"demos/gossip.cc", "#include \"net/node.h\"", "demos may include"},
        Planted{"demos/gossip.cc", "#include <absl/container/btree_map.h>", "demos may include"},
        Planted{"net/mesh/node.cc", "#include \"tests/sim/sim.h\"", "other folders"},
        Planted{"tests/sim/sim.cc", "#include \"bench/gen.h\"", "other folders"},
        Planted{"sync/session/session.cc", "#include \"session.h\"", "from the root"},
        Planted{"sync/engine/engine.cc", "char q = '\"'; std::thread t;  // \"", "std::thread"},
        Planted{"sync/engine/engine.cc", "auto n = 1'000; std::thread t; n = 2'000;", "std::thread"},
        Planted{"docs/guide.md", std::string("cd /ho") + "me/ada/syncline", "one machine"}));

TEST(HouseRules, AHeaderNeedsItsGuardAndANameOfItsOwn) {
  EXPECT_THAT(check_file("sync/engine.h", "int x;\n"), ElementsAre(HasSubstr("#pragma once")));
  EXPECT_THAT(check_file("net/if.h", "#pragma once\n"), ElementsAre(HasSubstr("glibc")));
}

TEST(HouseRules, JoiningNeedsTheHeaderOfNewerFmt) {
  const std::string call = "auto s = fmt::join(names, comma);\n";
  EXPECT_THAT(check_file("net/node.cc", call), ElementsAre(HasSubstr("fmt/ranges.h")));
  EXPECT_THAT(check_file("net/node.cc", "#include \"fmt/ranges.h\"\n" + call), IsEmpty());
}

TEST(HouseRules, OnlyPublicCallsKnowTheWholeReplica) {
  const char* include = "#include \"store/core/replica_state.h\"\n";
  EXPECT_THAT(check_file("store/core/calls/watch_calls.cc", include), IsEmpty());
  EXPECT_THAT(check_file("store/core/watch/notifier.cc", include), ElementsAre(HasSubstr("_calls.cc")));
  EXPECT_THAT(check_file("store/core/watch/notifier.cc", "std::shared_ptr<ReplicaState> state;\n"),
              ElementsAre(HasSubstr("whole replica")));
  EXPECT_THAT(check_file("store/core/calls/watch_calls.cc", "void tend(ReplicaState& state);\n"),
              ElementsAre(HasSubstr("whole replica")));
}

TEST(HouseRules, TheCommitAndTheEngineHaveOneOwner) {
  EXPECT_THAT(check_file("store/core/commit/committer.cc", "CommitSchedule schedule;\n"), IsEmpty());
  EXPECT_THAT(check_file("store/agreed/agreeing.cc", "CommitSchedule schedule;\n"),
              ElementsAre(HasSubstr("only store/core/commit/")));
  EXPECT_THAT(check_file("store/core/chores/chores.cc", "std::unique_ptr<Engine> engine;\n"),
              ElementsAre(HasSubstr("only store/core/access/")));
}

TEST(HouseRules, NoDecisionReadsAMetric) {
  EXPECT_THAT(
      check_file("sync/gossip/pusher.cc", "++link.metrics.passes_out;\nlink.metrics.leaves_in += n;\n"),
      IsEmpty());
  EXPECT_THAT(check_file("store/health/currency.cc", "if (session.metrics().frames_in > 0) return;\n"),
              ElementsAre(HasSubstr("metric")));
}

TEST(HouseRules, APartDoesNotSeeTheWholeEngine) {
  EXPECT_THAT(check_file("store/core/chores/chores.cc", "#include \"sync/engine/engine_impl.h\""),
              ElementsAre(HasSubstr("inside of the engine")));
  EXPECT_THAT(check_file("store/core/chores/chores.cc", "#include \"sync/engine.h\""), IsEmpty());
  EXPECT_THAT(check_file("sync/gossip/pusher.cc", "#include \"sync/replica/engine_parts.h\""),
              ElementsAre(HasSubstr("constructor")));
}

TEST(HouseRules, TheGossipKnowsNoUsersRightsDeliveryQuotasOrVotes) {
  for (const char* const line : {"// The user waits.\n", "Access access_of_peer();\n",
                                 "state.deliveries.note();\n", "bool is_over_quota;\n", "OwnVotes cast;\n"}) {
    EXPECT_THAT(check_file("sync/gossip/pusher.cc", line), ElementsAre(HasSubstr("sync/border/"))) << line;
    EXPECT_THAT(check_file("sync/border/uplink.cc", line), IsEmpty()) << line;
  }
  EXPECT_THAT(check_file("sync/gossip/pusher.cc", "// The arrival of a flagrant gap.\n"), IsEmpty());
}

TEST(HouseRules, ProgramsOfEarlierReleasesAreExempt) {
  const char* program = "#include \"notes.h\"\n";
  EXPECT_THAT(check_file("tests/releases/notes.cc", program), IsEmpty());
  EXPECT_THAT(check_file("tests/store/notes.cc", program), ElementsAre(HasSubstr("from the root")));
}

TEST(HouseRules, LeaveAloneWhatIsAllowed) {
  EXPECT_THAT(check_file("sync/session/session.cc", R"cc(
#include "crdt/dot.h"
#include "sync/session.h"
#include "wire/codec.h"
#include <absl/container/btree_map.h>
                // A std::thread in a comment, and std::chrono::steady_clock::now() too.
                /* sleep_for(1s);
                   #include <uv.h> */
                const char* text = "std::mutex \" and sleep( in a literal";
                const char* raw = R"(fopen("x") )";
                auto operand(int x);
                auto next = clock.now_or_later();
              )cc"),
              IsEmpty());
  EXPECT_THAT(check_file("net/loop.cc", "#include <uv.h>\nauto t = std::chrono::steady_clock::now();\n"),
              IsEmpty());
  EXPECT_THAT(check_file("tests/net/echo_test.cc", "#include <uv.h>\n#include \"net/node.h\"\n"), IsEmpty());
  EXPECT_THAT(check_file("store/system/files.cc", "#include <unistd.h>\nint x = ::fsync(1);\n"), IsEmpty());
  EXPECT_THAT(check_file("store/core/keyspaces/turn.cc", "auto x = os::exists(Limits<int>::max());\n"),
              IsEmpty());
  EXPECT_THAT(check_file("store/open/replica_calls.cc", "#ifdef SYNCLINE_WITHOUT_FILES\n"), IsEmpty());
  EXPECT_THAT(check_file("bench/echo.cc", "#include <uv.h>\n"), IsEmpty());
  EXPECT_THAT(check_file("wire/codec.cc", "#include <capnp/message.h>\n#include \"wire/schema.capnp.h\"\n"),
              IsEmpty());
  EXPECT_THAT(check_file("demos/peer.cc",
                         "#include <syncline/net.h>\n#include <fmt/core.h>\n#include <unistd.h>\n"
                         "#include \"demos/table.h\"\n#include <vector>\n"),
              IsEmpty());
  EXPECT_THAT(check_file("tests/demos/table_test.cc", "#include \"demos/table.h\"\n"), IsEmpty());
  EXPECT_THAT(check_file("docs/guide.md", "see https://example.org/framework/ and ${root}/work/x\n"),
              IsEmpty());
}

}  // namespace
}  // namespace syncline::tidy
