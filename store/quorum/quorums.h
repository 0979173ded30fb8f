// What a replica does with its members: keeps their list, ends its doubts, and waits for enough of them.
//
// Internal to store/. Use it under the replica's lock, except where a function says otherwise.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/polled.h"
#include "store/quorum/device_waits.h"
#include "store/quorum/members.h"
#include "store/quorum/recovery.h"
#include "store/replica/turn.h"

namespace syncline {

class FreshRead;

class Quorums {
 public:
  using Millis = std::chrono::milliseconds;
  using Deadline = std::chrono::steady_clock::time_point;

  // `own_id` is the id of this store.
  Quorums(std::string own_id, ReplicaGate& gate, Committer& committer, Notifier& notifier, Links& links,
          ReplicaLog& log)
      : gate_(gate),
        committer_(committer),
        notifier_(notifier),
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

  // ---- waits, like those of Keyspace (confirming.cc, catching_up.cc). Call them without the lock. ----
  Result<Reached> confirm(const std::shared_ptr<Turns>& turns, KeyspaceSlot& slot, const Version& version,
                          Quorum quorum, Millis timeout);
  std::unique_ptr<Polled<Reached>> begin_confirm(std::shared_ptr<Turns> turns, KeyspaceSlot& slot,
                                                 Version version, Quorum quorum, Millis timeout);
  static Deadline deadline_after(Millis timeout);
  Result<void> catch_up(KeyspaceSlot& slot, Millis timeout);
  std::unique_ptr<Polled<void>> begin_catch_up(std::shared_ptr<Turns> turns, KeyspaceSlot& slot,
                                               Millis timeout);
  // Waits until the keyspace is here, or it is sure that the members have no such keyspace.
  Result<void> look_for(std::string_view name, Deadline deadline);

 private:
  using WhyNotFresh = absl::FunctionRef<std::optional<Error>(const WriteAccess&, FreshRead&)>;

  Result<void> doubt_new_share(const WriteAccess& access);
  std::unique_ptr<FreshRead> begin_read(std::string_view keyspace, std::string_view subject);
  Result<void> wait_for_members(std::string_view keyspace, std::string_view subject, Deadline deadline,
                                WhyNotFresh why_not);

  ReplicaGate& gate_;
  Committer& committer_;
  Notifier& notifier_;
  Links& links_;

  Members members_;
  Recovery recovery_;
  DeviceWaits devices_;
};

}  // namespace syncline
