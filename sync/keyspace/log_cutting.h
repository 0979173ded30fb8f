// Decides which entries a keyspace's recent log may drop. Internal to sync/.
#pragma once

#include "sync/keyspace/open_keyspace.h"

namespace syncline {

// Drops the oldest log entries until the log has at most `bytes`. Stops at an own change that no peer has
// if the log has at most `unsent_bytes`, or `undelivered_bytes` if only this replica can bring the change
// to a hub. Returns how many entries it dropped.
std::size_t cut_log_to(OpenKeyspace& keyspace, std::size_t bytes, std::size_t unsent_bytes,
                       std::size_t undelivered_bytes);
// Drops the oldest log entries that `stable` covers, until the log has at most `bytes`. Returns how many.
std::size_t cut_log_within(OpenKeyspace& keyspace, const LocalVersion& stable, std::size_t bytes);

// Peers don't need the log, because a pass brings them the state instead. But a hub may accept only pushes
// from a device (deliveries.h). So a device keeps each own change until a hub has it. Such a change stays
// whole: without some of its payloads, it would give the hub a version that lacks their effect (I3).
class LogPurge {
 public:
  LogPurge(OpenKeyspace& keyspace, const OwnNames& names) : keyspace_(keyspace), names_(names) {}

  // Drops all log entries but own changes that only this replica can deliver. Returns whether the entries
  // that stay got other numbers. All sessions must end then.
  bool run();
  // Returns the entries that run() would keep.
  std::vector<LogRecord> kept() const;

 private:
  bool keeps(const LogEntry& entry) const;

  OpenKeyspace& keyspace_;
  const OwnNames& names_;
};

}  // namespace syncline
