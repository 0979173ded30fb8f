// Sends the results of queries, in parts, and only as fast as the caller reads.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "query/json.h"
#include "service/data/refusal.h"
#include "service/http/message.h"
#include "service/queries/allowances.h"
#include "service/queries/catalog.h"

namespace syncline::service {

// The caller for whom a stream runs.
struct ResultReader {
  QueryAllowances& allowances;
  std::string name;
  std::function<bool()> is_allowed;  // The stream ends when this returns false.
};

// A result, with the share of its memory.
struct HeldRows {
  std::shared_ptr<const Rows> rows;
  QueryAllowances::Share share;
};

// The JSON of one result.
class RowsStream final : public Stream {
 public:
  static constexpr std::size_t part_bytes = std::size_t{64} * 1024;

  // Sends `opening` before the JSON, and `closing` after it.
  RowsStream(HeldRows held, std::function<bool()> is_allowed, std::string opening, std::string closing);

  std::optional<std::string> poll() override;

 private:
  const HeldRows held_;
  const std::function<bool()> is_allowed_;
  std::string opening_;
  const std::string closing_;
  query_json::RowsWriter writer_;
};

// The server-sent events of a live query: a snapshot, and then changes. A reader that falls behind gets a new
// snapshot instead of the changes that it missed. After an error event, the stream ends.
class LiveStream final : public Stream {
 public:
  static constexpr milliseconds heartbeat{5'000};
  static constexpr std::size_t waiting_bytes_max = std::size_t{256} * 1024;

  // Throws a Refusal if the reader has too many live queries.
  explicit LiveStream(ResultReader reader);

  // Runs the query for the first time. Fails like Tables::watch(), or throws the Refusal of an allowance.
  Result<void> watch(TableCatalog::Handle tables, const Query& query);
  // Takes a call of the live query, on any thread.
  void handle_changes(const RowChanges& changes);

  void start(std::function<void()> wake) override;
  std::optional<std::string> poll() override;

 private:
  // behind -> following, when a snapshot begins. following -> behind, if too many changes wait.
  // Both -> failing -> ended.
  enum class State { behind, following, failing, ended };

  std::string next_event();
  void fail(const Refusal& refusal);

  const ResultReader reader_;
  const QueryAllowances::Share live_share_;
  TableCatalog::Handle tables_;
  std::optional<RowsStream> snapshot_;  // The one that is being sent.
  std::chrono::steady_clock::time_point heartbeat_due_;

  std::mutex mutex_;  // Guards the fields down to `failure_`.
  std::function<void()> wake_;
  State state_ = State::behind;
  HeldRows latest_;
  std::string waiting_;  // The events that lead from the last snapshot to `latest_`, and aren't sent yet.
  std::optional<Refusal> failure_;

  Subscription subscription_;  // Ends first, because its calls use the fields above.
};

// Returns the answer for a query that failed.
Refusal refusal_of_query(const Error& error);
// Returns the answer for a caller whose token or rights changed while its query ran.
Refusal access_has_changed();

}  // namespace syncline::service
