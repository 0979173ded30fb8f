#include "tests/sim/defaults.h"

#include <string>

#include "crdt/bounded_logic.h"
#include "crdt/sequence/list_logic.h"
#include "crdt/sequence/text_logic.h"
#include "sync/seed.h"
#include "sync/state/keyspace_state.h"
#include "tests/sim/document_edits.h"

namespace syncline::sim {
namespace {

constexpr std::uint64_t operations_per_seed = 40;  // After so many, one more seed becomes current.

void write_default_sequences(Transaction& tx, const std::string& key, Rng& rng) {
  const std::string text = "Welcome " + std::to_string(rng.below(1'000));
  sequence::text_splice(tx, key, 0, 0, text);
  sequence::text_splice(tx, key, 1, rng.below(3), "é");
  sequence::text_mark(tx, key, {0, 3}, "size", Value(std::int64_t{1}), Expand::after);
  sequence::list_insert(tx, key, 0, Value(text));
  const std::string element = child_path(key, Type::list, sequence::list_insert(tx, key, 1, {}, Type::text));
  sequence::text_splice(tx, Place::at(element), 0, 0, text);
}

void write_defaults(Transaction& tx, const OperationLimits& limits, Rng rng) {
  for (std::uint64_t left = rng.between(1, 4); left > 0; --left) write_plain_type(tx, limits, rng);
  if (limits.has_sequences) write_default_sequences(tx, some_key(limits, rng), rng);
  if (limits.has_documents) write_default_documents(tx, some_key(limits, rng), rng);
}

}  // namespace

Finding seed_defaults(Machine& machine, KeyspaceState& keyspace, Rng& rng) {
  Run& run = machine.run;
  Engine& engine = *machine.engine;
  const std::uint64_t oldest = rng.one_in(5) ? 0 : run.counts.operations / operations_per_seed;
  const Rng content(mix(mix(run.options.seed, 0x73656564), oldest + rng.below(2)));
  bool has_failed = false;
  const auto seed = Seed::make(keyspace.name(), engine.options(), [&](Transaction& tx) {
    write_defaults(tx, run.shape.operations, content);
    has_failed = tx.failed() || bounded::read(tx, bounded_key).exists;
  });
  if (!seed || has_failed) return !seed && has_failed ? Finding() : "a seed was refused or accepted wrongly";

  const DigestPair before = engine.digests(keyspace);
  const bool was_here = engine.version(keyspace).includes(seed->version());
  const auto applied = engine.seed(keyspace, *seed);
  if (!applied &&
      (was_here || (applied.error().code != Errc::storage && applied.error().code != Errc::damaged)))
    return "a sound seed failed: " + to_string(applied.error());
  if (was_here) run.reach(Mark::seed_repeated);
  if (was_here || !applied)
    return engine.digests(keyspace) == before ? Finding() : "a seed that wasn't applied had an effect";
  if (!run.oracles.find(keyspace.name())->second.add_seed(*seed, run.shape.is_loose()))
    run.reach(Mark::seed_made_again);
  return engine.version(keyspace).includes(seed->version()) ? Finding() : "the version lacks an own seed";
}

}  // namespace syncline::sim
