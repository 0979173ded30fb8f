#include "sync/replica/engine_reports.h"

#include "crdt/hlc.h"
#include "fmt/core.h"
#include "sync/keyspace/log_cutting.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// A device with one hub may never meet it. If it does, a pass brings what the log has dropped beyond this.
constexpr std::size_t unshared_bytes_max = std::size_t{2} << 20;

}  // namespace

void EngineReports::notice(Notice::Kind kind, const KeyspaceState& keyspace, std::string detail) {
  events_.add(Notice{kind, keyspace.name(), std::move(detail)});
}

void EngineReports::report_clock(const KeyspaceState& keyspace, std::string_view dot, std::uint64_t stamp,
                                 Time now) {
  ++metrics_.clock_drift;
  notice(Notice::Kind::clock_drift, keyspace,
         fmt::format("{} is {} ms ahead of this clock", dot, (Hlc::to_wall(stamp) - now.wall).count()));
}

void EngineReports::report_lost(OpenKeyspace& keyspace) {
  const std::vector<std::string> lost = keyspace.leaves().take_lost();
  if (lost.empty()) return;
  for (const std::string& leaf : lost) {
    ++metrics_.leaves_lost;
    notice(Notice::Kind::leaf_lost, keyspace, describe_leaf(leaf));
  }
  keyspace.mender.note_lost();
  keyspace.note_change();  // Sessions ask peers for them.
}

void EngineReports::queue_events(OpenKeyspace& keyspace) {
  if (!work_.losing.empty()) report_lost(keyspace);
  if (keyspace.feed().is_watched()) {
    for (LeavesChanged& touched : keyspace.feed().take())
      if (!touched.leaves.empty() || !touched.raised.empty() || !touched.lowered.empty() ||
          touched.is_too_large)
        events_.add(std::move(touched));
  } else if (keyspace.feed().size() > 0) {
    keyspace.feed().take();  // The last watch ended before these were on disk. A later one mustn't get them.
  }
  cut_delivered(keyspace, keyspace.delivery.at_hubs());
  if (names_.is_ephemeral && names_.is_hub) cut_ephemeral(keyspace);
  log_growth_ += keyspace.take_log_growth();
  // Cuts a little more than needed, so that a full log isn't cut again for each change.
  const auto with_room = [](std::size_t bytes) { return bytes - bytes / 1'024; };
  if (keyspace.log().bytes() > options_.log_bytes_max)
    cut_log(keyspace, with_room(options_.log_bytes_max), with_room(options_.log_unsent_bytes_max));
}

// Returns the size to which a log that is bounded by its data must be cut now, or nothing. A cut costs a
// commit, so each takes an eighth. The log of an agreed keyspace tells what became of a request.
std::optional<std::size_t> EngineReports::size_for_data(const OpenKeyspace& keyspace) const {
  constexpr std::size_t leaf_bytes = 256;
  const std::size_t bytes = options_.log_delivered_bytes + leaf_bytes * keyspace.leaves().count();
  if (keyspace.log().bytes() <= std::max(options_.log_delivered_bytes, bytes + bytes / 8) ||
      is_agreed(keyspace.name()) || options_.log_bytes_max > EngineOptions().log_bytes_max)
    return std::nullopt;
  return bytes;
}

void EngineReports::cut_delivered(OpenKeyspace& keyspace, const LocalVersion& at_hub) {
  if (!keyspace.delivery.has_met_hub() || names_.is_hub) return;
  // A repair or an operator may need what a hub has lost.
  if (const auto bytes = size_for_data(keyspace); bytes && !keyspace.delivery.obstacle())
    metrics_.log_cut += cut_log_within(keyspace, at_hub, *bytes);
}

void EngineReports::cut_ephemeral(OpenKeyspace& keyspace) {
  if (const auto bytes = size_for_data(keyspace); bytes && !keyspace.is_log_pinned())
    cut_log(keyspace, *bytes, keyspace.writers.is_unshared() ? *bytes : options_.log_unsent_bytes_max);
}

// commit() refuses changes long before those that wait for a hub reach their limit here. So only changes of
// others can fill the log so far, while a hub refuses ours.
void EngineReports::cut_log(OpenKeyspace& keyspace, std::size_t bytes, std::size_t unsent_bytes) {
  const std::size_t undelivered_bytes = 2 * std::min(options_.log_unsent_bytes_max, SIZE_MAX / 2);
  if (tuning_of(options_).has_one_hub && keyspace.writers.is_unshared() &&
      unsent_bytes > unshared_bytes_max) {
    if (keyspace.log().bytes() <= unshared_bytes_max) return;
    unsent_bytes = unshared_bytes_max - unshared_bytes_max / 8;
  }
  metrics_.log_cut += cut_log_to(keyspace, bytes, unsent_bytes, undelivered_bytes);
  if (const std::uint64_t lost = keyspace.deliveries.take_lost(); lost > 0)
    notice(Notice::Kind::delivery_lost, keyspace, fmt::format("{} changes stay on this replica only", lost));
}

}  // namespace syncline
