// Arranges the rows of the change in which a fresh actor repeats unsent work. Internal to sync/.
//
// Hidden edits of former records come first, then texts and lists, then all other leaves, and at last the
// notes of records. crdt/document/moved_notes.h says why.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/document/moved_notes.h"
#include "crdt/sequence/moved_sequences.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/state/replayed_leaves.h"

namespace syncline {

class MovedRows {
 public:
  // Returns the value of a document's register, with the work under its old dots.
  using Read = std::function<Result<std::string>(std::string_view leaf)>;
  // The live values of a leaf, by their old dots. There are several if fronts wrote at the same time. In this
  // order, the same one wins a tie. A new total has the counter 0.
  using Puts = std::map<Dot, PayloadView>;

  // `actors`, and all that later calls get, must outlive the object.
  MovedRows(const ActorTable& actors, Read read);
  MovedRows(const MovedRows&) = delete;  // The rows point into it.
  MovedRows& operator=(const MovedRows&) = delete;

  // Takes the net effect on a leaf. Call it in the order of the leaves.
  void add(std::string_view leaf, std::span<const IndexedRange> removed, const Puts& puts);
  // Like MovedSequences::see(). Borrows nothing and reads no leaf, so a scan may call it.
  void see_page(std::string_view leaf, const LiveDotView& live, bool moves);
  sequence::MovedSequences& sequences() { return sequences_; }
  // Returns the rows, from counter 1 on. Call it once. Fails if a register couldn't be read.
  Result<std::vector<RowView>> rows(const ActorId& fresh);

 private:
  std::string_view keep(std::string_view bytes) { return kept_.emplace_back(bytes); }

  Result<void> read_;
  std::deque<std::string> kept_;
  document::MovedNotes notes_;
  sequence::MovedSequences sequences_;
  std::vector<std::pair<std::string_view, Dot>> positions_;  // The moving dots of lists, with their pages.
  std::vector<RowView> hidden_;
  std::vector<RowView> shown_;
  std::map<std::string_view, std::span<const IndexedRange>> removed_by_notes_;
};

// Reads the leaves of the rows into `values`, unless it has them.
Result<void> read_leaves_for(const KeyspaceState& keyspace, std::span<const RowView> rows,
                             LeafValues& values);
// Applies the rows as the first change of an own actor. `values` has their leaves, so this can't fail.
void write_first_change(OpenKeyspace& keyspace, std::uint32_t actor, std::uint64_t hlc,
                        std::span<const RowView> rows, const LeafValues& values);

}  // namespace syncline
