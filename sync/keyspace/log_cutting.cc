#include "sync/keyspace/log_cutting.h"

#include <algorithm>

namespace syncline {
namespace {

// Returns the size of the own seeds in the log. O(actors).
std::size_t own_seed_bytes(const OpenKeyspace& keyspace) {
  std::size_t bytes = 0;
  for (std::uint32_t actor = 0; actor < keyspace.actors().size(); ++actor)
    if (has_seeded(keyspace, actor)) bytes += keyspace.log().find(actor, 1)->size();
  return bytes;
}

}  // namespace

std::size_t cut_log_to(OpenKeyspace& keyspace, std::size_t bytes, std::size_t unsent_bytes,
                       std::size_t undelivered_bytes) {
  const RecentLog& log = keyspace.log();
  if (log.expects_older()) return 0;  // The oldest entries aren't loaded yet.
  // Such work stays unsent without its entries, so that it can still move to a name.
  const bool leaves_suffice = keyspace.writers.is_unshared();
  const std::size_t seed_bytes = leaves_suffice ? own_seed_bytes(keyspace) : 0;
  // Above both limits, no entry may stay. Only a file or the hubs would then need to know each one.
  const bool may_cut_unread = keyspace.in_memory() && !keyspace.deliveries.are_tracked() && seed_bytes == 0;
  const std::uint64_t begin = log.begin();
  const std::uint64_t end = log.end();
  while (log.bytes() > bytes && log.begin() < end) {
    if (const auto last = may_cut_unread ? keyspace.cut_block(std::max(bytes, unsent_bytes)) : std::nullopt) {
      if (!leaves_suffice) keyspace.own_work.forget(*last);
      continue;
    }
    const LogEntry oldest = log[log.begin()];
    const bool undelivered = keyspace.deliveries.is_open(oldest);
    const bool unsent = undelivered || keyspace.own_work.is_unsent(oldest) ||
                        keyspace.deliveries.is_on_one_hub(oldest) ||
                        keyspace.deliveries.is_needed_without_carry(oldest) ||
                        keyspace.safe.needs_oldest(log) || keyspace.own_work.is_unacknowledged_seed(oldest);
    if (unsent && log.bytes() <= (undelivered ? undelivered_bytes : unsent_bytes)) break;
    if (leaves_suffice && is_seed(keyspace, oldest)) {
      // A hub takes a seed only whole, so it goes to the end. That pays once as many bytes can go behind it.
      if (log.bytes() - std::max(bytes, unsent_bytes) <= 2 * seed_bytes) break;
      const OwnedLogEntry seed(oldest);
      keyspace.cut_oldest(oldest);
      keyspace.append_log(seed.get());
      continue;
    }
    if (unsent && !leaves_suffice) keyspace.own_work.forget({oldest.actor, oldest.last()});
    if (undelivered) keyspace.deliveries.lose();
    keyspace.cut_oldest(oldest);
  }
  return static_cast<std::size_t>(log.begin() - begin);
}

std::size_t cut_log_within(OpenKeyspace& keyspace, const LocalVersion& stable, std::size_t bytes) {
  const RecentLog& log = keyspace.log();
  if (log.expects_older()) return 0;
  std::size_t cut = 0;
  for (; log.bytes() > bytes && log.begin() < keyspace.persisted_log_end(); ++cut) {
    const LogEntry oldest = log[log.begin()];
    if (!stable.contains({oldest.actor, oldest.last()})) break;
    if (keyspace.own_work.is_unsent(oldest)) break;  // Stable and unsent: this store is the only member.
    if (keyspace.own_work.is_unacknowledged_seed(oldest)) break;
    keyspace.cut_oldest(oldest);
  }
  return cut;
}

bool LogPurge::keeps(const LogEntry& entry) const {
  if (!entry.is_own()) return false;
  // The repair of a lost leaf takes from the log what no peer has (sync/pass/mending.cc).
  if (keyspace_.leaves().lost().waiting() > 0 && keyspace_.own_work.is_unsent(entry)) return true;
  // Unlike other work, the leaves can't stand in for a seed if this replica becomes a device later.
  if (!names_.is_hub && !keyspace_.deliveries.are_tracked() &&
      keyspace_.own_work.is_unacknowledged_seed(entry))
    return true;
  return keyspace_.deliveries.are_tracked() && !keyspace_.deliveries.is_on_hub({entry.actor, entry.last()});
}

std::vector<LogRecord> LogPurge::kept() const {
  std::vector<LogRecord> kept;
  for (std::uint64_t number = keyspace_.log().begin(); number < keyspace_.log().end(); ++number)
    if (const LogEntry entry = keyspace_.log()[number]; keeps(entry)) kept.push_back(entry.to_record());
  return kept;
}

bool LogPurge::run() {
  keyspace_.prints
      .add_own();  // Without them, a copy of this store would take these changes for another writer's.
  while (keyspace_.log().begin() < keyspace_.log().end() && !keeps(keyspace_.log()[keyspace_.log().begin()]))
    keyspace_.cut_oldest(keyspace_.log()[keyspace_.log().begin()]);
  const std::uint64_t from = keyspace_.log().begin();
  std::uint64_t other = from;
  while (other < keyspace_.log().end() && keeps(keyspace_.log()[other])) ++other;
  if (other == keyspace_.log().end()) return false;
  keyspace_.drop_from_log(from, [this](const LogEntry& entry) { return !keeps(entry); });
  return true;
}

}  // namespace syncline
