#include "net/peers/hub_ranking.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "net/peers/seed_names.h"

namespace syncline {

// Mixes each byte in with the steps of SplitMix64, so that similar addresses get unrelated scores.
std::uint64_t HubRanking::score(std::string_view address) const {
  std::uint64_t mixed = seed_;
  for (const char each : address) {
    mixed += 0x9e3779b97f4a7c15U + static_cast<unsigned char>(each);
    mixed = (mixed ^ (mixed >> 30U)) * 0xbf58476d1ce4e5b9U;
    mixed = (mixed ^ (mixed >> 27U)) * 0x94d049bb133111ebU;
    mixed ^= mixed >> 31U;
  }
  return mixed;
}

// A link never scores below the address for which the device chose it. So switches come to an end.
std::uint64_t HubRanking::score(const LinkPeer& hub) const {
  return std::max(score(hub.address), is_pool(hub.dialled) ? 0 : score(hub.dialled));
}

void HubRanking::shun(const std::string& address, Milliseconds now) {
  if (shunned_.size() >= shunned_max && !shunned_.contains(address))
    shunned_.erase(std::ranges::min_element(shunned_, {}, [](const auto& one) { return one.second.since; }));
  Shun& known = shunned_[address];
  known = {now, std::clamp(2 * known.length, shun_min, shun_max)};
}

void HubRanking::shun(const LinkPeer& hub, bool has_served, Milliseconds now) {
  for (const std::string& address : std::set{hub.address, hub.dialled, to_string(hub.remote)}) {
    if (has_served) shunned_.erase(address);
    if (!address.empty()) shun(address, now);
  }
}

bool HubRanking::is_shunned(const std::string& address, Milliseconds now) const {
  const auto known = shunned_.find(address);
  return known != shunned_.end() && now < known->second.since + known->second.length;
}

void HubRanking::arrange(const std::string& name, DialOrder& records, const std::set<std::string>& taken,
                         Milliseconds now) {
  SeedNames::Records texts;
  for (const sockaddr_storage& each : records.preferred) texts.insert(to_string(each));
  if (!SeedNames::has_several_hosts(texts)) return static_cast<void>(pools_.erase(name));
  pools_.insert(name);
  const auto first_family = records.preferred.front().ss_family;
  // Shunned records take turns, so the device gets past any number of them.
  const auto rank = [&](const sockaddr_storage& record) {
    const std::string text = to_string(record);
    const Milliseconds failed = is_shunned(text, now) ? shunned_.at(text).since : Milliseconds::min();
    return std::tuple(taken.contains(text), failed, record.ss_family != first_family, ~score(text));
  };
  std::ranges::sort(records.preferred, {}, rank);
  const auto fallbacks = std::ranges::find_if(records.preferred, [&](const sockaddr_storage& each) {
    return taken.contains(to_string(each)) || is_shunned(to_string(each), now);
  });
  records.fallbacks.assign(fallbacks, records.preferred.end());
  records.preferred.erase(fallbacks, records.preferred.end());
}

}  // namespace syncline
