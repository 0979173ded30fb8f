// The indexes of the texts and lists that were read or written last, in all keyspaces of an engine.
//
// A transaction keeps the indexes that it uses in step with its own writes. For all other writes, an index
// only remembers what each page held before, and catches up when it is used again. So a hub that never reads
// a text does no work for it. Internal to sync/.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "crdt/sequence/index_cache.h"
#include "sync/state/kept_sums.h"
#include "sync/state/persisted_indexes.h"

namespace syncline {

class KeyspaceState;

class OpenIndexes {
 public:
  // Like IndexCache::keep_older().
  void keep_older(std::size_t bytes_max);

  // Returns the index of an object, which is valid until the next call. `scan` reads the keyspace. If it
  // fails, call forget_object() after using the index.
  sequence::Index& read(const KeyspaceState& keyspace, std::string_view object,
                        const sequence::PageScan& scan);
  // Like read(), for the open transaction. `scan` includes its writes.
  sequence::Index& write(const KeyspaceState& keyspace, std::string_view object,
                         const sequence::PageScan& scan);
  // Like write(), if the object was used last and its index is up to date. Otherwise returns null.
  sequence::Index* write_again(const KeyspaceState& keyspace, std::string_view object) {
    Entry* const entry = cache_.find_last(&keyspace, object);
    if (entry == nullptr || !entry->index || !entry->before.empty() || entry->index->order.is_outdated())
      return nullptr;
    return &begin_writing(*entry);
  }
  // Returns the object's index if the open transaction has used it, and else null. Builds nothing.
  const sequence::Index* written(const KeyspaceState& keyspace, std::string_view object) {
    const Entry* const entry = cache_.find(&keyspace, object);
    return entry != nullptr && entry->index && entry->change == change_ ? &*entry->index : nullptr;
  }
  // Like IndexCache::keep_last_during().
  void keep_last_during(absl::FunctionRef<void()> other_reads) {
    cache_.keep_last_during([&] { persisted_.keep_last_during(other_reads); });
  }
  // Ends the open transaction. Unless its writes were applied, drops the indexes that it used.
  void end_change(bool is_applied) {
    if (written_ == 0) return;
    if (!is_applied) drop_written();
    written_ = 0;
    ++change_;
  }

  // Notes that a leaf of the keyspace is about to change.
  void note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before) {
    if (cache_.size() > 0 && !is_in_step(keyspace, leaf)) remember(keyspace, leaf, before);
    if (!sums_.empty()) sums_.note_write(keyspace, leaf, before);
    persisted_.note_write(keyspace, leaf, before);
  }
  // Drops the index that depends on this leaf.
  void forget_page(const KeyspaceState& keyspace, std::string_view leaf) {
    if (Entry* const entry = cache_.size() > 0 ? entry_of_page(keyspace, leaf) : nullptr) *entry = {};
  }
  void forget_object(const KeyspaceState& keyspace, std::string_view object) {
    cache_.use(&keyspace, object) = {};
  }
  void forget(const KeyspaceState& keyspace) {
    cache_.drop(&keyspace);
    sums_.forget(keyspace);
    persisted_.forget(keyspace);
  }
  void forget_all() {
    cache_.drop_if([](const void*, const Entry&) { return true; });
    sums_.forget_all();
    persisted_.forget_all();
  }
  // These two follow the same writes.
  KeptSums& sums() { return sums_; }
  PersistedIndexes& persisted() { return persisted_; }

 private:
  struct Entry {
    std::optional<sequence::Index> index;
    std::map<std::string, std::string, std::less<>> before;  // Pages that changed, as the index knows them.
    std::uint64_t change = 0;                                // The last transaction that used it.
  };

  // Returns whether the leaf has the size of a page of the object that the open transaction wrote last.
  bool is_in_step(const KeyspaceState& keyspace, std::string_view leaf) {
    if (written_ == 0 || leaf.size() < sequence::page_name_bytes) return false;
    const Entry* const entry =
        cache_.find_last(&keyspace, {leaf.data(), leaf.size() - sequence::page_name_bytes});
    return entry != nullptr && entry->change == change_;
  }
  sequence::Index& begin_writing(Entry& entry) {
    if (std::exchange(entry.change, change_) != change_) ++written_;
    return *entry.index;
  }
  void drop_written();
  Entry* entry_of_page(const KeyspaceState& keyspace, std::string_view leaf);
  void remember(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before);
  Entry& current(const KeyspaceState& keyspace, std::string_view object, const sequence::PageScan& scan);
  static bool catch_up(const KeyspaceState& keyspace, Entry& entry, const sequence::PageScan& scan);

  sequence::IndexCache<Entry> cache_;
  KeptSums sums_{KeptSums::View::newest};
  PersistedIndexes persisted_;
  std::uint64_t change_ = 1;  // The number of the open or next transaction that uses an index.
  std::size_t written_ = 0;   // How many entries the open transaction has used.
};

}  // namespace syncline
