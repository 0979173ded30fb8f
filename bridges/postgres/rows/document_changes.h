// Follows the replica, and marks each document that has changed, whoever wrote it.
//
// That undoes writes without a record, and repairs what a second bridge wrote from an older snapshot.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "bridges/postgres/database/layout.h"
#include "bridges/postgres/edits/backlog.h"
#include "bridges/postgres/rows/marks.h"
#include "store/watch/stale_keys.h"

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
  // Notes what the bridge has made a document read as. If it still does, its change needs no mark.
  void expect(std::string_view keyspace, std::string_view key, std::optional<std::string_view> json);
  // Returns some keyspaces that have a judged prefix and data, but fit no table.
  const std::set<std::string>& unbridged() const { return unbridged_; }

 private:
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
  void hand_over();

  static constexpr std::size_t keys_read_max = 20'000;  // In one call of follow().

  const Layout& layout_;
  Scratch& scratch_;
  Marks& marks_;
  Backlog& backlog_;
  StaleKeys stale_;
  StaleKeys::Progress progress_ = StaleKeys::Progress::scanning;
  absl::flat_hash_map<std::uint64_t, std::uint64_t> expected_;  // Hashes of JSON, by those of their places.
  std::set<std::string> unbridged_;

  // What the calls under the replica's lock have found.
  std::vector<Found> found_;
  std::vector<std::string> replaced_;  // Keyspaces that may have lost documents without a sign.
  bool is_bridged_ = false;            // Of the last keyspace that has begun.
  std::size_t keys_read_ = 0;
};

}  // namespace syncline::postgres
