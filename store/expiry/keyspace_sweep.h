// Sweeps one keyspace: erases the keys that are over for all hubs, and writes this replica's mark.
//
// Internal to store/. Use it on one thread at a time, without the replica's lock.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/expiry.h"
#include "store/expiry/deadlines.h"
#include "store/health/roll_call.h"
#include "store/watch/companion.h"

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
};

class KeyspaceSweep {
 public:
  explicit KeyspaceSweep(Keyspace keyspace)
      : keyspace_(std::move(keyspace)), report_{.keyspace = keyspace_.name()} {}

  // Lets other threads in between its slices. On error, the report has the reason.
  void run(const SweepRound& round);
  const ExpiryReport& report() const { return report_; }
  // Returns whether keys wait that a roll call could let this hub erase.
  bool wants_roll_call() const { return wants_roll_call_; }
  void handle_turnout(const SweepRound& round, const RollCall::Turnouts& turnouts);
  // Returns since when keys wait because too few hubs answer, on the monotonic clock.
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
  // A time for each kind of key.
  struct Times {
    seconds renewable;
    seconds timed;  // The key has its time in its name.

    seconds of(const ExpiryRule& rule) const { return rule.at.empty() ? timed : renewable; }
  };
  // What the clocks of a share of the hubs had reached at the last roll call.
  struct Witnessed {
    seconds by_half = seconds::min();
    seconds by_most = seconds::min();
  };
  // The keys that a walk has left in place.
  struct Remains {
    std::uint64_t keys = 0;
    std::uint64_t expired = 0;
    Times oldest{seconds::max(), seconds::max()};  // Of the deadlines that have come.
    seconds newest = seconds::min();
    seconds next = seconds::max();  // No other key is over before this time.

    void add(const ExpiryRule& rule, std::optional<seconds> deadline, seconds now);
  };

  Result<void> sweep(const SweepRound& round);
  void take_role(const SweepRound& round, const ClockMarks& marks);
  seconds least_mark(const ClockMarks& marks, seconds now) const;
  // Returns up to which time the marks count, or nothing if they need no roll call.
  std::optional<seconds> witnessed(const ClockMarks& marks) const;
  bool needs_grace(const ClockMarks& marks) const;
  // Returns up to which deadlines this hub may erase.
  Times horizons(const ClockMarks& marks, seconds now) const;
  Result<void> walk(const SweepRound& round, const ExpiryRule& rule, seconds now, Remains& remains);
  Result<void> erase(const SweepRound& round, const ExpiryRule& rule, const std::vector<std::string>& keys);
  Result<void> mark(const SweepRound& round, const ClockMarks& marks, const Time& now);
  void describe(const SweepRound& round, const ClockMarks& marks, const Time& now);

  Keyspace keyspace_;
  ExpiryReport report_;
  Role role_ = Role::bystander;
  std::vector<std::string> others_;  // The other members that count for the keyspace.
  Remains remains_;
  Times called_{seconds::min(), seconds::min()};  // The horizons that the last roll call allows.
  Witnessed witnessed_;
  bool knows_outsider_ = false;  // Another hub is no member, so no mark has its clock.
  bool wants_roll_call_ = false;
  bool lacks_witness_ = false;        // No other hub has told its clock in the last roll call.
  std::optional<DigestPair> walked_;  // The keyspace at the start of that walk.
  // These are on the monotonic clock.
  std::chrono::milliseconds next_walk_ = std::chrono::milliseconds::min();
  std::chrono::milliseconds next_mark_ = std::chrono::milliseconds::min();
  std::optional<std::chrono::milliseconds> waiting_since_;
  std::optional<std::chrono::milliseconds> outnumbered_since_;
};

}  // namespace syncline::expiring
