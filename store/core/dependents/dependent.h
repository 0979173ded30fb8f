// The life of a part that stands on a replica, such as a node, tables or a bridge.
//
// The application's object is the only owner, and its end stops the part. Threads and running calls keep the
// part's memory. So the owner may end anywhere, also in a callback of the part or inside an update.
//
// Internal to the library. Any thread may call it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "crdt/error.h"
#include "crdt/export.h"
#include "store/core/async/shared_replica.h"
#include "store/system/thread.h"

namespace syncline {

class SYNCLINE_EXPORT Dependent : public std::enable_shared_from_this<Dependent> {
 public:
  // Constructs a part and starts it. Returns the pointer for its owner. In a forked child, the end of that
  // pointer touches nothing.
  template <class Part, class... Arguments>
  static Result<std::shared_ptr<Part>> launch(const SharedReplica& replica, Arguments&&... arguments) {
    if (auto why = replica.ended()) return tl::unexpected(*std::move(why));
    const auto part = std::make_shared<Part>(replica, std::forward<Arguments>(arguments)...);
    const Result<std::shared_ptr<void>> owner = static_cast<Dependent&>(*part).begin_life();
    if (!owner) return tl::unexpected(owner.error());
    return std::shared_ptr<Part>(*owner, part.get());
  }
  // Keeps an owner's part for one call. Returns null after a move, and in a forked child.
  template <class Part>
  static std::shared_ptr<Part> find(const std::shared_ptr<Part>& owner) {
    if (owner == nullptr || owner->replica().is_inherited()) return nullptr;
    return std::shared_ptr<Part>(owner->shared_from_this(), owner.get());
  }
  // Returns what `call` returns for the owner's part, which stays meanwhile. Fails like ended().
  template <class Part, class Call>
  static auto with(const std::shared_ptr<Part>& owner, const Call& call) -> decltype(call(*owner)) {
    if (auto why = ended(owner.get())) return tl::unexpected(*std::move(why));
    return call(*find(owner));
  }
  // Like with(), for a call that takes a completion.
  template <class Part, class Call>
  static PendingCall with(const std::shared_ptr<Part>& owner, Completion<void> done, const Call& call) {
    if (ended(owner.get())) return refuse(owner.get(), std::move(done));
    return call(*find(owner), std::move(done));
  }
  // Returns the error `closed` if `part` is null or stopped, or if its replica is closed or inherited.
  static std::optional<Error> ended(const Dependent* part);

  Dependent(const Dependent&) = delete;
  Dependent& operator=(const Dependent&) = delete;
  virtual ~Dependent();

  const SharedReplica& replica() const { return replica_; }
  // Fails inside an update or a read, where a wait for another thread would be in vain.
  Result<void> check_outside() const;
  // Fails with `no_peer` while the replica is a hub that awaits its first sync.
  Result<void> check_loaded() const;
  // Calls shut_down(), and then mute(). Under the replica's lock, shut_down() follows when the lock is free.
  void stop();

 protected:
  // `what` names the part in errors, such as "the node".
  Dependent(SharedReplica replica, const char* what) : replica_(std::move(replica)), what_(what) {}

  Error stopped_error() const;
  // Starts a thread that keeps this part. Call it in start().
  Result<void> start_thread(os::Thread& thread, const char* name, std::function<void()> work);

 private:
  virtual Result<void> start() = 0;
  // Ends the work, and waits for threads and callbacks. Runs after start(), even if that failed, and once for
  // each stop(). Must hold no lock while it waits, because the awaited thread may call it, too.
  virtual void shut_down() = 0;
  // Lets no further callback begin. Never waits.
  virtual void mute() {}
  // Runs before the replica closes.
  virtual void handle_close() { stop(); }

  Result<std::shared_ptr<void>> begin_life();
  static PendingCall refuse(const Dependent* part, Completion<void> done);

  const SharedReplica replica_;
  const char* const what_;
  std::atomic<bool> is_stopped_ = false;
  Subscription closing_;
};

}  // namespace syncline
