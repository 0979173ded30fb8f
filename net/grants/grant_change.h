// One change of the grants. It checks the caller inside the agreed transaction, because a hub that lags would
// let a removed owner through. Each function fails the update if it refuses.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "net/grants/grant_reader.h"
#include "store/update.h"
#include "sync/grant.h"

namespace syncline::granting {

// Of one user, of one keyspace, and keyspaces that one creator has shared or deleted.
inline constexpr std::size_t entries_max = 10'000;
// Other users can fill only so much of a user's list, so that invitations always find room.
inline constexpr std::size_t unasked_entries_max = 5'000;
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
  };

  // All arguments must outlive the change. `now` counts from 1970.
  GrantChange(Update& tx, const RulesFile& rules, const Asker& asker, std::chrono::milliseconds now)
      : tx_(tx),
        rules_(rules),
        book_(tx, rules),
        asker_(asker),
        now_(static_cast<std::uint64_t>(now.count())) {}

  // An empty role removes the user.
  void set(std::string_view keyspace, std::string_view user, std::string_view role);
  void invite(std::string_view keyspace, std::string_view role, std::string_view hash,
              std::chrono::milliseconds expires);
  void accept(std::string_view hash);
  void delete_keyspace(std::string_view keyspace);
  // The steps of deleting a user. They check no right.
  void shut_out(std::string_view user);
  Legacy release(std::string_view keyspace, std::string_view user);

  // Returns the caller's entry, if the change was about it.
  const std::optional<Grant>& own() const { return own_; }

 private:
  // These return false after they have failed the update.
  bool refuse(Errc code, std::string why);
  bool check_manages(std::string_view keyspace);
  bool note_shared(std::string_view keyspace);
  bool make_room(std::string_view kind, std::string_view name, std::size_t limit);
  bool make_room_to_invite(std::string_view kind, std::string_view name);

  // `limit` is that of the user's list.
  void change_role(std::string_view keyspace, std::string_view user, std::string_view role,
                   std::size_t limit);
  void write_entry(std::string_view keyspace, std::string_view user, const RoleEntry& entry);
  // Returns the deadlines by hash.
  std::map<std::string, std::uint64_t> open_invitations(std::string_view kind, std::string_view name);
  void end_invitation(std::string_view hash);

  Update& tx_;
  const RulesFile& rules_;
  const GrantReader<Update> book_;
  const Asker& asker_;
  const std::uint64_t now_;
  std::optional<Grant> own_;
};

}  // namespace syncline::granting
