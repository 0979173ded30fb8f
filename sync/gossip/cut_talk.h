// Exchanges with the peer what each member has on disk, in one keyspace (sync/stability/stability.h).
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/replica/listed_members.h"
#include "sync/stability/stability.h"

namespace syncline {

class CutTalk {
  // What both ends sent each other.
  struct Talk {
    Acknowledgements peer;  // What the peer's cuts said...
    // ...and what they said of actors that the keyspace doesn't know, by their numbers in
    // sync/link/strangers.h. It waits until the keyspace knows them all. Null if there is nothing.
    std::unique_ptr<Acknowledgements> strange;
    bool waits = false;      // `peer` isn't merged yet, for example because the lists of members differ.
    std::uint64_t list = 0;  // How often our list had changed when we last tried to merge it.

    std::uint64_t told = 0;            // The revision of our acknowledgements that the peer knows...
    std::uint64_t members = 0;         // ...and the hash of the list to which it belongs.
    std::uint64_t sent = 0;            // The hash of the list in the last cut that we sent...
    LocalVersion stable;               // ...and the stable version in it.
    std::chrono::milliseconds due{0};  // We send the next cut not before this time...
    bool now = false;                  // ...but then as soon as there is room.
  };

 public:
  using Millis = std::chrono::milliseconds;
  // What a keyspace keeps of the talk while it is at rest. Null before there are members.
  using Kept = std::unique_ptr<Talk>;

  CutTalk(LinkedKeyspace& keyspace, const PeerKnowledge& peer, Kept kept, ListedMembers& members)
      : link_(keyspace.link), members_(members), keyspace_(keyspace), peer_(peer), talk_(std::move(kept)) {}
  Kept take_kept() { return std::move(talk_); }

  // Acknowledges what is on disk here, and passes on what other members acknowledged. Returns false if there
  // was nothing to send.
  bool send(Time now);
  Result<void> handle(const Cut& cut, Time now);
  void renumber(const MetStranger& met);

  // Returns when to call handle_due(). After that, send() sends as soon as there is room.
  Millis due() const;
  void handle_due(Time now);

 private:
  Talk& talk();
  bool has_news() const;
  bool is_shorter_as_status(const LocalVersion& version, std::size_t entries) const;
  void put_versions(const Acknowledgements& known, Cut& cut);
  void merge(Time now);

  LinkContext& link_;
  ListedMembers& members_;
  LinkedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  Kept talk_;
};

}  // namespace syncline
