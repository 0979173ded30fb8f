// Counts very often, and writes one change for many adds:
//
//   syncline::GatheredCounter hits(stats, "hits");
//   hits.add(1);  // On any thread.
//
//   syncline::GatheredCounters rates(limits);
//   const bool is_allowed = rates.add("rate/1798876620/ada", 1).value() <= 100;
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
// thread may call a handle. All handles of a key share one sum, which is written even if they are gone.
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
  // Returns the total that this replica knows, with the adds that wait. Writes nothing. Fails like a read.
  Result<std::int64_t> seen() const;
  // Writes what is gathered, and returns the counter's total. Fails like a read.
  Result<std::int64_t> total() const;
  // Like Keyspace::flush(). Both fail once if a sum was lost, such as on a full disk. The log has its amount.
  Result<void> flush();

 private:
  Result<void> add_at_once(std::int64_t amount);

  Keyspace keyspace_;
  std::shared_ptr<GatheredSum> sum_;
  std::chrono::milliseconds window_;
};

// Like GatheredCounter, but for any number of keys, such as those of rate limits. The sums of a window become
// one change. Each update of the keyspace ends the window, so give busy counters a keyspace of their own.
//
// A kill loses the adds of the last window. A stop of the node hands them over, and Keyspace::flush() writes
// them. Both fail once if a sum was lost, such as on a full disk. Any thread may call a handle.
class SYNCLINE_EXPORT GatheredCounters {
 public:
  // A window lasts at most an hour.
  explicit GatheredCounters(Keyspace keyspace,
                            std::chrono::milliseconds window = std::chrono::milliseconds(100));

  // Adds to the PnCounter under the key, and commits nothing. Returns the total that this replica knows: it
  // has the adds that wait here, and those that peers have sent. An amount of 0 only reads.
  //
  // Takes the replica's lock only for a new key, and after another change of the key. Then it fails as the
  // update would, and counts nothing. These adds are ordinary updates: amounts beyond a million, and those to
  // a key whose last sum was lost.
  Result<std::int64_t> add(std::string_view key, std::int64_t amount) const;

 private:
  Result<std::int64_t> add_under_lock(std::string_view key, std::int64_t amount);

  Keyspace keyspace_;
  std::chrono::milliseconds window_;
};

}  // namespace syncline
