// The documents that a keyspace in memory got with its first pass, with one entry for each.
//
// An entry of a LeafTable for each field would repeat the document's key, and take three times the memory.
// Nothing is written here later: a leaf that changes is removed, and its owner keeps the new value. So a
// value never moves, and its view lives until that leaf is removed.
//
// Internal to sync/. One thread may write, or any number may read.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "sync/state/leaf_table.h"

namespace syncline {

class PackedDocuments {
  static constexpr std::size_t prefix_bytes_max = 256;
  static constexpr std::size_t name_bytes_max = 127;

 public:
  // Like LeafTable::Cursor, but key() lives only until next().
  class Cursor {
   public:
    // Points to the first leaf that isn't below `from`.
    Cursor(const PackedDocuments& documents, std::string_view from);

    bool valid() const { return entry_.valid(); }
    std::string_view key() const { return {key_.data(), key_size_}; }
    std::string_view value() const { return value_; }
    void next();

   private:
    void enter();

    LeafTable::Cursor entry_;
    std::string_view rest_;  // The entry's further leaves.
    std::string_view value_;
    std::size_t key_size_ = 0;
    std::array<char, prefix_bytes_max + name_bytes_max + 2> key_{};
  };

  // Takes the next of ascending leaves. Returns false if it isn't a small leaf of a small document.
  bool add(std::string_view leaf, std::string_view value);
  // Call it after the last add(), before any read.
  void finish();

  // Returns an empty view if the leaf isn't here.
  std::string_view find(std::string_view leaf) const;
  void remove(std::string_view leaf);
  // Like LeafTable::step_back(), but counts a document as one leaf.
  std::string_view step_back(std::string_view end, std::size_t count) const {
    return entries_.step_back(end, count);
  }
  bool empty() const { return entries_.empty(); }
  std::size_t memory_bytes() const { return entries_.memory_bytes(); }

 private:
  // By the key and type with which all leaves of a document begin. Each leaf has the sizes of the rest of its
  // key and of its value, in a byte each, and then both. The first byte's high bit marks a removed leaf.
  // The two bytes with which each key ends are left out.
  LeafTable entries_;
  std::string open_prefix_, open_entry_;  // Of the document that add() got last.
};

}  // namespace syncline
