// `syncline hold`: runs a command while it holds a lease, and kills the command before the lease can end.
#include <signal.h>
#ifdef __linux__
#include <sys/prctl.h>
#else
#include <sys/event.h>
#endif
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>

#include "service/cli/output.h"
#include "store/agreed/leases/boot_clock.h"

namespace syncline::service {
namespace {

constexpr milliseconds killing_time{150};  // A request may take 100 ms longer than its patience.

#ifdef __linux__
void end_with_parent() { ::prctl(PR_SET_PDEATHSIG, SIGKILL); }
int await_signal(const sigset_t& signals, const timespec& limit) {
  return ::sigtimedwait(&signals, nullptr, &limit);
}
#else
// Starts a watcher in this process group. It kills the group when the parent has ended.
void end_with_parent() {
  const pid_t parent = ::getppid();
  const pid_t watcher = ::fork();
  if (watcher < 0) ::_exit(127);
  if (watcher > 0) return;
  struct kevent event {};
  EV_SET(&event, static_cast<std::uintptr_t>(parent), EVFILT_PROC, EV_ADD, NOTE_EXIT, 0, nullptr);
  ::kevent(::kqueue(), &event, 1, &event, 1, nullptr);
  ::kill(0, SIGKILL);
}

// Without sigtimedwait(), this looks for signals after a short rest.
int await_signal(const sigset_t& signals, const timespec& limit) {
  constexpr long step_ns = 20'000'000;
  for (long left = limit.tv_sec * 1'000'000'000 + limit.tv_nsec; left > 0; left -= step_ns) {
    const timespec rest{0, std::min(left, step_ns)};
    ::nanosleep(&rest, nullptr);
    sigset_t pending{};
    ::sigpending(&pending);
    for (int each = 1; each < NSIG; ++each)
      if (sigismember(&pending, each) && sigismember(&signals, each))
        return ::sigwait(&signals, &each) == 0 ? each : -1;
  }
  return -1;
}
#endif

// A command that ends with this process at the latest, and gets the signals that are meant to end it.
class Child {
 public:
  explicit Child(std::vector<std::string> words) {
    std::vector<char*> arguments;
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    // Ctrl-Z must not stop this process, because the command would then outlive its lease.
    sigemptyset(&signals_);
    for (const int each : {SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP}) sigaddset(&signals_, each);
    ::sigprocmask(SIG_BLOCK, &signals_, nullptr);
    process_ = ::fork();
    if (process_ < 0)
      throw Refusal(Errc::limit,
                    "the system can't start another process: check its limits on processes and memory");
    ::setpgid(process_, 0);  // So that signals also reach what the command starts.
    if (process_ > 0) return;
    end_with_parent();
    ::sigprocmask(SIG_UNBLOCK, &signals_, nullptr);
    ::execvp(arguments[0], arguments.data());
    tell(fmt::format("{} can't be run: {}", words[0], std::strerror(errno)));
    ::_exit(127);
  }
  Child(const Child&) = delete;
  ~Child() { ::kill(-process_, SIGKILL); }

  // Returns the exit status as a shell does, or nothing if the command still runs after `time`.
  std::optional<int> wait(milliseconds time) {
    const timespec limit{time.count() / 1000, time.count() % 1000 * 1'000'000};
    if (const int got = await_signal(signals_, limit); got > 0 && got != SIGCHLD && got != SIGTSTP)
      ::kill(-process_, got);
    int status = 0;
    if (::waitpid(process_, &status, WNOHANG) != process_) return std::nullopt;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }

 private:
  sigset_t signals_{};
  pid_t process_ = 0;
};

class RemoteLease {
 public:
  // Waits for the key.
  explicit RemoteLease(const CommandLine& line)
      : client_(line), query_{{"keyspace", line.argument(0)}, {"key", line.argument(1)}} {
    while (!query_.contains("lease")) {
      Fields query = with_options(query_, line, {"ttl", "timeout"});
      query.try_emplace("timeout", "10m");
      try {
        const Json grant = client_.ask({Client::Method::post, "/v1/hold", query});
        query_["lease"] = grant.at("lease");
        fence_ = grant.at("fence");
      } catch (const Failure& failure) {
        if (failure.error != "timeout") throw;
        if (line.has("timeout")) throw Failure(answer_is_no, failure.error, failure.what());
      }
    }
    renew(std::chrono::seconds(30));  // After a long wait, the first answer vouches for little time.
  }
  ~RemoteLease() {
    try {
      client_.ask({.method = Client::Method::remove,
                   .path = "/v1/hold",
                   .query = query_,
                   .patience = std::chrono::seconds(5)});
    } catch (const std::exception&) {  // Then the lease runs out.
    }
  }

  std::uint64_t fence() const { return fence_; }
  // Returns how long the command may still run. Throws a Failure if it must not.
  milliseconds time_left() const {
    const milliseconds left = valid_until_ - killing_time - boot_time();
    if (left.count() <= 0) throw Failure(failed, "aborted", "the lease was lost, so the command was killed");
    return left;
  }
  void renew(milliseconds patience) {
    const milliseconds sent = boot_time();
    try {
      const Json grant = client_.ask(
          {.method = Client::Method::post, .path = "/v1/hold", .query = query_, .patience = patience});
      valid_until_ = sent + milliseconds(grant.at("valid_ms").get<std::int64_t>());
    } catch (const Failure& failure) {
      if (failure.exit == answer_is_no) valid_until_ = {};
    }
  }

 private:
  Client client_;
  Fields query_;
  std::uint64_t fence_ = 0;
  milliseconds valid_until_{0};
};

}  // namespace

int run_hold(const CommandLine& line) {
  if (parse_duration("--ttl", line.option("ttl", "10s")) < std::chrono::seconds(1))
    throw invalid("--ttl must be at least 1s");
  RemoteLease lease(line);
  milliseconds left = lease.time_left();
  ::setenv("SYNCLINE_FENCE", std::to_string(lease.fence()).c_str(), 1);
  for (Child child({line.arguments().begin() + 2, line.arguments().end()});; left = lease.time_left()) {
    if (const auto status = child.wait(left / 3 + milliseconds(1))) return *status;
    lease.renew(lease.time_left());
  }
}

}  // namespace syncline::service
