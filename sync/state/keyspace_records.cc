#include "sync/state/keyspace_records.h"

#include <algorithm>

namespace syncline {

void KeyspaceRecords::begin(KeyspaceRecord& record, InFlight flight) {
  if (taken_back_ != nullptr && !std::exchange(taken_back_->recorded, true)) {
    record.log_taken_back = taken_back_->stored;
    flight.took_back = true;
  }
  record.log_cut = log_cut_;
  record.staged_cleared = std::exchange(staged_cleared_, false);
  record.staged = std::exchange(staged_, {});
  recorded_ = flight.snapshot;
  flight.log_cut = std::exchange(log_cut_, {});
  in_flight_.push_back(std::move(flight));
  unrecorded_ = false;
}

std::optional<KeyspaceRecords::InFlight> KeyspaceRecords::handle_persisted(std::uint64_t sequence) {
  if (in_flight_.empty() || in_flight_.front().sequence != sequence) return std::nullopt;
  InFlight flight = std::move(in_flight_.front());
  in_flight_.erase(in_flight_.begin());
  persisted_ = std::move(flight.snapshot);
  if (flight.took_back) {
    taken_back_.reset();
    forget_pairs();
  }
  return flight;
}

void KeyspaceRecords::take_back_log(std::uint64_t from, std::deque<OwnedLogEntry> entries) {
  const std::uint64_t stored = std::max(recorded_.log_end, from) - from;
  taken_back_ = std::make_unique<TakenBack>(TakenBack{from, std::move(entries), stored});
  recorded_.log_end = std::min(recorded_.log_end, from);
}

void KeyspaceRecords::undo(RecentLog& log) {
  if (taken_back_ != nullptr) {
    log.truncate(taken_back_->from);
    for (const OwnedLogEntry& entry : taken_back_->entries) log.append(entry.get());
    taken_back_.reset();
  }
  log.truncate(persisted_.log_end);
  for (const InFlight& flight : in_flight_)
    log_cut_.insert(log_cut_.begin(), flight.log_cut.begin(), flight.log_cut.end());
  in_flight_.clear();
  clear_staged();
  persisted_.log_end = log.end();
  recorded_ = persisted_;
}

}  // namespace syncline
