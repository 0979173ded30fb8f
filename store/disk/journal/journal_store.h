// Does the work of a Journal, whose header has the contract. It can also keep the saved bytes that it opens,
// instead of a copy.
//
// Internal to store/ and the npm package's module.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "store/disk/journal/journal.h"
#include "store/disk/journal/record_bytes.h"
#include "store/disk/journal/record_sum.h"

namespace syncline {

class JournalStore final : public RecordStore {
 public:
  // Like Journal::open(). Call it once, before all else. `owner` is null, or has the bytes of `saved`.
  Result<void> open(std::string_view saved, const SharedBytes& owner, const JournalOptions& options);
  std::optional<Journal::Entry> take_entry(bool compacts);
  std::size_t bytes_dropped() const { return bytes_dropped_; }
  const journal::RecordSum& sum() const { return sum_; }

  Result<Head> load() override;
  Result<void> commit(const Record& record) override;
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override;
  Result<void> scan(std::string_view keyspace, std::string_view from, PackedLeaves::Visit visit) override;
  std::string step_back(std::string_view keyspace, std::string_view end, std::size_t count) override;

 private:
  using Frame = journal::Frame;
  // Reading a saved entry takes about as long as reading this many more bytes.
  static constexpr std::size_t entry_cost_bytes = 4'096;
  // Below this size, the saved entries are never worth a snapshot.
  static constexpr std::size_t waste_bytes_min = std::size_t{1} << 20;

  // Adds the saved entries to `sum_`, and sets `bytes_dropped_`.
  Result<void> read(std::string_view saved, const SharedBytes& owner, JournalOptions::OnDamage on_damage);
  Result<Frame> next_frame(std::string_view rest) const;
  Result<void> add(const Frame& frame, const SharedBytes& owner);
  Journal::Entry make_snapshot();
  void forget_unsaved();

  std::mutex mutex_;  // Keeps take_entry() apart from commit(). Reads change nothing, and meet no commit.
  std::size_t bytes_max_ = 0;
  std::uint64_t store_id_ = 0;
  journal::RecordSum sum_;
  std::size_t bytes_dropped_ = 0;

  std::vector<SharedBytes> unsaved_;  // The frames that take_entry() hasn't returned yet.
  std::size_t unsaved_bytes_ = 0;
  std::optional<std::uint64_t> checksum_;  // Of the newest frame. Empty if a snapshot must come next.
  std::size_t saved_cost_ = 0;             // The size of the saved entries, each with `entry_cost_bytes`.
};

}  // namespace syncline
