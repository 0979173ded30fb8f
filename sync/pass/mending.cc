// Restores leaves whose stored records were lost (R-DUR-6).
//
// Of a lost leaf only the key is known. The state digest minus all readable leaves also gives the sum of the
// lost leaves' hashes. The peer's copies of the lost leaves are taken unchanged if they add up to this sum.
// They are also taken if the peer's version includes ours, because the peer then has the effect of every row
// that we had. Otherwise they are merged with those of earlier passes, until the log has each row that
// they lack. All other leaves of the pass are merged as usual.
//
// Of a lost range, the keys are unknown. Only a full pass, a pass for its bounds, and the log name them.
//
// The digest describes the lost leaves only while our version covers nothing newer there. If a pass brings
// newer rows of lost leaves and can't repair them, forget_what_was_lost() spoils the digest. Otherwise an
// older copy could match it and bring back removed data.
#include "sync/pass/mending.h"

#include <algorithm>

#include "sync/pass/lost_bounds.h"
#include "sync/pass/merging.h"

namespace syncline {
namespace {

// Returns the earlier copies of the lost leaves, merged with those of a peer that has this version.
LostCopies merge_copies(const KeyspaceState& keyspace, const LostCopies* earlier,
                        const absl::flat_hash_map<std::string_view, std::string_view>& told,
                        const LocalVersion& version) {
  const LostLeaves& lost = keyspace.leaves().lost();
  const bool has_all = earlier != nullptr && earlier->keys == lost.waiting();
  LostCopies copies = has_all ? *earlier : LostCopies(lost.list(), keyspace.version());
  const auto in_earlier = [&](const IndexedDot& dot) { return copies.version.contains(dot); };
  const auto in_theirs = [&](const IndexedDot& dot) { return version.contains(dot); };
  MergedRuns runs;
  for (const auto& [leaf, value] : told) copies.values[std::string(leaf)];
  for (auto& [leaf, copy] : copies.values) {
    const auto theirs = told.find(leaf);
    runs.read(copy, copies.version, theirs == told.end() ? std::string_view() : theirs->second, version,
              pending_counter);
    merge_into(runs.merged, runs.mine, in_earlier, runs.theirs, in_theirs);
    std::string merged;
    LeafValueWriter value(merged);
    for (const IndexedLive& run : runs.merged) value.add(run);
    copy = std::move(merged);
  }
  copies.version.merge(version);
  return copies;
}

// Applies the rows that the copies lack from the log. Returns false, and changes nothing, if the log doesn't
// have all of them.
bool complete_from_log(LostCopies& copies, const KeyspaceState& keyspace) {
  const RecentLog& log = keyspace.log();
  for (const IndexedDot& last : copies.needed.since(copies.version))
    if (!log.covers(last.actor, copies.version[last.actor] + 1, last.counter)) return false;
  LeafValues values = copies.values;
  for (std::uint64_t number = log.begin(); number < log.end(); ++number) {
    const LogEntry entry = log[number];
    const auto is_missing = [&](std::uint64_t counter) {
      return copies.version[entry.actor] < counter && counter <= copies.needed[entry.actor];
    };
    add_lost_leaves(entry, keyspace.leaves().lost(), values);
    if (entry.whole) {
      if (is_missing(entry.first)) replay(entry, values);
      continue;
    }
    // A pass brought these rows, so the log has only their leaves.
    bool lacks_row = false;
    entry.for_each_name([&](const RowName& row) {
      const std::uint64_t first = std::max(row.dot.counter, copies.version[entry.actor] + 1);
      if (first < row.dot.counter + row.count && is_missing(first) && values.contains(row.leaf))
        lacks_row = true;
    });
    if (lacks_row) return false;
  }
  copies.values = std::move(values);
  return true;
}

}  // namespace

// The sum of several hashes can't be split, so a pass repairs all lost leaves or none.
Result<Mender::Plan> Mender::prepare(const StagedPass& pass) const {
  Plan plan;
  const std::size_t waiting = keyspace_.leaves().lost().waiting();
  if (waiting == 0) return plan;
  auto& told = plan.told;
  for_each_staged(pass, [&](const StagedChunk&, std::string_view leaf, std::string_view value) {
    if (keyspace_.leaves().lost().waits(leaf)) told[leaf] = value;
    return true;
  });
  plan.outdates_lost = (pass.full || !told.empty()) && !keyspace_.version().includes(pass.version());
  const LostLeaves& lost = keyspace_.leaves().lost();
  const bool has_all = pass.full || (told.size() == waiting && !lost.has_ranges()) ||
                       (!pass.lost_bounds.empty() && pass.lost_bounds == lost_bounds(lost));
  if (pass.is_repair() || !has_all) return plan;
  Digest whole;
  for (const auto& [leaf, value] : told) whole += keyspace_.leaf_digests().hash_value(LeafHash(leaf), value);
  if (const auto measured = measure_lost(plan); !measured) return tl::unexpected(measured.error());
  // If the scan found more damage, the pass may say nothing about those leaves.
  if (keyspace_.leaves().lost().waiting() > waiting) return prepare(pass);
  if (whole != plan.lost_sum && !pass.version().includes(keyspace_.version())) {
    plan.copies = std::make_unique<LostCopies>(merge_copies(keyspace_, copies_.get(), told, pass.version()));
    if (!complete_from_log(*plan.copies, keyspace_)) return plan;
    for (const auto& [leaf, value] : plan.copies->values) told[leaf] = value;
  }
  plan.mends = true;
  return plan;
}

Result<void> Mender::measure_lost(Plan& plan) const {
  plan.lost_count = keyspace_.leaves().count();
  plan.lost_sum = keyspace_.leaf_digests().sum();
  return keyspace_.leaves().scan_sound({}, [&](std::string_view leaf, std::string_view value) {
    --plan.lost_count;
    plan.lost_sum -= keyspace_.leaf_digests().hash_value(LeafHash(leaf), value);
    return true;
  });
}

Result<Mender::Plan> Mender::prepare_copy(LostCopies& copy) {
  Plan plan;
  copy.needed = keyspace_.version();
  complete_from_log(copy, keyspace_);  // If the log is too short, the copy may still be current.
  Digest sum;
  std::size_t count = 0;
  for (const auto& [leaf, value] : copy.values) {
    if (!keyspace_.leaves().lost().waits(leaf)) return Plan();
    plan.told[leaf] = value;
    sum += keyspace_.leaf_digests().hash_value(LeafHash(leaf), value);
    count += value.empty() ? 0U : 1U;
  }
  if (awaited_ != nullptr && sum != *awaited_) return plan;
  if (const auto measured = measure_lost(plan); !measured) return tl::unexpected(measured.error());
  awaited_ = std::make_unique<Digest>(plan.lost_sum);
  plan.mends = sum == plan.lost_sum && count == plan.lost_count;
  return plan;
}

// Keeps the copies that peers have sent, although they may lack some rows. The version covers their dots, so
// the next pass from here would otherwise remove them at those peers.
Result<Mender::Plan> Mender::prepare_absence() const {
  Plan plan;
  if (const auto measured = measure_lost(plan); !measured) return tl::unexpected(measured.error());
  if (copies_ != nullptr) {
    plan.copies = std::make_unique<LostCopies>(*copies_);
    for (const auto& [leaf, value] : plan.copies->values)
      if (keyspace_.leaves().lost().waits(leaf)) plan.told[leaf] = value;
  }
  plan.mends = true;
  return plan;
}

std::size_t Mender::mend(Plan& plan) {
  if (!plan.mends) {
    if (plan.outdates_lost) keyspace_.forget_what_was_lost();
    if (plan.copies != nullptr) {
      copies_ = std::move(plan.copies);
    } else if (plan.outdates_lost) {
      // These copies fit no version any more, so they can repair nothing. But giving up must keep them.
      if (copies_ == nullptr)
        copies_ = std::make_unique<LostCopies>(std::vector<std::string>(), keyspace_.version());
      copies_->keys = 0;
      for (const auto& [leaf, theirs] : plan.told) copies_->values[std::string(leaf)] = theirs;
    }
    return 0;
  }
  copies_.reset();
  awaited_.reset();
  LeafValues repaired;
  for (const std::string& leaf : keyspace_.leaves().lost().list()) repaired[leaf];
  for (const auto& [leaf, theirs] : plan.told) repaired[std::string(leaf)] = theirs;
  keyspace_.replace_lost(repaired, plan.lost_sum, plan.lost_count);
  return repaired.size();
}

}  // namespace syncline
