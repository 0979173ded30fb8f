#include <algorithm>
#include <bit>
#include <numeric>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/sequence/elements.h"

namespace syncline::sequence {
namespace {

// Most lists are short, so the first slots come in small chunks.
constexpr std::size_t small_chunk = 4;
constexpr std::size_t large_chunk = 64;

template <class Chunks>
[[gnu::always_inline]] inline auto& in_slot(Chunks& chunks, std::size_t slot) {
  if (slot < large_chunk) return chunks[slot / small_chunk][slot % small_chunk];
  return chunks[large_chunk / small_chunk - 1 + slot / large_chunk][slot % large_chunk];
}

}  // namespace

void ElementArray::add(ElementDot dot) {
  const bool ascends = table_.empty() && (used_ == 0 || in_slot(chunks_, used_ - 1).dot < dot.dot);
  if (!ascends && 2 * size() >= table_.size()) build_table();
  const Slot slot = free_.empty() ? used_++ : free_.back();
  if (!free_.empty()) {
    free_.pop_back();
  } else if (const std::size_t chunk = slot < large_chunk ? small_chunk : large_chunk; slot % chunk == 0) {
    chunks_.emplace_back(chunk);
  }
  if (!ascends) table_[bucket_of(dot.dot)] = slot;
  in_slot(chunks_, slot) = std::move(dot);
}

// Moves each later entry into the hole, if a search for it would end there (Knuth's algorithm 6.4 R).
void ElementArray::remove(const Dot& dot) {
  if (table_.empty()) build_table();
  const std::size_t mask = table_.size() - 1;
  std::size_t hole = bucket_of(dot);
  std::string().swap(in_slot(chunks_, free_.emplace_back(table_[hole])).content);
  for (std::size_t at = (hole + 1) & mask; table_[at] != no_slot; at = (at + 1) & mask) {
    if (((at - home_of(in_slot(chunks_, table_[at]).dot)) & mask) < ((at - hole) & mask)) continue;
    table_[hole] = table_[at];
    hole = at;
  }
  table_[hole] = no_slot;
}

const ElementDot* ElementArray::find(const Dot& dot) const {
  const Slot slot = slot_of(dot);
  return slot != no_slot ? &in_slot(chunks_, slot) : nullptr;
}

const ElementDot* ElementArray::find(const Dot& dot, std::size_t& next) const {
  if (table_.empty() && next < used_)
    if (const ElementDot& guess = in_slot(chunks_, next++); guess.dot == dot) return &guess;
  next = slot_of(dot);
  return next != no_slot ? &in_slot(chunks_, next++) : nullptr;
}

std::vector<const ElementDot*> ElementArray::sorted() const {
  std::vector<const ElementDot*> all;
  all.reserve(size());
  for (const Slot slot : slots()) all.push_back(&in_slot(chunks_, slot));
  if (!table_.empty())
    std::sort(all.begin(), all.end(),
              [](const ElementDot* a, const ElementDot* b) { return a->dot < b->dot; });
  return all;
}

std::size_t ElementArray::memory_bytes() const {
  return used_ * sizeof(ElementDot) + (free_.capacity() + table_.size()) * sizeof(Slot);
}

ElementArray::Slot ElementArray::slot_of(const Dot& dot) const {
  if (!table_.empty()) return table_[bucket_of(dot)];
  if (used_ == 0 || in_slot(chunks_, used_ - 1).dot < dot) return no_slot;
  Slot low = 0;
  for (Slot high = used_ - 1; low < high;) {
    const Slot middle = low + (high - low) / 2;
    if (in_slot(chunks_, middle).dot < dot) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return in_slot(chunks_, low).dot == dot ? low : no_slot;
}

std::size_t ElementArray::home_of(const Dot& dot) const {
  const std::string_view actor = dot.actor.view();
  const std::uint64_t hash =
      stir(stir(stir(salt_, first_word(actor)), first_word(actor.substr(8))), dot.counter);
  return static_cast<std::size_t>(hash) & (table_.size() - 1);
}

// Returns the bucket that has the dot, or else the free one where it belongs.
std::size_t ElementArray::bucket_of(const Dot& dot) const {
  std::size_t at = home_of(dot);
  while (table_[at] != no_slot && in_slot(chunks_, table_[at]).dot != dot)
    at = (at + 1) & (table_.size() - 1);
  return at;
}

std::vector<ElementArray::Slot> ElementArray::slots() const {
  std::vector<Slot> all(size());
  if (table_.empty()) std::iota(all.begin(), all.end(), Slot{0});
  std::remove_copy(table_.begin(), table_.end(), all.begin(), no_slot);
  return all;
}

// The salt keeps a peer from choosing dots that share a bucket. No result depends on it.
void ElementArray::build_table() {
  const std::vector<Slot> all = slots();
  table_.assign(std::bit_ceil(2 * all.size() + 2), no_slot);
  salt_ = std::bit_cast<std::uintptr_t>(table_.data());
  for (const Slot slot : all) table_[bucket_of(in_slot(chunks_, slot).dot)] = slot;
}

}  // namespace syncline::sequence
