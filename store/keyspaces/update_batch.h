// Lets one thread make the updates of many callers, and wait once for their commit. A server saves a thread
// for each caller that way, and most hand-overs of the replica's lock.
//
// Internal to store/, bridges/ and service/.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/keyspace.h"

namespace syncline {

class SYNCLINE_EXPORT UpdateBatch {
 public:
  // Adds what Keyspace::update() would do with these arguments. All keyspaces must be of one replica, and
  // `write` must not throw.
  void add(Keyspace keyspace, std::optional<std::string> token, std::function<void(Update&)> write) {
    entries_.push_back({std::move(keyspace), std::move(token), std::move(write)});
  }

  // Makes the updates in order, each as a change of its own, and returns their results. One that fails
  // doesn't harm the others. Calls `before_waiting` once, perhaps under the replica's lock.
  std::vector<Result<Version>> run(absl::FunctionRef<void()> before_waiting) const;

 private:
  struct Entry {
    Keyspace keyspace;
    std::optional<std::string> token;
    std::function<void(Update&)> write;
  };

  std::vector<Entry> entries_;
};

}  // namespace syncline
