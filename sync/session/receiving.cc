// Handles each message from the peer. Checks that it fits what both sides agreed on before the engine gets
// it.
#include <algorithm>
#include <cstring>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {

Result<void> Session::Impl::receive(const Message& message, Time now) {
  if (!is_open() && !std::holds_alternative<Hello>(message))
    return failure(Errc::malformed, "a message before the greeting");
  collect_expired();
  return std::visit(
      [&](const auto& each) -> Result<void> {
        if constexpr (requires { each.keyspace; }) {
          const auto found = shared_of_peer(each.keyspace);
          if (!found) return tl::unexpected(found.error());
          if constexpr (requires { each.definitions; })
            if (const auto defined = define(**found, each.definitions); !defined) return defined;
          auto handled = on(**found, each, now);
          // Fingerprints of a pass that wasn't merged must not count for the next push.
          if constexpr (requires { each.closing; }) (*found)->gate.drop_offered();
          return handled;
        } else {
          return on(each, now);
        }
      },
      message);
}

Result<void> Session::Impl::on(const Hello& hello, Time) {
  if (is_open()) return failure(Errc::malformed, "greeted twice");
  if (hello.cluster != options.cluster)
    return failure(Errc::wrong_cluster,
                   "this is cluster '" + options.cluster + "', not '" + hello.cluster + "'");
  if (hello.protocol != Hello{}.protocol)
    return failure(Errc::unsupported, "protocol " + std::to_string(hello.protocol) + "; this replica uses " +
                                          std::to_string(Hello{}.protocol));
  if (peer.rules().is_nothing())
    return failure(Errc::denied, "the hub's policy gives this device no access to any keyspace");
  state = State::open;
  peer.handle_hello(hello);
  // Copies of a store share the first half of this id (R-ID-4).
  const auto half = static_cast<std::ptrdiff_t>(peer.node().size() / 2);
  if (peer.node() != options.node &&
      std::equal(peer.node().begin(), peer.node().begin() + half, options.node.begin()))
    core.events.add(Notice{Notice::Kind::store_copied,
                           {},
                           hello.address.empty() ? "at an unknown address" : "at " + hello.address});
  decoder.accept_all();
  outbox.encode_for(hello, options.compress);
  outbox.emit(PeerGreeted{hello.node, hello.address, hello.attached});
  announce_keyspaces();
  return {};
}

// Keyspaces at rest have nothing to push.
Result<void> Session::Impl::on(const Feed& feed, Time) {
  peer.handle_feed(feed);
  outbox.emit(feed);
  for (const std::uint32_t number : shared.restless) {
    open(number).pusher.handle_feed();
    agenda.call(number);
  }
  return {};
}

Result<void> Session::Impl::on(const Addresses& addresses, Time) {
  if (peer.rules().may_introduce()) outbox.emit(PeersLearned{addresses.addresses});
  return {};
}

Result<void> Session::Impl::on(const Presence& presence, Time) {
  outbox.emit(presence);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const AskCount& ask, Time) {
  return shared.counts.handle(each.state.name, ask);
}

Result<void> Session::Impl::on(const Counted& count, Time) {
  shared.counts.handle(count);
  return {};
}

// A peer that may write only under its own name could pose as a voter here.
Result<void> Session::Impl::on(Shared& each, const Proposal& proposal, Time) {
  if (each.believes() && !is_apart(each)) outbox.put_proposal({each.state.name, proposal.vote});
  return {};
}

Result<void> Session::Impl::on(const Bye& bye, Time) {
  if (bye.leaves) outbox.emit(PeerLeft{});
  state = State::closed;
  return failure(Errc::closed, "the peer closed the connection: " + bye.reason);
}

Result<void> Session::Impl::on(const Keyspaces& keyspaces, Time now) {
  if (lists.heard() + keyspaces.names.size() > options.limits.keyspaces_max)
    return failure(Errc::limit, "too many keyspaces");
  lists.expect(keyspaces.names.size());
  std::vector<std::string> offered;
  for (std::size_t i = 0; i < keyspaces.names.size(); ++i) {
    const std::string& name = keyspaces.names[i];
    if (!is_keyspace_name(name)) return failure(Errc::malformed, "a keyspace's name has 1 to 1024 bytes");
    KeyspaceState* const here = engine.find_keyspace(name);
    const auto hash = i < keyspaces.hashes.size() ? std::optional(keyspaces.hashes[i]) : std::nullopt;
    const Access access = i < keyspaces.access.size() ? keyspaces.access[i] : Access::carry;
    const auto match = lists.offer(name, here == nullptr ? KeyspaceLists::none : here->place, hash, access);
    if (!match) return tl::unexpected(match.error());
    if (lists.offered_bytes() > options.limits.message_bytes_max)
      return failure(Errc::limit, "the names of keyspaces are too long");
    if (*match) share(*here, **match);
    if (here != nullptr) continue;
    if (peer.rules().needs_answer(name)) {
      const std::size_t asked = peer.rules().answers().size() + shared.access_questions.size();
      if (asked < core.keyspaces.size() + SharedKeyspaces::offers_asked_max)
        shared.access_questions.push_back(name);
    } else if (!take_offer(name, now)) {
      offered.push_back(name);
    }
  }
  core.events.add(KeyspacesOffered{std::move(offered)});
  if (!std::exchange(ticks.begun, true)) send_tick(now);
  return {};
}

// Opens a keyspace that only the peer has, if this replica holds such ones. It gets announced and shared
// then. Returns false if the application should hear of the offer.
bool Session::Impl::take_offer(const std::string& name, Time now) {
  // A name that the peer may not write to isn't worth a keyspace, or a word.
  if (peer.rules().of(name) < Access::write) return true;
  if (!core.takes_offer(name, peer.rules(), now, lacks_offer)) return false;
  const auto opened = engine.open_keyspace(name);
  if (!opened) return false;
  if (peer.rules().is_limited()) (*opened)->actors.intern(creator_mark(peer.rules().writer()));
  ++core.news;
  return true;
}

Result<Session::Impl::Shared*> Session::Impl::shared_of_peer(std::uint32_t theirs) {
  const std::uint32_t number = lists.at_theirs(theirs);
  if (number == KeyspaceLists::none) return failure(Errc::malformed, "a keyspace that isn't shared");
  touched = &open(number);
  meet_strangers(*touched);
  return touched;
}

// Adds the actors that a message names.
Result<void> Session::Impl::define(Shared& each, const std::vector<ActorId>& definitions) {
  const std::size_t before = stranger_total;
  const auto answer = each.names.define(definitions, options.limits.actors_max);
  if (!answer) return tl::unexpected(answer.error());
  metrics.strangers_in += stranger_total - before;
  if (stranger_total > options.strangers_max)
    return failure(Errc::limit, "more than " + std::to_string(options.strangers_max) +
                                    " unknown actors were named: raise SessionOptions::strangers_max");
  if (*answer) each.status.request(Reason::tell);
  return {};
}

Result<void> Session::Impl::on(const Tick& tick, Time now) {
  look_for_changes();
  const bool equal = tick.hash == shared.tick_sum;
  ++(equal ? metrics.ticks_equal : metrics.ticks_unequal);
  const std::vector<std::uint32_t> opened(shared.restless.begin(), shared.restless.end());
  const bool waits =
      !equal && std::exchange(ticks.answers_come, false);  // The peer is still sending answers.
  for (const std::uint32_t number : opened) {
    Shared& each = open(number);
    if (equal) {
      note_equal(each, now);
      if (is_void()) return {};
      agenda.call(number);
    } else {
      each.status.handle_unequal_tick(waits);
    }
  }
  if (!equal) shared.tells_unmet = true;
  doubt(!equal && opened.empty() && shared.unmet == 0);
  if (equal && shared.unmet > 0) meet_equal(now);
  // The peer doesn't know yet that both are equal, so answer. A tick that just went out is enough.
  if (equal && (!ticks.sent || *ticks.sent + options.tick_interval / 2 <= now.monotonic)) send_tick(now);
  return {};
}

// Notes that the peer has exactly the same data on disk.
void Session::Impl::note_equal(Shared& each, Time now) {
  meet_strangers(each);
  each.gate.learn({each.state.persisted_version(), {}});
  each.peer.learn_digests(each.state.persisted_digests());
  compare(each, now);
  each.gate.try_open(now, true);
  if (is_void()) return;
  each.pusher.tend_deliveries(now);
  schedule(each);
}

// Equal ticks also cover the keyspaces that weren't compared yet.
void Session::Impl::meet_equal(Time now) {
  for (std::uint32_t number = 0; number < shared.slots.size(); ++number) {
    if (!shared.slots[number].is_unmet) continue;
    Shared& each = open(number);
    note_equal(each, now);
    if (is_void()) return;
    if (!rest(each)) agenda.call(number);
  }
}

Result<void> Session::Impl::on(Shared& each, const Status& status, Time now) {
  const auto version = each.names.version_of(status.version);
  if (!version) return tl::unexpected(version.error());
  each.gate.learn(*version);
  if (status.has_digests) {
    each.peer.learn_digests(status.digests);
    if (each.status.handle_digests()) each.pusher.handle_answer();
    ticks.answers_come = true;
    const ActorNames::Heard heard = each.names.hear(status, each.peer.version());
    if (heard.others) each.gate.learn({*heard.others, {}});
    if (heard.answer) each.status.request(Reason::tell);
    // A hub takes no pass from a device, so only more names can tell it the device's version.
    if (!each.believes() && !heard.answer && !each.names.knows_peer() &&
        status.rest->heard == each.names.size()) {
      each.names.ask_for_more();
      each.status.request(Reason::tell);
    }
  }
  if (const auto handled = each.status.handle(status); !handled) return handled;
  if (each.believes()) core.check_amnesia(each.state, each.peer.version().known);
  if (status.has_digests) {
    if (each.names.knows_peer()) each.peer.complete();
    compare(each, now);
  }
  evaluate(each, now);
  if (!is_void()) each.pusher.tend_deliveries(now);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Push& push, Time now) {
  OfferedChanges offered = each.gate.take_offered();
  const auto taken = take_changes(each, push, offered, now);
  // Also after an error, because the first changes may be applied.
  each.gate.send_receipt(std::move(offered));
  if (!taken) return taken;
  // They describe an older version than the peer has now.
  each.peer.forget_digests();
  evaluate(each, now);
  return {};
}

Result<void> Session::Impl::take_changes(Shared& each, const Push& push, const OfferedChanges& offered,
                                         Time now) {
  for (const ChangeView& change : push.changes) {
    if (change.rows.empty()) return failure(Errc::malformed, "a change without rows");
    const auto mapped = translator.translate(change, each.names, each.state.actors);
    if (!mapped) return tl::unexpected(mapped.error());
    const IndexedDot first = *each.names.dot_of({change.actor, change.first});
    if (const auto allowed = each.check_pushed(first); !allowed) return allowed;
    if (const auto allowed = each.check_votes_stay(change); !allowed) return allowed;
    const std::uint64_t last = mapped->last();
    ++metrics.changes_in;
    outbox.count_change();
    for (const IndexedDot& dot : mapped->dependencies) each.gate.is_surprised_by(dot);
    // If the change can't be merged now, a pass brings it later, or a device sends it again.
    if (!each.gate.is_surprised_by(IndexedDot{mapped->actor, last}) && each.gate.may_merge() &&
        !is_apart(each) && !each.is_rival(first.actor) && offered.admit(*mapped, translator.strangers()) &&
        each.may_begin(first, now)) {
      const auto origin = peer.is_attached() || !each.believes() ? Origin::below : Origin::elsewhere;
      const auto applied = core.receive_change(each.state, *mapped, translator.strangers(), origin, now);
      if (!applied) return tl::unexpected(applied.error());
      meet_strangers(each);
    }
    // The engine may have learnt the actor by the change.
    const std::uint32_t actor = (*each.names.dot_of({change.actor, change.first})).actor;
    each.peer.learn_pushed({actor, last});
    each.status.acknowledge(actor, now);
  }
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Cut& cut, Time now) { return each.cuts.handle(cut, now); }

Result<void> Session::Impl::on(Shared& each, const AskPrints& ask, Time) {
  each.gate.handle(ask);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Prints& prints, Time now) {
  const auto opened = each.gate.handle(prints, now);
  if (!opened) return tl::unexpected(opened.error());
  if (*opened) evaluate(each, now);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Want& want, Time now) {
  if (!each.names.knows_peer()) {
    each.names.ask_for_more();
    each.status.request(Reason::tell);
    each.sender.refuse(
        want, Error{Errc::invalid_argument, "this replica must know the peer's whole version first"});
    return {};
  }
  const auto versions = WantedVersions::of(want, each.names, each.peer.version());
  if (!versions) return tl::unexpected(versions.error());
  each.gate.learn(versions->asked);
  each.names.name_strangers(
      versions->asked);  // The chunks must tell the peer that we have none of their changes.
  each.peer.complete();
  each.gate.try_open(now);
  if (is_void()) return {};
  if (is_apart(each)) {
    each.sender.refuse(
        want, Error{Errc::invalid_argument, "the keyspace was founded twice, and has another order here"});
  } else {
    each.sender.begin(want, *versions, now);
  }
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Sketch& sketch, Time now) {
  return each.sender.handle(sketch, now);
}

Result<void> Session::Impl::on(Shared& each, const Refuse& refuse, Time now) {
  each.receiver.handle(refuse, now);
  return {};
}

Result<void> Session::Impl::on(Shared& each, const Ranges& ranges, Time now) {
  return each.receiver.handle(ranges, now);
}

Result<void> Session::Impl::on(Shared& each, const MoreSymbols& more, Time now) {
  return each.receiver.handle(more, now);
}

Result<void> Session::Impl::on(Shared& each, const Chunk& chunk, Time now) {
  if (!each.receiver.note_arrival(chunk, now)) return {};
  if (is_apart(each)) {
    each.receiver.give_up(PassSlot::Chunks::drop);
    report_rival(each);
    return {};
  }
  if (auto staged = each.receiver.stage(chunk, now); !staged) return staged;
  return each.receiver.state() == PassReceiver::State::merging ? merge_pass(each, now) : Result<void>();
}

Result<void> Session::Impl::merge_pass(Shared& each, Time now) {
  using Outcome = PassReceiver::Merge::Outcome;
  const auto merge = each.receiver.merge(now);
  if (!merge) return tl::unexpected(merge.error());
  if (merge->outcome == Outcome::merged) {
    meet_strangers(each);
    // The peer has everything in the pass.
    each.gate.learn({merge->version, {}});
    each.names.set_knows_peer();
    each.peer.learn_digests(merge->digests);
    each.peer.complete();
    each.status.acknowledge_pass();
  }
  if (merge->outcome != Outcome::incomplete) evaluate(each, now);
  return {};
}

}  // namespace syncline
