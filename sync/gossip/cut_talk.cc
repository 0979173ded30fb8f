// Exchanges what each member has on disk (sync/stability/stability.h).
#include "sync/gossip/cut_talk.h"

#include <utility>

namespace syncline {
namespace {

bool speaks_of_any(const Acknowledgements& known) {
  const auto any = [](const LocalVersion& version) { return !version.since({}).empty(); };
  return any(known.stable) || any(known.stable_heard) || any(known.met) || any(known.heard);
}

}  // namespace

CutTalk::Talk& CutTalk::talk() {
  if (talk_ == nullptr) talk_ = std::make_unique<Talk>();
  return *talk_;
}

bool CutTalk::has_news() const {
  const Acknowledgements& known = keyspace_.state.stability.acknowledgements();
  const bool anything = known.epoch > 0 || known.stable.size() > 0;
  const bool told = talk_ != nullptr && talk_->told == keyspace_.state.stability.revision() &&
                    talk_->members == known.members;
  return anything && !told && !keyspace_.state.stability.members().empty() && peer_.has_version() &&
         keyspace_.names.peer_knows_all();
}

bool CutTalk::send(Time now) {
  if (keyspace_.state.stability.members().empty()) return false;
  Talk& cuts = talk();
  // What the peer sent before may fit the new list of members.
  if (std::exchange(cuts.list, members_.revision()) != members_.revision()) cuts.waits = true;
  if (cuts.waits) merge(now);
  members_.acknowledge(keyspace_.state, now);
  if (!has_news() || now.monotonic < cuts.due) return false;
  const Acknowledgements& known = keyspace_.state.stability.acknowledgements();
  cuts.members = known.members;
  cuts.told = keyspace_.state.stability.revision();
  // At most one per tick, because links may be slow.
  cuts.due = now.monotonic + link_.options.tick_interval;
  cuts.now = false;
  Cut cut;
  cut.keyspace = keyspace_.index;
  cut.members = known.members;
  cut.epoch = known.epoch;
  cut.acknowledged = known.by;
  if (std::exchange(cuts.sent, known.members) != known.members) cuts.stable = {};
  put_versions(known, cut);
  if (cut.stable_heard.size() + cut.heard.size() + keyspace_.names.size() >
      link_.options.limits.list_entries_max)
    // The list is too long for a message, so nothing gets stable for now.
    return false;
  cuts.stable = known.stable;
  cut.definitions = keyspace_.names.take_definitions();
  link_.outbox.send(cut);
  return true;
}

// Returns whether it takes fewer entries to send only the differences from our version.
bool CutTalk::is_shorter_as_status(const LocalVersion& version, std::size_t entries) const {
  if (entries <= keyspace_.names.size()) return false;
  const std::size_t differ =
      version.since(keyspace_.names.told()).size() + keyspace_.names.told().since(version).size();
  return keyspace_.names.size() + differ < entries;
}

void CutTalk::put_versions(const Acknowledgements& known, Cut& cut) {
  const Talk& cuts = talk();
  const std::vector<IndexedDot> stable = known.stable.since(cuts.stable);
  const std::vector<IndexedDot> met = known.is_open() ? known.met.since(known.stable) : stable;
  cut.stable_as_status = is_shorter_as_status(known.stable, stable.size());
  cut.met_as_status = known.is_open() && is_shorter_as_status(known.met, met.size());
  // For actors without a name, the peer uses what it knows of our version. So name all that changed since.
  if (cut.stable_as_status || cut.met_as_status)
    keyspace_.names.name_differing(keyspace_.state.persisted_version(), keyspace_.names.told());
  if (cut.stable_as_status) keyspace_.names.name_differing(known.stable, keyspace_.names.told());
  if (cut.met_as_status) keyspace_.names.name_differing(known.met, keyspace_.names.told());
  if (!cut.stable_as_status) cut.stable = keyspace_.names.named(stable);
  cut.stable_heard = keyspace_.names.named(known.stable_heard.since(known.stable));
  if (known.is_open()) {
    if (!cut.met_as_status) cut.met = keyspace_.names.named(met);
    cut.heard = keyspace_.names.named(known.heard.since(known.met));
  }
  // Entries of all actors that this message names.
  if (cut.stable_as_status) cut.stable = keyspace_.names.named_entries(known.stable);
  if (cut.met_as_status) cut.met = keyspace_.names.named_entries(known.met);
}

Result<void> CutTalk::handle(const Cut& cut, Time now) {
  if (!keyspace_.border.trust().believes_peer) return {};
  if (cut.epoch > epoch_max) return failure(Errc::malformed, "an impossible epoch");
  const auto told = [&](const std::vector<IndexedDot>& entries, bool as_status) {
    return as_status ? keyspace_.names.version_of(entries, keyspace_.names.unnamed_of_peer(peer_.version()))
                     : keyspace_.names.version_of(entries);
  };
  const auto stable = told(cut.stable, cut.stable_as_status);
  const auto stable_heard = keyspace_.names.version_of(cut.stable_heard);
  const auto met = told(cut.met, cut.met_as_status);
  const auto heard = keyspace_.names.version_of(cut.heard);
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
  Talk& cuts = talk();
  take(cuts.peer, stable->known, stable_heard->known, met->known, heard->known);
  if (cuts.strange == nullptr) cuts.strange = std::make_unique<Acknowledgements>();
  take(*cuts.strange, stable->strangers, stable_heard->strangers, met->strangers, heard->strangers);
  cuts.waits = true;
  merge(now);
  return {};
}

void CutTalk::renumber(const MetStranger& met) {
  if (talk_ == nullptr || talk_->strange == nullptr) return;
  Talk& cuts = *talk_;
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
void CutTalk::merge(Time now) {
  Talk& cuts = talk();
  if (cuts.peer.members != keyspace_.state.stability.members().hash() ||
      keyspace_.state.stability.members().empty())
    return;
  cuts.waits = false;
  // Wait until the keyspace knows these actors.
  if (cuts.strange != nullptr && speaks_of_any(*cuts.strange)) return;
  cuts.strange.reset();
  members_.merge_acknowledgements(keyspace_.state, cuts.peer, now);
  // The peer missed something, so send it again.
  if (cuts.peer.epoch < keyspace_.state.stability.acknowledgements().epoch) cuts.told = 0;
  if (cuts.peer != keyspace_.state.stability.acknowledgements()) return;
  // The peer knows all of it.
  cuts.told = keyspace_.state.stability.revision();
  cuts.members = cuts.peer.members;
}

CutTalk::Millis CutTalk::due() const {
  if (!has_news()) return Agenda::never;
  if (talk_ == nullptr) return Millis{0};
  return talk_->now ? Agenda::never : talk_->due;
}

void CutTalk::handle_due(Time now) {
  if (has_news()) talk().now = talk().due <= now.monotonic;
}

}  // namespace syncline
