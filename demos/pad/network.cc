#include "demos/pad/network.h"

#include <fmt/core.h>

#include <future>
#include <memory>

namespace pad {

void Network::toggle_offline() {
  is_offline_ = !is_offline_;
  if (!is_offline_) return node_.resume();
  node_.pause();
  // The node closes its links on its own thread. Until then, the next edit could still leave.
  auto paused = std::make_shared<std::promise<void>>();
  const std::future<void> done = paused->get_future();
  node_.post([paused = std::move(paused)] { paused->set_value(); });
  done.wait();
}

std::set<std::string> Network::connected() const {
  std::set<std::string> ids;
  for (const syncline::PeerState& peer : node_.peers())
    if (peer.state == syncline::PeerState::State::connected) ids.insert(peer.store);
  return ids;
}

std::string Network::status() const {
  if (is_offline_) return "offline";
  if (!connected().empty()) return fmt::format("online at {}", node_.address());
  for (const syncline::PeerState& peer : node_.peers())
    if (!peer.last_error.empty())
      return fmt::format("alone at {} ({}: {})", node_.address(), peer.address, peer.last_error);
  return fmt::format("alone at {}", node_.address());
}

}  // namespace pad
