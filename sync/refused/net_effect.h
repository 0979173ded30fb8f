// Turns some logged changes into the rows of one change by a fresh actor.
//
// Values keep their stamps, counters add their differences, and texts and lists repeat their insertions and
// removals. So the result reads as if the changes had arrived late. Unlike TakingBack, this works from the
// rows alone, whether or not the keyspace shows their effect.
//
// Internal to sync/.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/moved_totals.h"
#include "sync/keyspace/moved_rows.h"
#include "sync/refused/waiting_changes.h"

namespace syncline {

class NetEffect {
 public:
  // The rows will follow `base`, which lacks the changes. `actors` begins with those of the keyspace. The
  // arguments, and the bytes of all rows, must outlive the object.
  NetEffect(const KeyspaceState& keyspace, const ActorTable& actors, const LocalVersion& base)
      : keyspace_(keyspace),
        actors_(actors),
        base_(base),
        rows_(actors, [this](std::string_view leaf) { return register_after(leaf); }) {}
  NetEffect(const NetEffect&) = delete;  // The rows point into it.
  NetEffect& operator=(const NetEffect&) = delete;

  // Takes the next row. A row with totals needs its `before`.
  void add(const LoggedRow& row);
  void remove(std::string_view leaf, std::span<const IndexedRange> dots);
  // Takes a row that has no effect. Insertions that were made beside its dots still keep their places, and
  // its note still names the record of later edits.
  void leave_out(const LoggedRow& row);
  // Returns the rows of `fresh`, from counter 1 on. Call it once. `known` has values of the base that the
  // keyspace may lack. Fails if leaves can't be read.
  Result<std::vector<RowView>> rows(const ActorId& fresh, const LeafValues& known = {});
  sequence::MovedSequences& sequences() { return rows_.sequences(); }

 private:
  struct Touched {
    std::vector<IndexedRange> removed;
    std::vector<IndexedRange> removed_of_base;
    std::vector<IndexedLive> added;
    std::vector<IndexedLive> left_out;
    std::string_view totals;  // See LoggedRow::totals().
    std::string_view before;
    bool may_lack_notes = false;  // A left-out row may have removed those of the base.
  };
  struct Counted {
    counter::Totals sum;
    bool has_only_additions = true;
  };

  std::string value_after(const Touched& touched, std::string_view before) const;
  Result<std::string> register_after(std::string_view leaf) const;
  Result<void> see_sequences();
  std::string_view newest_payload(std::string_view page, const PayloadView& payload);
  void move_totals(const ActorId& fresh);
  void add_leaf(std::string_view leaf, Touched& touched);
  std::string_view keep(std::string_view bytes) { return kept_.emplace_back(bytes); }

  const KeyspaceState& keyspace_;
  const ActorTable& actors_;
  const LocalVersion& base_;
  std::map<std::string_view, Touched> leaves_;
  std::map<std::string_view, Counted> counters_;
  std::map<ActorId, std::uint64_t> writers_;  // With their counters in `base_`.
  std::deque<std::string> kept_;
  const LeafValues* known_ = nullptr;  // During rows().
  MovedRows rows_;
};

}  // namespace syncline
