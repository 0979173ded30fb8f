#include "store/core/commit/log_budget.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "store/core/commit/scrubbed_file.h"
#include "store/disk/file/sqlite_store.h"
#include "sync/engine.h"

namespace syncline {
namespace {

constexpr std::size_t log_slice_bytes = std::size_t{128} << 10;  // At most about a thousand changes.

// Returns a number below `end` that seems random.
std::uint64_t scattered(std::uint64_t time, std::uint64_t end) {
  return (time * 0x9e37'79b9'7f4a'7c15 >> 32) % std::max<std::uint64_t>(end, 1);
}

}  // namespace

Result<void> LogBudget::load_slice(RecordStore& store, Engine& engine) {
  if (const auto restored = restore_slice(store, engine); !restored) {
    state_ = State::failed;
    // The code isn't `damaged`, because peers can't restore a log.
    return failure(Errc::storage, "the log can't be read: " + restored.error().detail);
  }
  const SqliteStore* const file = as_file(&store);
  state_ = file != nullptr && file->is_loading_logs() ? State::loading : State::loaded;
  ++slices_;
  if (is_loaded()) cut(engine);
  return {};
}

Result<void> LogBudget::restore_slice(RecordStore& store, Engine& engine) {
  SqliteStore* const file = state_ == State::failed ? nullptr : as_file(&store);
  auto logs = file != nullptr ? file->load_log_slice(log_slice_bytes) : store.load_logs();
  if (!logs) return tl::unexpected(logs.error());
  if (file == nullptr) return engine.restore_logs(std::move(*logs));
  Result<void> gathered = engine.gather_logs(std::move(*logs));
  return gathered && !file->is_loading_logs() ? engine.join_logs() : gathered;
}

// The logs thus grow by at most an eighth before they can be cut.
bool LogBudget::owes_slice() const {
  return is_loading() ? slices_ * (log_slice_bytes / 8) <= grown_ : !is_loaded();
}

void LogBudget::add(const Record& record, Engine& engine) {
  const std::size_t before = grown_;
  for (const KeyspaceRecord& part : record.keyspaces)
    for (const LogRecord& entry : part.log) grown_ += entry.bytes.size() + LogScan::entry_bytes;
  if (is_loading()) {
    // No run knows what earlier ones have added. So lots decide: on average, one record wins whenever the
    // logs have grown by a sixteenth of their limit.
    const std::size_t limit =
        std::min(engine.options().log_bytes_max, bytes_max_ > 0 ? bytes_max_ : SIZE_MAX);
    owes_cut_ = owes_cut_ || scattered(record.hlc, limit / 16) < grown_ - before;
  } else if (grown_ > growth_max()) {
    cut(engine);
  }
}

void LogBudget::cut(Engine& engine) {
  grown_ = 0;
  // Cuts changes that no peer has last. While they are in the log, no other store can make them disappear.
  if (bytes_max_ > 0 && !cut_largest(engine, true)) cut_largest(engine, false);
}

// Returns whether all logs together are within their limit now.
bool LogBudget::cut_largest(Engine& engine, bool keeps_unsent) const {
  std::size_t total = 0;
  std::vector<std::pair<std::size_t, KeyspaceState*>> logs;
  for (const std::string& name : engine.keyspace_names()) {
    KeyspaceState* const keyspace = engine.find_keyspace(name);
    logs.emplace_back(engine.log_bytes(*keyspace), keyspace);
    total += logs.back().first;
  }
  std::sort(logs.begin(), logs.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
  for (const auto& [bytes, keyspace] : logs) {
    if (total <= bytes_max_) return true;
    const std::size_t excess = std::min(bytes, total - bytes_max_);
    engine.cut_log(*keyspace, bytes - excess, keeps_unsent);
    total -= bytes - engine.log_bytes(*keyspace);
  }
  return total <= bytes_max_;
}

}  // namespace syncline
