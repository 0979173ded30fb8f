#include "store/system/thread.h"

#include <utility>

#ifndef __wasm__
#include <pthread.h>

#include <csignal>
#include <string>
#include <system_error>

#include "absl/cleanup/cleanup.h"
#include "store/system/forks.h"
#endif

namespace syncline::os {

#ifdef __wasm__

struct Thread::Handle {};

Result<Thread> Thread::start(const char*, std::function<void()>) {
  return failure(Errc::unsupported, "this build has no threads");
}

bool Thread::is_ours() { return false; }
bool Thread::is_current() const { return false; }
void Thread::join() {}
void Thread::detach() {}

#else

namespace {

thread_local bool is_library_thread = false;

struct ThreadWork {
  const char* name;
  std::function<void()> run;
};

void* run_thread(void* given) {
  const std::unique_ptr<ThreadWork> work(static_cast<ThreadWork*>(given));
  is_library_thread = true;
#ifdef __APPLE__
  ::pthread_setname_np(work->name);
#else
  ::pthread_setname_np(::pthread_self(), work->name);
#endif
  work->run();
  return nullptr;
}

}  // namespace

struct Thread::Handle {
  pthread_t id{};
  ProcessMark process;
};

Result<Thread> Thread::start(const char* name, std::function<void()> work) {
  auto handle = std::make_unique<Handle>();
  auto* const given = new ThreadWork{name, std::move(work)};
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
  return handle_ && !handle_->process.is_inherited() && ::pthread_equal(handle_->id, ::pthread_self()) != 0;
}

void Thread::join() {
  if (is_current()) return detach();
  if (handle_ && !handle_->process.is_inherited()) ::pthread_join(handle_->id, nullptr);
  handle_.reset();
}

void Thread::detach() {
  if (handle_ && !handle_->process.is_inherited()) ::pthread_detach(handle_->id);
  handle_.reset();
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

}  // namespace syncline::os
