// Lets an idle link fall quiet and a busy one send in rounds, asks the peer for fresh answers, and says
// whether this hub vouches for its own. sync/session/README.md has the rules.
//
//   steady -> busy <-> quiet
//
// A link stays steady unless a device asks for a slower pace. A busy link ticks like a steady one. It is
// quiet while all keyspaces are equal and the peer owes no answer.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "sync/link/link_context.h"
#include "sync/session/push_rounds.h"
#include "sync/session/shared_keyspaces.h"

namespace syncline {

class PaceExchange {
 public:
  using Millis = std::chrono::milliseconds;

  PaceExchange(LinkContext& link, SharedKeyspaces& shared) : link_(link), shared_(shared) {}

  // Returns Hello::idle_seconds for this side.
  std::uint16_t wished_seconds() const;
  void begin(const Hello& hello, Time now);
  Pace pace() const { return pace_; }

  // ---- from the peer; the link may be outdated after those that compare ----
  void handle_bytes(Time now);
  // Notes a message of another part.
  void handle_other(bool needs_answer);
  void handle(const Tick& tick, Time now);
  Result<void> handle(std::string_view body, Time now);

  // ---- to the peer ----
  // Returns false if there is nothing to send. Call it when no other part has anything.
  bool send(Time now);
  // Returns whether send() must go first now. Steady writes may never leave the other parts with nothing.
  bool is_overdue() const { return overdue_at_ && shared_.turns() >= *overdue_at_; }
  // Tells the peer DeliveryTracker::joining() if that has changed. Call it before the first list, too.
  void follow_joining(std::uint8_t stage, Time now);
  void note_frame_sent() {
    heard_since_.reset();
    has_unanswered_tick_ = false;
  }
  void handle_timeout(Time now);
  Millis due() const { return summary_ && *summary_ == shared_.hash() ? Millis(0) : rounds_.due(); }
  // Sets the pace and the next tick after an event. `needs_ticks` speaks for the other parts.
  void follow(Time now, bool needs_ticks);

  // ---- rounds; see PushRounds ----
  // Like SharedKeyspaces::send_next(), but returns false while the messages must wait for their round.
  bool send_round(Time now);
  // Notes that a call waits for this link.
  void hurry() { rounds_.hurry(); }
  bool is_holding() const { return rounds_.is_holding(); }
  // Sets the rounds and the ticks of a link between hubs.
  void set_pace(const LinkPace& pace);

  // ---- fresh answers; see Session::probe() ----
  bool probe(std::uint64_t number);
  std::uint64_t confirmed();
  bool is_probing() { return confirmed() != probes_.wanted; }
  std::uint64_t begin_probe();
  // Returns the last probe after which the peer has said what it has.
  std::uint64_t answered();

 private:
  // The first byte of a message. The numbers are part of the protocol.
  enum class Kind : std::uint8_t { summary = 1, probe = 2, answer = 3, joining = 4, rounds = 5 };
  // The numbers of the last probes that have reached each stage.
  struct Probes {
    std::uint64_t wanted = 0;
    std::uint64_t sent = 0;
    std::uint64_t answered = 0;
    std::uint64_t confirmed = 0;
    std::uint64_t times_equal = 0;  // SharedKeyspaces::times_equal() before the answer.
    std::uint64_t told = 0;         // Like `answered`, but the peer's statuses are known to have come, too.
  };

  void say(Kind kind, std::uint64_t number, Time now);
  bool take_summary(Time now);
  void send_probe(Time now);
  void note_answer(std::uint64_t number);
  void end_round_first();
  bool send_paced_round(Time now);

  LinkContext& link_;
  SharedKeyspaces& shared_;
  Pace pace_ = Pace::steady;
  Millis pause_{0};  // Between the ticks of a quiet link.
  bool awaits_bytes_ = false;
  bool owes_summary_ = false;
  bool has_unanswered_tick_ = false;   // This side has sent no frame since the peer's last tick.
  std::optional<Millis> heard_since_;  // When the first bytes came that this side hasn't answered.
  std::optional<Digest> summary_;      // The peer's hash, if that was its last message and isn't ours yet.
  Digest considered_;                  // Our hash at the last take_summary().
  Probes probes_;
  std::uint64_t owed_answer_ = 0;  // The number of the peer's probe.
  std::uint8_t joining_ = 0;       // What the peer was told, or is owed.
  bool owes_joining_ = false;
  std::optional<std::uint64_t> overdue_at_;  // By SharedKeyspaces::turns().
  PushRounds rounds_;
  std::uint64_t own_changes_sent_ = 0;  // How many changes this replica had made at the last round.
  bool owes_interval_ = false;          // The hub hasn't heard of SessionSetup::push_interval yet.
};

}  // namespace syncline
