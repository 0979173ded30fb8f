// How far a replica has come with the state that a peer sends it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "../crdt/error.h"

namespace syncline {

// An incoming pass of one keyspace. Readers see nothing of it until all of it is merged.
struct PassProgress {
  enum class Stage {
    receiving,
    merging,      // All of it is here. Only a pass that is staged on disk stays in this stage for a while.
    moving,       // Readers see it. Until its leaves have moved into place, they are a little slower.
    interrupted,  // What has arrived is kept. The pass continues when a peer is back.
    paused,       // It was dropped, mostly for lack of room. It starts again after `retry_in`.
  };

  std::string keyspace;
  Stage stage = Stage::receiving;
  std::uint64_t bytes = 0;             // Keys and values that have arrived, without compression.
  std::uint64_t bytes_per_second = 0;  // While receiving: the mean since the pass began or continued.
  // How much of the stage is done, from 0 to 1. Unknown if the sender is of an earlier version. It starts at
  // 0 again when the sender goes on to the leaves that changed during the pass.
  std::optional<double> share;
  // Why the last attempt was dropped: `disk_full`, `limit` for EngineOptions::staged_bytes_max, or the error
  // of a merge on disk. It stays during the next attempts.
  std::optional<Error> problem;
  std::chrono::milliseconds retry_in{0};
};

}  // namespace syncline
