#include "store/core/access/replica_gate.h"

#include <utility>

#include "store/core/access/read_access.h"

namespace syncline {

Error closed_error() { return {Errc::closed, "the replica was closed"}; }

Error inside_error() {
  return {Errc::invalid_argument,
          "no call on the replica inside an update, a read or a visit: use the Update or Reader that the "
          "function gets, or make the call before"};
}

Error ReplicaGate::refusal() const {
  if (state_ == State::unopened)
    return {Errc::closed, "this Replica was moved: use the one that it was moved to"};
  if (is_inherited())
    return {Errc::closed, "the replica belongs to the parent process: open it after fork() or daemon()"};
  return is_inside() ? inside_error() : closed_error();
}

std::unique_ptr<FairLock> ReplicaGate::turn_away() {
  if (is_inside()) mutex_.note_nested_call();
  return std::make_unique<FairLock>();
}

void ReplicaGate::after_lock(std::function<void()> work) {
  if (!is_inside() || is_inherited()) return work();
  after_lock_.add(std::move(work));
}

void ReplicaGate::destroy_after_lock(std::shared_ptr<void> object) {
  if (!is_inherited()) return after_lock([object = std::move(object)] {});
  [[maybe_unused]] const auto* const kept = new std::shared_ptr<void>(std::move(object));
}

void ReplicaGate::close(WriteAccess access) {
  ReplicaLock& held = std::move(access).give_up();
  engine_.reset();
  state_ = State::closed;
  held.notify_change();
}

Time ReplicaGate::now() {
  if (!keeper_.has_clock_of_app() || is_barred()) return keeper_.now();
  const FairLock::Reading reading(mutex_.base(), FairLock::app_function);
  return keeper_.now();
}

ReplicaLock::ReplicaLock(ReplicaGate& gate)
    : gate_(gate),
      stand_in_(gate.is_barred() ? gate.turn_away() : nullptr),
      lock_(stand_in_ ? ReplicaMutex::Lock(*stand_in_) : gate.mutex_.lock()) {}

ReplicaLock::~ReplicaLock() {
  if (is_held()) lock_.unlock();
  if (!is_barred()) gate_.after_lock_.run();
}

// If g++ 12 inlines this, it takes the empty `reading_` for uninitialised.
[[gnu::noinline]] ReadAccess::~ReadAccess() {
  show_persisted(false);
  if (!reading_) return;
  reading_.reset();
  gate_.after_lock_.run();
}

}  // namespace syncline
