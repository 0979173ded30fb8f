// The C functions for the state of delivery, and for a device's ways out.
#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/options.h"
#include "store/delivery.h"

using namespace syncline;
using namespace syncline::bindings;

sl_code sl_delivery(sl_keyspace* keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    take(unwrap(keyspace).read([](Reader&) {}));  // Reports a keyspace that is closed or dropped.
    out = copy_out(delivery_json(unwrap(keyspace).delivery()));
  });
}

sl_code sl_may_write(sl_keyspace* keyspace, sl_text key, int* may) {
  return call([&] {
    int& out = required(may, "may");
    out = take(unwrap(keyspace).may_write(view(key))) ? 1 : 0;
  });
}

sl_code sl_may_remove(sl_keyspace* keyspace, sl_text key, int* may) {
  return call([&] {
    int& out = required(may, "may");
    out = take(unwrap(keyspace).may_remove(view(key))) ? 1 : 0;
  });
}

sl_code sl_deliveries(sl_replica* replica, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(delivery_json(unwrap(replica).deliveries()));
  });
}

sl_code sl_watch_deliveries(sl_replica* replica, sl_watcher notify, void* context,
                            sl_subscription** subscription) {
  return call([&] {
    sl_subscription*& out = required(subscription, "subscription");
    required(notify, "notify");
    Subscription watch = unwrap(replica).watch_deliveries([notify, context](const Delivery& delivery) {
      const std::string json = delivery_json(delivery);
      notify(context, {json.data(), json.size()});
    });
    out = new sl_subscription{.subscription = std::move(watch)};
  });
}

sl_code sl_wait_loaded(sl_keyspace* keyspace, uint32_t timeout_ms) {
  return call_and_wait([&] { take(unwrap(keyspace).wait_loaded(std::chrono::milliseconds(timeout_ms))); });
}

sl_code sl_only_here(sl_replica* replica, sl_text keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(take(unwrap(replica).only_here(view(keyspace))));
  });
}

sl_code sl_start_over(sl_replica* replica, sl_text keyspace, sl_bytes* json) {
  return call([&] {
    const std::string given_up = take(unwrap(replica).start_over(view(keyspace)));
    if (json != nullptr) *json = copy_out(given_up);
  });
}

sl_code sl_rejoin(sl_replica* replica, sl_text keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(take(unwrap(replica).rejoin(view(keyspace))));
  });
}

sl_code sl_set_aside(sl_replica* replica, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(set_aside_json(take(unwrap(replica).set_aside())));
  });
}

sl_code sl_restore(sl_replica* replica, uint64_t id, sl_text options) {
  return call([&] {
    RestoreOptions chosen;
    Options given(options);
    given.read("skip_forbidden", chosen.skip_forbidden);
    given.read("even_if_uncertain", chosen.even_if_uncertain);
    given.finish();
    take(unwrap(replica).restore(id, chosen));
  });
}

sl_code sl_dismiss(sl_replica* replica, uint64_t id) {
  return call([&] { take(unwrap(replica).dismiss(id)); });
}

sl_code sl_watch_set_aside(sl_replica* replica, sl_watcher notify, void* context,
                           sl_subscription** subscription) {
  return call([&] {
    sl_subscription*& out = required(subscription, "subscription");
    required(notify, "notify");
    Subscription watch = unwrap(replica).watch_set_aside(
        [notify, context] { notify(context, sl_str(R"({"set_aside":true})")); });
    out = new sl_subscription{.subscription = std::move(watch)};
  });
}

sl_code sl_refused_work(sl_replica* replica, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(refused_work_json(unwrap(replica).refused_work()));
  });
}
