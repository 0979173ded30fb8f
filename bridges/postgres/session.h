// The work of a bridge from its connecting to the first failure. bridges/postgres/README.md has the rules.
//
// Internal to bridges/postgres/.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bridges/postgres/binding/claims.h"
#include "bridges/postgres/edits/judge.h"
#include "bridges/postgres/progress.h"
#include "bridges/postgres/rows/change_stream.h"
#include "bridges/postgres/rows/row_writer.h"
#include "bridges/postgres/rows/sweep.h"

namespace syncline::postgres {

// Works in rounds. Each judges waiting edits, reads one snapshot, and writes it to the keyspaces.
class BridgeSession {
 public:
  static constexpr std::chrono::seconds round_period_max{5};

  // Connects, checks the database and creates the slot. All arguments must outlive this object.
  BridgeSession(Replica& replica, const PostgresOptions& options, const Layout& layout, Alarm& alarm,
                SharedProgress& progress);

  // Returns false if a lock on a table kept it from reading.
  bool run_round();
  // Waits until the next round is due.
  void rest();

 private:
  using Judged = std::map<std::string, JudgedRecords>;

  Catalog open_catalog();
  ChangeStream open_stream();
  void renew_writer();
  Judged judge_waiting_edits();
  void judge_keyspace(Judge& judge, const std::string& name, Clock::time_point until, JudgedRecords& judged);
  void take_verdict(const std::string& name, const StoredEdit& edit, const Judge::Verdict& verdict,
                    JudgedRecords& judged);
  void postpone(const std::string& name, const StoredEdit& edit, const EditRecord& record,
                const Later& later);
  Answers lock_and_look();
  bool begin_snapshot();
  void take_snapshot(const Rows& text);
  void follow_catalog(const Rows& shapes);
  bool may_have_moved(const std::string& key, const Row& row);
  void plan_sweeps();
  void sweep(const Table& table);
  void sweep_all();
  bool is_behind() const;
  void publish(Clock::time_point began, const RowWriter::Tally& tally);
  void show_obstacle(std::string obstacle);

  Replica& replica_;
  const PostgresOptions& options_;
  const Layout& layout_;
  Alarm& alarm_;
  SharedProgress& progress_;

  Connection reader_;     // Has the snapshot.
  Connection writer_;     // Commits edits and markers.
  std::string database_;  // Its identity.
  std::vector<TableShape> shapes_;
  Catalog catalog_;
  Scratch scratch_;
  Marks marks_{scratch_};
  Claims claims_;
  ChangeStream stream_;
  Backlog backlog_;
  DocumentChanges changes_{replica_, layout_, alarm_, scratch_, marks_, backlog_};
  Sweep sweep_{scratch_};
  RowWriter rows_{replica_, scratch_, marks_, backlog_, changes_};
  Clock::time_point next_sweep_;
  std::optional<Clock::time_point> locked_since_;
  bool was_behind_ = false;     // The last round has left changes of the database unread.
  bool doubts_writer_ = false;  // An edit has met a fault of the setup on this connection.
  Clock::time_point next_renewal_;
};

}  // namespace syncline::postgres
