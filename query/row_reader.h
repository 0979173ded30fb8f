// Reads keys of a replica as the rows of declared tables.
//
// One walk over a key's leaves finds the usual columns: scalars in a document, fields of an LwwMap, and
// registers in a map. The other columns are looked up afterwards, one at a time.
//
// Internal to query/.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/value.h"
#include "query/declaration.h"
#include "store/core/watch/stale_keys.h"

namespace syncline::querying {

struct RowUpdate {
  // `insert` promises that the table doesn't have the key.
  enum class Kind { insert, put, erase };

  Kind kind = Kind::put;
  std::size_t table = 0;
  std::string key;
  std::vector<Value> values;  // Of the declared columns. None is a boolean or NaN.
};

// What one slice has for one keyspace.
struct KeyspaceUpdate {
  std::string keyspace;
  bool is_void = false;  // Its earlier rows and its cursor must go.
  std::vector<RowUpdate> rows;
  bool is_finished = false;
  std::optional<CopyCursor> cursor;
};

class RowReader final : public StaleKeyReader {
 public:
  struct Slice {
    std::vector<KeyspaceUpdate> updates;
    std::size_t stale_keys = 0;
    std::size_t scans = 0;  // How many scans of keyspaces began.
    bool has_keys = false;  // One of those keyspaces has keys, which needn't be rows.
  };

  // The declaration must outlive the reader.
  explicit RowReader(const Declaration& declaration);
  RowReader(const RowReader&) = delete;
  RowReader& operator=(const RowReader&) = delete;
  ~RowReader();

  // Returns what was read since the last call.
  Slice take();

  void begin(const std::string& keyspace, bool is_void) override;
  void read_key(Reader& reader, std::string_view path) override;
  std::optional<std::string> read_from(Reader& reader, const std::string& from) override;
  void finish(std::optional<CopyCursor> cursor) override;
  void cancel() override { slice_.updates.pop_back(); }
  bool is_full() const override;

 private:
  class Plan;
  class Draft;

  std::optional<std::string> walk(Reader& reader, std::string_view prefix, std::string_view from);
  void begin_drafts(std::string_view path);
  void add_row(Reader& reader, Draft& draft, RowUpdate::Kind kind);

  std::vector<Plan> plans_;            // One for each table.
  std::vector<std::string> prefixes_;  // Of the tables' leaves. Sorted, and none begins with another.
  std::vector<Draft> drafts_;          // The first `drafted_` are in use. The others keep their memory.
  std::size_t drafted_ = 0;
  Slice slice_;
  std::size_t bytes_ = 0;    // Of `slice_`.
  std::size_t scanned_ = 0;  // How many keys the scans of `slice_` have read.
};

}  // namespace syncline::querying
