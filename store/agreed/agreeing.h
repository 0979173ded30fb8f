// Changes that the voters of a keyspace decide one after the other; see sync/agreed/council.h.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/core/commit/agreements.h"
#include "store/core/keyspaces/turn.h"

namespace syncline {

// Returns the error for a request that may have left. A failed disk then no longer means that nothing
// changed.
tl::unexpected<Error> uncertain(const Error& error);
// Fails if a system outside keeps the order of the keyspace.
Result<void> check_has_voters(const Council& council, std::string_view name);

// Asks the voters of one keyspace for one change. Each request is a round, until one takes effect.
class Agreeing {
 public:
  using Make = absl::FunctionRef<Result<Request>(const WriteAccess&)>;  // Makes a request.

  // stale -> trusted. If `make` fails, that is final only on a trusted copy.
  enum class Copy {
    stale,    // It may lack decisions from before this call.
    trusted,  // It has them all, because a request of this call took effect. Or the caller doesn't mind.
  };

  // How a call spends its time.
  using Instant = std::chrono::steady_clock::duration;
  struct Pace {
    absl::FunctionRef<Instant()> now;  // The steady clock if the call `blocks`.
    Instant end;
    bool blocks;
  };

  Agreeing(std::shared_ptr<Turns> turns, Committer& committer, Agreements& agreements, Links& links,
           KeyspaceSlot& slot, Copy copy)
      : turns_(std::move(turns)),
        committer_(committer),
        agreements_(agreements),
        links_(links),
        slot_(&slot),
        name_(slot.name),
        copy_(copy) {}

  // Makes requests until one takes effect.
  Result<void> decide(Make make, std::chrono::milliseconds timeout);
  // Like decide(), but may return nothing while the voters haven't decided. Then call it again after each
  // event and at next_look(), or call give_up().
  std::optional<Result<void>> advance(Make make, const Pace& pace);
  Instant next_look() const { return round_ ? round_->next_look : Instant::zero(); }
  // Returns what to wait for after advance() has returned nothing.
  AwaitedState decision() const;
  void give_up() {
    if (round_) end_round(false);
  }
  // Makes a request from what `write` does to this replica's copy.
  Result<Request> run(const WriteAccess& access, absl::FunctionRef<void(Update&)> write);

 private:
  // If nothing is decided in this time, another voter takes its turn. Each further try waits longer.
  static constexpr std::chrono::milliseconds first_patience{100};

  // One request, until its fate is known.
  struct Round {
    // asked -> cancelled, if its fate can't be told here
    enum class State { asked, cancelled };

    Request request;
    bool is_probe = false;  // The request is empty.
    State state = State::asked;
    std::uint64_t position = 0;  // How many decisions there were at the last look.
    std::chrono::milliseconds patience{0};
    Instant urged{0};
    Instant next_look{0};

    void begin_waiting(Instant now) {
      position = request.base;
      patience = first_patience;
      urged = now;
      next_look = now + patience;
    }
  };

  bool must_run_again(const WriteAccess& access, const Error& refusal) const;
  Result<Request> ask(Make make);
  Result<Request> publish(const WriteAccess& access, Make make) const;
  Result<void> begin_round(Make make, const Pace& pace);
  Result<Council::Fate> follow(const Pace& pace);
  Result<Council::Fate> look(const Pace& pace) const;
  Result<void> urge(const Pace& pace);
  Result<void> cancel(const Pace& pace);
  void end_round(bool was_in_vain);

  std::shared_ptr<Turns> turns_;
  Committer& committer_;
  Agreements& agreements_;
  Links& links_;
  KeyspaceSlot* slot_;
  std::string name_;
  Copy copy_;
  bool is_first_ = true;  // No round has begun yet.
  std::optional<Round> round_;
};

}  // namespace syncline
