#include "store/health/lasting_copies.h"

#include <algorithm>

#include "sync/session.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

bool is_from_ephemeral_device_to_hub(const Engine& engine, const Session& session) {
  return engine.is_ephemeral() && !engine.is_hub() && session.is_to_hub() && session.lists_revision() > 0;
}

bool is_to_disk(const Session& hub) { return !hub.is_to_ephemeral() && !hub.is_to_memory(); }

}  // namespace

bool LastingCopies::lasts(const Session& hub) {
  return is_to_disk(hub) && hub.peer_vouches() &&
         (hub.health() == nullptr || !hub.health()->is_peer_leaving());
}

void LastingCopies::handle_work(const Engine& engine, const Session& session) {
  if (!is_from_ephemeral_device_to_hub(engine, session)) return;
  if (!is_to_disk(session)) {
    has_met_fleeting_ = true;
  } else if (linked_.insert(session.peer_node()).second) {
    copies_.clear();
  }
}

void LastingCopies::handle_ending(const Engine& engine, const Session& session) {
  if (!is_from_ephemeral_device_to_hub(engine, session)) return;
  if (linked_.erase(session.peer_node()) == 0 || !lasts(session)) return;
  for (const std::string& name : engine.keyspace_names())
    if (Version there = session.peer_version(name); !there.empty()) copies_[name].push_back(std::move(there));
}

bool LastingCopies::has(const std::string& keyspace, const Version& version) const {
  const auto found = copies_.find(keyspace);
  return found != copies_.end() &&
         std::ranges::any_of(found->second, [&](const Version& there) { return there.includes(version); });
}

}  // namespace syncline
