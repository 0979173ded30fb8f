#include "net/board.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace syncline {

PeerState current(const PeerRow& row) {
  PeerState state = row.state;
  state.in_sync = row.link->in_sync();
  state.lag = row.link->lag();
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

// Returns why a wait for all peers hasn't ended.
std::string why_not_synced(const Board::Rows& links, const std::vector<PeerState>& unlinked) {
  const auto is_connected = [](const auto& one) {
    return one.second->state.state == PeerState::State::connected;
  };
  if (std::any_of(links.begin(), links.end(), is_connected))
    return "not all connected peers were found equal in time";
  for (const PeerState& peer : unlinked)
    if (!peer.last_error.empty()) return "no peer is connected; " + peer.address + ": " + peer.last_error;
  return "no peer is connected";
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
      surroundings_ = std::move(news.surroundings);
    }
    is_attaching_ = news.is_attaching.value_or(is_attaching_);
    refused_.swap(news.refused);
    metrics_.traffic += news.closed;
    metrics_.links.lost += news.lost;
    metrics_.links.refused += news.refusals;
    ++changes_;
  }
  changed_.notify_all();
  // Destroys the old rows after unlocking, because they may hold the last reference to closed links.
}

void Board::notify() {
  {
    const std::lock_guard lock(mutex_);
    ++changes_;
  }
  changed_.notify_all();
}

void Board::close() {
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }
  changed_.notify_all();
}

std::vector<PeerState> Board::peers(const std::vector<std::string>& keyspaces, std::size_t devices) const {
  std::unique_lock lock(mutex_);
  const Rows links = links_;
  std::vector<PeerState> others = unlinked_;
  others.insert(others.end(), refused_.begin(), refused_.end());
  lock.unlock();
  std::vector<PeerState> states;
  states.reserve(links.size() + others.size());
  for (const auto& [_, row] : links) {
    PeerState& state = states.emplace_back(current(*row));
    if (state.role == PeerState::Role::device) {
      if (devices == 0) continue;
      --devices;
    }
    for (const std::string& keyspace : keyspaces)
      if (auto copy = row->link->peer_copy(keyspace)) state.copies.emplace(keyspace, std::move(*copy));
  }
  std::move(others.begin(), others.end(), std::back_inserter(states));
  return states;
}

NodeMetrics Board::metrics(std::chrono::milliseconds now) const {
  std::unique_lock lock(mutex_);
  const Rows links = links_;
  NodeMetrics metrics = metrics_;
  lock.unlock();
  for (const auto& [_, row] : links) add(current(*row), now, metrics);
  return metrics;
}

Board::Rows Board::links() const {
  const std::lock_guard lock(mutex_);
  return links_;
}

bool Board::is_attaching() const {
  const std::lock_guard lock(mutex_);
  return is_attaching_ && !closed_;
}

Surroundings Board::surroundings() const {
  const std::lock_guard lock(mutex_);
  return surroundings_;
}

// Looks at one link after the other, and waits at each that isn't in sync. So a change costs one look,
// however many links there are. All are in sync when a whole round found a link and never waited.
Result<void> Board::wait_until_synced(std::chrono::milliseconds timeout) const {
  const auto until = std::chrono::steady_clock::now() +
                     std::min<std::chrono::milliseconds>(timeout, std::chrono::hours(24 * 365));
  std::uint64_t synced = 0;  // The last link that was found in sync. 0 at the start of a round.
  bool waited = false;       // In this round.
  std::unique_lock lock(mutex_);
  while (true) {
    if (closed_) return failure(Errc::closed, "the node was stopped");
    const std::uint64_t seen = changes_;
    const auto next = std::find_if(links_.upper_bound(synced), links_.end(), [](const auto& one) {
      return one.second->state.state == PeerState::State::connected;
    });
    if (next != links_.end()) {
      const std::uint64_t number = next->first;
      std::shared_ptr<const PeerRow> row = next->second;
      // in_sync() takes the replica's lock, and so may the end of the row. Don't wait for that lock while
      // holding this one.
      lock.unlock();
      const bool in_sync = row->link->in_sync();
      row.reset();
      lock.lock();
      if (in_sync) {
        synced = number;
        continue;
      }
    } else if (synced != 0 && !is_attaching_) {
      if (!waited) return {};
      synced = 0;
      waited = false;
      continue;
    } else if (surroundings_.has_parted && links_.empty() && unlinked_.empty()) {
      return {};  // No hub has anything for this one.
    }
    waited = true;
    if (!changed_.wait_until(lock, until, [&] { return changes_ != seen || closed_; })) {
      return failure(Errc::timeout, why_not_synced(links_, unlinked_));
    }
  }
}

}  // namespace syncline
