#include "store/disk/file/leaves/leaf_cache.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <new>

#include "sync/state/digest.h"

namespace syncline {

LeafCache::~LeafCache() {
  for (Entry* const entry : ring_) ::operator delete(entry);
}

std::size_t LeafCache::Hash::operator()(const Key& key) const {
  return static_cast<std::size_t>(hash_bytes(key.leaf, static_cast<std::uint64_t>(key.keyspace)));
}

// Includes malloc's overhead, and the slots in the ring and the set while these are half full.
std::size_t LeafCache::memory_of(std::size_t key_size, std::size_t value_size) {
  constexpr std::size_t places = 2 * sizeof(Entry*) + 2 * (sizeof(Entry*) + 1);
  return (sizeof(Entry) + key_size + value_size + 8 + 15) / 16 * 16 + places;
}

std::optional<std::string_view> LeafCache::find(std::int64_t keyspace, std::string_view leaf) const {
  const auto it = entries_.find(Key{keyspace, leaf});
  if (it == entries_.end()) return std::nullopt;
  // A needless write would take the entry out of other processors' caches.
  std::atomic<bool>& read_lately = (*it)->read_lately;
  if (!read_lately.load(std::memory_order_relaxed)) read_lately.store(true, std::memory_order_relaxed);
  return (*it)->value();
}

void LeafCache::put(std::int64_t keyspace, std::string_view leaf, std::string_view value) {
  const std::size_t bytes = memory_of(leaf.size(), value.size());
  if (bytes > bytes_max_ / 16 || ring_.size() == std::numeric_limits<std::uint32_t>::max()) return;
  make_room(bytes);
  void* const memory = ::operator new(sizeof(Entry) + leaf.size() + value.size());
  auto* const entry = new (memory)
      Entry{keyspace, static_cast<std::uint32_t>(leaf.size()), static_cast<std::uint32_t>(value.size()),
            static_cast<std::uint32_t>(ring_.size()), false};
  std::memcpy(entry->bytes(), leaf.data(), leaf.size());
  std::memcpy(entry->bytes() + leaf.size(), value.data(), value.size());
  if (!entries_.insert(entry).second) {
    ::operator delete(memory);
    return;
  }
  ring_.push_back(entry);
  bytes_ += bytes;
}

void LeafCache::note_absent(std::int64_t keyspace, std::string_view leaf) {
  constexpr std::size_t bits_max = std::size_t{1} << 19;
  if (misses_ >= missed_.size() / 8) {
    missed_.assign(std::clamp<std::size_t>(bytes_max_ / 16, 64, bits_max), false);
    misses_ = 0;
  }
  const std::size_t bit = Hash()(Key{keyspace, leaf}) % missed_.size();
  if (missed_[bit]) return put(keyspace, leaf, "");
  missed_[bit] = true;
  ++misses_;
}

void LeafCache::update(std::int64_t keyspace, std::string_view leaf, std::string_view value) {
  const auto it = entries_.find(Key{keyspace, leaf});
  if (it == entries_.end()) return;
  Entry* const entry = *it;
  if (!value.empty() && value.size() == entry->value_size) {
    std::memcpy(entry->bytes() + entry->key_size, value.data(), value.size());
    return;
  }
  remove(entry);
  if (!value.empty()) put(keyspace, leaf, value);
}

void LeafCache::make_room(std::size_t bytes) {
  while (bytes_ + bytes > bytes_max_ && !ring_.empty()) {
    if (hand_ >= ring_.size()) hand_ = 0;
    Entry* const entry = ring_[hand_];
    if (entry->read_lately.load(std::memory_order_relaxed)) {
      entry->read_lately.store(false, std::memory_order_relaxed);
      ++hand_;
    } else {
      remove(entry);  // The last entry of the ring moves to its place.
    }
  }
}

void LeafCache::remove(Entry* entry) {
  entries_.erase(entry);
  bytes_ -= memory_of(entry->key_size, entry->value_size);
  ring_[entry->place] = ring_.back();
  ring_[entry->place]->place = entry->place;
  ring_.pop_back();
  ::operator delete(entry);
}

}  // namespace syncline
