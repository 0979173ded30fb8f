#include "demos/pad/terminal.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <atomic>

#include "demos/system/system.h"

namespace pad {
namespace {

// Switch to the second screen, mark pasted text, and don't wrap rows; and the reverse.
constexpr std::string_view enter_modes = "\033[?1049h\033[?2004h\033[?7l";
constexpr std::string_view leave_modes = "\033[?7h\033[?2004l\033[?1049l";
constexpr int silence_ms = 1'000;

// Never closed, because signals and other threads can come at any time.
const std::array<int, 2> wake_pipe = demo::open_signal_pipe();
std::atomic<bool> must_end = false;

void handle_signal(int signal) {
  const int saved = errno;
  if (signal != SIGWINCH) must_end = true;
  Terminal::wake();
  errno = saved;
}

}  // namespace

std::unique_ptr<Terminal> Terminal::open() {
  termios settings{};
  if (::isatty(STDOUT_FILENO) != 1 || ::tcgetattr(STDIN_FILENO, &settings) != 0) return nullptr;
  struct sigaction action {};
  action.sa_handler = handle_signal;
  action.sa_flags = SA_RESTART;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGWINCH}) ::sigaction(signal, &action, nullptr);
  std::unique_ptr<Terminal> terminal(new Terminal(settings));
  ::cfmakeraw(&settings);
  ::tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  terminal->write(enter_modes);
  return terminal;
}

Terminal::~Terminal() {
  write(leave_modes);
  ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved_);
}

Size Terminal::size() const {
  winsize window{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_row == 0 || window.ws_col == 0) return {};
  return {window.ws_row, window.ws_col};
}

void Terminal::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto written = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (written < 0) return;  // If the terminal is gone, wait() says so.
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
}

Terminal::Input Terminal::wait() {
  std::array<pollfd, 2> fds{{{STDIN_FILENO, POLLIN, 0}, {wake_pipe[0], POLLIN, 0}}};
  const int ready = ::poll(fds.data(), fds.size(), silence_ms);
  std::array<char, 4096> buffer;
  const bool is_woken = ::read(wake_pipe[0], buffer.data(), buffer.size()) > 0;
  if (must_end) return {Input::Kind::closed};
  if (fds[0].revents == 0) return {ready == 0 && !is_woken ? Input::Kind::silence : Input::Kind::woken};
  const auto got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
  if (got <= 0) return {Input::Kind::closed};
  return {Input::Kind::bytes, std::string(buffer.data(), static_cast<std::size_t>(got))};
}

void Terminal::wake() {
  const auto written = ::write(wake_pipe[1], "x", 1);
  static_cast<void>(written);  // If the pipe is full, wait() returns anyway.
}

}  // namespace pad
