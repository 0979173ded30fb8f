#include "sync/state/recent_log.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "sync/state/shared_read_mark.h"

namespace syncline {
namespace {

constexpr std::size_t block_overhead = 24;  // Its number, and what malloc() adds.

// Returns the first place in [begin, end) that `is_before` rejects.
template <class IsBefore>
std::size_t first_not_before(std::size_t begin, std::size_t end, const IsBefore& is_before) {
  while (begin < end) {
    const std::size_t middle = begin + (end - begin) / 2;
    if (is_before(middle)) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return begin;
}

}  // namespace

// ---- adding ----

void RecentLog::append(const LogEntry& entry) {
  LogBlock* const last = blocks_.empty() ? nullptr : &blocks_.back();
  const std::size_t memory = last != nullptr ? last->memory_bytes() : 0;
  if (last == nullptr || !last->append(entry)) {
    add_block(entry);
  } else if (last->memory_bytes() != memory) {
    forget_bookmark();
  }
  actors_[entry.actor]->logged.append(entry.first, entry.last());
  bytes_ += entry_overhead + entry.size();
  ++end_;
}

void RecentLog::add_block(const LogEntry& entry) {
  forget_bookmark();
  if (entry.actor >= actors_.size()) actors_.resize(entry.actor + std::size_t{1});
  if (actors_[entry.actor] == nullptr)
    actors_[entry.actor] = spare_ ? std::move(spare_) : std::make_unique<PerActor>();
  PerActor& actor = *actors_[entry.actor];
  SYNCLINE_ASSERT(actor.logged.last() < entry.first);
  actor.blocks.push_back(first_block_ + blocks_.size());
  if (!blocks_.empty()) blocks_.back().shrink();
  const bool follows_full = !blocks_.empty() && blocks_.back().is_full();
  blocks_.push_back(LogBlock(end_, entry, follows_full ? blocks_.back().memory_bytes() : 0));
}

void RecentLog::expect_older(std::uint64_t count_max) {
  SYNCLINE_ASSERT(blocks_.empty());
  begin_ = end_ = count_max;
  expects_older_ = true;
}

bool RecentLog::gather_older(const LogEntry& entry) {
  SYNCLINE_ASSERT(expects_older_);
  if (older_ == nullptr) older_ = std::make_unique<RecentLog>();
  const PerActor* const held = older_->find_of(entry.actor);
  if (older_->end_ == begin_ || entry.first <= (held != nullptr ? held->logged.last() : 0)) return false;
  older_->append(entry);
  return true;
}

bool RecentLog::join_older() {
  SYNCLINE_ASSERT(expects_older_);
  if (older_ == nullptr) {
    expects_older_ = false;
    return true;
  }
  for (std::uint32_t actor = 0; actor < actors_.size(); ++actor) {
    const PerActor* const older = actors_[actor] != nullptr ? older_->find_of(actor) : nullptr;
    if (older != nullptr && actors_[actor]->logged.first() <= older->logged.last()) return false;
  }
  RecentLog all = std::move(*older_);
  all.begin_ = begin_ - all.end_;
  all.end_ = begin_;
  for (std::size_t at = 0; at < all.blocks_.size(); ++at) all.blocks_[at].raise_numbers(all.begin_);
  for (std::uint64_t number = begin_; number < end_; ++number) all.append((*this)[number]);
  *this = std::move(all);
  return true;
}

// ---- reading ----

// Each block has at least one entry, which narrows the search at both ends.
const LogBlock& RecentLog::block_with(std::uint64_t number) const {
  if (number == begin_) return blocks_.front();
  const std::size_t size = blocks_.size();
  return blocks_[first_not_before(size - std::min(size, clamped_size(end_ - number)),
                                  std::min(size - 1, clamped_size(number - begin_)),
                                  [&](std::size_t at) { return blocks_[at].end() <= number; })];
}

LogEntry RecentLog::operator[](std::uint64_t number) const {
  SYNCLINE_ASSERT(begin_ <= number && number < end_);
  SYNCLINE_ASSERT(!SharedReadMark::is_set());
  if (bookmark_ == nullptr || bookmark_->block == nullptr || number < bookmark_->earlier.number ||
      number >= bookmark_->block->end()) {
    const LogBlock& block = block_with(number);
    if (number == block.begin()) return block.front().entry;
    if (bookmark_ == nullptr) bookmark_ = std::make_unique<Bookmark>();
    const LogBlock::Cursor front = block.front();
    *bookmark_ = {&block, front, front};
  } else if (number < bookmark_->cursor.number) {
    constexpr std::uint64_t lag = 3;  // The next link may be a little further behind.
    while (bookmark_->earlier.number + lag < number) bookmark_->block->advance(bookmark_->earlier);
    bookmark_->cursor = bookmark_->earlier;
  }
  while (bookmark_->cursor.number < number) bookmark_->block->advance(bookmark_->cursor);
  return bookmark_->cursor.entry;
}

const RecentLog::PerActor* RecentLog::find_of(std::uint32_t actor) const {
  return actor < actors_.size() ? actors_[actor].get() : nullptr;
}

bool RecentLog::covers(std::uint32_t actor, std::uint64_t first, std::uint64_t last) const {
  if (first > last) return true;
  const PerActor* const held = find_of(actor);
  return held != nullptr && held->logged.contains(first, last);
}

std::size_t RecentLog::place_of(const PerActor& actor, std::uint64_t counter) const {
  return first_not_before(0, actor.blocks.size(),
                          [&](std::size_t place) { return block_of(actor, place).last_counter() < counter; });
}

std::optional<std::uint64_t> RecentLog::find_number(std::uint32_t actor, std::uint64_t counter) const {
  if (!covers(actor, counter, counter)) return std::nullopt;
  const LogBlock& block = block_of(*actors_[actor], place_of(*actors_[actor], counter));
  LogBlock::Cursor cursor = block.front();
  while (cursor.entry.last() < counter) block.advance(cursor);
  return cursor.number;
}

std::optional<LogEntry> RecentLog::find(std::uint32_t actor, std::uint64_t counter) const {
  const auto number = find_number(actor, counter);
  return number ? std::optional((*this)[*number]) : std::nullopt;
}

void RecentLog::for_each_name(std::uint32_t actor, std::uint64_t first, std::uint64_t last,
                              absl::FunctionRef<void(const RowName&)> fn) const {
  const PerActor* const held = find_of(actor);
  if (held == nullptr || first > last) return;
  RowName joined{{}, {}, 0};
  std::string joined_leaf;
  const auto add = [&](RowName name) {
    if (name.dot.counter < first) name.take(first - name.dot.counter);
    if (name.count == 0 || name.dot.counter > last) return;
    name = name.take(last - name.dot.counter + 1);
    if (name.dot.counter == joined.dot.counter + joined.count && name.leaf == joined.leaf) {
      joined.count += name.count;
    } else {
      if (joined.count > 0) fn(joined);
      joined = {name.dot, joined_leaf.assign(name.leaf), name.count};
    }
  };
  for (std::size_t place = place_of(*held, first); place < held->blocks.size(); ++place) {
    const LogBlock& block = block_of(*held, place);
    for (LogBlock::Cursor cursor = block.front();; block.advance(cursor)) {
      const LogEntry& entry = cursor.entry;
      if (cursor.number >= begin_ && entry.last() >= first)
        entry.whole&& entry.count == 1 ? add({{actor, entry.first}, entry.leaf}) : entry.for_each_name(add);
      if (entry.last() >= last || cursor.number + 1 == block.end()) break;
    }
    if (block.last_counter() >= last) break;
  }
  if (joined.count > 0) fn(joined);
}

std::size_t RecentLog::memory_bytes() const {
  std::size_t bytes = 0;
  for (std::size_t at = 0; at < blocks_.size(); ++at) bytes += blocks_[at].memory_bytes() + block_overhead;
  return bytes;
}

// ---- removing ----

void RecentLog::forget(const LogEntry& entry) {
  actors_[entry.actor]->logged.erase(entry.first, entry.last());
  bytes_ -= entry_overhead + entry.size();
}

void RecentLog::pop_front(const LogEntry& entry) {
  forget(entry);
  if (++begin_ == blocks_.front().end()) drop_first_block();
}

std::optional<IndexedDot> RecentLog::pop_block(std::size_t bytes_min) {
  const LogBlock& block = blocks_.front();
  const std::size_t counted =
      block.entry_bytes() + clamped_size(block.end() - block.begin()) * entry_overhead;
  if (block.begin() != begin_ || bytes_ - counted < bytes_min) return std::nullopt;
  const IndexedDot last{block.actor(), block.last_counter()};
  actors_[last.actor]->logged.erase(block.first_counter(), last.counter);
  bytes_ -= counted;
  begin_ = block.end();
  drop_first_block();
  return last;
}

void RecentLog::drop_first_block() {
  std::unique_ptr<PerActor>& actor = actors_[blocks_.front().actor()];
  forget_bookmark();
  blocks_.pop_front();
  ++first_block_;
  actor->blocks.pop_front();
  if (actor->blocks.empty()) spare_ = std::move(actor);
  if (spare_ && spare_->logged.capacity() > 1) spare_.reset();  // It would waste memory.
}

// Removes whole blocks, and appends the entries again that should stay.
void RecentLog::truncate(std::uint64_t new_end) {
  std::vector<OwnedLogEntry> kept;
  while (end_ > new_end && !blocks_.empty()) {
    const std::uint32_t actor = blocks_.back().actor();
    const std::uint64_t from = std::max(begin_, blocks_.back().begin());
    for (std::uint64_t number = from; number < end_; ++number) {
      forget((*this)[number]);
      if (number < new_end) kept.emplace_back((*this)[number]);
    }
    forget_bookmark();
    blocks_.pop_back();
    end_ = from;
    actors_[actor]->blocks.pop_back();
    if (actors_[actor]->blocks.empty()) actors_[actor].reset();
  }
  for (const OwnedLogEntry& entry : kept) append(entry.get());
}

}  // namespace syncline
