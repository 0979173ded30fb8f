#include "tests/sim/delivery/voting_days.h"

#include <array>
#include <chrono>

namespace syncline::sim {
namespace {

constexpr std::chrono::seconds voting_timeout{5};

}  // namespace

VotingDays::VotingDays(std::uint64_t seed)
    : rng_(seed),
      has_rival_(seed % 3 == 0),
      fleet_({.seed = seed, .hubs = 3, .faults = Faults().set(Fault::cut, 200)}) {
  for (int devices = 0; devices < 2; ++devices) fleet_.add_device();
}

std::string VotingDays::play() {
  if (!found_keyspace()) return "the keyspace wasn't founded " + fleet_.finding();
  for (int step = 0; step < 40; ++step) {
    const auto host = static_cast<Host>(rng_.below(fleet_.size()));
    if (host >= fleet_.hubs() && rng_.one_in(2)) trouble(host);
    ask(host);
    fleet_.run_for(rng_.between(1, 600) * millisecond);
  }
  fleet_.heal();
  const auto is_equal = [this](Host hub) { return names(hub).digests() == names(0).digests(); };
  const auto have_settled = [&] { return is_equal(1) && is_equal(2) != has_rival_; };
  if (!fleet_.run_until(have_settled, 60 * second))
    return "the hubs of one order differ, or two orders have merged " + fleet_.finding();
  return decisions_ == 0 ? "nothing was decided" : fleet_.finding();
}

bool VotingDays::found_keyspace() {
  if (!fleet_.replica(0).found("agreed/names")) return false;
  if (has_rival_ && !fleet_.replica(2).found("agreed/names")) return false;
  for (Host host = 0; host < fleet_.size(); ++host) names(host);
  // Otherwise, the second hub might follow the rival order.
  fleet_.set_online(2, false);
  const bool has_arrived = fleet_.run_until([this] { return !names(1).version().empty(); }, 60 * second);
  return fleet_.set_online(2, true) && has_arrived;
}

void VotingDays::ask(Host host) {
  const std::string key = "name/" + std::to_string(++requests_ % 8);
  names(host).agree_async([key, host](Update& update) { update.reg(key).set(std::to_string(host)); },
                          voting_timeout,
                          [this](const Result<Version>& decided) { decisions_ += decided ? 1U : 0U; });
}

void VotingDays::trouble(Host device) {
  fleet_.set_access(device, rng_.pick(std::array{Access::read, Access::write, Access::write}));
  fleet_.set_online(device, !rng_.one_in(4));
}

}  // namespace syncline::sim
