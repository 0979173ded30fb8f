#include "crdt/sequence/mark_index.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "crdt/sequence/mark_tree.h"
#include "crdt/sequence/restamping.h"

namespace syncline::sequence {
namespace {

Value value_of_mark(const Mark* mark) { return mark != nullptr ? mark->value : Value(); }

}  // namespace

// The marks, by dot and by place.
class MarkIndex::State {
 public:
  struct Attribute {
    MarkTree tree;
    std::multiset<std::uint64_t> stamps;  // Also of marks that have no place.
  };
  using Attributes = std::map<std::string, Attribute, std::less<>>;

  void add(Mark added, const Order& order) {
    const Dot dot = added.dot;
    remove(dot);
    auto& [mark, entry] = marks_.emplace(dot, Kept{std::move(added), {}}).first->second;
    Attribute& attribute = attributes_[mark.attribute];
    attribute.stamps.insert(mark.stamp);
    if (!mark.range(order)) {
      ++unplaced_;
      return;
    }
    entry = {&mark, line_.add(mark.begin, mark.attribute, order), line_.add(mark.end, mark.attribute, order)};
    attribute.tree.add(*entry);
  }
  void remove(const Dot& dot) {
    const auto removed = marks_.extract(dot);
    if (!removed) return;
    const auto& [mark, entry] = removed.mapped();
    const auto attribute = attributes_.find(mark.attribute);
    auto& [tree, stamps] = attribute->second;
    if (entry) {
      tree.remove(*entry);
      line_.remove(entry->begin, mark.attribute);
      line_.remove(entry->end, mark.attribute);
    } else {
      --unplaced_;
    }
    stamps.erase(stamps.find(mark.stamp));
    if (stamps.empty()) attributes_.erase(attribute);
  }

  const AnchorLine& line() const { return line_; }
  const Attributes& attributes() const { return attributes_; }
  bool has_placed_all() const { return unplaced_ == 0; }

  // Returns the search for marks that have a character of the range, or touch it.
  MarkTree::Search meeting(TextRange range, const Order& order) const {
    return {{0, line_.first_at(range.end + 1, order)}, {line_.first_at(range.begin, order), label_end}};
  }
  // Returns the search for marks that have all characters of the range.
  MarkTree::Search covering(TextRange range, const Order& order) const {
    return {{0, line_.first_at(range.begin + 1, order)}, {line_.first_at(range.end, order), label_end}};
  }
  // Returns the marks that restamped() may need: those that meet the range, or a mark above `limit` that
  // does.
  std::vector<const Mark*> around(const MarkTree& tree, TextRange range, std::uint64_t limit,
                                  const Order& order) const {
    for (;;) {
      std::vector<const Mark*> marks = tree.all(meeting(range, order));
      const TextRange searched = range;
      for (const Mark* const mark : marks) {
        if (const auto its = mark->stamp > limit ? mark->range(order) : std::nullopt)
          range = {std::min(range.begin, its->begin), std::max(range.end, its->end)};
      }
      if (range == searched) return marks;
    }
  }

 private:
  struct Kept {
    Mark mark;
    std::optional<MarkTree::Entry> entry;  // Not set if the order lacks an anchor.
  };

  std::map<Dot, Kept> marks_;
  AnchorLine line_;
  Attributes attributes_;
  std::size_t unplaced_ = 0;
};

MarkIndex::MarkIndex() = default;
MarkIndex::MarkIndex(MarkIndex&&) noexcept = default;
MarkIndex& MarkIndex::operator=(MarkIndex&&) noexcept = default;
MarkIndex::~MarkIndex() = default;

void MarkIndex::add(Mark mark, const Order& order) {
  if (empty()) state_ = std::make_unique<State>();
  state_->add(std::move(mark), order);
}

void MarkIndex::remove(const Dot& dot) {
  if (!empty()) state_->remove(dot);
}

bool MarkIndex::has_placed_all() const { return empty() || state_->has_placed_all(); }

std::uint64_t MarkIndex::visits() const {
  std::uint64_t sum = 0;
  if (empty()) return sum;
  for (const auto& [name, attribute] : state_->attributes()) sum += attribute.tree.visits();
  return sum;
}

MarkEdits MarkIndex::to_write(Mark mark, TextRange range, std::uint64_t stamp_limit,
                              const Order& order) const {
  MarkEdits edits;
  if (!empty() && state_->attributes().contains(mark.attribute)) {
    const auto& [tree, stamps] = state_->attributes().find(mark.attribute)->second;
    if (const auto ahead = stamps.upper_bound(stamp_limit); ahead != stamps.begin())
      mark.stamp = stamp_above(mark.stamp, *std::prev(ahead));
    const Labels inside = state_->line().between(mark.begin, mark.end, order);
    std::set<Dot> covered;
    for (const Mark* const seen : tree.all({inside, inside})) {
      covered.insert(seen->dot);
      edits.removed.push_back(*seen);
    }
    const Mark* const strongest =
        *stamps.rbegin() > stamp_limit ? tree.strongest(state_->meeting(range, order)) : nullptr;
    if (strongest != nullptr && strongest->stamp > stamp_limit) {
      std::vector<Mark> staying;
      for (const Mark* const seen : state_->around(tree, range, stamp_limit, order))
        if (!covered.contains(seen->dot)) staying.push_back(*seen);
      edits.added = restamped(std::move(staying), range, stamp_limit, order);
    }
    for (const Mark& lowered : edits.added) {
      edits.removed.push_back(lowered);
      mark.stamp = stamp_above(mark.stamp, lowered.stamp);
    }
  }
  edits.added.push_back(std::move(mark));
  return edits;
}

// An attribute without an edge beside the new characters shows the same there as on both neighbours.
MarkEdits MarkIndex::after_insertion(TextRange inserted, const Order& order) const {
  MarkEdits edits;
  if (empty()) return edits;
  const AnchorLine& line = state_->line();
  // The anchors directly before and directly behind the new characters.
  const Labels before{line.first_at(inserted.begin, order), line.first_at(inserted.begin + 1, order)};
  const Labels behind{line.first_at(inserted.end, order), line.first_at(inserted.end + 1, order)};
  for (const std::string_view attribute : line.attributes_from(inserted.begin, behind.to, order)) {
    const MarkTree& tree = state_->attributes().find(attribute)->second.tree;
    for (const Mark* const emptied : tree.all({before, behind})) edits.removed.push_back(*emptied);

    // The strongest marks on the left neighbour, on the right one, and on the new characters with either.
    const Mark* const left = tree.strongest({{0, before.from}, {before.from, label_end}});
    const Mark* const right = tree.strongest({{0, behind.to}, {behind.to, label_end}});
    const Mark* shown = tree.strongest({{0, before.from}, {behind.from, label_end}});
    if (const Mark* const other = tree.strongest({{0, before.to}, {behind.to, label_end}, shown}))
      shown = other;
    if (shown == nullptr || shown->value.is_null() || shown->value == value_of_mark(left) ||
        shown->value == value_of_mark(right))
      continue;
    const bool continues_left =
        left != nullptr && (left->end.side == Side::right || left->value == value_of_mark(right));
    edits.added.push_back({.dot = {},
                           .stamp = stamp_above(0, shown->stamp),
                           .begin = order.anchor(inserted.begin, Side::right),
                           .end = order.anchor(inserted.end, Side::right),
                           .attribute = std::string(attribute),
                           .value = continues_left ? left->value : Value()});
  }
  return edits;
}

std::vector<TextFormat> MarkIndex::formats(TextRange range, std::optional<std::string_view> attribute,
                                           const Order& order) const {
  if (empty() || range.begin >= range.end) return {};
  // The neighbours show whether a format goes on beyond the range.
  const TextRange wider{range.begin - (range.begin > 0 ? 1 : 0), std::min(range.end + 1, order.size())};
  const MarkTree::Search covering = state_->covering(wider, order);
  MarkTree::Search meeting = state_->meeting(range, order);
  const State::Attributes& all = state_->attributes();
  const auto [first, end] = attribute ? all.equal_range(*attribute) : std::pair(all.begin(), all.end());
  std::vector<Mark> marks;
  for (auto each = first; each != end; ++each) {
    meeting.weakest = each->second.tree.strongest(covering);
    for (const Mark* const mark : each->second.tree.all(meeting)) marks.push_back(*mark);
  }
  return formats_within(formats_shown(marks, order), range);
}

}  // namespace syncline::sequence
