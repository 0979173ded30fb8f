// One change of the grants. It checks the caller inside the agreed transaction, because a hub that lags would
// let a removed owner through. Each function fails the update if it refuses.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "net/grants/grant_reader.h"
#include "store/update.h"
#include "sync/grant.h"

namespace syncline::granting {

// Of one user, of one keyspace, and keyspaces that one creator has shared or deleted.
inline constexpr std::size_t entries_max = 10'000;
// Other users can fill only so much of a user's list, so that invitations always find room.
inline constexpr std::size_t unasked_entries_max = 7'500;
// From this length on, one giver may have only a few entries there, so that other givers still find room.
inline constexpr std::size_t crowded_entries = 5'000;
inline constexpr std::size_t crowded_entries_of_giver_max = 100;
// Open ones of one user, and to one keyspace.
inline constexpr std::size_t invitations_max = 1'000;

// Returns an entry with what its role allows.
Grant grant_of(const RulesFile& rules, std::string_view keyspace, const RoleEntry& entry);

class SYNCLINE_EXPORT GrantChange {
 public:
  struct Asker {
    std::string user;  // Empty if the caller is no user.
    bool is_operator = false;
    // Returns whether the policy shuts a user out of a keyspace.
    std::function<bool(std::string_view user, std::string_view keyspace)> is_stopped;
    std::string name{};  // As the caller has proved it.
  };
  // One step of the change, for the log.
  struct Step {
    const char* what = "";
    std::string keyspace{}, user{}, role{}, invitation{};
  };

  // All arguments must outlive the change. `now` counts from 1970.
  GrantChange(Update& tx, const RulesFile& rules, const Asker& asker, std::chrono::milliseconds now)
      : tx_(tx),
        rules_(rules),
        book_(tx, rules),
        asker_(asker),
        now_(static_cast<std::uint64_t>(now.count())) {}

  // An empty role removes the user. `authors` is as that user sees it.
  void set(std::string_view keyspace, std::string_view user, std::string_view role, Authors authors = {});
  void invite(std::string_view keyspace, std::string_view role, std::string_view hash,
              std::chrono::milliseconds expires);
  void accept(std::string_view hash);
  void revoke(std::string_view keyspace, std::string_view id);
  void delete_keyspace(std::string_view keyspace);
  // Ends the pause after a restore. It checks no right.
  void confirm_roles();
  // The steps of deleting a user. They check no right.
  void spare(std::string_view keyspace) { note_shared(keyspace); }
  void shut_out(std::string_view user);
  // Like shut_out(), but the user's keyspaces stay until that is called.
  void only_shut_out(std::string_view user);
  Legacy release(std::string_view keyspace, std::string_view user, Authors authors);

  // Returns the caller's entry, if the change was about it.
  const std::optional<Grant>& own() const { return own_; }
  const std::vector<Step>& steps() const { return steps_; }

 private:
  // These return false after they have failed the update.
  bool refuse(Errc code, std::string why);
  bool check_manages(std::string_view keyspace);
  bool note_shared(std::string_view keyspace);
  bool make_room_for_user(std::string_view user, std::string_view keyspace);
  bool make_room_in_keyspace(std::string_view keyspace, std::string_view user);
  bool make_room_to_invite(std::string_view kind, std::string_view name);

  bool is_unasked(std::string_view user) const { return !asker_.is_operator && user != asker_.user; }
  std::size_t limit_of(std::string_view user) const;
  void forget_entry_of(std::string_view user, std::string_view keyspace);
  void change_role(std::string_view keyspace, std::string_view user, std::string_view role);
  void write_entry(std::string_view keyspace, std::string_view user, const RoleEntry& entry);

  // ---- invitation_changes.cc ----
  bool is_open(const StoredInvitation& invitation) const;
  void accept_again(std::string_view hash);
  void take_role(const StoredInvitation& invitation, std::string_view hash);
  void end_invitation(std::string_view hash);

  Update& tx_;
  const RulesFile& rules_;
  const GrantReader<Update> book_;
  const Asker& asker_;
  const std::uint64_t now_;
  std::optional<Grant> own_;
  std::vector<Step> steps_;
};

}  // namespace syncline::granting
