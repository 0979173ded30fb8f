// Exchanges what each member has on disk (sync/stability/stability.h).
#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {
namespace {

bool speaks_of_any(const Acknowledgements& known) {
  const auto any = [](const LocalVersion& version) { return !version.since({}).empty(); };
  return any(known.stable) || any(known.stable_heard) || any(known.met) || any(known.heard);
}

}  // namespace

CutTalk& Session::Impl::cuts_of(Shared& each) {
  if (each.cuts == nullptr) each.cuts = std::make_unique<CutTalk>();
  return *each.cuts;
}

bool Session::Impl::has_cut_to_tell(const Shared& each) const {
  const Acknowledgements& known = each.state.stability.acknowledgements();
  const bool anything = known.epoch > 0 || known.stable.size() > 0;
  const bool told = each.cuts != nullptr && each.cuts->told == each.state.stability.revision() &&
                    each.cuts->members == known.members;
  return anything && !told && !core.members.list.empty() && each.peer.has_version() &&
         each.names.peer_knows_all();
}

// Acknowledges what is on disk here, and passes on what other members acknowledged.
bool Session::Impl::send_cut(Shared& each, Time now) {
  if (core.members.list.empty() || !each.gate.is_open() ||
      each.sender.state() == PassSender::State::holding_end)
    return false;
  CutTalk& cuts = cuts_of(each);
  // What the peer sent before may fit the new list of members.
  if (std::exchange(cuts.list, core.members.revision) != core.members.revision) cuts.waits = true;
  if (cuts.waits) merge_cut(each, now);
  core.acknowledge(each.state, now);
  if (!has_cut_to_tell(each) || now.monotonic < cuts.due) return false;
  const Acknowledgements& known = each.state.stability.acknowledgements();
  cuts.members = known.members;
  cuts.told = each.state.stability.revision();
  // At most one per tick, because links may be slow.
  cuts.due = now.monotonic + options.tick_interval;
  cuts.now = false;
  Cut cut;
  cut.keyspace = each.terms.mine;
  cut.members = known.members;
  cut.epoch = known.epoch;
  cut.acknowledged = known.by;
  if (std::exchange(cuts.sent, known.members) != known.members) cuts.stable = {};
  put_versions(each, known, cut);
  if (cut.stable_heard.size() + cut.heard.size() + each.names.size() > options.limits.list_entries_max)
    // The list is too long for a message, so nothing gets stable for now.
    return false;
  cuts.stable = known.stable;
  cut.definitions = each.names.take_definitions();
  outbox.send(cut);
  return true;
}

// Returns whether it takes fewer entries to send only the differences from our version.
bool Session::Impl::is_shorter_as_status(const Shared& each, const LocalVersion& version,
                                         std::size_t entries) const {
  if (entries <= each.names.size()) return false;
  const std::size_t differ =
      version.since(each.names.told()).size() + each.names.told().since(version).size();
  return each.names.size() + differ < entries;
}

void Session::Impl::put_versions(Shared& each, const Acknowledgements& known, Cut& cut) {
  const CutTalk& cuts = cuts_of(each);
  const std::vector<IndexedDot> stable = known.stable.since(cuts.stable);
  const std::vector<IndexedDot> met = known.is_open() ? known.met.since(known.stable) : stable;
  cut.stable_as_status = is_shorter_as_status(each, known.stable, stable.size());
  cut.met_as_status = known.is_open() && is_shorter_as_status(each, known.met, met.size());
  // For actors without a name, the peer uses what it knows of our version. So name all that changed since.
  if (cut.stable_as_status || cut.met_as_status)
    each.names.name_differing(each.state.persisted_version(), each.names.told());
  if (cut.stable_as_status) each.names.name_differing(known.stable, each.names.told());
  if (cut.met_as_status) each.names.name_differing(known.met, each.names.told());
  if (!cut.stable_as_status) cut.stable = each.names.named(stable);
  cut.stable_heard = each.names.named(known.stable_heard.since(known.stable));
  if (known.is_open()) {
    if (!cut.met_as_status) cut.met = each.names.named(met);
    cut.heard = each.names.named(known.heard.since(known.met));
  }
  // Entries of all actors that this message names.
  if (cut.stable_as_status) cut.stable = each.names.named_entries(known.stable);
  if (cut.met_as_status) cut.met = each.names.named_entries(known.met);
}

Result<void> Session::Impl::on(Shared& each, const Cut& cut, Time now) {
  if (!each.believes()) return {};
  if (cut.epoch > epoch_max) return failure(Errc::malformed, "an impossible epoch");
  const auto told = [&](const std::vector<IndexedDot>& entries, bool as_status) {
    return as_status ? each.names.version_of(entries, each.names.unnamed_of_peer(each.peer.version()))
                     : each.names.version_of(entries);
  };
  const auto stable = told(cut.stable, cut.stable_as_status);
  const auto stable_heard = each.names.version_of(cut.stable_heard);
  const auto met = told(cut.met, cut.met_as_status);
  const auto heard = each.names.version_of(cut.heard);
  if (!stable || !stable_heard || !met || !heard)
    return failure(Errc::malformed, "an actor without definition");
  const auto take = [&cut](Acknowledgements& into, const LocalVersion& stable_of,
                           const LocalVersion& stable_heard_of, const LocalVersion& met_of,
                           const LocalVersion& heard_of) {
    if (into.members != cut.members) into.stable = {};
    into.members = cut.members;
    into.epoch = cut.epoch;
    into.by = cut.acknowledged;
    into.stable.merge(stable_of);
    into.stable_heard = into.stable;
    into.stable_heard.merge(stable_heard_of);
    into.met = {};
    into.heard = {};
    if (!into.is_open()) return;
    into.met = cut.met_as_status ? LocalVersion() : into.stable;
    into.met.merge(met_of);
    into.heard = into.met;
    into.heard.merge(heard_of);
  };
  CutTalk& cuts = cuts_of(each);
  take(cuts.peer, stable->known, stable_heard->known, met->known, heard->known);
  if (cuts.strange == nullptr) cuts.strange = std::make_unique<Acknowledgements>();
  take(*cuts.strange, stable->strangers, stable_heard->strangers, met->strangers, heard->strangers);
  cuts.waits = true;
  merge_cut(each, now);
  return {};
}

void Session::Impl::renumber_cut(Shared& each, const MetStranger& met) {
  if (each.cuts == nullptr || each.cuts->strange == nullptr) return;
  CutTalk& cuts = *each.cuts;
  const std::uint32_t number = met.stranger - strangers_begin;
  for (LocalVersion Acknowledgements::*version : {&Acknowledgements::stable, &Acknowledgements::stable_heard,
                                                  &Acknowledgements::met, &Acknowledgements::heard}) {
    LocalVersion& strange = (*cuts.strange).*version;
    if (strange[number] == 0) continue;
    (cuts.peer.*version).raise(met.actor, strange[number]);
    strange.forget(number);
  }
  cuts.waits = true;
}

// Merges what the peer sent, once both sides have the same list of members and the keyspace knows all actors
// in it.
void Session::Impl::merge_cut(Shared& each, Time now) {
  CutTalk& cuts = cuts_of(each);
  if (cuts.peer.members != core.members.list.hash() || core.members.list.empty()) return;
  cuts.waits = false;
  // Wait until the keyspace knows these actors.
  if (cuts.strange != nullptr && speaks_of_any(*cuts.strange)) return;
  cuts.strange.reset();
  core.merge_acknowledgements(each.state, cuts.peer, now);
  // The peer missed something, so send it again.
  if (cuts.peer.epoch < each.state.stability.acknowledgements().epoch) cuts.told = 0;
  if (cuts.peer != each.state.stability.acknowledgements()) return;
  // The peer knows all of it.
  cuts.told = each.state.stability.revision();
  cuts.members = cuts.peer.members;
}

}  // namespace syncline
