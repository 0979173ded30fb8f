// Says what the linked hubs have for a new replica, and how much of it has arrived.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "store/core/links/questions.h"
#include "store/health/peer_progress.h"
#include "store/health/surroundings.h"

namespace syncline {

// What one hub has for this replica. The first row that fits counts.
enum class Offer : std::uint8_t {
  unknown,   // It hasn't listed its keyspaces yet.
  foreign,   // It belongs to another group. The keyspaces that both have opened have arrived.
  fellow,    // It is new itself.
  stalled,   // Its data doesn't arrive.
  coming,    // Its data is on its way, or this replica has no room for some of its keyspaces.
  unproven,  // It runs 0.5 and is empty. Such a hub doesn't say whether it is new.
  opened,    // It has only the keyspaces that its app has opened, and this hub holds prefixes.
  part,      // It lacks a prefix that this replica holds, or a keyspace that it has opened.
  whole,     // It has all of those.
};

class HubOffers {
 public:
  using Millis = std::chrono::milliseconds;
  // A hub names the other hubs of the cluster within this time after its first list.
  static constexpr Millis introduction_time{1'000};

  HubOffers(Engine& engine, Links& links, const PeerProgress& progress)
      : engine_(engine), links_(links), progress_(progress) {}

  // Looks at the links, and asks each hub that has data what it has. The queries go by the last look.
  void look(Millis now);
  // Forgets the links, but not the sources.
  void end() { hubs_ = {}, last_ = {}; }
  void forget_sources() { sources_.clear(); }

  std::size_t count(Offer offer) const { return last_.counts[static_cast<std::size_t>(offer)]; }
  bool has(Offer offer) const { return count(offer) > 0; }
  std::size_t links() const { return hubs_.all().size(); }
  // Returns false while a hub may still name others that have more for this replica.
  bool is_introduced() const { return last_.is_introduced; }
  // Returns the lowest stage of the new hubs, of any group; see joining.h.
  std::optional<std::uint8_t> lowest_stage() const { return last_.lowest_stage; }
  // Returns whether a hub has data that was never seen to be new.
  bool has_old_hub() const { return last_.has_old_hub; }
  // Returns the hubs from which this replica has begun to load.
  const std::set<NodeName>& sources() const { return sources_; }

 private:
  // Its point begins when the hub vouches.
  struct Hub : AskedPeer {
    std::optional<Millis> listed_at{};
    bool has_arrived = false;  // This replica has all that the hub had.
    bool was_new = false;
  };
  struct Look {
    std::array<std::size_t, static_cast<std::size_t>(Offer::whole) + 1> counts{};
    bool is_introduced = true;
    std::optional<std::uint8_t> lowest_stage{};
    bool has_old_hub = false;
  };

  Offer offer_of(Hub& hub, const KeyspacePrefixes& theirs);
  std::optional<Offer> load_from(Hub& hub);
  bool has_all_open(const Session& session, const KeyspacePrefixes& theirs) const;
  bool has_any_open(const Session& session) const;
  bool has_foreign_changes(const Session& session) const;

  Engine& engine_;
  Links& links_;
  const PeerProgress& progress_;
  QuestionTable<Hub> hubs_;
  std::set<NodeName> sources_;
  Look last_;
};

}  // namespace syncline
