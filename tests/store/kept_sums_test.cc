// Each kept sum equals a fresh read, and so does each event that came from one.
#include <gmock/gmock.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "crdt/reading.h"
#include "sync/state/followed_sum.h"
#include "tests/store/copies.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline::kept_sums {
namespace {

const std::map<std::string, Type> summed{{"counter", Type::pn_counter},
                                         {"histogram", Type::histogram},
                                         {"stock", Type::bounded_counter},
                                         {"uniques", Type::uniques}};
constexpr const char* keys[] = {"counter", "doc", "histogram", "stock", "text", "uniques"};

// Loses one leaf, until a commit writes it again. Counts the leaves that it shows.
class RottingStore : public MapStore {
 public:
  Result<void> commit(const Record& record) override {
    for (const KeyspaceRecord& part : record.keyspaces)
      for (const auto& [leaf, value] : part.leaves)
        if (leaf == rotten) rotten.clear();
    return MapStore::commit(record);
  }
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    ++reads;
    if (leaf == rotten) return failure(Errc::damaged, "rotten");
    return MapStore::find(keyspace, leaf);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override {
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      ++reads;
      return leaf == rotten || visit(leaf, value);
    });
  }

  std::string rotten;
  std::size_t reads = 0;
};

// Has only the calls of a LeafReader, so no read through it uses a kept sum.
template <class Source>
struct Fresh {
  void for_each_live(std::string_view leaf, const auto& see) { source.for_each_live(leaf, see); }
  void scan(std::string_view prefix, const auto& visit) { source.scan(prefix, visit); }
  void scan_from(std::string_view prefix, std::string_view from, const auto& visit) {
    source.scan_from(prefix, from, visit);
  }
  Source& source;
};

// Returns how many of the sums were kept.
template <class Source>
int expect_true_sums_of_keys(Source& source) {
  int kept_sums = 0;
  for (const char* const key : keys) {
    const std::string path = Place(key).path();
    std::uint64_t fresh = 0;
    source.scan(path, [&](std::string_view, std::span<const LiveDotView> live) {
      fresh += sum_of_dots(live);
      return true;
    });
    const std::optional<counter::Sum> kept = source.kept_sum(path);
    if (!kept) {
      source.keep_sum(path);
      continue;
    }
    EXPECT_EQ(static_cast<std::int64_t>(kept->total), static_cast<std::int64_t>(fresh)) << key;
    ++kept_sums;
  }
  return kept_sums;
}

void add_to_all(Update& tx, Random& random) {
  tx.counter("counter").add(static_cast<std::int64_t>(random.below(100)) - 30);
  tx.at<BoundedCounter>("stock").add(1 + static_cast<std::int64_t>(random.below(9)));
  for (int i = 0; i < 3; ++i) {
    tx.at<Uniques>("uniques").add(static_cast<std::int64_t>(random.below(100'000)));
    tx.at<Histogram>("histogram").add(static_cast<double>(random.below(10'000)));
  }
}

void edit(Update& tx, Random& random) {
  if (random.chance(1, 30)) tx.counter("counter").reset();
  if (random.chance(1, 30)) tx.erase(random.chance(1, 2) ? "doc" : "text");
  if (random.chance(1, 60)) tx.erase("uniques");
  if (random.chance(3, 4)) add_to_all(tx, random);
  if (!tx.doc("doc").exists()) tx.doc("doc").put(R"({"lines":[]})");
  tx.doc("doc").at("/n" + std::to_string(random.below(9))).set(random.below(99));
  auto text = tx.text("text");
  text.splice(0, std::min<std::size_t>(text.size(), random.below(4)), "tea");
}

enum class Home { memory, store, file };

// One watched replica, and the writers that it meets.
class History {
 public:
  History(Home home, std::uint64_t seed, std::chrono::milliseconds commit_window = {})
      : home_(home), commit_window_(commit_window), random_(seed) {
    for (std::uint64_t i = 0; i < counter::kept_parts_min + 2; ++i)
      writers_.push_back(open_replica(clock_, 4 * i + 1, {.host_runs = true}));
    must(shop_.update([&](Update& tx) { tx.at<Uniques>("uniques").add(0); }));
    check();
    if (commit_window == 0ms) meet_copy_that_wrote(clock_, hub_, hub_seed, "other");
    for (Replica& writer : writers_) {
      must(writer.keyspace("shop").update([&](Update& tx) { add_to_all(tx, random_); }));
      meet(writer);
    }
  }

  void step() {
    Replica& writer = writers_[random_.below(writers_.size())];
    const auto kind = random_.below(12);
    if (kind == 0) {
      must(hub_.purge());
    } else if (kind == 1 && home_ == Home::store) {
      lose_and_repair_a_leaf(writer);
    } else if (kind < 6) {
      for (auto left = random_.below(4); left-- > 0;)
        must(writer.keyspace("shop").update([&](Update& tx) { edit(tx, random_); }));
      meet(writer);
    } else {
      if (random_.chance(1, 6)) store_->fail_next(1);
      for (auto left = 1 + random_.below(3); left-- > 0;) write_here(random_.chance(1, 4));
      static_cast<void>(shop_.flush());
      store_->fail_next(0);
      clock_.advance(1min);
      if (commit_window_ > 0ms) static_cast<void>(shop_.flush());  // Reports the updates that were undone.
    }
    if (random_.chance(2, 3)) check();
  }

  void check() {
    must(shop_.flush());
    hub_.run();
    must(shop_.read([&](Reader& reader) {
      kept_sums += expect_true_sums_of_keys(reader);
      Fresh<Reader> fresh{reader};
      for (const auto& [key, type] : summed)
        EXPECT_EQ(heard_[key], scalar_reading(fresh, Place(key), type)) << key;
      EXPECT_EQ(reader.counter("counter").total(),
                counter_total(fresh, Type::pn_counter, Place("counter")).total);
    }));
  }

  int kept_sums = 0;
  int kept_sums_in_window = 0;  // Were read while updates waited for their commit.

 private:
  static constexpr std::uint64_t hub_seed = 1'000;

  ReplicaOptions options() const {
    ReplicaOptions chosen{.host_runs = true};
    chosen.commit_window = commit_window_;
    if (home_ == Home::file) chosen.path = folder_ / "shop.db", chosen.durability = Durability::relaxed;
    if (home_ == Home::store) chosen.store = store_;
    return chosen;
  }
  // A link ends when a commit has failed before it.
  void meet(Replica& writer) {
    for (int links = 0; links < 3; ++links) {
      Wire wire(clock_, hub_, writer);
      for (auto passed = 0ms; passed < 30s && wire.drain(); passed += 10ms) {
        if (wire.sync(10ms)) return;
        if (commit_window_ > 0ms) hub_.run();  // Ends the window when it is due.
      }
    }
    ADD_FAILURE() << "they don't agree";
  }
  void write_here(bool aborts) {
    static_cast<void>(shop_.update([&](Update& tx) {
      kept_sums += expect_true_sums_of_keys(tx.leaves());
      edit(tx, random_);
      expect_true_sums_of_keys(tx.leaves());
      if (aborts) tx.abort();
    }));
    if (commit_window_ == 0ms) return;
    const bool is_waiting = !shop_.durable(shop_.version());
    must(shop_.read([&](Reader& reader) {
      const int kept = expect_true_sums_of_keys(reader);
      if (is_waiting) kept_sums_in_window += kept;
      Fresh<Reader> fresh{reader};
      EXPECT_EQ(reader.counter("counter").total(),
                counter_total(fresh, Type::pn_counter, Place("counter")).total);
    }));
  }
  void lose_and_repair_a_leaf(Replica& writer) {
    meet(writer);
    std::string leaf;
    must(shop_.read([&](Reader& reader) {
      reader.scan(Place("stock").path(), [&](std::string_view each, std::span<const LiveDotView>) {
        leaf = each;
        return random_.chance(7, 8);
      });
    }));
    store_->rotten = leaf;
    EXPECT_EQ(code_of(shop_.read([&](Reader& reader) { reader.for_each_live(leaf, [](const auto&) {}); })),
              "damaged");
    meet(writer);
    EXPECT_EQ(store_->rotten, "");
  }
  void hear(const EventBatch& batch) {
    for (const Event& event : batch.events) {
      if (!summed.contains(event.key)) continue;
      // A lost leaf vanishes without an event, and its repair has one.
      EXPECT_TRUE(!batch.origin || event.before == heard_[event.key]) << event.key;
      heard_[event.key] = event.after;
    }
  }

  const Home home_;
  const std::chrono::milliseconds commit_window_;
  Random random_;
  const Folder folder_;
  TestClock clock_;
  std::map<std::string, std::optional<Value>> heard_;
  std::shared_ptr<RottingStore> store_ = std::make_shared<RottingStore>();
  Replica hub_ = open_replica(clock_, hub_seed, options());
  Keyspace shop_ = hub_.keyspace("shop");
  Subscription watch_ = shop_.watch("", [this](const EventBatch& batch) { hear(batch); });
  std::deque<Replica> writers_;
};

TEST(KeptSums, EqualFreshReadsAfterAbortsFailedCommitsRepairsAndPurges) {
  for (const Home home : {Home::memory, Home::store, Home::file}) {
    for (std::uint64_t seed = 1; seed <= 1 + scaled(20) && !HasFailure(); ++seed) {
      SCOPED_TRACE(testing::Message() << "home " << static_cast<int>(home) << ", seed " << seed);
      History history(home, seed);
      for (int step = 0; step < 60 && !HasFailure(); ++step) history.step();
      history.check();
      EXPECT_GT(history.kept_sums, 100);
    }
  }
}

TEST(KeptSums, EqualFreshReadsWhileUpdatesWaitInACommitWindow) {
  for (const Home home : {Home::store, Home::file}) {
    for (std::uint64_t seed = 1; seed <= 1 + scaled(10) && !HasFailure(); ++seed) {
      SCOPED_TRACE(testing::Message() << "home " << static_cast<int>(home) << ", seed " << seed);
      History history(home, seed, 50ms);
      for (int step = 0; step < 60 && !HasFailure(); ++step) history.step();
      history.check();
      EXPECT_GT(history.kept_sums_in_window, 50);
    }
  }
}

TEST(KeptSums, LetAnEventReadOnlyTheChangedLeaves) {
  TestClock clock;
  const auto store = std::make_shared<RottingStore>();
  Replica replica = open_replica(clock, 1, {.store = store, .host_runs = true});
  Keyspace shop = replica.keyspace("shop");
  std::optional<Value> heard;
  const Subscription watch = shop.watch("", [&](const EventBatch& batch) { heard = batch.events[0].after; });
  must(shop.update([](Update& tx) {
    for (int i = 0; i < 3'000; ++i) tx.at<Uniques>("visitors").add(i);
  }));
  store->reads = 0;

  for (int i = 0; i < 10; ++i) must(shop.update([&](Update& tx) { tx.at<Uniques>("visitors").add(-i); }));

  EXPECT_LE(store->reads, 100U) << "of 256 leaves";
  EXPECT_EQ(heard, Value(must(shop.at<Uniques>("visitors").count())));
}

}  // namespace
}  // namespace syncline::kept_sums
