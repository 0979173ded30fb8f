// The one answer to "in sync?": each connected peer has what this replica had at the call, and this replica
// has what the peer had at its first answer. sync/session/link_point.h judges each link.
//
// Internal to the library and service/. Look at it under the replica's lock. It may end anywhere.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "store/core/links/questions.h"
#include "store/health/surroundings.h"

namespace syncline {

class Joining;

// Which links a SyncPoint covers, and what it asks of them.
struct SyncScope {
  // Says which peers must answer after the call. Of the others, the last answer counts.
  enum class Asks : std::uint8_t { all_peers, hubs, nobody };

  std::optional<NodeName> node{};  // Only the links of this transport count. Its end ends the wait.
  Asks asks = Asks::all_peers;
  PointTerms terms{};
  bool only_hubs = false;  // Links to devices don't count.
  bool needs_peer = true;  // Otherwise a replica without a link is in sync.
};

class SyncPoint {
 public:
  using Probes = std::map<std::uint64_t, std::uint64_t>;  // By the tags of the links.
  struct Facts {
    Engine& engine;
    Links& links;
    const Joining& joining;
    const Transports& transports;
  };

  // The first look begins the point. It takes the answers to `earlier` probes instead of asking again.
  explicit SyncPoint(SyncScope scope, Probes earlier = {})
      : scope_(std::move(scope)), probes_(std::move(earlier)) {}

  // Returns nothing once the point is reached. Until then returns `timeout`, which names the peer, the
  // keyspace and the cause, or `closed`. May give links work, so wake them afterwards.
  std::optional<Error> why_not(const Facts& facts);

  PointTerms& terms() { return scope_.terms; }
  const Probes& probes() const { return probes_; }

 private:
  // A look ends after so many links that lag, so that its cost doesn't grow with a hub's devices.
  static constexpr std::size_t lagging_max = 256;

  // Its point begins with the peer's greeting.
  struct Peer : AskedPeer {
    bool vouched = false;  // The peer did so when its point began.
  };

  void add_new_links(Links& links);
  bool counts(const Session& session) const;
  void begin(Peer& peer);
  std::optional<Error> look_at_peers(const Facts& facts);
  std::optional<Error> why_not_whole(const Facts& facts) const;

  SyncScope scope_;
  Probes probes_;
  std::list<Peer> open_;
  std::uint64_t last_tag_ = 0;
  // Devices come and go all the time, so only those count that were there when the first peer was.
  std::set<std::uint64_t> stores_;
  bool has_peers_ = false;  // `stores_` is final.
  bool has_reached_any_ = false;
  bool has_reached_voucher_ = false;
};

}  // namespace syncline
