#include "sync/pass/stamps_ahead.h"

#include <chrono>
#include <string_view>

#include "crdt/hlc.h"
#include "crdt/sequence/elements.h"
#include "crdt/sequence/pages.h"
#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

// The system's clock ends in the year 2262. So a later stamp is a number that a caller gave to set_at().
bool could_be_a_time(std::uint64_t stamp) {
  return Hlc::to_wall(stamp) <= std::chrono::floor<Hlc::Millis>(std::chrono::nanoseconds::max());
}

// A list keeps the stamp of a move inside the payload.
std::uint64_t stamp_of_write(std::string_view leaf, const IndexedLive& live) {
  if (live.payload.stamp != 0 || live.count != 1) return live.payload.stamp;
  const std::string_view object = sequence::object_of_page(leaf);
  if (object.empty() || sequence::type_of(object) != Type::list) return 0;
  const auto position = sequence::ElementDot::from({{}, live.payload});
  return position ? position->stamp : 0;
}

}  // namespace

void StampsAhead::add(std::string_view leaf, std::string_view value, const LocalVersion& known) {
  for_each_run_in(value, [&](const IndexedLive& live) {
    if (live.dot.counter <= known[live.dot.actor]) return;
    const std::uint64_t stamp = stamp_of_write(leaf, live);
    if (stamp <= limit_ || !could_be_a_time(stamp)) return;
    StampedDot& greatest = by_actor_[live.dot.actor];
    if (stamp > greatest.stamp) greatest = {live.dot, stamp};
  });
}

std::vector<StampedDot> StampsAhead::found() const {
  std::vector<StampedDot> found;
  found.reserve(by_actor_.size());
  for (const auto& entry : by_actor_) found.push_back(entry.second);
  return found;
}

std::vector<StampedDot> stamps_ahead(const StagedPass& pass, const LocalVersion& known, std::uint64_t limit) {
  StampsAhead ahead(limit);
  for (const StagedChunk& chunk : pass.chunks)
    for (const auto& [leaf, value] : chunk.leaves) ahead.add(leaf, value, known);
  return ahead.found();
}

}  // namespace syncline
