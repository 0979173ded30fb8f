#include "sync/keyspace/open_keyspace.h"

#include <utility>

#include "sync/names/names.h"

namespace syncline {

OpenKeyspace::OpenKeyspace(std::string its_name, const EngineOptions& options, LeafSource* source,
                           KeyspaceWork& work, const OwnNames& names, FrontLinks& fronts)
    : KeyspaceState(std::move(its_name), source, work),
      writers(*this, own_work, names, fronts, tuning_of(options).stores_pending),
      deliveries(*this, writers, tuning_of(options).has_one_hub),
      changes(*this, writers, prints.kept(), deliveries, delivery, held, tuning_of(options).early_bytes_max,
              work.changes_waiting) {}

bool OpenKeyspace::is_unused() const {
  return !was_used_ && LocalVersion().includes(version()) && !name().starts_with("syncline.") &&
         !has_votes(name()) && !is_agreed(name());
}

void OpenKeyspace::note_use() {
  if (is_unused()) note_change();
  was_used_ = true;
}

void OpenKeyspace::end_sessions() {
  own_work.close_all_links();
  safe.clear();
  mender.forget_copies();  // The version may have gone back.
}

Result<void> OpenKeyspace::restore(KeyspaceHead& head) {
  if (auto restored = restore_head(head); !restored) return restored;
  if (head.self && *head.self >= actors().size())
    return failure(Errc::damaged, "the store's own actor isn't in its list of actors");
  if (head.self) own_work.write_as(*head.self);
  const auto rest = delivery.restore(head.unsent, held);
  if (!rest) return tl::unexpected(rest.error());
  auto unsent = OwnWork::from_bytes(deliveries.take_bytes(*rest), actors().size());
  if (!unsent) return tl::unexpected(unsent.error());
  if (!head.self)
    for (OwnWork::Unsent& each : *unsent) each.copied = true;
  own_work.set_unsent(std::move(*unsent));
  for (const auto& [actor, bytes] : head.prints)
    if (actor >= actors().size() || !prints.kept().restore(actor, bytes))
      return failure(Errc::damaged, "stored fingerprints of changes can't be read");
  if (auto restored = writers.restore(head); !restored) return restored;
  if (!delivery.has_met_hub() && deliveries.access() < Access::carry) delivery.infer_first_sync();
  if (head.log_later_max == 0)
    if (auto restored = restore_log(head.log); !restored) return restored;
  return passes.restore(head);
}

Result<void> OpenKeyspace::restore_log(std::vector<LogRecord>& records) {
  drop_gathered();
  return gather_log(records).and_then([this] { return join_older(); });
}

Result<void> OpenKeyspace::gather_log(std::vector<LogRecord>& records) {
  return gather_older(records, [this](const LogEntry& entry) {
    if (entry.is_own() && is_seed(*this, entry)) own_work.note_seed(entry.actor);
  });
}

KeyspaceRecord OpenKeyspace::take_record(std::uint64_t sequence) {
  KeyspaceRecord record = begin_record(sequence);
  record.unsent =
      delivery.begin_record(sequence, held) + OwnWork::to_bytes(own_work.unsent()) + deliveries.to_bytes();
  record.must_sync = held.begin_record(sequence);
  record.writers = writers.begin_record();
  record.prints = prints.kept().take_changed();
  if (self() != ActorTable::none) record.self = self();
  return record;
}

KeyspaceRecord OpenKeyspace::head_record() {
  KeyspaceRecord record;
  record.name = name();
  for (std::uint32_t i = 0; i < actors().size(); ++i) record.actors.push_back(actors()[i]);
  record.version = persisted_version().since({});
  record.digests = persisted_digests();
  record.frontier = persisted_frontier();
  record.leaf_count = leaves().count();
  if (repairs() > 0) record.repairs = repairs();
  prints.add_own();  // Without them, this store would take a copy for another writer's.
  record.prints = prints.kept().all();
  record.unsent = delivery.to_bytes() + OwnWork::to_bytes(own_work.unsent()) + deliveries.to_bytes();
  return record;
}

bool OpenKeyspace::handle_persisted(std::uint64_t sequence) {
  const Digest context_before = persisted_digests().context;
  const std::uint64_t passes_before = persisted_passes();
  const std::optional<bool> took_back = end_record(sequence);
  if (!took_back) return false;
  const bool has_changes = persisted_digests().context != context_before;
  writers.handle_persisted();
  held.handle_persisted(sequence);
  delivery.handle_persisted(sequence, has_changes);
  if (has_changes && persisted_passes() > passes_before) passes.end_pause();
  return *took_back;
}

void OpenKeyspace::undo() {
  undo_records();
  changes.drop_early();
  passes.end();
  passes.clear_stored();
  writers.undo();
  held.undo();
  end_sessions();
  prints.kept().undo(version(), actors().size());
  delivery.undo(version());
  stability.clear();
}

}  // namespace syncline
