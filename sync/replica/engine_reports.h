// What an engine tells its caller: events, notices and metrics. Internal to sync/.
#pragma once

#include "sync/keyspace/open_keyspace.h"
#include "sync/replica/event_queue.h"

namespace syncline {

class EngineReports {
 public:
  EngineReports(const EngineOptions& options, const KeyspaceWork& work, const OwnNames& names)
      : options_(options), work_(work), names_(names) {}

  EventQueue& events() { return events_; }
  EngineMetrics& metrics() { return metrics_; }
  // See Engine::news().
  std::uint64_t news() const { return news_; }
  void note_news() { ++news_; }
  // What the engine has taken from peers; see Session::arrived().
  struct Taken {
    bool has_changes = false, has_pass = false;
  };
  Taken& taken() { return taken_; }
  void note_remote_changes(std::uint64_t count) {
    metrics_.changes_remote += count;
    taken_.has_changes = taken_.has_changes || count > 0;
  }
  // Returns a number that grows with each change that this replica makes.
  std::uint64_t own_changes() const { return own_changes_; }
  void note_own_change() { metrics_.changes_local = ++own_changes_; }
  void notice(Notice::Kind kind, const KeyspaceState& keyspace, std::string detail);
  // Reports that the change or write with this dot has a timestamp that is too far ahead.
  void report_clock(const KeyspaceState& keyspace, std::string_view dot, std::uint64_t stamp, Time now);
  // Reports leaves that turned out to be lost.
  void report_lost(OpenKeyspace& keyspace);
  // Queues the events of a keyspace, and cuts its log to the limit.
  void queue_events(OpenKeyspace& keyspace);
  // Like cut_log_to(). Counts and reports what was dropped.
  void cut_log(OpenKeyspace& keyspace, std::size_t bytes, std::size_t unsent_bytes);
  // Bounds a device's log by its data. Drops only what a hub has.
  void cut_delivered(OpenKeyspace& keyspace, const LocalVersion& at_hub);

  // See Engine::watch_log_growth().
  void watch_log_growth(std::size_t bytes) { log_growth_max_ = bytes; }
  bool have_logs_grown() const { return log_growth_ > log_growth_max_; }
  bool take_log_growth() { return have_logs_grown() && std::exchange(log_growth_, 0) > 0; }

 private:
  std::optional<std::size_t> size_for_data(const OpenKeyspace& keyspace) const;
  void cut_ephemeral(OpenKeyspace& keyspace);

  const EngineOptions& options_;
  const KeyspaceWork& work_;
  const OwnNames& names_;
  EventQueue events_{tuning_of(options_).events_max};
  EngineMetrics metrics_;
  std::uint64_t news_ = 0;
  std::uint64_t own_changes_ = 0;
  Taken taken_;
  std::size_t log_growth_ = 0;
  std::size_t log_growth_max_ = SIZE_MAX;
};

}  // namespace syncline
