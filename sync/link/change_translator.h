// Translates changes from a peer into a keyspace's numbers for actors.
//
// Internal to sync/.
#pragma once

#include <span>
#include <vector>

#include "sync/link/actor_names.h"
#include "sync/state/actor_table.h"
#include "wire/message.h"

namespace syncline {

class ChangeTranslator {
 public:
  // Returns the change with the indices of `actors`. Indices from the end of `actors` on refer to
  // strangers(), see ChangeApplier::apply_or_buffer(). Fails as `malformed` if the peer didn't define an
  // actor. The views live until the next call.
  Result<ChangeView> translate(const ChangeView& change, const ActorNames& names, const ActorTable& actors);
  // Returns the ids of actors in the last change that the keyspace doesn't know.
  std::span<const ActorId> strangers() const { return strangers_; }

 private:
  // Buffers that each call reuses.
  std::vector<IndexedDot> dots_;
  std::vector<IndexedRange> removed_;
  std::vector<RowView> rows_;
  std::vector<ActorId> strangers_;
};

}  // namespace syncline
