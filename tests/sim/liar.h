// A peer that sends well-formed nonsense: the messages decode, but their content is false.
//
// It starts like any peer. From what it receives it learns actors and leaves. Then it sends random
// versions, digests, changes, passes and acknowledgements about them.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/machine.h"
#include "wire/codec.h"

namespace syncline::sim {

class Liar : public End {
 public:
  // Connects a machine, which has no engine, to a peer. Each connection has its own `seed`.
  Liar(Run& run, const Machine& machine, std::uint64_t seed);

  Result<void> receive(std::string_view bytes) override;
  std::optional<std::string> send() override;
  void run() override;
  std::chrono::milliseconds deadline() const override { return due_; }

 private:
  // What the peer defined for a keyspace on its list, and what the liar defined for one on its own list.
  struct Heard {
    std::vector<ActorId> actors;
    Digest context;  // Of the peer's version.
  };
  struct Told {
    std::vector<ActorId> actors;
    std::map<std::uint32_t, std::uint32_t> passes;  // For each pass, the number of the next chunk.
  };

  void learn(const Message& message);
  void learn(std::uint32_t keyspace, const std::vector<ActorId>& definitions,
             const std::vector<IndexedDot>& version);
  void say(const Message& message);
  void lie();
  bool draws_runs() { return run_.shape.operations.has_sequences && !rng_.one_in(3); }

  // ---- random content ----
  std::uint32_t index_of(std::uint32_t keyspace, const ActorId& actor, std::vector<ActorId>& definitions);
  IndexedDot some_dot(std::uint32_t keyspace, std::vector<ActorId>& definitions);
  std::vector<IndexedDot> some_version(std::uint32_t keyspace, std::vector<ActorId>& definitions);
  std::uint64_t some_counter();
  std::string some_payload();
  std::vector<std::string> some_leaves();
  Digest some_digest() { return {rng_.next(), rng_.next()}; }
  RangeList some_ranges(bool with_digests);
  void lie_status(std::uint32_t keyspace);
  void lie_push(std::uint32_t keyspace);
  void lie_want(std::uint32_t keyspace);
  void lie_chunk(std::uint32_t keyspace);
  void lie_cut(std::uint32_t keyspace);
  void lie_sketch(std::uint32_t keyspace);

  // ---- runs; in liar_runs.cc ----
  std::string some_page(const Dot& dot);
  std::string some_run(Dot dot, std::uint64_t count);
  void lie_push_of_runs(std::uint32_t keyspace);
  void lie_chunk_of_runs(std::uint32_t keyspace);

  Run& run_;
  const Machine& machine_;
  Rng rng_;
  ActorId self_;
  FrameSplitter splitter_;
  Decoder decoder_;
  Encoder encoder_;
  std::chrono::milliseconds due_;
  std::deque<std::string> frames_;
  std::map<std::uint32_t, Heard> heard_;
  std::map<std::uint32_t, Told> told_;
  std::vector<Dot> dots_;              // Received from the peer.
  std::vector<std::string> leaves_;    // Received from the peer.
  std::vector<std::uint32_t> passes_;  // Passes that the peer asked for.
};

}  // namespace syncline::sim
