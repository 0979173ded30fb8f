#include "sync/state/staging_area.h"

#include <algorithm>
#include <iterator>

#include "sync/record.h"
#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

constexpr auto by_leaf_key = [](const auto& a, const auto& b) { return a.first < b.first; };

}  // namespace

// ---- reading ----

Result<void> StagingArea::scan_merged(std::string_view from, Visit visit) const {
  const auto scanned = source_.staging()->scan_merged(keyspace_, from, visit);
  // The code isn't `damaged`, because it is unknown which leaves to ask peers for.
  return scanned ? scanned : failure(Errc::storage, scanned.error().detail);
}

Result<std::optional<std::string_view>> StagingArea::find_merged(std::string_view leaf) {
  bool is_there = false;
  const auto scanned = scan_merged(leaf, [&](std::string_view first, std::string_view value) {
    is_there = first == leaf;
    if (is_there) found_ = value;
    return false;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  return is_there ? std::optional<std::string_view>(found_) : std::nullopt;
}

Result<std::optional<std::string_view>> StagingArea::find(std::string_view leaf) {
  auto merged = find_merged(leaf);
  if (merged && !*merged) return source_.find(keyspace_, leaf);
  if (merged && (*merged)->empty()) merged->reset();
  return merged;
}

Result<bool> StagingArea::read_merged(std::string_view from, std::size_t bytes, Leaves& leaves) const {
  std::size_t size = 0;
  bool has_more = false;
  leaves.clear();
  const auto scanned = scan_merged(from, [&](std::string_view leaf, std::string_view value) {
    has_more = size > bytes;
    if (has_more) return false;
    size += leaf.size() + value.size() + sizeof(Leaves::value_type);
    leaves.emplace_back(leaf, value);
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  return has_more;
}

// Calls on a store can't overlap, so this reads the merged leaves in batches. They grow, because most scans
// end soon.
Result<void> StagingArea::scan(std::string_view from, Visit visit) const {
  constexpr std::size_t batch_bytes_max = std::size_t{128} << 10;
  std::string begin(from);
  Leaves batch;
  for (std::size_t bytes = 1'024;; bytes = std::min(4 * bytes, batch_bytes_max)) {
    const auto has_more = read_merged(begin, bytes, batch);
    if (!has_more) return tl::unexpected(has_more.error());
    auto next = batch.cbegin();
    bool going = true;
    const auto visit_next = [&] {
      going = next->second.empty() || visit(next->first, next->second);
      ++next;
    };
    auto scanned = source_.scan(keyspace_, begin, [&](std::string_view leaf, std::string_view value) {
      while (going && next != batch.cend() && next->first < leaf) visit_next();
      if (!going || (next == batch.cend() && *has_more)) return false;
      if (next != batch.cend() && next->first == leaf) {
        visit_next();
      } else {
        going = visit(leaf, value);
      }
      return going;
    });
    if (!scanned) return scanned;
    while (going && next != batch.cend()) visit_next();
    if (!going || !*has_more) return {};
    begin = batch.back().first + '\0';
  }
}

// ---- for the next record ----

void StagingArea::put(std::string leaf, std::optional<std::string> value) {
  SYNCLINE_ASSERT(state_ == State::hidden && (edits_.empty() || edits_.back().first < leaf));
  edits_.emplace_back(std::move(leaf), std::move(value));
  await_record();
}

void StagingArea::append(std::string packed) {
  SYNCLINE_ASSERT(state_ == State::hidden && packed_.empty());
  packed_ = std::move(packed);
  await_record();
}

void StagingArea::show() {
  SYNCLINE_ASSERT(edits_.empty() && packed_.empty() && persisted_ == State::hidden);
  state_ = State::shown;
  await_record();
}

// Dropped chunks go first, so that the leaves can use their room.
Result<bool> StagingArea::tidy(std::size_t bytes, absl::FunctionRef<bool(std::string_view)> is_outdated) {
  SYNCLINE_ASSERT(!is_waiting());
  const auto has_dropped = source_.staging()->has_dropped_rows(keyspace_);
  if (!has_dropped) return tl::unexpected(has_dropped.error());
  if (*has_dropped) {
    sweeps_ = true;
    await_record();
    return true;
  }
  Leaves leaves;
  if (const auto read = read_merged({}, bytes, leaves); !read) return tl::unexpected(read.error());
  if (leaves.empty() && state_ == State::hidden) return false;
  if (leaves.empty()) state_ = State::hidden;
  for (auto& [leaf, value] : leaves) {
    if (state_ == State::shown && !is_outdated(leaf)) {
      moved_.emplace_back(std::move(leaf), std::move(value));
    } else {
      edits_.emplace_back(std::move(leaf), std::nullopt);
    }
  }
  await_record();
  return true;
}

// ---- records ----

void StagingArea::begin_record(KeyspaceRecord& record, std::uint64_t epoch) {
  if (!moved_.empty()) {
    Leaves all;  // Of two equal keys, the record's own stays, because it was written later.
    all.reserve(record.leaves.size() + moved_.size());
    std::set_union(std::make_move_iterator(record.leaves.begin()),
                   std::make_move_iterator(record.leaves.end()), std::make_move_iterator(moved_.begin()),
                   std::make_move_iterator(moved_.end()), std::back_inserter(all), by_leaf_key);
    record.leaves = std::move(all);
    moved_ = Leaves();
  }
  record.merged = std::exchange(edits_, {});
  if (std::string packed = std::exchange(packed_, {}); source_.staging()->takes_packed_leaves()) {
    record.merged_packed = std::move(packed);
  } else {
    for (TrustedReader in(packed); !in.done();) {
      const std::string_view leaf = in.text();
      record.merged.emplace_back(leaf, in.text());
    }
  }
  if (state_ == State::shown) {  // A merged leaf would cover what is written now.
    const auto others = static_cast<std::ptrdiff_t>(record.merged.size());
    for (const auto& [leaf, value] : record.leaves) record.merged.emplace_back(leaf, std::nullopt);
    std::inplace_merge(record.merged.begin(), record.merged.begin() + others, record.merged.end());
    record.merged.erase(std::unique(record.merged.begin(), record.merged.end()), record.merged.end());
  }
  record.sweeps_staged = std::exchange(sweeps_, false);
  if (std::exchange(recorded_, state_) != state_) {
    record.shows_merged = state_ == State::shown;
    state_epoch_ = epoch;
  }
  if (std::exchange(needs_record_, false)) awaited_epoch_ = epoch;
}

void StagingArea::handle_persisted(std::uint64_t epoch) {
  if (state_epoch_ != 0 && state_epoch_ <= epoch) {
    persisted_ = recorded_;
    state_epoch_ = 0;
  }
  if (awaited_epoch_ <= epoch) awaited_epoch_ = 0;
}

void StagingArea::undo() {
  state_ = recorded_ = persisted_;
  state_epoch_ = awaited_epoch_ = 0;
  sweeps_ = false;
  edits_.clear();
  packed_.clear();
  moved_.clear();
  await_record();  // It drops the chunks.
}

}  // namespace syncline
