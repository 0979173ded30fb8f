// Which store votes after other programs changed its files: all short stories, with real files.
#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <string_view>
#include <vector>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/file_fixture.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

namespace fs = std::filesystem;

// Copies like `cp -p`: a file that exists keeps its inode.
void copy_in_place(const fs::path& from, const fs::path& to) {
  fs::create_directories(to);
  for (const auto& file : fs::directory_iterator(from)) {
    const fs::path target = to / file.path().filename();
    fs::copy_file(file, target, fs::copy_options::overwrite_existing);
    fs::last_write_time(target, file.last_write_time());
  }
}

// A lone voter that is closed between the steps, and one copy of its folder.
class TouchedVoter {
 public:
  TouchedVoter() {
    fs::create_directory(data_);
    must(open().found(registry));
  }

  Replica open() { return open_replica(clock_, 1'000 * ++runs_, {.store = store(), .host_runs = true}); }
  std::unique_ptr<SqliteStore> store() {
    return must(SqliteStore::open({.path = data_ / "shop.db", .start = start_}));
  }
  bool decides() {
    return open().keyspace(registry).agree([](Update& tx) { tx.counter("n").add(1); }, 10s).has_value();
  }
  void chmod() const {
    for (const auto& file : fs::directory_iterator(data_)) fs::permissions(file, file.status().permissions());
  }
  void copy() const {
    fs::remove_all(copy_);
    copy_in_place(data_, copy_);
  }
  // With `deletes`, also removes the files that the copy lacks, like `rsync --inplace --delete`.
  void restore(bool deletes) const {
    for (const auto& file : std::vector<fs::path>(fs::directory_iterator(data_), {}))
      if (deletes && !fs::exists(copy_ / file.filename())) fs::remove(file);
    copy_in_place(copy_, data_);
    break_seal();
  }
  void reboot() {
    ++start_;
    break_seal();
  }
  // Acts as if the files were touched long after the last commit. Then only the witness can prove something.
  void break_seal() const {
    const auto modified = fs::last_write_time(data_ / "shop.db");
    must(must(SqliteDatabase::open({.path = data_ / "shop.db"}))
             ->connection()
             .execute("UPDATE meta SET value = x'00' WHERE name = 'votes'"));
    fs::last_write_time(data_ / "shop.db", modified);
  }
  const fs::path& data() const { return data_; }

 private:
  Folder folder_;
  fs::path data_ = folder_ / "data", copy_ = folder_ / "copy";
  TestClock clock_;
  std::uint64_t runs_ = 0, start_ = 1;
};

class Witness : public testing::Test {
 protected:
  void SetUp() override {
#ifdef __linux__
    struct statx facts {};
    if (::statx(AT_FDCWD, voter.data().c_str(), 0, STATX_BTIME, &facts) != 0 ||
        (facts.stx_mask & STATX_BTIME) == 0)
      GTEST_SKIP() << "the file system of the temporary folder has no times of birth";
#else
    GTEST_SKIP() << "a store reads the times of birth only on Linux";
#endif
  }
  TouchedVoter voter;
};

TEST_F(Witness, AVoteOutlivesChmod_R_ORD_2) {
  voter.chmod();
  EXPECT_TRUE(voter.decides());
  voter.reboot();
  voter.chmod();
  EXPECT_TRUE(voter.decides());
}

TEST_F(Witness, AStoreThatWasNotClosedCountsOnlyUntilTheMachineRestarts_R_ORD_1) {
  ASSERT_TRUE(voter.store()->load());
  voter.chmod();
  EXPECT_TRUE(voter.decides());
  ASSERT_TRUE(voter.store()->load());
  voter.reboot();
  EXPECT_FALSE(voter.decides());
}

TEST_F(Witness, ADeclaredRestoreTakesTheIdsAndTheVoteOnce_R_ORD_1) {
  const std::string path = voter.data() / "shop.db";
  const auto write = [&] {
    Replica replica = Replica::open({.path = path}).value();
    must(replica.keyspace("shop").update([](Update& tx) { tx.counter("n").add(1); }));
    return std::pair(replica.keyspace("shop").actor(), replica.health().origin.verdict);
  };
  const auto writer = write().first;
  {
    Replica replica = Replica::open({.path = path}).value();
    must(replica.vouch(registry));
    EXPECT_EQ(code_of(Replica::declare_restored(path)), "storage");
  }
  EXPECT_EQ(code_of(Replica::declare_restored(path + "-other")), "invalid_argument");
  EXPECT_EQ(write(), std::pair(writer, StoreOrigin::Verdict::same));

  must(Replica::declare_restored(path));
  static_cast<void>(voter.store());  // An opening that ends before it has loaded the store.
  const auto declared = write();
  EXPECT_EQ(declared.second, StoreOrigin::Verdict::declared);
  EXPECT_NE(declared.first, writer);
  EXPECT_EQ(write(), std::pair(declared.first, StoreOrigin::Verdict::same));
  EXPECT_TRUE(Replica::open({.path = path}).value().voting(registry).lost_vote);
}

TEST_F(Witness, TouchEndsTheVoteWithoutARestart_R_ORD_1) {
  fs::last_write_time(voter.data() / "shop.db", fs::file_time_type::clock::now() + 1s);
  voter.chmod();
  EXPECT_FALSE(voter.decides());
}

TEST_F(Witness, TouchEndsTheVoteAfterARestart_R_ORD_1) {
  voter.reboot();
  fs::last_write_time(voter.data() / "shop.db", fs::file_time_type::clock::now() + 1s);
  EXPECT_FALSE(voter.decides());
}

TEST_F(Witness, AStoreSaysAtOnceThatItHasLostItsVote) {
  voter.copy();
  const ActorId id = must(voter.open().voter_id(registry));
  ASSERT_TRUE(voter.decides());
  voter.restore(true);
  voter.reboot();
  std::vector<std::string> lines;
  const auto log = [&](LogLevel, std::string_view text, const auto&) { lines.emplace_back(text); };
  const auto replica = Replica::open({.path = voter.data() / "shop.db", .log = log});
  ASSERT_TRUE(replica);
  EXPECT_EQ(replica->voting(registry).lost_vote, id);
  EXPECT_THAT(lines, testing::Contains(testing::HasSubstr("doesn't vote")));
}

// Each story begins with a copy, and ends with a vote.
TEST_F(Witness, AStoreVotesOnlyWithAllItsVotes_R_ORD_1) {
  constexpr std::array<std::string_view, 6> steps{"vote",  "chmod", "copy", "restore", "restore and delete",
                                                  "reboot"};
  const unsigned length = depth(2, 3, 5);
  std::size_t stories = 1, refusals = 0;
  for (unsigned i = 0; i < length; ++i) stories *= steps.size();
  for (std::size_t number = 0; number < stories; ++number) {
    TouchedVoter story;
    story.copy();
    std::string trace;
    int votes = 0, in_files = 0, in_copy = 0;
    bool was_restored = false;
    for (std::size_t i = 0, rest = number; i <= length; ++i, rest /= steps.size()) {
      const std::string_view step = steps[rest % steps.size()];
      trace.append(step).append(", ");
      if (step == "chmod") story.chmod();
      if (step == "reboot") story.reboot();
      if (step == "copy") story.copy(), in_copy = in_files;
      if (step.starts_with("restore"))
        story.restore(step != "restore"), in_files = in_copy, was_restored = true;
      if (step != "vote") continue;
      const bool voted = story.decides();
      ASSERT_TRUE(voted ? in_files == votes : was_restored) << trace;
      voted ? void(in_files = ++votes) : void(++refusals);
    }
  }
  EXPECT_GT(refusals, 0U);
}

}  // namespace
}  // namespace syncline
