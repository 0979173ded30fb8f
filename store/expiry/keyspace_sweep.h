// Sweeps one keyspace: erases the keys that are over for all hubs, and writes this replica's mark.
//
// Internal to store/. Use it on one thread at a time, without the replica's lock.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/core/watch/companion.h"
#include "store/expiry.h"
#include "store/expiry/deadline_index.h"
#include "store/expiry/deadlines.h"
#include "store/health/roll_call.h"

namespace syncline::expiring {

// What the sweeps of all keyspaces share in one round.
struct SweepRound {
  Replica& replica;
  const CompanionHost& host;
  const ExpiryRules& rules;
  const std::atomic<bool>& stops;
  std::string self;
  Result<std::vector<Member>> members;
  bool may_rest = false;  // A large keyspace may leave this round out.
  bool is_ephemeral = false;
  seconds grace{0};                 // For the renewals of ephemeral hubs that are away.
  bool has_waited = false;          // The sweeps have run for that long, and a lasting hub misses no seed.
  std::vector<std::string> hubs{};  // The stores of the other hubs that it has met, or has an address of.
  std::size_t unanswered = 0;       // The addresses that it dials in vain.
  bool has_transport = false;       // Otherwise there is no roll call.
  std::optional<seconds> lone_clock{};  // See LoneClock::read().
};

class KeyspaceSweep {
 public:
  // The rules must outlive it.
  KeyspaceSweep(Keyspace keyspace, const ExpiryRules& rules);

  // Note that this key may have changed, or any. run() learns of changes in no other way.
  void note_change(std::string_view key);
  void note_all();
  // Lets other threads in between its slices. On error, the report has the reason.
  void run(const SweepRound& round);
  const ExpiryReport& report() const { return report_; }
  // Returns whether keys wait that a roll call could let this hub erase.
  bool wants_roll_call() const { return wants_roll_call_; }
  void handle_turnout(const SweepRound& round, const RollCall::Turnouts& turnouts);
  // Return since when keys wait for roll calls, and since when too few hubs answer these. Both times are on
  // the monotonic clock.
  std::optional<std::chrono::milliseconds> calling_since() const { return calling_since_; }
  std::optional<std::chrono::milliseconds> outnumbered_since() const { return outnumbered_since_; }

 private:
  enum class Role {
    alone,         // There are neither members nor other hubs. It erases by its own clock.
    first_member,  // It writes marks, and erases.
    member,        // It writes marks.
    ephemeral,     // There are no members. It erases after a roll call and the grace.
    outsider,      // A hub that isn't among the members.
    bystander,     // A device, or a hub that may lack data. It writes nothing.
    unlisted,      // One of several hubs without members. One mark keeps each from taking itself for alone.
  };
  // What the clocks of a share of the hubs had reached at the last roll call.
  struct Witnessed {
    seconds by_half = seconds::min();
    seconds by_most = seconds::min();
  };
  // The keys of one rule.
  struct Ruled {
    const ExpiryRule* rule;
    DeadlineIndex index{};
  };

  Result<void> sweep(const SweepRound& round);
  void take_role(const SweepRound& round, const ClockMarks& marks);
  seconds least_mark(const ClockMarks& marks, seconds now) const;
  // Returns up to which time the marks count, or nothing if they need no roll call.
  std::optional<seconds> witnessed(const ClockMarks& marks) const;
  bool needs_grace(const ClockMarks& marks) const;
  // Returns up to which deadlines this hub may erase.
  Times horizons(const ClockMarks& marks, seconds now) const;
  Result<void> walk_all(const SweepRound& round, const Times& until, const Time& now);
  // Returns how many keys it has read and left in place.
  Result<std::uint64_t> walk(const SweepRound& round, Ruled& ruled, const DeadlineIndex::Range& range,
                             seconds now);
  Result<void> erase(const SweepRound& round, Ruled& ruled, const std::vector<std::string>& keys);
  Result<void> mark(const SweepRound& round, const ClockMarks& marks, const Time& now);
  void describe(const SweepRound& round, const ClockMarks& marks, const Time& now);

  Keyspace keyspace_;
  ExpiryReport report_;
  Role role_ = Role::bystander;
  std::vector<std::string> others_;  // The other members that count for the keyspace.
  std::vector<Ruled> ruled_;
  Remains remains_;                               // Of all rules, after the last walk.
  Times called_{seconds::min(), seconds::min()};  // The horizons that the last roll call allows.
  Witnessed witnessed_;
  bool knows_outsider_ = false;  // Another hub is no member, so no mark has its clock.
  bool wants_roll_call_ = false;
  bool lacks_witness_ = false;  // No other hub has told its clock in the last roll call, but one should.
  bool is_last_hub_ = false;    // The last roll call had no other hub to ask.
  // These are on the monotonic clock.
  std::chrono::milliseconds next_walk_ = std::chrono::milliseconds::min();
  std::chrono::milliseconds next_mark_ = std::chrono::milliseconds::min();
  std::optional<std::chrono::milliseconds> waiting_since_;
  std::optional<std::chrono::milliseconds> calling_since_;
  std::optional<std::chrono::milliseconds> outnumbered_since_;
};

}  // namespace syncline::expiring
