// The lines of the manual about beginning a cluster, tags, reused ids, the summary and disk formats.
#include <syncline/net.h>
#include <syncline/store.h>

#include <atomic>
#include <future>
#include <iostream>

using namespace std::chrono_literals;

void must(const syncline::Result<void>& done) {
  if (done) return;
  std::cerr << syncline::to_string(done.error()) << '\n';
  std::exit(1);
}

syncline::Node begin_a_cluster(syncline::Replica& lasting) {
  syncline::NodeOptions options{.cluster = "edge", .listen = "127.0.0.1:0"};
  options.bootstrap_after = syncline::NodeOptions::never;
  options.resolve_timeout = 20s;
  options.reuse_ids = true;
  options.tags = {{"zone", "a"}};
  syncline::Node hub = syncline::Node::start(lasting, options).value();
  std::cout << lasting.check_ready().has_value() << '\n';       // Prints: 0
  std::cout << lasting.backup("early.db").has_value() << '\n';  // Prints: 0
  must(lasting.backup_with("forced.db", {.force = true}));
  std::cout << hub.bootstrap().value() << '\n';  // Prints: 1
  return hub;
}

void run_an_instance(syncline::Node& hub) {
  syncline::Replica replica = syncline::Replica::open().value();
  syncline::Keyspace shop = replica.keyspace("shop");
  syncline::NodeOptions options{.cluster = "edge", .listen = "127.0.0.1:0", .join = {hub.address()}};
  options.ephemeral = true;
  options.reuse_ids = true;
  options.bootstrap_after = 30s;
  syncline::Node node = syncline::Node::start(replica, options).value();
  must(node.wait_until_synced_with(60s, {.strict = true}));

  syncline::GatheredCounter visits(shop, "visits", 50ms);
  for (int i = 0; i < 100; ++i) must(visits.add(1));
  must(visits.flush());
  shop.confirm(shop.version(), syncline::Quorum::hubs(1), 60s).value();
  must(node.leave_with(60s, {.force = false}));
}

void run_a_device(syncline::Node& hub) {
  syncline::Replica db = syncline::Replica::open({.path = "device.db"}).value();
  syncline::Keyspace shop = db.keyspace("shop");
  shop.update([](auto& tx) { tx.doc("order/7").put(R"({"status":"open"})"); }).value();
  const std::vector<syncline::LastCopy> copies = db.last_copies(1s).value();
  std::cout << copies.at(0).keyspace << ' ' << db.summary().safe << '\n';  // Prints: shop 0

  std::promise<syncline::NodeTags> tags;
  std::atomic<bool> has_come = false;
  const auto watch = hub.watch([&](const syncline::NodeEvent& event) {
                          if (event.node.tags.contains("app") && !has_come.exchange(true))
                            tags.set_value(event.node.tags);
                        })
                         .value();
  syncline::NodeOptions options{.cluster = "edge"};
  options.attach = {hub.address()};
  options.rebalance_interval = 0s;
  syncline::Node node = syncline::Node::start(db, options).value();
  must(node.set_tags({{"app", "till 2"}}));
  std::cout << tags.get_future().get().at("app") << '\n';  // Prints: till 2

  must(db.wait_until_synced_with(60s, {.strict = true}));
  must(db.catch_up_all(60s));
  const syncline::SyncSummary summary = db.summary();
  std::cout << summary.safe << ' ' << summary.current << ' ' << summary.current_at.has_value() << ' '
            << summary.problems.size() << '\n';             // Prints: 1 1 1 0
  std::cout << db.last_copies(60s).value().size() << '\n';  // Prints: 0
  std::cout << shop.to_json().value() << '\n';  // Prints: {"order/7":{"status":"open"},"visits":200}
}

void resume_and_convert() {
  syncline::Replica db = syncline::Replica::open({.path = "orders.db"}).value();
  syncline::Keyspace shop = db.keyspace("shop");
  const syncline::Version known = shop.update([](auto& tx) { tx.doc("order/1").put("{}"); }).value();
  shop.update([](auto& tx) { tx.doc("order/2").put("{}"); }).value();
  std::cout << shop.logged_changes_since(known).value().at(0) << '\n';  // Prints: order/2

  const syncline::Version foreign =
      db.keyspace("other").update([](auto& tx) { tx.counter("n").add(1); }).value();
  std::promise<bool> is_snapshot;
  {
    const auto watch = shop.watch_or_snapshot("order/", foreign,
                                              [&](const syncline::EventBatch& batch) {
                                                is_snapshot.set_value(batch.is_snapshot);
                                              })
                           .value();
    std::cout << is_snapshot.get_future().get() << '\n';  // Prints: 1
  }

  must(db.convert(7));
  std::cout << db.disk_format() << '\n';  // Prints: 7
}

int main() {
  syncline::Replica lasting = syncline::Replica::open({.path = "hub.db"}).value();
  syncline::Keyspace shop = lasting.keyspace("shop");
  syncline::Node hub = begin_a_cluster(lasting);
  run_an_instance(hub);
  run_an_instance(hub);
  run_a_device(hub);
  resume_and_convert();
}
