// One copy of the tables with its callers. Lets queries take turns, and keeps live queries current.
//
// Internal to query/. Any thread may call it, but not under the replica's lock.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "query/context.h"
#include "query/live_query.h"
#include "query/pace.h"
#include "query/table_copy.h"
#include "query/turns.h"
#include "store/core/dependents/progress_waits.h"

namespace syncline::querying {

class Database final : public Job {
 public:
  Database(std::shared_ptr<Context> context, Declaration declaration, Location location);
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database() override;

  const Declaration& declaration() const { return declaration_; }

  // Opens the database now, and lets the worker build it. Otherwise the first query does so.
  Result<void> open();
  // These fail like the functions of Tables.
  Result<Rows> query(const QueryView& query);
  Result<void> watch(const std::shared_ptr<LiveQuery>& live);
  Result<void> wait_built(std::chrono::milliseconds timeout);
  // `owner` keeps this object alive.
  PendingCall wait_built_async(std::shared_ptr<const void> owner, std::chrono::milliseconds timeout,
                               Completion<void> done);
  // Deletes the database, and lets the worker build it again.
  Result<void> purge();
  // Frees SQLite's cache. Does nothing inside a query of this database.
  void trim_memory();
  // Gives each live query its last call, with `closed`.
  void announce_close();
  // Ends the live queries, and stores how far a file has come. Later calls fail with `closed`.
  void close();

  Moment work() override;

 private:
  // What the database knows about a live query.
  struct Watched {
    std::shared_ptr<LiveQuery> live;
    bool searches = false;
    bool is_stale = false;
    PageList pages;  // That its last run read.
    Moment took{0};
    Moment rests_until{0};
  };

  template <class Run>
  Result<Rows> when_current(std::chrono::milliseconds patience, const Run& run);

  // Gives this result to the waits up to this number.
  void end_waits(std::uint64_t last, Result<void> result);

  // ---- call these in a turn ----
  Result<void> catch_up(std::chrono::milliseconds patience);
  Result<void> step(bool renews_cursors);
  bool discard_if_damaged(const Result<Rows>& rows);
  Result<Rows> run_live(Watched& watched);
  Moment first_awake(bool only_stale) const;
  Result<Moment> step_if_due(Moment now, bool is_awaited);
  static void order_for_fairness(std::vector<std::shared_ptr<Watched>>& due);

  void refresh_some(const std::vector<std::shared_ptr<Watched>>& due);
  void refresh(const std::shared_ptr<Watched>& watched);

  const std::shared_ptr<Context> context_;
  const Declaration declaration_;
  const bool is_file_;
  std::atomic<bool> is_building_ = false;
  std::atomic<std::uint64_t> waits_begun_ = 0;
  ProgressWaits waits_{context_->replica};
  std::mutex ending_;              // Guards the next two.
  std::uint64_t waits_ended_ = 0;  // The waits up to this number have a result...
  Result<void> waits_result_;      // ...which is this one.

  Turns turns_;                    // Guards everything below.
  std::optional<TableCopy> copy_;  // Empty after the tables or the replica were closed.
  std::vector<std::shared_ptr<Watched>> watched_;
  Pace pace_;
  bool is_outpaced_ = false;  // Writes have voided a build. The worker begins the next one by `pace_`.
};

}  // namespace syncline::querying
