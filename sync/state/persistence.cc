// How a keyspace gets onto disk, and back.
#include <algorithm>

#include "crdt/bytes.h"
#include "sync/agreed/names.h"
#include "sync/keyspace_work.h"
#include "sync/own/unshared.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

// ---- restoring ----

Result<void> KeyspaceState::restore(KeyspaceHead& head) {
  for (const ActorId& id : head.actors) actors.intern(id);
  if (actors.size() != head.actors.size()) return failure(Errc::damaged, "an actor is stored twice");
  if (const auto restored = version_.restore(head.version, head.frontier); !restored) return restored;
  if (version_.digest() != head.digests.context)
    return failure(Errc::damaged, "a version that isn't its digest's");
  // Doesn't check the state digest, because that would mean reading all leaves. If it is wrong, comparing
  // with peers shows it.
  leaf_digests.set_sum(head.digests.state);
  if (clamped_size(head.leaf_count) != head.leaf_count)
    return failure(Errc::limit, "a keyspace has more leaves than a 32-bit system can count");
  leaves.set_count(static_cast<std::size_t>(head.leaf_count));
  passes.repairs = head.repairs;
  if (const auto restored = restore_own_work(head); !restored) return restored;
  log.expect_older(std::max<std::uint64_t>(head.log_later_max, head.log.size()));
  if (head.log_later_max == 0)
    if (const auto restored = restore_log(head.log); !restored) return restored;
  records_.restore(snapshot());
  remember_pair();
  return restore_staging(head);
}

Result<void> KeyspaceState::restore_own_work(const KeyspaceHead& head) {
  if (head.self && *head.self >= actors.size())
    return failure(Errc::damaged, "the store's own actor isn't in its list of actors");
  if (head.self) own_work.write_as(*head.self);
  const auto rest = delivery.restore(head.unsent, *this);
  if (!rest) return tl::unexpected(rest.error());
  auto unsent = OwnWork::from_bytes(deliveries.take_bytes(*rest), actors.size());
  if (!unsent) return tl::unexpected(unsent.error());
  if (!head.self)
    for (OwnWork::Unsent& each : *unsent) each.copied = true;
  own_work.set_unsent(std::move(*unsent));
  for (const auto& [actor, bytes] : head.prints)
    if (actor >= actors.size() || !prints.restore(actor, bytes))
      return failure(Errc::damaged, "stored fingerprints of changes can't be read");
  if (auto restored = restore_writers(head); !restored) return restored;
  if (!delivery.has_met_hub() && deliveries.access() < Access::carry) delivery.infer_first_sync(*this);
  return {};
}

Result<void> KeyspaceState::restore_log(std::vector<LogRecord>& records) {
  std::vector<LogEntry> entries;
  entries.reserve(records.size());
  for (LogRecord& record : records) {
    auto entry = LogEntry::from_record(record, actors.size());
    if (!entry) return tl::unexpected(entry.error());
    if (entry->last() > version()[entry->actor])
      return failure(Errc::damaged, "a log entry of dots out of turn");
    entries.push_back(*entry);
  }
  if (!log.is_older(entries)) return failure(Errc::damaged, "a log entry of dots out of turn");
  for (const LogEntry& entry : entries)
    if (entry.is_own() && is_seed(entry)) own_work.note_seed(entry.actor);
  log.prepend(entries);
  records = std::vector<LogRecord>();
  return {};
}

// ---- records ----

KeyspaceRecords::Snapshot KeyspaceState::snapshot() const {
  return {version(),           digests(),      log.end(),         passes.merged, actors.size(),
          version_.frontier(), leaves.count(), own_work.unsent(), passes.repairs};
}

std::optional<KeyspaceRecord> KeyspaceState::take_record(std::uint64_t sequence) {
  if (!has_record()) return std::nullopt;
  const KeyspaceRecords::Snapshot& before = records_.recorded();
  KeyspaceRecord record;
  record.name = name;
  KeyspaceRecords::InFlight flight{.sequence = sequence, .snapshot = snapshot()};
  flight.leaves = leaves.begin_record(record.leaves);
  if (StagingArea* const area = leaves.staging_area()) area->begin_record(record, flight.leaves.epoch);
  if (leaves.lost().has_ranges())  // The store would take a leaf that a pass moves for the range's repair.
    std::erase_if(record.leaves, [this](const auto& leaf) { return leaves.lost().waits(leaf.first); });
  flight.events = feed.begin_record();
  flight.range_deltas = leaf_digests.begin_record();
  for (std::uint32_t i = before.actor_count; i < actors.size(); ++i) record.actors.push_back(actors[i]);
  record.version = version().since(before.version);
  for (const IndexedDot& entry : before.version.since(version()))
    record.lowered.push_back({entry.actor, version()[entry.actor]});
  record.unsent =
      delivery.begin_record(*this, sequence) + OwnWork::to_bytes(own_work.unsent()) + deliveries.to_bytes();
  record.writers = take_writers();
  record.prints = prints.take_changed();
  record.digests = digests();
  if (self() != ActorTable::none) record.self = self();
  record.frontier = flight.snapshot.frontier;
  record.leaf_count = leaves.count();
  if (passes.repairs != before.repairs) record.repairs = passes.repairs;
  for (std::uint64_t number = std::max(log.begin(), before.log_end); number < log.end(); ++number)
    record.log.push_back(log[number].to_record());
  records_.begin(record, std::move(flight));
  return record;
}

bool KeyspaceState::handle_persisted(std::uint64_t sequence) {
  const Digest context_before = persisted_digests().context;
  const std::uint64_t passes_before = persisted_passes();
  const auto flight = records_.handle_persisted(sequence);
  if (!flight) return false;
  const bool was_showing_pass = is_showing_pass();
  leaves.handle_persisted(flight->leaves);
  if (LeafListener* const listener = work_.listener) {
    if (was_showing_pass && !is_showing_pass()) listener->note_all(name, LeafListener::View::persisted);
    flight->leaves.for_each_leaf(
        [&](std::string_view leaf) { listener->note_leaf(name, leaf, LeafListener::View::persisted); });
  }
  leaf_digests.handle_persisted(flight->range_deltas);
  feed.handle_persisted(flight->events);
  const bool has_changes = persisted_digests().context != context_before;
  delivery.handle_persisted(sequence, has_changes);
  if (has_changes && persisted_passes() > passes_before) passes.pause.reset();
  remember_pair();
  return flight->took_back;
}

void KeyspaceState::undo() {
  if (LeafListener* const listener = work_.listener) {
    if (is_showing_pass()) listener->note_all(name, LeafListener::View::newest);
    leaves.for_each_pending([&](std::string_view leaf, std::string_view) {
      listener->note_leaf(name, leaf, LeafListener::View::newest);
    });
  }
  records_.undo(log);
  const KeyspaceRecords::Snapshot& persisted = records_.persisted();
  actors.truncate(persisted.actor_count);  // Nothing that remains refers to later actors.
  version_.undo(persisted.version, persisted.digests.context, persisted.frontier);
  leaves.undo(persisted.leaf_count);
  leaf_digests.undo(persisted.digests.state);
  feed.undo();
  work_.indexes.forget(*this);
  early.clear();
  passes.slot.vacate(PassSlot::Chunks::drop);
  stage_for_record({}, true);
  // Users may hold versions with the dots that were undone, so these dots must never return (I5). No user
  // sees the dots of votes, and no peer got them (I4). So a voter keeps its actor, as it does after a crash.
  if (!has_votes(name) || self() >= persisted.actor_count) own_work.write_as(ActorTable::none);
  retire_lent();
  end_sessions();
  own_work.set_unsent(persisted.unsent);
  prints.undo(version(), actors.size());
  delivery.undo(version());
  stability.clear();
  note_unrecorded();
}

void KeyspaceState::stage_for_record(std::string bytes, bool clear) {
  if (in_memory()) return;
  if (clear) {
    passes.slot.drop_parked();  // It can't continue, because the store drops its chunks.
    records_.clear_staged();
    // The store may only mark so many rows as dropped.
    if (std::exchange(passes.stored_rows, 0) > PassStaging::rows_cleared_at_once &&
        work_.passes.staging() != nullptr)
      await_staging();
  }
  if (!bytes.empty()) {
    records_.stage(std::move(bytes));
    ++passes.stored_rows;
  }
  note_unrecorded();
}

// ---- what is on disk ----

void KeyspaceState::remember_pair() {
  records_.remember_pair(persisted_digests());
  note_change();
}

std::optional<DigestPair> KeyspaceState::persisted_pair_at(const Digest& context) const {
  const DigestPair newest = persisted_digests();
  return newest.context == context ? newest : records_.find_pair(context);
}

// ---- the recent log ----

std::size_t KeyspaceState::cut_log(std::size_t bytes, std::size_t unsent_bytes,
                                   std::size_t undelivered_bytes) {
  if (log.expects_older()) return 0;  // The oldest entries aren't loaded yet.
  // Such work stays unsent without its entries, so that it can still move to a name.
  const bool leaves_suffice = is_unshared(*this);
  const std::size_t seed_bytes = leaves_suffice ? own_seed_bytes(*this) : 0;
  // Above both limits, no entry may stay. Only a file or the hubs would then need to know each one.
  const bool may_cut_unread = in_memory() && !deliveries.are_tracked() && seed_bytes == 0;
  const std::uint64_t begin = log.begin();
  const std::uint64_t end = log.end();
  while (log.bytes() > bytes && log.begin() < end) {
    if (const auto last = may_cut_unread ? log.pop_block(std::max(bytes, unsent_bytes)) : std::nullopt) {
      if (!leaves_suffice) own_work.forget(*last);
      continue;
    }
    const LogEntry oldest = log[log.begin()];
    const bool undelivered = deliveries.is_open(oldest);
    const bool unsent = undelivered || own_work.is_unsent(oldest) || deliveries.is_on_one_hub(oldest) ||
                        deliveries.is_needed_without_carry(oldest) || safe.needs_oldest(log) ||
                        own_work.is_unacknowledged_seed(oldest);
    if (unsent && log.bytes() <= (undelivered ? undelivered_bytes : unsent_bytes)) break;
    if (leaves_suffice && is_seed(oldest)) {
      // A hub takes a seed only whole, so it goes to the end. That pays once as many bytes can go behind it.
      if (log.bytes() - std::max(bytes, unsent_bytes) <= 2 * seed_bytes) break;
      const OwnedLogEntry seed(oldest);
      cut_oldest(oldest);
      log.append(seed.get());
      continue;
    }
    if (unsent && !leaves_suffice) own_work.forget({oldest.actor, oldest.last()});
    if (undelivered) deliveries.lose();
    cut_oldest(oldest);
  }
  return static_cast<std::size_t>(log.begin() - begin);
}

std::size_t KeyspaceState::cut_log_within(const LocalVersion& stable, std::size_t bytes) {
  if (log.expects_older()) return 0;
  std::size_t cut = 0;
  for (; log.bytes() > bytes && log.begin() < persisted_log_end(); ++cut) {
    const LogEntry oldest = log[log.begin()];
    if (!stable.contains({oldest.actor, oldest.last()})) break;
    if (own_work.is_unsent(oldest)) break;  // Stable and unsent: this store is the only member.
    if (own_work.is_unacknowledged_seed(oldest)) break;
    cut_oldest(oldest);
  }
  return cut;
}

void KeyspaceState::cut_oldest(const LogEntry& oldest) {
  const bool recorded = log.begin() < records_.recorded().log_end;
  log.pop_front(oldest);
  if (in_memory() || !recorded) return;
  records_.cut_log({oldest.actor, oldest.first});
  note_unrecorded();
}

}  // namespace syncline
