// The C functions for keys that expire.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/step.h"
#include "store/expiry.h"

using namespace syncline;
using namespace syncline::bindings;

struct sl_expiry {
  std::shared_ptr<Replica> replica;
  Expiry expiry;
};

namespace {

Expiry& unwrap_expiry(sl_expiry* expiry) { return required(expiry, "expiry").expiry; }

sl_code expiry_step(sl_update* update, sl_expiry* expiry, absl::FunctionRef<void(Expiry&, Update&)> body) {
  return step(update, [&](Transaction& transaction) {
    Update tx(transaction);
    body(unwrap_expiry(expiry), tx);
  });
}

template <class Source>
std::string unexpired_json(const Expiry& expiry, Source& source, std::string_view key) {
  return expiry.is_over(source, key) ? std::string() : source.doc(key).json().value_or("");
}

}  // namespace

sl_code sl_expiry_start(sl_replica* replica, sl_text rules, sl_expiry** expiry) {
  return call([&] {
    sl_expiry*& out = required(expiry, "expiry");
    Expiry started = take(Expiry::start(unwrap(replica), view(rules)));
    out = new sl_expiry{replica->replica, std::move(started)};
  });
}

void sl_expiry_stop(sl_expiry* expiry) { delete expiry; }

sl_code sl_expiry_get(sl_keyspace* keyspace, sl_text key, sl_expiry* expiry, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    const Expiry& rules = unwrap_expiry(expiry);
    const std::string_view name = name_view(key);
    std::string found;
    take(unwrap(keyspace).read([&](Reader& reader) { found = unexpired_json(rules, reader, name); }));
    out = copy_out(found);
  });
}

sl_code sl_expiry_peek(sl_update* update, sl_text key, sl_expiry* expiry, sl_bytes* json) {
  return expiry_step(update, expiry, [&](Expiry& rules, Update& tx) {
    sl_bytes& out = required(json, "json");
    const std::string found = unexpired_json(rules, tx, name_view(key));
    if (!tx.failed()) out = copy_out(found);
  });
}

sl_code sl_expiry_is_over(sl_update* update, sl_text key, sl_expiry* expiry, int* is_over) {
  return expiry_step(update, expiry, [&](Expiry& rules, Update& tx) {
    required(is_over, "is_over") = rules.is_over(tx, name_view(key)) ? 1 : 0;
  });
}

sl_code sl_expiry_put(sl_update* update, sl_text key, sl_expiry* expiry, sl_text json, int64_t ttl_ms) {
  return expiry_step(update, expiry, [&](Expiry& rules, Update& tx) {
    const auto edit = [&] { tx.doc(name_view(key)).identified_by(update->id_member).put(view(json)); };
    rules.replace(tx, name_view(key), edit, std::chrono::milliseconds(ttl_ms));
  });
}

sl_code sl_expiry_renew(sl_update* update, sl_text key, sl_expiry* expiry, int64_t ttl_ms, int* renewed) {
  return expiry_step(update, expiry, [&](Expiry& rules, Update& tx) {
    required(renewed, "renewed") = rules.renew(tx, name_view(key), std::chrono::milliseconds(ttl_ms)) ? 1 : 0;
  });
}

sl_code sl_expiry_sweep(sl_expiry* expiry, uint64_t* erased) {
  return call([&] {
    const std::uint64_t count = take(unwrap_expiry(expiry).sweep());
    if (erased != nullptr) *erased = count;
  });
}

sl_code sl_expiry_reports(sl_expiry* expiry, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    Json reports = Json::array();
    for (const ExpiryReport& each : unwrap_expiry(expiry).reports())
      reports.push_back({{"keyspace", each.keyspace},
                         {"erased", each.erased},
                         {"expired", each.expired},
                         {"horizon_age", each.horizon_age.count()},
                         {"waiting_for", each.waiting_for},
                         {"needs_members", each.needs_members},
                         {"error", each.error ? Json(to_string(*each.error)) : Json()}});
    out = copy_out(dump(reports));
  });
}
