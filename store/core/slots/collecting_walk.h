// Walks over the leaves of one keyspace, and finds markers that no member needs any more: see
// Keyspace::collect().
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/sequence/garbage.h"
#include "crdt/version.h"
#include "store/core/slots/hidden_edit_ages.h"
#include "sync/engine.h"

namespace syncline {

class Past;

class CollectingWalk {
 public:
  using SequenceGarbage =
      std::pair<std::string, sequence::Garbage>;  // Of the object with this leaf_prefix().
  struct Due {
    std::vector<std::string> leaves;
    std::vector<SequenceGarbage> sequences;
    std::map<ActorId, std::vector<std::string>> of_spare_ids;  // Leaves that only these ids may remove.
    std::map<std::string, std::vector<Dot>> hidden_edits;      // By the path of their document.

    bool has_own_change() const { return !leaves.empty() || !sequences.empty() || !hidden_edits.empty(); }
  };

  explicit CollectingWalk(HiddenEditAges ages) : ages_(std::move(ages)) {}

  // Reads the next `leaves_max` leaves, and returns what to remove. Begins a new walk if the last one is
  // finished, and more is stable than before, a counter may have been erased, or a hidden edit has become old
  // enough. `spare_ids` are those of SpareIds::writable(). Fails if the disk does.
  Result<Due> next(Engine& engine, const KeyspaceState& keyspace, const Version& spare_ids,
                   std::size_t leaves_max, HiddenEditAges::Time wall);
  // Returns whether the last leaf was reached.
  bool finished() const { return walk_ == Walk::none; }
  HiddenEditAges& ages() { return ages_; }

 private:
  enum class Walk : std::uint8_t {
    none,
    counters,    // Finds only the shares of erased counters, which need no members.
    everything,  // Also finds what is stable.
  };

  Walk begin(const Engine& engine, const KeyspaceState& keyspace, const Version& owned,
             HiddenEditAges::Time wall);
  bool may_find_erased_counters(const KeyspaceState& keyspace, const Version& owned);
  sequence::Garbage due_in(const std::string& object, const Engine& engine, const KeyspaceState& keyspace,
                           Past& now);

  std::string from_;  // The next leaf.
  Walk walk_ = Walk::none;
  // The stable version of this walk and that of the walk before. Markers of writers that are gone are
  // collected only if the previous one has them, so that their writers had time to do it.
  Version stable_;
  Version before_;

  // Garbage of a text or list, and what this replica had when it found the garbage.
  struct Noted {
    Version version;
    sequence::Garbage garbage;
  };
  std::string sequence_;  // The last text or list that this walk came to.
  std::map<std::string, Noted> noted_;
  std::map<std::string, Noted> noted_before_;  // By the walk before.

  HiddenEditAges ages_;
  HiddenEditAges::Time began_at_{0};  // When the last walk over everything began.
  std::string document_;              // The last document whose hidden edits this walk has met.

  // A keyspace in which this replica's ids have no share needs no walk for counters.
  bool has_shares_ = false;
  Version owned_;    // These ids, and up to which counters `has_shares_` covers them.
  Digest walked_{};  // Of the keyspace's version when the last walk began.
};

}  // namespace syncline
