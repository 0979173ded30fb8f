// Begins and ends a session, and decides who sends next.
#include <utility>

#include "sync/session/health_exchange.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

// Otherwise, a device would fetch by a pass what its active hub is about to push.
SessionOptions with_grace_for_rounds(SessionOptions chosen) {
  if (chosen.attached && chosen.push_interval.count() > 0) chosen.pass_grace += chosen.push_interval;
  return chosen;
}

}  // namespace

Session::Impl::Impl(Engine& of, SessionOptions options, Time now)
    : engine(of), link(parts, with_grace_for_rounds(std::move(options)), now), decoder(link.options.limits) {
  Hello hello;
  hello.cluster = link.options.cluster;
  hello.node = link.options.node;
  hello.address = link.options.address;
  // Without this replica's prefixes, the peer can't tell which keyspaces it may hand over.
  const KeyspacePrefixes& held = link.admission.holding().prefixes();
  hello.guards_drops = !held.is_narrow() || (held.fit_message() && link.options.keyspaces.empty());
  hello.reads = Hello::reads_zstd | Hello::reads_prints | Hello::reads_feed | Hello::reads_presence |
                Hello::reads_counts | Hello::reads_proposals | Hello::reads_runs | Hello::reads_offers |
                Hello::reads_headers_apart | Hello::reads_seeds | Hello::reads_drops | Hello::reads_beacons |
                Hello::reads_features | Hello::reads_pace;
  hello.attached = link.options.attached;
  hello.has_waiting = hello.attached && parts.names.writes_as && parts.delivery.has_waiting();
  hello.idle_seconds = pace.wished_seconds();
  hello.chooses_keyspaces = announcer.scope().chooses();
  hello.ephemeral = parts.names.is_ephemeral;
  link.outbox.send(hello);
}

Session::Impl::~Impl() {
  parts.sessions.remove(in_engine);
  beacons.end();
  grants.end();
  refusals.end();
  // A new generation has reset what the keyspaces know of links, and let_go() no longer follows them.
  if (parts.sessions.generation() == link.generation) shared.end();
}

void Session::Impl::let_go(OpenKeyspace& keyspace) {
  if (parts.sessions.generation() != link.generation || announcer.withdraw(keyspace)) return;
  static_cast<void>(close(Errc::closed, "a keyspace was dropped: connect again"));
}

Result<void> Session::Impl::close(Errc code, std::string reason) {
  if (!is_closed()) {
    Bye bye;
    bye.code = static_cast<std::uint16_t>(code);
    bye.reason = reason.substr(0, link.options.limits.text_bytes_max);
    link.outbox.send(bye);
    state = State::closed;
    refusals.end();
  }
  return failure(code, std::move(reason));
}

bool Session::Impl::send_count() {
  const std::optional<Message> message = link.counts.poll_message();
  if (message) link.outbox.send(*message);
  return message.has_value();
}

// This runs three times for each change, so each part first tests cheaply whether it has anything to do.
bool Session::Impl::send_next(Time now) {
  if (grants.send()) return true;
  if (announcer.has_news()) {
    announcer.announce_news();
    if (link.outbox.frames() > 0) return true;
  }
  shared.call_changed();
  refusals.look(now);
  if (write_rules.send() || refusals.send()) return true;
  if ((relayed != parts.relayed.end() || !link.requests.empty()) && send_ask(now)) return true;
  if (link.counts.may_have_message() && send_count()) return true;
  if (ids && ids->send(now)) return true;
  pace.follow_joining(parts.delivery.joining(), now);
  if (link.outbox.frames() > 0 || (health && health->send(now))) return true;
  if (pace.is_overdue() && pace.send(now)) return true;
  beacons.look(now);
  if ((beacons.take_turn() && beacons.send(now)) || pace.send_round(now)) return true;
  refusals.look(now);  // A keyspace may just have found or lost an obstacle.
  return refusals.send() || beacons.send(now) || pace.send(now);
}

void Session::Impl::follow_pace(Time now) {
  if (pace.pace() == Pace::steady || is_void()) return;
  pace.follow(now, beacons.has_any() || announcer.awaits_answer() || announcer.awaits_creation());
}

}  // namespace syncline
