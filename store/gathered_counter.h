// Counts very often, and writes one change for many adds:
//
//   syncline::GatheredCounter hits(stats, "hits");
//   hits.add(1);  // On any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "keyspace.h"

namespace syncline {

class GatheredSum;

// A handle on an ordinary counter. It promises what ReplicaOptions::commit_window does: a crash loses the
// adds of the last window, and flush() says whether all are on disk.
//
// Other reads, watchers and peers see an add when its window ends. total(), an update of the keyspace, a
// flush, a wait for sync, a backup, a drop, and the end of a node or of the replica end the window early. Any
// thread may call a handle. Its copies share one sum, which is written even if all of them are gone.
class SYNCLINE_EXPORT GatheredCounter {
 public:
  // A window lasts at most an hour.
  GatheredCounter(Keyspace keyspace, std::string_view key,
                  std::chrono::milliseconds window = std::chrono::milliseconds(100));
  // A move copies, so that the old handle still works.
  GatheredCounter(const GatheredCounter&) = default;
  GatheredCounter& operator=(const GatheredCounter&) = default;
  ~GatheredCounter() = default;

  // Usually takes one atomic addition. But these adds are ordinary updates, and fail like them: those until
  // the first success, those after a sum was lost, and amounts beyond a million. An add that fails while
  // the replica closes may still count.
  Result<void> add(std::int64_t amount);
  // Writes what is gathered, and returns the counter's total. Fails like a read.
  Result<std::int64_t> total() const;
  // Like Keyspace::flush(). Both fail once if a sum was lost, such as on a full disk. The log has its amount.
  Result<void> flush();

 private:
  Result<void> add_at_once(std::int64_t amount);

  Keyspace keyspace_;
  std::shared_ptr<GatheredSum> sum_;
};

}  // namespace syncline
