// The program in README.md: a phone and a till change the same data offline, then connect.
#include <syncline/net.h>

#include <chrono>
#include <cstdio>

int main() {
  auto phone = syncline::Replica::open();  // In memory, or in a file: open({.path = "phone.db"})
  auto till = syncline::Replica::open();
  if (!phone || !till) return 1;
  auto on_phone = phone->keyspace("shop");
  auto at_till = till->keyspace("shop");

  // Both write with no network.
  on_phone.update([](auto& tx) {
    tx.counter("stock/apples").add(-2);
    tx.set("cart/42").insert("apples");
  });
  at_till.update([](auto& tx) {
    tx.counter("stock/apples").add(10);
    tx.set("cart/42").insert("bread");
  });

  // Now they connect, and both hold the same.
  auto a = syncline::Node::start(*till, {.cluster = "corner-shop", .listen = "127.0.0.1:0"});
  if (!a) return 1;
  auto b = syncline::Node::start(*phone, {.cluster = "corner-shop", .join = {a->address()}});
  if (!b || !b->wait_until_synced(std::chrono::seconds(5))) return 1;
  std::puts(on_phone.to_json().value_or("?").c_str());  // {"cart/42":["apples","bread"],"stock/apples":8}
  return *on_phone.to_json() == *at_till.to_json() ? 0 : 1;
}
