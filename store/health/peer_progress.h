// How each linked peer stands with this replica. Proves that it is equal or advancing, and lists the others.
//
// That proof needs no cause, so it also finds faults that have no name. Only time in which a peer is heard
// counts against it, so a sleeping device never stalls. A new link of the same process continues the count.
//
// Internal to store/ and service/. Use it under the replica's lock.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "store/health/data_age.h"
#include "sync/session.h"

namespace syncline {

class Links;

// A gap that doesn't close.
struct Stall {
  std::string peer;   // The name that it has proved. Empty if it has none.
  std::string store;  // As Replica::member_id() returns it there.
  std::string keyspace;
  PeerGap::Kind kind{};
  std::chrono::milliseconds length{0};
  bool only_reads = false;  // See PeerGap.
  bool is_linked = true;    // Otherwise it was `ahead` when it left, and this replica still lacks that.
};

// The sums over all gaps of a link; see PeerGap.
struct LinkBacklog {
  std::uint64_t dots = 0;
  std::uint64_t bytes = 0;
};

// Measures for how long one gap hasn't advanced.
class SYNCLINE_EXPORT GapTimer {
 public:
  // Takes the gap as it is `elapsed` after the last look. `is_heard` says that the peer has sent something.
  void look(const PeerGap& gap, std::chrono::milliseconds elapsed, bool is_heard,
            const LinkBacklog& backlog = {});
  // Notes that the link has ended, so its last silence proves nothing.
  void note_unlinked() { unheard_ = {}; }
  std::chrono::milliseconds length() const { return length_; }
  bool is_overdue() const { return length_ >= patience_; }

 private:
  // The dots that were next at some look, and still are. So busy writers can't hide one that is stuck.
  std::vector<Dot> awaited_;
  std::uint64_t step_ = 0;
  std::chrono::milliseconds length_{0};
  std::chrono::milliseconds patience_{1};
  std::chrono::milliseconds unheard_{0};  // Joins `length_` when the peer is heard.
};

// How a peer's copy of one keyspace stands to ours.
struct Standing {
  enum class State : std::uint8_t {
    absent,     // The peer doesn't hold the keyspace.
    equal,      // Both have the same data.
    comparing,  // The peer isn't known to lack anything, but may have more.
    behind,     // The peer lacks changes.
    refused,    // The hub at one end doesn't take the changes of the device at the other.
    away,       // There is no link.
  };
  State state{};
  // For a peer that is away, what it lacks unless it got it elsewhere. Empty if that is unknown.
  std::optional<PeerLag> lag{};
  std::optional<Digest> digest{};  // Of its state, if that is known.
};

class PeerProgress {
 public:
  static constexpr std::size_t unlinked_max = 65'536;  // Gaps of peers that have left.

  // Says whether another report has the cause of a keyspace's gaps. Their time doesn't count then.
  using IsExplained = absl::FunctionRef<bool(const std::string& keyspace)>;

  // `changed_at` is the wall time of the newest change that the store had at its opening, or 0.
  explicit PeerProgress(std::chrono::milliseconds changed_at) : changed_at_(changed_at) {}

  // Looks at all links. Call it every few seconds while there are gaps. Returns how many links and gaps it
  // has looked at.
  std::size_t look(Engine& engine, const Links& links, Time now, IsExplained is_explained);
  bool has_gaps() const { return !gaps_.empty(); }
  // Returns the result of the last look, sorted by peer.
  std::vector<Stall> stalls() const;
  // Returns the hubs whose data was much newer at the last look, each with its oldest keyspace here.
  const std::vector<Staleness>& staleness() const { return staleness_; }
  // Returns whether what the peer has, or its word on that, has stalled on the way to this replica.
  bool stalls_receiving(const Session& session) const;
  void forget_unlinked();

  // Returns how a peer stands in a keyspace. Without a session, the peer is away, and `last` is what it had.
  static Standing standing(Engine& engine, const Session* session, const std::string& keyspace,
                           const std::optional<PeerCopy>& last, Time now);

 private:
  using Node = std::array<std::uint8_t, 16>;
  using Key = std::tuple<std::string, Node, std::string, PeerGap::Kind>;  // Begins with the peer's name.
  struct Watched {
    GapTimer timer;
    DataAge age;
    Version surplus;
    bool only_reads = false;
    std::uint64_t frames = 0;  // That the peer had sent at the last look.
    std::uint64_t look = 0;    // The last one that found the gap.
    std::chrono::milliseconds found_at{0};
    std::chrono::milliseconds seen_at{0};
  };

  void look_at(const Session& session, std::chrono::milliseconds elapsed, const HubNews* news,
               IsExplained is_explained);
  const HubNews* look_at_hub(const Session& session, bool was_stopped, Time now);
  void close_gaps_of(const Session& session, std::set<Key>& closed) const;
  bool is_worth_keeping(Engine& engine, const Key& key, const Watched& watched) const;

  const std::chrono::milliseconds changed_at_;
  std::map<Key, Watched> gaps_;
  std::map<std::string, HubNews> hubs_;                 // By store.
  std::optional<std::chrono::milliseconds> last_news_;  // Of any hub, before this look.
  std::vector<Staleness> staleness_;
  std::uint64_t looks_ = 0;
  std::chrono::milliseconds looked_at_{0};
};

}  // namespace syncline
