#include "service/api/forwarding.h"

#include <utility>

namespace syncline::service {
namespace {

Json argument_in_query(const Call& call, const calls::Parameter& wanted) {
  if (wanted.takes == calls::Takes::count) return call.count_of(wanted.name);
  if (wanted.takes != calls::Takes::flag) return call.required(wanted.name);
  if (!call.required(wanted.name).empty())
    throw invalid(fmt::format("the parameter {} takes no value", wanted.name));
  return true;
}

}  // namespace

calls::Answer forward(const Call& call, std::string_view name, Json given, calls::Target target) {
  const calls::CallSpec& spec = *or_refuse(calls::CallTable::all().find(name));
  target.replica = &call.daemon.replica;
  for (const calls::Parameter& each : spec.parameters) {
    const std::string key(each.name);
    if (each.takes == calls::Takes::keyspace) {
      target.keyspace = call.keyspace();
    } else if (each.takes == calls::Takes::node) {
      target.node = &*call.daemon.node;
    } else if (key == "timeout_ms") {
      given[key] = call.wait_of("timeout").count();
    } else if (!given.contains(key) && (each.fallback.empty() || call.has(key))) {
      given[key] = argument_in_query(call, each);
    }
  }
  return spec.run(or_refuse(spec.check(std::move(given), std::move(target))));
}

}  // namespace syncline::service
