#include "sync/engine.h"

#include <algorithm>
#include <utility>

#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "sync/engine/engine_impl.h"
#include "sync/keyspace/log_cutting.h"
#include "sync/names/names.h"
#include "sync/pass/sliced_merge.h"
#include "sync/state/live_views.h"
#include "sync/transaction/change_limits.h"

namespace syncline {

Engine::Impl::Impl(const EngineOptions& chosen, LeafSource* source_) : EngineParts(chosen), source(source_) {
  scratch.drift_max = options.drift_max;
  scratch.judged = &edits;
  scratch.terms = &write_rules;
  const std::size_t wanted =
      options.pass_memory_bytes > 0 ? options.pass_memory_bytes : std::size_t{16} << 20;
  work.passes = {source != nullptr ? source->staging() : nullptr,
                 std::min(wanted, options.staged_bytes_max / 2)};
  work.indexes.keep_older(options.index_memory_bytes);
  scratch.options = &options;
  scratch.growth_unchecked = growth_within_limits(options);
  scratch.leaf_limits = {options.key_bytes_max, options.value_bytes_max, tuning_of(options).path_depth_max,
                         options.change_bytes_max};
}

std::unique_ptr<OpenKeyspace> Engine::Impl::make_keyspace(std::string name) {
  return std::make_unique<OpenKeyspace>(std::move(name), options, source, work, names, fronts);
}

Engine::Engine(EngineOptions options) : Engine(std::make_unique<Impl>(std::move(options), nullptr)) {}
Engine::Engine(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Engine::~Engine() = default;

Result<KeyspaceState*> Engine::open_keyspace(std::string_view name) {
  if (KeyspaceState* known = find_keyspace(name)) return known;
  auto added = add_keyspace(name);
  if (added) impl_->admission.holding().note_opened(name);
  return added;
}

Result<OpenKeyspace*> Engine::add_keyspace(std::string_view name) {
  if (!is_keyspace_name(name))
    return failure(Errc::invalid_argument, "the name of a keyspace must have 1 to 1024 bytes");
  if (auto refused = impl_->grants.refusal(*this, name)) return tl::unexpected(std::move(*refused));
  if (awaits_drop(name))
    return failure(Errc::storage, fmt::format("the store still contains the dropped keyspace \"{}\"", name));
  if (impl_->keyspaces.size() >= tuning_of(impl_->options).keyspaces_max)
    return failure(Errc::limit, "there are already as many keyspaces as a replica can hold: drop one");
  auto keyspace = impl_->make_keyspace(std::string(name));
  keyspace->stability.take_members(impl_->members.of(name));
  impl_->delivery.note_news(*keyspace);
  impl_->grants.note_opened_or_dropped(name);
  OpenKeyspace& added = impl_->keyspaces.add(std::move(keyspace));
  impl_->audiences.note_opened(added.name());
  if (const auto grant = impl_->grants.entry(name); grant && grant->access == Access::read)
    impl_->own.note_access(added, Access::read);
  return &added;
}

bool Engine::awaits_drop(std::string_view name) const {
  const auto& dropped = impl_->records.dropped;
  return std::find(dropped.begin(), dropped.end(), name) != dropped.end();
}

Result<KeyspaceState*> Engine::begin_trial(std::string_view name) {
  if (impl_->trial.keyspace != nullptr)
    return failure(Errc::invalid_argument, "another keyspace is on trial: call end_trial() first");
  if (find_keyspace(name) != nullptr)
    return failure(Errc::invalid_argument, "only a new keyspace can be on trial: call open_keyspace()");
  auto added = add_keyspace(name);
  if (added) impl_->trial = {*added};
  return added;
}

bool Engine::is_on_trial(const KeyspaceState& keyspace) const {
  return &keyspace == impl_->trial.keyspace && !impl_->trial.is_stored;
}

bool Engine::end_trial(bool keeps) {
  const auto [keyspace, is_stored] = std::exchange(impl_->trial, {});
  if (keyspace == nullptr) return false;
  if (keeps || is_stored) {
    impl_->admission.holding().note_opened(keyspace->name());
    return true;
  }
  if (impl_->work.listener != nullptr) impl_->work.listener->note_discard(keyspace->name());
  impl_->work.forget(*keyspace, keyspace->leaves());
  impl_->keyspaces.remove(*keyspace);
  return false;
}

KeyspaceState* Engine::find_keyspace(std::string_view name) { return impl_->keyspaces.find(name); }

std::size_t Engine::keyspace_count() const { return impl_->keyspaces.size(); }

std::vector<std::string> Engine::keyspace_names() const {
  std::vector<std::string> names;
  names.reserve(impl_->keyspaces.size());
  for (const auto& keyspace : impl_->keyspaces.all()) names.push_back(keyspace->name());
  std::sort(names.begin(), names.end());
  return names;
}

std::vector<std::string> Engine::keyspace_names_under(std::string_view prefix) const {
  return impl_->keyspaces.names_under(prefix);
}

Result<void> Engine::drop_keyspace(std::string_view name) {
  OpenKeyspace* const keyspace = impl_->keyspaces.find(name);
  if (keyspace == nullptr) return failure(Errc::invalid_argument, "no keyspace of that name");
  impl_->sessions.note_drop(*keyspace);
  keyspace->writers.retire_lent();
  impl_->refused.note_dropped(*keyspace);
  impl_->spares.note_dropped(keyspace->name());
  if (impl_->source != nullptr) impl_->records.dropped.push_back(keyspace->name());
  if (impl_->work.listener != nullptr) impl_->work.listener->note_drop(keyspace->name());
  impl_->work.forget(*keyspace, keyspace->leaves());
  for (PendingRecords::InFlight& record : impl_->records.in_flight) std::erase(record.keyspaces, keyspace);
  impl_->admission.holding().note_dropped(name);
  impl_->beacons.table().forget(name);
  impl_->delivery.forget(*keyspace);
  impl_->grants.note_opened_or_dropped(name);
  impl_->keyspaces.remove(*keyspace);
  // This replica no longer has what it acknowledged, so it must count as another member from now on.
  retire_member_id();
  return {};
}

Result<std::optional<std::string_view>> KeyspaceReading::find(const KeyspaceState& keyspace,
                                                              std::string_view leaf) const {
  auto found = impl().shows_persisted ? keyspace.leaves().find_persisted(leaf) : keyspace.leaves().find(leaf);
  if (!found) impl().report_lost(keyspace);
  return found;
}

Result<void> Engine::scan(const KeyspaceState& keyspace, std::string_view from,
                          absl::FunctionRef<bool(std::string_view, std::string_view)> visit) const {
  return scan_prefix(keyspace, {}, from, visit);
}

Result<void> KeyspaceReading::scan_prefix(
    const KeyspaceState& keyspace, std::string_view prefix, std::string_view from,
    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) const {
  auto scanned = impl().shows_persisted ? keyspace.leaves().scan_persisted(from, visit, prefix)
                                        : keyspace.leaves().scan(from, visit, prefix);
  if (!scanned) impl().report_lost(keyspace);
  return scanned;
}

std::string KeyspaceReading::step_back(const KeyspaceState& keyspace, std::string_view end,
                                       std::size_t count) const {
  return keyspace.leaves().step_back(end, count);
}

[[gnu::flatten]] void KeyspaceReading::for_each_live(const KeyspaceState& keyspace, std::string_view value,
                                                     absl::FunctionRef<void(const LiveDotView&)> fn) const {
  IndexedLive only;
  read_only_dot(value, only);
  if (only.count == 1) return fn(view_of(only, keyspace.actors()));
  for (const LiveDotView& view : sorted_views(value, keyspace.actors())) fn(view);
}

[[gnu::flatten]] void KeyspaceReading::read_live(const KeyspaceState& keyspace, std::string_view value,
                                                 std::vector<LiveDotView>& live) const {
  IndexedLive only;
  read_only_dot(value, only);
  if (only.count == 0) {
    live = sorted_views(value, keyspace.actors());
    return;
  }
  live.resize(1);
  LiveDotView& view = live.front();
  view.dot.actor = keyspace.actors()[only.dot.actor], view.dot.counter = only.dot.counter;
  view.stamp = only.payload.stamp, view.bytes = only.payload.bytes;
}

Version KeyspaceReading::version(const KeyspaceState& keyspace) const {
  return to_version(keyspace, impl().shows_persisted ? keyspace.persisted_version() : keyspace.version());
}
std::uint64_t KeyspaceReading::version_hash(const KeyspaceState& keyspace) const {
  return (impl().shows_persisted ? keyspace.persisted_digests() : keyspace.digests()).context.low;
}
Version Engine::persisted_version(const KeyspaceState& keyspace) const {
  return to_version(keyspace, keyspace.persisted_version());
}
DigestPair Engine::digests(const KeyspaceState& keyspace) const {
  return impl_->shows_persisted ? keyspace.persisted_digests() : keyspace.digests();
}
DigestPair Engine::persisted_digests(const KeyspaceState& keyspace) const {
  return keyspace.persisted_digests();
}

std::optional<ActorId> KeyspaceReading::own_actor(const KeyspaceState& keyspace) const {
  const std::uint32_t self = impl().keyspaces.of(keyspace).self();
  if (self == ActorTable::none) return std::nullopt;
  return keyspace.actors()[self];
}

ActorId Engine::reserve_actor(KeyspaceState& keyspace) {
  return keyspace.actors()[impl_->own.writer(impl_->keyspaces.of(keyspace))];
}

KeyspaceRecord Engine::head_record(KeyspaceState& keyspace) const {
  OpenKeyspace& copied = impl_->keyspaces.of(keyspace);
  KeyspaceRecord record = copied.head_record();
  record.log = LogPurge(copied, impl_->names).kept();
  return record;
}

Result<void> Engine::restore_head(KeyspaceState& keyspace, KeyspaceHead& head) {
  return impl_->keyspaces.of(keyspace).restore(head);
}

std::optional<std::uint64_t> Engine::made_at(const KeyspaceState& keyspace, const Dot& dot) const {
  const auto entry = keyspace.log().find(keyspace.actors().find(dot.actor), dot.counter);
  return entry && entry->whole ? std::optional(entry->hlc) : std::nullopt;
}

Doubts& Engine::doubts() { return impl_->doubts; }

bool Engine::holds(std::string_view name) const { return impl_->admission.holding().covers(name); }

Result<DigestPair> Engine::recompute_digests(const KeyspaceState& keyspace) const {
  DigestPair pair;
  for (const IndexedDot& entry : keyspace.version().since({}))
    pair.context += hash_entry(keyspace.actors()[entry.actor], entry.counter);
  const auto scanned = keyspace.leaves().scan({}, [&](std::string_view leaf, std::string_view value) {
    for_each_live_in(value, [&](const IndexedLive& live) {
      pair.state += hash_live(leaf, keyspace.actors()[live.dot.actor], live.dot.counter, live.payload.stamp,
                              live.payload.bytes);
    });
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  return pair;
}

std::uint64_t KeyspaceReading::repairs(const KeyspaceState& keyspace) const {
  return impl().shows_persisted ? keyspace.persisted_repairs() : keyspace.repairs();
}
std::uint64_t KeyspaceReading::restore_number() const { return impl().restore_number; }
void Engine::note_replaced(KeyspaceState& keyspace, std::uint64_t repairs) {
  keyspace.set_repairs(repairs + 1);
}
std::size_t Engine::leaf_count(const KeyspaceState& keyspace) const { return keyspace.leaves().count(); }
std::size_t Engine::leaf_memory_bytes(const KeyspaceState& keyspace) const {
  return keyspace.leaves().memory_bytes();
}
std::size_t Engine::log_bytes(const KeyspaceState& keyspace) const { return keyspace.log().bytes(); }
void Engine::cut_log(KeyspaceState& keyspace, std::size_t bytes, bool keeps_unsent) {
  impl_->reports.cut_log(impl_->keyspaces.of(keyspace), bytes,
                         keeps_unsent ? std::max(bytes, impl_->options.log_unsent_bytes_max) : bytes);
}
void Engine::watch_log_growth(std::size_t bytes) { impl_->reports.watch_log_growth(bytes); }
bool Engine::take_log_growth() { return impl_->reports.take_log_growth(); }
void Engine::drop_indexes() { impl_->work.indexes.forget_all(); }
void Engine::watch(KeyspaceState& keyspace, bool on) { keyspace.feed().watch(on); }
void Engine::watch_only(KeyspaceState& keyspace, std::shared_ptr<const WatchedLeaves> leaves) {
  keyspace.feed().watch(true, std::move(leaves));
}

void Engine::listen(LeafListener* listener) { impl_->work.listener = listener; }

bool Engine::for_each_unpersisted(const KeyspaceState& keyspace, std::size_t leaves_max,
                                  absl::FunctionRef<void(std::string_view)> visit) const {
  if (keyspace.is_showing_pass()) return false;
  std::size_t count = 0;
  keyspace.leaves().for_each_pending([&](std::string_view leaf, std::string_view) {
    if (++count <= leaves_max) visit(leaf);
  });
  return count <= leaves_max;
}

Result<bool> Engine::distrust(KeyspaceState& keyspace, std::string_view leaf) {
  if (!is_leaf_key(leaf)) return failure(Errc::invalid_argument, "not a leaf key");
  const bool lost = keyspace.lose(leaf);
  impl_->report_lost(keyspace);
  return lost;
}

Result<bool> Engine::distrust_range(KeyspaceState& keyspace, std::string_view leaf, std::string_view from,
                                    std::string_view end) {
  const LeafRange range{std::string(from), std::string(end)};
  if (!is_leaf_key(leaf) || !range.contains(leaf))
    return failure(Errc::invalid_argument, "not a leaf key of the range");
  const bool lost = keyspace.lose(leaf, range);
  impl_->report_lost(keyspace);
  return lost;
}

Result<ScrubProgress> Engine::scrub(KeyspaceState& keyspace, std::size_t leaves_max) {
  const auto scrubbed = keyspace.scrub(leaves_max);
  impl_->report_lost(keyspace);
  if (!scrubbed) return tl::unexpected(scrubbed.error());
  impl_->reports.metrics().leaves_scrubbed += scrubbed->leaves;
  if (scrubbed->unsound) {
    ++impl_->reports.metrics().divergence_detected;
    impl_->reports.notice(Notice::Kind::divergence_detected, keyspace,
                          "some leaves aren't what was written: repairing them with a peer");
  }
  return ScrubProgress{scrubbed->leaves, scrubbed->finished, !scrubbed->unsound};
}

void Engine::restart_scrub(KeyspaceState& keyspace) { keyspace.restart_scrub(); }

std::vector<std::string> Engine::lost_leaves(const KeyspaceState& keyspace) const {
  return keyspace.leaves().lost().list();
}

bool Engine::is_unsound(const KeyspaceState& keyspace) const {
  return keyspace.leaf_digests().is_distrusted();
}

Result<void> Engine::give_up_lost_at(KeyspaceState& keyspace, Time now) {
  return impl_->intake.give_up_lost(impl_->keyspaces.of(keyspace), now);
}

Result<void> Engine::give_up_lost(KeyspaceState& keyspace) {
  return give_up_lost_at(keyspace, {.wall = Hlc::to_wall(impl_->clock.last())});
}

void Engine::set_read_only(bool on) {
  if (on == impl_->admission.is_read_only()) return;
  impl_->admission.set_read_only(on);
  impl_->delivery.set_store_stopped(on);
  for (const auto& each : impl_->keyspaces.all()) each->note_change();  // Devices that wait must hear of it.
}
std::uint64_t Engine::generation() const { return impl_->sessions.generation() + impl_->sessions.drops(); }
void Engine::hold(std::vector<std::string> prefixes, std::size_t keyspaces_max) {
  impl_->admission.holding() = HeldKeyspaces(std::move(prefixes), keyspaces_max);
  for (const auto& keyspace : impl_->keyspaces.all())
    impl_->admission.holding().note_opened(keyspace->name());
}
HeldKeyspaces& Engine::holding() { return impl_->admission.holding(); }
std::uint64_t Engine::news() const { return impl_->reports.news(); }

std::uint64_t Engine::for_each_changed(std::uint64_t since, absl::FunctionRef<void(std::string_view)> visit) {
  ChangeOrder& changes = impl_->work.changes;
  changes.for_each_since(since,
                         [&](ChangeOrder::Item& item) { visit(static_cast<KeyspaceState&>(item).name()); });
  return changes.end();
}

void Engine::for_each_opened(std::size_t count, absl::FunctionRef<void(std::string_view)> visit) const {
  const auto all = impl_->keyspaces.all();
  for (std::size_t place = count; place < all.size(); ++place) visit(all[place]->name());
}

std::uint64_t Engine::drops() const { return impl_->sessions.drops(); }

bool Engine::pause_intake(const std::string& keyspace, bool is_paused) {
  if (!impl_->admission.holding().set_paused(keyspace, is_paused)) return false;
  if (OpenKeyspace* const found = impl_->keyspaces.find(keyspace)) found->note_change();
  return true;
}

bool Engine::has_events() const {
  return !impl_->reports.events().empty() || !impl_->work.losing.empty() || impl_->reports.have_logs_grown();
}

std::optional<EngineEvent> Engine::poll_event() {
  for (const LeafStore* const leaves : std::exchange(impl_->work.losing, {}))
    impl_->report_lost(*find_keyspace(leaves->keyspace()));
  return impl_->reports.events().poll();
}

const EngineMetrics& Engine::metrics() const {
  impl_->reports.metrics().changes_waiting = impl_->work.changes_waiting;
  return impl_->reports.metrics();
}

const EngineOptions& Engine::options() const { return impl_->options; }

void Engine::runs_of(const KeyspaceState& keyspace, std::string_view value, std::vector<DotRun>& runs) const {
  read_runs(value, keyspace.actors(), runs);
}

Result<const sequence::Index*> KeyspaceReading::index(const KeyspaceState& keyspace,
                                                      std::string_view object) const {
  if (impl().hides_newest(keyspace, object)) {
    auto stored = keyspace.indexes().persisted().read(keyspace, object);
    if (!stored) impl().report_lost(keyspace);
    return stored;
  }
  Result<void> scanned;
  const auto scan_pages = [&](std::string_view prefix, const sequence::PageVisit& visit) {
    std::vector<DotRun> runs;
    scanned = scan_prefix(keyspace, prefix, prefix, [&](std::string_view leaf, std::string_view value) {
      if (!leaf.starts_with(prefix)) return false;
      read_runs(value, keyspace.actors(), runs);
      visit(leaf, runs);
      return true;
    });
  };
  const sequence::Index& found = keyspace.indexes().read(keyspace, object, std::cref(scan_pages));
  if (scanned) return &found;
  keyspace.indexes().forget_object(keyspace, object);
  return tl::unexpected(scanned.error());
}

std::optional<counter::Sum> KeyspaceReading::kept_sum(const KeyspaceState& keyspace,
                                                      std::string_view object) const {
  KeptSums& sums = impl().shown_sums();
  const FollowedSum* const kept = sums.empty() ? nullptr : sums.find(keyspace, object);
  return kept != nullptr ? std::optional(kept->sum()) : std::nullopt;
}

bool KeyspaceReading::is_sum_behind(const KeyspaceState& keyspace, std::string_view object) const {
  return impl().shown_sums().is_behind(keyspace, object);
}

void Engine::keep_index_during(absl::FunctionRef<void()> other_reads) {
  impl_->work.indexes.keep_last_during(other_reads);
}

bool Engine::is_in_memory() const { return impl_->source == nullptr; }

bool Engine::can_share_reads(const KeyspaceState& keyspace) const {
  return is_in_memory() && keyspace.leaves().lost().empty();
}

void KeyspaceReading::keep_sum(const KeyspaceState& keyspace, std::string_view object) const {
  impl().shown_sums().keep(keyspace, object);
}

}  // namespace syncline
