// Fuzzes what a store remembers for itself: its state of delivery, the notes of dropped keyspaces, work
// that was set aside, and what became of moved changes.
#include <gtest/gtest.h>

#include <cstring>

#include "crdt/histogram.h"
#include "store/update.h"
#include "sync/own/drop_notes.h"
#include "sync/refused/aside_work.h"
#include "sync/replica/engine_parts.h"
#include "sync/replica/refused_changes.h"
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
  OpenKeyspace& shop = EngineParts::of(*three_writers().engine).keyspaces.of(*three_writers().shop);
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
  const OpenKeyspace& shop = EngineParts::of(*empty.engine).keyspaces.of(*empty.shop);
  const auto work = AsideWork::unpack(input, shop.actors());
  if (!work || input.empty()) return false;
  NetEffect effect(shop, work->actors(), shop.version());
  EXPECT_TRUE(work->repeat(shop, nullptr, {}, effect));
  const auto rows = effect.rows(ActorId{{1}});
  for (const RowView& row : rows.value()) EXPECT_TRUE(row.removed.empty());
  return true;
}

void write_some_type(Update& tx, sim::Rng& rng) {
  const std::uint64_t kind = rng.below(8);
  if (kind == 0) tx.counter("sold").add(3);
  if (kind == 1) tx.counter("sold").reset();
  if (kind == 2) tx.text("note").splice(0, std::min<std::size_t>(1, tx.text("note").size()), "tea");
  if (kind == 3) tx.list("todo").push_back(7);
  if (kind == 4) tx.doc("card").put(R"({"tags":["a",{"b":1}]})");
  if (kind == 5) tx.erase("card");
  if (kind == 6) tx.at<Histogram>("times").add(1.5);
  tx.reg("last").set(kind);
}

std::string some_aside_work(sim::Rng& rng) {
  const TestClock clock;
  Peer device(3, {}, true);
  for (std::uint64_t changes = 2 + rng.below(5); changes > 0; --changes) {
    Transaction transaction = device.engine->begin(*device.shop, clock.now);
    Update update(transaction);
    write_some_type(update, rng);
    EXPECT_TRUE(device.engine->commit(std::move(transaction)));
  }
  const OpenKeyspace& shop = EngineParts::of(*device.engine).keyspaces.of(*device.shop);
  Changes aside, kept;
  const Changes all = own_changes_beyond(shop, {}).value();
  for (const LogEntry& change : all) (!aside.empty() && rng.one_in(3) ? kept : aside).push_back(change);
  std::string bytes = AsideWork::pack(shop.actors(), {}, aside, kept);
  if (rng.one_in(2)) AsideWork::note_restored(bytes, Place("last").path());
  return bytes;
}

// The input is a dot, and the fact in which it is looked up.
bool follow_change_trail(std::string_view input) {
  Dot dot;
  if (input.size() < sizeof dot) return false;
  std::memcpy(&dot, input.data(), sizeof dot);
  const Peer& device = three_writers();
  device.engine->told().set("moved/shop", input.substr(sizeof dot));
  device.engine->told().take_unsaved();
  const RefusedChanges& refused = device.engine->refused_changes();
  const ChangeFate without_keyspace = refused.fate_of("shop", nullptr, dot);
  EXPECT_TRUE(without_keyspace == ChangeFate::unknown || without_keyspace == ChangeFate::set_aside);
  const ChangeFate fate = refused.fate_of("shop", device.shop, dot);
  EXPECT_TRUE(fate != ChangeFate::set_aside || without_keyspace == fate);
  return fate != ChangeFate::unknown;
}

// Returns a change that has moved several times. In the end, it waits or is set aside.
std::string some_change_trail(sim::Rng& rng) {
  const auto bytes_of = [](const auto& value) {
    return std::string(reinterpret_cast<const char*>(&value), sizeof value);
  };
  Dot became = rng.one_in(2) ? Dot() : three_writers().live(leaf("a")).front();
  std::string steps;
  for (std::uint64_t moves = 1 + rng.below(4); moves > 0; --moves) {
    Dot first{{}, 1 + rng.below(9)};
    first.actor.bytes.fill(static_cast<std::uint8_t>(moves));
    steps += bytes_of(first) + bytes_of(first.counter + rng.below(9)) + bytes_of(became);
    became = first;
  }
  return bytes_of(became) + steps;
}

// Both parsers get each input.
bool read_local_facts(std::string_view input) {
  const bool is_note = read_drop_note(input);
  return read_delivery_facts(input) || is_note;
}

std::string some_local_facts(sim::Rng& rng) {
  if (rng.one_in(2)) return DropNote{DropNote::Fate::awaited, "heir", three_writers().version()}.to_bytes();
  OpenKeyspace& shop = EngineParts::of(*three_writers().engine).keyspaces.of(*three_writers().shop);
  DeliveryFacts facts(shop, shop.writers);
  facts.set_access(static_cast<Access>(rng.below(4)));
  return facts.to_bytes(HeldChanges::Marks(rng.below(2), {0, 1}));
}

const AddTargets local_facts(
    {{.name = "local_facts", .run = read_local_facts, .seed = some_local_facts},
     {.name = "aside_work", .run = read_aside_work, .seed = some_aside_work},
     {.name = "change_trail", .run = follow_change_trail, .seed = some_change_trail}});

}  // namespace
}  // namespace syncline::fuzz
