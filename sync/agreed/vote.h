// How the voters of an agreed keyspace decide which change comes next.
//
// It is Paxos, one position after the other. Each voter has one vote, which only it may write and which all
// others can read. A vote says which ballots its voter ignores, and what it accepted. What a majority of the
// voters accepted in one ballot is decided.
//
//   none -> promised -> accepted -> (a higher ballot) promised -> accepted ...   until the position is
//   decided
//
// The maker of the last decision needs no promises: it may write the first ballot at once. So usually a
// decision takes one write by that voter, and one by the others. These writes overlap, because such a
// proposal may leave before its maker's disk has it.
//
// This file does no I/O, and knows nothing of keyspaces. sync/agreed/README.md explains the rules and what
// goes wrong without each of them.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/dot.h"

namespace syncline {

// One attempt to decide a position. No two voters use equal ballots.
struct Ballot {
  std::uint64_t round = 0;  // 0 is for the maker of the last decision only.
  ActorId maker;

  bool is_none() const { return *this == Ballot(); }
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

struct Vote {
  std::uint64_t position = 0;  // Which decision it is about.
  Ballot promised;             // The voter accepts nothing in lower ballots.
  Ballot accepted;             // None if the voter accepted nothing yet.
  std::string decision;        // What it accepted.

  std::string to_bytes() const;
  // Reads to_bytes(). Returns nothing if the bytes are no vote.
  static std::optional<Vote> from_bytes(std::string_view bytes);
  friend bool operator==(const Vote&, const Vote&) = default;
};

// What one voter knows about the decision at one position.
class Poll {
 public:
  // The state before the position names the voters. `last_maker` made the decision before.
  Poll(std::uint64_t position, std::vector<ActorId> voters, const ActorId& last_maker)
      : position_(position), voters_(std::move(voters)), last_maker_(last_maker) {}

  std::uint64_t position() const { return position_; }
  bool is_voter(const ActorId& actor) const;
  // Adds the newest known vote of an actor. Ignores votes about other positions, and those of non-voters.
  void add(const ActorId& actor, Vote vote);
  // Adds a vote that may never reach its voter's disk. It can be accepted, but it doesn't count. Ignores all
  // but a proposal in the first ballot of this position.
  void offer(const Vote& vote);
  // Makes the last maker ask for promises like any other voter; see FirstBallot.
  void forbid_first_ballot() { has_first_ballot_ = false; }
  // Returns whether the added vote of `actor` has accepted something.
  bool has_accepted(const ActorId& actor) const;

  // Returns what is decided, or null. All votes must be on the disks of their voters.
  const std::string* decision() const;

  // What a voter would like to have decided. An empty text means nothing.
  using Wish = absl::FunctionRef<std::string()>;
  // Returns the next vote of `self`, or nothing if its last one stands. `own` is that last one, which needn't
  // be on disk yet. With `insists`, begins a new ballot if another voter's ballot seems to be stuck.
  std::optional<Vote> next_vote(const ActorId& self, const Vote& own, Wish wish, bool insists) const;

 private:
  bool is_majority(std::size_t count) const { return 2 * count > voters_.size(); }
  void follow_others(Vote& vote) const;
  void propose(const ActorId& self, Vote& vote, Wish wish) const;

  std::uint64_t position_;
  std::vector<ActorId> voters_;
  ActorId last_maker_;
  std::vector<std::pair<ActorId, Vote>> votes_;
  std::optional<Vote> offered_;
  bool has_first_ballot_ = true;
};

// Knows at which position this run of a voter's process may use the first ballot.
//
// A crash can take a proposal that has already left. The next run must not propose something else in that
// ballot. So the ballot belongs to the one run that brought the voter's first acceptance at the position
// before to the disk.
class FirstBallot {
 public:
  // Notes that this run replaced its vote `before` by `after`.
  void note_vote(const Vote& before, const Vote& after);
  // Notes that `poll` has decided, and that `next` is the position after it.
  void note_decision(const Poll& poll, const ActorId& self, std::uint64_t next);
  // Returns the last position that was this run's, or nothing. No earlier run has proposed there or later.
  std::optional<std::uint64_t> position() const { return owned_; }
  // Returns the last position at which this run wrote the voter's first acceptance, or nothing.
  std::optional<std::uint64_t> accepted_at() const { return accepted_; }

 private:
  std::optional<std::uint64_t> accepted_;
  std::optional<std::uint64_t> owned_;
};

}  // namespace syncline
