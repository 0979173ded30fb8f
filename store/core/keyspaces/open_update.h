// An update that stays open between two calls, for languages whose blocks aren't functions.
//
// Internal to store/ and bindings/.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "store/keyspace.h"

namespace syncline {

// Does what Keyspace::update() does, in two steps. Holds the replica's lock in between, so all other calls on
// the replica wait. It belongs to no thread, and so can't notice a thread that waits for its own update.
class OpenUpdate {
 public:
  // Fails like Keyspace::update().
  static Result<OpenUpdate> begin(Keyspace keyspace, std::optional<std::string_view> token);
  OpenUpdate(OpenUpdate&&) noexcept;
  OpenUpdate& operator=(OpenUpdate&&) = delete;
  // Writes nothing, unless commit() was called.
  ~OpenUpdate();

  Transaction& transaction();
  // Returns whether an update with this token has already succeeded. Then commit() drops the writes.
  bool is_repeated() const;
  // Returns and fails like Keyspace::update(). Afterwards, the object may only be destroyed.
  Result<Version> commit();

 private:
  class Writing;
  explicit OpenUpdate(std::unique_ptr<Writing> writing);

  std::unique_ptr<Writing> writing_;
};

}  // namespace syncline
