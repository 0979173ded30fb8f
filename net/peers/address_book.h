// Knows where nodes can be dialled, and when to dial each address next.
//
// After each failure, the book waits twice as long before the next attempt, up to a limit. A random part of
// up to half of that time keeps peers that lost each other together from dialling all at once (M. Brooker,
// "Exponential Backoff And Jitter", 2015).
//
// The book keeps the address of a node that was met in this cluster, however long that node is away. Only
// five things end this: the node leaves for good, forget(), another cluster answers there, the same store has
// moved, or the book is full. An address that no node was met at is forgotten after `failures_max` failures.
//
// The hubs of this node's own groups have room of their own, so that other hubs never displace them.
//
// The book only decides. It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/names/address.h"
#include "net/node.h"
#include "net/peers/node_id.h"
#include "sync/names/keyspace_prefixes.h"

namespace syncline {

class AddressBook {
 public:
  struct Options {
    std::chrono::milliseconds backoff_min{0};
    std::chrono::milliseconds backoff_max{0};
    std::size_t entries_max = 0;  // Without the addresses that the application joined.
    // An address that no node was met at is forgotten after so many failures in a row.
    std::size_t failures_max = 0;
    std::uint64_t seed = 0;        // For the random part of waits.
    bool keeps_ephemeral = false;  // The addresses of ephemeral nodes stay until forget(), if there is room.
  };

  // Why an address is in the book. A full book gives up an entry only for a reason that is at least as
  // strong.
  enum class Reason : std::uint8_t {
    told,     // A peer says that some node can be dialled there.
    claimed,  // A node of this cluster connected and says that it can be dialled there.
    reached,  // A node of this cluster answered there.
  };

  struct Entry {
    Address address;
    bool joined = false;    // The application asked for it, so it is never given up.
    bool self = false;      // This node itself answered there.
    bool dialling = false;  // Set by the caller. Meanwhile, no failure or lack of room removes the entry.
    Reason reason = Reason::told;
    bool lost = true;                  // No node was met there since the last failure.
    std::uint64_t met = 0;             // Orders entries by when a node was last met there.
    std::size_t failures = 0;          // In a row.
    std::chrono::milliseconds due{0};  // The book doesn't dial it before this time.
    std::string last_error;
    LinkFault fault = LinkFault::other;  // The kind of `last_error`, unless that is empty.
    // The node that was met there. For one from an earlier run, this is any_run_on() its store.
    std::optional<NodeId> node;
    std::optional<KeyspacePrefixes> prefixes{};  // What the hub there holds, if that is known.
    bool is_kin = false;                         // The hub belongs to one of this node's own groups.
    bool has_listed = false;                     // The hub has sent this node its keyspaces in this run.
    bool is_apart = false;                       // The hub shares nothing with this one, so it isn't missed.
    bool is_alias = false;                       // That hub tells its peers another address.
    bool is_first_hand = false;                  // The entry is from this store's own file.
    bool is_record = false;                      // A joined name has this address among others.
    // The node that was met there never comes back. The reason stays `told`, so the address isn't stored.
    bool is_ephemeral = false;
    bool is_forgotten =
        false;  // The operator has given it up, but it is joined. It is dialled, but not missed.
    std::chrono::milliseconds added{0};
    // The ephemeral node that was last met there, while the lasting one in `node` is away.
    std::optional<NodeId> tenant{};

    bool is_seed() const { return joined || is_record; }
    // Returns whether this node now has the address at which it met another one.
    bool is_displaced() const { return self && reason != Reason::told; }
  };
  using Entries = std::map<std::string, Entry>;  // By address.

  explicit AddressBook(Options options) : options_(options), random_(options.seed) {}

  // Returns the entry for `address`; adds it, due at once, if it is new. `joined` says that the application
  // asked for it. If the book is full, it replaces an address that peers only mentioned and that failed, or
  // returns null if there is none. `address` must have the form that to_string(Address) returns.
  Entry* add(const std::string& address, bool joined, std::chrono::milliseconds now);
  // Like add() for an address that a peer named, and records what the hub there holds.
  Entry* add_holder(const std::string& address, std::optional<KeyspacePrefixes> prefixes, bool is_kin,
                    std::chrono::milliseconds now);
  // Records that `node`, which belongs to this cluster, completed a handshake. `reached` says that it
  // answered at `address`; otherwise it only claims to. Returns null if the book is full and may give up no
  // entry.
  Entry* meet(const std::string& address, const NodeId& node, bool reached, std::chrono::milliseconds now);
  // Like meet(), for an address that isn't worth storing: that of an ephemeral node, or a mere record.
  void meet_in_passing(const std::string& address, const NodeId& node, bool is_ephemeral,
                       std::chrono::milliseconds now);
  // Replaces the records of the joined names. A former one stays only if it is the address of a known hub.
  void set_records(const std::set<std::string>& records, std::chrono::milliseconds now);
  // Forgets who has answered at a name, because it now stands for other hosts.
  void start_over(const std::string& name);
  // Removes the address, and the former ones of the store there. Returns false if it wasn't in the book.
  bool forget(const std::string& address);
  Entry* find(const std::string& address);
  const Entries& entries() const { return entries_; }
  // Returns all entries, the earliest due first. This way, each gets its turn, however many there are.
  std::vector<Entries::value_type*> in_turn();

  // Returns the addresses at which nodes of this cluster were met, those met longest ago first.
  std::vector<NodeAddress> kept() const;
  // Restores what kept() returned in an earlier run.
  void restore(const std::vector<NodeAddress>& kept, std::chrono::milliseconds now);

  // Records that dialling failed, or the connection that came of it. `hopeless` says that only people can fix
  // the cause, so the book waits for `backoff_max`. May remove the entry.
  void handle_failure(const std::string& address, const std::string& reason, bool hopeless,
                      std::chrono::milliseconds now);
  // Records that this node itself answered there, so that it isn't due again. If another store
  // than that of `own` was met there, the entry stays until that store is met elsewhere.
  void note_self(const std::string& address, const std::optional<NodeId>& own = std::nullopt);
  // Records that another cluster answered there. From now on, the book treats the address like one that a
  // peer only mentioned.
  void handle_stranger(const std::string& address);
  // Records that this node left the cluster for good. Forgets its addresses and the former ones of its store,
  // except for those that the application joined.
  void handle_left(const NodeId& node);
  // Records the end of a good connection. The book waits as after a first failure.
  void handle_lost(Entry& entry, const std::string& reason, std::chrono::milliseconds now);
  // Makes all addresses due soon, at different times.
  void retry_all(std::chrono::milliseconds now);

  // Returns how long to wait after so many failures in a row: between half and all of backoff_min *
  // 2^(failures-1), and at most backoff_max.
  std::chrono::milliseconds backoff(std::size_t failures);
  // Returns a random time between half and all of `most`.
  std::chrono::milliseconds vary(std::chrono::milliseconds most);

  AddressMetrics metrics() const;

 private:
  enum class Room { any, within_bounds, of_kin };
  Entry* create(const std::string& address, Reason reason, Room room, std::chrono::milliseconds now);
  bool make_room(Reason reason, bool is_kin);
  void note_loss(Entry& entry);
  bool swap_places(Entry& entry, const NodeId& newcomer);
  bool has_moved(const Entry& entry) const;

  const Options options_;
  std::mt19937_64 random_;
  Entries entries_;
  std::uint64_t meetings_ = 0;
  std::uint64_t forgotten_ = 0;
  std::uint64_t displaced_ = 0;
};

}  // namespace syncline
