// The changes of a device that have never left it, except to its fronts.
//
// Only these may be written again under another actor, because no hub can have them. A *mark* is the last dot
// of an actor that may have left. An actor without a mark has no held changes. A change leaves only after the
// disk has lost or raised its mark. sync/refused/README.md has the rules.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "sync/state/local_version.h"

namespace syncline {

class HeldChanges {
 public:
  using Marks = std::vector<IndexedDot>;

  const Marks& marks() const;
  bool empty() const { return state_ == nullptr || state_->now.empty(); }
  bool has(const IndexedDot& dot) const;
  // Returns whether the change is released, and the disk knows that.
  bool may_leave(const IndexedDot& dot) const;
  bool may_all_leave() const { return state_ == nullptr; }
  // Returns whether a commit has failed since the marks on disk last changed.
  bool has_failed() const { return state_ != nullptr && state_->has_failed; }

  // Holds the change that begins with this dot, and all later ones of its actor.
  void hold(const IndexedDot& first);
  // Releases the changes in `released`. `all` is the keyspace's version.
  void release(const LocalVersion& released, const LocalVersion& all);
  // Releases everything without waiting for the disk.
  void give_up() { state_.reset(); }

  // ---- records ----
  void restore(Marks stored);
  // Returns whether the record releases changes.
  bool begin_record(std::uint64_t sequence);
  void handle_persisted(std::uint64_t sequence);
  void undo();

 private:
  struct State {
    Marks now;
    // The marks on disk, and then those of each record on its way, with its number.
    std::vector<std::pair<std::uint64_t, Marks>> recorded{1};
    bool has_failed = false;
  };
  void free_if_unused();

  std::unique_ptr<State> state_;  // Null in most keyspaces.
};

}  // namespace syncline
