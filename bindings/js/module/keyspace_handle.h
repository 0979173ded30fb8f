// A keyspace as JavaScript holds it: with the update that is running, and its watch.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "bindings/js/module/boundary.h"
#include "bindings/js/module/data/watch.h"
#include "crdt/document/leaves.h"
#include "store/keyspace.h"

namespace syncline::web {

class KeyspaceHandle {
 public:
  // `id` tells JavaScript which keyspace a batch of events belongs to.
  KeyspaceHandle(Keyspace keyspace, std::uint32_t id) : keyspace_(std::move(keyspace)), watch_(id) {}

  Keyspace& keyspace() { return keyspace_; }
  Watch& watch() { return watch_; }

  // Writes within the running update, or else makes a change of its own. Returns 1 if it made a change, 0 if
  // not, or fails. Then the running update has failed, too.
  int write(absl::FunctionRef<void(Transaction&)> edit);
  // Runs JavaScript's function as one update, or as a seed. They return like write().
  int update();
  int seed();
  // Like seed(), for a replica that may not write. Fails with `denied` unless it has the seed.
  int find_seed();
  // Runs JavaScript's function on an update that doesn't continue the keyspace, as those of seed() and
  // agree().
  void run_apart(Update& update);
  // Reads what the running update shows, or else the keyspace. Returns 0, or fails.
  int read(absl::FunctionRef<void(document::Source&)> look);
  // Like read(), for an object of one of these types. `look` returns whether it has found something. If not,
  // fails if the place has only other types.
  int read_object(Place place, std::span<const Type> types, absl::FunctionRef<bool(document::Source&)> look);

  // Returns the version of the last change that write() made in a judged keyspace.
  const Version& last_change() const { return last_change_; }
  // Returns a dot of the last change or seed that this handle made.
  const Dot& last_dot() const { return last_dot_; }
  // Returns whether that dot has another actor than at the last call.
  bool has_new_actor() { return std::exchange(told_actor_, last_dot_.actor) != last_dot_.actor; }
  // Returns a number that grows when the waiting edits or the rejections may have changed. The first call
  // begins to watch them, so it must not be inside an update.
  double edits_revision();

  // Fails the change if the key has only objects of other types. Checks a series of writes to one object
  // once.
  void expect_type(Transaction& transaction, std::string_view key, Type type);
  // Makes expect_type() check again, because a write may have changed the types under a key.
  void forget_type() { expected_type_ = {}; }

 private:
  void run_host(Transaction& transaction);

  Keyspace keyspace_;
  Watch watch_;
  const bool is_judged_ = keyspace_.is_judged();
  Version last_change_;
  Dot last_dot_;
  ActorId told_actor_;
  double edits_revision_ = 0;  // It is 0 until the watch begins.
  Subscription edits_;
  Transaction* running_ = nullptr;
  std::string expected_key_;
  Type expected_type_{};
};

}  // namespace syncline::web
