// Handles the requests about the state of delivery, and about work that was set aside.
#include <algorithm>

#include "service/api/forwarding.h"

namespace syncline::service {
namespace {

bool is_device_daemon(const Call& call) { return !call.daemon.options.node.attach.empty(); }

bool asks_about(const Call& call, const std::string& keyspace) {
  return keyspace.starts_with(call.request.parameter("prefix").value_or("")) &&
         call.request.parameter("keyspace").value_or(keyspace) == keyspace &&
         (keyspace.empty() || call.caller.may(Access::read, keyspace));
}

// Returns a further member of a JSON object, or an empty text on a hub.
std::string summary_member(Call& call) {
  if (!is_device_daemon(call)) return {};
  SyncSummary summary = call.daemon.replica.summary();
  std::erase_if(summary.problems, [&](const SyncProblem& each) {
    return !each.keyspace.empty() && !asks_about(call, each.keyspace);
  });
  return ",\"summary\":" + summary_json(summary);
}

Refusal missing_item(Call& call) {
  return not_found(fmt::format("item with the id {} that was set aside", call.count_of("id")));
}

// Makes a call about the item that the request names. Callers without limits needn't read the list, so they
// can dismiss a damaged item.
Response change_item(Call& call, std::string_view name) {
  const std::uint64_t id = call.count_of("id");
  if (call.caller.proof.rules.is_limited()) {
    for (const SetAside& item : or_refuse(call.daemon.replica.set_aside()))
      if (item.id == id && !call.caller.may(Access::write, item.keyspace)) throw missing_item(call);
  }
  const calls::Answer done = forward(call, name);
  if (!done && done.error().code == Errc::invalid_argument) throw missing_item(call);
  if (!done && done.error().code == Errc::aborted) throw Refusal(409, "uncertain", done.error().detail);
  or_refuse(done);
  return json_response(Json::object());
}

}  // namespace

std::vector<Delivery> Call::deliveries() const {
  if (!is_device_daemon(*this)) return {};
  std::vector<Delivery> all = daemon.replica.deliveries();
  std::erase_if(all, [this](const Delivery& each) { return !asks_about(*this, each.keyspace); });
  return all;
}

bool Call::may_see(const RefusedWork& refused) const {
  const bool sees_others = caller.is_operator || !caller.proof.rules.is_limited();
  return asks_about(*this, refused.keyspace) && (sees_others || refused.device == caller.proof.name);
}

std::vector<RefusedWork> Call::refused_work() const {
  std::vector<RefusedWork> all = daemon.replica.refused_work();
  std::erase_if(all, [&](const RefusedWork& each) { return !may_see(each); });
  return all;
}

Response get_delivery(Call& call) {
  if (call.has("keyspace") && !call.caller.may(Access::read, call.required("keyspace")))
    throw Refusal(Errc::denied, fmt::format("the policy doesn't let '{}' read \"{}\"", call.caller.proof.name,
                                            call.required("keyspace")));
  if (call.has("keyspace") && is_device_daemon(call)) call.keyspace();
  return {.body = fmt::format("{{\"keyspaces\":{},\"refused\":{}{}}}\n", delivery_json(call.deliveries()),
                              refused_work_json(call.refused_work()), summary_member(call))};
}

// Only a keyspace that is open gets an answer from the hubs, so this opens it, as a write would.
Response post_load(Call& call) {
  if (!is_device_daemon(call))
    throw invalid("only a device has a first sync, and this daemon is a hub: see syncline status --ready");
  const std::string name = call.required("keyspace");
  if (is_reserved(name)) throw invalid("keyspaces that begin with syncline. or votes/ are reserved");
  if (name.empty() || name.size() > 255) throw invalid("the name of a keyspace has 1 to 255 bytes");
  const milliseconds timeout = call.wait_of("timeout");
  const bool is_new = !call.daemon.replica.find_keyspace(name);
  const Keyspace keyspace = call.daemon.replica.keyspace(name);
  if (is_new) call.daemon.journals.handle_created(name);
  or_refuse(keyspace.wait_loaded(timeout));
  return {.body = delivery_json(keyspace.delivery()) + "\n"};
}

Response get_set_aside(Call& call) {
  std::vector<SetAside> items = or_refuse(call.daemon.replica.set_aside());
  std::erase_if(items, [&](const SetAside& item) { return !asks_about(call, item.keyspace); });
  return {.body = fmt::format("{{\"items\":{}}}\n", set_aside_json(items))};
}

Response post_set_aside(Call& call) { return change_item(call, "restore"); }

Response delete_set_aside(Call& call) { return change_item(call, "dismiss"); }

}  // namespace syncline::service
