// Restores leaves whose stored records were lost (R-DUR-6).
//
// Of a lost leaf only the key is known. The state digest minus all readable leaves also gives the sum of the
// lost leaves' hashes. The peer's copies of the lost leaves are taken unchanged if they add up to this sum.
// They are also taken if the peer's version includes ours, because the peer then has the effect of every row
// that we had. Otherwise they are merged with those of earlier passes, until the log has each row that
// they lack (lost_copies.h). All other leaves of the pass are merged as usual.
//
// Of a lost range, the keys are unknown. Only a full pass and the log can name them.
//
// The digest describes the lost leaves only while our version covers nothing newer there. If a pass brings
// newer rows of lost leaves and can't repair them, forget_what_was_lost() spoils the digest. Otherwise an
// older copy could match it and bring back removed data.
#include <algorithm>

#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "sync/keyspace_work.h"
#include "sync/pass/merging.h"
#include "sync/state/digest.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

// Returns the earlier copies of the lost leaves, merged with those of a peer that has this version.
LostCopies merge_copies(const KeyspaceState& keyspace,
                        const absl::flat_hash_map<std::string_view, std::string_view>& told,
                        const LocalVersion& version) {
  const LostLeaves& lost = keyspace.leaves.lost();
  const LostCopies* const earlier = keyspace.passes.copies.get();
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
  const RecentLog& log = keyspace.log;
  for (const IndexedDot& last : copies.needed.since(copies.version))
    if (!log.covers(last.actor, copies.version[last.actor] + 1, last.counter)) return false;
  LeafValues values = copies.values;
  for (std::uint64_t number = log.begin(); number < log.end(); ++number) {
    const LogEntry entry = log[number];
    const auto is_missing = [&](std::uint64_t counter) {
      return copies.version[entry.actor] < counter && counter <= copies.needed[entry.actor];
    };
    add_lost_leaves(entry, keyspace.leaves.lost(), values);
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

std::string describe_leaf(std::string_view leaf) {
  const auto parsed = parse_leaf_key(leaf);
  return parsed ? fmt::format("a leaf under key \"{}\"", parsed->key) : std::string("a leaf");
}

// Decides whether the pass can repair the lost leaves, and computes the digest of all others. The sum of
// several hashes can't be split, so a pass repairs all lost leaves or none.
Result<void> KeyspaceState::prepare_mending(Merging& merging) const {
  const std::size_t waiting = leaves.lost().waiting();
  if (waiting == 0) return {};
  const StagedPass& pass = merging.pass;
  auto& told = merging.told;
  for_each_staged(pass, [&](const StagedChunk&, std::string_view leaf, std::string_view value) {
    if (leaves.lost().waits(leaf)) told[leaf] = value;
    return true;
  });
  merging.outdates_lost = (pass.full || !told.empty()) && !version().includes(pass.version());
  const bool has_all = pass.full || (told.size() == waiting && !leaves.lost().has_ranges());
  if (pass.is_repair() || !has_all) return {};
  Digest whole;
  for (const auto& [leaf, value] : told) whole += leaf_digests.hash_value(LeafHash(leaf), value);
  merging.count_without_lost = 0;
  merging.without_lost = {};
  const auto scanned = leaves.scan_sound({}, [&](std::string_view leaf, std::string_view value) {
    ++merging.count_without_lost;
    merging.without_lost += leaf_digests.hash_value(LeafHash(leaf), value);
    return true;
  });
  if (!scanned) return scanned;
  // If the scan found more damage, the pass may say nothing about those leaves.
  if (leaves.lost().waiting() > waiting) return prepare_mending(merging);
  whole += merging.without_lost;
  if (whole != leaf_digests.sum() && !pass.version().includes(version())) {
    merging.copies = std::make_unique<LostCopies>(merge_copies(*this, told, pass.version()));
    if (!complete_from_log(*merging.copies, *this)) return {};
    for (const auto& [leaf, value] : merging.copies->values) told[leaf] = value;
  }
  merging.state_before = leaf_digests.sum();
  merging.count_before = leaves.count();
  merging.mends = true;
  return {};
}

void KeyspaceState::forget_what_was_lost() { leaf_digests.set_sum(LeafDigests::unknown); }

// Prepares to merge a repair of a keyspace that lost data. The digests then match the leaves that are here.
Result<void> KeyspaceState::begin_repair() {
  if (leaf_digests.knows_missing()) return {};
  const auto count = leaf_digests.recount();
  if (!count) return tl::unexpected(count.error());
  if (leaves.lost().waiting() > 0) forget_what_was_lost();  // Or the digest would say: they were absent.
  leaves.set_count(*count);
  note_unrecorded();
  return {};
}

// Takes the peer's copies of the lost leaves. Call it after the rest of the pass was written.
void KeyspaceState::mend(Merging& merging) {
  if (!merging.mends) {
    if (merging.outdates_lost) forget_what_was_lost();
    if (merging.outdates_lost || merging.copies != nullptr) passes.copies = std::move(merging.copies);
    return;
  }
  passes.copies.reset();
  leaf_digests.forget_ranges();  // They include the lost leaves.
  leaf_digests.restart_scrub();
  Digest sum = leaf_digests.sum();
  sum -= merging.state_before;
  leaf_digests.set_sum(sum += merging.without_lost);
  leaves.set_count(leaves.count() - merging.count_before + merging.count_without_lost);
  LeafValues repaired;
  for (const std::string& leaf : leaves.lost().list()) repaired[leaf];
  for (const auto& [leaf, theirs] : merging.told) repaired[std::string(leaf)] = theirs;
  for (const auto& [leaf, theirs] : repaired) {
    const LeafHash hash(leaf);
    leaf_digests.count(hash, leaf_digests.hash_value(hash, theirs));
    put_leaf(leaf, leaves.place_of_absent(leaf), theirs);
    leaves.mend(leaf);
    ++merging.outcome.mended;
  }
  if (in_memory()) leaves.handle_persisted_in_memory();
}

}  // namespace syncline
