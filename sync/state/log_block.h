// Entries of the recent log that follow each other, with ascending dots of one actor. Only names may have
// gaps before them, because a pass names no dots that were removed long ago.
//
// Each entry is stored as the difference to the one before, so a keystroke takes about 12 bytes. Internal to
// sync/.
#pragma once

#include <cstdint>
#include <string>

#include "sync/state/log_entry.h"

namespace syncline {

class LogBlock {
 public:
  // An entry that was read. It is valid until the block moves or its memory_bytes() change.
  struct Cursor {
    LogEntry entry;
    std::uint64_t number = 0;  // The entry's number in the log.
    std::size_t next_at = 0;
  };

  // Begins a block with its first entry, which has this number in the log. Reserves `bytes`.
  LogBlock(std::uint64_t number, const LogEntry& entry, std::size_t bytes);

  // Appends an entry. Returns false, and changes nothing, if the entry needs a new block.
  bool append(const LogEntry& entry);
  // Like append(make_log_entry(change, origin, ...)), but writes the usual change straight into the block: it
  // has one short row at the leaf of the last entry, and no dependencies. Returns LogEntry::size(), or 0 if
  // it appended nothing.
  std::size_t append_usual(const ChangeView& change, Origin origin);
  void raise_numbers(std::uint64_t by) { number_ += by; }
  // Frees the memory that was reserved for further entries.
  void shrink() {
    bytes_.resize(size_);
    bytes_.shrink_to_fit();
  }

  Cursor front() const;
  // Moves to the next entry, which must exist.
  void advance(Cursor& cursor) const;

  std::uint32_t actor() const { return actor_; }
  std::uint64_t first_counter() const { return first_; }
  std::uint64_t last_counter() const { return last_; }
  // The block has the entries with the numbers in [begin, end).
  std::uint64_t begin() const { return number_; }
  std::uint64_t end() const { return number_ + entries_; }
  // Returns the sum of LogEntry::size() over all entries.
  std::size_t entry_bytes() const { return entry_bytes_; }
  bool is_full() const { return entries_ == entries_max; }
  std::size_t memory_bytes() const { return sizeof *this + bytes_.capacity(); }

 private:
  static constexpr std::size_t entries_max =
      64;  // A reader decodes all entries before the one that it wants.
  static constexpr std::size_t bytes_max = 4'096;

  void write(const LogEntry& entry);
  void grow();

  std::string bytes_;  // Only the first `size_` are used. Resizing for each entry would take long.
  std::uint64_t number_;
  std::uint64_t first_;
  std::uint64_t last_;
  std::uint64_t hlc_ = 0;  // Of the last entry, like the place of the leaf in `bytes_`.
  std::uint32_t leaf_at_ = 0;
  std::uint32_t leaf_size_ = 0;
  std::uint32_t actor_;
  std::uint32_t entries_ = 0;
  std::size_t size_ = 0;
  std::size_t entry_bytes_ = 0;
};

}  // namespace syncline
