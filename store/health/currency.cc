#include "store/health/currency.h"

#include <algorithm>
#include <utility>

#include "store/members/hub_round.h"
#include "sync/session.h"

namespace syncline {

void Currency::listen(Time now) {
  hubs_.follow(links_, vouching_hub);
  for (Hub& hub : hubs_.all()) {
    const std::uint64_t frames = hub.session().frames_heard();
    if (std::exchange(hub.frames, frames) != frames) hub.heard_at = now.wall;
  }
}

void Currency::hurry() {
  for (Hub& hub : hubs_.all()) hub.look_at = {};
}

void Currency::look_at(Hub& hub, Millis now) {
  Session& session = hub.session();
  // Earlier rounds say nothing about a keyspace that is shared only now.
  if (std::exchange(hub.shared, session.shared_count()) != session.shared_count()) {
    hub.round.reset();
    hub.level_at.reset();
  }
  if (session.in_sync()) {
    hub.round.reset();
    hub.level_at = hub.heard_at;
    return;
  }
  if (now < hub.look_at) return;
  hub.look_at = now + pause;
  if (!hub.round) hub.round = Round{LinkPoint(session, 0), now, hub.heard_at};
  if (!hub.round->point.look(session, {.only_receives = true})) {
    hub.level_at = hub.round->heard_at;
    hub.round.reset();
  } else if (now >= hub.round->began + grace) {
    hub.level_at.reset();
  }
}

std::optional<Currency::Millis> Currency::look(Time now) {
  listen(now);
  bool is_level = !hubs_.all().empty();
  Millis oldest = Millis::max();
  for (Hub& hub : hubs_.all()) {
    look_at(hub, now.monotonic);
    is_level = is_level && hub.level_at && hub.session().knows_roles();
    if (is_level) oldest = std::min(oldest, *hub.level_at);
  }
  return is_level ? std::optional(oldest) : std::nullopt;
}

}  // namespace syncline
