// Exchanges beacons with the peer: takes the peer's into the engine's BeaconTable, and passes on the others.
//
// It keeps no queue, only what the peer was told. A round sends the differences between that and the table
// in one keyspace. The next round begins `pause` after its end, so a sender's newest beacon always leaves,
// and at most 20 a second do.
//
//   idle -> changed -> sending -> idle, or -> changed if the table changed during the round
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sync/beacons/beacon_table.h"
#include "sync/beacons/beacons.h"
#include "sync/link/agenda.h"
#include "sync/link/link_context.h"
#include "sync/session/shared_keyspaces.h"

namespace syncline {

class BeaconExchange {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr Millis pause{50};

  BeaconExchange(LinkContext& link, const SharedKeyspaces& shared, Beacons& beacons);
  // Withdraws all that the peer offered.
  void end();

  // Takes a message of the peer.
  void handle(const GuardedKeyspace& keyspace, const Beacon& beacon, Time now);
  // Notes what has changed in the table, in the shared keyspaces and in the feeds. Begins rounds that are
  // due.
  void look(Time now) {
    if (!rooms_.empty() || !table_.empty() || revision_seen_ != table_.revision()) look_at_all(now);
  }
  // Returns when to call look() if nothing happens before.
  Millis due() const;
  // Returns whether a shared keyspace has a beacon.
  bool has_any() const;
  // Sends one beacon of a round that look() began. Returns false if there is none.
  bool send(Time now) { return !rounds_.empty() && send_round(now); }
  // Returns whether a beacon goes before other messages this time. They take turns, so that neither starves.
  bool take_turn() { return has_turn_ = !has_turn_; }

 private:
  // What the peer has from us about one sender.
  struct Told {
    std::uint64_t revision = 0;  // See BeaconEntry::revision().
    std::uint8_t hops = 0;       // A withdrawal repeats them, because the peer chooses the name by them.
  };
  // One shared keyspace in which there were beacons.
  struct Room {
    enum class State : std::uint8_t { idle, changed, sending };

    std::string name;
    State state = State::idle;
    std::map<BeaconKey, Told> told;
    std::optional<BeaconKey> last_sent;  // In this round.
    Millis next_round{0};
    bool is_outdated = false;  // The table has changed during this round.
  };

  Room& room_of(std::uint32_t number, const std::string& name);
  void forget_dropped();
  void look_at_all(Time now);
  bool send_round(Time now);
  void look_at_table();
  void look_at_new_keyspaces();
  void note_change(std::uint32_t number, const std::string& name);
  bool is_on_way(const BeaconEntry& entry, const KeyspaceTerms& terms) const;
  std::optional<Beacon> next_difference(Room& room, const KeyspaceTerms& terms) const;
  void end_round(std::uint32_t number, Room& room, Time now);

  LinkContext& link_;
  Beacons& beacons_;
  const SharedKeyspaces& shared_;
  BeaconTable& table_;
  const std::uint64_t id_;  // BeaconRoute::link.

  std::map<std::uint32_t, Room> rooms_;  // By the keyspace's number on the link.
  Agenda rounds_;                        // Rooms that are sending now, and those that will be.
  bool has_turn_ = false;

  // ---- what look() saw last ----
  std::uint64_t revision_seen_;
  std::uint32_t numbers_seen_ = 0;
  std::size_t drops_seen_ = 0;
  std::pair<Feed::Kind, Feed::Kind> feeds_seen_{};
};

}  // namespace syncline
