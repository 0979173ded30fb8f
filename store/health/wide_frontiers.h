// Finds the keyspaces in which a relay should write a mark, because many writers are concurrent.
//
// Rounds make changes concurrent, and each change names the whole frontier on which it depends. A mark
// depends on all of it, so later changes name only the mark.
//
// Internal to the library. Look at it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace syncline {

class Engine;

class WideFrontiers {
 public:
  using Millis = std::chrono::milliseconds;
  // A mark costs about as much as so many dependencies in each of as many changes.
  static constexpr std::size_t frontier_max = 8;

  struct Found {
    std::vector<std::string> to_mark{};
    bool is_busy = false;  // Some keyspace gets enough changes for marks, so look again in this round.
  };

  explicit WideFrontiers(Millis round) : round_(round) {}

  // Each of the `relays` writes up to two marks in a round. These alone must not call for further marks.
  void set_relays(std::size_t relays) { changes_min_ = frontier_max + 2 * relays; }
  Found look(Engine& engine, Millis now);

 private:
  // Counts the changes of one keyspace, for about a round at a time.
  struct Traffic {
    Millis since{0};
    std::uint64_t log_end = 0;  // At that time.
    bool is_busy = false;       // In the time before.
  };

  const Millis round_;
  std::size_t changes_min_ = frontier_max;
  std::uint64_t seen_until_ = 0;
  std::map<std::string, Traffic, std::less<>> traffic_;  // Of the keyspaces that have changed of late.
};

}  // namespace syncline
