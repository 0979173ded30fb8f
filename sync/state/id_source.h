// Draws the ids of an engine: actors, and numbers of passes.
//
// All ids follow from random bits that the caller passes in (I9). Internal to sync/.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "crdt/dot.h"
#include "sync/access_rules.h"
#include "sync/names/derived_id.h"

namespace syncline {

class IdSource {
 public:
  explicit IdSource(const std::array<std::uint64_t, 4>& entropy)
      : entropy_(entropy), next_pass_(static_cast<std::uint32_t>(entropy[3])) {}

  // Returns an id that no other call returns.
  ActorId draw();
  // Like draw(), but the id begins with `prefix` if there is one.
  ActorId draw_writer(const std::optional<ActorPrefix>& prefix) {
    ActorId id = draw();
    if (prefix) std::copy(prefix->bytes.begin(), prefix->bytes.end(), id.bytes.begin());
    if (is_derived_actor(id)) ++id.bytes[sizeof(ActorPrefix)];
    return id;
  }
  // Returns the number of the next incoming pass. The numbers differ in all sessions and, most likely, after
  // a restart. So a late frame of an old connection never looks like the answer to a new question.
  std::uint32_t next_pass() { return next_pass_++; }
  // Draws other ids from now on. Call it if another store may have a copy of this memory, with something that
  // only this store has seen.
  void diverge(std::uint64_t seen) { apart_ = apart_ * 31 + seen + 1; }

 private:
  std::array<std::uint64_t, 4> entropy_;
  std::uint64_t drawn_ = 0;
  std::uint64_t apart_ = 0;
  std::uint32_t next_pass_;
};

}  // namespace syncline
