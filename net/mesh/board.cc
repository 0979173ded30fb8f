#include "net/mesh/board.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "store/system/machine.h"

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

bool is_connected_row(const Board::Rows::value_type& one) {
  return one.second->state.state == PeerState::State::connected;
}

// Returns why a wait for all peers hasn't ended.
std::string why_not_synced(const Board::Rows& links, const std::vector<PeerState>& unlinked) {
  if (std::any_of(links.begin(), links.end(), is_connected_row))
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
  finish_waits();
  // Destroys the old rows after unlocking, because they may hold the last reference to closed links.
}

void Board::notify() {
  {
    const std::lock_guard lock(mutex_);
    ++changes_;
  }
  changed_.notify_all();
  finish_waits();
}

void Board::close() {
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }
  changed_.notify_all();
  waits_.close({Errc::closed, "the node was stopped"});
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

// Returns nothing unless all links are in sync, and have confirmed this probe. Otherwise returns the last
// probe that all have confirmed.
//
// Begins with the link that lagged last time, and stops at the first one that lags. So a change mostly costs
// one look, however many links there are.
std::optional<std::uint64_t> Board::synced_since(std::uint64_t probe) const {
  const std::uint64_t last = last_probe_;
  std::uint64_t confirmed = last;
  const std::uint64_t first = lagging_;
  bool has_link = false;
  std::unique_lock lock(mutex_);
  for (auto [from, end] : {std::pair(first, ~std::uint64_t{0}), std::pair(std::uint64_t{0}, first)}) {
    for (;; ++from) {
      const auto next = std::find_if(links_.lower_bound(from), links_.end(), is_connected_row);
      if (next == links_.end() || next->first >= end) break;
      from = next->first;
      std::shared_ptr<const PeerRow> row = next->second;
      // in_sync() takes the replica's lock, and so may the end of the row. Don't wait for that lock while
      // holding this one.
      lock.unlock();
      confirmed = std::min(confirmed, row->link->probe(probe == 0 ? 0 : last));
      if (confirmed < probe || !row->link->in_sync()) {
        lagging_ = from;
        return std::nullopt;
      }
      row.reset();
      lock.lock();
      has_link = true;
    }
  }
  const bool needs_no_hub = surroundings_.has_parted && links_.empty() && unlinked_.empty();
  const bool is_synced = !closed_ && ((has_link && !is_attaching_) || needs_no_hub);
  return is_synced ? std::optional(confirmed) : std::nullopt;
}

std::uint64_t Board::begin_probe() { return ++last_probe_; }

void Board::probe_all(std::uint64_t probe) const {
  if (probe == 0) return;
  for (const auto& [_, row] : links()) row->link->probe(probe);
}

void Board::add_wait(const Promise<void>& promise, std::uint64_t probe) {
  std::unique_lock lock(mutex_);
  const std::uint64_t now = changes_;
  lock.unlock();
  waits_.add(promise, {now, probe});
}

// A wait that begins during the look may follow a write that the look has missed.
void Board::finish_waits() {
  const std::optional<Start> oldest = waits_.oldest();
  if (!oldest) return;
  std::unique_lock lock(mutex_);
  const std::uint64_t now = changes_;
  lock.unlock();
  const std::optional<std::uint64_t> confirmed = synced_since(oldest->probe);
  if (confirmed)
    waits_.finish_if([&](const Start& start) { return start.changes < now && start.probe <= *confirmed; });
}

Error Board::why_late() const {
  const std::lock_guard lock(mutex_);
  return {Errc::timeout, why_not_synced(links_, unlinked_)};
}

Result<void> Board::wait_until_synced(std::chrono::milliseconds timeout) {
  // Callers wait in slices, which may be shorter than a round trip.
  constexpr std::chrono::milliseconds pause_max{1'000};
  struct Unfinished {
    const Board* board = nullptr;
    std::uint64_t probe = 0;
    std::chrono::milliseconds since{0};
  };
  thread_local Unfinished unfinished;
  const Unfinished before = std::exchange(unfinished, {});
  const bool continues = before.board == this && before.probe != 0 && before.probe <= last_probe_ &&
                         os::boot_time() - before.since <= pause_max;
  const std::uint64_t probe = continues ? before.probe : timeout.count() > 0 ? begin_probe() : 0;
  if (!continues) probe_all(probe);
  const auto until = std::chrono::steady_clock::now() +
                     std::min<std::chrono::milliseconds>(timeout, std::chrono::hours(24 * 365));
  std::unique_lock lock(mutex_);
  while (true) {
    if (closed_) return failure(Errc::closed, "the node was stopped");
    const std::uint64_t seen = changes_;
    lock.unlock();
    if (synced_since(probe)) return {};
    lock.lock();
    const bool is_late = std::chrono::steady_clock::now() >= until && !closed_;
    if (is_late || !changed_.wait_until(lock, until, [&] { return changes_ != seen || closed_; })) {
      unfinished = {this, probe, os::boot_time()};
      return failure(Errc::timeout, why_not_synced(links_, unlinked_));
    }
  }
}

}  // namespace syncline
