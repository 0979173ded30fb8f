// Lets a program without threads and folders keep a replica's files itself, as the npm package does.
//
// The replica still moves the messages, searches for references and follows drops. That needs Replica::run().
// The host does the exchange's jobs, and stores its records.
//
// Internal to store/ and bindings/.
#pragma once

#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/replica.h"
#include "sync/attachments/file_exchange.h"

namespace syncline {

class SYNCLINE_EXPORT FileHost {
 public:
  // Call it once, before the first link to a hub and the first drop. Needs ReplicaOptions::host_runs.
  FileHost(Replica& replica, std::vector<FileRecord> records);

  // Calls `use` under the replica's lock, and then wakes the links that have work. Does nothing if the
  // replica is closed. After each call on the replica or a link, poll for jobs, records and changed files.
  void with(absl::FunctionRef<void(FileExchange&, Time now)> use) const;
  // Like FileExchange::doubt_receipts(), for all keyspaces.
  void doubt_receipts() const;

 private:
  std::shared_ptr<ReplicaState> state_;
};

}  // namespace syncline
