// Fresh reads when a member has lost what it confirmed, or lacks the keyspace.
#include <array>
#include <filesystem>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "store/disk/file/sqlite_store.h"
#include "store/members/recovery.h"
#include "store/open/peer_link.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

// Three members in files, and a device. A call that wakes a link carries the frames of all links.
class RestoredMember : public testing::Test {
 protected:
  enum Who : std::size_t { ada, bob, cleo, till };

  RestoredMember() {
    for (const Who who : {ada, bob, cleo, till}) {
      std::filesystem::create_directory(home(who));
      start(who);
    }
    for (const Who who : {ada, bob, cleo}) must(replicas[ada]->add_member(replicas[who]->member_id()));
    write(ada, "shop", 1);
    link_members();
    copy_files(bob, folder / "old");
    link_members();
  }
  ~RestoredMember() override { cut_all(); }

  std::string home(Who who) const { return folder / std::to_string(who); }
  void stop(Who who) {
    cut_all();
    replicas[who].reset();
  }
  void start(Who who, std::vector<std::string> hold = {""}) {
    stop(who);
    ReplicaOptions options;
    options.store = must(SqliteStore::open({.path = home(who) + "/data.db", .start = boots}));
    options.hold = std::move(hold);
    options.host_runs = true;
    seed += 10;
    replicas[who] = std::make_unique<Replica>(open_replica(clock, seed, std::move(options)));
  }
  void copy_files(Who who, const std::string& to) {
    stop(who);
    std::filesystem::copy(home(who), to);
    start(who);
  }
  // The copy is made beside the store, so that it can't get the same inode.
  void put_back(Who who, const std::string& from) {
    stop(who);
    std::filesystem::copy(from, folder / "new");
    std::filesystem::remove_all(home(who));
    std::filesystem::rename(folder / "new", home(who));
    start(who);
  }

  void link(Who a, Who b) {
    carries = false;
    const SessionSetup of_a{.relay = false, .attached = a == till};
    const auto wake = [this] { carry(); };
    links.emplace_back(PeerLink::open(*replicas[a], of_a, wake),
                       PeerLink::open(*replicas[b], {.relay = a == till}, wake));
    carries = true;
    run(3s);
  }
  void link_members() { link(ada, bob), link(ada, cleo), link(bob, cleo); }
  void cut_all() {
    carries = false;
    links.clear();
  }
  void run(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 250ms) {
      carry();
      clock.advance(250ms);
      for (const TwoLinks& each : links) each.run();
    }
    carry();
  }
  void carry() {
    if (!std::exchange(carries, false)) return;
    for (bool is_busy = true; std::exchange(is_busy, false);)
      for (TwoLinks& each : links) is_busy = must(each.exchange()) > 0 || is_busy;
    carries = true;
  }

  Version write(Who who, const std::string& keyspace, std::int64_t value) {
    return must(replicas[who]->keyspace(keyspace).update([&](Update& tx) { tx.reg("k").set(value); }));
  }
  // Only Ada and Bob get the write. Afterwards no link is left.
  void confirm_without_cleo(const std::string& keyspace = "shop") {
    cut_all();
    const Version written = write(ada, keyspace, 2);
    link(ada, bob);
    must(replicas[ada]->keyspace(keyspace).confirm(written, Quorum::majority(), 0ms));
    cut_all();
  }
  // Returns the value, "absent", or the code of the error.
  std::string fresh(Who who, const std::string& keyspace = "shop") {
    auto found = replicas[who]->catch_up(keyspace, 0ms);
    if (!found) return code_of(found);
    const std::optional<Value> value = *found ? must((*found)->reg("k").value()) : std::nullopt;
    return value ? std::to_string(*value->integer()) : "absent";
  }

  Folder folder;
  TestClock clock;
  std::uint64_t seed = 0;
  std::uint64_t boots = 1;
  std::array<std::unique_ptr<Replica>, 4> replicas;
  std::list<TwoLinks> links;
  bool carries = false;
};

TEST_F(RestoredMember, CountsNeitherAsReaderNorAsPeerNorAsHub) {
  confirm_without_cleo();
  put_back(bob, folder / "old");
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "timeout");
  EXPECT_EQ(fresh(bob), "timeout");
  EXPECT_THAT(replicas[cleo]->keyspace("shop").catch_up(0ms).error().detail,
              testing::HasSubstr("haven't caught up: " + replicas[bob]->member_id()));
  for (const Who hub : {bob, cleo}) {
    link(till, hub);
    EXPECT_EQ(fresh(till), "timeout");
  }
  link(ada, cleo), link(ada, bob);
  for (const Who who : {ada, bob, cleo, till}) EXPECT_EQ(fresh(who), "2") << who;
}

TEST_F(RestoredMember, StaysInDoubtThroughRestartsAndReboots) {
  confirm_without_cleo();
  put_back(bob, folder / "old");
  for (unsigned restarts = 0; restarts < 4; ++restarts) {
    link(bob, cleo);
    EXPECT_EQ(fresh(cleo), "timeout") << restarts;
    boots += restarts % 2;
    start(bob);
  }
}

TEST_F(RestoredMember, CountsAgainOnceItHasCaughtUpByItself) {
  confirm_without_cleo();
  put_back(bob, folder / "old");
  link(bob, cleo), link(bob, ada);
  start(bob);
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "2");
  EXPECT_EQ(fresh(bob), "2");
}

TEST_F(RestoredMember, CatchesUpInMoreKeyspacesThanItAsksAboutAtOnce) {
  std::vector<std::string> names(Recovery::rounds_max + 3);
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = "k" + std::to_string(i);
  cut_all();
  for (const std::string& name : names) write(ada, name, 2);
  put_back(bob, folder / "old");
  link(bob, cleo), link(bob, ada);
  cut_all();
  link(bob, cleo);
  for (const std::string& name : names) EXPECT_EQ(fresh(cleo, name), "2") << name;
}

TEST_F(RestoredMember, DoesNotDenyAKeyspaceThatItsCopyLacks) {
  confirm_without_cleo("new");
  put_back(bob, folder / "old");
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo, "new"), "timeout");
  replicas[cleo]->keyspace("new");
  run(3s);
  EXPECT_EQ(fresh(cleo, "new"), "timeout");
}

TEST_F(RestoredMember, StaysInDoubtAboutAKeyspaceThatItOpensLater) {
  confirm_without_cleo("new");
  put_back(bob, folder / "old");
  start(bob, {});
  link(bob, cleo), link(bob, ada);
  EXPECT_EQ(fresh(bob, "new"), "invalid_argument") << "a member has it, but Bob doesn't hold it";
  start(bob, {});
  replicas[bob]->keyspace("new");
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "1");
  EXPECT_EQ(fresh(cleo, "new"), "timeout");
}

TEST_F(RestoredMember, ABackupThatReplacesAMemberIsInDoubt) {
  std::filesystem::create_directory(folder / "backup");
  must(replicas[bob]->backup(folder / "backup/data.db"));
  confirm_without_cleo();
  must(replicas[cleo]->remove_member(replicas[bob]->member_id()));
  put_back(bob, folder / "backup");
  must(replicas[cleo]->add_member(replicas[bob]->member_id()));
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "timeout");
}

TEST_F(RestoredMember, AMemberThatDroppedTheKeyspaceIsInDoubt) {
  confirm_without_cleo();
  must(replicas[bob]->drop_keyspace("shop"));
  start(bob);
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "timeout");
  link(bob, ada);
  cut_all();
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "2");
}

TEST_F(RestoredMember, AMajorityIsEnoughAfterRestartsAndReboots) {
  confirm_without_cleo();
  for (const std::uint64_t boot : {1U, 2U, 3U}) {
    boots = boot;
    start(bob), start(cleo);
    link(bob, cleo);
    EXPECT_EQ(fresh(cleo), "2") << boot;
  }
}

TEST_F(RestoredMember, MembersThatWereAllMovedRecoverTogether) {
  confirm_without_cleo();
  for (const Who who : {ada, bob, cleo}) {
    copy_files(who, home(who) + "-copy");
    put_back(who, home(who) + "-copy");
  }
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "timeout");
  link(ada, bob), link(ada, cleo);
  cut_all();
  link(bob, cleo);
  EXPECT_EQ(fresh(cleo), "2");
}

TEST_F(RestoredMember, RemovingTheMemberThatIsGoneEndsTheDoubt) {
  put_back(bob, folder / "old");
  link(bob, cleo);
  must(replicas[cleo]->remove_member(replicas[ada]->member_id()));
  run(3s);
  EXPECT_EQ(fresh(cleo), "1");
  EXPECT_EQ(fresh(bob), "1");
}

TEST_F(RestoredMember, ADeviceThatIsAMemberCatchesUpThroughItsHub) {
  must(replicas[ada]->add_member(replicas[till]->member_id()));
  link(till, ada);
  copy_files(till, folder / "till");
  put_back(till, folder / "till");
  link(ada, bob), link(till, ada);
  EXPECT_EQ(fresh(till), "timeout") << "three of four must count";
  link(ada, cleo);
  cut_all();
  link(ada, bob), link(till, ada);
  EXPECT_EQ(fresh(till), "1");
}

TEST_F(RestoredMember, AKeyspaceIsAbsentOnlyIfAMajoritySaysSo) {
  confirm_without_cleo("new");
  EXPECT_EQ(fresh(cleo, "new"), "timeout");
  link(till, cleo);
  EXPECT_EQ(fresh(till, "new"), "timeout");
  link(cleo, bob);
  for (const Who who : {cleo, till}) {
    EXPECT_EQ(fresh(who, "new"), "2");
    EXPECT_EQ(fresh(who, "invented"), "absent");
    EXPECT_FALSE(replicas[who]->find_keyspace("invented"));
  }
}

TEST(Doubts, BytesThatCannotBeReadStandForEverything) {
  const std::string bytes = Doubts({"a", "shop"}).to_bytes();
  EXPECT_THAT(Doubts::from_bytes(bytes).names(), testing::ElementsAre("a", "shop"));
  EXPECT_EQ(Doubts::from_bytes(bytes.substr(0, bytes.size() - 1)).extent(), Doubts::Extent::everything);
  EXPECT_EQ(Doubts::from_bytes("").extent(), Doubts::Extent::none);
}

}  // namespace
}  // namespace syncline
