// Several threads read single values as fast as they can, while others write, and empty the caches.
//
// The writers mostly rest, so that reads run in parallel for a while, and a writer must then shut them out.
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <string>

#include "tests/stress/bank.h"
#include "tests/stress/linked_pair.h"

namespace syncline::stress {
namespace {

using namespace std::chrono_literals;

// A number that only grows. One thread writes it into four objects, with one change.
class Dial {
 public:
  explicit Dial(std::string name) : name_(std::move(name)) {}

  void write(Update& update, std::int64_t number) const {
    update.reg(name_ + "/register").set(number);
    update.map("dials").set(name_, number);
    update.doc(name_ + "/document").put("{\"number\":" + std::to_string(number) + "}");
    update.counter(name_ + "/counter").add(number - update.counter(name_ + "/counter").total());
  }
  // Reads one of the objects. The first two need a single leaf.
  Result<std::int64_t> read(const Keyspace& keyspace, std::size_t object) const {
    switch (object) {
      case 0:
        return keyspace.reg(name_ + "/register").value().map(number_of);
      case 1:
        return keyspace.map("dials").find(name_).map(number_of);
      case 2:
        return keyspace.doc(name_ + "/document").at("/number").value().map(number_of);
      default:
        return keyspace.counter(name_ + "/counter").total();
    }
  }

  // The last number that is known to be on the replica.
  Tally& arrived() { return arrived_; }

 private:
  std::string name_;
  Tally arrived_;
};

class PointReads : public LinkedPair {
 protected:
  // Values that never change, and are seldom read. So they are often not in the cache.
  static constexpr std::size_t cold_values = 2'000;

  static void fill(Update& update) {
    for (std::size_t i = 0; i < cold_values; ++i)
      update.map("cold").set(Bank::name_of(i), static_cast<std::int64_t>(i));
  }

  // A reader that saw the aborted -1 would see its dial go back.
  void add_writer(Keyspace keyspace, Dial& dial) {
    users().add("write a dial", 60ms, [this, keyspace, &dial](Random& random) mutable {
      const std::int64_t next = dial.arrived().value() + 1;
      const bool aborts = random.chance(1, 4);
      const auto done = keyspace.update([&](Update& update) {
        dial.write(update, aborts ? -1 : next);
        // A long update pauses for readers.
        if (random.chance(1, 8))
          for (std::size_t i = 0; i < 300; ++i) static_cast<void>(update.map("cold").find(Bank::name_of(i)));
        if (aborts) update.abort();
      });
      if (!aborts && worked(done)) dial.arrived().set(next);
    });
  }

  void add_writer_on_hub(const Keyspace& keyspace, Dial& dial) {
    users().add("write on the hub", 60ms,
                [this, keyspace, on_hub = hub().keyspace("dials"), &dial](Random&) mutable {
                  if (is_closing()) return;
                  const std::int64_t next = dial.arrived().value() + 1;
                  const auto done = on_hub.update([&](Update& update) { dial.write(update, next); });
                  if (worked(done) && worked(keyspace.wait_for(*done, unlimited))) dial.arrived().set(next);
                });
  }

  // Reads of a file run in parallel only after a run of hits in its cache. So other reads come last.
  void add_reader(const Keyspace& keyspace) {
    users().add("read 500 values", 1ms, [this, keyspace, seen = Numbers()](Random& random) mutable {
      for (int i = 0; i < 500; ++i) {
        const std::size_t which = random.below(dials_.size());
        const std::int64_t arrived = dials_[which].arrived().value();
        const auto number = dials_[which].read(keyspace, random.below(i < 498 ? 2 : 4));
        if (!worked(number)) return;
        ASSERT_GE(*number, arrived) << "a stale read";
        ASSERT_GE(*number, seen[which]) << "a read went back in time";
        seen[which] = *number;
      }
      const std::size_t cold = random.below(cold_values);
      if (const auto value = keyspace.map("cold").find(Bank::name_of(cold)); worked(value)) {
        EXPECT_EQ(number_of(*value), static_cast<std::int64_t>(cold));
      }
    });
  }

  void add_scanner(const Keyspace& keyspace) {
    users().add("scan", 200ms, [this, keyspace](Random&) {
      if (const auto size = keyspace.map("cold").size(); worked(size)) {
        EXPECT_EQ(*size, cold_values);
      }
    });
  }

  Dial& dial(std::size_t which) { return dials_[which]; }

 private:
  using Numbers = std::array<std::int64_t, 3>;

  std::array<Dial, 3> dials_{Dial("a"), Dial("b"), Dial("c")};
};

TEST_P(PointReads, AreCurrentAndNeverGoBack) {
  Keyspace keyspace = replica().keyspace("dials");
  ASSERT_NO_FATAL_FAILURE(link({"dials"}));
  ASSERT_TRUE(worked(keyspace.update(fill)));

  add_writer(keyspace, dial(0));
  add_writer(keyspace, dial(1));
  add_writer_on_hub(keyspace, dial(2));
  for (int i = 0; i < 4; ++i) add_reader(keyspace);
  add_scanner(keyspace);
  operators().add("empty the caches", 200ms, [this](Random&) { worked(replica().trim_memory()); });
  run_and_close(5s);

  EXPECT_GT(dial(2).arrived().value(), 0);
}

INSTANTIATE_TEST_SUITE_P(Stress, PointReads, testing::ValuesIn(Storage::all()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace syncline::stress
