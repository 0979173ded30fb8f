// The lines of the manual about records, and about event loops.
#include <syncline/crdt/adapters/nlohmann_json.h>
#include <syncline/store.h>

#include <future>
#include <iostream>

struct Order {
  std::string status;
  double total = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Order, status, total)

int report(const syncline::Error& error) {
  std::cerr << syncline::to_string(error) << '\n';
  return 1;
}

int main() {
  syncline::Replica replica = syncline::Replica::open().value();
  syncline::Keyspace shop = replica.keyspace("shop");

  std::promise<bool> queued;
  shop.update_async([](syncline::Update& tx) { tx.doc("job/1").put("1"); },
                    [&](syncline::Result<syncline::Version> version) { queued.set_value(version.has_value()); });
  if (!queued.get_future().get()) return 1;

  auto saved = shop.update([](syncline::Update& tx) {
    tx.doc("order/7").put(Order{.status = "open", .total = 20});
    tx.doc("order/7").at("/note").set("ring twice");  // Order has no such member.
    tx.doc("order/7").edit<Order>([](Order& order) { order.status = "paid"; });
  });
  if (!saved) return report(saved.error());

  auto order = shop.doc("order/7").get<Order>();  // Result<std::optional<Order>>
  if (!order) return report(order.error());
  if (*order) std::cout << (*order)->status << '\n';

  std::optional<std::string> last;  // Keep it for the next page.
  auto listed = shop.read([&](syncline::Reader& reader) {
    for (auto& [key, doc] : reader.docs({.prefix = "order/", .after = last, .reverse = true, .limit = 50})) {
      std::cout << key << ' ' << doc.json().value_or("null") << '\n';
      last = key;
    }
  });
  if (!listed) return report(listed.error());

  std::optional<std::string> job;
  auto taken = shop.update([&](syncline::Update& tx) {
    job.reset();  // agree() may run its function again.
    for (auto& [key, doc] : tx.docs({.prefix = "job/", .limit = 1})) {
      job = doc.json();
      tx.erase(key);
    }
  });
  if (!taken) return report(taken.error());
  std::cout << "job " << job.value_or("none") << '\n';
}
