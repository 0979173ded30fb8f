// Hands out records for the store, and handles what became of them.
#include <algorithm>
#include <utility>

#include "sync/engine/engine_impl.h"

namespace syncline {
namespace {

// Sorts keyspaces in records and notices.
bool precedes(const KeyspaceState* a, const KeyspaceState* b) { return a->name() < b->name(); }

// Returns a keyspace whose staging area can be tidied now, or null.
KeyspaceState* find_untidy(const PassRoom& room, const KeyspaceTable& keyspaces) {
  for (KeyspaceState* const user : room.users())
    if (keyspaces.of(*user).passes.slot().merge() == nullptr && !user->leaves().staging_area()->is_waiting())
      return user;
  return nullptr;
}

}  // namespace

bool Engine::has_unrecorded_drops() const { return !impl_->records.dropped.empty(); }

bool Engine::has_record() const {
  const std::vector<KeyspaceState*>& parts = impl_->work.unrecorded;
  return has_unrecorded_drops() || std::any_of(parts.begin(), parts.end(),
                                               [](const KeyspaceState* part) { return part->has_record(); });
}

bool Engine::is_persisted(const KeyspaceState& keyspace) const { return !keyspace.has_unpersisted(); }

// In memory, both views are equal, and other threads may be reading.
void Engine::show_persisted(bool on) {
  if (!is_in_memory()) impl_->shows_persisted = on;
}

std::optional<Record> Engine::poll_record() {
  Impl& impl = *impl_;
  std::vector<KeyspaceState*> parts = std::exchange(impl.work.unrecorded, {});
  std::erase_if(parts, [](const KeyspaceState* keyspace) { return !keyspace->has_record(); });
  if (parts.empty() && impl.records.dropped.empty()) return std::nullopt;  // Callers poll after each event.
  std::sort(parts.begin(), parts.end(), precedes);
  parts.erase(std::unique(parts.begin(), parts.end()), parts.end());
  Record record;
  record.sequence = impl.records.sequence + 1;
  record.hlc = impl.clock.last();
  const auto drop = [&record](const std::string& name) {
    KeyspaceRecord& dropped = record.keyspaces.emplace_back();
    dropped.name = name;
    dropped.dropped = true;
  };
  std::vector<std::string> gone = std::exchange(impl.records.dropped, {});
  for (const std::string& name : gone) drop(name);
  for (KeyspaceState* const keyspace : parts)
    record.keyspaces.push_back(impl.keyspaces.of(*keyspace).take_record(record.sequence));
  impl.records.in_flight.push_back({record.sequence, std::move(parts), std::move(gone)});
  ++impl.records.sequence;
  return record;
}

void Engine::handle_persisted(std::uint64_t sequence) {
  auto& in_flight = impl_->records.in_flight;
  if (in_flight.empty() || in_flight.front().sequence != sequence) return;
  const std::vector<KeyspaceState*> keyspaces = std::move(in_flight.front().keyspaces);
  in_flight.pop_front();
  for (KeyspaceState* const state : keyspaces) {
    OpenKeyspace& keyspace = impl_->keyspaces.of(*state);
    if (&keyspace == impl_->trial.keyspace) impl_->trial.is_stored = true;
    if (keyspace.handle_persisted(sequence)) {
      impl_->sessions.end_move();
      impl_->sessions.invalidate();  // Sessions that began since the move told peers the old version.
    }
    impl_->reports.queue_events(keyspace);
  }
}

void Engine::handle_failed(const Error& error) { impl_->fail_commit(error); }

void Engine::Impl::fail_commit(const Error& error) {
  ++reports.metrics().commits_failed;
  told.note_failed_commit();
  for (const PendingRecords::InFlight& record :
       std::exchange(records.in_flight, {}))  // Still on disk: drop them later.
    records.dropped.insert(records.dropped.end(), record.dropped.begin(), record.dropped.end());
  std::vector<OpenKeyspace*> undone;
  for (const auto& keyspace : keyspaces.all()) {
    keyspace->passes.handle_failed(error);
    if (keyspace->has_unpersisted()) undone.push_back(keyspace.get());
  }
  sessions.end_all_moves();
  sessions.invalidate();
  std::sort(undone.begin(), undone.end(), precedes);
  for (OpenKeyspace* const keyspace : undone) {
    keyspace->undo();
    delivery.forget(*keyspace);
    reports.notice(Notice::Kind::commit_failed, *keyspace, to_string(error));
  }
}

// ---- passes on disk ----

bool Engine::awaits_slice() const { return impl_->intake.awaits_slice(); }

bool Engine::is_untidy() const { return find_untidy(impl_->work.passes, impl_->keyspaces) != nullptr; }

Result<void> Engine::tidy() {
  KeyspaceState* const keyspace = find_untidy(impl_->work.passes, impl_->keyspaces);
  if (keyspace == nullptr) return {};
  const auto has_tidied = keyspace->tidy_slice();
  if (!has_tidied) return tl::unexpected(has_tidied.error());
  if (*has_tidied) return {};
  keyspace->close_staging();
  return {};
}

std::vector<PassProgress> Engine::passes(Time now) const {
  std::vector<PassProgress> all;
  for (const auto& keyspace : impl_->keyspaces.all())
    if (auto progress = keyspace->passes.progress(now.monotonic)) all.push_back(std::move(*progress));
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.keyspace < b.keyspace; });
  return all;
}

}  // namespace syncline
