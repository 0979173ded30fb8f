// Random writes with every data type, and with one that this build doesn't know.
#pragma once

#include <cstdint>
#include <string>

#include "crdt/leaf_key.h"
#include "sim/disk.h"
#include "sim/rng.h"
#include "sync/engine.h"
#include "tests/sim/oracle.h"

namespace syncline::sim {

// A type of a newer peer: this build must store, digest and forward its leaves.
inline constexpr Type made_up_type{77};

// If dots may be used twice, each change adds a number to this set. Nothing is removed from it.
inline constexpr std::string_view journal_key = "journal";
// The key of the only bounded counter.
inline constexpr std::string_view bounded_key = "bounded";

// Reads an engine's leaves for the functions of the data types.
class EngineReader {
 public:
  EngineReader(const Engine& engine, const KeyspaceState& keyspace) : engine_(engine), keyspace_(keyspace) {}

  template <class See>
  void for_each_live(std::string_view leaf, See&& see) const {
    if (const auto found = engine_.find(keyspace_, leaf); found && *found)
      engine_.for_each_live(keyspace_, **found, see);
  }
  template <class Visit>
  void scan(std::string_view prefix, Visit&& visit) const {
    scan_from(prefix, prefix, visit);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, Visit&& visit) const {
    std::vector<LiveDotView> live;
    const auto read =
        engine_.scan(keyspace_, from, [&](std::string_view leaf, std::string_view value) -> bool {
          if (!leaf.starts_with(prefix)) return false;
          live.clear();
          engine_.for_each_live(keyspace_, value, [&](const LiveDotView& dot) { live.push_back(dot); });
          return visit(leaf, std::span<const LiveDotView>(live));
        });
    SYNCLINE_ASSERT(read.has_value());
  }

 private:
  const Engine& engine_;
  const KeyspaceState& keyspace_;
};

struct OperationLimits {
  std::uint64_t keys = 2;
  std::size_t value_bytes_max = 40;
  bool has_sequences = false;  // Some writes edit texts and lists.
  bool has_documents = false;  // Some writes edit documents.
  bool has_defaults = false;   // Some writes are seeds; see defaults.h.
};

// Returns one of the keys that most writes use.
std::string some_key(const OperationLimits& limits, Rng& rng);
// Makes one write of a type other than a text, a list or a document. It may fail the transaction.
void write_plain_type(Transaction& tx, const OperationLimits& limits, Rng& rng);

// Commits a transaction with one to three writes, and checks that they can be read. Some transactions are
// abandoned or fail; these must leave nothing behind. Returns what is wrong, or nothing.
//
// `disk` is the engine's, or null. Its reads may fail until the commit. `view` is the replica's and must be
// up to date. `oracle` records the change. If `loose`, dots may be used twice, and the oracle records less.
Finding operate(Engine& engine, KeyspaceState& keyspace, Time now, std::uint32_t replica,
                const OperationLimits& limits, Disk* disk, Rng& rng, Oracle& oracle, Oracle::View& view,
                bool loose);

}  // namespace syncline::sim
