// Routes each message from the peer.
#include <algorithm>
#include <string>
#include <type_traits>
#include <variant>

#include "sync/names/names.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

// Returns whether such messages flow all the time. After any other, the peer waits for something.
bool is_routine(const Message& message) {
  return std::holds_alternative<Push>(message) || std::holds_alternative<Status>(message) ||
         std::holds_alternative<Tick>(message) || std::holds_alternative<Beacon>(message) ||
         std::holds_alternative<Cut>(message);
}

tl::unexpected<Error> denial_of_device() {
  return failure(Errc::denied, "the hub's policy gives this device no access to any keyspace");
}

}  // namespace

// Hands a message to the keyspace that it is about.
template <class AboutKeyspace>
Result<void> Session::Impl::route(const AboutKeyspace& message, Time now) {
  KeyspaceSession* const each = shared.find_listed(message.keyspace);
  if (each == nullptr) {
    // The peer may have sent it before it heard of a drop.
    if (announcer.awaits_answer() && message.keyspace < shared.lists().heard()) return {};
    return failure(Errc::malformed, "a keyspace that isn't shared");
  }
  // Each message about votes has a caller that waits.
  if (link.relaying.pace().has_relays() && has_votes(each->keyspace().state.name())) pace.hurry();
  each->meet_strangers();
  Result<void> handled;
  if constexpr (requires { message.definitions; }) handled = each->define(message.definitions);
  if (handled) handled = on(*each, message, now);
  if (!is_void()) std::is_same_v<AboutKeyspace, Push> ? shared.look_soon(*each) : shared.look_at(*each);
  return handled;
}

Result<void> Session::Impl::receive(const Message& message, Time now) {
  if (!is_open() && !std::holds_alternative<Hello>(message))
    return failure(Errc::malformed, "a message before the greeting");
  pace.handle_other(needs_answer(message));
  const bool is_list_of_fleet =
      link.relaying.pace().has_relays() && std::holds_alternative<NodeList>(message);
  if (!is_routine(message) && !is_list_of_fleet) pace.hurry();
  return std::visit(
      [&](const auto& each) -> Result<void> {
        if constexpr (requires { each.keyspace; }) {
          return route(each, now);
        } else {
          return on(each, now);
        }
      },
      message);
}

Result<void> Session::Impl::receive_suspension(std::string_view body, Time now) {
  if (link.relaying.pace().has_relays()) pace.hurry();  // The peer's state transfer waits for the answer.
  return SuspensionMessage::parse(body).and_then(
      [&](const SuspensionMessage& message) { return route(message, now); });
}

Result<void> Session::Impl::on(KeyspaceSession& each, const Status& status, Time now) {
  if (!status.has_digests) return each.handle(status, now);
  shared.note_answer();
  // A busy peer's digests arrive before its changes, so the last ones can be judged only now.
  const bool was_disputed = each.is_disputed();
  auto handled = each.handle(status, now);
  if (!is_void() && (was_disputed || each.is_disputed())) disputed.insert(each.keyspace().state.name());
  return handled;
}

// A peer that rejects a large pass doesn't say so. It only asks for the same changes again.
Result<void> Session::Impl::on(KeyspaceSession& each, const Want& want, Time now) {
  const LocalVersion sent = each.last_sent_by_pass();
  auto handled = each.handle(want, now);
  if (!is_void() && !each.peer().version().known.includes(sent))
    disputed.insert(each.keyspace().state.name());
  return handled;
}

Result<void> Session::Impl::on(KeyspaceSession& each, const Chunk& chunk, Time now) {
  auto handled = each.handle(chunk, now);
  if (!handled && handled.error().code == Errc::malformed && !is_void())
    disputed.insert(each.keyspace().state.name());
  return handled;
}

Result<void> Session::Impl::on(KeyspaceSession& each, const AskCount& ask, Time) {
  return link.counts.handle(each.keyspace().state.name(), ask);
}

Result<void> Session::Impl::on(KeyspaceSession& each, const Beacon& beacon, Time now) {
  beacons.handle(each.keyspace(), beacon, now);
  return {};
}

Result<void> Session::Impl::on(const Counted& count, Time) {
  link.counts.handle(count);
  return {};
}

Result<void> Session::Impl::on(const Hello& hello, Time now) {
  if (is_open()) return failure(Errc::malformed, "greeted twice");
  if (hello.cluster != link.options.cluster)
    return failure(Errc::wrong_cluster,
                   "this is cluster '" + link.options.cluster + "', not '" + hello.cluster + "'");
  if (hello.protocol != Hello{}.protocol)
    return failure(Errc::unsupported, "protocol " + std::to_string(hello.protocol) + "; this replica uses " +
                                          std::to_string(Hello{}.protocol));
  if (auto supported = check_release(hello); !supported) return supported;
  refusals.handle(hello, now);
  if (link.peer.rules().is_nothing()) return denial_of_device();
  state = State::open;
  link.peer.handle_hello(hello);
  // Copies of a store share the first half of this id (R-ID-4).
  const auto half = static_cast<std::ptrdiff_t>(link.peer.node().size() / 2);
  if (link.peer.node() != link.options.node &&
      std::equal(link.peer.node().begin(), link.peer.node().begin() + half, link.options.node.begin()))
    link.reports.events().add(
        Notice{Notice::Kind::store_copied,
               {},
               hello.address.empty() ? "at an unknown address" : "at " + hello.address});
  decoder.accept_all();
  if (link.options.compress) link.outbox.compress_chunks();
  link.outbox.emit(PeerGreeted{hello.node, hello.address, hello.attached, hello.ephemeral});
  pace.begin(hello, now);
  announcer.scope().begin(hello);
  begin_features(now);
  write_rules.begin(hello);
  announcer.announce_news();
  return {};
}

Result<void> Session::Impl::on(const Keyspaces& keyspaces, Time now) {
  if (!link.peer.has_told_judged()) {
    link.peer.handle_judged({});
    if (link.demands_records()) announcer.announce_news();
  }
  if (announcer.lists_heard() == 0) refusals.begin();
  if (announcer.lists_heard() == 0) write_rules.handle_first_list(keyspaces);
  refusals.handle(keyspaces.refusals);
  if (auto handled = announcer.handle(keyspaces, now); !handled || !link.peer.rules().is_shut_out())
    return handled;
  // Such a device stays only until it has given up the keyspaces from which its user was removed.
  const auto is_removed = [this](const auto& offer) { return grants.removal_from(offer.first).has_value(); };
  if (std::ranges::none_of(shared.lists().offers(), is_removed)) return denial_of_device();
  announcer.announce_news();
  return {};
}

Result<void> Session::Impl::on(const Tick& tick, Time now) {
  pace.handle(tick, now);
  return {};
}

Result<void> Session::Impl::on(const Feed& feed, Time) {
  link.peer.handle_feed(feed);
  link.outbox.emit(feed);
  shared.handle_feed();
  return {};
}

Result<void> Session::Impl::on(const Addresses& addresses, Time) {
  if (addresses.prefixes && !addresses.addresses.empty()) refusals.handle_group(*addresses.prefixes);
  if (link.peer.rules().may_introduce())
    link.outbox.emit(PeersLearned{addresses.addresses, addresses.prefixes});
  return {};
}

Result<void> Session::Impl::on(const NodeList& list, Time) {
  link.outbox.emit(list);
  return {};
}

Result<void> Session::Impl::on(const Bye& bye, Time) {
  link.outbox.emit(bye.leaves ? SessionEvent(PeerLeft{}) : SessionEvent(PeerClosed{bye.code}));
  // A peer that rejects a small pass ends the link, and doesn't name the keyspace.
  if (bye.code == static_cast<std::uint16_t>(Errc::malformed) && link.progress.has_sent_pass)
    shared.for_each_unequal([this](const std::string& name, const PeerLag&) { disputed.insert(name); });
  state = State::closed;
  refusals.end();
  const bool is_denied = bye.code == static_cast<std::uint16_t>(Errc::denied) && announcer.lists_heard() == 0;
  if (is_denied && link.options.attached) parts.delivery.note_denied(link.peer.joining() == 0);
  return failure(Errc::closed, "the peer closed the connection: " + bye.reason);
}

}  // namespace syncline
