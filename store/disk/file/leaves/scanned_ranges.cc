#include "store/disk/file/leaves/scanned_ranges.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <span>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "crdt/bytes.h"

namespace syncline {
namespace {

constexpr std::size_t scanned_ranges_max = 4;
constexpr std::size_t scanned_range_bytes_min = 4'096;
constexpr std::size_t scanned_range_bytes_max = std::size_t{256} << 10;  // Enough for a batch of a loop.
constexpr std::size_t scanned_leaf_bytes_max = 4'096;  // Copying more costs as much as a statement.

}  // namespace

// All leaves that a keyspace has from one key on, up to the last one that was scanned.
class ScannedRanges::Range {
 public:
  explicit Range(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  void begin(std::int64_t keyspace, std::string_view from) {
    state_ = State::growing;
    keyspace_ = keyspace;
    from_ = from;
    entries_.clear();
    used_ = 0;
    found_at_ = 0;
  }
  // Keeps the bytes, because a running scan may point to them.
  void outdate() { state_ = State::outdated; }
  bool is_in_use() const { return is_in_use_; }

  bool covers(std::int64_t keyspace, std::string_view key) const {
    if (state_ == State::outdated || keyspace != keyspace_ || key < from_) return false;
    return state_ == State::at_end || (!entries_.empty() && key <= leaf_of(entries_.back()));
  }

  std::string_view find(std::string_view leaf) const {
    const auto entry = first_from(leaf);
    return entry != entries_.end() && leaf_of(*entry) == leaf ? value_of(*entry) : std::string_view();
  }

  Result<void> scan(std::string_view from, Visit visit, Scan scan_store) {
    is_in_use_ = true;
    const absl::Cleanup end_use = [this] { is_in_use_ = false; };
    const auto first = first_from(from);
    for (auto entry = first; entry != entries_.end(); ++entry)
      if (!visit(leaf_of(*entry), value_of(*entry))) return {};
    if (state_ == State::at_end) return {};
    // A loop has reached its next batch, which needs the room.
    if (state_ != State::outdated && first != entries_.end() && first->at > bytes_max_ / 16)
      forget_before(first, from);
    std::string rest;
    if (!entries_.empty())
      from = std::max<std::string_view>(from, rest.assign(leaf_of(entries_.back())) += '\0');
    bool goes_on = true;
    auto scanned = scan_store(from, [&](std::string_view leaf, std::string_view value) {
      if (state_ == State::growing) add(leaf, value);
      return goes_on = visit(leaf, value);
    });
    if (state_ == State::growing && scanned && goes_on) state_ = State::at_end;
    return scanned;
  }

 private:
  // begin() and forget_before() lead to growing, and from there to any other state.
  enum class State : std::uint8_t {
    growing,
    full,    // The next leaf didn't fit.
    at_end,  // The keyspace has no further leaf.
    outdated,
  };
  // In `bytes_`, the value follows the leaf.
  struct Entry {
    std::uint32_t at;
    std::uint16_t leaf_size;
    std::uint16_t value_size;
  };
  using Entries = std::vector<Entry>;

  std::string_view leaf_of(const Entry& entry) const { return {bytes_.data() + entry.at, entry.leaf_size}; }
  std::string_view value_of(const Entry& entry) const {
    return {bytes_.data() + entry.at + entry.leaf_size, entry.value_size};
  }
  // Looks a little behind the last result first, because loops read in order.
  Entries::const_iterator first_from(std::string_view key) const {
    constexpr std::size_t near_entries = 15;
    const auto is_before = [&](const Entry& entry) { return leaf_of(entry) < key; };
    std::span<const Entry> candidates = entries_;
    if (found_at_ + near_entries < entries_.size() && leaf_of(entries_[found_at_]) <= key &&
        !is_before(entries_[found_at_ + near_entries]))
      candidates = candidates.subspan(found_at_, near_entries);
    found_at_ = static_cast<std::size_t>(
        std::partition_point(candidates.data(), candidates.data() + candidates.size(), is_before) -
        entries_.data());
    return entries_.begin() + static_cast<std::ptrdiff_t>(found_at_);
  }

  // Lets the range begin at `from`. `first` is the first entry from there on.
  void forget_before(Entries::const_iterator first, std::string_view from) {
    const std::uint32_t forgotten = first->at;
    entries_.erase(entries_.begin(), first);
    for (Entry& entry : entries_) entry.at -= forgotten;
    used_ -= forgotten;
    std::memmove(bytes_.data(), bytes_.data() + forgotten, used_);
    from_ = from;
    found_at_ = 0;
    state_ = State::growing;
  }

  void add(std::string_view leaf, std::string_view value) {
    const std::size_t size = leaf.size() + value.size();
    if (size > scanned_leaf_bytes_max || used_ + size + entries_.size() * sizeof(Entry) > bytes_max_) {
      state_ = State::full;
      return;
    }
    if (used_ + size > bytes_.size()) bytes_.resize(std::min(2 * (used_ + size), bytes_max_));
    copy_bytes(copy_bytes(bytes_.data() + used_, leaf), value);
    entries_.push_back({static_cast<std::uint32_t>(used_), static_cast<std::uint16_t>(leaf.size()),
                        static_cast<std::uint16_t>(value.size())});
    used_ += size;
  }

  std::size_t bytes_max_;
  State state_ = State::outdated;
  bool is_in_use_ = false;  // A scan runs, so no scan inside it may change the bytes.
  std::int64_t keyspace_ = 0;
  std::string from_;
  Entries entries_;
  mutable std::size_t found_at_ = 0;  // The last result of first_from(). Any number is safe.
  std::vector<char> bytes_;
  std::size_t used_ = 0;  // How many of these bytes belong to entries.
};

// A range's vectors may take twice what it counts.
ScannedRanges::ScannedRanges(std::size_t cache_bytes)
    : range_bytes_max_(std::clamp(cache_bytes / 16 / scanned_ranges_max / 2, scanned_range_bytes_min,
                                  scanned_range_bytes_max)) {}

ScannedRanges::~ScannedRanges() = default;

std::optional<std::string_view> ScannedRanges::find(std::int64_t keyspace, std::string_view leaf) const {
  for (const Range& range : ranges_)
    if (range.covers(keyspace, leaf)) return range.find(leaf);
  return std::nullopt;
}

Result<void> ScannedRanges::scan(std::int64_t keyspace, std::string_view from, Visit visit, Scan scan_store) {
  return range_for(keyspace, from).scan(from, visit, scan_store);
}

// Returns a range that covers `from`, or else lets the oldest unused one begin there.
ScannedRanges::Range& ScannedRanges::range_for(std::int64_t keyspace, std::string_view from) {
  auto range = std::find_if(ranges_.begin(), ranges_.end(), [&](const Range& each) {
    return !each.is_in_use() && each.covers(keyspace, from);
  });
  if (range == ranges_.end()) {
    const auto oldest =
        std::find_if(ranges_.rbegin(), ranges_.rend(), [](const Range& each) { return !each.is_in_use(); });
    range = ranges_.size() < scanned_ranges_max || oldest == ranges_.rend()
                ? ranges_.emplace(ranges_.end(), range_bytes_max_)
                : std::prev(oldest.base());
    range->begin(keyspace, from);
  }
  ranges_.splice(ranges_.begin(), ranges_, range);
  return *range;
}

void ScannedRanges::clear() {
  for (Range& range : ranges_) range.outdate();
}

void ScannedRanges::release() {
  clear();
  ranges_.remove_if([](const Range& range) { return !range.is_in_use(); });
}

}  // namespace syncline
