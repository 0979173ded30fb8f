#include "net/mesh/board.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "store/open/peer_link.h"

namespace syncline {

PeerState current(const PeerRow& row) {
  PeerState state = row.state;
  state.in_sync = row.link->in_sync();
  state.lag = with_session(*row.link, &Session::lag);
  state.traffic = row.link->metrics();
  state.last_synced = std::chrono::milliseconds(row.gauges->last_synced_ms);
  state.write_queue_bytes = row.gauges->write_queue_bytes;
  return state;
}

namespace {

// Counts an open link.
void add(const PeerState& peer, std::chrono::milliseconds now, NodeMetrics& metrics) {
  LinkMetrics& links = metrics.links;
  metrics.traffic += peer.traffic;
  links.write_queue_bytes += peer.write_queue_bytes;
  if (peer.state != PeerState::State::connected) {
    ++links.handshakes;
    return;
  }
  ++(peer.role == PeerState::Role::device ? links.devices : links.hubs);
  if (!peer.in_sync) ++links.out_of_sync;
  links.changes_behind = std::max(links.changes_behind, peer.lag.changes);
  if (peer.lag.since) links.time_behind = std::max(links.time_behind, now - *peer.lag.since);
}

}  // namespace

void Board::post(News news) {
  {
    const std::lock_guard lock(mutex_);
    for (auto& [number, row] : news.links) {
      links_[number].swap(row);
      if (!links_[number]) links_.erase(number);
    }
    if (news.unlinked) {
      unlinked_.swap(*news.unlinked);
      metrics_.addresses = news.addresses;
    }
    is_attaching_ = news.is_attaching.value_or(is_attaching_);
    refused_.swap(news.refused);
    metrics_.traffic += news.closed;
    metrics_.links.lost += news.lost;
    metrics_.links.refused += news.refusals;
  }
  // Destroys the old rows after unlocking, because they may hold the last reference to closed links.
}

std::vector<PeerState> Board::peers(const std::vector<std::string>& keyspaces, std::size_t devices) const {
  std::vector<PeerState> states;
  for (PeerRow& row : rows(keyspaces, devices)) states.push_back(std::move(row.state));
  return states;
}

std::vector<PeerRow> Board::rows(const std::vector<std::string>& keyspaces, std::size_t devices) const {
  std::unique_lock lock(mutex_);
  const Rows links = links_;
  std::vector<PeerState> others = unlinked_;
  others.insert(others.end(), refused_.begin(), refused_.end());
  lock.unlock();
  std::vector<PeerRow> all;
  all.reserve(links.size() + others.size());
  for (const auto& [_, row] : links) {
    PeerState& state = all.emplace_back(PeerRow{current(*row), row->link, row->gauges}).state;
    if (state.role == PeerState::Role::device) {
      if (devices == 0) continue;
      --devices;
    }
    for (const std::string& keyspace : keyspaces)
      if (auto copy = with_session(*row->link, &Session::peer_copy, keyspace))
        state.copies.emplace(keyspace, std::move(*copy));
  }
  for (PeerState& state : others) all.push_back({std::move(state), nullptr, nullptr});
  return all;
}

NodeMetrics Board::metrics(std::chrono::milliseconds now) const {
  std::unique_lock lock(mutex_);
  const Rows links = links_;
  NodeMetrics metrics = metrics_;
  lock.unlock();
  for (const auto& [_, row] : links) add(current(*row), now, metrics);
  return metrics;
}

bool Board::is_attaching() const {
  const std::lock_guard lock(mutex_);
  return is_attaching_;
}

std::vector<PeerState> Board::unconnected() const {
  const std::lock_guard lock(mutex_);
  std::vector<PeerState> states = unlinked_;
  std::set<std::string_view> addresses;  // A hub may have two links for a moment.
  for (const auto& [_, row] : links_)
    if (row->state.state == PeerState::State::connected && !row->state.address.empty())
      addresses.insert(row->state.address);
  for (const auto& [_, row] : links_)
    if (!row->state.address.empty() && addresses.insert(row->state.address).second)
      states.push_back(row->state);
  states.insert(states.end(), refused_.begin(), refused_.end());
  return states;
}

}  // namespace syncline
