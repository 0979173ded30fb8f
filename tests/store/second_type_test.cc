// An update may not put a second type under a key, or under a name in a map.
#include <algorithm>
#include <future>
#include <map>
#include <mutex>

#include "store/core/keyspaces/open_update.h"
#include "store/disk/leaf_group.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

using SecondType = TwoReplicas;

TEST_F(SecondType, IsRefusedAndNothingChanges) {
  must(adas.update([](Update& tx) { tx.doc("stock").put("10"); }));
  const auto written = adas.update([](Update& tx) {
    tx.reg("other").set(1);
    tx.counter("stock").add(-1);
  });
  ASSERT_FALSE(written);
  EXPECT_EQ(to_string(written.error()),
            R"(wrong_type: "stock" has the type document, not pn_counter: use that type, or another key)");
  auto open = OpenUpdate::begin(adas, std::nullopt);
  Update(open->transaction()).text("stock").insert(0, "ten");
  EXPECT_EQ(code_of(open->commit()), "wrong_type");
  EXPECT_EQ(must(adas.to_json()), R"({"stock":10})");
}

TEST_F(SecondType, MayFollowAnErasureInTheSameUpdate) {
  must(adas.update([](Update& tx) { tx.counter("stock").add(10); }));
  must(adas.update([](Update& tx) {
    tx.erase("stock");
    tx.doc("stock").put("[9]");
  }));
  EXPECT_EQ(must(adas.to_json()), R"({"stock":[9]})");
}

TEST_F(SecondType, ComesFromAPeerAndBothStayWritable) {
  must(adas.update([](Update& tx) { tx.counter("k").add(1); }));
  must(bobs.update([](Update& tx) { tx.set("k").insert(1); }));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  must(bobs.update([](Update& tx) {
    tx.counter("k").add(1);
    tx.set("k").insert(2);
  }));
  EXPECT_EQ(must(bobs.to_json()), R"({"k":{"$types":{"or_set":[1,2],"pn_counter":2}}})");
  EXPECT_EQ(code_of(bobs.update([](Update& tx) { tx.reg("k").set(3); })), "wrong_type");
}

TEST_F(SecondType, IsRefusedInAMapInAListAndInAnAgreedKeyspace) {
  const auto write_both = [](const auto& map) {
    map.template at<PnCounter>("n").add(1);
    map.template at<Text>("n").insert(0, "one");
  };
  EXPECT_EQ(code_of(adas.update([&](Update& tx) { write_both(tx.list("l").insert<OrMap>(0)); })),
            "wrong_type");
  ASSERT_TRUE(ada.found("agreed/a"));
  Keyspace agreed = ada.keyspace("agreed/a");
  must(agreed.agree([](Update& tx) { tx.reg("k").set(1); }, 10s));
  EXPECT_EQ(code_of(agreed.agree([](Update& tx) { tx.counter("k").add(1); }, 10s)), "wrong_type");
}

TEST_F(SecondType, IsRefusedInAnAgreedKeyspaceAlthoughTheAskerLacksTheFirst) {
  ASSERT_TRUE(ada.found("agreed/a"));
  Keyspace at_ada = ada.keyspace("agreed/a"), at_bob = bob.keyspace("agreed/a");
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  must(at_ada.agree([](Update& tx) { tx.reg("k").set(1); }, 10s));
  std::promise<void> has_written;
  std::once_flag once;
  auto answer = std::async(std::launch::async, [&] {
    const auto add = [&](Update& tx) {
      tx.counter("k").add(1);
      std::call_once(once, [&] { has_written.set_value(); });
    };
    return at_bob.agree(add, 1h);
  });
  has_written.get_future().wait();
  while (answer.wait_for(1ms) != std::future_status::ready) wire.sync(10ms);
  EXPECT_EQ(code_of(answer.get()), "wrong_type");
  EXPECT_EQ(must(at_ada.to_json()), R"({"k":1})");
}

// Writes or empties an object of any type. Counters, texts and some others leave leaves behind.
template <class Parent>
void write_any_type(Parent&& parent, const std::string& name, std::size_t kind, int number) {
  switch (kind) {
    case 0:
      return parent.template at<PnCounter>(name).add(1);
    case 1:
      return static_cast<void>(parent.template at<PnCounter>(name).reset());
    case 2:
      return static_cast<void>(
          parent.template at<Text>(name).assign(std::string(static_cast<std::size_t>(number), 'x')));
    case 3:
      for (int i = 0; i < 5 * number; ++i) parent.template at<RwSet<Value>>(name).insert(i);
      return;
    case 4:
      for (int i = 0; i < 10; ++i) parent.template at<RwSet<Value>>(name).erase(i);
      return;
    case 5:
      return parent.template at<OrSet<Value>>(name).insert(number);
    case 6:
      return parent.template at<Document>(name).put(R"({"a":[)" + std::to_string(number) + "]}");
    case 7:
      return number == 0 ? parent.template at<DwFlag>(name).enable()
                         : parent.template at<DwFlag>(name).disable();
    case 8:
      return static_cast<void>(parent.template at<List>(name).push_back(number));
    case 9:
      return static_cast<void>(parent.template at<LwwRegister<Value>>(name).set(number));
    default:
      parent.erase(name);
  }
}

std::map<std::string, std::vector<Type>> types_by_place(Update& tx) {
  std::map<std::string, std::vector<Type>> types;
  for (const char* const key : {"a", "b", "c"}) {
    const std::string path = Place(key).path(), child = child_path(key, Type::or_map, "a");
    for (const std::string& each : {path, child}) types[each] = types_at(tx.leaves(), Place::at(each));
  }
  return types;
}

// The reference reads all types before and after the writes, and takes none of the check's short cuts.
bool adds_second_type(Update& tx, Random& random) {
  const auto before = types_by_place(tx);
  for (std::size_t writes = 1 + random.below(2); writes > 0; --writes) {
    const std::string key(1, static_cast<char>('a' + random.below(3)));
    const std::size_t kind = random.below(12);
    const auto number = static_cast<int>(random.below(3));
    random.chance(1, 3) ? write_any_type(tx.at<OrMap>(key), "a", kind, number)
                        : write_any_type(tx, key, kind, number);
  }
  return std::ranges::any_of(types_by_place(tx), [&](const auto& place) {
    return place.second.size() > 1 && !std::ranges::includes(before.at(place.first), place.second);
  });
}

TEST_F(SecondType, IsRefusedExactlyIfReadersWouldSeeIt) {
  const Folder folder;
  Replica stored = open_replica(clock, 3, {.path = folder / "a.db", .durability = Durability::relaxed});
  Keyspace in_file = stored.keyspace("shop");
  Random random(1);
  int refusals = 0;
  for (int step = 0; step < 3'000; ++step) {
    bool is_second = false;
    Keyspace& shop = random.chance(1, 3) ? in_file : adas;
    const auto written = shop.update([&](Update& tx) { is_second = adds_second_type(tx, random); });
    ASSERT_EQ(written ? "" : code_of(written), is_second ? "wrong_type" : "") << step;
    refusals += is_second ? 1 : 0;
    if (step % 20 == 0) {
      ASSERT_TRUE(Wire(clock, ada, stored).sync());
    }
  }
  EXPECT_GT(refusals, 300);
}

}  // namespace
}  // namespace syncline
