#include "service/cli/signal_notice.h"

#include <pthread.h>
#include <unistd.h>

#include <cstdio>
#include <utility>

#include "service/cli/output.h"

namespace syncline::service {

SignalNotice::SignalNotice(const CommandLine& line, std::string progress)
    : line_(line), progress_(std::move(progress)) {
  sigemptyset(&signals_);
  for (const int each : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction action {};
    if (::sigaction(each, nullptr, &action) != 0 || action.sa_handler == SIG_IGN) continue;
    sigaddset(&signals_, each);
    waking_signal_ = each;
  }
  if (waking_signal_ == 0) return;
  ::pthread_sigmask(SIG_BLOCK, &signals_, &former_mask_);
  thread_ = std::thread([this] { await_signal(); });
}

SignalNotice::~SignalNotice() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    is_over_ = true;
    ::pthread_kill(thread_.native_handle(), waking_signal_);
  }
  thread_.join();
  ::pthread_sigmask(SIG_SETMASK, &former_mask_, nullptr);
}

void SignalNotice::set_progress(std::string progress) {
  const std::lock_guard lock(mutex_);
  progress_ = std::move(progress);
}

void SignalNotice::await_signal() {
  int got = 0;
  if (::sigwait(&signals_, &got) != 0) return;
  const std::lock_guard lock(mutex_);
  if (is_over_) return;
  // A second signal ends the process even if nobody reads its output.
  ::pthread_sigmask(SIG_UNBLOCK, &signals_, nullptr);
  const Failure failure(uncertain, name(Errc::aborted), "a signal has stopped the command; " + progress_);
  if (::isatty(STDERR_FILENO) != 0) std::fputs("\r\x1b[K", stderr);
  tell(failure.what());
  if (line_.has("json")) std::puts(shown_json(failure_json(failure)).c_str());
  std::fflush(stdout);
  std::raise(got);
}

}  // namespace syncline::service
