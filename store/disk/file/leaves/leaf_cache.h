// Keeps recently read leaves of a store in memory.
//
// SQLite's own cache holds pages, and finding a leaf there takes a search in three or four of them. Here it
// takes one lookup. The cache has a limit in bytes. It drops the leaves that weren't read during the last
// round of its clock hand ("second chance"; Corbato, "A paging experiment with the Multics system", 1968).
//
// Internal to store/. Use it under the replica's lock. While nothing else runs, several threads may call
// find().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"

namespace syncline {

class LeafCache {
 public:
  // `bytes_max` also covers the cache's own overhead.
  explicit LeafCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  ~LeafCache();
  LeafCache(const LeafCache&) = delete;
  LeafCache& operator=(const LeafCache&) = delete;

  // Returns the leaf's value if it is in the cache, which is empty if the leaf is absent. Valid until the
  // next change. O(1).
  std::optional<std::string_view> find(std::int64_t keyspace, std::string_view leaf) const;
  // Adds a leaf, unless it is in the cache. May drop others. O(1) over many calls.
  void put(std::int64_t keyspace, std::string_view leaf, std::string_view value);
  // Notes that the store lacks a leaf, and caches that if it was noted lately. An update looks for each new
  // leaf once, and those would only displace others.
  void note_absent(std::int64_t keyspace, std::string_view leaf);
  // Changes the value of a leaf if it is in the cache. An empty value removes the leaf.
  void update(std::int64_t keyspace, std::string_view leaf, std::string_view value);
  void clear() {
    while (!ring_.empty()) remove(ring_.back());
  }
  // Like clear(), and also frees the tables.
  void release() {
    clear();
    entries_.rehash(0);
    ring_.shrink_to_fit();
    std::vector<bool>().swap(missed_);
  }

  std::size_t memory_bytes() const { return bytes_; }
  bool is_half_empty() const { return bytes_ < bytes_max_ / 2; }

 private:
  // In memory, the key and the value follow.
  struct Entry {
    std::int64_t keyspace;
    std::uint32_t key_size;
    std::uint32_t value_size;
    std::uint32_t place;  // Index in ring_.
    std::atomic<bool> read_lately;

    char* bytes() { return reinterpret_cast<char*>(this + 1); }
    const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
    std::string_view key() const { return {bytes(), key_size}; }
    std::string_view value() const { return {bytes() + key_size, value_size}; }
  };
  struct Key {
    std::int64_t keyspace;
    std::string_view leaf;
  };
  static Key key_of(const Entry* entry) { return {entry->keyspace, entry->key()}; }
  static Key key_of(const Key& key) { return key; }
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(const Key& key) const;
    std::size_t operator()(const Entry* entry) const { return (*this)(key_of(entry)); }
  };
  struct Equal {
    using is_transparent = void;
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      const Key left = key_of(a);
      const Key right = key_of(b);
      return left.keyspace == right.keyspace && left.leaf == right.leaf;
    }
  };

  static std::size_t memory_of(std::size_t key_size, std::size_t value_size);
  void make_room(std::size_t bytes);
  void remove(Entry* entry);

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  absl::flat_hash_set<Entry*, Hash, Equal> entries_;
  std::vector<Entry*> ring_;
  std::size_t hand_ = 0;
  std::vector<bool> missed_;  // A bit for the hash of each leaf that note_absent() has lately got.
  std::size_t misses_ = 0;    // How many of these bits are set.
};

}  // namespace syncline
