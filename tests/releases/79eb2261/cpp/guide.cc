// The examples of docs/guide.md.
#include <syncline/net.h>  // Or <syncline/store.h>, if you need no network.

#include <iostream>

int report(const syncline::Error& error) {
  std::cerr << to_string(error) << '\n';
  return 1;
}

int example_0() {
  using namespace std::chrono_literals;
  auto replica = syncline::Replica::open();
  if (!replica) return report(replica.error());
  syncline::Keyspace shop = replica->keyspace("shop");

  auto saved = shop.update([](auto& tx) {
  tx.doc("order/7").put(R"({"status":"open","lines":[{"id":1,"item":"tea"}]})");
});
if (!saved) return report(saved.error());
auto edited = shop.update([](auto& tx) { tx.doc("order/7").at("/lines/0/item").set("jam"); });
if (!edited) return report(edited.error());

auto record = shop.doc("order/7").json();  // Result<std::optional<std::string>>
if (record && *record) std::cout << **record << '\n';
// Prints: {"lines":[{"id":1,"item":"jam"}],"status":"open"}
auto written = shop.update([](auto& tx) {
  tx.counter("stock/apples").add(12);
  tx.set("cart/42").insert("apples");
  tx.map("customer/42").set("name", "Ada");
  tx.reg("motto").set("fresh every day");
});
if (!written) return report(written.error());
auto priced = replica->keyspace("menu").update([](auto& tx) { tx.map("price").set("tea", 3); });
if (!priced) return report(priced.error());
auto failed = shop.update([](auto& tx) {
  tx.counter("stock/apples").add(-1);
  tx.doc("order/8").at("/status").set("paid");
});
if (!failed) std::cout << syncline::name(failed.error().code) << '\n';  // Prints: invalid_argument
std::cout << shop.counter("stock/apples").total().value_or(0) << '\n';  // Prints: 12
for (int attempt = 0; attempt < 2; ++attempt) {
  auto counted = shop.update("order-4711", [](auto& tx) { tx.counter("orders").add(1); });
  if (!counted) return report(counted.error());
}
std::cout << shop.counter("orders").total().value_or(0) << '\n';  // Prints: 1
std::cout << shop.counter("stock/plums").total().value_or(-1) << '\n';  // Prints: 0

auto name = shop.map("customer/42").find("name");  // Result<std::optional<Value>>
if (name && *name) std::cout << *(**name).text() << '\n';  // Prints: Ada

for (const syncline::Value& item : *shop.set("cart/42").elements())
  std::cout << item << '\n';  // Prints: apples
auto listed = shop.read([](syncline::Reader& reader) {
  for (const std::string& key : reader.keys({.prefix = "stock/"}))
    std::cout << key << ' ' << reader.counter(key).total() << '\n';  // Prints: stock/apples 12
});
if (!listed) return report(listed.error());
auto nested = shop.read([&](syncline::Reader&) {
  auto total = shop.counter("stock/apples").total();
  if (!total) std::cout << syncline::name(total.error().code) << '\n';  // Prints: invalid_argument
});
auto watch = shop.watch("stock/", [](const syncline::EventBatch& batch) {
  for (const syncline::Event& event : batch.events) {
    std::cout << (batch.local ? "here: " : "from a peer: ") << event.key << ' '
              << event.before.value_or(0) << " -> " << event.after.value_or(0) << '\n';
  }
});
auto sold = shop.update([](auto& tx) {
  tx.counter("stock/apples").add(-2);  // Prints: here: stock/apples 12 -> 10
  tx.counter("stock/pears").add(6);    // Prints: here: stock/pears 0 -> 6
});
if (!sold) return report(sold.error());
watch = {};  // Ends the watch.
std::int64_t shown = 0;
auto mirror = shop.read_and_watch(
    "stock/apples", [&](syncline::Reader& reader) { shown = reader.counter("stock/apples").total(); },
    [&](const syncline::EventBatch& batch) { shown = *batch.events.back().after->integer(); });
if (!mirror) return report(mirror.error());
std::cout << shown << '\n';  // Prints: 10
syncline::Version seen = shop.version();
auto stocked = shop.update([](auto& tx) { tx.counter("stock/plums").add(3); });  // While nobody watches.
if (!stocked) return report(stocked.error());

auto resumed = shop.watch("stock/", seen, [&](const syncline::EventBatch& batch) {
  for (const syncline::Event& event : batch.events)
    std::cout << event.key << " is " << event.after.value_or(0) << '\n';  // Prints: stock/plums is 3
  seen = batch.version;
});
if (!resumed) return report(resumed.error());
auto till = syncline::Replica::open();
if (!till) return report(till.error());
syncline::Keyspace copy = till->keyspace("shop");

auto node = syncline::Node::start(*replica, {.cluster = "corner-shop", .listen = "127.0.0.1:0"});
if (!node) return report(node.error());
auto tills_node = syncline::Node::start(
    *till, {.cluster = "corner-shop", .listen = "127.0.0.1:0", .join = {node->address()}});
if (!tills_node) return report(tills_node.error());

if (auto synced = tills_node->wait_until_synced(30s); !synced) return report(synced.error());
std::cout << copy.counter("stock/apples").total().value_or(0) << '\n';  // Prints: 10
for (const std::string& each : till->offered()) std::cout << each << '\n';  // Prints: menu

syncline::Keyspace menu = till->keyspace("menu");
if (auto arrived = menu.wait_for(*priced, 30s); !arrived) return report(arrived.error());
std::cout << menu.to_json().value_or("?") << '\n';  // Prints: {"price":{"tea":3}}
const syncline::Version before = copy.version();
auto added = shop.update([](auto& tx) { tx.set("cart/42").insert("pears"); });
if (!added) return report(added.error());
if (auto arrived = copy.wait_for(*added, 30s); !arrived) return report(arrived.error());

auto touched = copy.changes_since(before);
if (!touched) return report(touched.error());  // After version_too_old, read all keys instead.
for (const std::string& key : *touched) std::cout << key << '\n';  // Prints: cart/42
auto enrolled = replica->add_member(replica->member_id(), "the office");
if (enrolled) enrolled = replica->add_member(till->member_id(), "Ada's till");
if (!enrolled) return report(enrolled.error());

auto safe = shop.confirm(*added, syncline::Quorum::majority(), 30s);
if (!safe) return report(safe.error());
std::cout << safe->held_by << " of " << safe->of << '\n';  // Prints: 2 of 2
tills_node->stop();
auto alone = shop.update([](auto& tx) { tx.reg("motto").set("always open"); });
if (!alone) return report(alone.error());

auto confirmed = shop.confirm(*alone, syncline::Quorum::majority(), 100ms);
if (!confirmed) std::cout << syncline::name(confirmed.error().code) << '\n';  // Prints: timeout
auto fresh = shop.catch_up(100ms);
if (!fresh) std::cout << syncline::name(fresh.error().code) << '\n';  // Prints: timeout
auto json = shop.to_json("c");
if (json) std::cout << *json << '\n';
// Prints: {"cart/42":["apples","pears"],"customer/42":{"name":"Ada"}}
auto typed = shop.to_json("stock/", syncline::JsonTypes::always);
if (!typed) return report(typed.error());
auto archive = replica->keyspace("archive");
auto copied = archive.update([&](auto& tx) { tx.write_json(*typed); });
if (!copied) return report(copied.error());
std::cout << archive.counter("stock/pears").total().value_or(0) << '\n';  // Prints: 6
auto dated = shop.update([](auto& tx) { tx.map("price").set_at(1'700'000'060, "apples", 1.25); });
if (dated) dated = shop.update([](auto& tx) { tx.map("price").set_at(1'700'000'000, "apples", 1.20); });
if (!dated) return report(dated.error());
std::cout << shop.to_json("price").value_or("?") << '\n';  // Prints: {"price":{"apples":1.25}}
auto visited = shop.map("customer/42").for_each("a", [](std::string_view field, const syncline::Value&) {
  std::cout << field << '\n';  // Prints: name
  return true;
});
if (!visited) return report(visited.error());

for (const syncline::LiveWrite& write : *shop.describe("customer/42")) {
  const bool is_ours = write.dot.actor == shop.actor();
  std::cout << write.element << (is_ours ? " by us" : " by a peer") << '\n';  // Prints: name by us
}

  return 0;
}
int main() { return example_0(); }
