#include "tests/stress/watchdog.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace syncline::stress {
namespace {

using std::chrono::milliseconds;

std::int64_t now_ms() {
  return std::chrono::ceil<milliseconds>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

}  // namespace

void Activity::run(const std::function<void()>& call) {
  const std::int64_t began = now_ms();
  began_ms_.set(began);
  call();
  began_ms_.set(0);
  longest_ms_.set(std::max(longest_ms_.value(), now_ms() - began));
  calls_done_.add();
}

milliseconds Activity::running_for() const {
  const std::int64_t began = began_ms_.value();
  return milliseconds(began == 0 ? 0 : now_ms() - began);
}

std::string Activity::description() const {
  const std::int64_t running = running_for().count();
  return fmt::format("{}: {} done, the longest in {} ms{}", name_, calls_done(), longest_ms_.value(),
                     running == 0 ? "" : fmt::format("; in a call since {} ms", running));
}

Progress::Progress(std::string name) : name_(std::move(name)) {
  changed_ms_.set(now_ms());
  noted_ms_.set(now_ms());
}

void Progress::note(std::uint64_t count) {
  if (static_cast<std::int64_t>(count) != count_.value()) changed_ms_.set(now_ms());
  count_.set(static_cast<std::int64_t>(count));
  noted_ms_.set(now_ms());
}

std::string Progress::description() const {
  return fmt::format("{}: {}, unchanged for {} ms, last looked at {} ms ago", name_, count_.value(),
                     now_ms() - changed_ms_.value(), now_ms() - noted_ms_.value());
}

void Watchdog::abort_with(const std::string& report) {
  std::fflush(stdout);
  std::fputs(report.c_str(), stderr);
  std::abort();
}

Watchdog::Watchdog(milliseconds limit, OnStall on_stall)
    : limit_(limit), on_stall_(std::move(on_stall)), thread_([this] { watch(); }) {}

Watchdog::~Watchdog() {
  {
    const std::lock_guard guard(mutex_);
    is_ending_ = true;
  }
  ending_.notify_one();
  thread_.join();
}

Activity& Watchdog::add_activity(std::string name) {
  const std::lock_guard guard(mutex_);
  return activities_.emplace_back(std::move(name));
}

Progress& Watchdog::add_progress(std::string name) {
  const std::lock_guard guard(mutex_);
  return progress_.emplace_back(std::move(name));
}

std::string Watchdog::report() const {
  const std::lock_guard guard(mutex_);
  return lines();
}

std::string Watchdog::lines() const {
  std::string text;
  for (const Activity& each : activities_) text += "  " + each.description() + "\n";
  for (const Progress& each : progress_) text += "  " + each.description() + "\n";
  return text;
}

void Watchdog::watch() {
  std::unique_lock lock(mutex_);
  while (!ending_.wait_for(lock, limit_ / 10, [this] { return is_ending_; })) {
    const auto stalled = std::max_element(
        activities_.begin(), activities_.end(),
        [](const Activity& a, const Activity& b) { return a.running_for() < b.running_for(); });
    if (stalled == activities_.end() || stalled->running_for() <= limit_) continue;
    const std::string report =
        fmt::format("\"{}\" has stalled for more than {} ms\n{}", stalled->name(), limit_.count(), lines());
    lock.unlock();
    return on_stall_(report);
  }
}

}  // namespace syncline::stress
