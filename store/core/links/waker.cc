#include "store/core/links/waker.h"

#include "store/core/access/guarded.h"

namespace syncline {

void Waker::call(ReplicaMutex::Lock& lock, ReplicaLog& log) {
  if (!wake_ || knows_ || ended_) return;
  knows_ = true;
  if (state_ != State::idle) {
    state_ = State::run_again;  // The thread that runs `wake`, perhaps this one, calls it again.
    return;
  }
  thread_ = std::this_thread::get_id();
  do {
    state_ = State::running;
    lock.unlock();
    const auto thrown = guarded(wake_);
    lock.lock();
    if (thrown) log.add(LogLevel::error, "a link's wake threw", {{"what", *thrown}});
  } while (state_ == State::run_again && !ended_);
  state_ = State::idle;
  returned_.notify_all();
}

void Waker::end(ReplicaMutex::Lock& lock) {
  ended_ = true;
  returned_.wait(lock, [this] { return state_ == State::idle || thread_ == std::this_thread::get_id(); });
}

}  // namespace syncline
