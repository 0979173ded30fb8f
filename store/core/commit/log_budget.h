// Loads the recent logs of all keyspaces when they are needed, and keeps them together within a limit.
//
// A file's logs load in slices, while updates go on. No log can be cut meanwhile. So the loading keeps ahead
// of the updates, and a short run finishes it from time to time.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "store/record_store.h"
#include "sync/engine.h"

namespace syncline {

class LogBudget {
 public:
  // With zero, there is no limit for all logs together.
  explicit LogBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  bool is_loaded() const { return state_ == State::loaded; }
  // Returns whether some slices are loaded, and more must follow. Needs no lock.
  bool is_loading() const { return state_.load(std::memory_order_relaxed) == State::loading; }
  // Loads the next slice of the logs, which stay on disk when the replica is opened. Other stores than a file
  // have one slice. On error (`storage`), the engine works as if the logs had been cut, and the next call
  // tries all slices again.
  Result<void> load_slice(RecordStore& store, Engine& engine);
  // Returns whether an update must wait for load_slice().
  bool owes_slice() const;
  // Returns whether the logs must be loaded and cut before the store closes.
  bool owes_cut() const { return owes_cut_ && !is_loaded(); }
  // Counts what a record adds to the logs. Cuts them from time to time.
  void add(const Record& record, Engine& engine);
  // In memory there are no records, so the engine counts. Call tend() whenever it has events.
  void watch(Engine& engine) const {
    if (bytes_max_ > 0) engine.watch_log_growth(growth_max());
  }
  void tend(Engine& engine) {
    if (engine.take_log_growth()) cut(engine);
  }

 private:
  // on_disk -> loading -> loaded. From the first two -> failed -> loaded.
  enum class State { on_disk, loading, failed, loaded };

  Result<void> restore_slice(RecordStore& store, Engine& engine);
  std::size_t growth_max() const { return bytes_max_ / 16; }
  void cut(Engine& engine);
  bool cut_largest(Engine& engine, bool keeps_unsent) const;

  std::size_t bytes_max_;
  std::size_t grown_ = 0;  // Bytes that were added since the last cut.
  std::atomic<State> state_ = State::on_disk;
  std::uint64_t slices_ = 0;  // How many were loaded.
  bool owes_cut_ = false;
};

}  // namespace syncline
