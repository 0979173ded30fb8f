// Copies of a store's files that were read while it was written. All their checksums are right.
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "store/disk/file/backup_reader.h"
#include "store/open/peer_link.h"
#include "sync/tuning.h"
#include "tests/store/child.h"
#include "tests/store/damage/damage_fixture.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A hub in a file, whose edits write, overwrite and erase documents and registers.
class BusyHub : public DamagedFiles {
 protected:
  static constexpr std::size_t keys = 300;

  BusyHub() { reopen(); }

  void reopen() {
    hub.reset();
    hub = open_hub(path);
  }
  Result<Replica> try_hub(const std::string& at, ReplicaOptions options = {}) {
    options.path = at;
    tune(options.engine).entropy = {seed += 10, 1, 2, 3};
    options.clock = clock.reader();
    options.host_runs = true;
    options.scrub_period = 0ms;
    options.hold = {""};
    if (!options.log)
      options.log = [this](LogLevel, std::string_view text, const auto& fields) {
        lines.push_back(std::string(text) + (text == "checking the store" ? " " + fields.at(0).second : ""));
      };
    lines.clear();
    auto opened = Replica::open(std::move(options));
    if (opened) opened->declare_hub();
    return opened;
  }
  Replica open_hub(const std::string& at, ReplicaOptions options = {}) {
    auto opened = try_hub(at, std::move(options));
    EXPECT_TRUE(opened) << to_string(opened.error());
    return std::move(opened).value();
  }
  void edit(Replica& replica, int changes = 20) {
    must(replica.keyspace("shop").update([&](Update& tx) {
      for (int i = 0; i < changes; ++i) {
        const std::size_t number = dice.below(keys);
        const std::string key = "k" + std::to_string(number);
        const std::size_t size = dice.below(number % 7 == 0 ? 6'000 : 900);
        std::string text = std::to_string(dice.next()) + std::string(size, 'x');
        if (dice.chance(1, 5)) {
          tx.erase(key);
          text.clear();
        } else if (number % 8 == 1) {
          tx.doc(key).put(text = R"({"a":1,"b":2,"c":3,"text":")" + text.substr(0, 400) + "\"}");
        } else {
          tx.reg(key).set(text);
        }
        written[number] = std::hash<std::string>()(text);
      }
    }));
    replica.run();
  }
  // Searches each key, and returns what `written` would be for this state.
  static std::vector<std::size_t> found_in(Replica& replica) {
    Keyspace shop = replica.keyspace("shop");
    std::vector<std::size_t> hashes;
    for (std::size_t number = 0; number < keys; ++number) {
      const std::string key = "k" + std::to_string(number);
      const Value value = number % 8 == 1 ? Value(must(shop.doc(key).json()).value_or(""))
                                          : must(shop.reg(key).value()).value_or(Value(""));
      hashes.push_back(std::hash<std::string_view>()(*value.text()));
    }
    return hashes;
  }
  // Like FileTest::read(), but fast enough for many copies.
  static std::string read(const std::string& file) {
    std::string bytes(static_cast<std::size_t>(std::filesystem::file_size(file)), '\0');
    std::ifstream(file, std::ios::binary).read(bytes.data(), std::ssize(bytes));
    return bytes;
  }
  static void write_file(const std::string& file, const std::string& bytes) {
    std::ofstream(file, std::ios::binary) << bytes;
  }
  static std::vector<Finding::Code> errors_of(Replica& replica) {
    std::vector<Finding::Code> codes;
    for (const Finding& each : replica.findings())
      if (each.level == Finding::Level::error) codes.push_back(each.code);
    return codes;
  }
  void expect_equal_and_whole(Replica& repaired, Replica& source) {
    EXPECT_TRUE(found_in(repaired) == written);
    EXPECT_EQ(repaired.keyspace("shop").digests(), source.keyspace("shop").digests());
    must(repaired.check_ready());
    const FileHealth health = must(repaired.scrub());
    EXPECT_EQ(health.quarantined.size() + health.unsound.size() + health.damaged_pages, 0U);
  }
  bool was_checked() const { return std::ranges::count(lines, "checking the store 0") > 0; }

  Random dice{7};
  std::vector<std::size_t> written = std::vector(keys, std::hash<std::string>()(""));  // The values' hashes.
  std::vector<std::string> lines;
  std::string copy_path = folder / "copy.db";
  std::optional<Replica> hub;
};

// ---- which openings check ----

TEST_F(BusyHub, ARestartAndAKillCheckNothing) {
  EXPECT_FALSE(was_checked()) << "a new store";
  edit(*hub);
  reopen();
  EXPECT_FALSE(was_checked());
  hub.reset();
  Child writer([&](int) {
    Replica killed = open_hub(path);
    edit(killed);
    return ::raise(SIGKILL);
  });
  ASSERT_EQ(writer.wait(), -1);
  ASSERT_TRUE(std::filesystem::exists(path + "-wal"));
  reopen();
  EXPECT_FALSE(was_checked());
}

TEST_F(BusyHub, ARebootChecksNothing) {
  edit(*hub);
  hub.reset();
  const auto store = must(SqliteStore::open({.path = path, .start = 77}));
  store->check_copies({.log = [](LogLevel, std::string_view text, const auto&) { ADD_FAILURE() << text; }});
  must(store->load());
}

TEST_F(BusyHub, ACopyIsCheckedOnceAndShowsItsProgress) {
  put_records(*hub, 600);
  hub.reset();
  copy_all(path, copy_path);
  open_hub(copy_path);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("may have been copied"), "checking the store 0",
                                 "checking the store 25", "checking the store 51", "checking the store 76",
                                 "the store has passed its check", HasSubstr("is a copy")));
  open_hub(copy_path);
  EXPECT_THAT(lines, IsEmpty());
}

TEST_F(BusyHub, ADatabaseThatIsPutBackBesideItsSideFilesIsChecked) {
  edit(*hub);
  reopen();
  const std::string earlier = read(path);
  edit(*hub);
  hub.reset();
  write_file(path, earlier);
  reopen();
  EXPECT_TRUE(was_checked());
}

TEST_F(BusyHub, ACopyWhoseLogWasMergedAfterItsDatabaseWasReadReportsTheLoss) {
  edit(*hub);
  reopen();
  for (int commit = 0; commit < 3; ++commit) edit(*hub);
  for (const char* const end : {"", "-id", "-id1", "-id2"}) write_file(copy_path + end, read(path + end));
  write_file(copy_path + "-wal", "");
  EXPECT_TRUE(open_hub(copy_path).health().has_lost_commits);
}

TEST_F(BusyHub, TheTablesOfQueriesGoOnlyIfTheStoreWasOpenWhenItWasCopied) {
  edit(*hub);
  const std::string closed = folder / "closed.db";
  for (const char* const end : {"", "-wal"}) copy(path + end, copy_path + end);
  hub.reset();
  copy(path, closed);
  for (const std::string& store : {copy_path, closed}) {
    write_file(store + "-tables-sales", "rows");
    open_hub(store);
    EXPECT_EQ(std::filesystem::exists(store + "-tables-sales"), store == closed);
  }
}

// ---- a copy that fails the check ----

// The copy has the heads of the hub's present state, and many pages of an earlier one.
class MixedCopy : public BusyHub {
 protected:
  static constexpr ActorPrefix ada{{1, 2, 3}};

  MixedCopy() {
    edit(*hub, 400);
    reopen();
    const std::string earlier = read(path);
    edit(*hub, 200);
    reopen();
    constexpr std::size_t heads_bytes = 20 * file_page_bytes;
    write_file(copy_path,
               read(path).replace(heads_bytes, earlier.size() - heads_bytes, earlier, heads_bytes));
    must(device.write_as(ada));
    device.keyspace("shop");
    meet(*hub, Access::write);
  }
  void meet(Replica& replica, Access access,
            const std::function<void(Replica::Link&, int)>& each_step = nullptr) {
    HubLine line(device, replica, {{{"shop", access}}, ada}, 100ms);
    for (int step = 0; step < 200; ++step, clock.advance(50ms)) {
      if (each_step) each_step(line.at_hub(), step);
      line.step(replica.now().monotonic);
    }
  }
  static void expect_withheld(Replica& replica) {
    Keyspace shop = replica.keyspace("shop");
    EXPECT_EQ(shown(replica), "damaged");
    EXPECT_EQ(code_of(shop.doc("k1").json()), "damaged");
    EXPECT_EQ(code_of(shop.update([](Update& tx) { tx.reg("new").set(1); })), "damaged");
    EXPECT_EQ(code_of(replica.check_ready()), "damaged");
    EXPECT_THAT(replica.health().unsound, ElementsAre("shop"));
    EXPECT_THAT(errors_of(replica), Contains(Finding::Code::values_damaged));
  }

  Replica device = open_replica(clock, 1'000);
};

TEST_F(MixedCopy, NeverPassesForWholeNorDoesItsBackup) {
  const auto look = [](const std::string& file) {
    Replica backup = open_backup(file).value();
    const auto json = backup.keyspace("shop").to_json();
    return json ? "whole" : json.error().detail;
  };
  EXPECT_THAT(look(copy_path), HasSubstr("mixes several states"));
  for (int start = 0; start < 2; ++start) {
    Replica mixed = open_hub(copy_path);
    EXPECT_THAT(must(mixed.scrub()).unsound, ElementsAre("shop"));
    expect_withheld(mixed);
    must(mixed.keyspace("fresh").update([](Update& tx) { tx.reg("k").set(1); }));
  }
  Replica mixed = open_hub(copy_path);
  EXPECT_EQ(code_of(mixed.backup(folder / "first.db")), "damaged");
  EXPECT_THAT(must(mixed.checked_backup(folder / "second.db")).unsound, ElementsAre("shop"));
  EXPECT_THAT(look(folder / "second.db"), HasSubstr("mixes several states"));
  Replica restored = open_hub(folder / "second.db");
  expect_withheld(restored);
}

TEST_F(MixedCopy, IsCheckedAgainAfterAKillAtEachStepOfItsCheck) {
  hub.reset();
  const std::string bytes = read(copy_path);
  open_hub(copy_path);
  const std::size_t steps = lines.size();
  ASSERT_GE(steps, 5U);
  for (std::size_t step = 0; step < steps; ++step) {
    const std::string killed = folder / ("killed-" + std::to_string(step));
    write_file(killed, bytes);
    Child opener([&](int) {
      const auto log = [left = step](LogLevel, std::string_view, const auto&) mutable {
        if (left-- == 0) ::raise(SIGKILL);
      };
      open_hub(killed, {.log = log});
      return 0;
    });
    ASSERT_EQ(opener.wait(), -1);
    Replica mixed = open_hub(killed);
    expect_withheld(mixed);
  }
}

// With little memory, the pass is merged in slices.
class MixedCopyWithMemory : public MixedCopy, public ::testing::WithParamInterface<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(Each, MixedCopyWithMemory, ::testing::Values(0, 20'000));

TEST_P(MixedCopyWithMemory, IsRepairedByABusyHubAndChangesNothingThere) {
  Replica peer = open_replica(clock, 2'000, {.hold = {""}});
  peer.declare_hub();
  ASSERT_TRUE(Wire(clock, *hub, peer).sync());
  ReplicaOptions options;
  options.engine.pass_memory_bytes = GetParam();
  std::optional<Replica> mixed = open_hub(copy_path, options);
  {
    Wire wire(clock, *mixed, peer), witness(clock, *hub, peer);
    for (int step = 0; step < 400 && !(mixed->check_ready() && mixed->health().unsound.empty()); ++step) {
      edit(*hub, 2);
      clock.advance(10ms);
      for (Wire* const each : {&witness, &wire}) {
        each->run();
        ASSERT_TRUE(each->drain());
      }
      mixed->run();
    }
    must(mixed->check_ready());
    EXPECT_THAT(errors_of(*mixed), IsEmpty());
    ASSERT_TRUE(witness.sync() && wire.sync());
  }
  EXPECT_EQ(peer.metrics().repair_kept + mixed->metrics().changes_local, 0U);
  expect_equal_and_whole(*mixed, *hub);
  mixed.reset();
  mixed = open_hub(copy_path);
  expect_equal_and_whole(*mixed, *hub);
}

TEST_F(MixedCopy, GivesNothingToANewPeerAndTakesNothingFromOneThatIsBehind) {
  Replica mixed = open_hub(copy_path), peer = open_replica(clock, 2'000, {.hold = {""}});
  peer.declare_hub();
  put(peer, "own", "value");
  const std::string before = shown(peer);
  EXPECT_FALSE(Wire(clock, mixed, peer).sync(5s));
  EXPECT_EQ(shown(peer), before);
  expect_withheld(mixed);
}

TEST_F(MixedCopy, IsRepairedByAnEqualDeviceThatMayWrite) {
  Replica mixed = open_hub(copy_path);
  meet(mixed, Access::read);
  expect_withheld(mixed);
  meet(mixed, Access::write);
  expect_equal_and_whole(mixed, *hub);
}

TEST_F(MixedCopy, IsRepairedByABusyDeviceThatHasMoreOnceItIsAdopted) {
  edit(*hub);
  meet(*hub, Access::write);
  Replica mixed = open_hub(copy_path);
  meet(mixed, Access::write, [&](Replica::Link&, int step) {
    const std::vector<Finding> findings = mixed.findings();
    if (step < 199) return;
    const auto lost = std::ranges::find(findings, Finding::Code::changes_lost, &Finding::code);
    ASSERT_NE(lost, findings.end());
    EXPECT_THAT(lost->remedy, HasSubstr("keep the peer's data"));
  });
  expect_withheld(mixed);
  meet(mixed, Access::write, [&](Replica::Link& link, int step) {
    if (step == 10) PeerLink::of(link).adopt("shop");
    if (step < 100) edit(device, 1);
    if (step == 99) must(mixed.check_ready());
  });
  expect_equal_and_whole(mixed, device);
}

TEST_F(MixedCopy, KeepsWhatIsLeftAfterTheDamageIsGivenUp) {
  must(open_hub(copy_path).give_up_damage("shop"));
  Replica rest = open_hub(copy_path), peer = open_replica(clock, 2'000, {.hold = {""}});
  EXPECT_GT(shown(rest).size(), 1'000U);
  edit(rest);
  ASSERT_TRUE(Wire(clock, rest, peer).sync());
  must(rest.check_ready());
  EXPECT_TRUE(shown(rest) == shown(peer));
}

// ---- random copies ----

class CopiedWhileBusy : public BusyHub {
 protected:
  // Edits, and remembers what each version shows.
  void work(std::size_t edits) {
    for (; edits > 0; --edits) {
      edit(*hub, 12);
      shown_at.emplace_back(hub->keyspace("shop").digests(), written);
    }
  }
  void pause() { work(dice.chance(1, 2) ? 0 : dice.below(dice.chance(1, 4) ? 24 : 4)); }
  // Reads a file to its end, in a few pieces.
  std::string read_in_pieces(const std::string& file) {
    std::string bytes;
    for (std::size_t pieces = 1 + dice.below(4); pieces > 0; --pieces) {
      const std::string now = read(file);
      const std::size_t left = now.size() - std::min(now.size(), bytes.size());
      bytes.append(now, now.size() - left,
                   pieces == 1 ? left : dice.below(left / file_page_bytes + 1) * file_page_bytes);
      if (left == 0) break;
      if (pieces > 1) pause();
    }
    return bytes;
  }
  void copy_files(const std::string& to) {
    std::vector<std::string> ends{"", "-wal", "-id", "-id1", "-id2"};
    while (!ends.empty()) {
      std::swap(ends[dice.below(ends.size())], ends.back());
      const std::string end = ends.back();
      ends.pop_back();
      const bool is_large = end.empty() || end == "-wal";
      write_file(to + end, is_large ? read_in_pieces(path + end) : read(path + end));
      if (is_large) pause();
    }
  }
  // `first` is the place in `shown_at` at which the copy began.
  std::string judge(const std::string& at, std::size_t first) {
    auto opened = try_hub(at);
    // An operator follows the message about a log that doesn't belong to its database.
    const bool was_refused = !opened && opened.error().detail.find("move that log away") != std::string::npos;
    if (was_refused) {
      std::filesystem::remove(at + "-wal");
      opened = try_hub(at);
    }
    const std::string prefix = was_refused ? "log refused, then " : "";
    if (!opened) {
      EXPECT_EQ(code_of(opened), "damaged") << opened.error().detail;
      return prefix + "refused";
    }
    const bool is_whole = opened->check_ready().has_value();
    if (is_whole) {
      const std::pair state(opened->keyspace("shop").digests(), found_in(*opened));
      EXPECT_NE(std::ranges::find(shown_at, state), shown_at.end()) << "the hub never had this state";
      const bool is_current = std::ranges::count(std::span(shown_at).subspan(first), state) > 0;
      EXPECT_TRUE(is_current || opened->health().has_lost_commits) << "it lacks earlier commits silently";
    } else {
      EXPECT_EQ(shown(*opened), "damaged");
      EXPECT_THAT(errors_of(*opened), Contains(Finding::Code::values_damaged));
    }
    if (!is_whole) {
      EXPECT_TRUE(Wire(clock, *hub, peer).sync() && Wire(clock, *opened, peer).sync());
      expect_equal_and_whole(*opened, *hub);
      EXPECT_EQ(peer.keyspace("shop").digests(), hub->keyspace("shop").digests());
    }
    put(*opened, "later", "a write");
    return prefix + (is_whole ? "whole" : "reported and repaired");
  }

  Replica peer = open_replica(clock, 2'000'000, {.hold = {""}});
  std::vector<std::pair<DigestPair, std::vector<std::size_t>>> shown_at;
};

TEST_F(CopiedWhileBusy, FilesThatAreReadInAnyOrderEndWholeOrReported) {
  edit(*hub, 400);
  reopen();
  work(1);
  std::map<std::string, int> outcomes;
  const std::size_t rounds = std::max<std::size_t>(scaled(300), 12);
  for (std::size_t round = 0; round < rounds && !HasFailure(); ++round) {
    SCOPED_TRACE("round " + std::to_string(round));
    const Folder target;
    const std::size_t first = shown_at.size() - 1;
    copy_files(target / "shop.db");
    ++outcomes[judge(target / "shop.db", first)];
  }
  for (const auto& [outcome, count] : outcomes) std::cout << count << " " << outcome << "\n";
  EXPECT_GT(outcomes["whole"], 0);
  if (rounds < 100) return;  // Most copies are whole.
  EXPECT_GT(outcomes["reported and repaired"] + outcomes["log refused, then reported and repaired"], 0);
}

}  // namespace
}  // namespace syncline
