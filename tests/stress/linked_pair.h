// The fixture of the stress tests: a replica that many threads call, and a hub that is linked to it.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "net/node.h"
#include "tests/stress/crew.h"
#include "tests/stress/tally.h"
#include "tests/stress/watchdog.h"
#include "tests/support/folder.h"

namespace syncline::stress {

// How the replica keeps its data. The hub is always in memory.
struct Storage {
  enum class Kind { memory, durable, relaxed, commit_window };

  const char* name;
  Kind kind;
  bool has_small_caches = false;

  // Returns only two at the scale `small`.
  static std::vector<Storage> all();
  bool is_file() const { return kind != Kind::memory; }
  friend std::ostream& operator<<(std::ostream& out, const Storage& storage) { return out << storage.name; }
};

class LinkedPair : public testing::TestWithParam<Storage> {
 protected:
  // A timeout for waits. The watchdog fires earlier, and its report says more than an error would.
  static constexpr std::chrono::minutes unlimited{30};

  LinkedPair();
  void SetUp() override;
  void TearDown() override;

  Replica& replica() { return *replica_; }
  Replica& hub() { return *hub_; }
  std::string path_of(const std::string& file) const { return folder_ / file; }
  std::string path() const { return path_of("replica.db"); }

  // Its threads use only handles, and go on while the replica closes.
  Crew& users() { return users_; }
  // Its threads may call the Replica itself, so they stop before it closes.
  Crew& operators() { return operators_; }

  // Runs work of the test's own thread under the watchdog.
  void watched(const std::string& name, const std::function<void()>& work);
  // Starts both nodes, and waits until the replica has what the hub has in these keyspaces.
  void link(const std::vector<std::string>& keyspaces);
  // Lets the threads work until each has finished some steps, and the process has used this much processor
  // time at the scale `full`. Then closes the replica under its users, and stops them.
  void run_and_close(std::chrono::seconds processor_time);
  bool is_closing() const { return closing_.value() != 0; }

  // Returns whether the call has succeeded. Any error fails the test, except `closed` while the replica
  // closes.
  template <class T>
  bool worked(const Result<T>& result, const char* file = __builtin_FILE(),
              int line = __builtin_LINE()) const {
    if (!result && !(result.error().code == Errc::closed && is_closing()))
      ADD_FAILURE_AT(file, line) << to_string(result.error());
    return result.has_value();
  }

 private:
  class FailureCount;

  ReplicaOptions replica_options() const;
  void observe_link();
  void close();

  const std::uint64_t seed_;
  FailureCount* const failures_;  // GoogleTest owns it.
  Watchdog watchdog_;
  Folder folder_;
  Tally closing_;
  std::optional<Replica> replica_;
  std::optional<Replica> hub_;
  std::optional<Node> hub_node_;
  std::optional<Node> node_;
  Crew users_;
  Crew operators_;
};

}  // namespace syncline::stress
