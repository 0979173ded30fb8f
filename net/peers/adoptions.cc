#include "net/peers/adoptions.h"

namespace syncline {

bool Adoptions::Call::covers(const LinkPeer& peer) const {
  return peer.node && peer.proof && AccessRules::Rule{.keyspaces = names}.matches(peer.proof->name);
}

void Adoptions::add(std::string names, std::string keyspace, Milliseconds until) {
  std::erase_if(calls_, [&](const Call& call) { return call.names == names && call.keyspace == keyspace; });
  calls_.push_back({std::move(names), std::move(keyspace), until, {}});
}

std::vector<std::string> Adoptions::keyspaces_of(const LinkPeer& peer, Milliseconds now) {
  std::erase_if(calls_,
                [&](const Call& call) { return call.until <= now || call.done.size() >= devices_max; });
  std::vector<std::string> keyspaces;
  for (const Call& call : calls_)
    if (call.covers(peer) && !call.done.contains(device_of(peer))) keyspaces.push_back(call.keyspace);
  return keyspaces;
}

void Adoptions::handle_adopted(const LinkPeer& peer, const std::string& keyspace) {
  for (Call& call : calls_)
    if (call.keyspace == keyspace && call.covers(peer)) call.done.insert(device_of(peer));
}

}  // namespace syncline
