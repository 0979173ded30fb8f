// The lines of the manual about forms, health, instances and restores.
#include <syncline/crdt.h>
#include <syncline/net.h>

#include <iostream>
#include <random>

using namespace std::chrono_literals;

void must(const syncline::Result<void>& done) {
  if (done) return;
  std::cerr << syncline::to_string(done.error()) << '\n';
  std::exit(1);
}

void use_types_alone() {
  const syncline::ActorId writer = syncline::ActorId::random(std::random_device());
  syncline::OrSet<std::string> ada, bob;
  bob.merge(ada.insert(writer, "milk"));
  std::cout << (ada == bob) << '\n';  // Prints: 1
}

void save_forms(syncline::Keyspace shop) {
  shop.update([](auto& tx) { tx.doc("order/7").save(R"({"status":"open"})", std::nullopt); }).value();
  const std::optional<std::string> base = shop.doc("order/7").json().value();
  shop.update([](auto& tx) { tx.doc("order/7").merge(R"({"status":"paid"})"); }).value();
  const std::string edited = R"({"status":"open","note":"ring twice"})";
  bool is_saved = false;
  shop.update([&](auto& tx) { is_saved = tx.doc("order/7").save(edited, base); }).value();
  std::cout << is_saved << ' ' << *shop.doc("order/7").json().value() << '\n';
  // Prints: 1 {"note":"ring twice","status":"paid"}

  shop.update([](auto& tx) { tx.erase("order/7"); }).value();
  shop.update([&](auto& tx) { is_saved = tx.doc("order/7").save(edited, base); }).value();
  std::cout << is_saved << '\n';  // Prints: 0

  shop.update([](syncline::Update& tx) {
        tx.text("note").assign("Buy oat milk");
        tx.text("note").assign("Buy milk!", "Buy milk");
      })
      .value();
}

void run_instances(syncline::Replica& lasting) {
  std::cout << syncline::is_healthy(lasting.findings()) << '\n';  // Prints: 1
  syncline::Node hub = syncline::Node::start(lasting, {.cluster = "edge", .listen = "127.0.0.1:0"}).value();
  hub.pause();
  syncline::Replica replica = syncline::Replica::open().value();
  syncline::Keyspace shop = replica.keyspace("shop");
  syncline::NodeOptions options{.cluster = "edge", .listen = "127.0.0.1:0", .join = {hub.address()}};
  options.ephemeral = true;
  options.forget_after = 1h;
  syncline::Node node = syncline::Node::start(replica, options).value();

  std::cout << replica.check_ready().has_value() << '\n';  // Prints: 0
  for (const syncline::Finding& finding : replica.findings())
    if (finding.code == syncline::Finding::Code::joining && !finding.what.empty() && !finding.remedy.empty())
      std::cout << to_string(finding.code) << ' ' << to_string(finding.level) << '\n';
  // Prints: joining warning
  hub.resume();
  node.reconnect();
  must(replica.wait_until_synced(60s));
  must(replica.check_ready());
  shop.update([](auto& tx) { tx.counter("visits").add(1); }).value();
  must(node.leave_within(60s));

  syncline::Replica device = syncline::Replica::open().value();
  device.keyspace("shop").update([](auto& tx) { tx.counter("visits").add(1); }).value();
  options = {.cluster = "edge"};
  options.attach = {hub.address()};
  options.ephemeral = true;
  options.push_interval = 250ms;
  syncline::Node attached = syncline::Node::start(device, options).value();
  must(device.keyspace("shop").uploaded(60s));
  must(attached.stop_within(60s));
  std::cout << device.count_set_aside().value() << '\n';  // Prints: 0
  std::cout << lasting.keyspace("shop").to_json().value() << '\n';
  // Prints: {"note":"Buy oat milk!","visits":2}
}

void declare_a_restore() {
  syncline::Replica::open({.path = "restored.db"}).value();
  must(syncline::Replica::declare_restored("restored.db"));
  syncline::Replica replica = syncline::Replica::open({.path = "restored.db"}).value();
  for (const syncline::Finding& finding : replica.findings())
    if (finding.code == syncline::Finding::Code::restored) std::cout << to_string(finding.code) << '\n';
  // Prints: restored
}

int main() {
  use_types_alone();
  syncline::Replica lasting = syncline::Replica::open({.path = "hub.db"}).value();
  save_forms(lasting.keyspace("shop"));
  run_instances(lasting);
  declare_a_restore();
}
