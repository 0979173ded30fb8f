// Calls functions of the application, one at a time, until their owner ends. Logs what they throw.
//
// Internal to the library. Any thread may call it. A shared_ptr must own it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/core/access/guarded.h"
#include "store/core/async/shared_replica.h"
#include "store/system/thread_waits.h"

namespace syncline {

class CallbackGate : public std::enable_shared_from_this<CallbackGate> {
 public:
  explicit CallbackGate(SharedReplica replica) : replica_(std::move(replica)) {}

  // Runs `call` on this thread. `what` is a literal that names it in the log.
  void run(const char* what, absl::FunctionRef<void()> call) {
    const auto lock = calling_.take();
    if (is_muted_) return;
    if (const auto thrown = guarded(call))
      replica_->log(LogLevel::error, std::string(what) + " threw", {{"what", *thrown}});
  }
  // Like run(), but on the replica's executor if there is one.
  void notify(const char* what, std::function<void()> call) {
    replica_.run_for_app([weak = weak_from_this(), what, call = std::move(call)] {
      if (const auto gate = weak.lock()) gate->run(what, call);
    });
  }

  // Lets no further call begin.
  void mute() { is_muted_ = true; }
  // Like mute(), and waits for a running call, unless that waits for this thread.
  void end() {
    mute();
    const auto lock = calling_.take();
  }

 private:
  const SharedReplica replica_;
  std::atomic<bool> is_muted_ = false;
  os::CallMutex calling_;
};

}  // namespace syncline
