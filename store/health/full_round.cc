#include "store/health/full_round.h"

#include <string>

#include "fmt/core.h"
#include "store/health/peer_names.h"
#include "sync/replica/known_grants.h"
#include "sync/session.h"

namespace syncline {

std::optional<Error> FullRound::ask(const WriteAccess& access) {
  Links& links = health_.sync_facts().links;
  const PointTerms only_lists{.counts = [](std::string_view) { return false; }};
  hubs_.follow(links, vouching_hub);
  if (hubs_.all().empty()) return no_hub_error(access.engine(), links);
  std::optional<Error> reason;
  for (AskedPeer& hub : hubs_.all()) {
    if (!hub.has_point()) hub.begin_point(hub.probe());
    const bool is_silent = hub.shortfall(only_lists).has_value();
    if (is_silent || !hub.session().knows_roles())
      reason =
          Error{Errc::timeout, fmt::format("hub {} {}: wait longer, or check it", peer_label(hub.session()),
                                           is_silent ? "hasn't answered" : "doesn't know the roles yet")};
  }
  if (reason) return reason;
  if (health_.summary_judge().is_attaching())
    return Error{Errc::timeout, "this device is still connecting to further hubs: wait longer"};
  SummaryJudge::Names names = health_.summary_judge().unserved(access.now());
  for (const AskedPeer& hub : hubs_.all())
    hub.session().for_each_unequal([&](const std::string& name, const PeerLag&) { names.insert(name); });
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
    const bool has_data =
        has_any_change(keyspace) && !access.engine().grants().is_locked(rounds_->front().keyspace());
    if (reason && (reason->code == Errc::timeout || has_data || access.engine().delivery_desk().is_denied()))
      return reason;
  }
  health_.summary_judge().hurry();
  return std::nullopt;
}

}  // namespace syncline
