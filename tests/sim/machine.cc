#include "tests/sim/machine.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/replica/engine_parts.h"
#include "sync/state/replayed_leaves.h"
#include "sync/tuning.h"
#include "tests/sim/document_edits.h"
#include "tests/sim/sequence_checks.h"

namespace syncline::sim {
namespace {

// Returns the live dots that the first change of an actor wrote, by the recent log.
std::vector<LeafChange> first_change_of(const ActorId& actor, const Engine& engine,
                                        const KeyspaceState& keyspace) {
  const auto entry = keyspace.log().find(keyspace.actors().find(actor), 1);
  if (!entry) return {};
  LeafValues values;
  entry->for_each_name([&](const RowName& row) { values[std::string(row.leaf)]; });
  replay(*entry, values);
  std::vector<LeafChange> changes;
  for (const auto& [leaf, value] : values) {
    LeafChange& change = changes.emplace_back();
    change.leaf = leaf;
    engine.for_each_live(keyspace, value, [&](const LiveDotView& live) {
      change.after.push_back({live.dot, {live.stamp, std::string(live.bytes)}});
    });
  }
  return changes;
}

}  // namespace

// ---- process ----

bool Machine::start() {
  const Defect defect = run.options.defect;
  const Origin from = std::exchange(origin, Origin::unproven_disk);
  const bool reuses = from == Origin::memory || (defect == Defect::restores_a_backup && life != 0);
  if (!reuses)
    for (std::uint64_t& word : identity.entropy) word = run.streams.entropy.next();
  if (defect == Defect::clones_an_identity) identity.entropy = {1, 2, 3, life};
  if (from != Origin::memory)
    for (std::uint8_t& byte : identity.node) byte = static_cast<std::uint8_t>(run.streams.entropy.next());
  std::fill_n(identity.node.begin(), identity.node.size() / 2, static_cast<std::uint8_t>(number + 1));
  EngineOptions options = run.shape.engine;
  tune(options).entropy = identity.entropy;
  if (run.options.slices) options.pass_memory_bytes = 400;
  if (Disk* const disk = this->disk()) {
    const bool trusts = from != Origin::unproven_disk || defect == Defect::trusts_any_disk;
    if (!trusts && defect != Defect::keeps_old_writers) disk->forget_writers();
    auto restored = Engine::restore(options, *disk, trusts ? disk->proven_head() : disk->head());
    if (!restored) {
      run.found("a machine can't start from its disk: " + to_string(restored.error()));
      return false;
    }
    engine = std::move(*restored);
    for (const KeyspaceHead& head : disk->head().keyspaces)
      if (!head.staged.empty()) run.reach(Mark::pass_restaged);
  } else {
    engine = std::make_unique<Engine>(options);
  }
  ++life;
  moved = 0;
  if (run.shape.is_writer(number))
    SYNCLINE_ASSERT(engine->write_as(writer_prefix(number), time()).has_value());
  open_keyspaces();
  return true;
}

AccessRules Machine::rules_for(std::uint32_t peer) const {
  if (run.options.devices && (run.shape.is_writer(peer) || run.shape.is_liar(peer)))
    return run.policies.rules(number, peer);
  if (!run.shape.is_writer(peer)) return {};
  const bool reads = run.chaos && mix(run.schedule.now(), peer) % 4 == 0;
  return {{{"*", reads ? Access::read : Access::write}}, writer_prefix(peer)};
}

void Machine::open_keyspaces() {
  for (const std::string& name : run.shape.keyspaces[number]) {
    const auto opened = engine->open_keyspace(name);
    SYNCLINE_ASSERT(opened.has_value());
    OpenKeyspace& keyspace = keyspaces[name];
    keyspace.state = *opened;
    keyspace.view = {};
    engine->watch(**opened, is_watched());
  }
}

void Machine::note_shown() {
  for (const auto& [name, keyspace] : keyspaces) {
    SafeChanges& safe = EngineParts::of(*engine).keyspaces.of(*keyspace.state).safe;
    showed_unsafe = showed_unsafe || safe.has_shown_unsafe(keyspace.state->log());
  }
}

void Machine::stop() {
  if (!engine) return;
  note_shown();
  const EngineMetrics& metrics = engine->metrics();
  run.reach(Mark::duplicate_change, metrics.changes_duplicate);
  run.reach(Mark::early_dropped, metrics.early_dropped);
  run.reach(Mark::log_cut, metrics.log_cut);
  run.reach(Mark::log_cut_stable, metrics.log_cut_stable);
  run.reach(Mark::digest_pass, metrics.digest_passes);
  run.reach(Mark::leaf_mended, metrics.leaves_mended);
  engine.reset();
}

SessionSetup Machine::session_options() const {
  SessionSetup session = run.shape.session;
  session.node = identity.node;
  session.address = "replica-" + std::to_string(number);
  session.attached = run.shape.has_feeds && number % 2 == 1;
  session.has_hubs = run.shape.lost_hub.has_value() || (run.options.devices && !session.attached);
  return session;
}

Version Machine::kept_version(const std::string& name) const {
  return storage ? storage->disk.version(name) : engine->persisted_version(*keyspaces.at(name).state);
}

Version Machine::promised_version(const std::string& name) const {
  const KeyspaceState& keyspace = *keyspaces.at(name).state;
  std::vector<Version::Entry> promised = engine->persisted_version(keyspace).entries();
  if (!storage) return Version::of(std::move(promised));
  for (const Record& record : storage->waiting)
    for (const KeyspaceRecord& part : record.keyspaces) {
      if (part.name != name) continue;
      for (const IndexedDot& lowered : part.lowered)
        for (auto& [actor, counter] : promised)
          if (actor == keyspace.actors()[lowered.actor]) counter = std::min(counter, lowered.counter);
    }
  return Version::of(std::move(promised));
}

// ---- work after an event ----

void Machine::collect_records() {
  if (engine->is_untidy()) static_cast<void>(engine->tidy());  // If a read fails, the next call tries again.
  while (auto record = engine->poll_record()) {
    for (const KeyspaceRecord& part : record->keyspaces)
      if (part.shows_merged == true) run.reach(Mark::pass_sliced);
    const std::uint64_t sequence = record->sequence;
    storage->waiting.push_back(std::move(*record));
    if (run.options.defect == Defect::acknowledges_before_storing) engine->handle_persisted(sequence);
  }
}

bool Machine::commit() {
  const bool held = storage->commit(*engine, identity);
  for (const auto& [name, leaf] : storage->stored) keyspaces.at(name).view.mirror.touch(leaf);
  return held;
}

void Machine::take_events() {
  while (const auto event = engine->poll_event()) {
    if (const auto* notice = std::get_if<Notice>(&*event)) check_notice(*notice);
    const auto* changed = std::get_if<LeavesChanged>(&*event);
    if (changed == nullptr || !storage) continue;
    // The leaves of such a pass were stored before the record that shows them.
    if (run.options.slices && !changed->origin && is_watched()) continue;
    for (const ChangedLeaf& leaf : changed->leaves)
      if (!is_watched() || !storage->stored.contains({changed->keyspace, leaf.leaf}))
        run.found("a watcher got an event for a leaf that wasn't stored just now");
  }
  if (storage) storage->stored.clear();
}

void Machine::check_notice(const Notice& notice) {
  using Kind = Notice::Kind;
  const Shape& shape = run.shape;
  if (notice.kind == Kind::amnesia) run.reach(Mark::amnesia_noticed);
  if (notice.kind == Kind::dot_reused) run.reach(Mark::dot_reuse_noticed);
  if (notice.kind == Kind::divergence_detected) run.reach(Mark::divergence_repaired);
  if (shape.is_loose() || shape.has(Fault::rot)) return;
  const bool clocks_lie = shape.has(Fault::step) || shape.has(Fault::drift) || shape.has(Fault::freeze) ||
                          shape.has(Fault::night);
  if (notice.kind == Kind::clock_drift && clocks_lie) return run.reach(Mark::clock_drift_noticed);
  if (notice.kind == Kind::divergence_detected || notice.kind == Kind::repair_kept ||
      notice.kind == Kind::dot_reused || notice.kind == Kind::amnesia || notice.kind == Kind::clock_drift)
    run.found("a false alarm: " + notice.detail);
}

// ---- checks ----

// Handles own changes that the engine moved to a fresh actor, because another store had used their dots. The
// version went back for that.
void Machine::check_moved() {
  const std::uint64_t now = engine->metrics().changes_moved;
  if (std::exchange(moved, now) == now) return;
  if (!run.shape.is_loose())
    return run.found("own changes were moved although no other store wrote under that actor");
  for (auto& [name, keyspace] : keyspaces) {
    const auto changes = keyspace.view.mirror.refresh(*engine, *keyspace.state, true, true);
    Version before = std::exchange(keyspace.view.version, engine->version(*keyspace.state));
    const auto self = engine->own_actor(*keyspace.state);
    if (!self) continue;
    // While a leaf is lost, the mirror can't read what the move wrote.
    const bool is_damaged = !engine->lost_leaves(*keyspace.state).empty();
    run.oracles.find(name)->second.note_made(
        *self, 0, keyspace.view.version.counter(*self),
        is_damaged ? first_change_of(*self, *engine, *keyspace.state) : changes);
    if (is_damaged || !has_page_of(changes, *self)) continue;
    run.reach(Mark::sequence_moved);
    before.raise(*self, keyspace.view.version.counter(*self));
    const bool also_merged = !before.includes(keyspace.view.version);
    if (!also_merged) run.found(check_content_stayed(*engine, *keyspace.state, changes));
  }
  run.reach(Mark::work_moved);
}

void Machine::check(bool thorough) {
  check_moved();
  for (auto& [name, keyspace] : keyspaces) {
    if (run.violation) return;
    if (keyspace.state->is_showing_pass()) keyspace.view.mirror.forget();
    Oracle& oracle = run.oracles.find(name)->second;
    run.found(oracle.check(keyspace.view, *engine, *keyspace.state, thorough, run.shape.is_loose()));
    if (!thorough || run.violation) continue;
    const OperationLimits& written = run.shape.operations;
    if (written.has_sequences || written.has_documents) run.found(check_indexes(*engine, *keyspace.state));
    if (written.has_documents) run.found(check_record(*engine, *keyspace.state, run.shape.is_loose()));
  }
}

void Machine::check_disk() {
  if (!storage) return;
  for (const auto& [name, keyspace] : keyspaces) {
    if (engine->persisted_version(*keyspace.state) != storage->disk.version(name))
      run.found("the persisted version isn't the disk's");
    const KeyspaceHead* head = storage->disk.keyspace(name);
    if (head != nullptr && engine->persisted_digests(*keyspace.state) != head->digests)
      run.found("the persisted digests aren't the disk's");
  }
}

void Machine::check_caps() {
  for (const auto& [name, keyspace] : keyspaces) {
    // The log keeps changes that aren't on disk yet, or that no peer has. Writers and hubs keep those that
    // only one hub has.
    const RecentLog& log = keyspace.state->log();
    const bool kept_seed =
        log.begin() < log.end() && log[log.begin()].is_own() && is_seed(*keyspace.state, log[log.begin()]);
    const OwnWork& own_work = EngineParts::of(*engine).keyspaces.of(*keyspace.state).own_work;
    const bool may_exceed =
        kept_seed || (storage && !storage->waiting.empty()) || !own_work.all_sent() || run.shape.has_writers;
    if (!may_exceed && engine->log_bytes(*keyspace.state) > run.shape.engine.log_bytes_max)
      run.found("the recent log is larger than its budget");
  }
  if (tuning_of(run.shape.engine).early_bytes_max == 0 && engine->metrics().changes_waiting != 0)
    run.found("changes wait where there is no room for any");
}

}  // namespace syncline::sim
