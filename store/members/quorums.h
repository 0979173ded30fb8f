// What a replica does with its members: keeps their list, ends its doubts, and waits for enough of them.
//
// Internal to store/. Use it under the replica's lock, except where a function says otherwise.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/core/keyspaces/turn.h"
#include "store/core/reading/members.h"
#include "store/core/watch/wait.h"
#include "store/members/device_waits.h"
#include "store/members/recovery.h"

namespace syncline {

class FreshRead;

class Quorums {
 public:
  // `own_id` is the id of this store.
  Quorums(std::string own_id, Committer& committer, Links& links, ReplicaLog& log)
      : committer_(committer),
        links_(links),
        members_(std::move(own_id)),
        recovery_(members_, committer, links, log),
        devices_(members_, links) {}

  // ---- the list ----
  const Members& members() const { return members_; }
  // Keeps the id under which the store wrote to the list, if it has proved that it continues its last run.
  void restore_id(const WriteAccess& access);
  // Changes the list, and returns when the change is on disk.
  Result<void> write_list(WriteAccess access, absl::FunctionRef<void(Update&)> write);
  Result<void> remove_member(WriteAccess access, std::string_view id);
  // Reads the list if it changed on disk, and makes sure that it has this store's current id. Returns whether
  // it wrote to the list.
  bool tend_list(const WriteAccess& access);

  // ---- doubts; see Recovery ----
  void restore_doubts(const WriteAccess& access, Doubts doubts, std::string_view stored) {
    recovery_.begin(access, std::move(doubts), stored);
  }
  void doubt_everything(const WriteAccess& access) { recovery_.doubt_everything(access); }
  Result<void> doubt(const WriteAccess& access, std::span<const std::string> keyspaces) {
    return recovery_.doubt(access, keyspaces);
  }

  // ---- events ----
  // Goes on with the questions that this link takes part in.
  void tend(const WriteAccess& access, const LinkState& link);
  // Like tend(), and also takes the link's new questions.
  void handle_frames(const WriteAccess& access, const std::shared_ptr<LinkState>& link);
  // See DeviceWaits::tend().
  void tend_devices(const WriteAccess& access, const LinkState* cause) { devices_.tend(access, cause); }
  // Stores what is left of the doubts, and ends all questions. End the sessions first.
  void close(const WriteAccess& access);

  // ---- what the calls of Keyspace wait for (confirming.cc, catching_up.cc). These need no lock. ----
  AwaitedValue<Reached> confirmation(KeyspaceSlot& slot, Version version, Quorum quorum);
  AwaitedState fresh_read(KeyspaceSlot& slot);
  // The keyspace is here, or it is sure that the members have no such keyspace.
  AwaitedState search_for(std::string_view name);

 private:
  Result<void> doubt_new_share(const WriteAccess& access);
  std::shared_ptr<FreshRead> begin_read(std::string_view keyspace, std::string_view subject);

  Committer& committer_;
  Links& links_;

  Members members_;
  Recovery recovery_;
  DeviceWaits devices_;
};

}  // namespace syncline
