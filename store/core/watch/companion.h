// Lets a part that stands on a replica, such as the tables of query/, share its clock, its run() and its
// purges.
//
// Internal to store/, query/ and bridges/.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

class KeyScreens;

class Companion {
 public:
  // Returns when run() is next due, for Replica::deadline(). Runs under the replica's lock.
  virtual std::chrono::milliseconds due() const = 0;
  // Does the work that is due, for Replica::run(). Runs without the lock.
  virtual void run() = 0;
  // Deletes all copies of the replica's data, for Replica::purge(). Runs without the lock.
  virtual Result<void> purge() = 0;
  // Frees its caches, for Replica::trim_memory(). Runs without the lock.
  virtual void trim_memory() {}

 protected:
  ~Companion() = default;
};

// What a companion needs of its replica. May outlive the replica.
class SYNCLINE_EXPORT CompanionHost {
 public:
  explicit CompanionHost(Replica& replica);

  // Adds a companion. Unless `file` is empty, no other companion may have it, and Replica::purge() leaves it
  // to this one. Returns false if the file is taken.
  bool attach(const std::shared_ptr<Companion>& companion, std::string file) const;
  void detach(const Companion& companion) const;

  // Replaces what hides expired keys by the result of `change`. Both the present and the new screens may be
  // null.
  void change_screens(absl::FunctionRef<std::unique_ptr<KeyScreens>(const KeyScreens* present)> change) const;
  // Tells all copies, such as tables, that keys may have expired.
  void note_time() const;

  // Returns the path of the file for tables with this name, or an empty text if the store isn't in a file.
  std::string tables_path(std::string_view name) const;
  // Returns the absolute path of the store, or an empty text if it isn't in a file.
  std::string store_path() const;
  std::string store_id() const;
  bool host_runs() const;
  // Returns the time that Companion::due() refers to.
  std::chrono::milliseconds now() const;
  // Returns the wall clock, rounded down. Call it only inside an update or a read.
  std::chrono::seconds seconds_inside() const;
  // Fails if this thread is inside an update or a read, where it must not take the replica's lock.
  Result<void> check_outside() const;
  void log(LogLevel level, std::string_view text, std::string detail) const;

 private:
  friend class StaleKeys;

  std::shared_ptr<ReplicaState> state_;
};

}  // namespace syncline
