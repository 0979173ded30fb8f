// The programs in README.md: a set on its own, and two services that gossip.
#include <syncline/crdt.h>
#include <syncline/net.h>

#include <chrono>
#include <iostream>
#include <string>

namespace {

int merge_two_sets() {
  const syncline::ActorId a{{1}}, b{{2}};  // Each writer has an id.
  syncline::OrSet<std::string> ada, bob;
  bob.merge(ada.insert(a, "milk"));

  const auto removal = ada.erase(a, "milk");
  const auto addition = bob.insert(b, "milk");  // At the same time.
  ada.merge(addition);
  bob.merge(removal);
  std::cout << (ada == bob) << ' ' << ada.contains("milk") << '\n';  // 1 1: the addition wins.
  return ada == bob && ada.contains("milk") ? 0 : 1;
}

int gossip() {
  using namespace std::chrono_literals;
  auto east = syncline::start_instance({.cluster = "shop", .listen = "127.0.0.1:0"});
  if (!east || !east->node.bootstrap().has_value()) return 1;  // The cluster is new.
  auto stocked = east->replica.keyspace("shop").update([](auto& tx) { tx.counter("stock/tea").add(10); });

  auto west = syncline::start_instance(
      {.cluster = "shop", .peers = {east->node.address()}, .listen = "127.0.0.1:0"});
  if (!stocked || !west || !west->node.wait_until_ready(10s)) return 1;
  auto ordered = west->replica.keyspace("shop").update([](auto& tx) {
    tx.doc("order/7").put(R"({"item":"tea"})");
    tx.counter("stock/tea").add(-1);
  });
  if (!ordered || !west->node.stop_within(10s)) return 1;  // Hands the data over.
  std::cout << *east->replica.keyspace("shop").to_json();  // {"order/7":{"item":"tea"},"stock/tea":9}
  std::cout << '\n';
  return east->replica.keyspace("shop").counter("stock/tea").total() == 9 ? 0 : 1;
}

}  // namespace

int main() { return merge_two_sets() + gossip(); }
