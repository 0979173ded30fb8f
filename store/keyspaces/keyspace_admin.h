// What a server needs to look after keyspaces whose names come from its callers.
//
// Internal to store/ and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

// How the linked peers stand in one keyspace in which some of them aren't equal.
struct KeyspaceLag {
  std::size_t behind = 0;     // Peers that lack changes.
  std::size_t comparing = 0;  // Other peers that aren't known to be equal.
  PeerLag worst;              // The most changes that one peer lacks, and the oldest change that any lacks.
};

class SYNCLINE_EXPORT KeyspaceAdmin {
 public:
  using Lags = std::map<std::string, KeyspaceLag, std::less<>>;
  struct FirstChange {
    absl::FunctionRef<void(Update&)> write;
    std::optional<std::string> token{};  // As for Keyspace::update().
    bool is_seed = false;                // Writes like Keyspace::seed().
  };
  // What linked hubs last reported about one keyspace.
  struct Copies {
    std::size_t hubs = 0;         // How many have all of a version.
    bool has_heir = false;        // drop_copies() may rely on one of them.
    bool has_last_files = false;  // No other hub is known to have some of the attached files.
    std::size_t leaves = 0;       // How many an heir must read before it confirms.
  };

  // What Replica::give_up_damage() would accept in one keyspace.
  struct Loss {
    struct Range {
      std::string key;                  // The lost leaves follow the readable ones of this key.
      std::optional<std::string> last;  // No greater key is lost. Without it, any may be.
    };
    std::size_t leaves = 0;                 // How many the keyspace should have.
    std::size_t readable = 0;               // How many it has.
    std::vector<Range> ranges{};            // Only those that concern several keys.
    bool is_unsound = false;                // Further keys are missing or outdated.
    std::vector<std::string> outdated{};    // Those that the recent log shows to be outdated.
    std::vector<std::string> from_peers{};  // Keys whose lost values give way to a peer's older copies.
  };

  // May outlive the replica.
  explicit KeyspaceAdmin(Replica& replica) : state_(replica.state_) {}

  // Creates an ordinary keyspace with its first change, in one commit. Returns nothing, and doesn't call
  // `write`, if the keyspace exists. Fails like Keyspace::update(). If it fails or `write` throws, there is
  // no keyspace, and no peer or file has its name. Only a failed sync, which stops the store, leaves it open
  // and empty.
  std::optional<Result<Version>> create(std::string_view name, const FirstChange& change) const;
  // Returns a handle on a keyspace that need not exist. A watch on it gets the first change of create(), but
  // may miss changes if a peer brings the keyspace. Takes some memory for good.
  Keyspace handle(std::string_view name) const;
  // Like Keyspace::read(), but also on a hub that awaits its first sync.
  static Result<void> inspect(const Keyspace& keyspace, absl::FunctionRef<void(Reader&)> look);
  // Fails if the keyspace has an invalid name, was dropped or is closed.
  static Result<void> check_open(const Keyspace& keyspace) {
    return inspect(keyspace, [](Reader&) {});
  }
  Copies copies(std::string_view name, const Version& version) const;
  // Drops these keyspaces and their votes in one commit, once a hub has confirmed for each that it keeps all
  // changes, and has read its copy again. Drops nothing if it fails with `no_peer` or `timeout` because no
  // hub confirms, or with `aborted` because of newer changes. Also fails like Replica::drop_keyspace(). On a
  // hub, later updates behave as after Replica::hand_over().
  Result<void> drop_copies(std::span<const std::string> names, std::chrono::milliseconds timeout) const;
  // Fails with `no_peer` if the keyspace, which need not exist, lacks data that this replica left to others.
  Result<void> check_whole(std::string_view name) const;
  // Waits until check_whole() succeeds, while a linked hub has the keyspace. The keyspace must be open.
  void wait_whole(std::string_view name, std::chrono::milliseconds timeout) const;
  // Returns whether a linked hub has the keyspace.
  bool is_on_hub(std::string_view name) const;
  // Returns whether this replica has the keyspace as a device, even while it is offline.
  bool is_device(std::string_view name) const;
  // Returns the keyspaces in which a linked peer isn't known to be equal, without those that a new link
  // hasn't compared yet. O(links + what is returned), however many keyspaces are equal.
  Lags lags() const;
  // Calls `visit` for the session of each established link, under the lock.
  void for_each_session(absl::FunctionRef<void(const Session&)> visit) const;
  // Like Replica::check_writable(), but first waits for the commit that is running.
  Result<void> await_disk() const;
  // Reads the whole keyspace if it has known damage. Fails like Replica::give_up_damage().
  Result<Loss> measure_loss(std::string_view name) const;

  // ---- holds ----
  // Holds back the deletions that trust this replica's state: of files without a reference, of expired keys,
  // and of users' keyspaces. Use it while peers may bring back changes that it has lost. `reason` also names
  // the way out, and an empty one ends the hold. This replica forgets its hold when it closes.
  //
  // The other hubs hold, too, until a later call ends that. If the store can't write that for them, the call
  // fails like an update, and counts only here. Repeat it then.
  Result<void> hold_deletions(std::string reason) const;
  // Fails with `aborted` and the reason during a hold of this or another hub.
  Result<void> check_may_delete() const;
  // Returns the reasons of the other hubs with a hold, by their stores. Fails like a read.
  Result<std::map<std::string, std::string>> holds_of_others() const;
  // Ends the holds of the other hubs that aren't linked, on all hubs. Fails like an update.
  Result<void> end_holds_of_absent() const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline
