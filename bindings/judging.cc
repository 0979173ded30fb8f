// The C functions for the edits of judged keyspaces.
#include "bindings/call.h"
#include "bindings/handles.h"
#include "store/edits/edits_json.h"

using namespace syncline;
using namespace syncline::bindings;

sl_code sl_waiting_edits(sl_keyspace* keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(EditsJson(version_to_text).of_all(take(unwrap(keyspace).waiting_edits())));
  });
}

sl_code sl_rejections(sl_keyspace* keyspace, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(EditsJson(version_to_text).of_all(take(unwrap(keyspace).rejections())));
  });
}

sl_code sl_dismiss_rejection(sl_keyspace* keyspace, sl_text id) {
  return call([&] { take(unwrap(keyspace).dismiss_rejection(view(id))); });
}

sl_code sl_judged(sl_keyspace* keyspace, sl_text version, uint32_t timeout_ms, sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    const std::optional<Rejection> rejection =
        take(unwrap(keyspace).judged(version_from_text(version), std::chrono::milliseconds(timeout_ms)));
    out = copy_out(rejection ? EditsJson(version_to_text).of(*rejection) : "null");
  });
}

sl_code sl_watch_edits(sl_keyspace* keyspace, sl_watcher notify, void* context,
                       sl_subscription** subscription) {
  return call([&] {
    sl_subscription*& out = required(subscription, "subscription");
    required(notify, "notify");
    take(unwrap(keyspace).judged({}, {}));        // Reports a keyspace that isn't judged.
    take(unwrap(keyspace).read([](Reader&) {}));  // Reports a keyspace that is closed or dropped.
    Subscription watch =
        unwrap(keyspace).watch_edits([notify, context] { notify(context, sl_str(R"({"edits":true})")); });
    out = new sl_subscription{.subscription = std::move(watch)};
  });
}
