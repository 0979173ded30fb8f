// A replica whose callbacks run on the test's thread, as in an event loop.
#pragma once

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "tests/lifetime/parts.h"
#include "tests/support/folder.h"

namespace syncline::test {

class OnALoop : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  static void add_one(Update& tx) { tx.counter("c").add(1); }

  // Closes the replica, and opens one with these options on the loop.
  void open(ReplicaOptions options = {}) {
    replica.reset();
    options.executor = loop;
    replica = Replica::open(std::move(options)).value();
    shop = replica->keyspace("shop");
  }
  // Returns a completion that notes its result.
  auto note(const std::string& label) {
    return [this, label](const auto& result) { seen.push_back(label + " " + outcome(result)); };
  }
  // Runs the loop until so many lines are noted, and takes them.
  Lines take(std::size_t count) {
    EXPECT_TRUE(loop.run_until([&] { return seen.size() >= count; }));
    return std::exchange(seen, {});
  }
  // Returns when all earlier calls have begun.
  void settle() {
    shop.flush_async(note("flush"));
    EXPECT_EQ(take(1), Lines{"flush ok"});
  }

  Folder folder;
  WorkQueue loop;
  Lines seen;
  std::optional<Replica> replica = Replica::open({.executor = loop}).value();
  Keyspace shop = replica->keyspace("shop");

 private:
  // The replica and the work in the loop keep each other alive.
  void TearDown() override {
    replica.reset();
    loop.run();
  }
};

}  // namespace syncline::test
