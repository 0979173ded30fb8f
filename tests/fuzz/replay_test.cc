// Runs the targets of a program without libFuzzer, so that every compiler and every test run tries them.
#include <gtest/gtest.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <ostream>
#include <string>
#include <utility>

#include "tests/fuzz/target.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline::fuzz {

void PrintTo(const Target& target, std::ostream* out) { *out << target.name; }

namespace {

std::string current;  // The input that the target reads now.

void print_input() {
  std::fputs("The target failed for this input, in hexadecimal digits:\n", stderr);
  for (const char byte : current) std::fprintf(stderr, "%02x", static_cast<std::uint8_t>(byte));
  std::fputs("\n", stderr);
}

class EveryTarget : public ::testing::TestWithParam<Target> {
 protected:
  EveryTarget() {
    for (const int fault : {SIGABRT, SIGSEGV})
      std::signal(fault, [](int) {
        print_input();
        std::_Exit(1);
      });
  }

  // Returns whether the target found nothing wrong.
  static bool take(std::string input, bool is_valid = false) {
    current = std::move(input);
    EXPECT_TRUE(GetParam().run(current) || !is_valid) << "the input is valid";
    if (HasFailure()) print_input();
    return !HasFailure();
  }
};
INSTANTIATE_TEST_SUITE_P(Fuzz, EveryTarget, ::testing::ValuesIn(targets()),
                         [](const auto& target) { return target.param.name; });

void change_bytes(std::string& bytes, sim::Rng& rng) {
  for (std::uint64_t edits = 1 + rng.below(3); edits > 0; --edits) {
    const auto at = static_cast<std::size_t>(rng.below(bytes.size() + 1));
    const auto byte = static_cast<char>(rng.next() >> rng.below(64));
    if (at == bytes.size() || rng.one_in(3)) {
      bytes.insert(at, 1 + rng.below(8), byte);
    } else {
      bytes[at] = rng.one_in(2) ? byte : static_cast<char>(bytes[at] ^ (1 << rng.below(8)));
    }
  }
}

TEST_P(EveryTarget, TakesSeedsAndChangedSeeds) {
  for (std::uint64_t number = 0; number < 1 + scaled(100); ++number) {
    sim::Rng rng(number);
    const std::string seed = GetParam().seed(rng);
    if (!take(seed, true)) return;
    for (int change = 0; change < 30; ++change) {
      std::string input = seed;
      GetParam().mutate(
          input, [&](std::string& bytes) { change_bytes(bytes, rng); }, rng);
      if (!take(input)) return;
    }
  }
}

TEST_P(EveryTarget, TakesWhatTheFuzzerFound) {
  std::ifstream file(source_path("tests/fuzz/corpus/") + GetParam().name + ".bin", std::ios::binary);
  if (!file) GTEST_SKIP() << "no inputs are kept: run make fuzz ARGS='--keep " << GetParam().name << "'";
  ASSERT_NE(file.peek(), EOF);
  while (file.peek() != EOF) {
    std::size_t size = 0;
    for (const int shift : {0, 8, 16, 24}) size |= static_cast<std::size_t>(file.get() & 0xff) << shift;
    std::string input(size, '\0');
    ASSERT_TRUE(file.read(input.data(), static_cast<std::streamsize>(size)));
    if (!take(std::move(input))) return;
  }
}

}  // namespace
}  // namespace syncline::fuzz
