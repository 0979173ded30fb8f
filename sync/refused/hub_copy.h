// A hub's values of some leaves, taken from a pass.
//
// If a change is set aside, the values that it removed come back, unless a peer has removed them, too. Only
// the hub knows that.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sync/pass/staged_pass.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

class HubCopy {
 public:
  // Returns whether a pass must bring leaves().
  bool is_wanted() const { return state_ == State::wanted || state_ == State::arriving; }
  std::vector<std::string> leaves() const;
  // Returns the leaf's value. If the copy lacks it, returns null and wants it.
  const std::string* find(std::string_view leaf);

  // Notes a Want, and whether it begins a new pass with all of leaves().
  void handle_asked(bool has_leaves);
  void handle_chunk(const StagedPass& pass, const StagedChunk& chunk);
  void handle_merged(const LocalVersion& version);
  // Follows the hub to this version by the log. If the log can't tell, wants the leaves again.
  void advance(const KeyspaceState& keyspace, const LocalVersion& hub);

 private:
  // unused -> wanted -> arriving -> complete. A further leaf, or a pass of another kind, leads to wanted.
  enum class State : std::uint8_t { unused, wanted, arriving, complete };

  State state_ = State::unused;
  LeafValues values_;
  LocalVersion version_;
};

}  // namespace syncline
