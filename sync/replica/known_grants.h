// What a replica knows about grants: a device its user's entries, and a hub which keyspaces were deleted.
//
// Internal to sync/, store/ and net/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/dot.h"
#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/access_rules.h"
#include "sync/grant.h"
#include "sync/grants/keyspace_locks.h"
#include "sync/grants/told_facts.h"
#include "sync/time.h"

namespace syncline {

class Engine;
class FileExchange;
struct OpenKeyspace;

// A hub's copy of the grants. It only reads the engine.
class GrantSource {
 public:
  // A device names so many removals at once, and a hub keeps so many for each user.
  static constexpr std::size_t removals_heard_max = 16;

  virtual ~GrantSource() = default;
  // Returns whether this is the keyspace with the grants, or that of its votes.
  virtual bool is_secret(std::string_view keyspace) const = 0;
  // Returns the serial of the keyspace's deletion, or 0.
  virtual std::uint64_t deleted_at(Engine& engine, std::string_view keyspace) const = 0;
  // Returns whether the keyspace counts as deleted only because another user, its creator, is deleted. The
  // grants then know of no role that this user has ever had there.
  virtual bool went_with_other(Engine& engine, std::string_view keyspace, std::string_view user) const = 0;
  // Takes the word of a user's device that it has got this entry from a hub. That changes no right.
  // `given` is the access that this hub gives the device in that keyspace.
  virtual void hear_known(Engine& engine, const std::string& user, const Grant& entry, Access given,
                          Time now) const = 0;
};

// A request of a device to its hub. Only store/grants/ reads the bytes.
struct GrantCall {
  std::string request{};
  std::string answer{};   // Empty until it is there.
  bool was_sent = false;  // On a device: a hub may have got the request.
  // On a hub: who asks, and since when.
  std::string name{};
  AccessRules caller{};
  Time arrived{};
};

class SYNCLINE_EXPORT KnownGrants : public KeyspaceLocks {
 public:
  // With so many facts, a device takes no entries of keyspaces that it neither knows nor has.
  static constexpr std::size_t facts_max = 65'536;

  explicit KnownGrants(ToldFacts& told) : KeyspaceLocks(told), told_(told) {}

  // Returns why this replica may not have the keyspace, or nothing.
  std::optional<Error> refusal(Engine& engine, std::string_view keyspace) const;
  // Grows when mine() or entries() may have changed, and when a hub has got a call.
  std::uint64_t revision() const { return revision_ + lock_changes(); }
  // The attached files, which an eviction takes, too. Null while the replica has none.
  void use_files(FileExchange* files) { files_ = files; }
  FileExchange* files() const { return files_; }

  // ---- on a device ----
  std::string user() const;
  std::optional<Grant> entry(std::string_view keyspace) const;
  // Return these sorted by keyspace.
  std::vector<Grant> entries() const;
  std::vector<Grant> mine(const Engine& engine) const;
  // Takes GrantMessage::user without its first byte. Forgets the entries of another user.
  void handle_user(std::string_view bytes);
  // Returns whether handle_entry() would make the device evict, or perhaps start over.
  bool may_cost_copy(const Grant& grant) const;
  // Keeps the entry, unless there is one with a greater serial. Returns whether its own is greater.
  bool handle_entry(const Grant& grant, bool has_keyspace);
  // Notes that the present removal has served its purpose, so a later loss of access only locks the keyspace.
  void end_removal(std::string_view keyspace);
  void note_opened_or_dropped(std::string_view keyspace);
  // Notes that the user's role has changed, so the changes that wait now were made under a former one.
  void note_new_role(const OpenKeyspace& keyspace);
  // Returns whether the own change with this dot waited while the role changed.
  bool is_of_former_role(std::string_view keyspace, const Dot& dot) const;

  // Finds the duties and the locks that an earlier run has left.
  void restore();
  // Returns the keyspaces that the replica may still have to evict, or to start over.
  const std::set<std::string>& duties() const { return duties_; }
  bool was_demoted(const std::string& keyspace) const;
  void end_duty(const std::string& keyspace);

  // ---- the time at which an operator has last finished a restore. It is 0 while another one is open ----
  // On a hub: what it tells its devices. Wake the links afterwards.
  std::uint64_t finished_restore() const { return finished_restore_; }
  void set_finished_restore(std::uint64_t time) { finished_restore_ = time; }
  // On a device: what its newest link has told it.
  std::uint64_t heard_restore() const { return heard_restore_; }
  void hear_restore(std::uint64_t time) { heard_restore_ = time; }

  // ---- on a hub ----
  void use(std::shared_ptr<const GrantSource> source) { source_ = std::move(source); }
  // Returns null unless this replica is a hub with grants.
  const GrantSource* source() const { return source_.get(); }

  // ---- calls that wait for a link on a device, and for their turn on a hub ----
  // The call ends with its last owner.
  void add_call(const std::shared_ptr<GrantCall>& call);
  std::shared_ptr<GrantCall> take_call();

 private:
  // Returns the role that the user has as the keyspace's creator.
  std::optional<Grant> as_creator(std::string_view keyspace) const;
  // Returns whether this is a removal that end_removal() has ended.
  bool has_ended(const Grant& grant) const;

  ToldFacts& told_;
  std::uint64_t finished_restore_ = 0;
  std::uint64_t heard_restore_ = 0;
  std::uint64_t revision_ = 0;
  std::set<std::string> duties_;
  std::shared_ptr<const GrantSource> source_;
  FileExchange* files_ = nullptr;
  std::list<std::weak_ptr<GrantCall>> calls_;
};

}  // namespace syncline
