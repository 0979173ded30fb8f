// A store continues under its id after its process was killed. It draws a fresh id after its files were
// copied, put back or linked. The tests run on each file system that can be created here.
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sync/tuning.h"
#include "tests/store/child.h"
#include "tests/store/file_systems.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

namespace fs = std::filesystem;
constexpr std::array<const char*, 5> files = {".db", ".db-wal", ".db-id", ".db-id1", ".db-id2"};

// Runs processes that use stores, kills them, and remembers the value of each dot.
class Sessions {
 public:
  enum class End { killed, closed };

  // Opens the store in a child process and reads so many acknowledged updates. Calls `meanwhile` before the
  // process ends. Returns the id under which the last update was written, or nothing if the store couldn't be
  // opened or written.
  std::optional<ActorId> run(const std::string& store, int updates, End end = End::killed,
                             const std::function<void()>& meanwhile = nullptr) {
    const std::uint64_t seed = ++seed_;
    const std::int64_t first = next_;
    next_ += 1'000'000;
    Child child([&](int pipe) { return write(store, seed, first, end == End::closed ? updates : -1, pipe); });
    std::optional<ActorId> actor;
    Acknowledged told;
    const auto read = [&](int count) {
      for (int i = 0; i < count && child.read(told); ++i) learn(told, actor);
    };
    read(updates);
    if (meanwhile) meanwhile();
    if (end == End::closed) {
      EXPECT_EQ(child.wait(), 0);
    } else {
      read(2);
      child.end(SIGKILL);
    }
    while (child.read(told)) learn(told, actor);
    return actor;
  }

 private:
  int write(const std::string& store, std::uint64_t seed, std::int64_t first, std::int64_t count,
            int pipe) const {
    auto replica = Replica::open({.path = store + ".db",
                                  .engine = {.tuning = engine_tuning({.entropy = {seed, 2, 3, 4}})},
                                  .clock = clock_.reader()});
    if (!replica) return 1;
    Keyspace shop = replica->keyspace("shop");
    for (std::int64_t value = first; value != first + count; ++value)
      if (const int answer = write_and_tell(shop, value, pipe); answer != 0) return answer;
    return 0;
  }
  void learn(const Acknowledged& told, std::optional<ActorId>& actor) {
    actor = told.actor;
    const auto [seen, fresh] = dots_.try_emplace(std::pair(told.actor, told.counter), told.value);
    EXPECT_TRUE(fresh || seen->second == told.value) << "a dot was used twice";
  }

  TestClock clock_;
  std::map<std::pair<ActorId, std::uint64_t>, std::int64_t> dots_;
  std::uint64_t seed_ = 0;
  std::int64_t next_ = 0;
};

// Copies a file with its modification time, like `cp -p` and backup programs.
void copy(const std::string& from, const std::string& to) {
  fs::copy_file(from, to, fs::copy_options::overwrite_existing);
  fs::last_write_time(to, fs::last_write_time(from));
}

void copy_all(const std::string& from, const std::string& to) {
  for (const char* file : files) {
    fs::remove(to + file);
    if (fs::exists(from + file)) copy(from + file, to + file);
  }
}

// Puts back the files whose bits are set. Overwrites the existing file, or replaces it by a new one.
void put_back(const std::string& from, const std::string& to, unsigned which, bool in_place) {
  for (std::size_t i = 0; i < files.size(); ++i) {
    if ((which >> i & 1) == 0 || !fs::exists(from + files[i])) continue;
    const std::string target = to + files[i];
    const std::string written = in_place ? target : target + ".new";
    copy(from + files[i], written);
    if (!in_place) fs::rename(written, target);
  }
}

class KilledStore : public ::testing::TestWithParam<const char*> {
 protected:
  // Runs a scenario with expectations. Skips the test if the file system can't be created.
  void on_disk(const std::function<void(const std::string& place)>& scenario) {
    const int answer = on_file_system(GetParam(), folder / "", [&](const std::string& place) {
      scenario(place);
      return HasFailure() ? 1 : 0;
    });
    if (answer == 77) GTEST_SKIP() << "no " << GetParam() << " can be made here";
    EXPECT_EQ(answer, 0) << "see above";
  }

  Folder folder;
  Sessions sessions;
};

TEST_P(KilledStore, GoesOnUnderItsId_R_ID_1) {
  on_disk([&](const std::string& place) {
    const auto first = sessions.run(place + "/shop", 3);
    ASSERT_TRUE(first);
    for (int kills = 0; kills < 20; ++kills) ASSERT_EQ(sessions.run(place + "/shop", kills), first) << kills;
    EXPECT_EQ(sessions.run(place + "/shop", 3, Sessions::End::closed), first);
    EXPECT_EQ(sessions.run(place + "/shop", 3), first);
  });
}

// Puts back any of the database, its log, the note and the stamps, while the store is open or after it was
// killed. In memory, this tries all combinations; on disks, only those that people use.
TEST_P(KilledStore, WhoseOldFilesArePutBackUsesNoDotTwice_R_ID_2) {
  on_disk([&](const std::string& place) {
    const std::string store = place + "/shop", kept = place + "/kept";
    constexpr unsigned all = 31;
    const std::set<unsigned> usual = {1, 2, 3, 4, 28, all};
    for (unsigned which = 1; which <= all; ++which) {
      if (GetParam() != std::string("tmpfs") && !usual.contains(which)) continue;
      for (const bool in_place : {true, false}) {
        for (const bool while_open : {true, false}) {
          SCOPED_TRACE(testing::Message()
                       << which << (in_place ? " in place" : "") << (while_open ? " while open" : ""));
          copy_all(place + "/none", store);
          const auto old = sessions.run(store, 3, Sessions::End::killed, [&] { copy_all(store, kept); });
          const std::function<void()> restore = [&] { put_back(kept, store, which, in_place); };
          ASSERT_EQ(
              sessions.run(store, 3, Sessions::End::killed, while_open ? restore : std::function<void()>()),
              old);
          if (!while_open) restore();
          const auto fresh = sessions.run(store, 3);  // Nothing if the files don't match.
          // A running process may write over the old files again, so they needn't be old afterwards.
          const bool are_all_old = which == all && !(in_place && while_open);
          EXPECT_TRUE(!are_all_old || (fresh && fresh != old));
          sessions.run(store, 3);
        }
      }
    }
  });
}

TEST_P(KilledStore, CopiedWhileItIsUsedGoesOnAndSoDoesTheCopyUnderAnotherId_R_ID_4) {
  on_disk([&](const std::string& place) {
    const std::string store = place + "/shop", copy = place + "/copy";
    const auto first = sessions.run(store, 3, Sessions::End::killed, [&] { copy_all(store, copy); });
    const auto other = sessions.run(copy, 3);
    EXPECT_NE(other, first);
    EXPECT_EQ(sessions.run(store, 3), first);
    EXPECT_EQ(sessions.run(copy, 3), other);
  });
}

TEST_P(KilledStore, InAFolderThatWasMovedGoesOnUnderItsId_R_ID_1) {
  on_disk([&](const std::string& place) {
    fs::create_directory(place + "/old");
    const auto first = sessions.run(place + "/old/shop", 3);
    fs::rename(place + "/old", place + "/new");
    EXPECT_EQ(sessions.run(place + "/new/shop", 3), first);
  });
}

// Backup programs sometimes create links to files instead of copying them.
TEST_P(KilledStore, WithHardLinksToItsFilesUsesNoDotTwice_R_ID_2) {
  on_disk([&](const std::string& place) {
    const std::string store = place + "/shop", link = place + "/link";
    const auto link_all = [&] {
      for (const char* file : files) fs::create_hard_link(store + file, link + file);
    };
    for (const auto end : {Sessions::End::killed, Sessions::End::closed}) {
      for (const char* file : files) fs::remove(link + file);
      sessions.run(store, 3, Sessions::End::killed, link_all);
      for (int i = 0; i < 3; ++i)
        for (const std::string& each : {store, link}) sessions.run(each, 3, end);
    }
  });
}

INSTANTIATE_TEST_SUITE_P(On, KilledStore,
                         ::testing::Values("here", "tmpfs", "ext4", "xfs", "btrfs", "overlay"),
                         [](const auto& each) { return std::string(each.param); });

// ---- features of some file systems ----

// Containers that run from one image see its files with the same inodes and times.
TEST(KilledStoreInAnImage, IsContinuedByEachContainerUnderAnIdOfItsOwn_R_ID_4) {
  const Folder folder;
  const int answer = on_file_system("tmpfs", folder / "", [&](const std::string& place) {
    Sessions sessions;
    const auto layer = [&](const std::string& lower, const std::string& name) {
      return shell("cd " + place + " && mkdir -p " + name + " work-" + name +
                   " merged && mount -t overlay overlay -o " + "lowerdir=" + lower + ",upperdir=" + name +
                   ",workdir=work-" + name + " merged");
    };
    const std::string store = place + "/merged/shop";
    if (!shell("mkdir " + place + "/empty") || !layer("empty", "image")) return 77;
    std::set<std::optional<ActorId>> ids = {sessions.run(store, 3)};
    for (const char* container : {"one", "two", "three"}) {
      if (!shell("umount " + place + "/merged") || !layer("image", container)) return 2;
      ids.insert(sessions.run(store, 3));
    }
    EXPECT_EQ(ids.size(), 4U);
    return ::testing::Test::HasFailure() ? 1 : 0;
  });
  if (answer == 77) GTEST_SKIP() << "no overlay can be made here";
  EXPECT_EQ(answer, 0);
}

// A snapshot keeps inodes and times. Only the number of its subvolume differs.
TEST(KilledStoreInASnapshot, WritesUnderAFreshIdThoughNoFileChanged_R_ID_2) {
  const Folder folder;
  const int answer = on_file_system("btrfs", folder / "", [&](const std::string& place) {
    Sessions sessions;
    const auto btrfs = [&](const std::string& command) {
      return shell("cd " + place + " && btrfs subvolume " + command);
    };
    // A snapshot can only get the number of a deleted subvolume after that was cleaned up, which happens with
    // commits.
    if (!shell("mount -o remount,commit=1 " + place) || !btrfs("create data")) return 77;
    const std::string store = place + "/data/shop";
    const auto first = sessions.run(store, 3);
    if (!btrfs("snapshot data kept")) return 2;
    EXPECT_EQ(sessions.run(store, 3), first);
    if (!btrfs("delete data") || !shell("btrfs subvolume sync " + place) || !btrfs("snapshot kept data"))
      return 3;
    EXPECT_NE(sessions.run(store, 3), first);
    return ::testing::Test::HasFailure() ? 1 : 0;
  });
  if (answer == 77) GTEST_SKIP() << "no btrfs can be made here";
  EXPECT_EQ(answer, 0);
}

}  // namespace
}  // namespace syncline
