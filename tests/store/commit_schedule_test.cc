// When changes are committed: the transitions of CommitSchedule, as a table.
#include "store/core/commit/commit_schedule.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <vector>

namespace syncline::commit_schedule_test {
namespace {

using namespace std::chrono_literals;
using enum CommitSchedule::Action;
using enum CommitSchedule::State;
using enum CommitSchedule::Urgency;
using Situation = CommitSchedule::Situation;
using Step = Council::Step;

constexpr Situation an_update{.urgency = when_due};
constexpr Situation a_flush{.urgency = now};
constexpr Situation a_move{.urgency = with_next_vote, .is_moving = true, .has_only_votes = true};
constexpr Situation peers_change{.urgency = with_next_vote};
constexpr Situation peers_vote{.urgency = with_next_vote, .has_only_votes = true};
constexpr Situation a_decision{.urgency = with_next_vote, .step = Step::noted, .has_only_votes = true};
constexpr Situation awaited{.urgency = with_next_vote, .step = Step::awaited, .has_only_votes = true};
constexpr Situation own_vote{.urgency = with_next_vote, .step = Step::spoken, .has_only_votes = true};
constexpr Situation unsent{.urgency = with_next_vote, .step = Step::proposed, .has_only_votes = true};
constexpr Situation proposal{
    .urgency = with_next_vote, .step = Step::proposed, .has_only_votes = true, .sends_proposal = true};
constexpr Situation no_disk{.urgency = with_next_vote, .can_write = false, .has_only_votes = true};

constexpr CommitSchedule::Outcome fine{};
constexpr CommitSchedule::Outcome failed{.has_failed = true};
constexpr CommitSchedule::Outcome answered{.has_answered = true};
constexpr std::nullopt_t no = std::nullopt;

struct Round {
  CommitSchedule::Action action;
  CommitSchedule::Sequel sequel;
};

// Carries out one round at the time 0.
Round run(CommitSchedule& schedule, const Situation& situation, const CommitSchedule::Outcome& outcome = {}) {
  const CommitSchedule::Plan plan = schedule.plan(situation);
  if (plan.action == gather) schedule.gather(0ms);
  if (plan.action == commit) schedule.begin_commit();
  const CommitSchedule::Sequel sequel = schedule.follow_up(plan, outcome);
  if (sequel.patience) schedule.commit_within(0ms, *sequel.patience);
  return {plan.action, sequel};
}

CommitSchedule schedule_in(CommitSchedule::State state, std::chrono::milliseconds window) {
  CommitSchedule schedule(window);
  if (state == gathering) run(schedule, an_update);
  if (state == awaiting_vote) run(schedule, peers_vote);
  if (state == sending_proposal) run(schedule, proposal);
  if (state == sending_vote) run(schedule, own_vote);
  EXPECT_EQ(schedule.state(), state);
  return schedule;
}

struct Transition {
  std::chrono::milliseconds window;
  CommitSchedule::State from;
  Situation situation;
  CommitSchedule::Outcome outcome;
  CommitSchedule::Action action;
  CommitSchedule::State to;
  std::optional<std::chrono::milliseconds> due;
  bool wakes_links;
  std::optional<CommitSchedule::Urgency> again;
};

TEST(CommitSchedule, FollowsItsTable) {
  // clang-format off
  const std::vector<Transition> table{
      {0ms,  idle,             an_update,    fine,     commit,     idle,             no,   false, no},
      {0ms,  idle,             an_update,    failed,   commit,     idle,             no,   false, no},
      {0ms,  idle,             an_update,    answered, commit,     idle,             no,   true,  when_due},
      {0ms,  idle,             peers_change, fine,     commit,     idle,             no,   false, no},
      {0ms,  idle,             no_disk,      fine,     nothing,    idle,             no,   false, no},
      {50ms, idle,             an_update,    fine,     gather,     gathering,        50ms, false, no},
      {50ms, idle,             peers_change, fine,     gather,     gathering,        50ms, false, no},
      {50ms, gathering,        an_update,    fine,     gather,     gathering,        50ms, false, no},
      {50ms, gathering,        a_flush,      fine,     commit,     idle,             no,   false, no},
      {50ms, gathering,        a_move,       fine,     commit,     idle,             no,   false, no},
      {50ms, gathering,        own_vote,     fine,     commit,     sending_vote,     no,   true,  no},
      {50ms, gathering,        peers_vote,   fine,     await_vote, awaiting_vote,    10ms, false, no},
      {0ms,  idle,             peers_vote,   fine,     await_vote, awaiting_vote,    10ms, false, no},
      {0ms,  idle,             peers_vote,   answered, await_vote, idle,             no,   true,  when_due},
      {0ms,  idle,             a_decision,   fine,     await_vote, awaiting_vote,    10ms, false, no},
      {0ms,  awaiting_vote,    awaited,      fine,     await_vote, awaiting_vote,    1ms,  false, no},
      {0ms,  awaiting_vote,    an_update,    fine,     commit,     idle,             no,   false, no},
      {50ms, awaiting_vote,    an_update,    fine,     gather,     awaiting_vote,    10ms, false, no},
      {0ms,  awaiting_vote,    own_vote,     fine,     commit,     sending_vote,     no,   true,  no},
      {0ms,  awaiting_vote,    own_vote,     failed,   commit,     idle,             no,   false, no},
      {0ms,  awaiting_vote,    own_vote,     answered, commit,     idle,             no,   true,  with_next_vote},
      {0ms,  idle,             proposal,     fine,     await_vote, sending_proposal, 10ms, false, no},
      {0ms,  idle,             unsent,       fine,     commit,     sending_vote,     no,   true,  no},
      {0ms,  sending_proposal, peers_vote,   fine,     await_vote, sending_proposal, 10ms, false, no},
      {0ms,  sending_proposal, a_flush,      fine,     commit,     idle,             no,   true,  now},
      {0ms,  sending_proposal, a_flush,      failed,   commit,     idle,             no,   false, no},
      {50ms, sending_proposal, an_update,    fine,     commit,     idle,             no,   true,  when_due},
      {0ms,  sending_vote,     an_update,    fine,     commit,     sending_vote,     no,   false, no},
      {0ms,  sending_vote,     a_decision,   fine,     await_vote, awaiting_vote,    10ms, false, no},
  };
  // clang-format on
  for (std::size_t i = 0; i < table.size(); ++i) {
    SCOPED_TRACE(testing::Message() << "row " << i + 1);
    const Transition& row = table[i];
    CommitSchedule schedule = schedule_in(row.from, row.window);
    const Round round = run(schedule, row.situation, row.outcome);
    EXPECT_EQ(round.action, row.action);
    EXPECT_EQ(schedule.state(), row.to);
    EXPECT_EQ(schedule.due(), row.due);
    EXPECT_EQ(round.sequel.wakes_links, row.wakes_links);
    EXPECT_EQ(round.sequel.again, row.again);
  }
}

TEST(CommitSchedule, TooMuchDataEndsTheWindow) {
  CommitSchedule schedule = schedule_in(gathering, 50ms);
  schedule.add(std::size_t{4} << 20);
  EXPECT_EQ(run(schedule, an_update).action, commit);
  EXPECT_EQ(run(schedule, an_update).action, gather);
}

TEST(CommitSchedule, OneLinkLooksForTheDecisionAfterAVote) {
  CommitSchedule schedule = schedule_in(sending_vote, 0ms);
  EXPECT_TRUE(schedule.take_look());
  EXPECT_EQ(schedule.state(), idle);
  EXPECT_FALSE(schedule.take_look());
}

}  // namespace
}  // namespace syncline::commit_schedule_test
