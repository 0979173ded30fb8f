#include "store/core/access/replica_log.h"

#include <algorithm>
#include <cstdio>

#include "store/core/access/guarded.h"
#include "store/system/thread.h"

namespace syncline {
namespace {

LogLevel level_of(Notice::Kind kind) {
  switch (kind) {
    case Notice::Kind::divergence_detected:
    case Notice::Kind::dot_reused:
    case Notice::Kind::store_copied:
    case Notice::Kind::commit_failed:
    case Notice::Kind::founded_twice:
      return LogLevel::error;
    case Notice::Kind::repair_kept:
    case Notice::Kind::amnesia:
    case Notice::Kind::clock_drift:
    case Notice::Kind::leaf_lost:
    case Notice::Kind::delivery_lost:
    case Notice::Kind::name_limited:
    case Notice::Kind::change_refused:
    case Notice::Kind::change_forbidden:
      return LogLevel::warning;
    case Notice::Kind::leaf_mended:
    case Notice::Kind::early_dropped:
    case Notice::Kind::access_changed:
    case Notice::Kind::evicted:
    case Notice::Kind::started_over:
    case Notice::Kind::work_moved:
    case Notice::Kind::work_arrived:
    case Notice::Kind::work_returned:
      break;
  }
  return LogLevel::info;
}

const char* text_of(Notice::Kind kind) {
  switch (kind) {
    case Notice::Kind::divergence_detected:
      return "equal versions with unequal states: repairing";
    case Notice::Kind::repair_kept:
      return "a repair kept data that only one side had";
    case Notice::Kind::dot_reused:
      return "two changes under one dot: a store was copied or restored";
    case Notice::Kind::amnesia:
      return "another store wrote under our actor: writing under a fresh one";
    case Notice::Kind::clock_drift:
      return "a timestamp is too far ahead of our clock";
    case Notice::Kind::store_copied:
      return "a peer runs a copy of this very store";
    case Notice::Kind::commit_failed:
      return "the store failed: changes that weren't on disk were undone";
    case Notice::Kind::leaf_lost:
      return "what is stored of a leaf can't be read: it waits for a peer that has it";
    case Notice::Kind::leaf_mended:
      return "leaves that couldn't be read were restored";
    case Notice::Kind::access_changed:
      return "the hubs changed what this replica may do";
    case Notice::Kind::delivery_lost:
      return "too many changes waited for a hub that refuses them";
    case Notice::Kind::name_limited:
      return "a device exceeds EngineOptions::begun_by_name, so some of its changes wait";
    case Notice::Kind::change_refused:
      return "a hub doesn't accept a change, so it waits on this replica";
    case Notice::Kind::founded_twice:
      return "an agreed keyspace was founded twice";
    case Notice::Kind::evicted:
      return "dropped a keyspace that was deleted, or from which the user was removed";
    case Notice::Kind::started_over:
      return "started over in a keyspace whose waiting work can't be delivered";
    case Notice::Kind::work_moved:
      return "moved waiting work past a forbidden change";
    case Notice::Kind::work_arrived:
      return "changes that were set aside have arrived";
    case Notice::Kind::work_returned:
      return "restored work that was set aside, because the rules allow it now";
    case Notice::Kind::change_forbidden:
      return "the rules forbid a change, so its device holds it back or sets it aside";
    case Notice::Kind::early_dropped:
      break;
  }
  return "a change was dropped because an earlier one is missing; it will be fetched";
}

}  // namespace

void ReplicaLog::add(LogLevel level, std::string text, Fields fields) {
  if (hook_) lines_.push_back({level, std::move(text), std::move(fields)});
}

bool ReplicaLog::admits_breach(const Notice& notice, std::chrono::milliseconds now) {
  constexpr std::size_t breaches_max = 256;
  if (now >= breaches_until_) {
    breaches_.clear();
    breaches_until_ = now + std::chrono::hours(1);
  }
  const std::size_t hash = std::hash<std::string>()(notice.keyspace + '\n' + notice.detail);
  if (breaches_.size() > breaches_max || std::ranges::find(breaches_, hash) != breaches_.end()) return false;
  breaches_.push_back(hash);
  if (breaches_.size() <= breaches_max) return true;
  add(LogLevel::warning, "the rules forbid further changes, which this hour's log leaves out", {});
  return false;
}

void ReplicaLog::add(Notice notice, std::chrono::milliseconds now) {
  if (notice.kind == Notice::Kind::change_forbidden && !admits_breach(notice, now)) return;
  const bool is_about_clock = notice.kind == Notice::Kind::clock_drift;
  const bool is_repeated = is_about_clock && now < next_about_clocks_;
  if (is_about_clock && !is_repeated) next_about_clocks_ = now + std::chrono::minutes(1);
  if (hook_ && !is_repeated)
    add(level_of(notice.kind), text_of(notice.kind),
        {{"keyspace", notice.keyspace}, {"detail", notice.detail}});
  if (notices_.size() == Replica::notices_max) notices_.pop_front();
  notices_.push_back(std::move(notice));
}

std::vector<Notice> ReplicaLog::take_notices() {
  const auto taken = std::exchange(notices_, {});
  return {taken.begin(), taken.end()};
}

void ReplicaLog::write(ReplicaMutex::Lock& lock) {
  while (!lines_.empty()) {
    const auto lines = std::exchange(lines_, {});
    lock.unlock();
    for (const Line& line : lines) write_now(line.level, line.text, line.fields);
    lock.lock();
  }
}

void ReplicaLog::write_now(LogLevel level, std::string_view text, const Fields& fields) const {
  std::unique_lock lock(mutex_);
  if (!os::has_threads || !hook_ || !post_) {
    lock.unlock();
    return call_hook(level, text, fields);
  }
  if (kept_.size() < kept_max) {
    kept_.push_back({level, std::string(text), fields});
  } else if (kept_.size() == kept_max) {
    kept_.push_back(
        {LogLevel::warning, "lines of the log were dropped, because the executor didn't run", {}});
  }
  const std::function<void()> post = kept_.size() == 1 ? post_ : nullptr;
  lock.unlock();
  if (post) post();
}

void ReplicaLog::write_or_print(const std::string& text, const std::string& detail) const {
  if (hook_) return write_now(LogLevel::error, text, {{"detail", detail}});
  std::fputs(("syncline: " + text + ": " + detail + "\n").c_str(), stderr);
}

void ReplicaLog::use_executor(std::function<void()> post) {
  const std::lock_guard lock(mutex_);
  post_ = std::move(post);
}

void ReplicaLog::write_kept() const {
  std::unique_lock lock(mutex_);
  const std::vector<Line> lines = std::exchange(kept_, {});
  lock.unlock();
  for (const Line& line : lines) call_hook(line.level, line.text, line.fields);
}

void ReplicaLog::call_hook(LogLevel level, std::string_view text, const Fields& fields) const {
  // The calling thread may not expect exceptions, and a log line isn't worth one.
  if (hook_) guarded([&] { hook_(level, text, fields); });
}

}  // namespace syncline
