// A new peer in memory packs its documents, and a loop renders flat ones in one scan. No reader can tell.
#include <array>
#include <map>

#include "tests/store/bundle_fixture.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

std::string some_record_json(Random& random, int depth = 0) {
  const std::array<std::string, 7> names{"a", "ab", "", "é", R"(q\")", R"(z\u0000)", std::string(130, 'n')};
  const std::array<std::string, 6> values{"1",       "null",        R"("{")",
                                          R"("\n")", R"([{},"x"])", '"' + std::string(5'000, 'v') + '"'};
  const auto any_of = [&](const auto& all) {
    return all.at(random.below(random.chance(1, 6) ? all.size() : 4));
  };
  if (random.chance(depth == 0 ? 1 : 8, 10)) return any_of(values);
  std::string json = "{";
  for (std::size_t left = random.below(5); left > 0; --left)
    json += '"' + any_of(names) + "\":" + some_record_json(random, depth + 1) + (left > 1 ? "," : "");
  return json + '}';
}

std::string numbered_record_key(std::size_t number) {
  return std::to_string(number / 2) + std::string(number % 2, number % 9 == 0 ? '\0' : '/');
}

void write_some_records(Keyspace shop, Random& random, int count) {
  for (; count > 0; --count)
    must(shop.update([&](Update& tx) {
      const std::string key = numbered_record_key(random.below(80));
      tx.erase(numbered_record_key(random.below(400)));
      if (random.chance(1, 15)) return void(tx.counter(key + "#").add(1));
      tx.doc(key).put(some_record_json(random));
    }));
}

TEST(PackedRecords, ReadTheSameByKeyInLoopsAndAtTheirWriter) {
  using Listing = std::vector<std::pair<std::string, std::string>>;
  for (std::uint64_t seed = 1; seed <= 8 && !HasFailure(); ++seed) {
    TestClock clock;
    Random random(seed);
    Replica writer = open_replica(clock, 1), peer = open_replica(clock, 2);
    const Keyspace written = writer.keyspace("shop"), packed = peer.keyspace("shop");
    write_some_records(written, random, 100);
    must(writer.purge());  // Without the log, the peer gets a pass.
    for (int round = 0; round < 4; ++round) {
      ASSERT_TRUE(Wire(clock, writer, peer).sync());
      std::map<std::string, std::string> expected;
      for (std::size_t number = 0; number < 80; ++number) {
        const std::string key = numbered_record_key(number);
        const auto json = must(written.doc(key).json());
        EXPECT_EQ(must(packed.doc(key).json()), json);
        if (json) expected[key] = *json;
      }
      const auto list = [&](const KeyRange& range) {
        Listing all;
        must(packed.read([&](Reader& reader) {
          for (const auto& [key, doc] : reader.docs(range)) all.emplace_back(key, doc.json().value_or(""));
        }));
        return all;
      };
      ASSERT_GT(expected.size(), 20U);
      EXPECT_EQ(list({}), Listing(expected.begin(), expected.end()));
      EXPECT_EQ(list({.reverse = true}), Listing(expected.rbegin(), expected.rend()));
      for (const auto& [key, json] : expected)
        EXPECT_EQ(list({.from = key, .limit = 1}), (Listing{{key, json}}));
      EXPECT_EQ(list({.prefix = "2", .after = "22"}),
                Listing(expected.upper_bound("22"), expected.lower_bound("3")));
      for (const Keyspace& each : {written, packed}) write_some_records(each, random, 15);
    }
  }
}

TEST(PackedRecords, ANewPeerNamesTheLeavesOfItsPassToReadersAndToOtherPeers) {
  TestClock clock;
  Replica writer = open_replica(clock, 1), peer = open_replica(clock, 2), late = open_replica(clock, 3);
  for (Replica* const each : {&peer, &late}) each->keyspace("shop");
  put_records(writer, 20);
  ASSERT_TRUE(Wire(clock, writer, late).sync());
  must(writer.keyspace("shop").update([](Update& tx) { tx.text("note").splice(0, 0, "a run of dots"); }));
  put_records(writer, 100);
  must(writer.purge());
  ASSERT_TRUE(Wire(clock, writer, peer).sync());

  const auto changed = must(peer.keyspace("shop").logged_changes_since(late.keyspace("shop").version()));
  ASSERT_TRUE(Wire(clock, peer, late).sync());

  ASSERT_EQ(changed.size(), 81U);
  EXPECT_EQ(changed[0] + changed[1] + changed[80], "note" + record_key(20) + record_key(99));
  expect_records(late, 100);
  EXPECT_EQ(late.metrics().digest_passes, 0U);
}

}  // namespace
}  // namespace syncline
