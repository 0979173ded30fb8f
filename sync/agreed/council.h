// Takes part in agreed keyspaces: asks for changes, votes about them, and applies what was decided.
//
// Votes and requests are leaves of an ordinary keyspace (sync/names/names.h), so they reach the other voters
// and the disk like everything else. A session sends only what is on disk. So no voter hears of a promise
// that could be forgotten. Only a proposal may leave earlier: see take_proposals().
//
//   ask() -> a voter proposes it -> a majority of the voters accepts it -> each replica applies it -> fate()
//
// Call step() after each of these calls, and after everything that may have changed the engine.
//
// A store that was restored or copied writes under a fresh actor (sync/state/README.md). So it is no
// longer a voter until set_voters() names it again, or the others grant its claim().
//
// If a system such as etcd keeps the order instead (store/order.h), the caller asks that system, and passes
// in what it decided.
//
// Does no I/O. Use it like the engine, and from one thread at a time.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/dot.h"
#include "crdt/error.h"
#include "crdt/export.h"
#include "crdt/hlc.h"
#include "sync/agreed/orphans.h"
#include "sync/agreed/own_requests.h"
#include "sync/agreed/request.h"
#include "sync/agreed/vote_book.h"
#include "sync/engine.h"
#include "sync/names/lineage.h"
#include "sync/time.h"

namespace syncline {

class Admission;
class KeyspaceTable;
class IdSource;
struct KeyspaceWork;

// Fails with `invalid_argument` unless a keyspace of this name is agreed.
SYNCLINE_EXPORT Result<void> check_agreed(std::string_view name);

class SYNCLINE_EXPORT Council {
 public:
  // What became of a request.
  enum class Fate {
    open,     // Nothing was decided about it.
    applied,  // It took effect, exactly once.
    refused,  // Something that it read was changed first. It will never take effect.
    unknown,  // It hasn't taken effect yet. The log doesn't reach back far enough to tell whether it can.
  };

  explicit Council(Engine& engine);

  // Creates an agreed keyspace with this replica as its only voter. Fails with `invalid_argument` if the name
  // doesn't begin with "agreed/", or if there is such a keyspace already.
  Result<void> found(std::string_view keyspace, Time now);
  // Returns under which actor this replica votes. Draws one first if it has none.
  Result<ActorId> voter(std::string_view keyspace, Time now);
  // Votes under `voter` again, an earlier id of this store. Fails with `denied` if its vote isn't here.
  Result<void> vote_as(std::string_view keyspace, const ActorId& voter, Time now);
  // Forgets what this run knows about a keyspace that was dropped.
  void forget(std::string_view keyspace);
  // Makes sessions refuse the present order of the keyspace from now on. Call it before that is dropped.
  void abandon(std::string_view keyspace);
  // Takes abandon() back for the order that has this version.
  void readmit(const Version& version);
  // Returns the voters. Empty if this replica doesn't know the keyspace yet.
  std::vector<ActorId> voters(std::string_view keyspace) const;
  // Returns how many decisions this replica has applied. 0 if it doesn't know the keyspace yet.
  std::uint64_t position(std::string_view keyspace) const;

  // Begins a change of an agreed keyspace. End it with ask().
  Result<Transaction> begin(std::string_view keyspace, Time now);
  // Asks the voters to decide the change. Fails like Engine::commit().
  Result<Request> ask(Transaction&& transaction, Time now);
  // Fails with `no_peer` if nothing has arrived from one of these voters.
  Result<void> check_known(std::string_view keyspace, const std::vector<ActorId>& voters) const;
  // Asks the voters to replace themselves. This replica must be one of them.
  Result<Request> ask_for_voters(std::string_view keyspace, std::vector<ActorId> voters, Time now);
  Fate fate(std::string_view keyspace, const Request& request) const;
  // Asks again, which makes another voter take the request up.
  void urge(std::string_view keyspace, Request& request);
  // Turns a request into one that cancels it. That one is refused if the first one took effect.
  void cancel(std::string_view keyspace, Request& request);
  // Ends a request. If it is open, it may still take effect.
  void withdraw(std::string_view keyspace, const Request& request);
  // Returns whether the voters seem to have no majority: a request was repeated in vain, here or elsewhere.
  bool is_stalled(std::string_view keyspace) const;

  // ---- where the voters run (upkeep.cc) ----
  using NodeId = std::array<std::uint8_t, 16>;  // See SessionSetup::node.
  // Notes that this replica connects to peers as `node`. Where it votes, the next step says so to the others.
  void attend(const NodeId& node);
  // Returns as which node the voter last connected. Returns nothing if it never said so.
  std::optional<NodeId> seat(std::string_view keyspace, const ActorId& voter) const;
  // Returns the agreed keyspaces whose votes step() has seen, sorted.
  std::vector<std::string> keyspaces() const;

  // ---- a store that has lost its vote asks for its seat again (succession.cc) ----
  // Notes that this store was the voter `former`. A new id of voter() then begins like that one, which proves
  // to others that no device has drawn it.
  void succeed(std::string_view keyspace, const ActorId& former) { former_[std::string(keyspace)] = former; }
  // Asks for the seat of `former`, after attend(). Returns whether it wrote something.
  bool claim(std::string_view keyspace, const ActorId& former, Time now);
  // Returns the ids that claim the seat of this voter, unless the voter has objected.
  std::vector<ActorId> heirs(std::string_view keyspace, const ActorId& former) const;
  // Objects to all heirs of `self`, which is this replica. Returns whether it wrote something.
  bool object(std::string_view keyspace, const ActorId& self, Time now);

  // ---- a new order with the data of one whose voters are lost (order_copy.cc) ----
  static constexpr std::uint64_t recovered_position_min = recovered_counter_min;
  // Returns all data of the keyspace as rows, with its order as the maker. One row has its last dot.
  Result<Decision> copy_order(std::string_view keyspace) const;
  // Returns a position beyond `known`, and beyond all that any order has reached by now.
  static std::uint64_t first_position_after(std::uint64_t known, Time now);
  // Like found(), but the keyspace has this data, from the position `first` on. On error, drop it.
  Result<void> found_copy(std::string_view keyspace, const Decision& copy, std::uint64_t first, Time now);
  // Returns whether the order with this last dot comes from the same founding, and was recovered later.
  bool is_replaced_by(std::string_view keyspace, const Dot& last) const;
  // Returns whether the order here was recovered from a copy that had this decision.
  bool was_recovered_with(std::string_view keyspace, const Dot& decision) const;

  // ---- keyspaces whose order is kept outside (outside_order.cc) ----
  // How far such a keyspace has come on this replica.
  struct Outside {
    ActorId order;              // Names the order. Drawn when the keyspace is founded.
    std::uint64_t decided = 0;  // How many decisions were applied here.
  };
  // Returns nothing if the keyspace has voters, or isn't here yet.
  std::optional<Outside> outside(std::string_view keyspace) const;
  // Returns the bytes with which a new order begins.
  std::string draw_founding(Time now);
  // Creates the keyspace from such bytes. Fails with `malformed` if they are something else.
  Result<void> found_outside(std::string_view keyspace, std::string_view founding, Time now);
  // Returns what the change reads and writes, for propose(). Fails like ask().
  Result<Request> prepare(Transaction&& transaction) const;
  // Returns a decision with the first of these requests, and with those of the others that fit. No other call
  // returns equal bytes.
  std::string propose(const std::vector<const Request*>& requests);
  // Applies the next decision. With `is_own`, this replica made it, and pushes it to all peers. On error
  // nothing was written.
  Result<void> apply_outside(std::string_view keyspace, std::string_view decision, bool is_own, Time now);

  enum class Step {
    none,      // There was nothing to do.
    noted,     // Something was written that can be committed later, such as a decision: a majority has it.
    awaited,   // A decision was written, and a replica that sees no votes waits for it.
    proposed,  // A vote was written. Send take_proposals() first, and commit it then.
    spoken,    // A vote or a request was written. Others wait until it is on disk.
  };
  // Votes and applies decisions in all keyspaces that changed since the last call. Call it again after the
  // commit, unless it returns `none`. O(changed keyspaces) if none of them is agreed.
  Step step(absl::FunctionRef<Time()> clock);
  // Returns the proposals of the last step that other voters may hear before the commit. Sending them is
  // optional.
  std::vector<EarlyVote> take_proposals() { return std::exchange(proposals_, {}); }
  // Takes such a proposal of another voter.
  void handle_proposal(const EarlyVote& proposal);
  // Returns whether something isn't on disk yet, and the next vote can take all of it along: votes of others,
  // decisions, and what else is in these keyspaces.
  bool can_commit_later() const;
  // Returns a number that grows with each new decision in any keyspace.
  std::uint64_t decisions() const { return decisions_; }

 private:
  struct Order;  // The state of an agreed keyspace that its voters need.
  // For which requests this replica has begun a ballot of its own.
  struct Insisted {
    std::uint64_t position = 0;
    // By the replica and number of a request: the attempt that would be the next reason.
    std::map<std::pair<ActorId, std::uint64_t>, std::uint64_t> attempts;
  };

  // What this run knows about proposals that leave before the disk has them.
  struct Early {
    std::uint64_t generation =
        0;  // Of the engine. When it changes, votes may have been undone as by a crash.
    FirstBallot first;
    Vote heard;      // The last proposal of another voter.
    ActorId seated;  // The voter whose seat this run has written.
  };

  // What order_of() read last. A decision asks a dozen times.
  struct ReadVoters {
    Digest state;  // Of the keyspace. Equal digests mean equal leaves.
    std::vector<ActorId> voters;
    ActorId last_maker;
  };

  Early& early_of(const std::string& keyspace);
  Result<void> choose_number(const Order& order, RequestId& id, Time now);
  std::optional<Order> order_of(std::string_view keyspace) const;
  Settled settled_of(const Order& order, const ActorId& replica) const;
  Fate fate(const Order& order, const Settled& settled, const Request& request) const;
  Result<Request> take(Transaction&& transaction) const;
  Result<Request> publish(KeyspaceState& agreed, Request request, Time now);
  Step step(const std::string& keyspace, Time now);
  Poll look(const Order& order, const KeyspaceState& votes);
  Step decide(const Order& order, const KeyspaceState& votes, const ActorId& self, Time now);
  bool is_turn(const Order& order, const ActorId& self);
  Step vote(const Order& order, KeyspaceState& votes, const ActorId& self, Time now);
  Step publish(const Order& order, KeyspaceState& votes, bool proposes, Time now);
  Step take_seat(const Order& order, KeyspaceState& votes, const ActorId& self, Time now);
  Step remove_orphans(const Order& order, KeyspaceState& votes, Time now);
  bool is_open(const Order& order, const Settled& settled, const Request& request) const;
  std::vector<const Request*> open_requests(const Order& order);
  bool apply(const Order& order, const Decision& decision, const ActorId& self, Time now);
  static void write_rows(Transaction& open, const Decision& decision);
  bool write_vote_leaf(KeyspaceState& votes, std::string_view leaf, std::optional<std::string> payload,
                       Time now);

  Engine& engine_;
  Hlc& clock_;
  IdSource& ids_;
  KeyspaceWork& work_;
  const KeyspaceTable& keyspaces_;
  Admission& admission_;
  std::uint64_t seen_ = 0;                              // How far step() has read the order of changes.
  std::map<std::string, VoteBook, std::less<>> books_;  // By agreed keyspace, like the next two.
  std::map<std::string, Insisted, std::less<>> insisted_;
  std::map<std::string, OwnRequests, std::less<>> own_;
  std::map<std::string, std::uint64_t, std::less<>> positions_;  // Up to which decisions were counted.
  std::map<std::string, std::uint64_t, std::less<>> given_up_;   // Where a repeated request ended undecided.
  std::set<std::string> asked_;                                  // Keyspaces that step() must look at.
  std::map<std::string, Early, std::less<>> early_;              // By agreed keyspace.
  std::map<std::string, Orphans, std::less<>> orphans_;          // By agreed keyspace.
  std::map<std::string, ActorId, std::less<>> former_;           // See succeed().
  std::optional<NodeId> node_;                                   // Empty before attend().
  std::vector<EarlyVote> proposals_;
  mutable std::optional<ReadVoters> read_;
  std::uint64_t decisions_ = 0;
};

}  // namespace syncline
