// Remembers what became of the own changes that have left a keyspace's version, so that a wait for one of
// them gets its answer. It is stored, because a tab outlives its keeper.
//
// Internal to sync/.
#pragma once

#include <string>
#include <string_view>

#include "sync/grants/told_facts.h"
#include "sync/refused/waiting_changes.h"

namespace syncline {

class ChangeTrail {
 public:
  ChangeTrail(ToldFacts& told, std::string_view keyspace)
      : told_(told), fact_(std::string("moved/").append(keyspace)) {}

  // Notes that all changes beyond `base` are set aside, except that `kept` become the change with this last
  // dot.
  void note(const OpenKeyspace& keyspace, const LocalVersion& base, const Changes& kept = {},
            const Dot& moved = {});
  // `keyspace` is null if it was dropped.
  ChangeFate fate_of(const OpenKeyspace* keyspace, Dot dot) const;

 private:
  ToldFacts& told_;
  const std::string fact_;
};

}  // namespace syncline
