#include "store/health/unsent_work.h"

#include <algorithm>
#include <iterator>

#include "fmt/core.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {

std::optional<Error> UnsentWork::why_not(const WriteAccess& access, const Links& links,
                                         const AsideList& aside) {
  Engine& engine = access.engine();
  const auto delivery_in = [&](const std::string& name) {
    const KeyspaceState* const keyspace = engine.find_keyspace(name);
    return keyspace != nullptr ? engine.delivery_desk().state_of(*keyspace, access.now()) : Delivery();
  };
  if (!goals_) {
    goals_.emplace();
    set_aside_ = aside.count(engine).value_or(0);
    for (const std::string& name : keyspaces_.empty() ? engine.keyspace_names() : keyspaces_)
      if (has_delivery(name) && delivery_in(name).waiting > 0)
        goals_->emplace(name, engine.version(*engine.find_keyspace(name)));
  }
  if (aside.count(engine).value_or(0) > set_aside_)
    return Error{Errc::denied, "changes were set aside before a hub had them: restore or dismiss them"};
  std::optional<Error> why;
  for (auto goal = goals_->begin(); goal != goals_->end();) {
    const std::string& name = goal->first;
    const Delivery delivery = delivery_in(name);
    const auto has_all = [&](const auto& link) {
      return link->session && link->session->peer_has(name, goal->second);
    };
    if (delivery.waiting == 0 || std::ranges::any_of(links.all(), has_all)) {
      goal = goals_->erase(goal);
      continue;
    }
    if (delivery.state == Delivery::State::refused && delivery.obstacle)
      return Error{Errc::denied, fmt::format("the changes in \"{}\" are refused, because {}: {}", name,
                                             reason_of(*delivery.obstacle), remedy_of(*delivery.obstacle))};
    if (!why)
      why = Error{Errc::timeout,
                  fmt::format("no peer has the changes in \"{}\": connect a hub that replicates it", name)};
    goal = std::next(goal);
  }
  return why;
}

}  // namespace syncline
