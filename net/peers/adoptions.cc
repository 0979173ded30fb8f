#include "net/peers/adoptions.h"

#include <algorithm>

namespace syncline {

bool Adoptions::Call::covers(const LinkPeer& peer) const {
  return peer.node && peer.proof && AccessRules::Rule{.keyspaces = names}.matches(peer.proof->name);
}

bool Adoptions::Call::covers(const std::string& name) const {
  return AccessRules::Rule{.keyspaces = keyspace}.matches(name) &&
         !(is_pattern() && name.starts_with("syncline."));
}

void Adoptions::add(std::string names, std::string keyspace, Milliseconds until) {
  std::erase_if(calls_, [&](const Call& call) { return call.names == names && call.keyspace == keyspace; });
  calls_.push_back({std::move(names), std::move(keyspace), until, {}});
}

std::vector<std::string> Adoptions::keyspaces_of(const LinkPeer& peer, Milliseconds now,
                                                 const std::vector<std::string>& listed) {
  std::erase_if(calls_,
                [&](const Call& call) { return call.until <= now || call.done.size() >= devices_max; });
  std::vector<std::string> keyspaces;
  for (const Call& call : calls_) {
    if (!call.covers(peer)) continue;
    for (const std::string& name : call.is_pattern() ? listed : std::vector{call.keyspace})
      if (call.covers(name) && !call.done.contains({device_of(peer), name})) keyspaces.push_back(name);
  }
  return keyspaces;
}

bool Adoptions::has_pattern_for(const LinkPeer& peer, Milliseconds now) const {
  return std::any_of(calls_.begin(), calls_.end(), [&](const Call& call) {
    return call.is_pattern() && now < call.until && call.covers(peer);
  });
}

void Adoptions::handle_adopted(const LinkPeer& peer, const std::string& keyspace, bool took_pass) {
  for (Call& call : calls_)
    if (call.covers(keyspace) && call.covers(peer) && (took_pass || !call.is_pattern()))
      call.done.emplace(device_of(peer), keyspace);
}

}  // namespace syncline
