#include "service/bridges/postgres_health.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace syncline::service {
namespace {

constexpr std::chrono::minutes postgres_lag_max{1};

std::string counted_things(std::uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string postgres_activity(const PostgresStatus& status) {
  std::vector<std::string> parts;
  if (status.copying) {
    const auto [rows, expected] = *status.copying;
    parts.push_back(rows < expected ? fmt::format("it has compared {} of about {} rows", rows, expected)
                                    : fmt::format("it has compared {} rows", rows));
  } else if (status.age) {
    parts.push_back(
        fmt::format("it was current {:.1f} s ago", std::chrono::duration<double>(*status.age).count()));
  }
  if (status.edits_waiting > 0)
    parts.push_back(counted_things(status.edits_waiting, "edit waits", "edits wait"));
  if (status.rejections > 0)
    parts.push_back(counted_things(status.rejections, "rejection is open", "rejections are open"));
  return absl::StrJoin(parts, ", ");
}

std::vector<Remark> postgres_remarks(const std::string& name, const PostgresStatus& status) {
  std::vector<Remark> remarks;
  const auto remark = [&](LogLevel level, const std::string& what, std::string advice) {
    remarks.push_back({level, fmt::format("The bridge \"{}\" {}", name, what), std::move(advice)});
  };
  const char* const find_blocker =
      "Look for a long transaction in PostgreSQL's pg_stat_activity. The bridge keeps trying.";
  if (!status.obstacle.empty()) {
    remark(LogLevel::warning, "waits: " + status.obstacle, find_blocker);
  } else if (!status.error && !status.copying && status.age && *status.age > postgres_lag_max) {
    remark(LogLevel::warning, fmt::format("is {} s behind PostgreSQL", *status.age / std::chrono::seconds(1)),
           "If that keeps growing, bridge fewer tables, or split the keyspaces among groups of hubs.");
  }
  for (const PostgresStatus::Stalled& edit : status.stalled)
    remark(
        LogLevel::warning,
        fmt::format("holds back an edit of {} in \"{}\": {}", edit.row, edit.keyspace, edit.reason),
        "Repair that, and the edit goes on. To reject only this edit, run: syncline postgres reject FILE " +
            edit.id);
  for (const auto& [keyspace, reason] : status.delayed) {
    const auto is_named = [&home = keyspace, &why = reason](const PostgresStatus::Stalled& edit) {
      return edit.keyspace == home && edit.reason == why;
    };
    if (std::ranges::any_of(status.stalled, is_named)) continue;
    remark(LogLevel::warning, fmt::format("holds back the edits of \"{}\": {}", keyspace, reason),
           reason.starts_with("the database isn't ready")
               ? "Repair that, and the edits go on. This may name the remedy: syncline postgres check FILE"
               : find_blocker);
  }
  for (const auto& [key, reason] : status.skipped) {
    remark(LogLevel::warning,
           fmt::format("leaves out the row {}, of {} in all: {}", key, status.rows_skipped, reason),
           "Shorten the row or its keyspace's name, or take the large column out of the bridge.");
  }
  for (const std::string& keyspace : status.unbridged) {
    remark(LogLevel::warning, fmt::format("has no table for \"{}\", so edits there wait for ever", keyspace),
           "Give that keyspace a name that doesn't begin like those of the bridge's tables.");
  }
  if (status.rejections > 0) {
    remark(
        LogLevel::info,
        "has " + counted_things(status.rejections, "rejection", "rejections") + " that no app has dismissed",
        "See them in the table syncline.rejected, or with: syncline rejections KEYSPACE");
  }
  return remarks;
}

}  // namespace

FlowHealth health_of_postgres(const std::string& name, const PostgresStatus& status) {
  return {.has_worked = status.age.has_value(),
          .error = status.error,
          .counts = {{"failures", status.failures},
                     {"updates", status.rows_written},
                     {"full_reads", status.sweeps},
                     {"accepted", status.edits_accepted},
                     {"rejected", status.edits_rejected},
                     {"undone", status.writes_undone}},
          .age = status.age,
          .levels = {{"waiting_edits", status.edits_waiting},
                     {"open_rejections", status.rejections},
                     {"skipped_rows", status.rows_skipped}},
          .activity = postgres_activity(status),
          .remarks = postgres_remarks(name, status),
          .pulse = status.copying ? status.copying->rows : 0};
}

}  // namespace syncline::service
