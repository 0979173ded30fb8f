// Passes whose giver writes faster than the link carries.
#include <gtest/gtest.h>

#include "sync/state/keyspace_state.h"
#include "tests/support/scale.h"
#include "tests/sync/slices.h"

namespace syncline::slices {
namespace {

struct RaceShape {
  bool giver_has_disk = false;
  bool is_full = false;  // Otherwise the giver's log names the leaves.
  std::size_t taker_memory_bytes = 1 << 20;
  std::size_t leaves = 4;
};

// The giver has changed all leaves since both were equal. Each chunk brings one of them.
class Race {
 public:
  explicit Race(const RaceShape& shape)
      : giver(1, {}, shape.giver_has_disk), taker(2, {.pass_memory_bytes = shape.taker_memory_bytes}, true) {
    giver.put(clock, items(0, shape.leaves));
    Link(clock, giver, taker).run(milliseconds(50));
    giver.put(clock, items(0, shape.leaves), "changed");
    persist();
    if (shape.is_full) giver.engine->cut_log(*giver.shop, 0);
    merged_before_ = taker.engine->metrics().passes_merged;
    connect();
  }

  void connect() {
    link.reset();
    link.emplace(clock, giver, taker, SessionSetup{.chunk_bytes = 1, .push_bytes = 1});
    // Pushes would bring the writes, too.
    link->operate_on(0, [](Message& message) { return !std::holds_alternative<Push>(message); });
  }
  void persist() {
    giver.persist();
    states.emplace_back(giver);
  }
  bool is_merged() const { return taker.engine->metrics().passes_merged > merged_before_; }
  // Moves frames until another chunk has arrived, or the pass is merged.
  void move_chunk() {
    const std::uint64_t leaves = link->session(1).metrics().leaves_in;
    for (int i = 0; i < 1'000 && link->session(1).metrics().leaves_in == leaves && !is_merged(); ++i) {
      link->collect(1);
      const bool has_moved = link->deliver(1);
      link->collect(0, 1);
      if (link->deliver(0) || has_moved) continue;
      clock.pass(milliseconds(50));
      for (const std::size_t end : {0U, 1U}) link->session(end).handle_timeout(clock.now);
    }
  }
  void lose_snapshot() const { giver.shop->snapshots().note_all(*giver.shop); }

  TestClock clock;
  Peer giver;
  Peer taker;
  std::vector<State> states;  // All that the giver has had on disk.
  std::optional<Link> link;

 private:
  std::uint64_t merged_before_ = 0;
};

// What happens between two chunks.
enum class Between { nothing, put, put_new, removal, late_commit, lost_snapshot, new_link, restart, count };

void let_happen(Race& race, Between what, std::size_t number) {
  const std::string key = item(number);
  race.giver.disk_works = what != Between::late_commit;
  if (race.giver.disk_works) race.persist();
  if (what == Between::put || what == Between::late_commit) race.giver.put(race.clock, {key}, "new");
  if (what == Between::put_new) race.giver.put(race.clock, {leaf(std::to_string(100 + number) + "+")}, "new");
  if (what == Between::removal && !race.giver.live(key).empty()) race.giver.remove(race.clock, {key});
  if (what == Between::lost_snapshot) race.lose_snapshot();
  if (what == Between::restart) {
    race.link.reset();
    race.taker.persist();
    race.taker.restart();
  }
  if (what == Between::new_link || what == Between::restart) race.connect();
  if (race.giver.disk_works || race.giver.disk == nullptr) race.persist();
}

// Plays the events that the digits of `choice` name. Returns whether the pass ended at an earlier version.
bool play_race(const RaceShape& shape, std::size_t choice, unsigned events) {
  constexpr auto kinds = static_cast<std::size_t>(Between::count);
  Race race(shape);
  race.move_chunk();
  race.giver.put(race.clock, {item(0), item(2)}, std::string(300, 'x'));  // This outpaces the pass.
  for (; events > 0 && !race.is_merged(); --events, choice /= 2 * kinds) {
    let_happen(race, static_cast<Between>(choice % kinds), choice / kinds % 2 == 0 ? 0 : 3);
    race.move_chunk();
  }
  race.giver.disk_works = true;
  race.persist();
  for (int chunks = 0; chunks < 100 && !race.taker.version().includes(race.states.front().version); ++chunks)
    race.move_chunk();

  const State taken(race.taker);
  const auto sent = std::ranges::find(race.states, taken.version, &State::version);
  EXPECT_TRUE(sent != race.states.end() && sent->dots == taken.dots);
  const bool has_ended_early = taken.version != race.giver.version();
  race.link.reset();
  Link(race.clock, race.giver, race.taker).run(milliseconds(300));
  expect_equal(race.giver, race.taker);
  EXPECT_EQ(race.taker.engine->metrics().divergence_detected + race.taker.engine->metrics().dots_reused, 0U);
  return has_ended_early;
}

TEST(OutpacedPass, BringsAStateThatTheGiverHasHadWhateverHappensBetweenItsChunks) {
  const unsigned events = depth(2, 2, 3);
  const unsigned stride = depth(7, 1, 1);
  std::size_t choices = 1;
  for (unsigned i = 0; i < events; ++i) choices *= 2 * static_cast<std::size_t>(Between::count);
  for (unsigned bits = 0; bits < 8; ++bits) {
    const RaceShape shape{(bits & 1U) != 0, (bits & 2U) != 0, (bits & 4U) != 0 ? 600U : 1U << 20};
    std::size_t early_ends = 0;
    for (std::size_t choice = 0; choice < choices && !HasFailure(); choice += stride) {
      SCOPED_TRACE(::testing::Message() << "shape " << bits << ", choice " << choice);
      early_ends += play_race(shape, choice, events) ? 1U : 0U;
    }
    EXPECT_GT(early_ends, 0U) << bits;
  }
}

TEST(OutpacedPass, EndsAlthoughEachChunkIsFollowedByTwoWrites) {
  constexpr std::size_t leaves = 40;
  for (const bool is_full : {false, true}) {
    Race race({.is_full = is_full, .leaves = leaves});
    for (std::size_t chunk = 0; chunk < 2 * leaves && !race.is_merged(); ++chunk) {
      race.move_chunk();
      race.giver.put(race.clock, {item(chunk * 7 % leaves), item((chunk * 7 + 20) % leaves)}, "new");
    }
    EXPECT_TRUE(race.is_merged());
    EXPECT_EQ(race.giver.shop->snapshots().bytes(), 0U);
  }
}

TEST(OutpacedPass, NeedsNoLogOnceItHasItsSnapshot) {
  Race race({.leaves = 10});
  race.move_chunk();
  race.giver.put(race.clock, {item(9)}, std::string(300, 'x'));
  race.move_chunk();
  const Version fixed = race.giver.version();
  race.giver.put(race.clock, items(0, 10), "new");
  race.giver.engine->cut_log(*race.giver.shop, 0);
  for (int chunks = 0; chunks < 12 && !race.is_merged(); ++chunks) race.move_chunk();
  EXPECT_EQ(race.taker.version(), fixed);
}

// A giver of release 0.8 has no snapshots.
TEST(OutpacedPass, WithoutEndLeavesTheTakerOneValueOfEachLeaf) {
  constexpr std::size_t leaves = 10;
  const std::string value(8'000, 'x');
  Race race({.leaves = leaves});
  for (std::size_t chunk = 0; chunk < 10 * leaves; ++chunk) {
    race.move_chunk();
    race.giver.put(race.clock, items(0, leaves), value);
    race.lose_snapshot();
  }
  ASSERT_FALSE(race.is_merged());
  std::size_t stored_bytes = 0;
  for (const std::string& row : race.taker.disk->keyspace("shop")->staged) stored_bytes += row.size();
  EXPECT_GT(stored_bytes, leaves * value.size());
  EXPECT_LT(stored_bytes, 3 * leaves * value.size());

  race.link.reset();
  race.taker.restart();
  Link(race.clock, race.giver, race.taker).run(milliseconds(300));
  expect_equal(race.giver, race.taker);
}

TEST(LeafSnapshot, IsLostWhenItsOldValuesExceedTheLimit) {
  const TestClock clock;
  Peer peer(1, {.value_bytes_max = 1 << 20}, true);
  const std::string value(OpenSnapshots::bytes_max / 128, 'x');
  const auto write_all = [&](std::string_view text) {
    for (const std::string& key : items(0, 128)) peer.put(clock, {key}, text), peer.persist();
  };
  write_all(value);
  const LeafSnapshot snapshot(*peer.shop, [](std::string_view) { return true; });
  peer.put(clock, {item(0)}, "new");
  EXPECT_GT(snapshot.find(item(0)).value().value().size(), value.size());
  write_all("newer");
  EXPECT_TRUE(snapshot.is_lost());
  EXPECT_EQ(peer.shop->snapshots().bytes(), 0U);
}

}  // namespace
}  // namespace syncline::slices
