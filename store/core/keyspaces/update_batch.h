// Makes many updates like Keyspace::update_async(), but on the caller's thread and with exactly one commit.
//
// Internal to store/ and bridges/.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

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
  // doesn't harm the others.
  std::vector<Result<Version>> run() const;

 private:
  struct Entry {
    Keyspace keyspace;
    std::optional<std::string> token;
    std::function<void(Update&)> write;
  };

  std::vector<Entry> entries_;
};

}  // namespace syncline
