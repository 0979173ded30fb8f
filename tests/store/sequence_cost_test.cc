// What many edits of a text or list cost in one update. The tests count steps, and never read a clock.
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "store/disk/leaf_group.h"
#include "tests/store/harness.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

class ScanCountingStore : public MapStore {
 public:
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override {
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      ++visits_;
      return visit(leaf, value);
    });
  }
  std::uint64_t visits() const { return visits_; }

 private:
  std::uint64_t visits_ = 0;
};

// Makes step `i` of `count`.
using CostStep = std::function<void(Update&, std::size_t i, std::size_t count)>;

// Returns the leaves, marks and headers that `count` edits look at. Each edit first asks for the key's type,
// as the daemon does.
std::uint64_t work_of(std::size_t count, const CostStep& prepare, const CostStep& edit) {
  const auto store = std::make_shared<ScanCountingStore>();
  const TestClock clock;
  Replica replica = open_replica(clock, 1, {.store = store});
  Keyspace keyspace = replica.keyspace("shop");
  must(keyspace.update([&](Update& tx) {
    for (std::size_t i = 0; i < count; ++i) prepare(tx, i, count);
  }));
  std::uint64_t work = 0;
  must(keyspace.update([&](Update& tx) {
    const auto so_far = [&] {
      std::uint64_t sum = store->visits();
      for (const Type type : {Type::text, Type::list}) {
        const sequence::Index& index = tx.leaves().index(leaf_prefix("k", type));
        sum += index.order.headers_passed() + (index.marks ? index.marks->visits() : 0);
      }
      return sum;
    };
    const std::uint64_t before = so_far();
    for (std::size_t i = 0; i < count; ++i) {
      EXPECT_EQ(types_at(tx.leaves(), "k").size(), 1U);
      edit(tx, i, count);
    }
    work = so_far() - before;
  }));
  return work;
}

// Five times as many edits would be 25 times the work if it were quadratic.
void expect_nearly_linear(const CostStep& prepare, const CostStep& edit) {
  const std::uint64_t few = work_of(300, prepare, edit);
  EXPECT_GT(few, 0U);
  EXPECT_LT(work_of(1'500, prepare, edit), 9 * few);
}

void add_word(Update& tx, std::size_t i, std::size_t /*count*/) { tx.text("k").insert(4 * i, "word"); }
void add_marked_word(Update& tx, std::size_t i, std::size_t count) {
  add_word(tx, i, count);
  tx.text("k").mark({4 * i, 4 * i + 2}, "bold", true);
}
void add_number(Update& tx, std::size_t i, std::size_t /*count*/) { tx.list("k").push_back(i); }

TEST(SequenceCost, MarksSideBySide) {
  expect_nearly_linear(add_word, [](Update& tx, std::size_t i, std::size_t) {
    tx.text("k").mark({4 * i, 4 * i + 2}, "bold", true);
  });
}

TEST(SequenceCost, MarksThatOverlap) {
  expect_nearly_linear(add_word, [](Update& tx, std::size_t i, std::size_t count) {
    tx.text("k").mark({count - i, 3 * count - i}, "size", i);
    tx.text("k").mark({i, 4 * count - i}, "depth", i);
  });
}

TEST(SequenceCost, Unmarks) {
  expect_nearly_linear(add_marked_word, [](Update& tx, std::size_t i, std::size_t) {
    tx.text("k").unmark({4 * i, 4 * i + 3}, "bold");
  });
}

TEST(SequenceCost, MarksBetweenInsertions) {
  expect_nearly_linear(add_word, [](Update& tx, std::size_t i, std::size_t) {
    TextWriter text = tx.text("k");
    text.insert(text.size(), "more");
    text.mark({text.size() - 4, text.size()}, "size", i);
  });
}

TEST(SequenceCost, ErasuresFromAList) {
  const CostStep erase_first = [](Update& tx, std::size_t, std::size_t) { tx.list("k").erase(0); };
  expect_nearly_linear(add_number, erase_first);
  expect_nearly_linear([](Update& tx, std::size_t i, std::size_t) { tx.list("k").insert(i / 2, i); },
                       erase_first);
  expect_nearly_linear([](Update& tx, std::size_t i,
                          std::size_t) { tx.list("k").insert<OrMap>(i).at<Text>("title").assign("call"); },
                       erase_first);
}

TEST(SequenceCost, MovesInAList) {
  expect_nearly_linear(add_number,
                       [](Update& tx, std::size_t, std::size_t count) { tx.list("k").move(count - 1, 0); });
  expect_nearly_linear(add_number,
                       [](Update& tx, std::size_t, std::size_t count) { tx.list("k").move(0, count - 1); });
  expect_nearly_linear(add_number, [](Update& tx, std::size_t, std::size_t) { tx.list("k").move(2, 1); });
}

TEST(SequenceCost, ScansAfterRemovals) {
  expect_nearly_linear([](Update& tx, std::size_t i, std::size_t) { tx.set("k").insert(i); },
                       [](Update& tx, std::size_t i, std::size_t) { tx.set("k").erase(i); });
}

// Returns how many leaves are scanned for one append to each of 300 watched lists.
std::uint64_t scanned_for_appends(std::size_t index_memory_bytes) {
  const auto store = std::make_shared<ScanCountingStore>();
  const TestClock clock;
  ReplicaOptions options{.store = store};
  options.engine.index_memory_bytes = index_memory_bytes;
  Replica replica = open_replica(clock, 1, options);
  Keyspace rooms = replica.keyspace("rooms");
  const Subscription watch = rooms.watch("", [](const EventBatch&) {});
  const auto append_to_each = [&] {
    for (int room = 0; room < 300; ++room)
      must(rooms.update([&](Update& tx) { tx.list(std::to_string(room)).push_back("hello"); }));
    return store->visits();
  };
  const std::uint64_t before = append_to_each();
  return append_to_each() - before;
}

TEST(SequenceCost, ListsKeepTheirIndexesWhileTheseFitIntoMemory) {
  EXPECT_EQ(scanned_for_appends(0), 0U);
  EXPECT_GE(scanned_for_appends(10'000), 600U);
}

// Many headers gather between the elements, so the writer searches for its place.
TEST(SequenceCost, ManyMovesInAShortListGiveTheOrderThatPeersRead) {
  Random random(1);
  List ada;
  ASSERT_TRUE(
      ada.update(actor(1), 0, [](auto& list) { list.push_back(1), list.push_back(2), list.push_back(3); }));
  List bob = ada;
  for (int round = 0; round < 60; ++round) {
    List& writer = round % 3 == 0 ? bob : ada;
    std::vector<Value> wanted = writer.values();
    ASSERT_TRUE(writer.update(actor(&writer == &ada ? 1 : 2), 0, [&](auto& list) {
      for (int i = 0; i < 20; ++i) {
        const std::size_t from = random.below(3);
        const std::size_t to = random.below(3);
        list.move(from, to);
        const Value moved = wanted[from];
        wanted.erase(wanted.begin() + static_cast<std::ptrdiff_t>(from));
        wanted.insert(wanted.begin() + static_cast<std::ptrdiff_t>(to), moved);
      }
    }));
    ASSERT_EQ(List(writer).values(), wanted);
    if (random.chance(1, 2)) ada.merge(bob), bob.merge(ada);
    ASSERT_EQ(List(writer).values(), writer.values());
  }
}

TEST(SequenceCost, AScanSeesWhatWasWrittenIntoAnEmptiedRange) {
  const TestClock clock;
  Replica replica = open_replica(clock, 1);
  Random random(1);
  std::set<std::int64_t> wanted;
  for (int round = 0; round < 10; ++round) {
    must(replica.keyspace("shop").update([&](Update& tx) {
      auto set = tx.set("k");
      for (int step = 0; step < 40; ++step) {
        const auto first = static_cast<std::int64_t>(random.below(100));
        const bool adds = step == 39 || random.chance(1, 2);
        const std::int64_t count = adds && step % 13 != 0 ? 1 : 30;
        for (std::int64_t each = first; each < first + count; ++each)
          adds ? (set.insert(each), void(wanted.insert(each))) : (set.erase(each), void(wanted.erase(each)));
        ASSERT_EQ(set.size(), wanted.size());
      }
    }));
  }
}

}  // namespace
}  // namespace syncline
