// Removes keyspaces from the engine, the disk, and each part that knows them.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "store/attachments/file_connector.h"
#include "store/core/keyspaces/former_data.h"
#include "store/core/watch/notifier.h"
#include "store/members/quorums.h"

namespace syncline {

class Drops {
 public:
  using WhenGone = absl::FunctionRef<void(const WriteAccess&)>;

  Drops(FileConnector& files, Committer& committer, SlotTable& keyspaces, Notifier& notifier,
        Quorums& quorums, Agreements& agreements, Links& links, ReplicaLog& log)
      : files_(files),
        committer_(committer),
        keyspaces_(keyspaces),
        notifier_(notifier),
        quorums_(quorums),
        agreements_(agreements),
        links_(links),
        log_(log) {}

  FileConnector& files() const { return files_; }
  // Begins the notes of a drop.
  Bequest bequest() const { return {committer_, keyspaces_, links_, log_}; }
  // Drops these keyspaces with one commit; see Replica::drop_keyspace(). Before it releases the lock, it
  // calls `when_gone`, which may open them again. Call Committer::await_idle() first.
  Committed drop(
      WriteAccess access, std::span<const std::string> names, WhenGone when_gone = [](const WriteAccess&) {});

 private:
  Result<void> let_go_of(const WriteAccess& access, std::span<const std::string> names);

  FileConnector& files_;
  Committer& committer_;
  SlotTable& keyspaces_;
  Notifier& notifier_;
  Quorums& quorums_;
  Agreements& agreements_;
  Links& links_;
  ReplicaLog& log_;
};

}  // namespace syncline
