// Decides when the engine's changes are committed.
//
// Reads no clock and calls nothing. For each round of Committer::drain(), plan() says what to do
// with the changes, and follow_up() says what comes after that.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

#include "store/core/commit/commit_window.h"
#include "sync/agreed/council.h"

namespace syncline {

class CommitSchedule {
 public:
  // idle -> gathering: an update waits for the end of ReplicaOptions::commit_window.
  // idle, gathering -> awaiting_vote: votes of others and decisions wait for this replica's next vote, which
  //     takes them to the disk.
  // any -> sending_proposal: this replica's proposal is committed as soon as the links have sent it. So all
  //     voters write at one time.
  // any -> idle: a commit begins.
  // idle -> sending_vote: this replica's vote is on disk. It looks for a decision only after a link has sent
  //     the vote, because the others wait for that. take_look() ends this state.
  enum class State { idle, gathering, awaiting_vote, sending_proposal, sending_vote };

  // How soon a caller needs the changes on disk.
  enum class Urgency {
    when_due,
    now,
    with_next_vote,  // Like `when_due`, but votes of others and decisions can wait.
  };

  // What a round finds after the council's step.
  struct Situation {
    Urgency urgency = Urgency::when_due;
    Council::Step step = Council::Step::none;
    bool can_write = true;        // There is a store, and it takes records.
    bool is_moving = false;       // See Engine::is_moving().
    bool has_only_votes = false;  // See Council::can_commit_later().
    bool sends_proposal = false;  // The council has proposed, and a link took the proposal.
  };
  enum class Action { nothing, gather, await_vote, commit };
  struct Plan {
    Action action = Action::nothing;
    Urgency urgency = Urgency::when_due;
    Council::Step step = Council::Step::none;
  };

  // What happened while a plan was carried out.
  struct Outcome {
    bool has_failed = false;    // The commit failed.
    bool has_answered = false;  // This replica made a change because a peer asked for it.
  };
  struct Sequel {
    std::optional<Urgency> again;  // The urgency of the next round, if there must be one.
    bool wakes_links = false;
    std::optional<std::chrono::milliseconds> patience;  // If set, pass it to commit_within().
  };

  // With a window of zero, updates aren't gathered.
  explicit CommitSchedule(std::chrono::milliseconds window) : window_(window) {}

  // ---- events ----
  // Counts data that was written or has arrived.
  void add(std::size_t bytes) { window_.add(bytes); }
  Plan plan(const Situation& situation);
  Sequel follow_up(const Plan& plan, const Outcome& outcome);
  // Carries out Action::gather. Returns whether due() became earlier.
  bool gather(std::chrono::milliseconds now) { return window_.open(now); }
  // Makes the next commit due after `patience`. Returns false if it is due earlier anyway.
  bool commit_within(std::chrono::milliseconds now, std::chrono::milliseconds patience) {
    return window_.open(now, patience);
  }
  // Notes that all changes are being committed. Returns whether some of them had waited.
  bool begin_commit();
  // Notes that a round was left out, because the disk was busy. The next round makes up for it.
  void put_off() { is_put_off_ = true; }
  // Returns whether a round is owed, and leaves it to the caller. Call it when a link has sent its frames.
  bool take_look() { return std::exchange(owes_look_, false) || std::exchange(is_put_off_, false); }

  // ---- queries ----
  State state() const;
  // Returns whether links can't send the news yet, and the next commit wakes them.
  bool holds_news() const { return wait_ != Wait::none; }
  // Returns whether updates return before their commit.
  bool gathers() const { return window_.gathers(); }
  // Returns whether an update can return now, before its commit.
  bool can_gather() const { return !window_.is_full(); }
  // Returns whether so much data waits that callers must wait for its commit.
  bool is_overfull() const { return window_.is_overfull(); }
  // Returns when to commit the changes that wait, or nothing.
  std::optional<std::chrono::milliseconds> due() const { return window_.due(); }

 private:
  enum class Wait { none, for_vote, for_links };

  CommitWindow window_;
  Wait wait_ = Wait::none;
  bool owes_look_ = false;  // Outlasts the states that begin before a link has sent its frames.
  bool is_put_off_ = false;
};

}  // namespace syncline
