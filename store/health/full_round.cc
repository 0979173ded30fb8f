#include "store/health/full_round.h"

#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/health/peer_names.h"
#include "sync/session/session_internals.h"

namespace syncline {

std::optional<Error> FullRound::ask(const WriteAccess& access) {
  Links& links = health_.sync_facts().links;
  const PointTerms only_lists{.counts = [](std::string_view) { return false; }};
  std::map<Audiences::Tag, LinkPoint> former = std::exchange(points_, {});
  std::optional<Error> reason;
  for (const auto& link : links.all()) {
    Session* const hub = vouching_hub(*link);
    if (hub == nullptr) continue;
    points_.insert(former.extract(link->tag));
    if (!points_.contains(link->tag)) {
      points_.try_emplace(link->tag, *hub, hub->begin_probe());
      links.wake_later(link);
    }
    const bool is_silent = points_.at(link->tag).look(*hub, only_lists).has_value();
    if (is_silent || !SessionInternals::knows_roles(*hub))
      reason =
          Error{Errc::timeout, fmt::format("hub {} {}: wait longer, or check it", peer_label(*hub),
                                           is_silent ? "hasn't answered" : "doesn't know the roles yet")};
  }
  if (points_.empty()) return no_hub_error(access.engine(), links);
  if (reason) return reason;
  if (health_.summary_judge().is_attaching())
    return Error{Errc::timeout, "this device is still connecting to further hubs: wait longer"};
  SummaryJudge::Names names = health_.summary_judge().unserved(access.now());
  for (const auto& link : links.all())
    if (const Session* const hub = vouching_hub(*link))
      hub->for_each_unequal([&](const std::string& name, const PeerLag&) { names.insert(name); });
  rounds_.emplace();
  // All questions leave together. The caller looks at the results.
  for (const std::string& name : names)
    if (has_delivery(name)) rounds_->emplace_back(links, name, committer_.view_of(name)).why_not(access);
  return std::nullopt;
}

std::optional<Error> FullRound::why_not(const WriteAccess& access) {
  if (!access.engine().delivery_desk().expects_hubs())
    return Error{Errc::invalid_argument, "only a device has hubs to catch up with: use wait_until_synced()"};
  if (!rounds_)
    if (auto reason = ask(access)) return reason;
  for (; !rounds_->empty(); rounds_->pop_front()) {
    std::optional<Error> reason = rounds_->front().why_not(access);
    const KeyspaceState* const keyspace = access.engine().find_keyspace(rounds_->front().keyspace());
    const bool has_data = has_any_change(keyspace);
    if (reason && (reason->code == Errc::timeout || has_data || access.engine().delivery_desk().is_denied()))
      return reason;
  }
  health_.summary_judge().hurry();
  return std::nullopt;
}

}  // namespace syncline
