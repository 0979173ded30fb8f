#include "sync/link/link_context.h"

#include <algorithm>

#include "sync/replica/engine_parts.h"

namespace syncline {
namespace {

SessionSetup with_sorted_keyspaces(SessionSetup chosen) {
  std::sort(chosen.keyspaces.begin(), chosen.keyspaces.end());
  return chosen;
}

WireLimits sending_limits(const SessionSetup& chosen) {
  constexpr std::size_t small_frame_bytes = std::size_t{8} * 1024;
  WireLimits limits = chosen.limits;
  if (chosen.small_frames) limits.frame_bytes_max = std::min(limits.frame_bytes_max, small_frame_bytes);
  return limits;
}

}  // namespace

LinkContext::LinkContext(EngineParts& parts, SessionSetup chosen, Time now)
    : keyspaces(parts.keyspaces),
      edits(parts.edits),
      reports(parts.reports),
      admission(parts.admission),
      options(with_sorted_keyspaces(std::move(chosen))),
      generation(parts.sessions.generation()),
      began(now.monotonic),
      listener(parts.audiences),
      outbox(sending_limits(options)),
      requests(now.monotonic),
      borrower(options.pass_timeout),
      sessions_(parts.sessions),
      fronts_(parts.fronts),
      front_ticket_(is_inner() ? parts.fronts.enter(*options.front) : 0) {
  if (is_inner())
    peer.limit(AccessRules({{"*", options.front_only_reads ? Access::read : Access::write}}, ActorPrefix()));
}

}  // namespace syncline
