// Handles the requests about the rights of bounded counters. Giving is an operation of an update.
#include "store/core/operations/rights.h"

#include <cstdint>
#include <utility>

#include "service/api/call.h"
#include "service/api/writes.h"
#include "service/data/sequence_actions.h"
#include "sync/rules/write_check.h"

namespace syncline::service {
namespace {

operations::Path counter_asked(const Call& call) {
  auto steps = path_in(parse_json(call.request.parameter("path").value_or("[]")));
  return operations::Path(call.required("key"), std::move(steps));
}

std::int64_t amount_asked(const Call& call) {
  const auto amount = value_from(Json::parse(call.required("amount"), nullptr, false));
  if (!amount || amount->integer() == nullptr) throw invalid("amount takes an integer of 64 bits");
  return *amount->integer();
}

}  // namespace

Response post_actor(Call& call) {
  admit(call);
  const ActorId actor = or_refuse(call.keyspace().reserve_actor());
  return json_response({{"actor", to_string(actor)}});
}

Response get_rights(Call& call) {
  return {.body = or_refuse(operations::rights_json(call.keyspace(), counter_asked(call))) + "\n"};
}

Response post_rights(Call& call) {
  admit(call);
  if (const auto judge = call.judge(); judge && !judge->may_write(call.required("key")))
    throw Refusal(Errc::denied, judge->refusal_of(call.required("key"), false));
  const std::int64_t amount = amount_asked(call);
  const milliseconds timeout = call.wait_of("timeout");
  const auto counter = or_refuse(operations::request_rights(call.keyspace(), counter_asked(call), amount));
  const Result<void> waited = counter.wait_for_rights(amount, timeout);
  if (!call.daemon.gate.watch(call.caller)())
    throw Refusal(Errc::denied, "the token or its access has changed during the wait: try again");
  if (!waited && waited.error().code == Errc::timeout)
    throw Refusal(Errc::timeout, operations::too_few_rights(counter, amount).detail);
  or_refuse(waited);
  return get_rights(call);
}

Response post_take_over(Call& call) {
  const std::string name = call.required("keyspace");
  if (is_reserved(name) || !call.caller.may(Access::write, name))
    throw Refusal(Errc::denied, fmt::format("taking over needs the right to write \"{}\"", name));
  admit(call);
  call.keyspace();  // Taking over creates no keyspace.
  const operations::TakeOverRights take_over{or_refuse(operations::actor_named(call.required("lost")))};
  Operations change;
  change.edit({counter_asked(call), {Type::bounded_counter}, take_over});
  or_refuse(CheckedWrite(call, std::move(change)).run());
  return get_rights(call);
}

}  // namespace syncline::service
