// Remembers which dots of a keyspace may be erasures: rows that remove and write nothing.
//
// Any other change leaves a live dot in its leaf, until a later change replaces that dot. So only an erasure
// needs the recent log to tell what changed after a version; see Engine::changed_since().
//
// The set has every erasure, and may have other dots besides. Internal to sync/.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sync/state/local_version.h"

namespace syncline {

class Erasures {
 public:
  // Beyond this, the two closest ranges of an actor join. So long stretches without erasures stay known.
  static constexpr std::size_t ranges_per_actor_max = 8;
  // to_bytes() has at most this many stretches without erasures: the longest ones.
  static constexpr std::size_t stored_stretches_max = 1'024;

  void add(const IndexedRange& dots);
  // Adds the dots that `end` has and `base` lacks: all of them, or only those among `erasures`.
  void add_between(const LocalVersion& base, const LocalVersion& end);
  void add_between(const LocalVersion& base, const LocalVersion& end, std::span<const IndexedRange> erasures);
  // Takes out dots that are known to be no erasures.
  void rule_out(std::vector<IndexedRange> writes);

  // Returns the possible erasures that `end` has and `base` lacks, sorted.
  std::vector<IndexedRange> between(const LocalVersion& base, const LocalVersion& end) const;

  // Returns the dots of `version` that are no erasures, for KeyspaceRecord::writes.
  std::string to_bytes(const LocalVersion& version) const;
  // Begins with all dots of `version`, except those in the bytes of to_bytes(). Ignores malformed bytes.
  void restore(const LocalVersion& version, std::string_view bytes);

 private:
  void assign(std::vector<IndexedRange> ranges);

  std::vector<IndexedRange> ranges_;  // Sorted. No two touch.
};

}  // namespace syncline
