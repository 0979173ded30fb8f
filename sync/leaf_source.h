// How the engine reads leaves that are on disk.
#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>
#include <string_view>

#include "../crdt/error.h"
#include "../crdt/export.h"

namespace syncline {

class PassStaging;

// Read-only access to stored leaves. The engine writes only through Records (sync/record.h).
//
// Reads show exactly the records that were committed. Calls never overlap.
class SYNCLINE_EXPORT LeafSource {
 public:
  virtual ~LeafSource() = default;

  // Returns the stored value of a leaf, or nothing if there is none. The view lives until the next call.
  //
  // Fails as `storage` if reading failed. Fails as `damaged` if the leaf's record is lost for good; the
  // engine then fetches it from peers (see Engine::distrust()).
  virtual Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) = 0;

  // Visits stored leaves with keys >= `from` in key order, until `visit` returns false. Skips lost leaves if
  // the engine was told about them; otherwise fails as `damaged`.
  virtual Result<void> scan(std::string_view keyspace, std::string_view from,
                            absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) = 0;

  // Returns the key of a leaf that lies about `count` leaves below `end`, or an empty key if there are fewer
  // or reading fails. `count` is at least 1. Loops in reverse scan from there, so the answer affects only
  // their speed. The default bisects with scan(); override it if your database can step back.
  virtual std::string step_back(std::string_view keyspace, std::string_view end, std::size_t count);

  // Returns the part that reads staged passes back, which lives as long as this object. Without one, each
  // pass must fit into memory (EngineOptions::staged_bytes_max).
  virtual PassStaging* staging() { return nullptr; }
};

}  // namespace syncline
