#include "tests/interleavings/search.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <new>

#include "tests/net/virtual/scheduler.h"
#include "tests/net/virtual/world.h"
#include "tests/support/folder.h"

namespace syncline::interleavings {
namespace {

// A child writes this, and its parent reads it, even after a crash.
struct Progress {
  std::uint64_t seed = 0;
  std::uint64_t trace = 0;
  std::array<char, 512> why{};
};

Progress& progress() {
  static Progress* const shared = [] {
    void* const page =
        ::mmap(nullptr, sizeof(Progress), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) std::abort();
    return new (page) Progress();
  }();
  return *shared;
}

// Returns the status of the child.
int play_apart(const Program& program, std::uint64_t first, std::uint64_t end) {
  const Folder folder(virt::place_for_files());
  Progress& shared = progress() = {};
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) {
    for (shared.seed = first; shared.seed < end; ++shared.seed) {
      virt::Scheduler::get().reset(shared.seed);
      program.play(shared.seed, folder / "");
      shared.trace = virt::Scheduler::get().trace();
    }
    std::_Exit(0);
  }
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) != child) std::abort();
  return status;
}

}  // namespace

Verdict search(const Program& program, std::uint64_t first, std::uint64_t count) {
  for (const std::uint64_t end = first + count; first < end; first += program.seeds_in_process) {
    const int status = play_apart(program, first, std::min(end, first + program.seeds_in_process));
    if (status == 0) continue;
    const char* const why = WIFSIGNALED(status) ? ::strsignal(WTERMSIG(status)) : progress().why.data();
    return {"seed " + std::to_string(progress().seed) + ": " + why};
  }
  return {{}, progress().trace};
}

int run_main(const Program& program, int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (argc == 1) return RUN_ALL_TESTS();
  if (argc != 3) {
    std::cerr << "usage: " << argv[0] << " [FIRST_SEED SEEDS]\n";
    return 2;
  }
  const Verdict verdict = search(program, std::stoull(argv[1]), std::stoull(argv[2]));
  if (verdict.failure.empty()) std::cout << argv[2] << " seeds pass; the last trace is " << verdict.trace;
  std::cout << verdict.failure << '\n';
  return verdict.failure.empty() ? 0 : 1;
}

void fail(std::string_view why) {
  why.copy(progress().why.data(), progress().why.size() - 1);
  std::_Exit(1);
}

}  // namespace syncline::interleavings
