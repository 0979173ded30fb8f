// Requests for changes that only another replica can make.
//
// A data type asks, and the other replica may answer with an ordinary change. Nobody waits for an answer, so
// a request may be dropped anywhere. This side drops requests that come too fast; their size and number are
// limited, too.
#include <utility>

#include "sync/rules/write_check.h"
#include "sync/session/session_impl.h"

namespace syncline {

bool Session::Impl::ask(std::string_view keyspace, std::string_view leaf, std::string_view request) {
  const KeyspaceSession* const each = shared.find(keyspace);
  if (each != nullptr) each->keyspace().wake();
  if (each == nullptr || leaf.size() > link.options.limits.leaf_key_bytes_max ||
      request.size() > Ask::bytes_max)
    return false;
  OpenKeyspace& asked = each->keyspace().state;
  Ask fresh{each->keyspace().terms.mine, asked.actors()[parts.own.writer(asked)], std::string(leaf),
            std::string(request)};
  link.listener.call();
  return link.requests.add(each->number(), std::move(fresh));
}

bool Session::Impl::send_ask(Time now) {
  while (const auto asked = parts.relayed.poll(link.options.front, relayed)) {
    const KeyspaceSession* const about = shared.find(asked->keyspace);
    if (about == nullptr) continue;
    about->keyspace().wake();
    link.requests.add(about->number(),
                      {about->keyspace().terms.mine, asked->asker, asked->leaf, asked->request});
  }
  if (link.requests.empty()) return false;
  // Sends our changes first. The peer decides by the data that it has, and without them the request may look
  // unnecessary.
  KeyspaceSession& each = shared.open(link.requests.front().number);
  each.meet_strangers();
  if (each.send_push(now)) return true;
  link.outbox.send(link.requests.front().ask);
  link.requests.pop();
  ++link.metrics.asks_out;
  return true;
}

Result<void> Session::Impl::on(KeyspaceSession& each, const Ask& ask, Time now) {
  ++link.metrics.asks_in;
  const OpenKeyspace& keyspace = each.keyspace().state;
  const LentActors::Lent* const lent =
      link.is_inner() ? keyspace.writers.lent().of_slot(*link.options.front) : nullptr;
  const bool is_own =
      lent != nullptr ? keyspace.actors()[lent->actor] == ask.asker : link.peer.rules().covers(ask.asker);
  const auto& write_check = each.keyspace().write_rules.write_check();
  const bool may_ask = each.keyspace().terms.peer >= Access::write && is_own &&
                       (!write_check || write_check->may_write_at(ask.leaf));
  const Asked asked{keyspace.name(), ask.asker, ask.leaf, ask.bytes, link.peer.node()};
  const bool taken = may_ask && link.requests.admit(each.number(), now.monotonic) &&
                     !link.admission.is_read_only() && link.reports.events().add(asked);
  if (!taken) ++link.metrics.asks_dropped;
  if (taken && !parts.fronts.empty()) {
    parts.relayed.add(link.options.front, asked);
    parts.audiences.call_all();
  }
  return {};
}

}  // namespace syncline
