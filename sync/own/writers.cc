#include "sync/own/writers.h"

#include <algorithm>

#include "crdt/leaf_key.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"

namespace syncline {
namespace {

[[gnu::noinline]] bool touches_bounded_counter(const ChangeView& change) {
  return std::ranges::any_of(change.rows, [](const RowView& row) {
    const auto object = object_leaf(row.leaf);
    return object && object->type == Type::bounded_counter;
  });
}

}  // namespace

bool Writers::is_mine(std::uint32_t actor) const {
  return is_mine_now(actor) || has_seeded(keyspace_, actor) || (own_work_.borrowed_at() && actor == self()) ||
         std::any_of(names_.wrote_as.begin(), names_.wrote_as.end(),
                     [&](const ActorPrefix& former) { return former.begins(keyspace_.actors()[actor]); });
}

bool Writers::is_mine_now(std::uint32_t actor) const {
  return names_.for_new_actors() && names_.for_new_actors()->begins(keyspace_.actors()[actor]);
}

void Writers::note_change(const ChangeView& change) {
  if (change.hlc == 0 && change.actor != self() && has_seed_mark(keyspace_.actors()[change.actor]))
    return own_work_.note_seed(change.actor);
  own_work_.note_change(change.actor, change.first, change.last(), !lent_.empty());
  if (!lent_.empty()) lent_.note_change({change.actor, change.last()});
  // An operator may take over the rights of a writer that has stopped, while its heir spends them.
  if (may_hand_on_ && touches_bounded_counter(change)) keep_back();
}

void Writers::inherit(const IndexedDot& last) {
  write_as(last.actor);
  own_work_.set_acknowledged(last.counter);
  is_inherited_ = true;
}

// Without its actor, this replica would no longer count the changes that no peer has.
bool Writers::may_hand_on() const {
  return may_hand_on_ && lent_.empty() && !own_work_.borrowed_at() && own_work_.all_sent() && pending() == 0;
}

void Writers::retire_lent() {
  if (lent_.empty()) return;
  lent_.clear();
  fronts_.end_all();
  keyspace_.note_unrecorded();
}

void Writers::handle_received(const LocalVersion& peer) {
  if (own_work_.all_sent()) return;
  if (own_work_.handle_received(peer, keyspace_.version())) keyspace_.note_unrecorded();
}

void Writers::note_acknowledged(const LocalVersion& peer) {
  own_work_.note_acknowledged(peer);
  lent_.note_acknowledged(peer);
  if (has_stored_pending_ && pending() == 0) keyspace_.note_unrecorded();
}

// Returns the dots of this store and its fronts that no peer is known to have.
std::vector<IndexedRange> Writers::pending_dots() const {
  std::vector<IndexedRange> dots;
  const auto add = [&](std::uint32_t actor, std::uint64_t acknowledged, std::uint64_t last) {
    if (last > acknowledged) dots.push_back({actor, acknowledged + 1, last - acknowledged});
  };
  for (const OwnWork::Unsent& each : own_work_.unsent())
    if (each.actor != self() && !lent_.has(each.actor)) add(each.actor, each.sent, each.last);
  for (const LentActors::Lent& each : lent_.all()) add(each.actor, each.acknowledged, each.last);
  if (self() != ActorTable::none) add(self(), own_work_.acknowledged(), keyspace_.version()[self()]);
  return dots;
}

std::uint64_t Writers::pending() const {
  std::uint64_t rows = 0;
  for (const IndexedRange& range : pending_dots()) rows += range.count;
  return rows;
}

bool Writers::is_unshared() const {
  if (own_work_.has_link() || own_work_.all_sent() || own_work_.unsent().front().sent > 0) return false;
  const std::vector<IndexedDot> lasts = keyspace_.version().since({});
  return std::all_of(lasts.begin(), lasts.end(), [&](const IndexedDot& last) {
    return own_work_.find({last.actor, 1}) != nullptr || has_seeded(keyspace_, last.actor);
  });
}

Result<void> Writers::restore(const KeyspaceHead& head) {
  recorded_.front() = own_work_.unsent();
  if (head.writers.empty() || !head.self) return {};
  ByteReader in(head.writers);
  const auto acknowledged = in.varint();
  if (!acknowledged || !lent_.restore(in, keyspace_.version(), keyspace_.actors().size()) ||
      lent_.has(self()))
    return failure(Errc::damaged, "the stored list of lent actors can't be read");
  own_work_.set_acknowledged(*acknowledged);
  has_stored_pending_ = stores_pending_ && pending() > 0;
  return {};
}

std::string Writers::begin_record() {
  recorded_.push_back(own_work_.unsent());
  std::string bytes;
  if (lent_.empty() && !stores_pending_) return bytes;
  has_stored_pending_ = stores_pending_ && pending() > 0;
  put_varint(bytes, own_work_.acknowledged());
  lent_.append_bytes(bytes);
  return bytes;
}

void Writers::undo() {
  // Users may hold versions with the dots that were undone, so these dots must never return (I5). No user
  // sees the dots of votes, and no peer got them (I4). So a voter keeps its actor, as it does after a crash.
  if (!has_votes(keyspace_.name()) || self() >= keyspace_.actors().size())
    own_work_.write_as(ActorTable::none);
  may_hand_on_ = is_inherited_ = false;
  retire_lent();
  recorded_.resize(1);
  own_work_.set_unsent(recorded_.front());
}

}  // namespace syncline
