// The grants of one hub: gives peers and callers their roles, answers their requests, and drops what was
// deleted.
//
// Internal to net/ and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/names/proof.h"
#include "store/grants/replica_grants.h"
#include "sync/rules/rules_file.h"

namespace syncline {

inline constexpr std::string_view default_grants_keyspace = "agreed/grants";

// `rules` may be null.
SYNCLINE_EXPORT bool has_any_roles(const RulesFile* rules);

struct GrantReport {
  enum class State {
    alone,      // The hub knows no other one, and has decided no change yet.
    unfounded,  // It serves the keyspaces with roles to no user, because it lacks the grants...
    behind,     // ...or because no majority has answered since it was new or restored.
    current,
  };
  std::string keyspace;
  State state = State::alone;
  std::uint64_t changes = 0;   // Requests for a change that succeeded here.
  std::uint64_t refusals = 0;  // Those that failed.
  std::uint64_t dropped = 0;   // Deleted keyspaces whose copy this hub has dropped.
  std::optional<Error> drop_error{};

  bool serves_users() const { return state == State::alone || state == State::current; }
};

// Says whether a given user, and whether others, may use a keyspace that has no roles.
struct PolicyReach {
  bool user_writes = false;       // The policy says so, whatever the user's claims are.
  bool others_write = false;      // That includes devices, and all that tokens or the application may allow.
  bool other_users_read = false;  // The policy may let them.
  bool user_reads = false;        // Like `user_writes`, for reading.
};

// An entry that a user's device says it has got, and that this hub's grants lack.
struct NewerEntry {
  std::string user;
  std::string keyspace;
  std::uint64_t serial = 0;
  std::chrono::milliseconds heard{0};  // On the monotonic clock.
  bool is_doubted = false;             // An operator has found this user's devices wrong before.
};

// Answers requests about grants, whether or not the hub keeps any yet.
class SYNCLINE_EXPORT GrantAnswerer : public GrantAuthority {
 public:
  // Answers the caller with this name and access. Fails like the calls of Grants.
  virtual Result<GrantAnswer> answer(const GrantRequest& request, std::string_view name,
                                     const AccessRules& access, bool is_operator,
                                     std::chrono::milliseconds timeout) = 0;
  Result<GrantAnswer> operate(const GrantRequest& request, std::chrono::milliseconds timeout) final {
    return answer(request, {}, {}, true, timeout);
  }
};

class SYNCLINE_EXPORT GrantService : public GrantAnswerer {
 public:
  struct Options {
    std::string keyspace;
    std::string cluster;
    bool joins = false;  // The hub was told of other hubs.
    // Returns whether the policy shuts a name out of a keyspace. Must not call the replica.
    std::function<bool(std::string_view name, std::string_view keyspace)> is_stopped{};
    // Must not call the replica.
    std::function<PolicyReach(std::string_view user, std::string_view keyspace)> reach{};
    std::function<void()> visit_hubs{};  // See Entrance::visit_hubs.
  };

  // The hub runs until stop(). For the last arguments, see use().
  static Result<std::shared_ptr<GrantService>> start(Replica& replica, Options options,
                                                     std::shared_ptr<const RulesFile> rules, bool roles_only);
  // Waits for the hub's threads. Later requests fail with `closed`.
  virtual void stop() = 0;
  // Follows these rules from now on, which may be null. With `roles_only`, nothing but a role lets a user
  // into a keyspace with roles.
  virtual void use(std::shared_ptr<const RulesFile> rules, bool roles_only) = 0;

  // Adds the roles to what the policy and the token allow, and takes the access to the grants away.
  virtual void add_roles(Proof& proof) = 0;
  // Returns whether add_roles() would still give the same, apart from the entries. O(1).
  virtual bool confirms(const Proof& proof) = 0;
  // Returns the user's roles if only their entries have changed since the proof, or else null. O(1).
  virtual std::shared_ptr<const PeerRoles> newer_roles(const Proof& proof) = 0;
  // Returns a sentence about each role that users have, and that these rules lack. O(all entries).
  virtual std::vector<std::string> roles_lost_by(const RulesFile& rules) = 0;
  virtual bool has_roles(std::string_view keyspace) const = 0;
  static bool is_deleted_user(const Proof& proof);

  virtual GrantReport report() const = 0;
  // Returns them sorted by user.
  virtual std::vector<NewerEntry> newer_entries() = 0;
  // Returns the newer entries that keep a device from a keyspace which this hub would give it, sorted by user
  // and keyspace. Only a later change of that role ends one.
  virtual std::vector<NewerEntry> lockouts() = 0;
  // Ends the newer_entries() for good. With `were_wrong`, the later ones of their users are doubted.
  virtual Result<void> dismiss_newer_entries(bool were_wrong) = 0;

  // Returns whether roles from before a restore wait for an operator; see paused_roles.h.
  virtual bool pauses_roles() = 0;
  // Lets those roles and invitations take effect on all hubs. Fails like the calls of Grants.
  virtual Result<void> confirm_roles(std::string_view name, std::chrono::milliseconds timeout) = 0;

  // Proves that a change can be decided, by asking the voters. A lone hub takes its vote back for that.
  virtual Result<void> check_deciding(std::chrono::milliseconds timeout) = 0;
  // Makes this hub's copy the grants of all hubs, with this hub as the only voter; see grant_generations.h.
  // Pauses the roles if that copy may come from a restore.
  virtual Result<void> recover(std::chrono::milliseconds timeout) = 0;
};

}  // namespace syncline
