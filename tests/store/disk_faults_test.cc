// A store in a file on a disk that fails. Whatever happens, opening the store again gives the first batches
// that were committed. This includes all acknowledged ones, and never a part of a batch.
#include <algorithm>
#include <iterator>

#include "store/disk/file/sqlite_store.h"
#include "store/system/machine.h"
#include "tests/store/faulty_disk.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

constexpr const char* path = "replica.db";

SqliteStoreOptions options_on(const FaultyDisk& disk, bool relaxed = false) {
  // So few pages that the workload causes checkpoints.
  return {.path = path, .relaxed = relaxed, .checkpoint_pages = 12, .vfs = disk.vfs(), .side_files = false};
}

void append(std::string& text, std::string_view bytes) {
  text += std::to_string(bytes.size()) + ":";
  text += bytes;
}

// Returns everything that a store shows, as text. Leaves out the ids under which it writes; see
// killed_store_test.cc.
Result<std::string> contents(RecordStore& store) {
  auto head = store.load();
  if (!head) return tl::unexpected(head.error());
  auto logs = store.load_logs();
  if (!logs) return tl::unexpected(logs.error());
  for (KeyspaceLog& each : *logs)
    for (KeyspaceHead& keyspace : head->keyspaces)
      if (keyspace.name == each.name) keyspace.log = std::move(each.log);
  std::map<std::string, std::string> keyspaces;
  for (const KeyspaceHead& keyspace : head->keyspaces) {
    std::string& text = keyspaces[keyspace.name];
    text = std::to_string(keyspace.leaf_count);
    for (const Digest& digest : {keyspace.digests.context, keyspace.digests.state})
      text += " " + std::to_string(digest.high) + ":" + std::to_string(digest.low);
    for (const std::uint32_t actor : keyspace.frontier) text += " after " + std::to_string(actor);
    for (const ActorId& actor : keyspace.actors) append(text, actor.view());
    auto version = keyspace.version;
    std::sort(version.begin(), version.end());
    for (const IndexedDot& entry : version)
      text += " " + std::to_string(entry.actor) + "@" + std::to_string(entry.counter);
    for (const LogRecord& entry : keyspace.log)
      append(text, std::to_string(entry.actor) + "@" + std::to_string(entry.first) + "=" + entry.bytes);
    for (const std::string& chunk : keyspace.staged) append(text, chunk);
    const auto scanned = store.scan(keyspace.name, {}, [&](std::string_view leaf, std::string_view value) {
      append(text, leaf);
      append(text, value);
      return true;
    });
    if (!scanned) return tl::unexpected(scanned.error());
  }
  std::string all = std::to_string(head->hlc);
  append(all, head->cluster.value_or("none"));
  for (const TokenRecord& token : head->tokens) append(all, token.keyspace + "/" + token.token);
  for (const auto& [name, text] : keyspaces) append(all, name + "=" + text);
  return all;
}

// Batches that change every table. They create keyspaces and actors, and put, overwrite and erase small and
// large leaves. They append to a log and cut it, stage chunks and remove them, drop a keyspace, and set
// tokens and the name of the cluster.
class Workload {
 public:
  Workload(std::uint64_t seed, std::size_t batches) : random_(seed) {
    MapStore twin;
    states_.push_back(*contents(twin));
    for (std::size_t i = 0; i < batches; ++i) {
      records_.push_back(make(i));
      EXPECT_TRUE(twin.commit(records_.back()));
      states_.push_back(*contents(twin));
    }
    for (std::size_t i = 1; i < states_.size(); ++i) EXPECT_NE(states_[i], states_[i - 1]);
  }

  const std::vector<Record>& records() const { return records_; }
  // Returns the contents after the first `count` batches.
  const std::string& state(std::size_t count) const { return states_[count]; }

 private:
  struct Keyspace {
    std::vector<std::string> leaves;
    std::uint32_t actors = 0;
    std::vector<std::pair<std::uint32_t, std::uint64_t>> log;
  };

  std::string bytes(std::size_t size) {
    std::string made(size, '\0');
    for (char& byte : made) byte = static_cast<char>(random_.next());
    return made;
  }

  Record make(std::size_t number) {
    Record record;
    record.sequence = number + 1;
    record.hlc = number * 10;
    if (number % 7 == 5 && !keyspaces_["b"].leaves.empty()) {
      KeyspaceRecord drop;
      drop.name = "b";
      drop.dropped = true;
      record.keyspaces.push_back(drop);
      keyspaces_.erase("b");
    }
    record.keyspaces.push_back(make_part("a", number));
    if (number % 2 == 1) record.keyspaces.push_back(make_part("b", number));
    if (number == 3) record.cluster = "corner-shop";
    for (const KeyspaceRecord& part : record.keyspaces)
      if (!part.dropped && random_.chance(1, 2)) record.tokens.push_back({part.name, bytes(12)});
    return record;
  }

  KeyspaceRecord make_part(const std::string& name, std::size_t number) {
    Keyspace& keyspace = keyspaces_[name];
    KeyspaceRecord part;
    part.name = name;
    if (keyspace.actors == 0 || random_.chance(1, 3)) {
      ActorId actor;
      for (auto& byte : actor.bytes) byte = static_cast<std::uint8_t>(random_.next());
      part.actors.push_back(actor);
      ++keyspace.actors;
    }
    const auto actor = static_cast<std::uint32_t>(random_.below(keyspace.actors));
    part.version = {{actor, ++counter_}};
    part.digests = {{random_.next(), random_.next()}, {random_.next(), random_.next()}};
    for (std::uint32_t i = 0; i < keyspace.actors; ++i)
      if (random_.chance(1, 2)) part.frontier.push_back(i);
    part.self = actor;
    std::map<std::string, std::string> leaves;
    for (std::size_t i = random_.below(12) + 1; i-- > 0;) {
      const bool known = !keyspace.leaves.empty() && random_.chance(1, 2);
      const std::string leaf =
          known ? keyspace.leaves[random_.below(keyspace.leaves.size())] : bytes(8 + random_.below(20));
      if (!known) keyspace.leaves.push_back(leaf);
      leaves[leaf] = known && random_.chance(1, 2) ? "" : bytes(random_.chance(1, 8) ? 6'000 : 40);
    }
    const std::string key = std::to_string(random_.below(3));
    for (int i = 0; i < 12; ++i)  // These share bundles.
      leaves[leaf_key(key, Type::lww_map, std::to_string(random_.below(60)))] = bytes(random_.below(4) * 30);
    part.leaves.assign(leaves.begin(), leaves.end());
    part.leaf_count = number;
    part.log = {{actor, counter_, bytes(random_.below(300) + 1) + std::string(number % 2 * 600, 'z')}};
    if (keyspace.log.size() > 2) {
      part.log_cut.push_back(keyspace.log.front());
      keyspace.log.erase(keyspace.log.begin());
    }
    keyspace.log.emplace_back(actor, counter_);
    part.staged_cleared = random_.chance(1, 4);
    if (random_.chance(1, 2)) part.staged.push_back(bytes(500));
    return part;
  }

  Random random_;
  std::uint64_t counter_ = 0;
  std::map<std::string, Keyspace> keyspaces_;
  std::vector<Record> records_;
  std::vector<std::string> states_;
};

// Returns the files of a store without data, so that not every run has to create the tables.
FaultyDisk::Image empty_store(FaultyDisk& disk) {
  disk.set({});
  {
    const auto store = SqliteStore::open(options_on(disk));
    EXPECT_TRUE(store);
    EXPECT_TRUE((*store)->load());
    EXPECT_TRUE((*store)->close());
  }
  return disk.files();
}

struct Ran {
  std::size_t acknowledged = 0;
  std::size_t tried = 0;
};

bool cuts_log(const Record& record) {
  return std::any_of(record.keyspaces.begin(), record.keyspaces.end(),
                     [](const KeyspaceRecord& part) { return !part.log_cut.empty(); });
}

// Commits as a replica does, which waits for the disk without its lock.
Result<void> commit_in_steps(SqliteStore& store, const Record& record) {
  if (auto written = store.write(record); !written) return written;
  auto done = store.finish(record, store.sync());
  if (done && store.begin_merge()) store.finish_merge(store.sync());
  return done;
}

// Commits batches until one fails.
Ran run(SqliteStore& store, const Workload& work) {
  Ran ran;
  if (!store.load()) return ran;
  bool has_logs = false;  // Loads the logs as late as possible.
  for (const Record& record : work.records()) {
    if (!has_logs && cuts_log(record) && !store.load_logs()) break;
    has_logs = has_logs || cuts_log(record);
    ++ran.tried;
    if (!(ran.tried % 4 == 0 ? store.commit(record) : commit_in_steps(store, record))) break;
    ++ran.acknowledged;
  }
  return ran;
}
Ran run(const FaultyDisk& disk, const Workload& work, bool relaxed = false) {
  const auto store = SqliteStore::open(options_on(disk, relaxed));
  return store ? run(**store, work) : Ran{};
}

class DiskFaults : public ::testing::Test {
 protected:
  // Checks that the store on this disk holds the first batches: at least `least` and at most `most` of them.
  ::testing::AssertionResult holds_prefix(const Workload& work, std::size_t least, std::size_t most) {
    const auto store = SqliteStore::open(options_on(disk));
    if (!store) return ::testing::AssertionFailure() << to_string(store.error());
    const auto found = contents(**store);
    if (!found) return ::testing::AssertionFailure() << to_string(found.error());
    if ((*store)->counts().has_lost_commits)
      return ::testing::AssertionFailure() << "a torn end was reported";
    for (std::size_t count = least; count <= most; ++count)
      if (*found == work.state(count)) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << "not the first " << least << " to " << most << " batches";
  }

  void TearDown() override { RecordProperty("runs", static_cast<int>(runs)); }

  FaultyDisk disk;
  FaultyDisk::Image empty = empty_store(disk);
  std::size_t runs = 0;
};

// Returns how many calls the workload makes without faults.
std::size_t calls_of(FaultyDisk& disk, const FaultyDisk::Image& empty, const Workload& work) {
  disk.set(empty);
  const Ran ran = run(disk, work);
  EXPECT_EQ(ran.acknowledged, work.records().size());
  return disk.calls();
}

// Runs every test, or only a part of the range if the tests are scaled down, for example under sanitizers.
std::size_t stride() { return std::max<std::size_t>(1, 50 / std::max<std::size_t>(1, scaled(50))); }
std::size_t workloads() { return std::max<std::size_t>(1, scaled(100) / 20); }

// On Apple's systems, SQLite then calls fcntl() with F_FULLFSYNC.
TEST_F(DiskFaults, EachSyncAlsoEmptiesTheCacheOfTheDrive) {
  const std::size_t syncs_before = disk.syncs();
  calls_of(disk, empty, Workload(1, 10));
  EXPECT_GE(disk.syncs(), syncs_before + 10);
  EXPECT_EQ(disk.shallow_syncs(), 0U);
}

TEST_F(DiskFaults, APowerCutAtAnyCallLeavesAPrefix_R_DUR_5) {
  for (std::uint64_t seed = 1; seed <= workloads(); ++seed) {
    const Workload work(seed, 10);
    const std::size_t calls = calls_of(disk, empty, work);
    for (std::size_t at = 1; at <= calls; at += stride()) {
      disk.set(empty);
      disk.fail(at, Fault::crash, true);
      const Ran ran = run(disk, work);
      Random random(seed * 100'000 + at);
      std::vector<FaultyDisk::Image> found;
      for (int damage = 0; damage < damages; ++damage)
        found.push_back(disk.after_power_cut(static_cast<Damage>(damage), random));
      for (int damage = 0; damage < damages; ++damage) {
        disk.set(found[static_cast<std::size_t>(damage)]);
        ++runs;
        ASSERT_TRUE(holds_prefix(work, ran.acknowledged, ran.tried))
            << "seed " << seed << ", call " << at << ", damage " << damage;
      }
    }
  }
}

TEST_F(DiskFaults, ASecondPowerCutDuringRecoveryDoesTheSame_R_DUR_5) {
  for (std::uint64_t seed = 1; seed <= workloads(); ++seed) {
    const Workload work(seed, 10);
    const std::size_t calls = calls_of(disk, empty, work);
    for (std::size_t at = 1; at <= calls; at += 7 * stride()) {
      disk.set(empty);
      disk.fail(at, Fault::crash, true);
      const Ran ran = run(disk, work);
      Random random(seed * 100'000 + at);
      const auto first = disk.after_power_cut(static_cast<Damage>(random.below(damages)), random);
      for (std::size_t later = 1;; later += 3) {
        disk.set(first);
        disk.fail(later, Fault::crash, true);
        // Recovers, moves the log into the database, and writes on, as far as it gets.
        static_cast<void>(run(disk, Workload(1, 0)));
        if (!disk.crashed()) break;
        disk.set(disk.after_power_cut(static_cast<Damage>(random.below(damages)), random));
        ++runs;
        ASSERT_TRUE(holds_prefix(work, ran.acknowledged, ran.tried))
            << "seed " << seed << ", calls " << at << " and " << later;
      }
    }
  }
}

TEST_F(DiskFaults, ARelaxedStoreLosesTheLastBatchesAtMost_R_DUR_2) {
  std::size_t lost = 0;
  for (std::uint64_t seed = 1; seed <= workloads(); ++seed) {
    const Workload work(seed, 10);
    const std::size_t calls = calls_of(disk, empty, work);
    // At 16 places or more: a cut before the first batch loses nothing and shows nothing.
    const std::size_t step = std::min(3 * stride(), calls / 16 + 1);
    for (std::size_t at = 1; at <= calls; at += step) {
      disk.set(empty);
      disk.fail(at, Fault::crash, true);
      const Ran ran = run(disk, work, true);
      Random random(seed * 100'000 + at);
      for (const Damage damage : {Damage::dropped, Damage::cut, Damage::some, Damage::torn}) {
        const auto now = disk.files();
        const auto found = disk.after_power_cut(damage, random);
        FaultyDisk other;
        other.set(found);
        ++runs;
        const auto store = SqliteStore::open(options_on(other));
        ASSERT_TRUE(store);
        const auto held = contents(**store);
        ASSERT_TRUE(held) << to_string(held.error());
        std::size_t count = 0;
        while (count <= ran.tried && *held != work.state(count)) ++count;
        ASSERT_LE(count, ran.tried) << "seed " << seed << ", call " << at;
        if (count < ran.acknowledged) ++lost;
      }
    }
  }
  EXPECT_GT(lost, 0U)
      << "otherwise the disk never loses writes, and the tests of durable stores prove nothing";
}

// After any failure but a full disk, the store writes nothing until it is opened again. Nobody knows what a
// failed sync left on the disk, and a second sync would report success.
TEST_F(DiskFaults, AfterAFailedCallTheStoreStopsAndKeepsWhatItAcknowledged_R_DUR_3) {
  for (std::uint64_t seed = 1; seed <= workloads(); ++seed) {
    const Workload work(seed, 10);
    const std::size_t calls = calls_of(disk, empty, work);
    for (std::size_t at = 1; at <= calls; at += stride()) {
      for (const bool sticky : {false, true}) {
        disk.set(empty);
        disk.fail(at, Fault::io, sticky);
        Ran ran;
        if (const auto store = SqliteStore::open(options_on(disk))) {
          ran = run(**store, work);
          disk.heal();
          if (ran.tried > ran.acknowledged) {
            const std::size_t before = disk.calls();
            EXPECT_FALSE((*store)->commit(work.records()[ran.acknowledged]));
            EXPECT_FALSE((*store)->ready());
            EXPECT_FALSE((*store)->close());
            EXPECT_EQ(disk.calls(), before) << "it doesn't use the disk any more";
          }
        }
        disk.heal();
        ++runs;
        ASSERT_TRUE(holds_prefix(work, ran.acknowledged, ran.tried))
            << "seed " << seed << ", call " << at << (sticky ? ", and all later" : "");
      }
    }
  }
}

TEST_F(DiskFaults, AFullDiskTakesNothingAndLaterEverything_R_DUR_4) {
  std::size_t refused = 0;
  for (std::uint64_t seed = 1; seed <= workloads(); ++seed) {
    const Workload work(seed, 10);
    const std::size_t calls = calls_of(disk, empty, work);
    for (std::size_t at = 1; at <= calls; at += 2 * stride()) {
      for (const Fault fault : {Fault::full, Fault::short_write}) {
        for (const bool sticky : {false, true}) {
          disk.set(empty);
          auto store = SqliteStore::open(options_on(disk));
          ASSERT_TRUE(store);
          disk.fail(disk.calls() + at, fault, sticky);
          Ran ran = run(**store, work);
          if (ran.acknowledged < ran.tried) {
            ++refused;
            ASSERT_TRUE(sticky) << "moving the log into the database makes room: seed " << seed << ", call "
                                << at;
            const auto again = (*store)->commit(work.records()[ran.acknowledged]);
            ASSERT_EQ(code_of(again), sticky ? "disk_full" : "no error");
            if (again) ++ran.acknowledged;
          }
          disk.heal();
          ASSERT_TRUE((*store)->ready());
          for (std::size_t i = ran.acknowledged; i < work.records().size(); ++i)
            ASSERT_TRUE((*store)->commit(work.records()[i])) << "seed " << seed << ", call " << at;
          ASSERT_TRUE((*store)->close());
          store->reset();
          ++runs;
          ASSERT_TRUE(holds_prefix(work, work.records().size(), work.records().size()))
              << "seed " << seed << ", call " << at;
        }
      }
    }
  }
  EXPECT_GT(refused, 0U);
}

// Nobody knows what a failed commit left on the disk, so the store doesn't use its ids again.
TEST_F(DiskFaults, AfterAFailedCallAStoreDoesntKeepItsIds_R_ID_1) {
  if (os::boot_id().empty()) GTEST_SKIP() << "without a boot id, a store never keeps its ids";
  const Folder folder;  // The side files are real ones.
  SqliteStoreOptions options = options_on(disk);
  options.path = folder / "shop.db";
  options.side_files = true;
  Record record = Workload(1, 1).records().front();
  const auto writer = [](SqliteStore& store) { return must(store.load()).keyspaces.at(0).self; };
  disk.set({});
  {
    const auto store = SqliteStore::open(options);
    ASSERT_TRUE(store && (*store)->load() && (*store)->commit(record));
  }
  record.keyspaces.front().actors.clear();
  {
    const auto store = SqliteStore::open(options);
    ASSERT_TRUE(store);
    EXPECT_EQ(writer(**store), record.keyspaces.front().self);
    disk.fail(disk.calls() + 1, Fault::io, false);
    EXPECT_FALSE((*store)->commit(record));
  }
  const auto store = SqliteStore::open(options);
  ASSERT_TRUE(store);
  EXPECT_EQ(writer(**store), std::nullopt);
}

TEST_F(DiskFaults, AWriteWithoutRoomIsTriedAgainOnceTheLogWasFoldedIn_R_DUR_4) {
  const Workload work(1, 10);
  const std::size_t calls = calls_of(disk, empty, work);
  std::size_t failures = 0;
  for (std::size_t at = calls / 2; at < calls / 2 + 40; ++at) {
    disk.set(empty);
    disk.fail(at, Fault::full, false);
    EXPECT_EQ(run(disk, work).acknowledged, work.records().size()) << "call " << at;
    if (disk.failed()) ++failures;
  }
  EXPECT_GT(failures, 10U);
}

// Checks that a damaged store returns either what was written or an error.
::testing::AssertionResult tells_no_lies(RecordStore& store, MapStore& twin, std::size_t& right) {
  const auto head = store.load();
  if (!head) return ::testing::AssertionSuccess();
  const Head truth = *twin.load();
  if (head->keyspaces.size() != truth.keyspaces.size())
    return ::testing::AssertionFailure() << "a keyspace is gone";
  for (const KeyspaceHead& keyspace : truth.keyspaces) {
    std::vector<std::pair<std::string, std::string>> leaves;
    static_cast<void>(twin.scan(keyspace.name, {}, [&](std::string_view leaf, std::string_view value) {
      leaves.emplace_back(leaf, value);
      return true;
    }));
    for (const auto& [leaf, value] : leaves) {
      const auto found = store.find(keyspace.name, leaf);
      if (found && !*found) return ::testing::AssertionFailure() << "an existing leaf wasn't found";
      if (found && **found != value) return ::testing::AssertionFailure() << "a leaf has another value";
      if (found) ++right;
      const auto beside = store.find(keyspace.name, leaf + "x");
      if (beside && *beside) return ::testing::AssertionFailure() << "found a leaf that was never written";
    }
    std::size_t seen = 0;
    const auto scanned = store.scan(keyspace.name, {}, [&](std::string_view leaf, std::string_view value) {
      return seen < leaves.size() && leaves[seen].first == leaf && leaves[seen++].second == value;
    });
    if (scanned && seen != leaves.size()) return ::testing::AssertionFailure() << "a scan missed leaves";
  }
  return ::testing::AssertionSuccess();
}

TEST_F(DiskFaults, RotInAnyPageIsAnErrorAndNeverAnotherAnswer_R_DUR_6) {
  constexpr std::size_t page = 4'096;
  std::size_t right = 0;
  for (std::uint64_t seed = 1; seed <= workloads(); ++seed) {
    const Workload work(seed, 30);
    MapStore twin;
    for (const Record& record : work.records()) must(twin.commit(record));
    disk.set(empty);
    {
      auto store = SqliteStore::open(options_on(disk));
      ASSERT_TRUE(store);
      ASSERT_EQ(run(**store, work).acknowledged, work.records().size());
      ASSERT_TRUE((*store)->close());
    }
    const auto whole = disk.files();
    Random random(seed);
    for (std::size_t at = 0; at < whole.at(path).size(); at += page) {
      for (std::size_t flip = 0; flip < std::max<std::size_t>(24 / stride(), 1); ++flip) {
        auto rotten = whole;
        std::string& bytes = rotten[path];
        const std::size_t place = random.below(page);
        if (flip == 0) {
          std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(at), page, '\0');
        } else {
          // Damages the head of a page in half of the cases. The head is small and says where everything is.
          // Flips one bit, which is repaired, or changes several bytes, which isn't.
          const std::size_t from = at + std::min(flip % 2 == 0 ? place : place % 100, page - 8);
          bytes[from] ^= static_cast<char>(1U << random.below(8));
          for (std::size_t i = 1; flip % 4 < 2 && i < 8; ++i)
            bytes[from + i] = static_cast<char>(random.next());
        }
        disk.set(rotten);
        ++runs;
        const auto store = SqliteStore::open(options_on(disk));
        if (!store) continue;
        ASSERT_TRUE(tells_no_lies(**store, twin, right))
            << "seed " << seed << ", page " << at / page << ", flip " << flip << " at " << place;
      }
    }
  }
  EXPECT_GT(right, 10 * runs) << "undamaged records can still be read";
}

}  // namespace
}  // namespace syncline
