// Gets changes of one agreed keyspace decided by a system outside (store/order.h).
//
// Internal to store/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "store/core/access/guarded_parts.h"
#include "store/core/access/replica_mutex.h"
#include "store/core/commit/agreements.h"
#include "store/core/keyspaces/turn.h"
#include "store/order.h"
#include "store/update.h"
#include "sync/agreed/attempt.h"
#include "sync/agreed/request.h"

namespace syncline {

// What the threads of this replica share while a system outside decides about their changes.
//
// Each thread adds its request to `waiting`. One thread at a time asks, and proposes all that fit together.
// Requests that took effect leave `waiting`.
struct OutsideOrder {
  explicit OutsideOrder(std::shared_ptr<Order> its_order) : order(guard_order(std::move(its_order))) {}

  const std::shared_ptr<Order> order;

  // ---- guarded by the replica's lock ----
  std::map<std::uint64_t, Request> waiting;  // By number.
  bool is_asking = false;                    // Whether a thread asks `order`.
  ReplicaSignal changed;                     // One of the above did.

  // ---- for the thread that asks ----
  std::string proposal;       // The newest one of this replica.
  std::uint64_t decided = 0;  // How many decisions `proposal` knows.
  Attempt attempt;            // Whether `proposal` still lacks an answer.
};

// Returns whether a function that failed with this error might succeed on newer data.
inline bool may_depend_on_data(const Error& error) {
  return error.code != Errc::storage && error.code != Errc::damaged && error.code != Errc::unsupported &&
         error.code != Errc::too_large && error.code != Errc::no_peer && error.code != Errc::closed &&
         error.code != Errc::disk_full;
}

// Returns the order that this replica uses for the keyspace, or null. Takes the lock.
std::shared_ptr<OutsideOrder> find_outside(ReplicaGate& gate, const Agreements& agreements,
                                           std::string_view keyspace);

// One call of an app. It ends at a time that the constructor sets.
class Ordering {
 public:
  Ordering(std::shared_ptr<Turns> turns, Committer& committer, Agreements& agreements, Links& links,
           KeyspaceSlot& slot, std::shared_ptr<OutsideOrder> outside, std::chrono::milliseconds timeout);

  // See Replica::found(), Keyspace::agree(), Keyspace::catch_up() and Replica::trim_order().
  Result<void> found();
  Result<void> agree(absl::FunctionRef<void(Update&)> write);
  Result<void> catch_up();
  Result<std::uint64_t> trim(std::uint64_t decided);

 private:
  using Answer = Result<std::optional<std::string>>;
  using Ask = absl::FunctionRef<Answer(std::chrono::milliseconds timeout)>;

  // Makes sure that the keyspace is here.
  Result<void> begin();
  Result<void> found_here();
  // Adds what `write` does to the waiting requests, and returns the request's number.
  Result<std::uint64_t> run(absl::FunctionRef<void(Update&)> write);
  void withdraw(std::uint64_t number);
  // Returns whether the request took effect. Otherwise, something that it read was changed first.
  Result<bool> decide(std::uint64_t number);
  // Waits until this thread may ask. Returns false if the request took effect meanwhile.
  Result<bool> take_turn(std::uint64_t number);
  // Like decide(), for the thread that may ask.
  Result<bool> settle(std::uint64_t number);
  // Proposes the request, together with others that wait. Returns what became of it before that.
  Council::Fate propose(std::uint64_t number);
  // Asks which decision the next position has, and applies it.
  Result<void> ask();
  void finish_proposal();
  // Asks until there is an answer.
  Answer insist(Ask ask);
  // Returns the error with which to end after `why`. Returns nothing if another try makes sense, after a
  // moment.
  std::optional<Error> give_up(const Error& why, bool is_lost);
  // Applies everything that was decided up to this position.
  Result<void> follow(std::uint64_t position);
  // Applies a decision, unless a peer has brought it meanwhile.
  Result<void> apply(std::uint64_t position, const std::string& decision, bool is_own);

  Result<Council::Outside> place() const;
  std::string key(const Council::Outside& place, std::uint64_t position) const;
  std::string founding_key() const;
  Error behind(const Council::Outside& place) const;
  std::chrono::milliseconds left() const;

  std::shared_ptr<Turns> turns_;
  Committer& committer_;
  Agreements& agreements_;
  Links& links_;
  KeyspaceSlot& slot_;
  std::shared_ptr<OutsideOrder> outside_;
  std::chrono::steady_clock::time_point end_;
};

}  // namespace syncline
