// Begins and ends a session, and decides who sends next.
#include <utility>

#include "fmt/core.h"
#include "sync/session/health_exchange.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

constexpr Hello::Release own_release{SYNCLINE_RELEASE};  // The build takes the numbers from version.txt.
constexpr Hello::Release oldest_release{0, 8, 0};        // Of a peer.

// Otherwise, a device would fetch by a pass what its active hub is about to push.
SessionSetup with_grace_for_rounds(SessionSetup chosen) {
  if (chosen.attached && chosen.push_interval.count() > 0) chosen.pass_grace += chosen.push_interval;
  return chosen;
}

}  // namespace

Session::Impl::Impl(Engine& of, SessionSetup options, Time now)
    : engine(of), link(parts, with_grace_for_rounds(std::move(options)), now), decoder(link.options.limits) {
  Hello hello;
  hello.cluster = link.options.cluster;
  hello.node = link.options.node;
  hello.address = link.options.address;
  // Without this replica's prefixes, the peer can't tell which keyspaces it may hand over.
  const KeyspacePrefixes& held = link.admission.holding().prefixes();
  hello.guards_drops = !held.is_narrow() || (held.fit_message() && link.options.keyspaces.empty());
  hello.attached = link.options.attached;
  hello.has_waiting = hello.attached && parts.names.writes_as && parts.delivery.has_waiting();
  hello.idle_seconds = pace.wished_seconds();
  hello.chooses_keyspaces = announcer.scope().chooses();
  hello.ephemeral = parts.names.is_ephemeral;
  hello.release = own_release;
  link.outbox.send(hello);
}

Result<void> Session::Impl::check_release(const Hello& hello) {
  // Releases before 0.8 count as 0.8, so only missing bits show that they can't sync.
  if (hello.release >= oldest_release && (hello.reads & Hello::reads_required) == Hello::reads_required)
    return {};
  // Both sides show this text, and old programs add no advice to it.
  return failure(Errc::unsupported,
                 fmt::format("Syncline {}.{}.{} syncs only with {}.{} or later: upgrade the older program. "
                             "Its data and its unsent changes are kept",
                             own_release.major, own_release.minor, own_release.patch, oldest_release.major,
                             oldest_release.minor));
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
  if (parts.sessions.generation() == link.generation) announcer.withdraw(keyspace);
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
