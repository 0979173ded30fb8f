// Merges a pass into a keyspace.
//
// Each leaf is merged against the sender's version at the moment when it was read. In a full pass, a missing
// leaf counts as empty. In a digest pass, the last version counts for all leaves: the digest proves that they
// are the sender's at that version, and an earlier one could lack a dot that has come and gone since.
//
// A repair never removes anything (I6): what only this replica has stays here, or is written again if the
// sender wouldn't take it.
#include "sync/pass/merging.h"

#include <algorithm>

#include "sync/keyspace_work.h"
#include "sync/pass/dot_bits.h"
#include "sync/pass/pass_basis.h"
#include "sync/rules/pass_check.h"
#include "sync/state/dot_ranges.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

namespace {

constexpr auto by_dot = [](const RowName& a, const RowName& b) { return a.dot < b.dot; };

// Returns how many dots from `dot` on the version has.
std::uint64_t known_from(const LocalVersion& version, const IndexedDot& dot) {
  return version.contains(dot) ? version[dot.actor] - dot.counter + 1 : 0;
}

}  // namespace

bool has_any(const LocalVersion& version, std::string_view value) {
  bool has = false;
  for_each_run_in(value, [&](const IndexedLive& run) { has = has || version.contains(run.dot); });
  return has;
}

void MergedRuns::read(std::string_view my_value, const LocalVersion& my_version, std::string_view their_value,
                      const LocalVersion& their_version, std::uint64_t dots_max) {
  parse_leaf(my_value, mine);
  parse_leaf(their_value, theirs);
  const auto is_long = [](const IndexedLive& run) { return run.count > 1; };
  if (std::any_of(mine.begin(), mine.end(), is_long) || std::any_of(theirs.begin(), theirs.end(), is_long)) {
    const auto add = [&](std::vector<IndexedLive>& to, IndexedLive run, const LocalVersion* other) {
      while (run.count > 0) {
        const std::uint64_t known = other != nullptr ? known_from(*other, run.dot) : 0;
        to.push_back(run.take(std::min(known > 0 ? known : run.count, dots_max)));
      }
    };
    const std::size_t my_runs = mine.size();
    merged = mine;
    merged.insert(merged.end(), theirs.begin(), theirs.end());
    mine.clear();
    theirs.clear();
    const std::span<const IndexedLive> both(merged);
    align_runs(both.first(my_runs), both.subspan(my_runs),
               [&](const IndexedLive* my, const IndexedLive* their) {
                 if (my != nullptr) add(mine, *my, their == nullptr ? &their_version : nullptr);
                 if (their != nullptr) add(theirs, *their, my == nullptr ? &my_version : nullptr);
               });
  }
  merged.clear();
}

bool KeyspaceState::names_all_since(const LocalVersion& base) const {
  const auto missing = persisted_version().since(base);
  return std::all_of(missing.begin(), missing.end(), [&](const IndexedDot& last) {
    return log.covers(last.actor, base[last.actor] + 1, last.counter);
  });
}

// Returns whether a change in our log removed the dot. If so, a repair that keeps the dot undoes the removal.
bool KeyspaceState::was_removed_by_log(Merging& merging, IndexedDot dot) const {
  if (!merging.removed_by_log) {
    merging.removed_by_log.emplace();
    ChangeReader reader;
    for (std::uint64_t number = log.begin(); number < log.end(); ++number) {
      if (!log[number].whole) continue;
      for (const RowView& row : reader.read(log[number]).rows)
        merging.removed_by_log->insert(merging.removed_by_log->end(), row.removed.begin(), row.removed.end());
    }
    sort_and_join(*merging.removed_by_log);
  }
  return has_any_of(*merging.removed_by_log, dot);
}

bool KeyspaceState::is_named_elsewhere(std::string_view leaf, IndexedDot dot) const {
  bool elsewhere = false;
  log.for_each_name(dot.actor, dot.counter, dot.counter,
                    [&](const RowName& row) { elsewhere = row.leaf != leaf; });
  return elsewhere;
}

// Returns whether the sender has this dot live at another leaf. That also means a dot was used twice.
bool KeyspaceState::is_live_elsewhere(Merging& merging, std::string_view leaf, IndexedDot dot) const {
  // The caller has found that the newest copy of this leaf lacks the dot.
  if (merging.live_dots != nullptr) return merging.live_dots->contains(dot);
  if (!merging.staged_live) {
    auto& live = merging.staged_live.emplace();
    for (const StagedChunk& chunk : merging.pass.chunks)
      for (const auto& [key, value] : chunk.leaves)
        for_each_run_in(value, [&, at = std::string_view(key)](const IndexedLive& run) {
          if (version().contains(run.dot)) live.push_back({run.dot, at, run.count});
        });
    std::stable_sort(live.begin(), live.end(), by_dot);
  }
  const auto& live = *merging.staged_live;
  const auto after = std::upper_bound(live.begin(), live.end(), RowName{dot, {}}, by_dot);
  if (after == live.begin()) return false;
  const RowName& run = *std::prev(after);
  return run.dot.actor == dot.actor && dot.counter - run.dot.counter < run.count && run.leaf != leaf;
}

Result<void> KeyspaceState::merge_leaf(Merging& merging, std::string_view leaf, std::string_view theirs,
                                       const LocalVersion& theirs_version) {
  if (leaves.lost().waits(leaf)) return {};  // mend() handles it.
  const auto found = leaves.find_for_write(leaf);
  if (!found) return tl::unexpected(found.error());
  const std::string_view mine = found->value;
  if (mine == theirs) return {};
  const bool is_all_new = mine.empty() && !has_any(version(), theirs);
  const std::string_view merged =
      is_all_new ? theirs : merge_values(merging, leaf, mine, theirs, theirs_version);
  if (merged == mine) return {};
  const rules::PassCheck* const check = merging.pass.check.get();
  if (check != nullptr)
    if (auto allowed = check->check_changed(leaf, mine.empty()); !allowed) return allowed;
  merging.changed = true;
  if (in_memory() && check == nullptr) {
    write_merged(leaf, *found, merged);
  } else {
    merging.edits.push_back({std::string(leaf), std::string(mine), std::string(merged)});
  }
  return {};
}

// The result is valid until the next leaf is merged or changed.
std::string_view KeyspaceState::merge_values(Merging& merging, std::string_view leaf, std::string_view mine,
                                             std::string_view theirs, const LocalVersion& theirs_version) {
  Merged& outcome = merging.outcome;
  const bool repair = merging.pass.is_repair();
  MergedRuns& runs = merging.runs;
  runs.read(mine, version(), theirs, theirs_version,
            repair ? 1 : pending_counter);  // A repair judges each dot.
  const auto mine_covers = [&](const IndexedDot& dot) {
    if (!version().contains(dot)) return false;
    const bool reused = is_named_elsewhere(leaf, dot);
    if (reused) ++outcome.reused;
    if (repair && !reused) {
      ++outcome.kept;
      if (was_removed_by_log(merging, dot)) outcome.resurrected.emplace_back(std::string(leaf), dot);
    }
    return !repair && !reused;
  };
  const auto theirs_covers = [&](const IndexedDot& dot) {
    if (!theirs_version.contains(dot)) return false;
    const bool reused = is_live_elsewhere(merging, leaf, dot);
    if (reused) ++outcome.reused;
    // The sender takes no repair from a replica that may not carry.
    if (repair && deliveries.access() < Access::carry) {
      const auto live = std::find_if(runs.mine.begin(), runs.mine.end(),
                                     [&](const IndexedLive& each) { return each.dot == dot; });
      outcome.only_here.push_back({std::string(leaf), live->payload.stamp, std::string(live->payload.bytes)});
      return true;
    }
    if (repair && !reused) ++outcome.kept;
    return !repair && !reused;
  };
  merge_into(runs.merged, runs.mine, mine_covers, runs.theirs, theirs_covers);
  work_.editor.copy({});
  for (const IndexedLive& run : runs.merged) work_.editor.add(run);
  return work_.value;
}

// Merges the absence of leaves. A full pass has all leaves of the sender, so a leaf that is missing between
// two of them didn't exist there.
//
// An absent leaf is judged by the first round's chunk that covers its key. If a later round brings the leaf,
// that round decides.
Result<void> KeyspaceState::merge_absent(Merging& merging) {
  std::vector<std::pair<std::string, const StagedChunk*>> absent;
  const auto newest = newest_of(merging.pass);
  const auto& chunks = merging.pass.chunks;
  std::size_t end = 1;
  while (end < chunks.size() && !chunks[end].new_round) ++end;  // Chunks of the first round.
  std::size_t at = 0;
  std::size_t leaf_at = 0;
  const auto scanned = leaves.scan_sound({}, [&](std::string_view leaf, std::string_view) {
    for (;;) {
      const auto& sent = chunks[at].leaves;
      while (leaf_at < sent.size() && sent[leaf_at].first < leaf) ++leaf_at;
      if (leaf_at < sent.size() || at + 1 == end) break;
      ++at;
      leaf_at = 0;
    }
    const auto& sent = chunks[at].leaves;
    const bool here = leaf_at < sent.size() && sent[leaf_at].first == leaf;
    if (!here && !(newest && newest->contains(leaf))) absent.emplace_back(leaf, &chunks[at]);
    return true;
  });
  if (!scanned) return scanned;
  for (const auto& [leaf, chunk] : absent)
    if (const auto merged = merge_leaf(merging, leaf, {}, chunk->version); !merged) return merged;
  return {};
}

Result<void> KeyspaceState::check_context(const LocalVersion& theirs, const DigestPair& digests) const {
  Digest context = version_.digest();  // Starts from our digest and replaces the entries that differ.
  for (const auto& [from, to] : {std::pair(&version(), &theirs), std::pair(&theirs, &version())}) {
    for (const auto& [actor, counter] : to->since(*from)) {
      const Digest greater = hash_entry(actors[actor], counter);
      const Digest less = (*from)[actor] > 0 ? hash_entry(actors[actor], (*from)[actor]) : Digest{};
      to == &version() ? (context -= greater) += less : (context += greater) -= less;
    }
  }
  if (context != digests.context)
    return failure(Errc::malformed, "a pass whose version doesn't match its digest");
  return {};
}

Result<void> KeyspaceState::check_digests(const StagedPass& pass) const {
  if (auto checked = check_context(pass.version(), pass.digests); !checked || !pass.full) return checked;
  Digest state;
  for_each_staged(pass, [&](const StagedChunk&, std::string_view leaf, std::string_view value) {
    state += leaf_digests.hash_value(LeafHash(leaf), value);
    return true;
  });
  if (state != pass.digests.state)
    return failure(Errc::malformed, "a full pass that doesn't add up to its digest");
  return {};
}

// Merges each leaf of the pass with ours. Reads all leaves before it writes any.
Result<void> KeyspaceState::merge_leaves(Merging& merging) {
  const StagedPass& pass = merging.pass;
  Result<void> merged;
  if (pass.full && !(in_memory() && leaves.count() == 0)) merged = merge_absent(merging);
  if (!merged) return merged;
  for_each_staged(pass, [&](const StagedChunk& chunk, std::string_view leaf, std::string_view value) {
    merged = merge_leaf(merging, leaf, value, pass.by_digests ? pass.version() : chunk.version);
    return merged.has_value();
  });
  if (merged && pass.basis != nullptr) merged = merge_touched(merging);
  if (!merged) return merged;
  for (const Merging::Edit& edit : merging.edits)
    write_merged(edit.leaf, in_memory() ? leaves.find_in_memory(edit.leaf) : FoundLeaf{edit.before, {}},
                 edit.merged);
  return {};
}

// Puts a full pass into a keyspace that never had data, so there is nothing to merge with. Frees each chunk's
// leaves once they are written. So a new replica needs little memory beside its state.
void KeyspaceState::load_leaves(StagedPass& pass) {
  const auto newest = newest_of(pass);
  // check_digests() has shown what the leaves add up to. Only the digests of ranges need them hashed again.
  const bool needs_hashes = !in_memory() || leaf_digests.ranges() != nullptr;
  if (Digest sum = leaf_digests.sum(); !needs_hashes) leaf_digests.set_sum(sum += pass.digests.state);
  const FoundLeaf absent;  // Without a position, the table appends ascending keys and needn't search.
  for (StagedChunk& chunk : pass.chunks) {
    for (const auto& [leaf, value] : chunk.leaves) {
      if (value.empty() || (newest && newest->at(leaf) != &chunk)) continue;
      needs_hashes ? write_merged(leaf, absent, value) : put_leaf(leaf, absent, value);
    }
    if (!newest) chunk.leaves = decltype(chunk.leaves)();  // Otherwise `newest` refers to them.
  }
}

Result<KeyspaceState::Merged> KeyspaceState::merge_pass(StagedPass& pass) {
  Merging merging(pass);
  if (const auto checked = check_digests(pass); !checked) {
    if (!pass.has_other_senders) return tl::unexpected(checked.error());
    merging.outcome.disagrees = true;  // The senders' states may differ at one version.
    return std::move(merging.outcome);
  }
  const LocalVersion before = version();
  if (pass.basis != nullptr) {
    const auto agrees = basis_agrees(pass);
    if (!agrees) return tl::unexpected(agrees.error());
    if (!*agrees) {
      merging.outcome.disagrees = true;
      return std::move(merging.outcome);
    }
  }
  const bool restores = leaf_digests.is_distrusted() && pass.is_repair();
  if (restores)
    if (const auto begun = begin_repair(); !begun) return tl::unexpected(begun.error());
  const Digest sum_before = leaf_digests.sum();
  if (const auto prepared = prepare_mending(merging); !prepared) return tl::unexpected(prepared.error());
  feed.begin(name, {}, 0, false);
  const bool is_first =
      pass.full && !pass.is_repair() && version().size() == 0 && leaves.count() == 0 && leaves.lost().empty();
  if (is_first) {
    log_pass(pass, before);
    load_leaves(pass);
  } else if (const auto merged = merge_leaves(merging); !merged) {
    return tl::unexpected(merged.error());
  }
  mend(merging);
  if (pass.is_repair() || merging.mends) work_.indexes.forget(*this);  // They may know what was lost.
  if (restores) leaf_digests.handle_repaired(sum_before, pass.version().includes(before));
  if (!is_first) log_pass(pass, before);
  return end_merge(merging, pass.frontier);
}

// Raises the version, after all leaves of a pass were written.
KeyspaceState::Merged KeyspaceState::end_merge(Merging& merging,
                                               const std::vector<std::uint32_t>& their_frontier) {
  const StagedPass& pass = merging.pass;
  merge_version(pass.version(), their_frontier);
  const Merged& outcome = merging.outcome;
  if (outcome.mended > 0 || (merging.changed && (pass.is_repair() || outcome.reused > 0))) ++passes.repairs;
  ++passes.merged;
  if (in_memory()) passes.pause.reset();  // Otherwise the disk must take the pass first.
  note_unrecorded();
  handle_written();
  return std::move(merging.outcome);
}

void KeyspaceState::log_pass(const StagedPass& pass, const LocalVersion& before) {
  // The names of a large keyspace would fill the log. Peers that need them get a full pass instead.
  constexpr std::size_t names_of_full_max = 65'536;
  std::vector<RowName> names;
  const auto add = [&](RowName row) {
    row.take(known_from(before, row.dot));
    if (row.count > 0) names.push_back(row);
  };
  for (const StagedChunk& chunk : pass.chunks) {
    for (const auto& [leaf, value] : chunk.leaves)
      for_each_run_in(value, [&, key = std::string_view(leaf)](const IndexedLive& run) {
        add({run.dot, key, run.count});
      });
    for (const auto& [range, leaf] : chunk.dead) add({range.first(), leaf, range.count});
    if (pass.full && names.size() > names_of_full_max) return;
  }
  if (!std::is_sorted(names.begin(), names.end(), by_dot)) std::sort(names.begin(), names.end(), by_dot);
  make_name_entries(names, [this](const LogEntry& entry) { log.append(entry); });
}

}  // namespace syncline
