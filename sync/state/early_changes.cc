#include "sync/state/early_changes.h"

namespace syncline {

bool EarlyChanges::add(const ActorId& actor, const ChangeView& change, const ActorTable& actors,
                       std::span<const ActorId> strangers, Origin origin) {
  std::string buffer;
  Early early{OwnedLogEntry(make_log_entry(change, origin, buffer)),
              actors.size(),
              {strangers.begin(), strangers.end()}};
  if (bytes_ + early.bytes() > bytes_max_) return false;
  bytes_ += early.bytes();
  ++total_;
  changes_.emplace(std::pair(actor, change.first), std::move(early));
  return true;
}

ChangeView EarlyChanges::read(const Early& early, const ActorTable& actors, ChangeReader& reader) const {
  const LogEntry entry = early.entry.get();
  return reader
      .read({&entry, 1},
            [&](std::uint32_t actor) {
              return actor < early.known ? actor : actors.find(early.strangers[actor - early.known]);
            })
      .front();
}

EarlyChanges::Iterator EarlyChanges::erase(Iterator it) {
  bytes_ -= it->second.bytes();
  --total_;
  return changes_.erase(it);
}

void EarlyChanges::clear() {
  total_ -= changes_.size();
  changes_.clear();
  bytes_ = 0;
}

}  // namespace syncline
