// Changes that this store wrote to one keyspace and that no peer has acknowledged yet.
//
// Two copies of a running machine write under one actor. The first copy that meets a peer spreads its
// changes. The other copy's changes have the same dots. So every peer would think that it has them already,
// and that they were removed since.
//
// Therefore a store remembers which of its changes all peers may lack. Before it sends or merges anything
// over a link, it compares them with the peer's changes of that actor. If the peer has different ones, the
// store takes its own back and writes their net effect again under a fresh actor (taking_back.cc).
// sync/state/README.md explains the rules.
//
// Changes that are written while a link is open count as sent at once, so they cost nothing.
//
// A keeper counts the changes of its fronts as its own, and a link to a front as no link (lending.cc).
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "sync/state/local_version.h"
#include "sync/state/recent_log.h"
#include "wire/message.h"

namespace syncline {

class OwnWork {
 public:
  // Changes that this store wrote in a row while it had no link.
  struct Unsent {
    std::uint32_t actor = 0;
    std::uint64_t sent = 0;  // A peer has the actor's changes up to this counter.
    std::uint64_t last = 0;  // The last counter of these changes.
    // The store was opened again without proof that nothing else continued its data. So it is probably a
    // copy, and its changes of this actor are the first part of what the original wrote.
    bool copied = false;

    friend bool operator==(const Unsent&, const Unsent&) = default;
  };
  using Stretches = std::vector<Unsent>;  // In the order in which they began.
  // A link that keeps breaking adds one entry each time. Beyond this limit the newest entry grows instead.
  static constexpr std::size_t stretches_max = 64;

  // ---- the actor under which this store writes; ActorTable::none before it wrote ----
  std::uint32_t actor() const { return actor_; }
  void write_as(std::uint32_t actor);
  // Writes under a keeper's actor, whose last counter is `last`. Such changes never move.
  void borrow(std::uint32_t actor, std::uint64_t last);
  // Returns the `last` of borrow(), or nothing if the actor isn't borrowed.
  const std::optional<std::uint64_t>& borrowed_at() const { return borrowed_at_; }
  // Notes that a peer has this version on disk.
  void note_acknowledged(const LocalVersion& peer) {
    if (actor_ != ActorTable::none) acknowledged_ = std::max(acknowledged_, peer[actor_]);
    std::erase_if(seeds_, [&](std::uint32_t seed) { return peer[seed] > 0; });
  }
  // Returns the greatest counter of the actor that some peer has on disk, as far as links reported.
  std::uint64_t acknowledged() const { return acknowledged_; }
  void set_acknowledged(std::uint64_t counter) { acknowledged_ = counter; }

  // ---- unsent changes ----
  bool all_sent() const { return unsent_.empty(); }
  const Stretches& unsent() const { return unsent_; }
  void set_unsent(Stretches unsent) { unsent_ = std::move(unsent); }
  // Returns the unsent changes that contain the dot, or that precede it. Returns null if there are none.
  // Later changes of the actor must move together with its unsent ones, even if they were sent at once.
  const Unsent* find(const IndexedDot& dot) const;
  bool is_unsent(const LogEntry& entry) const {
    return entry.is_own() && find({entry.actor, entry.first}) != nullptr;
  }

  // ---- own seeds; they never move, but later changes depend on them ----
  // Notes a seed that this store made. It counts as unacknowledged until note_acknowledged() has it.
  void note_seed(std::uint32_t actor) {
    if (std::find(seeds_.begin(), seeds_.end(), actor) == seeds_.end()) seeds_.push_back(actor);
  }
  bool is_unacknowledged_seed(const LogEntry& entry) const {
    return entry.is_own() && std::find(seeds_.begin(), seeds_.end(), entry.actor) != seeds_.end();
  }

  // ---- links ----
  // Notes a new link. Call it once the peer is known to have no different changes under the dots of our
  // unsent ones.
  void open_link() { ++links_; }
  void close_link() { --links_; }
  void close_all_links() { links_ = 0; }
  bool has_link() const { return links_ > 0; }

  // ---- changes ----
  // Returns whether the next change might have to move to another actor later.
  bool may_move() const { return (links_ == 0 || !all_sent()) && !borrowed_at_; }
  // Notes a change with the counters from `first` to `last`. `has_fronts` says that several actors write.
  void note_change(std::uint32_t actor, std::uint64_t first, std::uint64_t last, bool has_fronts = false);
  // Notes that a peer has the version `peer` on disk. `own` is this store's version. Returns whether fewer
  // changes are unsent now.
  bool handle_received(const LocalVersion& peer, const LocalVersion& own);
  // Notes that the log drops an actor's changes up to this dot for lack of space. They can't be taken back
  // any more.
  void forget(const IndexedDot& last);

  // Returns the bytes for the store. Empty if everything was sent.
  static std::string to_bytes(const Stretches& unsent);
  // Reads to_bytes(). Fails as `damaged` if the bytes don't fit a keyspace with this many actors.
  static Result<Stretches> from_bytes(std::string_view bytes, std::uint32_t actors);

 private:
  void raise_sent(std::uint32_t actor, std::uint64_t counter);

  std::uint32_t actor_ = ActorTable::none;
  std::uint64_t acknowledged_ = 0;
  std::optional<std::uint64_t> borrowed_at_;
  Stretches unsent_;
  std::vector<std::uint32_t> seeds_;  // Not stored. After a start, all own seeds in the log are here.
  std::size_t links_ = 0;
};

}  // namespace syncline
