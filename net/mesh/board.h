// Shows the state of a node to other threads, and lets them wait for a change.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "net/node.h"
#include "net/peers/link_peer.h"
#include "net/peers/surroundings.h"
#include "store/dependents/wait_list.h"

namespace syncline {

// The peer of a link, as the loop's thread last posted it. `link` and `gauges` give the values that change
// all the time.
struct PeerRow {
  PeerState state;
  std::shared_ptr<Replica::Link> link;
  std::shared_ptr<LinkGauges> gauges;
};

// Any thread may call every function.
class Board {
 public:
  using Rows = std::map<std::uint64_t, std::shared_ptr<const PeerRow>>;  // By the numbers of the links.

  // What changed since the last news. A node may have thousands of links, so only the changed ones are
  // posted.
  struct News {
    Rows links;                                      // Null for a link that has ended.
    std::optional<std::vector<PeerState>> unlinked;  // All addresses without a link. Nothing if unchanged.
    AddressMetrics addresses;                        // Counts only together with `unlinked`.
    std::vector<PeerState> refused;                  // The last peers that were refused.
    SessionMetrics closed;                           // The traffic of the links that ended.
    std::uint64_t lost = 0;                          // As in LinkMetrics, but since the last news.
    std::uint64_t refusals = 0;
    std::optional<bool> is_attaching;  // Nothing if unchanged.
    Surroundings surroundings;         // Counts only together with `unlinked`.
  };
  void post(News news);
  // Wakes waiting threads, because a link may have come into sync or lost it.
  void notify();
  // Ends all waits with `closed`.
  void close();

  // Returns the links that are open.
  Rows links() const;
  // See Node::peers().
  std::vector<PeerState> peers(const std::vector<std::string>& keyspaces, std::size_t devices) const;
  // Returns the metrics of links and addresses. `now` is the wall clock.
  NodeMetrics metrics(std::chrono::milliseconds now) const;
  bool is_attaching() const;
  Surroundings surroundings() const;
  Result<void> wait_until_synced(std::chrono::milliseconds timeout);
  // Returns the number for a new probe of the links; see Replica::Link::probe().
  std::uint64_t begin_probe();
  void probe_all(std::uint64_t probe) const;
  // Like wait_until_synced(), but returns at once. The next post() or notify() looks at the links.
  void add_wait(const Promise<void>& promise, std::uint64_t probe);
  // Returns the error of a wait whose time is over.
  Error why_late() const;

 private:
  struct Start {
    std::uint64_t changes = 0;  // `changes_` when the wait began.
    std::uint64_t probe = 0;
  };

  std::optional<std::uint64_t> synced_since(std::uint64_t probe) const;
  void finish_waits();

  WaitList<Start> waits_;
  std::atomic<std::uint64_t> last_probe_ = 0;
  mutable std::atomic<std::uint64_t> lagging_ = 0;  // The link that was last found out of sync.

  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::uint64_t changes_ = 0;
  bool closed_ = false;
  bool is_attaching_ = false;
  Surroundings surroundings_;
  Rows links_;
  std::vector<PeerState> unlinked_;
  std::vector<PeerState> refused_;
  NodeMetrics metrics_;  // What isn't known of the links that are open.
};

// Returns the row's state with its current values.
PeerState current(const PeerRow& row);

}  // namespace syncline
