// Causes the errors of docs/troubleshooting.md that need a broken disk, a copied store or a bare machine.
#include <gtest/gtest.h>
#include <stdio.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/disk/file/sqlite_store.h"
#include "tests/docs/shown.h"
#include "tests/store/faulty_disk.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using docs::expect_shown;

// ---- a broken disk ----

class BrokenDisk : public ::testing::Test {
 protected:
  Result<Version> write() {
    return replica.keyspace("shop").update([](Update& tx) { tx.counter("sold").add(1); });
  }
  Replica open() {
    ReplicaOptions options;
    options.store = *SqliteStore::open({.path = "shop.db", .vfs = disk.vfs(), .side_files = false});
    return open_replica(clock, 1, std::move(options));
  }

  TestClock clock;
  FaultyDisk disk;
  Replica replica = open();
};

TEST_F(BrokenDisk, ThatIsFull) {
  must(write());
  disk.fail(disk.calls() + 1, Fault::full, true);
  const auto refused = write();
  ASSERT_FALSE(refused);
  expect_shown(to_string(refused.error()));
}

TEST_F(BrokenDisk, ThatFails) {
  must(write());
  disk.fail(disk.calls() + 1, Fault::io, true);
  const auto refused = write();
  ASSERT_FALSE(refused);
  expect_shown(to_string(refused.error()));
}

// ---- a store that was copied ----

class Copies : public ::testing::Test {
 protected:
  ReplicaOptions logged() {
    ReplicaOptions options;
    options.log = [this](LogLevel, std::string_view text, const auto&) { lines.emplace_back(text); };
    return options;
  }
  void expect_logged(const std::string& line) {
    EXPECT_NE(std::find(lines.begin(), lines.end(), line), lines.end()) << "the log lacks: " << line;
    expect_shown(line);
  }
  static void write(Replica& replica, int number) {
    must(replica.keyspace("shop").update(
        [&](Update& tx) { tx.reg("r" + std::to_string(number)).set(number); }));
  }

  TestClock clock;
  std::vector<std::string> lines;
};

TEST_F(Copies, ThatRunAtTheSameTime) {
  const Folder folder;
  const auto open = [&](const std::string& path, std::uint64_t seed) {
    ReplicaOptions options = logged();
    options.path = path;
    return open_replica(clock, seed, std::move(options));
  };
  { write(*std::make_unique<Replica>(open(folder / "shop.db", 1)), 1); }
  std::filesystem::copy_file(folder / "shop.db", folder / "copy.db");
  Replica original = open(folder / "shop.db", 2);
  Replica copy = open(folder / "copy.db", 3);
  Wire wire(clock, original, copy);
  wire.sync();
  expect_logged("a peer runs a copy of this very store");
}

// Both draw the same ids, as machines do that were copied while they ran.
TEST_F(Copies, OfARunningMachineThatWroteOffline) {
  Replica hub = open_replica(clock, 1);
  hub.keyspace("shop");
  Replica one = open_replica(clock, 2, logged());
  Replica other = open_replica(clock, 2);
  write(one, 1), write(other, 2);
  Wire(clock, other, hub).sync();
  Wire(clock, one, hub).sync();
  expect_logged("another store wrote under our actor: writing under a fresh one");
}

TEST_F(Copies, ThatSentTheirChangesToDifferentPeers) {
  Replica hub = open_replica(clock, 1, logged());
  Replica other_hub = open_replica(clock, 3);
  Replica one = open_replica(clock, 2);
  Replica other = open_replica(clock, 2);
  hub.keyspace("shop"), other_hub.keyspace("shop");
  write(one, 1), write(other, 2);
  ASSERT_TRUE(Wire(clock, one, hub).sync());
  ASSERT_TRUE(Wire(clock, other, other_hub).sync());
  ASSERT_TRUE(Wire(clock, hub, other_hub).sync());
  expect_logged("equal versions with unequal states: repairing");
  expect_logged("two changes under one dot: a store was copied or restored");
}

// ---- a machine without the packages ----

// Runs cmake/install-packages where nothing is installed. `tools` are further commands, as shell functions
// would be: a name and what it does.
std::string install(const std::vector<std::pair<std::string, std::string>>& tools) {
  const Folder folder;
  for (const char* const tool : {"dirname", "sed", "tr", "env", "sh"})
    std::filesystem::create_symlink(std::string("/usr/bin/") + tool, folder / tool);
  std::vector<std::pair<std::string, std::string>> scripts = tools;
  scripts.emplace_back("dpkg-query", "exit 1");
  for (const auto& [name, script] : scripts) {
    std::ofstream(folder / name) << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(folder / name, std::filesystem::perms::owner_all);
  }
  const std::string command =
      "PATH=" + (folder / "") + " " + source_path("cmake/install-packages") + " build 2>&1";
  FILE* const output = ::popen(command.c_str(), "r");
  std::string text;
  for (int c = ::fgetc(output); c != EOF; c = ::fgetc(output)) text += static_cast<char>(c);
  ::pclose(output);
  return text.substr(text.rfind("syncline: "));
}

// The page leaves out the list of packages at the end.
void expect_begins_as_shown(const std::string& message) {
  expect_shown(message.substr(0, message.rfind("apt-get install") + std::string("apt-get install").size()));
}

TEST(BareMachine, WithoutSudo) {
  expect_begins_as_shown(install({{"apt-get", "exit 0"}, {"id", "echo 1000"}}));
}

TEST(BareMachine, WithoutANetwork) {
  expect_begins_as_shown(
      install({{"apt-get", "case $* in *--simulate*) ;; *) exit 100 ;; esac"}, {"id", "echo 0"}}));
}

}  // namespace
}  // namespace syncline
