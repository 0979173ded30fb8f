#include "net/mesh/refusals.h"

#include <utility>

namespace syncline {

std::size_t Refusals::take_unlogged() {
  const std::size_t all = std::exchange(since_logged_, 0);
  return all > lines_max ? all - lines_max : 0;
}

void Refusals::note(PeerState state) {
  latest_.push_back(std::move(state));
  if (latest_.size() > latest_max) latest_.pop_front();
}

}  // namespace syncline
