// Lets a command say how far it came when SIGINT, SIGTERM or SIGHUP ends it.
#pragma once

#include <csignal>
#include <mutex>
#include <string>
#include <thread>

#include "service/cli/client.h"

namespace syncline::service {

// A thread waits for the signals, so the notice also appears while the command waits for its input or for the
// daemon. The signal then ends the process as usual. A signal that the caller ignores stays ignored.
class SignalNotice {
 public:
  // Create it before the command starts other threads. `line` must outlive the notice.
  SignalNotice(const CommandLine& line, std::string progress);
  ~SignalNotice();
  SignalNotice(const SignalNotice&) = delete;
  SignalNotice& operator=(const SignalNotice&) = delete;

  // Replaces what the notice says. Any thread may call it. After a signal, it never returns, so the caller
  // does nothing that the notice leaves out.
  void set_progress(std::string progress);

 private:
  void await_signal();

  const CommandLine& line_;
  sigset_t signals_{};
  sigset_t former_mask_{};
  int waking_signal_ = 0;  // One of `signals_`, or 0 if all are ignored.
  std::mutex mutex_;
  std::string progress_;
  bool is_over_ = false;
  std::thread thread_;
};

}  // namespace syncline::service
