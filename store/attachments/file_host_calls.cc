#include <utility>

#include "store/attachments/file_connector.h"
#include "store/attachments/file_host.h"
#include "store/core/replica_state.h"

namespace syncline {

FileHost::FileHost(Replica& replica, std::vector<FileRecord> records)
    : state_(detail::ReplicaHandle::of(replica)) {
  CallTurn turn(state_);
  SYNCLINE_ASSERT(turn->keeper.host_runs() && turn->files.exchange() == nullptr);
  const WriteAccess access = turn.open_access();
  turn->files.set_driver(nullptr);
  turn->files.open(access, std::move(records));
  turn->files.tend(access);
  turn.finish();
}

void FileHost::doubt_receipts() const {
  CallTurn turn(state_);
  if (const auto access = turn.access()) turn->files.doubt_receipts(*access);
  turn.finish();
}

void FileHost::with(absl::FunctionRef<void(FileExchange&, Time)> use) const {
  CallTurn turn(state_);
  if (const auto access = turn.access()) {
    turn->files.catch_up(*access);
    use(*turn->files.exchange(), access->now());
    turn->files.tend(*access);
  }
  turn.finish();
}

}  // namespace syncline
