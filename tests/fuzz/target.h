// Fuzz targets. Each reads bytes from outside, and expects what must hold for any of them.
//
// An ordinary test runs each target on seeds and on changed seeds (replay_test.cc). With libFuzzer, a target
// runs as long as you like (libfuzzer.cc). tests/README.md shows how to add one.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/rng.h"

namespace syncline::fuzz {

// Changes some bytes at random. They may become fewer, or a few more.
using ChangeBytes = std::function<void(std::string& bytes)>;

struct Target {
  std::string name;
  // Reads the input, and returns whether it was valid. States what must hold with EXPECT_...(). Must not
  // depend on anything else.
  std::function<bool(std::string_view input)> run;
  // Returns a valid input.
  std::function<std::string(sim::Rng& rng)> seed;
  // Changes an input. Inputs with a structure do better than this default: they correct lengths and
  // checksums.
  std::function<void(std::string& input, const ChangeBytes& change, sim::Rng& rng)> mutate =
      [](std::string& input, const ChangeBytes& change, sim::Rng&) { change(input); };
  // How long inputs get under libFuzzer. Short ones run faster.
  std::size_t bytes_max = 4'096;
};

// The targets of this program.
inline std::vector<Target>& targets() {
  static std::vector<Target> all;
  return all;
}

// Adds targets to the program. Define it outside of functions.
struct AddTargets {
  explicit AddTargets(std::vector<Target> more) {
    for (Target& target : more) targets().push_back(std::move(target));
  }
};

}  // namespace syncline::fuzz
