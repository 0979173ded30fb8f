#include "sync/pass/loss_marks.h"

#include <algorithm>
#include <utility>

#include "crdt/hlc.h"
#include "crdt/leaf_key.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Beyond these limits, a mark covers all leaves, or all dots.
constexpr std::size_t marked_key_bytes_max = 16'384;
constexpr std::size_t marked_actors_max = 512;

// Returns the gaps between readable leaves in which leaves are lost, because the damage may be in a key, too.
// Returns all keys if the lost leaves are unknown.
Result<std::vector<LeafRange>> gaps_with_loss(const KeyspaceState& keyspace) {
  std::vector<LeafRange> all(1);
  if (keyspace.leaf_digests().is_distrusted()) return all;
  const LostLeaves& lost = keyspace.leaves().lost();
  const std::vector<std::string> keys = lost.list();
  std::vector<LeafRange> gaps;
  std::size_t bytes = 0;
  std::size_t readable = 0;
  std::string from;
  auto next = keys.begin();
  const auto scanned = keyspace.leaves().scan_sound({}, [&](std::string_view leaf, std::string_view) {
    if (next != keys.end() && *next < leaf) {
      bytes += from.size() + leaf.size();
      gaps.push_back({from, std::string(leaf)});
      next = std::upper_bound(next, keys.end(), leaf);
    }
    ++readable;
    from.assign(leaf).push_back('\0');
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  if (next != keys.end()) gaps.push_back({from, {}});
  const bool lacks_others = lost.waiting() > keys.size() ||
                            (!lost.has_ranges() && readable + keys.size() < keyspace.leaves().count());
  return lacks_others || bytes > marked_key_bytes_max ? all : gaps;
}

std::optional<std::string_view> take_marked_key(ByteReader& in) {
  const auto size = in.varint();
  return size ? in.take(*size) : std::nullopt;
}

}  // namespace

// ---- writing ----

Result<std::string> describe_loss(const KeyspaceState& keyspace) {
  const auto gaps = gaps_with_loss(keyspace);
  if (!gaps) return tl::unexpected(gaps.error());
  std::string payload;
  put_varint(payload, gaps->size());
  for (const LeafRange& gap : *gaps) {
    for (const std::string* const key : {&gap.from, &gap.end}) {
      put_varint(payload, key->size());
      payload += *key;
    }
  }
  std::vector<IndexedDot> entries = keyspace.version().since({});
  if (entries.size() > marked_actors_max) entries.clear();
  put_varint(payload, entries.size());
  for (const auto& [actor, counter] : entries) {
    payload += keyspace.actors()[actor].view();
    put_varint(payload, counter);
  }
  return payload;
}

std::string loss_mark_leaf(const Dot& dot) {
  std::string element(dot.actor.view());
  put_varint(element, dot.counter);
  return leaf_key("syncline.lost", order_type, element);
}

// ---- reading ----

std::optional<LossMarks::Mark> LossMarks::parse(std::string_view payload) const {
  ByteReader in(payload);
  Mark mark;
  const auto ranges = in.varint();
  for (std::uint64_t left = ranges.value_or(0); left > 0; --left) {
    const auto from = take_marked_key(in);
    const auto end = take_marked_key(in);
    if (!from || !end || (!mark.ranges.empty() && *from <= mark.ranges.back().from)) return std::nullopt;
    mark.ranges.push_back({std::string(*from), std::string(*end)});
  }
  const auto actors = in.varint();
  if (!ranges || !actors) return std::nullopt;
  LocalVersion version;
  for (std::uint64_t left = *actors; left > 0; --left) {
    const auto id = ActorId::from(in.take(ActorId::size_bytes).value_or(std::string_view()));
    const auto counter = in.varint();
    if (!id || !counter) return std::nullopt;
    const std::uint32_t actor = keyspace_->actors().find(*id);
    if (actor != ActorTable::none) version.raise(actor, *counter);
  }
  if (*actors > 0) mark.version = std::move(version);
  return mark;
}

void LossMarks::add(std::string_view value) {
  for_each_live_in(value, [this](const IndexedLive& live) {
    const std::uint64_t apart = std::max(now_, live.payload.stamp) - std::min(now_, live.payload.stamp);
    const bool is_over = keyspace_->version().contains(live.dot) && Hlc::to_wall(apart) > lifetime;
    if (is_over || !sender_.contains(live.dot)) return;
    if (auto mark = parse(live.payload.bytes)) marks_.push_back(std::move(*mark));
  });
}

Result<void> LossMarks::add_own() {
  return keyspace_->leaves().scan_sound(loss_marks_prefix,
                                        [this](std::string_view leaf, std::string_view value) {
                                          const bool is_mark = leaf.starts_with(loss_marks_prefix);
                                          if (is_mark) add(value);
                                          return is_mark;
                                        });
}

// No leaf is empty, so an empty one stands for any leaf.
bool LossMarks::cover(std::string_view leaf, const IndexedDot& dot) const {
  return std::any_of(marks_.begin(), marks_.end(), [&](const Mark& mark) {
    const auto after = std::partition_point(mark.ranges.begin(), mark.ranges.end(),
                                            [&](const LeafRange& range) { return range.from <= leaf; });
    const bool is_in_gap = after != mark.ranges.begin() && std::prev(after)->ends_after(leaf);
    return (leaf.empty() || is_in_gap) && (!mark.version || mark.version->contains(dot));
  });
}

}  // namespace syncline
