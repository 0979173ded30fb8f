// How a keyspace gets onto disk, and back.
#include <algorithm>
#include <utility>

#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

// Appends the dots of all rows that write. Entries with only names don't tell.
void append_writes(const LogEntry& entry, ChangeReader& reader, std::vector<IndexedRange>& writes) {
  if (!entry.whole) return;
  std::uint64_t counter = entry.first;
  for (const RowView& row : reader.read(entry).rows) {
    const IndexedRange dots{entry.actor, std::exchange(counter, counter + row.count), row.count};
    if (!row.has_payload) continue;
    if (!writes.empty() && writes.back().actor == dots.actor && writes.back().end() == dots.counter) {
      writes.back().count += dots.count;
    } else {
      writes.push_back(dots);
    }
  }
}

tl::unexpected<Error> entry_out_of_turn() {
  return failure(Errc::damaged, "a log entry of dots out of turn");
}

}  // namespace

// ---- restoring ----

Result<void> KeyspaceState::restore_head(const KeyspaceHead& head) {
  for (const ActorId& id : head.actors) actors_.intern(id);
  if (actors_.size() != head.actors.size()) return failure(Errc::damaged, "an actor is stored twice");
  if (const auto restored = version_.restore(head.version, head.frontier); !restored) return restored;
  if (version_.digest() != head.digests.context)
    return failure(Errc::damaged, "a version that isn't its digest's");
  // Doesn't check the state digest, because that would mean reading all leaves. If it is wrong, comparing
  // with peers shows it.
  leaf_digests_.set_sum(head.digests.state);
  if (clamped_size(head.leaf_count) != head.leaf_count)
    return failure(Errc::limit, "a keyspace has more leaves than a 32-bit system can count");
  leaves_.set_count(static_cast<std::size_t>(head.leaf_count));
  repairs_ = head.repairs;
  erasures_.restore(version(), head.writes);
  log_.expect_older(std::max<std::uint64_t>(head.log_later_max, head.log.size()));
  records_.restore(snapshot());
  remember_pair();
  return {};
}

Result<void> KeyspaceState::gather_older(std::vector<LogRecord>& records,
                                         absl::FunctionRef<void(const LogEntry&)> visit) {
  for (LogRecord& record : records) {
    const auto entry = LogEntry::from_record(record, actors_.size());
    if (!entry) return tl::unexpected(entry.error());
    if (entry->last() > version()[entry->actor] || !log_.gather_older(*entry)) return entry_out_of_turn();
    visit(*entry);
    append_writes(*entry, reader(), gathered_writes_);
  }
  records = std::vector<LogRecord>();
  // Leaves little to join_older(). Ruling out in smaller parts would forget more stretches without erasures.
  constexpr std::size_t writes_max = 16'384;
  if (gathered_writes_.size() > writes_max) erasures_.rule_out(std::exchange(gathered_writes_, {}));
  return {};
}

Result<void> KeyspaceState::join_older() {
  if (!log_.join_older()) return entry_out_of_turn();
  if (!gathered_writes_.empty()) erasures_.rule_out(std::exchange(gathered_writes_, {}));
  return {};
}

void KeyspaceState::drop_gathered() {
  log_.drop_gathered();
  gathered_writes_.clear();
}

// ---- records ----

KeyspaceRecords::Snapshot KeyspaceState::snapshot() const {
  return {version(),      digests(),           log_.end(),      merged_passes_,
          actors_.size(), version_.frontier(), leaves_.count(), repairs_};
}

KeyspaceRecord KeyspaceState::begin_record(std::uint64_t sequence) {
  const KeyspaceRecords::Snapshot& before = records_.recorded();
  KeyspaceRecord record;
  record.name = name_;
  KeyspaceRecords::InFlight flight{.sequence = sequence, .snapshot = snapshot()};
  flight.leaves = leaves_.begin_record(record.leaves);
  if (StagingArea* const area = leaves_.staging_area()) area->begin_record(record, flight.leaves.epoch);
  if (leaves_.lost().has_ranges())  // The store would take a leaf that a pass moves for the range's repair.
    std::erase_if(record.leaves, [this](const auto& leaf) { return leaves_.lost().waits(leaf.first); });
  flight.events = feed_.begin_record();
  flight.range_deltas = leaf_digests_.begin_record();
  for (std::uint32_t i = before.actor_count; i < actors_.size(); ++i) record.actors.push_back(actors_[i]);
  record.version = version().since(before.version);
  for (const IndexedDot& entry : before.version.since(version()))
    record.lowered.push_back({entry.actor, version()[entry.actor]});
  record.digests = digests();
  record.frontier = flight.snapshot.frontier;
  record.leaf_count = leaves_.count();
  if (repairs_ != before.repairs) record.repairs = repairs_;
  // The log tells the erasures of changes, but not those of passes. A repair may use dots again.
  if (record.repairs || merged_passes_ != before.passes) record.writes = erasures_.to_bytes(version());
  for (std::uint64_t number = std::max(log_.begin(), before.log_end); number < log_.end(); ++number)
    record.log.push_back(log_[number].to_record());
  records_.begin(record, std::move(flight));
  return record;
}

std::optional<bool> KeyspaceState::end_record(std::uint64_t sequence) {
  const auto flight = records_.handle_persisted(sequence);
  if (!flight) return std::nullopt;
  const bool was_showing_pass = is_showing_pass();
  leaves_.handle_persisted(flight->leaves);
  work_.indexes.persisted().note_commit();
  if (was_showing_pass) work_.indexes.persisted().forget(*this);
  if (LeafListener* const listener = work_.listener) {
    if (was_showing_pass && !is_showing_pass()) listener->note_all(name_, LeafListener::View::persisted);
    flight->leaves.for_each_leaf(
        [&](std::string_view leaf) { listener->note_leaf(name_, leaf, LeafListener::View::persisted); });
  }
  leaf_digests_.handle_persisted(flight->range_deltas);
  feed_.handle_persisted(flight->events);
  remember_pair();
  return flight->took_back;
}

void KeyspaceState::undo_records() {
  if (LeafListener* const listener = work_.listener) {
    if (is_showing_pass()) listener->note_all(name_, LeafListener::View::newest);
    leaves_.for_each_pending([&](std::string_view leaf, std::string_view) {
      listener->note_leaf(name_, leaf, LeafListener::View::newest);
    });
  }
  if (changed_documents_ != nullptr) {
    if (is_showing_pass()) changed_documents_->note_all();
    leaves_.for_each_pending(
        [&](std::string_view leaf, std::string_view) { changed_documents_->note(leaf, leaves_.count()); });
  }
  records_.undo(log_);
  const KeyspaceRecords::Snapshot& persisted = records_.persisted();
  actors_.truncate(persisted.actor_count);  // Nothing that remains refers to later actors.
  version_.undo(persisted.version, persisted.digests.context, persisted.frontier);
  leaves_.undo(persisted.leaf_count);
  leaf_digests_.undo(persisted.digests.state);
  feed_.undo();
  work_.indexes.forget(*this);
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

void KeyspaceState::cut_oldest(const LogEntry& oldest) {
  const bool recorded = log_.begin() < records_.recorded().log_end;
  log_.pop_front(oldest);
  if (in_memory() || !recorded) return;
  records_.cut_log({oldest.actor, oldest.first});
  note_unrecorded();
}

void KeyspaceState::drop_from_log(std::uint64_t from, absl::FunctionRef<bool(const LogEntry&)> is_dropped) {
  std::deque<OwnedLogEntry> entries;
  for (std::uint64_t number = from; number < log_.end(); ++number) entries.emplace_back(log_[number]);
  log_.truncate(from);
  for (const OwnedLogEntry& owned : entries)
    if (const LogEntry entry = owned.get(); !is_dropped(entry)) log_.append(entry);
  if (!in_memory()) records_.take_back_log(from, std::move(entries));
  note_unrecorded();
}

// ---- passes on disk ----

void KeyspaceState::stage(std::string bytes) {
  records_.stage(std::move(bytes));
  note_unrecorded();
}

void KeyspaceState::clear_staged() {
  records_.clear_staged();
  note_unrecorded();
}

void KeyspaceState::open_staging(StagingArea::State stored) {
  if (leaves_.staging_area() != nullptr) return;
  leaves_.open_staging_area(stored);
  work_.passes.enter(*this);
}

StagingArea& KeyspaceState::await_staging() {
  open_staging(StagingArea::State::hidden);
  leaves_.staging_area()->await_record();
  note_unrecorded();
  return *leaves_.staging_area();
}

Result<bool> KeyspaceState::tidy_slice() {
  auto has_tidied = leaves_.tidy_staging_area(work_.passes.slice_bytes());
  if (has_tidied && *has_tidied) note_unrecorded();
  return has_tidied;
}

bool KeyspaceState::is_showing_pass() const {
  const StagingArea* const area = leaves_.staging_area();
  return area != nullptr && area->state() == StagingArea::State::shown &&
         area->persisted_state() != StagingArea::State::shown;
}

void KeyspaceState::close_staging() {
  leaves_.close_staging_area();
  work_.passes.leave(*this);
}

void KeyspaceState::show_merged(const std::vector<Digest>& ranges, std::int64_t count) {
  work_.snapshots.note_all(*this);
  await_staging().show();
  if (work_.listener != nullptr) work_.listener->note_all(name_, LeafListener::View::newest);
  leaf_digests_.count_ranges(ranges);
  leaves_.set_count(leaves_.count() + static_cast<std::size_t>(count));
  work_.indexes.forget(*this);
}

}  // namespace syncline
