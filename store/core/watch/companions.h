// The parts that stand on a replica (store/core/watch/companion.h), and their sets of stale keys
// (store/core/watch/stale_keys.h).
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/core/commit/committer.h"

namespace syncline {

class Companion;
class StaleSet;

// The name of a file of tables has this between the store's path and the name of the tables.
inline constexpr std::string_view tables_infix = "-tables-";

// Returns the absolute path of the store, or an empty text if it isn't in a file.
std::string store_path_of(const ScrubbedFile& file);

class Companions {
 public:
  explicit Companions(const Committer& committer);
  Companions(const Companions&) = delete;
  Companions& operator=(const Companions&) = delete;
  ~Companions();

  // Like the functions of CompanionHost.
  bool attach(const std::shared_ptr<Companion>& companion, std::string file);
  void detach(const Companion& companion);
  // Keep the result until you have released the lock, because it may have the last reference.
  std::vector<std::shared_ptr<Companion>> all() const;
  // Returns when the first one is due, or milliseconds::max().
  std::chrono::milliseconds due() const;
  // Deletes the files of tables that no companion has open. Fails with `storage`.
  Result<void> remove_closed_files(const ScrubbedFile& of_store) const;
  // Like remove_closed_files(), for the store at this absolute path.
  static Result<void> remove_files(const std::string& store,
                                   absl::FunctionRef<bool(std::string_view file)> is_open);

  // Passes the engine's changes to a set, until remove(). Call add() again after StaleSet::start().
  void add(const WriteAccess& access, StaleSet& set);
  void remove(ReplicaLock& lock, StaleSet& set);
  // Makes the sets read this keyspace again.
  void note_all(const std::string& keyspace);
  void for_each_set(absl::FunctionRef<void(StaleSet&)> visit) const;
  // Passes changed leaves to this listener, too, until stop_telling() or the engine's end.
  void also_tell(const WriteAccess& access, LeafListener& other);
  void stop_telling(LeafListener& other);
  // Tells all sets that the replica is being closed.
  void close();

 private:
  class Routes;
  struct Attached {
    const Companion* companion;
    std::weak_ptr<Companion> owner;
    std::string file;
  };

  const Committer& committer_;
  std::vector<Attached> attached_;
  std::unique_ptr<Routes> routes_;  // Null while there is no set, so that writes pay nothing.
};

}  // namespace syncline
