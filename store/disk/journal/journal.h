// A store that keeps a replica in memory, and hands out its records as bytes. The application saves them
// wherever it can, such as in IndexedDB. store/disk/file/format.md has the format.
//
// A commit returns before anything is on disk. So the application must keep I4 itself. After it took frames
// from a link, it calls take_entry(). It sends the frames only when that entry and all earlier ones are
// saved. If it can't save an entry, it closes the replica and opens what it has saved.
//
// The replica keeps its actors (I5). So only one process at a time may continue a journal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"
#include "store/record_store.h"

namespace syncline {

struct JournalOptions {
  // What open() does with bytes that aren't what was written. If it drops any, the journal counts as a copy.
  enum class OnDamage {
    fail,
    drop_unfinished_end,  // Drops a last entry that was written only in part, as a crash leaves it in a file.
    keep_beginning,       // Keeps the entries before the first damaged one. Saved changes may be lost.
  };
  static constexpr std::size_t bytes_limit = std::size_t{1} << 30;

  OnDamage on_damage = OnDamage::fail;
  // Other processes may have continued these bytes. The replica then writes and lends under fresh actors.
  bool may_be_copy = false;
  std::uint64_t store_id = 0;  // The id of a new store. With 0, the system draws it.
  // How large the data and the recent logs may grow, at most `bytes_limit`. Further commits fail as
  // `disk_full`.
  std::size_t bytes_max = bytes_limit;
};

// Give it to a replica as ReplicaOptions::store. Any thread may call take_entry().
class SYNCLINE_EXPORT Journal final : public RecordStore {
 public:
  static constexpr std::uint16_t format = 1;

  struct Entry {
    std::string bytes;
    // The entry has the whole store. Delete all earlier entries when it is saved, and not before.
    bool replaces = false;
  };

  // Opens the saved entries, joined in their order. No bytes make a new store. Fails as `unsupported` for a
  // newer format, as `too_large` above `bytes_limit`, and as `damaged` if an entry is altered, out of turn or
  // missing. It can't notice that the newest entries are missing. O(bytes).
  static Result<std::shared_ptr<Journal>> open(std::string_view saved, const JournalOptions& options = {});
  ~Journal() override;

  // Returns what was committed since the last call, or nothing. The entry replaces all earlier ones if
  // `compacts` is set, if the store is new, or if they take much more room than their sum.
  std::optional<Entry> take_entry(bool compacts = false);
  // Returns how many bytes open() has dropped; see JournalOptions::on_damage.
  std::size_t bytes_dropped() const;

  Result<Head> load() override;
  Result<void> commit(const Record& record) override;
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override;
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override;
  std::string step_back(std::string_view keyspace, std::string_view end, std::size_t count) override;

 private:
  struct Impl;
  explicit Journal(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline
