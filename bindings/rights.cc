// The C functions for the rights of bounded counters.
#include "store/core/operations/rights.h"

#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/object.h"
#include "bindings/step.h"

using namespace syncline;
using namespace syncline::bindings;

sl_code sl_reserve_actor(sl_keyspace* keyspace, sl_bytes* actor) {
  return call([&] {
    sl_bytes& out = required(actor, "actor");
    out = copy_out(to_string(take(unwrap(keyspace).reserve_actor())));
  });
}

sl_code sl_rights(sl_keyspace* keyspace, sl_text place, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(take(operations::rights_json(unwrap(keyspace), parse_place(place))));
  });
}

sl_code sl_rights_give(sl_update* update, sl_text place, sl_text to, int64_t amount) {
  return step(update, [&](Transaction& transaction) {
    const operations::GiveRights give{take(operations::actor_named(view(to))), amount};
    Object(transaction, place, Type::bounded_counter).apply(give);
  });
}

sl_code sl_rights_take_over(sl_update* update, sl_text place, sl_text lost) {
  return step(update, [&](Transaction& transaction) {
    const operations::TakeOverRights take_over{take(operations::actor_named(view(lost)))};
    Object(transaction, place, Type::bounded_counter).apply(take_over);
  });
}
