// Fuzzes the rows of a store's file from which an engine continues. record_fuzz.cc tries single records.
//
// SQLite reads the file, and each row has a checksum. So this target begins behind both: a damaged row whose
// checksum is right must lead to an error or to a replica that still works.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/disk/file/record_sums.h"
#include "sync/state/leaf_value.h"
#include "sync/tuning.h"
#include "tests/fuzz/frames.h"
#include "tests/sync/peers.h"
#include "tests/sync/talk.h"

namespace syncline::fuzz {
namespace {

// The rows of a keyspace. In the input, each is a frame of this type. Its body has two numbers and some
// bytes.
enum class Row : std::uint8_t { head, actor, frontier, unsent, prints, log, staged, leaf };

// Adds a row to the record. Returns false if the row's table couldn't contain it.
bool add_row(Row row, std::string_view body, KeyspaceRecord& keyspace) {
  ByteReader in(body);
  const auto first = in.varint();
  const auto second = in.varint();
  if (!first || !second) return false;
  const auto actor = static_cast<std::uint32_t>(*first);
  switch (row) {
    case Row::head:
      if (actor > 0) keyspace.self = actor - 1;
      keyspace.leaf_count = *second;
      return true;
    case Row::actor: {
      const auto id = ActorId::from(in.rest());
      if (!id) return false;
      if (*first > 0)
        keyspace.version.push_back({static_cast<std::uint32_t>(keyspace.actors.size()), *first});
      keyspace.actors.push_back(*id);
      return true;
    }
    case Row::frontier: {
      auto actors = to_frontier(in.rest());
      if (actors) keyspace.frontier = std::move(*actors);
      return actors.has_value();
    }
    case Row::unsent:
      keyspace.unsent = in.rest();
      return true;
    case Row::prints:
      keyspace.prints.emplace_back(actor, in.rest());
      return true;
    case Row::log:
      keyspace.log.push_back({actor, *second, std::string(in.rest())});
      return true;
    case Row::staged:
      keyspace.staged.emplace_back(in.rest());
      return true;
    case Row::leaf: {
      const auto key = in.take(*first);
      if (key) keyspace.leaves.emplace_back(*key, in.rest());
      return key.has_value();
    }
  }
  return false;
}

// Computes the digests as if the rows had been written together. Otherwise, the engine would refuse nearly
// all.
DigestPair digests_of(const KeyspaceRecord& keyspace) {
  DigestPair digests;
  for (const IndexedDot& entry : keyspace.version)
    digests.context += hash_entry(keyspace.actors[entry.actor], entry.counter);
  for (const auto& [key, value] : keyspace.leaves) {
    if (!is_leaf_value(value, static_cast<std::uint32_t>(keyspace.actors.size()))) continue;
    for_each_live_in(value, [&digests, &keyspace, &key = key](const IndexedLive& live) {
      digests.state += hash_live(LeafHash(key), keyspace.actors[live.dot.actor], live.dot.counter,
                                 live.payload.stamp, live.payload.bytes);
    });
  }
  return digests;
}

bool restore(std::string_view input) {
  KeyspaceRecord keyspace;
  keyspace.name = "shop";
  for (const Frame& frame : split_frames(input))
    if (!add_row(static_cast<Row>(frame.type), frame.body, keyspace)) return false;
  keyspace.digests = digests_of(keyspace);
  Peer replica(1, {}, true);
  if (!replica.disk->commit({.sequence = 1, .keyspaces = {keyspace}})) return false;

  Head head = *replica.disk->load();
  auto engine =
      Engine::restore({.tuning = engine_tuning({.entropy = {1, 1, 1, 1}})}, *replica.disk, std::move(head));
  if (!engine) {
    EXPECT_EQ(engine.error().code, Errc::damaged);
    return false;
  }
  const auto logs = (*engine)->restore_logs(*replica.disk->load_logs());
  EXPECT_TRUE(logs || logs.error().code == Errc::damaged);
  replica.engine = std::move(*engine);
  replica.persist();  // If the engine dropped an unfinished first load, the store must drop it, too.
  replica.shop = *replica.engine->open_keyspace("shop");

  // Whatever the replica has read, it can go on: it reads, writes, checks itself and talks to peers.
  TestClock clock;
  static_cast<void>(replica.engine->touched_since(*replica.shop, {}));
  static_cast<void>(replica.engine->scrub(*replica.shop, 100));
  Transaction update = replica.engine->begin(*replica.shop, clock.now);
  update.put(update.open(leaf("new")), 0, "text");
  static_cast<void>(replica.engine->commit(std::move(update)));
  Peer other(2);
  other.put(clock, {leaf("theirs")});
  static_cast<void>(talk(clock, replica, other));
  return logs.has_value();
}

// Returns the rows of a replica that wrote, removed, and received changes and a part of a pass.
std::string stored_rows(sim::Rng& rng) {
  TestClock clock;
  Peer replica(3, {}, true);
  replica.put(clock, {leaf("own")});
  Peer peer(4, {.log_bytes_max = rng.one_in(2) ? 100U : 10'000U});
  for (std::uint64_t left = 1 + rng.below(3); left > 0; --left) {
    for (Peer* const each : {&replica, &peer}) {
      for (std::uint64_t writes = rng.below(4); writes > 0; --writes)
        each->put(clock, {leaf(std::to_string(rng.below(9)))}, std::string(rng.below(9), 'x'));
      const std::string key = leaf(std::to_string(rng.below(9)));
      if (!each->live(key).empty()) each->remove(clock, {key});
    }
    Link link(clock, peer, replica, SessionSetup{.chunk_bytes = 1});
    link.settle(rng.below(30));
  }
  replica.persist();

  const KeyspaceHead& head = *replica.disk->keyspace("shop");
  std::vector<Frame> rows;
  const auto add = [&rows](Row row, std::uint64_t first, std::uint64_t second, std::string_view bytes) {
    Frame& frame = rows.emplace_back();
    frame.type = static_cast<std::uint8_t>(row);
    put_varint(frame.body, first);
    put_varint(frame.body, second);
    frame.body += bytes;
  };
  const auto self = replica.disk->proven_head().keyspaces.at(0).self;
  add(Row::head, self ? *self + std::uint64_t{1} : 0, head.leaf_count, {});
  const Version& version = replica.disk->version("shop");
  for (const ActorId& actor : head.actors) add(Row::actor, version.counter(actor), 0, actor.view());
  add(Row::frontier, 0, 0, to_blob(head.frontier).value_or(std::string()));
  add(Row::unsent, 0, 0, head.unsent);
  for (const auto& [actor, bytes] : head.prints) add(Row::prints, actor, 0, bytes);
  for (const LogRecord& entry : head.log) add(Row::log, entry.actor, entry.first, entry.bytes);
  for (const std::string& chunk : head.staged) add(Row::staged, 0, 0, chunk);
  static_cast<void>(replica.disk->scan("shop", {}, [&](std::string_view key, std::string_view value) {
    add(Row::leaf, key.size(), 0, std::string(key).append(value));
    return true;
  }));
  return join_frames(rows);
}

const AddTargets store_added(
    {{.name = "rows", .run = restore, .seed = stored_rows, .mutate = mutate_frames}});

}  // namespace
}  // namespace syncline::fuzz
