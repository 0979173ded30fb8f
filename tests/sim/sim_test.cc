// Tests the simulator: honest runs must pass, and planted defects must be found.
#include "tests/sim/sim.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <string>
#include <vector>

#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

constexpr std::uint64_t blocks = 8;

unsigned long long n(std::uint64_t value) { return value; }

// Describes a failed run: how to repeat it, and a smaller run that fails, too.
std::string describe(const Sim& sim, const SimOptions& options) {
  return replay(options) + "\n" + *sim.violation() + "\nsmaller: " + replay(shrink(options));
}

class Simulation : public testing::TestWithParam<std::uint64_t> {
 public:
  // Expects that each mark was reached, if enough seeds ran: two blocks of `make test-full`.
  static void TearDownTestSuite() {
    if (seeds_run < 250) return;
    for (std::size_t i = 0; i < mark_count; ++i) {
      if (is_rare(static_cast<Mark>(i))) continue;
      if (static_cast<Mark>(i) == Mark::sequence_moved) continue;  // It has its own test.
      if (static_cast<Mark>(i) == Mark::pass_sliced) continue;     // So has this one.
      // This one is too rare for two blocks. tests/regress has cases for it.
      if (static_cast<Mark>(i) == Mark::divergence_repaired) continue;
      EXPECT_GT(marks.counts[i], 0U) << name(static_cast<Mark>(i)) << " was never reached";
    }
  }

 protected:
  static inline std::uint64_t seeds_run = 0;
  static inline Marks marks;
};

// Machines are disconnected, crash, go back to older disks, are copied, sleep, and wait for slow disks. They
// receive damaged, repeated and old frames. After every event all checks hold. When the faults end, connected
// machines agree within ten ticks, and then all do.
//
// In some runs, a peer lies or a machine continues from a snapshot of its memory. Then fewer checks apply;
// see sim.h.
TEST_P(Simulation, ConvergesThroughChaos_R_AE_3) {
  const std::clock_t began = std::clock();
  SimCounts total;
  const std::uint64_t seeds = test_scale() == Scale::small ? 3 : scaled(125);
  for (std::uint64_t i = 0; i < seeds; ++i) {
    SimOptions options{.seed = GetParam() * seeds + i + 1,
                       .events = test_scale() == Scale::deep ? 20'000U : 10'000U};
    // Each event takes twice as long.
    if (writes_sequences(options.seed) || writes_documents(options.seed)) options.events /= 2;
    Sim sim(options);
    const bool held = sim.run();
    total.add(sim.counts());
    ASSERT_TRUE(held) << describe(sim, options);
  }
  const double spent = static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
  std::printf(
      "%llu seeds, %llu frames, operations and faults, %.0f a second and core; agreement within %llu ticks, "
      "%llu with lies or dots used twice\n",
      n(seeds), n(total.events()), static_cast<double>(total.events()) / spent, n(total.calm_ticks),
      n(total.loose_ticks));
  seeds_run += seeds;
  marks.add(total.marks);
  if (test_scale() == Scale::small) return;
  for (const Fault fault : all_faults()) {
    if (fault == Fault::rot) continue;
    EXPECT_GT(total.struck[static_cast<std::size_t>(fault)], 0U) << name(fault) << " never struck";
  }
}

INSTANTIATE_TEST_SUITE_P(Block, Simulation, testing::Range<std::uint64_t>(0, blocks));

TEST(SimulationRun, PassesThatAreMergedInSlicesSurviveChaos) {
  Marks marks;
  for (std::uint64_t seed = 1; seed <= std::max<std::uint64_t>(scaled(30), 6); ++seed) {
    const SimOptions options{.seed = seed, .events = 4'000, .slices = true};
    Sim sim(options);
    ASSERT_TRUE(sim.run()) << describe(sim, options);
    marks.add(sim.counts().marks);
  }
  EXPECT_GT(marks[Mark::pass_sliced], 0U);
}

// Few seeds draw both texts and one of these faults.
TEST(SimulationRun, TextsAndListsSurviveLiesAndMovesToAFreshActor) {
  for (const auto& fault : {std::pair<Fault, std::uint64_t>(Fault::lie, 1), {Fault::resume, 50}}) {
    Marks marks;
    for (std::uint64_t seed = 1; seed <= (marks[Mark::sequence_moved] > 0 ? 36U : 300U); ++seed) {
      if (!writes_sequences(seed)) continue;
      const SimOptions options{.seed = seed, .events = 2'000, .with = {fault}};
      Sim sim(options);
      ASSERT_TRUE(sim.run()) << describe(sim, options);
      marks.add(sim.counts().marks);
    }
    EXPECT_GT(marks[Mark::sequence_moved], 0U) << name(fault.first);
  }
}

// Few seeds draw documents, defaults and one of these faults.
TEST(SimulationRun, DocumentsAndDefaultsSurviveLiesAndMovesToAFreshActor) {
  Marks marks;
  for (const auto& fault : {std::pair<Fault, std::uint64_t>(Fault::lie, 1), {Fault::resume, 50}}) {
    for (std::uint64_t seed = 1; seed <= 36; ++seed) {
      if (!writes_documents(seed) || !seeds_defaults(seed)) continue;
      const SimOptions options{.seed = seed, .events = 2'000, .with = {fault}};
      Sim sim(options);
      ASSERT_TRUE(sim.run()) << describe(sim, options);
      marks.add(sim.counts().marks);
    }
  }
  for (const Mark mark : {Mark::lie_told, Mark::work_moved, Mark::seed_repeated})
    EXPECT_GT(marks[mark], 0U) << name(mark);
}

// Leaves out snapshots, because they can take away the only other copy of the leaf.
TEST(SimulationRun, DamagedLeavesAreRepaired_R_DUR_6) {
  Marks marks;
  for (std::uint64_t seed = 1; seed <= 10 + scaled(40); ++seed) {
    const SimOptions options{
        .seed = seed, .events = 600, .without = {Fault::resume}, .with = {{Fault::rot, 100}}};
    Sim sim(options);
    ASSERT_TRUE(sim.run()) << describe(sim, options);
    marks.add(sim.counts().marks);
  }
  EXPECT_GT(marks[Mark::leaf_mended], 0U);
}

TEST(SimulationRun, ANewObstacleIsSentWithoutAnotherEvent) {
  const SimOptions options{
      .seed = 258, .events = 424, .operations = 199, .without = {Fault::replay, Fault::drift}};
  Sim sim(options);
  EXPECT_TRUE(sim.run()) << describe(sim, options);
}

TEST(SimulationRun, AHubSaysAtOnceThatItWritesAgain) {
  const SimOptions options{.seed = 794, .events = 1'315, .operations = 192, .without = {Fault::step}};
  Sim sim(options);
  EXPECT_TRUE(sim.run()) << describe(sim, options);
}

TEST(SimulationRun, ABacklogInTinyPushesArrivesInTime_R_AE_3) {
  const SimOptions options{.seed = 441, .events = 5'000};
  Sim sim(options);
  EXPECT_TRUE(sim.run()) << describe(sim, options);
}

TEST(SimulationRun, AWriterWithASeedAwaitsNoPass_R_AE_3) {
  const SimOptions options{.seed = 584, .events = 5'000};
  Sim sim(options);
  EXPECT_TRUE(sim.run()) << describe(sim, options);
}

TEST(SimulationRun, ADeviceDoesNotSpinWhileAReserveHubAwaitsItsPass) {
  const SimOptions options{.seed = 575, .events = 1'500, .devices = true};
  Sim sim(options);
  EXPECT_TRUE(sim.run()) << describe(sim, options);
}

// In both runs, a machine was set back to a snapshot. Then its changes had to move while a leaf was damaged.
TEST(SimulationRun, ChangesMoveWhileALeafIsDamaged_R_DUR_6_R_ID_4) {
  const SimOptions runs[] = {{.seed = 733, .events = 616, .with = {{Fault::rot, 100}}},
                             {.seed = 9, .events = 616, .with = {{Fault::rot, 100}, {Fault::resume, 50}}}};
  for (const SimOptions& options : runs) {
    Sim sim(options);
    EXPECT_TRUE(sim.run()) << describe(sim, options);
  }
}

TEST(SimulationRun, EqualSeedsGiveEqualRuns) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Sim once({.seed = seed, .events = 3'000});
    Sim again({.seed = seed, .events = 3'000});
    Sim another({.seed = seed + 100, .events = 3'000});
    once.run(), again.run(), another.run();
    EXPECT_EQ(once.trace_hash(), again.trace_hash());
    EXPECT_NE(once.trace_hash(), another.trace_hash());
  }
}

// A smaller run still fails, and the printed command has all options that it needs.
TEST(SimulationRun, FailingRunsShrink) {
  const SimOptions failing{.seed = 1, .events = 5'000, .defect = Defect::loses_a_frame};
  Sim sim(failing);
  ASSERT_FALSE(sim.run());
  const SimOptions smaller = shrink(failing);
  EXPECT_LT(smaller.events, failing.events / 4);
  Sim again(smaller);
  EXPECT_FALSE(again.run());
  EXPECT_LT(again.counts().events(), sim.counts().events());
  EXPECT_EQ(replay({.seed = 7, .events = 9, .operations = 3, .without = {Fault::crash}}),
            "sim_run --seed 7 --events 9 --operations 3 --without crash");
  EXPECT_EQ(replay({.seed = 7, .events = 9, .with = {{Fault::lie, 5}}, .replicas = 5}),
            "sim_run --seed 7 --events 9 --with lie=5 --replicas 5");
}

class PlantedDefect : public testing::TestWithParam<Defect> {};

// Each check must be able to fail, so each planted defect must be found.
TEST_P(PlantedDefect, IsCaught) {
  std::uint64_t caught = 0;
  std::uint64_t events = 0;
  std::string first;
  constexpr std::uint64_t seeds = 10;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Sim sim({.seed = seed, .events = 5'000, .defect = GetParam()});
    if (sim.run()) continue;
    ++caught;
    events += sim.counts().events();
    if (first.empty()) first = *sim.violation();
    if (test_scale() == Scale::small) break;
  }
  std::printf("| %-27s | %2llu | %6.0f | %.100s\n", name(GetParam()), n(caught),
              caught == 0 ? 0.0 : static_cast<double>(events) / static_cast<double>(caught), first.c_str());
  EXPECT_GE(caught, 1U);
}

INSTANTIATE_TEST_SUITE_P(Simulation, PlantedDefect, testing::ValuesIn(all_defects()),
                         [](const auto& param) { return std::string(name(param.param)); });

// Defects must also be found in runs with faults that allow fewer checks.
struct Beside {
  Defect defect;
  Fault fault;
  std::uint64_t once_in;
};

class DefectBeside : public testing::TestWithParam<Beside> {};

TEST_P(DefectBeside, IsCaught) {
  bool caught = false;
  for (std::uint64_t seed = 1; seed <= 10 && !caught; ++seed) {
    Sim sim({.seed = seed,
             .events = 5'000,
             .with = {{GetParam().fault, GetParam().once_in}},
             .defect = GetParam().defect});
    caught = !sim.run();
    if (caught)
      std::printf("%s beside %s: seed %llu, %.100s\n", name(GetParam().defect), name(GetParam().fault),
                  n(seed), sim.violation()->c_str());
  }
  EXPECT_TRUE(caught);
}

INSTANTIATE_TEST_SUITE_P(Simulation, DefectBeside,
                         testing::Values(Beside{Defect::alters_a_payload, Fault::resume, 100},
                                         Beside{Defect::forgets_a_leaf, Fault::resume, 100},
                                         Beside{Defect::forgets_the_digests, Fault::resume, 100},
                                         Beside{Defect::acknowledges_before_storing, Fault::lie, 3},
                                         Beside{Defect::skips_a_record, Fault::lie, 3},
                                         Beside{Defect::drops_wants, Fault::lie, 3}),
                         [](const auto& param) {
                           return std::string(name(param.param.defect)) + "_" + name(param.param.fault);
                         });

}  // namespace
}  // namespace syncline::sim
