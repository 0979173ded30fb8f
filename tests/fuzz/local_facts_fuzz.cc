// Fuzzes what a store remembers for itself: its state of delivery, the notes of dropped keyspaces, and work
// that was set aside. All parsers get each input.
#include <gtest/gtest.h>

#include "sync/keyspace/open_keyspace.h"
#include "sync/own/drop_notes.h"
#include "sync/refused/aside_work.h"
#include "tests/fuzz/target.h"
#include "tests/sync/peers.h"

namespace syncline::fuzz {
namespace {

// Returns a replica that has written under three actors.
const Peer& three_writers() {
  static const Peer* const peer = [] {
    static Peer made(1, {}, true);
    for (int run = 0; run < 3; ++run) {
      made.put({}, {leaf("a"), leaf("b")});
      made.persist();
      made.restart();
    }
    return &made;
  }();
  return *peer;
}

bool read_delivery_facts(std::string_view input) {
  OpenKeyspace& shop = opened(*three_writers().shop);
  DeliveryFacts facts(shop, shop.writers);
  HeldChanges held;
  if (!facts.restore(input, held) || !facts.has_met_hub()) return false;
  for (const IndexedRange& range : facts.waiting()) EXPECT_TRUE(shop.version().contains(range.last()));
  const std::string bytes = facts.to_bytes();
  DeliveryFacts again(shop, shop.writers);
  EXPECT_TRUE(again.restore(bytes, held));
  EXPECT_EQ(again.to_bytes(), bytes);
  return true;
}

bool read_drop_note(std::string_view input) {
  const auto note = DropNote::from_bytes(input);
  if (!note) return false;
  const std::string bytes = note->to_bytes();
  EXPECT_EQ(DropNote::from_bytes(bytes).value().to_bytes(), bytes);
  return true;
}

bool read_aside_work(std::string_view input) {
  static const Peer empty(2, {}, true);
  const OpenKeyspace& shop = opened(*empty.shop);
  const auto work = AsideWork::unpack(input, shop.actors());
  if (!work || input.empty()) return false;
  NetEffect effect(shop, work->actors(), shop.version());
  EXPECT_TRUE(work->repeat(shop, nullptr, {}, effect));
  const auto rows = effect.rows(ActorId());
  for (const RowView& row : rows.value()) EXPECT_TRUE(row.removed.empty());
  return true;
}

bool read_local_facts(std::string_view input) {
  const bool is_note = read_drop_note(input);
  const bool is_work = read_aside_work(input);
  return read_delivery_facts(input) || is_note || is_work;
}

std::string some_local_facts(sim::Rng& rng) {
  if (rng.one_in(2)) return DropNote{DropNote::Fate::awaited, "heir", three_writers().version()}.to_bytes();
  OpenKeyspace& shop = opened(*three_writers().shop);
  if (rng.one_in(2)) return AsideWork::pack(shop.actors(), {}, own_changes_beyond(shop, {}).value());
  DeliveryFacts facts(shop, shop.writers);
  facts.set_access(static_cast<Access>(rng.below(4)));
  return facts.to_bytes();
}

const AddTargets local_facts({{.name = "local_facts", .run = read_local_facts, .seed = some_local_facts}});

}  // namespace
}  // namespace syncline::fuzz
