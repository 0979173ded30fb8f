// Checks a writer's own pass (sync/border/own_pass.h), which has leaves instead of rows.
//
// The payloads that this hub lacks count as one change for each key, and are judged as their chunks arrive.
// What a pass removes depends on the state that it meets, so the merge asks about each leaf that it changes.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sync/pass/staged_pass.h"
#include "sync/rules/write_check.h"
#include "sync/state/keyspace_state.h"

namespace syncline::rules {

class PassCheck {
 public:
  // The new values of one key with a schema wait in memory, up to this size.
  static constexpr std::size_t held_bytes_max = std::size_t{256} << 20;

  // Checks a chunk before it joins the pass. Fails if the keyspace's leaves can't be read.
  Result<std::optional<Breach>> add(std::shared_ptr<const WriteCheck> write_check,
                                    const KeyspaceState& keyspace, const StagedPass& pass,
                                    const StagedChunk& chunk, bool is_closing);
  // Fails with `denied` if the sender may not turn this leaf's value into the merged one.
  Result<void> check_changed(std::string_view leaf, std::string_view before, std::string_view merged) const;

 private:
  struct NewRun {
    std::string leaf;
    std::string payload;
    std::uint64_t stamp = 0;
    IndexedRange dots;  // With the pass's number for the actor.
  };

  Result<bool> hold_new(const KeyspaceState& keyspace, const StagedPass& pass, const std::string& leaf,
                        std::string_view value);
  void hold(const std::string& leaf, const IndexedLive& run);
  std::optional<Breach> check_held();

  std::shared_ptr<const WriteCheck> write_check_;
  std::vector<NewRun> held_;  // Of one key, which may continue in the next chunk.
  std::size_t held_bytes_ = 0;
};

}  // namespace syncline::rules
