// Each leaf is merged against the sender's version at the moment when it was read. In a full pass, a missing
// leaf counts as empty. In a digest pass, the last version counts for all leaves: the digest proves that they
// are the sender's at that version, and an earlier one could lack a dot that has come and gone since.
//
// A repair never removes anything (I6): what only this replica has stays here, or is written again if the
// sender wouldn't take it. Withheld leaves are no state of this replica, so the sender's replace them. That
// is the merge of the true states, because Intake takes only a full pass whose version includes ours.
#include "sync/pass/merging.h"

#include <algorithm>

#include "sync/pass/dot_bits.h"
#include "sync/pass/pass_basis.h"
#include "sync/pass/pass_check.h"
#include "sync/state/dot_ranges.h"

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

Result<void> check_context(const KeyspaceState& keyspace, const LocalVersion& theirs,
                           const DigestPair& digests) {
  Digest context =
      keyspace.digests().context;  // Starts from our digest and replaces the entries that differ.
  for (const auto& [from, to] :
       {std::pair(&keyspace.version(), &theirs), std::pair(&theirs, &keyspace.version())}) {
    for (const auto& [actor, counter] : to->since(*from)) {
      const Digest greater = hash_entry(keyspace.actors()[actor], counter);
      const Digest less =
          (*from)[actor] > 0 ? hash_entry(keyspace.actors()[actor], (*from)[actor]) : Digest{};
      to == &keyspace.version() ? (context -= greater) += less : (context += greater) -= less;
    }
  }
  if (context != digests.context)
    return failure(Errc::malformed, "a pass whose version doesn't match its digest");
  return {};
}

// Returns whether a change in our log removed the dot. If so, a repair that keeps the dot undoes the removal.
bool PassMerge::was_removed_by_log(IndexedDot dot) {
  if (!removed_by_log_) {
    removed_by_log_.emplace();
    ChangeReader reader;
    for (std::uint64_t number = keyspace_.log().begin(); number < keyspace_.log().end(); ++number) {
      if (!keyspace_.log()[number].whole) continue;
      for (const RowView& row : reader.read(keyspace_.log()[number]).rows)
        removed_by_log_->insert(removed_by_log_->end(), row.removed.begin(), row.removed.end());
    }
    sort_and_join(*removed_by_log_);
  }
  return has_any_of(*removed_by_log_, dot);
}

// Returns whether the sender has this dot live at another leaf. That also means a dot was used twice.
bool PassMerge::is_live_elsewhere(std::string_view leaf, IndexedDot dot) {
  // The caller has found that the newest copy of this leaf lacks the dot.
  if (live_dots_ != nullptr) return live_dots_->contains(dot);
  if (!staged_live_) {
    auto& live = staged_live_.emplace();
    for (const StagedChunk& chunk : pass_.chunks)
      for (const auto& [key, value] : chunk.leaves)
        for_each_run_in(value, [&, at = std::string_view(key)](const IndexedLive& run) {
          if (keyspace_.version().contains(run.dot)) live.push_back({run.dot, at, run.count});
        });
    std::stable_sort(live.begin(), live.end(), by_dot);
  }
  const auto& live = *staged_live_;
  const auto after = std::upper_bound(live.begin(), live.end(), RowName{dot, {}}, by_dot);
  if (after == live.begin()) return false;
  const RowName& run = *std::prev(after);
  return run.dot.actor == dot.actor && dot.counter - run.dot.counter < run.count && run.leaf != leaf;
}

// A pass that the log names has only leaves that were written, and each write replaces what was given up.
Result<void> PassMerge::heed_marks(std::span<const std::string_view> sent, std::uint64_t now) {
  if (!pass_.full && !pass_.by_digests) return {};
  marks_.emplace(keyspace_, pass_.version(), now);
  for (const std::string_view value : sent) marks_->add(value);
  return pass_.full ? Result<void>() : marks_->add_own();
}

// Returns whether the sender may lack a dot of the leaf in `runs_` although no change has removed it. Lost
// leaves hide a stale page from the digest. So a leaf outside of the marks' gaps is in doubt, too, if the
// sender has a write there that was replaced here.
bool PassMerge::was_given_up(std::string_view leaf, const IndexedDot& dot) const {
  const auto is_known = [this](const IndexedLive& run) { return keyspace_.version().contains(run.dot); };
  const auto was_replaced = [this](const IndexedLive& run) {
    return std::none_of(runs_.mine.begin(), runs_.mine.end(),
                        [&](const IndexedLive& own) { return own.dot == run.dot; });
  };
  constexpr std::string_view any_leaf;
  return marks_ && marks_->cover(any_leaf, dot) &&
         std::all_of(runs_.theirs.begin(), runs_.theirs.end(), is_known) &&
         (marks_->cover(leaf, dot) || std::any_of(runs_.theirs.begin(), runs_.theirs.end(), was_replaced));
}

Result<void> PassMerge::merge_leaf(std::string_view leaf, std::string_view theirs,
                                   const LocalVersion& theirs_version) {
  if (keyspace_.leaves().lost().waits(leaf)) return {};  // mend() handles it.
  const auto found = keyspace_.leaves().find_for_merge(leaf);
  if (!found) return tl::unexpected(found.error());
  const std::string_view mine = found->value;
  if (mine == theirs) return {};
  const bool is_all_new = mine.empty() && !has_any(keyspace_.version(), theirs);
  const bool takes_theirs = is_all_new || keyspace_.leaves().is_withheld();
  const std::string_view merged = takes_theirs ? theirs : merge_values(leaf, mine, theirs, theirs_version);
  if (merged == mine) return {};
  const rules::PassCheck* const check = pass_.check.get();
  if (check != nullptr)
    if (auto allowed = check->check_changed(leaf, mine, merged); !allowed) return allowed;
  changed_ = true;
  if (keyspace_.in_memory() && check == nullptr) {
    keyspace_.write_leaf(leaf, *found, merged);
  } else {
    edits_.push_back({std::string(leaf), std::string(mine), std::string(merged)});
  }
  return {};
}

// The result is valid until the next leaf is merged or changed.
std::string_view PassMerge::merge_values(std::string_view leaf, std::string_view mine,
                                         std::string_view theirs, const LocalVersion& theirs_version) {
  const bool repair = pass_.is_repair();
  runs_.read(mine, keyspace_.version(), theirs, theirs_version,
             repair ? 1 : pending_counter);  // A repair judges each dot.
  const auto mine_covers = [&](const IndexedDot& dot) {
    if (!keyspace_.version().contains(dot)) return false;
    const bool reused = is_named_elsewhere(keyspace_, leaf, dot);
    if (reused) ++outcome_.reused;
    if (repair && !reused) {
      ++outcome_.kept;
      if (was_removed_by_log(dot)) outcome_.resurrected.emplace_back(std::string(leaf), dot);
    }
    return !repair && !reused;
  };
  const auto theirs_covers = [&](const IndexedDot& dot) {
    if (!theirs_version.contains(dot) || (!repair && was_given_up(leaf, dot))) return false;
    const bool reused = is_live_elsewhere(leaf, dot);
    if (reused) ++outcome_.reused;
    // The sender takes no repair from a replica that may not carry.
    if (repair && deliveries_.access() < Access::carry) {
      const auto live = std::find_if(runs_.mine.begin(), runs_.mine.end(),
                                     [&](const IndexedLive& each) { return each.dot == dot; });
      const bool is_first = outcome_.only_here.empty() || outcome_.only_here.back().leaf != leaf;
      outcome_.only_here.push_back({std::string(leaf), live->payload.stamp, std::string(live->payload.bytes),
                                    std::string(is_first ? mine : std::string_view())});
      return true;
    }
    if (repair && !reused) ++outcome_.kept;
    return !repair && !reused;
  };
  merge_into(runs_.merged, runs_.mine, mine_covers, runs_.theirs, theirs_covers);
  editor_.copy({});
  for (const IndexedLive& run : runs_.merged) editor_.add(run);
  return value_;
}

// Merges the absence of leaves. A full pass has all leaves of the sender, so a leaf that is missing between
// two of them didn't exist there.
//
// An absent leaf is judged by the first round's chunk that covers its key. If a later round brings the leaf,
// that round decides.
Result<void> PassMerge::merge_absent() {
  std::vector<std::pair<std::string, const StagedChunk*>> absent;
  const auto newest = newest_of(pass_);
  const auto& chunks = pass_.chunks;
  std::size_t end = 1;
  while (end < chunks.size() && !chunks[end].new_round) ++end;  // Chunks of the first round.
  std::size_t at = 0;
  std::size_t leaf_at = 0;
  const auto scanned = keyspace_.leaves().scan_sound({}, [&](std::string_view leaf, std::string_view) {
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
    if (const auto merged = merge_leaf(leaf, {}, chunk->version); !merged) return merged;
  return {};
}

// Merges the leaves that changed here since the sketch and weren't sent. The sender has them as they were
// then. But its version may cover dots that we have received since, and their removal.
Result<void> PassMerge::merge_touched() {
  absl::flat_hash_set<std::string_view> staged;
  for (const StagedChunk& chunk : pass_.chunks)
    for (const auto& [leaf, value] : chunk.leaves) staged.insert(leaf);
  for (const auto& [leaf, value] : pass_.basis->touched)
    if (!staged.contains(leaf))
      if (auto merged = merge_leaf(leaf, value, pass_.version()); !merged) return merged;
  return {};
}

Result<void> PassMerge::check_digests() const {
  if (auto checked = check_context(keyspace_, pass_.version(), pass_.digests); !checked || !pass_.full)
    return checked;
  Digest state;
  for_each_staged(pass_, [&](const StagedChunk&, std::string_view leaf, std::string_view value) {
    state += keyspace_.leaf_digests().hash_value(LeafHash(leaf), value);
    return true;
  });
  if (state != pass_.digests.state)
    return failure(Errc::malformed, "a full pass that doesn't add up to its digest");
  return {};
}

// Merges each leaf of the pass with ours. Reads all leaves before it writes any.
Result<void> PassMerge::merge_leaves(std::uint64_t now) {
  std::vector<std::string_view> marks;
  for (const StagedChunk& chunk : pass_.chunks) {
    auto at = std::partition_point(chunk.leaves.begin(), chunk.leaves.end(),
                                   [](const auto& each) { return each.first < loss_marks_prefix; });
    for (; at != chunk.leaves.end() && at->first.starts_with(loss_marks_prefix); ++at)
      marks.emplace_back(at->second);
  }
  Result<void> merged = heed_marks(marks, now);
  if (merged && pass_.full && !(keyspace_.in_memory() && keyspace_.leaves().count() == 0))
    merged = merge_absent();
  if (!merged) return merged;
  for_each_staged(pass_, [&](const StagedChunk& chunk, std::string_view leaf, std::string_view value) {
    merged = merge_leaf(leaf, value, pass_.by_digests ? pass_.version() : chunk.version);
    return merged.has_value();
  });
  if (merged && pass_.basis != nullptr) merged = merge_touched();
  if (!merged) return merged;
  write_edits();
  return {};
}

void PassMerge::write_edits() {
  for (const Edit& edit : edits_)
    keyspace_.write_leaf(
        edit.leaf,
        keyspace_.in_memory() ? keyspace_.leaves().find_in_memory(edit.leaf) : FoundLeaf{edit.before, {}},
        edit.merged);
}

// Puts a full pass into a keyspace that never had data, so there is nothing to merge with. Frees each chunk's
// leaves once they are written. So a new replica needs little memory beside its state.
void PassMerge::load_leaves() {
  const auto newest = newest_of(pass_);
  keyspace_.begin_load(pass_.digests.state);  // check_digests() has shown what the leaves add up to.
  keyspace_.begin_packing();
  for (StagedChunk& chunk : pass_.chunks) {
    if (chunk.new_round && &chunk != &pass_.chunks.front()) keyspace_.end_packing();  // Its keys start again.
    for (const auto& [leaf, value] : chunk.leaves) {
      if (value.empty() || (newest && newest->at(leaf) != &chunk)) continue;
      keyspace_.load_leaf(leaf, value);
    }
    if (!newest) chunk.leaves = decltype(chunk.leaves)();  // Otherwise `newest` refers to them.
  }
  keyspace_.end_packing();
}

Result<MergeOutcome> PassMerge::run(Mender& mender, std::uint64_t now) {
  if (const auto checked = check_digests(); !checked) {
    if (!pass_.has_other_senders) return tl::unexpected(checked.error());
    return MergeOutcome{.disagrees = true};  // The senders' states may differ at one version.
  }
  const LocalVersion before = keyspace_.version();
  if (pass_.basis != nullptr) {
    const auto agrees = basis_agrees(keyspace_, pass_);
    if (!agrees) return tl::unexpected(agrees.error());
    if (!*agrees) return MergeOutcome{.disagrees = true};
  }
  const bool restores = keyspace_.leaf_digests().is_distrusted() && pass_.is_repair();
  if (restores)
    if (const auto begun = keyspace_.begin_repair(); !begun) return tl::unexpected(begun.error());
  const Digest sum_before = keyspace_.leaf_digests().sum();
  auto plan = mender.prepare(pass_);
  if (!plan) return tl::unexpected(plan.error());
  keyspace_.feed().begin(keyspace_.name(), {}, 0, false);
  const bool is_first = pass_.full && !pass_.is_repair() && keyspace_.version().size() == 0 &&
                        keyspace_.leaves().count() == 0 && keyspace_.leaves().lost().empty();
  if (is_first) {
    log_pass(before);
    load_leaves();
  } else if (const auto merged = merge_leaves(now); !merged) {
    return tl::unexpected(merged.error());
  }
  const std::size_t mended = mender.mend(*plan);
  if (pass_.is_repair() || plan->mends)
    keyspace_.indexes().forget(keyspace_);  // They may know what was lost.
  if (restores) keyspace_.end_repair(sum_before, pass_.version().includes(before));
  if (!is_first) log_pass(before);
  return finish(pass_, mended);
}

void PassMerge::log_pass(const LocalVersion& before) {
  // The names of a large keyspace would fill the log. Peers that need them get a full pass instead.
  constexpr std::size_t names_of_full_max = 65'536;
  std::vector<RowName> names;
  const auto add = [&](RowName row) {
    row.take(known_from(before, row.dot));
    if (row.count > 0) names.push_back(row);
  };
  for (const StagedChunk& chunk : pass_.chunks) {
    for (const auto& [leaf, value] : chunk.leaves)
      for_each_run_in(value, [&, key = std::string_view(leaf)](const IndexedLive& run) {
        add({run.dot, key, run.count});
      });
    for (const auto& [range, leaf] : chunk.dead) add({range.first(), leaf, range.count});
    if (pass_.full && names.size() > names_of_full_max) return;
  }
  if (!std::is_sorted(names.begin(), names.end(), by_dot)) std::sort(names.begin(), names.end(), by_dot);
  std::string buffer;
  make_name_entries(names, [&](const LogEntry& entry) {
    keyspace_.append_log(keyspace_.in_memory() ? with_short_names(entry, buffer) : entry);
  });
}

void PassMerge::forget(absl::FunctionRef<bool(const std::string&)> is_outdated) {
  std::erase_if(outcome_.resurrected, [&](const auto& dot) { return is_outdated(dot.first); });
  std::erase_if(outcome_.only_here, [&](const OnlyHere& dot) { return is_outdated(dot.leaf); });
  removed_by_log_.reset();
}

MergeOutcome PassMerge::finish(const StagedPass& sent, std::size_t mended) {
  outcome_.mended = mended;
  const bool has_repaired = mended > 0 || (changed_ && (pass_.is_repair() || outcome_.reused > 0));
  keyspace_.end_merge(pass_.version(), sent.frontier, has_repaired, sent.erasures);
  return std::move(outcome_);
}

}  // namespace syncline
