// Runs one target with libFuzzer: NAME_fuzz --target=push [options of libFuzzer] [folders or files].
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "tests/fuzz/target.h"

using syncline::fuzz::Target;
using syncline::fuzz::targets;

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace {

constexpr std::string_view option = "--target=";  // libFuzzer ignores options with two hyphens.
constexpr std::size_t growth_max = 64;
constexpr std::uint64_t seeds_one_in = 2'000;  // A seed takes as long as many runs.

const Target* chosen = nullptr;

// Uses what libFuzzer has learned, for example the numbers with which the code compares its input.
void change_bytes(std::string& bytes) {
  const std::size_t size = bytes.size();
  bytes.resize(size + growth_max);
  bytes.resize(LLVMFuzzerMutate(reinterpret_cast<std::uint8_t*>(bytes.data()), size, bytes.size()));
}

}  // namespace

// Makes runs faster. To see where memory was allocated, set ASAN_OPTIONS=malloc_context_size=30.
extern "C" const char* __asan_default_options() { return "malloc_context_size=2:quarantine_size_mb=16"; }

// Cap'n Proto records the stack for each broken message, which takes longer than the rest of the run. The
// decoder never reads that record, and the sanitizers walk the stack by themselves.
extern "C" int backtrace(void** /*frames*/, int /*frames_max*/) { return 0; }

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  GTEST_FLAG_SET(throw_on_failure, true);  // So that a failed expectation ends the process.
  for (const std::string_view argument : std::vector<std::string_view>(*argv, *argv + *argc)) {
    if (!argument.starts_with(option)) continue;
    const auto found = std::find_if(targets().begin(), targets().end(), [&](const Target& target) {
      return target.name == argument.substr(option.size());
    });
    if (found != targets().end()) chosen = &*found;
  }
  if (chosen != nullptr) {
    // Otherwise libFuzzer cuts each input at 4 KiB. A later option of the caller still wins.
    static std::string limit = "-max_len=" + std::to_string(chosen->bytes_max);
    static std::vector<char*> arguments(*argv, *argv + *argc + 1);
    arguments.insert(arguments.begin() + 1, limit.data());
    ++*argc;
    *argv = arguments.data();
    return 0;
  }
  for (const Target& target : targets()) std::printf("%s%s\n", option.data(), target.name.c_str());
  std::exit(1);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  chosen->run({reinterpret_cast<const char*>(data), size});
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t size_max,
                                               unsigned seed) {
  syncline::sim::Rng rng(seed);
  std::string input(reinterpret_cast<const char*>(data), size);
  // A new corpus starts with an input of one byte.
  if (size <= 1 || rng.one_in(seeds_one_in)) {
    input = chosen->seed(rng);
  } else {
    chosen->mutate(input, change_bytes, rng);
  }
  return input.copy(reinterpret_cast<char*>(data), std::min(size_max, chosen->bytes_max));
}
