// Decides which actors the two ends of a link name to each other in one keyspace.
//
// A store that can't prove its identity writes under a fresh actor, and no actor is ever forgotten. So there
// may be very many actors, and nearly all of them write no more. An end names only the actors that wrote
// last. For all others it sends one sum over their version entries (`Rest`). The receiver leaves the named
// actors out of its own version. If its other entries add up to the same sum, both ends have the same ones.
//
// Two rules make the sums comparable:
// - While an end doesn't know what the other's sum covers, it answers names. It names each actor that the
//   other has named, if its own entry for that actor differs. So both ends soon leave out all that differs.
// - An end that has newer changes of an unnamed actor names it. So an entry that a sum covers never changes.
//
// If the sums still differ, the difference is among old actors, as after a year away. The receiver then asks
// for more names, each time four times as many. `NamesSearch` in tests/sync tries every order of a few frames
// and two writes.
//
// Both ends may name actors that the keyspace here doesn't know (sync/link/strangers.h). Internal to
// sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "crdt/bytes.h"
#include "crdt/error.h"
#include "sync/link/dictionary.h"
#include "sync/link/strangers.h"
#include "sync/state/local_version.h"
#include "wire/message.h"

namespace syncline {

class KeyspaceState;

class ActorNames {
 public:
  // Before the peer asks for more names, names at least the `unasked` actors that wrote last. For
  // `stranger_total` see Strangers.
  ActorNames(const KeyspaceState& keyspace, std::size_t unasked, std::size_t& stranger_total);

  // Returns the strangers that the keyspace has learnt, and refers to them by the keyspace's indices from now
  // on. The caller must renumber versions that it keeps. Call this first whenever the engine may have
  // changed.
  std::vector<MetStranger> meet();
  Strangers& strangers() { return strangers_; }
  const Strangers& strangers() const { return strangers_; }

  // Appends what a link at rest needs to continue later, if that is little: nothing is left to send, and both
  // ends named few actors. Otherwise appends nothing and returns false.
  bool pack(std::string& out) const;
  // Continues from what pack() wrote, and takes it off `in`. Call this before anything else.
  void unpack(ByteReader& in);

  // ---- what this end names ----
  // Returns the actor's place in our dictionary, and names the actor if it has none yet.
  std::uint32_t name(std::uint32_t actor);
  IndexedDot named(const IndexedDot& dot) { return {name(dot.actor), dot.counter}; }
  // Translates entries for a message, and sorts them by place.
  std::vector<IndexedDot> named(std::vector<IndexedDot> entries);
  // Names all actors whose entries differ between the two versions.
  void name_differing(const LocalVersion& a, const LocalVersion& b);
  void name_differing(const LocalVersion& a, const LinkVersion& b);
  void name_strangers(const LinkVersion& version);
  // Returns the entries that `version` has for the actors named so far.
  std::vector<IndexedDot> named_entries(const LinkVersion& version) const;
  std::vector<IndexedDot> named_entries(const LocalVersion& version) const {
    return named_entries(LinkVersion{version, {}});
  }
  // Returns the ids that the next message must define.
  std::vector<ActorId> take_definitions();
  // Returns how many actors this end has named.
  std::size_t size() const { return mine_.size(); }

  // ---- what this end sends of its version ----
  // Returns the entries that our statuses contained.
  const LocalVersion& told() const { return told_; }
  void tell(const std::vector<IndexedDot>& entries);
  void tell(const LocalVersion& version) { told_.merge(version); }
  // Returns whether the peer can work out our whole persisted version from what we sent.
  bool peer_knows_all() const;
  // Returns whether a status has covered all actors yet.
  bool has_stated() const { return statement_.begun; }
  // Returns the number of our newest statement.
  std::uint32_t own_statement() const { return statement_.rest.statement; }
  // Returns whether a new sum is shorter than the names of all unnamed actors with newer changes.
  bool has_much_news() const;
  // Returns whether the peer still expects a sum, although later messages have named the last actors in it.
  // Then a status must say that no sum is left.
  bool must_end_rest() const;
  // Names the actors that the next status needs. `peer` is the peer's version, as far as it is known.
  void choose(const LinkVersion& peer);
  // Adds the sum to a status that has digests.
  void put_rest(Status& status);

  // ---- what the peer names and sends ----
  // Takes the definitions of a message. Returns whether they need an answer. Fails if the peer names an actor
  // twice, or more than `names_max` actors in all.
  Result<bool> define(const std::vector<ActorId>& definitions, std::size_t names_max);
  // Translate places in the peer's dictionary into actors. Fail as `malformed` if the peer didn't define one.
  Result<IndexedDot> dot_of(const IndexedDot& dot) const;
  Result<LinkVersion> version_of(const std::vector<IndexedDot>& entries) const;
  // Like the above, but takes the entries of actors that the peer didn't name from `base`.
  Result<LinkVersion> version_of(const std::vector<IndexedDot>& entries, const LocalVersion& base) const;
  // Returns `version` without the actors that the peer named.
  LocalVersion beside_names(LocalVersion version) const;
  // Returns the peer's entries for actors that it didn't name, as far as its statuses tell. `peer` is its
  // version.
  LocalVersion unnamed_of_peer(const LinkVersion& peer) const;
  // Returns whether the peer's whole version is known.
  bool knows_peer() const { return theirs_whole_; }
  // Returns the number of the peer's newest sum over the actors that it didn't name.
  std::uint32_t statement_of_peer() const { return their_statement_; }
  // Notes that the peer's whole version became known in another way, as it was while `statement` was its
  // newest. The peer names what it changes later, unless it has made another statement since.
  void set_knows_peer(std::uint32_t statement) {
    theirs_whole_ = theirs_whole_ || statement == their_statement_;
  }
  void ask_for_more() { more_due_ = true; }

  struct Heard {
    bool answer = false;                 // We must send a status.
    std::optional<LocalVersion> others;  // The peer's entries for unnamed actors, if they became known.
  };
  // Takes a status with digests. `peer` is the peer's version, including the entries of this status.
  Heard hear(const Status& status, const LinkVersion& peer);

 private:
  // A sum that we sent for all unnamed actors.
  struct Statement {
    bool begun = false;
    Rest rest;
    std::size_t count = 0;                // How many actors the sum still covers.
    bool sent = false;                    // The last status with digests contained it.
    std::uint32_t confirmed_by_peer = 0;  // The newest statement from which the peer knows our version.
  };

  void begin_statement();
  void name_latest();
  bool has_names_to_say() const;
  std::optional<LocalVersion> others_by(const Digest& sum) const;

  const KeyspaceState* keyspace_;
  Strangers strangers_;
  std::size_t unasked_;
  std::size_t wanted_ = 0;  // How many actors to name. Grows when the peer asks for more.
  bool more_asked_ = false;
  Dictionary mine_;
  LocalVersion told_;
  Statement statement_;

  PeerDictionary theirs_;
  std::uint32_t their_statement_ = 0;    // The number of the peer's newest sum...
  std::uint32_t confirmed_to_peer_ = 0;  // ...and of the newest for which we said that we know its version.
  bool theirs_whole_ = true;
  bool more_due_ = false;  // The next status asks for more names.
};

}  // namespace syncline
