#include "service/daemon/write_gate.h"

#include "service/data/refusal.h"

namespace syncline::service {

WriteGate::Ticket WriteGate::admit() {
  std::unique_lock lock(shared_->mutex);
  if (shared_->is_closed)
    throw Refusal(Errc::closed, "this daemon is leaving, and takes no writes: send them to another one");
  if (shared_->is_shut)
    throw Refusal(Errc::closed,
                  "this daemon is stopping, and takes no writes: try again, or ask another one");
  ++shared_->tickets;
  lock.unlock();
  return {shared_.get(), [shared = shared_](void*) {
            const std::lock_guard guard(shared->mutex);
            if (--shared->tickets == 0) shared->ended.notify_all();
          }};
}

bool WriteGate::close(std::chrono::milliseconds timeout) {
  std::unique_lock lock(shared_->mutex);
  shared_->is_closed = true;
  return shared_->ended.wait_for(lock, timeout, [this] { return shared_->tickets == 0; });
}

void WriteGate::open() {
  const std::lock_guard lock(shared_->mutex);
  shared_->is_closed = false;
}

bool WriteGate::is_closed() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->is_closed;
}

void WriteGate::shut(std::chrono::milliseconds timeout) {
  std::unique_lock lock(shared_->mutex);
  shared_->is_shut = true;
  shared_->ended.wait_for(lock, timeout, [this] { return shared_->tickets == 0; });
}

bool WriteGate::is_shut() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->is_shut;
}

}  // namespace syncline::service
