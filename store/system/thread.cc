#include "store/system/thread.h"

#include <utility>

#ifndef __wasm__
#include <pthread.h>

#include <condition_variable>
#include <csignal>
#include <mutex>
#include <string>
#include <system_error>

#include "absl/cleanup/cleanup.h"
#include "store/system/forks.h"
#include "store/system/thread_waits.h"
#endif

namespace syncline::os {

#ifdef __wasm__

struct Thread::Handle {};

Result<Thread> Thread::start(const char*, std::function<void()>) {
  return failure(Errc::unsupported, "this build has no threads");
}

bool Thread::is_ours() { return false; }
bool Thread::is_current() const { return false; }
void Thread::wait() const {}
void Thread::detach() {}

#else

namespace {

thread_local bool is_library_thread = false;

void* run_thread(void* given) {
  (*std::unique_ptr<std::function<void()>>(static_cast<std::function<void()>*>(given)))();
  return nullptr;
}

void name_this_thread(const char* name) {
#ifdef __APPLE__
  ::pthread_setname_np(name);
#else
  ::pthread_setname_np(::pthread_self(), name);
#endif
}

}  // namespace

struct Thread::Handle {
  // Goes down this list.
  enum class State { working, returning, joined };

  void run(std::function<void()>& work) {
    is_library_thread = true;
    occupant = std::this_thread::get_id();
    work();
    work = nullptr;
    const std::lock_guard lock(mutex);
    occupant = std::thread::id();
    state = State::returning;
    changed.notify_all();
  }

  pthread_t id{};
  ProcessMark process;
  Occupant occupant{};
  std::mutex mutex;  // Guards `state`.
  std::condition_variable changed;
  State state = State::working;
};

Result<Thread> Thread::start(const char* name, std::function<void()> work) {
  auto handle = std::make_shared<Handle>();
  auto* const given = new std::function<void()>([handle, name, work = std::move(work)]() mutable {
    name_this_thread(name);
    handle->run(work);
  });
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  ::pthread_attr_setstacksize(&attributes, stack_bytes);
  int status = 0;
  with_signals_blocked([&] { status = ::pthread_create(&handle->id, &attributes, run_thread, given); });
  ::pthread_attr_destroy(&attributes);
  if (status != 0) {
    delete given;
    return failure(Errc::limit, std::string("the thread ") + name + " can't be started (" +
                                    std::generic_category().message(status) +
                                    "): raise the limits of the process for threads and memory");
  }
  Thread thread;
  thread.handle_ = std::move(handle);
  return thread;
}

bool Thread::is_ours() { return is_library_thread; }

bool Thread::is_current() const {
  return handle_ && !handle_->process.is_inherited() && handle_->occupant == std::this_thread::get_id();
}

void Thread::wait() const {
  if (!handle_ || handle_->process.is_inherited()) return;
  const ThreadWait waiting(handle_->occupant);
  if (waiting.is_circular()) return;
  std::unique_lock lock(handle_->mutex);
  handle_->changed.wait(lock, [this] { return handle_->state != Handle::State::working; });
  if (std::exchange(handle_->state, Handle::State::joined) == Handle::State::returning)
    ::pthread_join(handle_->id, nullptr);
}

void Thread::detach() {
  const std::shared_ptr<Handle> handle = std::move(handle_);
  if (!handle || handle->process.is_inherited()) return;
  const std::lock_guard lock(handle->mutex);
  if (handle->state != Handle::State::joined) ::pthread_detach(handle->id);
}

void with_signals_blocked(const std::function<void()>& function) {
#ifndef _WIN32
  sigset_t blocked;
  sigfillset(&blocked);
  for (const int own : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS, SIGPROF})
    sigdelset(&blocked, own);
  sigset_t before;
  ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
  const absl::Cleanup restore = [&before] { ::pthread_sigmask(SIG_SETMASK, &before, nullptr); };
#endif
  function();
}

#endif

Thread::Thread() = default;
Thread::Thread(Thread&& other) noexcept = default;

Thread& Thread::operator=(Thread&& other) noexcept {
  if (this != &other) {
    join();
    handle_ = std::move(other.handle_);
  }
  return *this;
}

Thread::~Thread() { join(); }

void Thread::join() {
  wait();
  detach();
}

}  // namespace syncline::os
