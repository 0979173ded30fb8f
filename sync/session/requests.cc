// Requests for changes that only another replica can make.
//
// A data type asks, and the other replica may answer with an ordinary change. Nobody waits for an answer, so
// a request may be dropped anywhere. This side drops requests that come too fast; their size and number are
// limited, too.
#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {

bool Session::Impl::ask(std::string_view keyspace, std::string_view leaf, std::string_view request) {
  const Shared* const each = find_shared(engine.find_keyspace(keyspace));
  if (each != nullptr) each->wake();
  if (each == nullptr || leaf.size() > options.limits.leaf_key_bytes_max || request.size() > Ask::bytes_max)
    return false;
  KeyspaceState& state = each->state;
  Ask fresh{each->terms.mine, state.actors[core.writer(state)], std::string(leaf), std::string(request)};
  return requests.add(each->terms.number, std::move(fresh));
}

bool Session::Impl::send_ask(Time now) {
  if (requests.empty()) return false;
  // Sends our changes first. The peer decides by the data that it has, and without them the request may look
  // unnecessary.
  Shared& each = open(requests.front().number);
  meet_strangers(each);
  if (send_push(each, now)) return true;
  outbox.send(requests.front().ask);
  requests.pop();
  ++metrics.asks_out;
  return true;
}

Result<void> Session::Impl::on(Shared& each, const Ask& ask, Time now) {
  ++metrics.asks_in;
  const bool may_ask = each.terms.peer >= Access::write && peer.rules().covers(ask.asker);
  const bool taken = may_ask && requests.admit(now.monotonic) && !core.read_only &&
                     core.events.add(Asked{each.state.name, ask.asker, ask.leaf, ask.bytes});
  if (!taken) ++metrics.asks_dropped;
  return {};
}

}  // namespace syncline
