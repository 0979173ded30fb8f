// Finds the keys of a loop, a batch at a time, so that the loop's body never runs inside a scan.
//
// Leaves are only scanned forward. A loop in reverse steps back a little, scans to where it was, and turns
// that batch around. So both directions treat pending writes and lost leaves alike.
#include <algorithm>
#include <iterator>
#include <vector>

#include "store/core/reading/flat_documents.h"
#include "store/disk/leaf_group.h"
#include "store/key_range.h"
#include "store/update.h"

namespace syncline {
namespace {

template <LeafReader R>
class BatchedKeyCursor final : public detail::KeyCursor {
 public:
  BatchedKeyCursor(R& reader, const KeyRange& range, std::optional<Type> type)
      : reader_(reader), type_(type), is_reverse_(range.reverse), keys_left_(range.limit) {
    append_escaped_prefix(prefix_, range.prefix);
    begin_ = prefix_;
    end_ = prefix_end(prefix_);
    if (range.from) start_at(is_reverse_ ? above(*range.from) : below(*range.from));
    if (range.after) start_at(is_reverse_ ? below(*range.after) : above(*range.after));
  }

  std::optional<std::string> next() override {
    while (keys_left_ > 0 && !reader_.error()) {
      if constexpr (std::is_same_v<R, Reader>) {
        if (batch_.empty() && rendered_rest_.empty() && type_ == Type::document && !is_reverse_ &&
            !is_exhausted_)
          render_first_batch();
        if (reader_.error()) break;
        if (!rendered_rest_.empty()) return next_rendered();
      }
      if (batch_.empty()) {
        if (is_exhausted_) break;
        is_reverse_ ? read_last_batch() : read_first_batch();
        continue;
      }
      LeafGroup group = std::move(batch_.back());
      batch_.pop_back();
      if (!is_wanted(group)) continue;
      --keys_left_;
      last_key_ = std::move(group.key);
      return last_key_;
    }
    return std::nullopt;
  }

 private:
  static constexpr std::size_t stride_max = 256;

  // Return the bounds of a key's leaves.
  static std::string below(std::string_view key) { return Place(key).path(); }
  static std::string above(std::string_view key) { return prefix_end(below(key)); }

  void start_at(const std::string& bound) {
    if (!is_reverse_) {
      begin_ = std::max(begin_, bound);
    } else if (end_.empty() || bound < end_) {
      end_ = bound;
    }
    is_exhausted_ = !end_.empty() && begin_ >= end_;
  }

  // Runs only when the group's turn has come, because the loop's body may have erased it.
  bool is_wanted(const LeafGroup& group) {
    return group.type == type_.value_or(group.type) && group.key != last_key_ &&
           object_exists(reader_, group.key, group.type) && !reader_.error();
  }

  // Takes the flat documents that come next. No Reader's data changes, so their JSON stays right.
  void render_first_batch() {
    constexpr std::size_t rendered_bytes_max = std::size_t{32} << 10;
    std::size_t count = 0;
    std::size_t last_at = 0;
    rendered_.clear();
    for_each_flat_document(reader_, prefix_, begin_, [&](std::string_view key, std::string_view json) {
      last_at = rendered_.size();
      (rendered_.append(key) += '\0').append(json) += '\0';
      return ++count < std::min(stride_, keys_left_) && rendered_.size() < rendered_bytes_max;
    });
    rendered_rest_ = rendered_;
    if (count == 0) return;
    begin_ = above(rendered_.c_str() + last_at);
    stride_ = std::min(2 * stride_, stride_max);
  }

  std::string_view take_rendered() {
    const std::string_view part = rendered_rest_.substr(0, rendered_rest_.find('\0'));
    rendered_rest_.remove_prefix(part.size() + 1);
    return part;
  }

  std::string next_rendered() {
    const std::string_view key = take_rendered();
    show_rendered(reader_, key, take_rendered());
    --keys_left_;
    return std::string(key);
  }

  void read_first_batch() {
    GroupBatch found = scan_groups(reader_, reader_.is_judged(), prefix_, begin_, end_, stride_);
    batch_ = std::move(found.groups);
    std::reverse(batch_.begin(), batch_.end());
    begin_ = std::move(found.rest);
    is_exhausted_ = begin_.empty();
    stride_ = std::min(2 * stride_, stride_max);
  }

  void read_last_batch() {
    std::string first = begin_of_last_batch();
    std::string from = first;
    do {
      GroupBatch found = scan_groups(reader_, reader_.is_judged(), prefix_, from, end_, stride_max);
      std::move(found.groups.begin(), found.groups.end(), std::back_inserter(batch_));
      from = std::move(found.rest);
    } while (!from.empty() && !reader_.error());
    is_exhausted_ = first == begin_;
    end_ = std::move(first);
    // Each scan passes the erased leaves behind it again. Growing strides keep the sum of that work linear.
    constexpr std::size_t empty_stride_max = std::size_t{1} << 24;
    stride_ = std::min(2 * stride_, batch_.empty() ? empty_stride_max : stride_max);
  }

  // Any answer from `begin_` to below `end_` is right. A close one is fast.
  std::string begin_of_last_batch() const {
    constexpr std::size_t open_end_bytes = 64;
    const std::string end = end_.empty() ? prefix_ + std::string(open_end_bytes, '\xff') : end_;
    std::string leaf = reader_.step_back(end, stride_);
    if (reader_.is_judged() && !is_reserved_for_edits(prefix_) && is_reserved_for_edits(leaf)) {
      leaf = leaf.starts_with(edit_prefix) ? edit_prefix : rejection_prefix;
    } else if (LeafGroup group; parse_group(leaf, group) > 0) {
      leaf = below(group.key);
    }
    return leaf > begin_ && leaf < end ? leaf : begin_;
  }

  R& reader_;
  std::optional<Type> type_;
  bool is_reverse_;
  std::size_t keys_left_;
  std::optional<std::string> last_key_;

  // The leaves that no batch has covered yet. An empty `end_` is no bound.
  std::string prefix_;
  std::string begin_;
  std::string end_;
  bool is_exhausted_ = false;

  std::string rendered_;  // Keys and their JSON, each with a zero byte at its end.
  std::string_view rendered_rest_;
  std::vector<LeafGroup> batch_;  // The next group is the last.
  std::size_t stride_ = 2;        // The size of the next batch. It starts small, because many loops end soon.
};

}  // namespace

namespace detail {

void KeyCursor::show_rendered(Reader& reader, std::string_view key, std::string_view json) {
  if (!reader.step()) reader.pause();  // The loop's body may be slow, and reads no leaf of this document.
  reader.rendered_path_.assign(key).append(flat_path_end);
  reader.rendered_json_ = json;
}

std::unique_ptr<KeyCursor> KeyCursor::open(Reader& reader, const KeyRange& range, std::optional<Type> type) {
  return std::make_unique<BatchedKeyCursor<Reader>>(reader, range, type);
}

std::unique_ptr<KeyCursor> KeyCursor::open(Update& update, const KeyRange& range, std::optional<Type> type) {
  return std::make_unique<BatchedKeyCursor<Transaction>>(update.leaves(), range, type);
}

}  // namespace detail
}  // namespace syncline
