// Runs the main calls of C++ in one program. The pages on agreed keyspaces and on embedding quote it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/store.h>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <sstream>
#include <string>
#include <string_view>

namespace {

using ::testing::ElementsAre;

void report(const syncline::Error& error) { ADD_FAILURE() << syncline::to_string(error); }

TEST(Guide, DoesWhatItSays) {
  std::ostringstream text;
  std::streambuf* const console = std::cout.rdbuf(text.rdbuf());
  struct Restore {
    std::streambuf* console;
    ~Restore() { std::cout.rdbuf(console); }
  } const restore{console};
  const auto printed = [&text] {
    const std::string all = text.str();
    text.str("");
    return all;
  };

  auto replica = syncline::Replica::open();
  if (!replica) return report(replica.error());
  syncline::Keyspace shop = replica->keyspace("shop");

  auto saved_order = shop.update([](auto& tx) {
    tx.doc("order/7").put(R"({"status":"open","lines":[{"id":1,"item":"tea"}]})");
  });
  if (!saved_order) return report(saved_order.error());
  auto edited = shop.update([](auto& tx) { tx.doc("order/7").at("/lines/0/item").set("jam"); });
  if (!edited) return report(edited.error());

  auto record = shop.doc("order/7").json();  // Result<std::optional<std::string>>
  if (record && *record) std::cout << **record << '\n';
  EXPECT_EQ(printed(), R"({"lines":[{"id":1,"item":"jam"}],"status":"open"})"
                       "\n");

  auto written = shop.update([](auto& tx) {
    tx.counter("stock/apples").add(12);
    tx.set("cart/42").insert("apples");
    tx.map("customer/42").set("name", "Ada");
    tx.reg("motto").set("fresh every day");
  });
  if (!written) return report(written.error());

  std::int64_t apples = shop.counter("stock/apples").total().value_or(0);
  bool wanted = shop.set("cart/42").contains("apples").value_or(false);
  auto name = shop.map("customer/42").find("name");  // Result<std::optional<Value>>
  if (name && *name) std::cout << *(**name).text() << " wants one of " << apples << '\n';
  EXPECT_TRUE(wanted);
  EXPECT_EQ(printed(), "Ada wants one of 12\n");

  for (const syncline::Value& item : *shop.set("cart/42").elements()) std::cout << item << '\n';
  EXPECT_EQ(printed(), "apples\n");

  auto priced = shop.update([](auto& tx) { tx.map("price").set_at(1'700'000'000, "apples", 1.20); });
  if (!priced) return report(priced.error());
  EXPECT_EQ(*shop.map("price").find("apples"), syncline::Value(1.20));

  auto listed = shop.read([](syncline::Reader& reader) {
    for (const std::string& key : reader.keys({.prefix = "stock/"})) std::cout << key << '\n';
  });
  if (!listed) return report(listed.error());
  auto visited = shop.map("customer/42").for_each("a", [](std::string_view field, const syncline::Value&) {
    std::cout << field << '\n';  // Fields from "a" on, in byte order.
    return true;
  });
  if (!visited) return report(visited.error());
  EXPECT_EQ(printed(), "stock/apples\nname\n");

  auto looked = shop.read([](syncline::Reader& reader) {
    const bool sells = reader.counter("stock/apples").total() > 0 && reader.set("cart/42").contains("apples");
    std::cout << (sells ? "sells" : "waits") << " at " << reader.version().size() << '\n';
  });
  if (!looked) return report(looked.error());
  EXPECT_EQ(printed(), "sells at 14\n");

  auto json = shop.to_json("c");  // Keys that begin with "c"; all without.
  if (json) std::cout << *json << '\n';
  EXPECT_EQ(printed(), R"({"cart/42":["apples"],"customer/42":{"name":"Ada"}})"
                       "\n");

  auto saved = shop.to_json("", syncline::JsonTypes::always);
  auto archive = replica->keyspace("archive");
  auto restored = archive.update([&](auto& tx) { tx.write_json(saved.value_or("{}")); });
  ASSERT_TRUE(restored) << to_string(restored.error());
  EXPECT_EQ(*archive.to_json(), *shop.to_json());

  auto written_by = shop.describe("customer/42");  // Result<std::vector<LiveWrite>>
  if (written_by) {
    for (const syncline::LiveWrite& write : *written_by)
      std::cout << write.element << " by " << to_string(write.dot.actor) << '\n';
  }
  EXPECT_EQ(printed(), "name by " + to_string(*shop.actor()) + "\n");

  auto watch = shop.watch("stock/", [](const syncline::EventBatch& batch) {
    std::cout << (batch.local ? "here:" : "from a peer:");
    for (const syncline::Event& event : batch.events) {
      std::cout << ' ' << event.key << ' ';
      if (event.before) std::cout << *event.before->integer();
      std::cout << " -> ";
      if (event.after) std::cout << *event.after->integer();
    }
    std::cout << '\n';
  });
  auto sold = shop.update([](auto& tx) {
    tx.counter("stock/apples").add(-2);
    tx.counter("stock/pears").add(6);
  });
  if (!sold) return report(sold.error());
  EXPECT_EQ(printed(), "here: stock/apples 12 -> 10 stock/pears  -> 6\n");

  std::int64_t mirrored = 0;
  auto mirror = shop.read_and_watch(
      "stock/apples", [&](syncline::Reader& reader) { mirrored = reader.counter("stock/apples").total(); },
      [&](const syncline::EventBatch& batch) { mirrored = *batch.events.back().after->integer(); });
  EXPECT_EQ(mirrored, 10);
  shop.update([](auto& tx) { tx.counter("stock/apples").add(1); });
  EXPECT_EQ(mirrored, 11);
  mirror = {};
  printed();

  syncline::Version seen = shop.version();
  auto stocked = shop.update([](auto& tx) { tx.counter("stock/plums").add(3); });  // While nobody watches.
  if (!stocked) return report(stocked.error());

  auto resumed = shop.watch("stock/", seen, [&](const syncline::EventBatch& batch) {
    for (const syncline::Event& event : batch.events) {
      std::cout << event.key << " is " << (event.after ? *event.after->integer() : 0) << '\n';
    }
    seen = batch.version;
  });
  if (!resumed) std::cout << resumed.error().detail << '\n';  // Use read_and_watch().
  EXPECT_EQ(seen, shop.version());
  resumed = {};
  EXPECT_THAT(printed(), testing::HasSubstr("\nstock/plums is 3\n"));

  auto then = shop.version();
  auto added = shop.update([](auto& tx) { tx.set("cart/42").insert("pears"); });
  if (!added) return report(added.error());

  auto touched = shop.changes_since(then);  // Result: {"cart/42"}
  if (!touched && touched.error().code == syncline::Errc::version_too_old) {
    // The log doesn't reach back to that version: read all keys.
  }

  auto arrived = shop.wait_for(*written, std::chrono::seconds(5));  // Read your writes, anywhere.
  ASSERT_TRUE(touched);
  EXPECT_THAT(*touched, ElementsAre("cart/42"));
  EXPECT_TRUE(arrived);

  for (int attempt = 0; attempt < 2; ++attempt) {
    auto counted = shop.update("order-4711", [](auto& tx) { tx.counter("orders").add(1); });
    if (!counted) return report(counted.error());
  }
  EXPECT_EQ(*shop.counter("orders").total(), 1);

  auto other = syncline::Replica::open();
  if (!other) return report(other.error());
  auto here = replica->connect({}, [] { /* send() may have something to say: wake the transport */ });
  auto there = other->connect({}, [] {});
  syncline::Keyspace copy = other->keyspace("shop");

  const auto carry = [](syncline::Replica::Link& from, syncline::Replica::Link& to) {
    bool carried = false;
    while (auto frame = from.send()) carried = to.receive(*frame).has_value();
    return carried;
  };
  while (!copy.wait_for(shop.version(), std::chrono::milliseconds(0))) {
    while (carry(*here, *there) || carry(*there, *here)) {
    }
    here->run();  // Does what fell due; a real loop sleeps until deadline().
    there->run();
  }
  std::cout << copy.to_json().value_or("?") << '\n';
  EXPECT_EQ(printed(), *shop.to_json() + "\n");
  EXPECT_EQ(copy.digests(), shop.digests());

  for (const std::string& each : other->offered()) std::cout << each << '\n';
  EXPECT_EQ(printed(), "archive\n");
  auto driven = syncline::Replica::open({.commit_window = std::chrono::milliseconds(5), .host_runs = true});
  if (!driven) return report(driven.error());
  if (driven->deadline() <= driven->now().monotonic)
    driven->run();  // In a loop that sleeps until deadline().

  auto founded = replica->found("agreed/registry");  // Once, on one replica.
  if (!founded) return report(founded.error());
  syncline::Keyspace registry = replica->keyspace("agreed/registry");
  const std::chrono::seconds patience(5);

  auto taken = registry.agree(
      [](auto& tx) {
        if (tx.reg("name/ada").value()) return tx.abort();
        tx.reg("name/ada").set("Ada Lovelace");
      },
      patience);
  ASSERT_TRUE(taken) << to_string(taken.error());

  auto swapped = registry.agree(
      [](auto& tx) {
        if (tx.reg("name/ada").value() != syncline::Value("Ada Lovelace")) return tx.abort();
        tx.reg("name/ada").set("Ada King");
      },
      patience);
  EXPECT_TRUE(swapped);

  std::int64_t order = 0;
  auto ordered = registry.agree(
      [&](auto& tx) {
        const auto last = tx.reg("last order").value();
        order = last ? *last->integer() + 1 : 1;
        tx.reg("last order").set(order);
      },
      patience);
  ASSERT_TRUE(ordered);
  EXPECT_EQ(order, 1);

  auto paid = registry.agree(
      [](auto& tx) {
        if (tx.counter("balance/ada").total() < 5) return tx.abort();
        tx.counter("balance/ada").add(-5);
        tx.counter("balance/bob").add(5);
      },
      patience);
  EXPECT_EQ(paid.error().code, syncline::Errc::aborted);

  auto printer = registry.hold("lock/printer", "Ada's till", std::chrono::seconds(10), patience);
  if (printer) std::cout << "Ada's till prints, with fence " << printer->fence() << ".\n";
  ASSERT_TRUE(printer);

  auto leader = registry.hold("leader", "Ada's till", std::chrono::seconds(10), patience);
  if (leader && leader->valid()) std::cout << "Ada's till leads.\n";
  ASSERT_TRUE(leader);
  printed();

  auto newest = registry.catch_up(patience);  // Reads are as new as this.
  EXPECT_TRUE(newest);

  auto enrolled = replica->add_member(replica->member_id(), "the office");
  if (enrolled) enrolled = replica->add_member(other->member_id(), "Ada's till");  // Ids come by config, by phone...
  if (!enrolled) return report(enrolled.error());

  auto safe = shop.confirm(*written, syncline::Quorum::majority(), std::chrono::seconds(0));
  if (!safe) std::cout << safe.error().detail << '\n';  // Names the members that lack it.
  ASSERT_TRUE(safe);
  EXPECT_EQ(safe->held_by, 2U);

  auto fresh = shop.catch_up(std::chrono::seconds(0));
  if (!fresh) std::cout << fresh.error().detail << '\n';  // Says how many members answered.
  EXPECT_THAT(printed(), testing::StartsWith("1 of 2 members answered"));

  auto everywhere = shop.wait_stable(*written, std::chrono::seconds(0));
  if (!everywhere) std::cout << everywhere.error().detail << '\n';  // Not linked just now.
  EXPECT_NE(printed().find("waiting for " + other->member_id()), std::string::npos);
}

}  // namespace
