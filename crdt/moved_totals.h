// Moves the totals of counters and histograms from one actor to another.
//
// A store may find another store's changes under its own actor. Then it takes back the changes that it never
// sent, and makes their net effect again under a fresh actor (sync/own/own_work.h). Most payloads mean the
// same under any actor.
//
// Those of counters don't: a share is named after its owner, and holds a total since its base. So the owner's
// leaves go back to what they held when they were sent. The difference becomes a share of the fresh actor. A
// histogram's counts move in this way, too.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/bounded_logic.h"
#include "crdt/counter_logic.h"
#include "crdt/export.h"
#include "crdt/histogram_logic.h"
#include "crdt/leaf_key.h"
#include "crdt/row.h"

namespace syncline {

class SYNCLINE_EXPORT MovedTotals {
 public:
  struct Write {
    std::string leaf;
    std::string payload;

    friend bool operator==(const Write&, const Write&) = default;
  };

  // `former` has the actors whose changes are taken back, each with the counter of its last change that
  // stays.
  explicit MovedTotals(std::map<ActorId, std::uint64_t> former) : former_(std::move(former)) {}

  // Returns whether payloads at the leaf may depend on their actor. For such a leaf, a store must keep the
  // value before each change that it may take back.
  static bool concern(std::string_view leaf);

  // Adds a leaf that the changes touched, with its live dots before the first and after the last of them.
  // Returns false if the leaf's payload means the same under another actor.
  bool see(std::string_view leaf, std::span<const LiveDotView> before, std::span<const LiveDotView> after);

  // Returns what the fresh actor must write instead, sorted by leaf. These writes assume that every leaf
  // passed to see() has its old value again.
  //
  // Resets of a former actor's share become floors, like resets by any other actor. Rights of a bounded
  // counter that were spent are spent again, even if the fresh actor has none. Gifts and take-overs aren't
  // repeated.
  std::vector<Write> writes(const ActorId& fresh) const;

 private:
  struct Part {
    bool has_share = false, has_floor = false;  // Whether the changes touched them.
    counter::Share share_before, share_after;
    counter::Totals floor_before, floor_after;
    bounded::Own own_before, own_after;
  };
  using Object = std::pair<std::string, Type>;  // The path of its place, and its type.
  using Parts = std::map<ActorId, Part>;

  bool see_histogram(std::string_view leaf, const ObjectLeaf& object, std::string_view element,
                     std::span<const LiveDotView> before, std::span<const LiveDotView> after);
  static std::string bounded_payload(const Parts& parts);
  std::optional<counter::Totals> move(const ActorId& owner, const Part& part, counter::Totals& counted) const;

  std::map<ActorId, std::uint64_t> former_;
  std::map<Object, Parts> objects_;
  // What the changes counted in histograms, by the path of the place and the group.
  std::map<std::pair<std::string, std::uint16_t>, BucketGroup> counted_;
  std::vector<std::string> emptied_;  // Leaves of histograms that the changes removed and wrote again.
};

}  // namespace syncline
