// The changes of one item of work that was set aside, and how they are restored.
// sync/refused/README.md has the bytes. Internal to sync/ and store/.
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/export.h"
#include "sync/access_rules.h"
#include "sync/refused/net_effect.h"

namespace syncline {

// What an item keeps beside its values.
struct PackedWork {
  std::string bytes;  // Empty if the work can't be restored.
  Version left;       // The last dots that may have left the device.
};

class SYNCLINE_EXPORT AsideWork {
 public:
  // What a move does to the kept changes.
  struct Move {
    ActorId fresh;
    Version left;  // The last dots that may have left the device.
    std::vector<sequence::MovedSequences::Link> links;
  };

  // `base` is the keyspace's version without `aside` and `kept`. The kept changes get other dots.
  static std::string pack(const ActorTable& actors, const LocalVersion& base, const Changes& aside,
                          const Changes& kept = {}, const Move& move = {});
  // Reads pack() for a keyspace that has these actors now. Borrows the bytes. Fails as `damaged`.
  static Result<AsideWork> unpack(std::string_view bytes, const ActorTable& actors);
  // Notes in packed bytes that a key is restored. `path` is the key as its leaves begin.
  static void note_restored(std::string& bytes, std::string_view path);

  // Returns the keyspace's actors, followed by those that only the work has.
  const ActorTable& actors() const { return actors_; }
  // Returns the changes. They are valid as long as this object.
  Changes changes() const;
  // Returns whether the version has all that the changes build on.
  bool is_due(const LocalVersion& version) const;
  // Returns the actor of the first change under this name that the version lacks.
  std::optional<ActorId> first_writer(const ActorPrefix& name, const LocalVersion& version) const;
  // Gives `effect` what is left to restore, without the keys in `skipped`. Leaves out forbidden values that
  // newer ones beat. `check` may be null. Fails if leaves can't be read.
  Result<void> repeat(const OpenKeyspace& keyspace, const rules::WriteCheck* check,
                      const std::set<std::string_view>& skipped, NetEffect& effect) const;

 private:
  class Reader;
  // Dots of a text or list that stood behind another one after the move.
  struct Placed {
    IndexedRange dots;
    Dot behind;
  };

  ActorTable actors_;
  std::deque<OwnedLogEntry> changes_;
  std::vector<IndexedRange> needs_;
  std::vector<IndexedRange> overwritten_;  // The dots of the changes that kept changes removed.
  std::vector<RowName> removals_;          // What a restore removes besides, if the keyspace has it.
  std::vector<Placed> placed_;             // In reading order.
  // The stamps of the values of kept changes that these changes removed, by the dot of the removing row.
  std::set<std::pair<IndexedDot, std::uint64_t>> replaced_;
  std::set<std::string_view> restored_;
};

}  // namespace syncline
