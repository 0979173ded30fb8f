// Plays seeds of a program whose threads are interleaved; see store/core/access/README.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace syncline::interleavings {

struct Program {
  // Plays one seed. Its files go into `folder`.
  void (*play)(std::uint64_t seed, const std::string& folder);
  // A seed that leaves something behind in its process needs its own, or the next one wouldn't replay.
  std::uint64_t seeds_in_process = 1;
};

struct Verdict {
  std::string failure;      // Names the first seed that failed, and why. Empty if none did.
  std::uint64_t trace = 0;  // Of the last seed. It is equal if the threads switched at the same steps.
};

// Plays the seeds in child processes, until one fails, hangs or crashes.
Verdict search(const Program& program, std::uint64_t first, std::uint64_t count);
// Runs the tests, or searches the seeds that the arguments name. Returns the status of the process.
int run_main(const Program& program, int argc, char** argv);

// ---- for a program ----
[[noreturn]] void fail(std::string_view why);
inline void expect(bool is_true, std::string_view otherwise) {
  if (!is_true) fail(otherwise);
}

}  // namespace syncline::interleavings
