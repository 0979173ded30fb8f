#include "sync/pass/sliced_merge.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "sync/pass/pass_basis.h"
#include "sync/state/staging_area.h"

namespace syncline {
namespace {

constexpr std::size_t any_size = std::numeric_limits<std::size_t>::max();
constexpr std::size_t bookkeeping_bytes_min = std::size_t{1} << 20;

bool has_copy_of(const StagedLeaves::Slice& slice, std::string_view leaf) {
  const auto is_before = [&](const StagedLeaves::Copy& copy) { return copy.leaf < leaf; };
  const auto copy = std::partition_point(slice.copies.begin(), slice.copies.end(), is_before);
  return copy != slice.copies.end() && copy->leaf == leaf;
}

}  // namespace

SlicedMerge::Walk::Walk(SlicedMerge& of, std::size_t dots_bytes_max)
    : live(dots_bytes_max),
      merging(of.keyspace_, of.deliveries_, of.summary_, &live),
      ahead(of.stamp_limit_),
      ranges(std::size_t{1} << RangeDigests::bits) {}

SlicedMerge::SlicedMerge(KeyspaceState& keyspace, const Deliveries& deliveries, const StagedPass& pass,
                         StagedChunk closing, std::uint64_t stamp_limit, std::uint64_t now)
    : keyspace_(keyspace),
      deliveries_(deliveries),
      pass_(pass),
      slice_bytes_(keyspace.pass_room().slice_bytes()),
      stamp_limit_(stamp_limit),
      began_at_(now),
      staged_(keyspace.name(), keyspace.actors(), keyspace.pass_room().staging(), pass, std::move(closing)) {
  summary_.kind = pass.kind;
  summary_.full = pass.full;
  summary_.by_digests = pass.by_digests;
  summary_.check = pass.check;
  summary_.lost_bounds = pass.lost_bounds;
  summary_.chunks.emplace_back().version = **staged_.version_of(staged_.closing_chunk());  // It is in memory.
  begin_walk();
}

void SlicedMerge::begin_walk() {
  const std::size_t dots_bytes_max =
      std::max(2 * keyspace_.pass_room().memory_bytes(), bookkeeping_bytes_min);
  walk_ = std::make_unique<Walk>(*this, dots_bytes_max);
}

Result<void> SlicedMerge::check_version() const { return check_context(keyspace_, version(), pass_.digests); }

double SlicedMerge::share() const {
  if (walk_->stage == Stage::merged) return 1;
  return walk_->stage == Stage::merging ? staged_.share_up_to(walk_->cursor) : 0;
}

// ---- the slices ----

Result<bool> SlicedMerge::step() {
  if (has_overflowed()) begin_walk();
  Walk& walk = *walk_;
  if (walk.stage == Stage::tidying) {
    const auto has_tidied = keyspace_.tidy_slice();
    if (!has_tidied) return tl::unexpected(has_tidied.error());
    if (*has_tidied) return false;
    if (const auto heeded = heed_marks(); !heeded) return tl::unexpected(heeded.error());
    walk.stage = keyspace_.leaves().count() > 0 ? Stage::surveying : Stage::merging;
  }
  if (walk.stage == Stage::surveying) return survey().map([] { return false; });
  // The more was written, the more a step may read. So no writer can keep the merge from ending.
  const auto outdated = read_outdated(slice_bytes_ + 2 * (walk.outdated_bytes + walk.written_bytes));
  if (!outdated) return tl::unexpected(outdated.error());
  if (walk.stage == Stage::merged && !outdated->end) {
    const auto must_restart = has_merged_lost();
    if (must_restart && *must_restart) begin_walk();
    return must_restart.map(std::logical_not<>());
  }
  auto taken_back = merge_again(*outdated);
  if (!taken_back) return tl::unexpected(taken_back.error());
  if (walk.stage == Stage::merging && !outdated->end)
    if (const auto merged = merge_slice(); !merged) return tl::unexpected(merged.error());
  hide_edits(std::move(*taken_back));
  return false;
}

Result<void> SlicedMerge::heed_marks() {
  const auto slice = staged_.gather(&LossMarks::lie_between, any_size);
  if (!slice) return tl::unexpected(slice.error());
  std::vector<std::string_view> marks;
  marks.reserve(slice->copies.size());
  for (const StagedLeaves::Copy& copy : slice->copies) marks.push_back(copy.value);
  return walk_->merging.heed_marks(marks, began_at_);
}

Result<void> SlicedMerge::survey() {
  Walk& walk = *walk_;
  const auto slice = staged_.read(walk.cursor, 2 * slice_bytes_);
  if (!slice) return tl::unexpected(slice.error());
  for (const StagedLeaves::Copy& copy : slice->copies)
    for_each_live_in(copy.value, [&](const IndexedLive& live) {
      if (keyspace_.version().contains(live.dot)) walk.live.add(live.dot);
    });
  walk.cursor = slice->end.value_or(std::string());
  if (!slice->end) walk.stage = Stage::merging;
  return {};
}

Result<void> SlicedMerge::merge_slice() {
  Walk& walk = *walk_;
  auto slice = staged_.read(walk.cursor, slice_bytes_);
  if (!slice) return tl::unexpected(slice.error());
  std::vector<Own> own(slice->copies.size(), pass_.full ? Own::absent : Own::other);
  std::vector<PassMerge::Edit> earlier = std::exchange(walk.merging.edits(), {});
  std::vector<const StagedLeaves::Copy*> taken;
  const auto absent = pass_.full ? read_own(*slice, own) : std::vector<std::string>();
  if (!absent) return tl::unexpected(absent.error());
  for (const std::string& leaf : *absent)
    if (auto merged = merge(leaf, {}, staged_.chunk_covering(leaf)); !merged) return merged;
  std::size_t replaced_bytes = 0;  // A short copy may replace or remove a long value.
  for (std::size_t i = 0; i < slice->copies.size(); ++i) {
    const StagedLeaves::Copy& copy = slice->copies[i];
    const bool is_taken = own[i] == Own::absent && is_all_new(copy);
    if (is_taken) taken.push_back(&copy);
    if (auto noted = note_sent(copy, is_taken); !noted) return noted;
    if (own[i] == Own::equal || is_taken) continue;
    const std::size_t edits = walk.merging.edits().size();
    if (auto merged = merge(copy.leaf, copy.value, copy.chunk); !merged) return merged;
    if (walk.merging.edits().size() > edits) replaced_bytes += walk.merging.edits().back().before.size();
    if (pass_.full || replaced_bytes <= slice_bytes_) continue;
    slice->end = copy.leaf;
    break;
  }
  hide_slice(std::exchange(walk.merging.edits(), std::move(earlier)), taken);
  walk.cursor = slice->end.value_or(std::string());
  if (!slice->end) walk.stage = Stage::merged;
  return {};
}

// Compares a slice of a full pass with our leaves. Returns those that the pass lacks, and marks the copies
// of leaves that we have. Shortens the slice if we have much more in its range.
Result<std::vector<std::string>> SlicedMerge::read_own(StagedLeaves::Slice& slice, std::vector<Own>& own) {
  std::vector<StagedLeaves::Copy>& copies = slice.copies;
  std::vector<std::string> absent;
  std::size_t size = 0;
  std::size_t at = 0;
  const std::string from = walk_->cursor.empty() ? std::string() : walk_->cursor + '\0';
  const auto scanned =
      keyspace_.leaves().scan_sound(from, [&](std::string_view leaf, std::string_view value) {
        if (slice.end && leaf > *slice.end) return false;
        while (at < copies.size() && copies[at].leaf < leaf) ++at;
        if (at < copies.size() && copies[at].leaf == leaf) {
          own[at] = copies[at].value == value ? Own::equal : Own::other;
          ++at;
        } else {
          absent.emplace_back(leaf);
        }
        size += leaf.size() + value.size() + sizeof(std::string);
        if (size <= slice_bytes_) return true;
        slice.end = leaf;
        copies.resize(at);
        return false;
      });
  if (!scanned) return tl::unexpected(scanned.error());
  return absent;
}

// Returns whether the merge of a leaf that we lack is the sender's value, because we can't have removed any
// of its dots.
bool SlicedMerge::is_all_new(const StagedLeaves::Copy& copy) const {
  return !copy.value.empty() && keyspace_.leaves().lost().empty() &&
         !has_any(keyspace_.version(), copy.value);
}

// Adds a leaf of the pass to the sums that check the pass. Call it once for each. Also counts a leaf that is
// taken as it is.
Result<void> SlicedMerge::note_sent(const StagedLeaves::Copy& copy, bool is_taken) {
  Walk& walk = *walk_;
  walk.ahead.add(copy.leaf, copy.value, keyspace_.version());
  if (!pass_.full && pass_.basis == nullptr) return {};
  const LeafHash hash(copy.leaf);
  const Digest digest = keyspace_.leaf_digests().hash_value(hash, copy.value);
  walk.sent += digest;
  if (is_taken) count(hash, digest, false, true);
  if (pass_.basis == nullptr) return {};
  const auto touched = pass_.basis->touched.find(copy.leaf);
  const auto then = touched != pass_.basis->touched.end() ? FoundLeaf{touched->second, {}}
                                                          : keyspace_.leaves().find_for_write(copy.leaf);
  if (!then) return tl::unexpected(then.error());
  walk.replaced += keyspace_.leaf_digests().hash_value(hash, then->value);
  return {};
}

// Appends to the edits if the leaf changes.
Result<void> SlicedMerge::merge(std::string_view leaf, std::string_view theirs, std::size_t chunk) {
  const auto version = staged_.version_of(pass_.by_digests ? staged_.closing_chunk() : chunk);
  if (!version) return tl::unexpected(version.error());
  auto merged = walk_->merging.merge_leaf(leaf, theirs, **version);
  // If reading found that the leaf is lost, finish() handles it.
  return !merged && keyspace_.leaves().lost().waits(leaf) ? Result<void>() : merged;
}

void SlicedMerge::sort_and_count(std::vector<PassMerge::Edit>& edits) {
  const auto by_leaf = [](const PassMerge::Edit& a, const PassMerge::Edit& b) { return a.leaf < b.leaf; };
  if (!std::is_sorted(edits.begin(), edits.end(), by_leaf)) std::sort(edits.begin(), edits.end(), by_leaf);
  for (const PassMerge::Edit& edit : edits) {
    walk_->documents.note(edit.leaf, keyspace_.leaves().count());
    const LeafHash hash(edit.leaf);
    count(hash, keyspace_.leaf_digests().difference(hash, edit.before, edit.merged), !edit.before.empty(),
          !edit.merged.empty());
  }
}

// Turns the results of a slice into hidden leaves. They lie above all that are hidden so far.
void SlicedMerge::hide_slice(std::vector<PassMerge::Edit> edits,
                             std::span<const StagedLeaves::Copy* const> taken) {
  if (edits.empty() && taken.empty()) return;
  walk_->merging.note_changed();
  sort_and_count(edits);
  std::string packed;
  packed.reserve(slice_bytes_);
  auto edit = edits.begin();
  for (const StagedLeaves::Copy* const copy : taken) {
    for (; edit != edits.end() && edit->leaf < copy->leaf; ++edit)
      pack_leaf(packed, edit->leaf, edit->merged);
    pack_leaf(packed, copy->leaf, copy->value);
    walk_->documents.note(copy->leaf, keyspace_.leaves().count());
  }
  for (; edit != edits.end(); ++edit) pack_leaf(packed, edit->leaf, edit->merged);
  keyspace_.await_staging().append(std::move(packed));
}

// Turns the edits into hidden leaves, and deletes the hidden leaves with these keys.
void SlicedMerge::hide_edits(std::vector<std::string> taken_back) {
  std::vector<PassMerge::Edit> edits = std::exchange(walk_->merging.edits(), {});
  if (edits.empty() && taken_back.empty()) return;
  sort_and_count(edits);
  StagingArea& area = keyspace_.await_staging();
  auto gone = taken_back.begin();
  for (PassMerge::Edit& edit : edits) {
    while (gone != taken_back.end() && *gone < edit.leaf) area.put(std::move(*gone++), std::nullopt);
    area.put(std::move(edit.leaf), std::move(edit.merged));
  }
  while (gone != taken_back.end()) area.put(std::move(*gone++), std::nullopt);
}

void SlicedMerge::count(const LeafHash& leaf, const Digest& change, bool was_there, bool is_there) {
  walk_->ranges[RangeDigests::range_of(leaf.hash)] += change;
  walk_->count += static_cast<int>(is_there) - static_cast<int>(was_there);
}

// ---- leaves that are written meanwhile ----

void SlicedMerge::touch(std::string_view leaf, std::string_view before) {
  constexpr std::size_t entry_bytes = 128;
  Walk& walk = *walk_;
  const bool was_merged =
      walk.stage == Stage::merged || (walk.stage == Stage::merging && leaf <= walk.cursor);
  if (!was_merged || has_overflowed() || walk.outdated.contains(leaf)) return;
  walk.outdated.emplace(leaf, Outdated{keyspace_.leaf_digests().hash_value(leaf, before), !before.empty()});
  walk.outdated_bytes += leaf.size() + entry_bytes;
  walk.written_bytes += before.size();
}

// Returns whether more was written between two steps than touch() may remember.
bool SlicedMerge::has_overflowed() const {
  return walk_->outdated_bytes > std::max(4 * keyspace_.pass_room().memory_bytes(), bookkeeping_bytes_min);
}

Result<StagedLeaves::Slice> SlicedMerge::read_outdated(std::size_t bytes) {
  std::vector<std::string> leaves;
  leaves.reserve(walk_->outdated.size());
  for (const auto& [leaf, was] : walk_->outdated) leaves.push_back(leaf);
  return staged_.find(leaves, bytes);
}

// Forgets the results of the outdated leaves that the slice covers, and merges these leaves again. Returns
// those that have a hidden leaf and need none any more, sorted.
Result<std::vector<std::string>> SlicedMerge::merge_again(const StagedLeaves::Slice& slice) {
  Walk& walk = *walk_;
  std::vector<std::string> taken_back;
  if (walk.outdated.empty()) return taken_back;
  const auto end = slice.end ? walk.outdated.upper_bound(*slice.end) : walk.outdated.end();
  const auto is_covered = [&](const std::string& leaf) {
    return walk.outdated.contains(leaf) && (!slice.end || leaf <= *slice.end);
  };
  walk.merging.forget(is_covered);
  auto copy = slice.copies.begin();
  for (auto at = walk.outdated.begin(); at != end; ++at) {
    const auto& [leaf, was] = *at;
    const auto hidden = keyspace_.leaves().staging_area()->find_merged(leaf);
    if (!hidden) return tl::unexpected(hidden.error());
    if (*hidden) {
      const LeafHash hash(leaf);
      Digest back = was.digest;
      count(hash, back -= keyspace_.leaf_digests().hash_value(hash, **hidden), !(*hidden)->empty(),
            was.was_there);
    }
    const std::size_t edits = walk.merging.edits().size();
    Result<void> merged;
    if (copy != slice.copies.end() && copy->leaf == leaf) {
      merged = merge(leaf, copy->value, copy->chunk);
      ++copy;
    } else if (pass_.full) {
      merged = merge(leaf, {}, staged_.chunk_covering(leaf));
    }
    if (!merged) return tl::unexpected(merged.error());
    if (*hidden && walk.merging.edits().size() == edits) taken_back.push_back(leaf);
  }
  walk.outdated.erase(walk.outdated.begin(), end);
  if (walk.outdated.empty()) walk.outdated_bytes = walk.written_bytes = 0;
  return taken_back;
}

// Returns whether a leaf was lost after it got a hidden one. It is then unknown what that changes.
Result<bool> SlicedMerge::has_merged_lost() {
  for (const std::string& leaf : keyspace_.leaves().lost().list()) {
    const LeafRange range = keyspace_.leaves().lost().range_around(leaf);
    bool has_hidden = false;
    const auto scanned = keyspace_.leaves().staging_area()->scan_merged(
        range.from, [&](std::string_view first, std::string_view) {
          has_hidden = range.contains(first);
          return false;
        });
    if (!scanned) return tl::unexpected(scanned.error());
    if (has_hidden) return true;
  }
  return false;
}

// ---- the end ----

// Like PassMerge::check_digests() and basis_agrees().
Result<bool> SlicedMerge::adds_up() const {
  if (pass_.full && walk_->sent != pass_.digests.state) {
    if (pass_.has_other_senders) return false;  // Their states may differ at one version.
    return failure(Errc::malformed, "a full pass that doesn't add up to its digest");
  }
  if (pass_.basis == nullptr) return true;
  Digest state = pass_.basis->state;
  (state -= walk_->replaced) += walk_->sent;
  return !pass_.basis->overflowed && state == pass_.digests.state;
}

// Like PassMerge::merge_touched().
Result<void> SlicedMerge::merge_touched() {
  std::vector<std::string> touched;
  for (const auto& [leaf, value] : pass_.basis->touched) touched.push_back(leaf);
  for (std::span<const std::string> rest = touched; !rest.empty();) {
    const auto slice = staged_.find(rest, slice_bytes_);
    if (!slice) return tl::unexpected(slice.error());
    for (; !rest.empty() && (!slice->end || rest.front() <= *slice->end); rest = rest.subspan(1)) {
      if (has_copy_of(*slice, rest.front())) continue;
      auto merged = merge(rest.front(), pass_.basis->touched.at(rest.front()), staged_.closing_chunk());
      if (!merged) return merged;
    }
  }
  return {};
}

// Returns what Mender::mend() needs. It refers to `summary_`.
Result<Mender::Plan> SlicedMerge::prepare_mending(const Mender& mender) {
  const LostLeaves& lost = keyspace_.leaves().lost();
  const auto has_lost = [&](std::string_view first, std::string_view last) {
    return lost.waits_between(first, last);
  };
  for (;;) {
    const std::size_t waiting = lost.waiting();
    auto slice = staged_.gather(has_lost, any_size);
    if (!slice) return tl::unexpected(slice.error());
    auto& told = summary_.chunks.front().leaves;
    told.clear();
    for (const StagedLeaves::Copy& copy : slice->copies) told.emplace_back(copy.leaf, copy.value);
    auto plan = mender.prepare(summary_);
    // Otherwise that found more damage, and took those leaves for absent at the sender.
    if (!plan || lost.waiting() == waiting) return plan;
  }
}

// Returns the present values of the leaves that hidden ones are about to cover, for watchers. Leaves out the
// edits and `taken_back`, which finish() writes in the usual way.
Result<std::vector<ChangedLeaf>> SlicedMerge::read_covered(const std::vector<std::string>& taken_back) {
  absl::flat_hash_set<std::string_view> written(taken_back.begin(), taken_back.end());
  for (const PassMerge::Edit& edit : walk_->merging.edits()) written.insert(edit.leaf);
  std::vector<ChangedLeaf> covered;
  const auto scanned =
      keyspace_.leaves().staging_area()->scan_merged({}, [&](std::string_view leaf, std::string_view) {
        if (!written.contains(leaf) && keyspace_.feed().wants(leaf))
          covered.push_back({std::string(leaf), {}});
        return covered.size() <=
               keyspace_.feed().leaves_max();  // One more tells the feed that they are too many.
      });
  if (!scanned) return tl::unexpected(scanned.error());
  if (keyspace_.leaves().count() == 0) return covered;
  for (ChangedLeaf& leaf : covered) {
    const auto found = keyspace_.leaves().find_for_merge(leaf.leaf);
    if (!found) return tl::unexpected(found.error());
    leaf.before = found->value;
  }
  return covered;
}

// Reads everything before it writes anything. Leaves that were written since the last step are written in the
// usual way, because readers can't see a hidden leaf before it is on disk.
Result<MergeOutcome> SlicedMerge::finish(Mender& mender) {
  KeyspaceState& keyspace = keyspace_;
  PassMerge& merging = walk_->merging;
  const auto agrees = adds_up();
  if (!agrees) return tl::unexpected(agrees.error());
  if (!*agrees) return MergeOutcome{.disagrees = true};
  const auto taken_back = read_outdated(any_size).and_then(
      [this](const StagedLeaves::Slice& slice) { return merge_again(slice); });
  if (!taken_back) return tl::unexpected(taken_back.error());
  if (pass_.basis != nullptr)
    if (const auto merged = merge_touched(); !merged) return tl::unexpected(merged.error());
  std::vector<std::string> kept;  // Our values of `taken_back`.
  for (const std::string& leaf : *taken_back) {
    const auto found = keyspace.leaves().find_for_merge(leaf);
    if (!found) return tl::unexpected(found.error());
    kept.emplace_back(found->value);
  }
  const bool restores = keyspace.leaf_digests().is_distrusted() && pass_.is_repair();
  if (restores)
    if (const auto begun = keyspace.begin_repair(); !begun) return tl::unexpected(begun.error());
  auto mending = prepare_mending(mender);
  if (!mending) return tl::unexpected(mending.error());
  const auto is_spoilt = has_merged_lost();
  if (!is_spoilt) return tl::unexpected(is_spoilt.error());
  if (*is_spoilt) return failure(Errc::storage, "a value was found damaged during a state transfer");
  auto covered = keyspace.feed().is_watched() ? read_covered(*taken_back) : std::vector<ChangedLeaf>();
  if (!covered) return tl::unexpected(covered.error());

  const Digest sum_before = keyspace.leaf_digests().sum();
  keyspace.feed().begin(keyspace.name(), {}, 0, false);
  for (ChangedLeaf& leaf : std::exchange(*covered, {})) {
    const ChangedLeaf moved = std::move(leaf);  // Frees each as soon as the feed has it.
    keyspace.feed().add_leaf(moved.leaf, moved.before);
  }
  keyspace.show_merged(walk_->ranges, walk_->count);
  if (ChangedDocuments* const changed = keyspace.changed_documents()) changed->add(walk_->documents);
  for (std::size_t i = 0; i < kept.size(); ++i)
    keyspace.put_counted((*taken_back)[i], {kept[i], {}}, kept[i]);
  merging.write_edits();
  const std::size_t mended = mender.mend(*mending);
  if (restores) keyspace.end_repair(sum_before, version().includes(keyspace.version()));
  return merging.finish(pass_, mended);
}

}  // namespace syncline
