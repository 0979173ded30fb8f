// The engine's calls for names, fronts, purges and members.
#include <algorithm>

#include "fmt/core.h"
#include "sync/engine/engine_impl.h"
#include "sync/keyspace/log_cutting.h"

namespace syncline {

EngineParts& EngineParts::of(Engine& engine) { return *engine.impl_; }

const FollowedSum* Engine::followed_sum(const KeyspaceState& keyspace, std::string_view prefix) const {
  return impl_->shown_sums().find(keyspace, prefix);
}

std::size_t Engine::frontier_size(const KeyspaceState& keyspace) {
  return keyspace.persisted_frontier().size();
}

std::chrono::milliseconds Engine::changed_at() { return Hlc::to_wall(impl_->clock.last()); }

std::vector<RemovedKeys>& Engine::removed_keys() { return impl_->intake.removed_keys(); }

void Engine::note_use(std::string_view keyspace) {
  if (OpenKeyspace* const found = impl_->keyspaces.find(keyspace)) found->note_use();
}

Result<bool> Engine::take_remains(KeyspaceState& keyspace, LeafValues remains) {
  LostCopies copy(keyspace.leaves().lost().list(), keyspace.version());
  copy.version = keyspace.version();
  for (auto& [leaf, value] : remains)
    if (keyspace.leaves().lost().waits(leaf) && is_leaf_value(value, keyspace.actors().size()))
      copy.values[leaf] = std::move(value);
  EngineParts& parts = *impl_;
  return parts.intake.take_copy(parts.keyspaces.of(keyspace), copy, "intact blocks of this store");
}

Audiences& Engine::audiences() { return impl_->audiences; }
Beacons& Engine::beacons() { return impl_->beacons; }
DeliveryTracker& Engine::delivery_desk() { return impl_->delivery; }
JudgedKeyspaces& Engine::edit_desk() { return impl_->edits; }
bool KeyspaceReading::records_edits(std::string_view keyspace) const { return impl().edits.covers(keyspace); }
KnownGrants& Engine::grants() { return impl_->grants; }
RefusedChanges& Engine::refused_changes() { return impl_->refused; }
SpareIds& Engine::spare_ids() { return impl_->spares; }
ToldFacts& Engine::told() { return impl_->told; }
rules::KnownRules& Engine::rules_desk() { return impl_->write_rules; }

// ---- own work and fronts ----

Result<void> Engine::write_as(const ActorPrefix& prefix, Time now, std::vector<ActorPrefix> former,
                              const std::vector<std::string>& kept) {
  return impl_->own.write_as(prefix, now, std::move(former), kept);
}

constexpr std::string_view own_name_fact = "name";

void Engine::keep_name() {
  const std::optional<ActorPrefix>& name = impl_->names.writes_as;
  impl_->told.set(own_name_fact,
                  name && !is_hub() ? std::string(name->bytes.begin(), name->bytes.end()) : "");
}

void Engine::restore_name() {
  const std::string_view name = impl_->told.find(own_name_fact);
  if (name.size() == sizeof(ActorPrefix))
    std::ranges::copy(name, impl_->names.stored.emplace().bytes.begin());
}

void Engine::declare_hub() { impl_->names.is_hub = true; }

void Engine::declare_ephemeral() { impl_->names.is_ephemeral = true; }

bool Engine::is_ephemeral() const { return impl_->names.is_ephemeral; }

bool Engine::has_store() const { return impl_->source != nullptr; }

bool Engine::is_hub() const { return impl_->names.is_hub; }

std::uint64_t Engine::purge() {
  Impl& impl = *impl_;
  std::uint64_t kept = 0;
  bool ends_sessions = false;
  for (const auto& keyspace : impl.keyspaces.all()) {
    if (keyspace->log().expects_older()) {
      kept += keyspace->log().end();
      continue;
    }
    const bool is_renumbered = LogPurge(*keyspace, impl.names).run();
    if (is_renumbered) impl.sessions.begin_move(*keyspace);
    ends_sessions = ends_sessions || is_renumbered || !keyspace->passes.slot().is_free();
    if (keyspace->passes.slot().parked() != nullptr) keyspace->passes.clear_stored();
    kept += keyspace->log().end() - keyspace->log().begin();
  }
  if (ends_sessions) impl.sessions.invalidate();
  return kept;
}

std::uint64_t Engine::pending(const KeyspaceState& keyspace) const {
  return impl_->keyspaces.of(keyspace).writers.pending();
}

Access Engine::access(const KeyspaceState& keyspace) const {
  return impl_->keyspaces.of(keyspace).deliveries.access();
}

std::vector<Dot> Engine::refused(const KeyspaceState& keyspace) const {
  std::vector<Dot> dots;
  const Deliveries& deliveries = impl_->keyspaces.of(keyspace).deliveries;
  if (deliveries.access() >= Access::write) return dots;
  for (std::uint64_t number = keyspace.log().begin(); number < keyspace.log().end(); ++number) {
    const LogEntry entry = keyspace.log()[number];
    if (deliveries.is_open(entry)) dots.push_back({keyspace.actors()[entry.actor], entry.last()});
  }
  return dots;
}

Result<bool> Engine::can_continue(const KeyspaceState& keyspace, const Loan& loan,
                                  std::uint64_t store) const {
  if (!keyspace.in_memory())
    return failure(Errc::invalid_argument, "only a replica in memory can borrow an actor");
  const OwnWork& own_work = impl_->keyspaces.of(keyspace).own_work;
  const auto borrowed = own_work.borrowed_at();
  if (!borrowed && !keyspace.version().since({}).empty())
    return failure(Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" has data that didn't come from a keeper: borrow before the "
                               "first write",
                               keyspace.name()));
  if (!borrowed) return true;
  // Another front may have had the slot in between.
  return keyspace.actors()[own_work.actor()] == loan.actor &&
         (loan.version.counter(loan.actor) == *borrowed || loan.last_front == store);
}

void Engine::borrow(KeyspaceState& keyspace, const Loan& loan) {
  impl_->write_rules.assume_terms(loan.terms);
  OpenKeyspace& front = impl_->keyspaces.of(keyspace);
  if (front.own_work.borrowed_at()) return;
  front.own_work.borrow(keyspace.actors().intern(loan.actor), loan.version.counter(loan.actor));
  // A keeper takes no pass, so the log must keep each change.
  front.deliveries.set_access(Access::write);
}

bool Engine::is_borrowed(const KeyspaceState& keyspace) const {
  return impl_->keyspaces.of(keyspace).own_work.borrowed_at().has_value();
}

std::uint64_t Engine::pending_changes(const KeyspaceState& keyspace) const {
  const RecentLog& log = keyspace.log();
  std::uint64_t changes = 0;
  for (const IndexedRange& range : impl_->keyspaces.of(keyspace).writers.pending_dots()) {
    std::uint64_t next = log.end();  // A search is slow, and the next change usually has the next number.
    for (std::uint64_t counter = range.counter; counter <= range.last().counter; ++next) {
      ++changes;
      LogEntry entry = next < log.end() ? log[next] : LogEntry();
      if (entry.actor != range.actor || entry.first != counter) {
        const auto found = log.find_number(range.actor, counter);
        if (!found) break;
        entry = log[next = *found];
      }
      counter = entry.last() + 1;
    }
  }
  return changes;
}

bool Engine::is_moving() const { return impl_->sessions.is_moving(); }

std::vector<RefusedWork> Engine::turned_away(Time now) const {
  std::vector<RefusedWork> all = impl_->turned_away.list(now.monotonic);
  std::erase_if(all, [this](const RefusedWork& work) {
    const OpenKeyspace* const keyspace = impl_->keyspaces.find(work.keyspace);
    return !work.keyspace.empty() && (keyspace == nullptr || !keyspace->delivery.keeps_failing());
  });
  return all;
}

// ---- members ----

void Engine::set_members(MemberList members) { set_members_with_shares(std::move(members), {}); }

void Engine::set_members_with_shares(MemberList members, std::map<ActorId, MemberShare> shares) {
  if (!impl_->members.set(std::move(members), std::move(shares))) return;
  impl_->audiences.call_all();
  for (const auto& keyspace : impl_->keyspaces.all())
    keyspace->stability.take_members(impl_->members.of(keyspace->name()));
}

const MemberList& Engine::members() const { return impl_->members.all(); }

const MemberList& Engine::members_of(const KeyspaceState& keyspace) const {
  return impl_->keyspaces.of(keyspace).stability.members();
}

void Engine::retire_member_id() {
  if (OpenKeyspace* list = impl_->keyspaces.find(members_keyspace)) list->writers.forget_self();
}

void Engine::acknowledge(KeyspaceState& keyspace, Time now) {
  impl_->members.acknowledge(impl_->keyspaces.of(keyspace), now);
}

Version Engine::stable_version(const KeyspaceState& keyspace) const {
  Version version;
  for (const IndexedDot& entry : impl_->keyspaces.of(keyspace).stability.stable().since({}))
    version.raise(keyspace.actors()[entry.actor], entry.counter);
  return version;
}

Version Engine::collectable_version(const KeyspaceState& keyspace) const {
  const Stability& stability = impl_->keyspaces.of(keyspace).stability;
  if (!keyspace.version().includes(stability.acknowledgements().stable_heard)) return {};
  return stable_version(keyspace);
}

bool Engine::is_stable(const KeyspaceState& keyspace, const Version& version) const {
  const Stability& stability = impl_->keyspaces.of(keyspace).stability;
  const LocalVersion& stable = stability.stable();
  if (stability.members().empty()) return false;
  return std::all_of(version.entries().begin(), version.entries().end(), [&](const Version::Entry& entry) {
    const std::uint32_t actor = keyspace.actors().find(entry.first);
    return actor != ActorTable::none && stable[actor] >= entry.second;
  });
}

std::optional<std::chrono::milliseconds> Engine::stability_age(const KeyspaceState& keyspace,
                                                               Time now) const {
  const Stability& stability = impl_->keyspaces.of(keyspace).stability;
  if (!stability.closed_at()) return std::nullopt;
  if (stability.stable().includes(keyspace.persisted_version())) return std::chrono::milliseconds(0);
  return now.monotonic - *stability.closed_at();
}

std::vector<std::size_t> Engine::unacknowledged(const KeyspaceState& keyspace) const {
  std::vector<std::size_t> places;
  const Stability& stability = impl_->keyspaces.of(keyspace).stability;
  const Acknowledgements& known = stability.acknowledgements();
  for (std::size_t place = 0; known.is_open() && place < stability.members().size(); ++place)
    if (!known.has(place)) places.push_back(place);
  return places;
}

}  // namespace syncline
