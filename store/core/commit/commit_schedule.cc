#include "store/core/commit/commit_schedule.h"

namespace syncline {
namespace {

// How long votes of others and decisions wait for the next vote of this replica. Voters learn of a decision
// by the votes. Other replicas hear of it only when it is on a voter's disk.
constexpr std::chrono::milliseconds vote_patience{10};
constexpr std::chrono::milliseconds vote_patience_if_awaited{1};

}  // namespace

CommitSchedule::Plan CommitSchedule::plan(const Situation& situation) {
  Plan plan{.action = Action::nothing, .urgency = situation.urgency, .step = situation.step};
  is_put_off_ = false;
  if (plan.step == Council::Step::proposed) {
    if (situation.sends_proposal) {
      wait_ = Wait::for_links;
    } else {
      plan.step = Council::Step::spoken;
    }
  }
  if (situation.urgency == Urgency::with_next_vote && plan.step != Council::Step::spoken &&
      situation.can_write && !situation.is_moving && situation.has_only_votes) {
    plan.action = Action::await_vote;
    return plan;
  }
  if (wait_ == Wait::for_links) {  // The proposal no longer waits, so it is a vote like any other.
    wait_ = Wait::none;
    plan.step = Council::Step::spoken;
  }
  const bool hurries =
      plan.step == Council::Step::spoken || situation.urgency == Urgency::now || situation.is_moving;
  if (situation.can_write) plan.action = hurries || window_.is_full() ? Action::commit : Action::gather;
  return plan;
}

CommitSchedule::Sequel CommitSchedule::follow_up(const Plan& plan, const Outcome& outcome) {
  Sequel sequel;
  if (plan.action == Action::await_vote && !outcome.has_answered) {
    if (wait_ == Wait::none) wait_ = Wait::for_vote;
    sequel.patience = plan.step == Council::Step::awaited ? vote_patience_if_awaited : vote_patience;
    return sequel;
  }
  // After a failure, the council would write the same vote again at once. The next call tries that.
  if (!outcome.has_answered && (plan.step == Council::Step::none || outcome.has_failed)) return sequel;
  sequel.wakes_links = true;
  if (plan.action == Action::await_vote) {
    sequel.again = Urgency::when_due;  // A peer waits for the answer.
    return sequel;
  }
  owes_look_ = !outcome.has_answered && plan.urgency == Urgency::with_next_vote;
  if (!owes_look_) sequel.again = plan.urgency;  // Commits answers and decisions like any other change.
  return sequel;
}

bool CommitSchedule::begin_commit() {
  wait_ = Wait::none;
  return window_.close();
}

CommitSchedule::State CommitSchedule::state() const {
  if (wait_ == Wait::for_links) return State::sending_proposal;
  if (wait_ == Wait::for_vote) return State::awaiting_vote;
  if (window_.due()) return State::gathering;
  return owes_look_ ? State::sending_vote : State::idle;
}

}  // namespace syncline
