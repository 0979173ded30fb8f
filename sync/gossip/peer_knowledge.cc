#include "sync/gossip/peer_knowledge.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace syncline {

Version PeerKnowledge::version_with_ids() const {
  std::vector<Version::Entry> entries;
  const ActorTable& actors = keyspace_.state.actors();
  for (const std::uint32_t actor : actors.in_order())  // Spares sorting them.
    if (version_.known[actor] != 0) entries.emplace_back(actors[actor], version_.known[actor]);
  for (const IndexedDot& entry : version_.strangers.since({}))
    entries.emplace_back(keyspace_.names.strangers().id_of(strangers_begin + entry.actor), entry.counter);
  return Version::of(std::move(entries));
}

bool PeerKnowledge::has(const Version& other) const {
  return std::all_of(other.entries().begin(), other.entries().end(), [&](const Version::Entry& entry) {
    const std::uint32_t actor = keyspace_.state.actors().find(entry.first);
    return actor != ActorTable::none && version_.known[actor] >= entry.second;
  });
}

void PeerKnowledge::learn(const LinkVersion& peer_has) {
  version_.merge(peer_has);
  sent_.merge(peer_has.known);
  keyspace_.listener.note_peer_has(peer_has.known);
}

void PeerKnowledge::learn_pushed(const IndexedDot& last) {
  version_.raise(last.actor, last.counter);
  if (is_stranger(last.actor)) return;
  note_sent(last);
  keyspace_.listener.note_peer_has(last);
}

void PeerKnowledge::renumber(const MetStranger& met) {
  sent_.raise(met.actor, version_[met.stranger]);
  version_.renumber(met);
  keyspace_.listener.note_peer_has(IndexedDot{met.actor, version_.known[met.actor]});
}

void PeerKnowledge::forget_unacknowledged() {
  for (const IndexedDot& entry : sent_.since(version_.known)) {
    sent_.forget(entry.actor);
    sent_.raise(entry.actor, version_.known[entry.actor]);
  }
}

PeerKnowledge::Comparison PeerKnowledge::compare() {
  const OpenKeyspace& state = keyspace_.state;
  const auto own = state.persisted_pair_at(digests_->context);
  if (!own) return Comparison::unknown;
  complete();
  // Lost leaves explain the difference. A repair wouldn't help, and could bring back removed data.
  if (own->state == LeafDigests::unknown || digests_->state == LeafDigests::unknown)
    return Comparison::unknown;
  const bool equal = own->state == digests_->state;
  has_diverged_ = !equal;
  keyspace_.link.outbox.emit(KeyspaceCompared{state.name(), equal});
  if (!equal && equal_) equal_ = former_pair;
  if (!equal) return Comparison::diverged;
  if (own->context != state.persisted_digests().context) return Comparison::equal_before;
  equal_ = *own;
  return Comparison::equal;
}

// A busy peer's digests often arrive before its changes, when compare() has no pair for them yet.
bool PeerKnowledge::differs() const {
  if (has_skipped()) return true;
  const auto own = keyspace_.state.persisted_pair_at(last_digests_.context);
  return own ? own->state != last_digests_.state : has_diverged_;
}

void PeerKnowledge::assume_equal() {
  complete();
  digests_ = equal_ = keyspace_.state.persisted_digests();
}

bool PeerKnowledge::pack(std::string& out) const {
  constexpr std::size_t entries_max = 8;
  const LocalVersion& persisted = keyspace_.state.persisted_version();
  if (!persisted.includes(sent_)) return false;
  const std::vector<IndexedDot> entries = persisted.since({});
  if (entries.size() > entries_max) return false;
  put_varint(out, entries.size());
  for (const IndexedDot& entry : entries) {
    put_varint(out, entry.actor);
    put_varint(out, entry.counter);
  }
  return true;
}

void PeerKnowledge::unpack(ByteReader& in, bool has_changed) {
  for (std::uint64_t left = *in.varint(); left > 0; --left) {
    const auto actor = static_cast<std::uint32_t>(*in.varint());
    version_.known.raise(actor, *in.varint());
  }
  if (has_changed) {
    complete();
    equal_ = former_pair;
  } else {
    version_.known = keyspace_.state.persisted_version();  // An equal copy, which shares the memory.
    assume_equal();
  }
  sent_ = version_.known;
}

}  // namespace syncline
