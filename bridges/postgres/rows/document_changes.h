// Follows the replica, and marks each document that a device, a caller or another hub has changed.
//
// That undoes writes without a record, and repairs what a second bridge wrote from an older snapshot.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "bridges/postgres/database/layout.h"
#include "bridges/postgres/edits/backlog.h"
#include "bridges/postgres/rows/marks.h"
#include "store/core/watch/stale_keys.h"

namespace syncline::postgres {

class DocumentChanges final : private StaleKeyReader {
 public:
  // All arguments must outlive this object. A change rings the alarm.
  DocumentChanges(Replica& replica, const Layout& layout, Alarm& alarm, Scratch& scratch, Marks& marks,
                  Backlog& backlog);

  // Takes the next changes. At first, that is all documents, whose places are doubtful.
  void follow();
  // Returns whether follow() has taken all changes up to its last call.
  bool is_current() const { return progress_ == StaleKeys::Progress::current; }
  // Returns whether follow() is in the middle of all documents of a keyspace.
  bool is_scanning() const { return !is_current() && progress_ != StaleKeys::Progress::behind; }
  // Notes an update of the bridge with so many dots. While nothing else changes there, it needs no marks.
  void note_own_update(const std::string& keyspace, std::uint64_t dots) { seen_[keyspace].dots += dots; }
  // Returns some keyspaces that have a judged prefix and data, but fit no table.
  const std::set<std::string>& unbridged() const { return unbridged_; }

 private:
  // Versions only grow, so their sizes tell whether a keyspace has changed.
  struct Extent {
    std::uint64_t dots = 0;
    std::uint64_t repairs = 0;

    friend bool operator==(const Extent&, const Extent&) = default;
  };
  struct Found {
    std::string keyspace;
    std::vector<std::string> changed{};
    std::vector<std::string> scanned{};
  };

  void begin(const std::string& keyspace, bool is_void) override;
  void read_key(Reader& reader, std::string_view path) override;
  std::optional<std::string> read_from(Reader& reader, const std::string& from) override;
  void finish(std::optional<CopyCursor> /*cursor*/) override {}
  void cancel() override {}
  bool is_full() const override { return keys_read_ >= keys_read_max; }
  bool has_foreign_changes(Reader& reader);
  void hand_over();

  static constexpr std::size_t keys_read_max = 20'000;  // In one call of follow().

  const Layout& layout_;
  Scratch& scratch_;
  Marks& marks_;
  Backlog& backlog_;
  StaleKeys stale_;
  StaleKeys::Progress progress_ = StaleKeys::Progress::scanning;
  absl::flat_hash_map<std::string, Extent> seen_;     // All changes up to here were marked, or are own ones.
  absl::flat_hash_map<std::string, Extent> reading_;  // These are seen once all stale keys are read.
  std::set<std::string> unbridged_;

  // What the calls under the replica's lock have found.
  std::vector<Found> found_;
  std::vector<std::string> replaced_;  // Keyspaces that may have lost documents without a sign.
  bool is_bridged_ = false;            // Of the last keyspace that has begun.
  std::optional<bool> is_foreign_;     // Of that keyspace, too.
  std::size_t keys_read_ = 0;
};

}  // namespace syncline::postgres
