// What a session has produced and its caller hasn't polled yet: frames for the peer, and events.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sync/session.h"
#include "wire/codec.h"

namespace syncline {

// Returns whether the sender of this message waits for a sign of life.
inline bool needs_answer(const Message& message) {
  const auto* const status = std::get_if<Status>(&message);
  return status == nullptr || status->reply || status->question != 0;
}

class Outbox {
 public:
  static constexpr std::size_t events_max = 4'096;  // Beyond this, the oldest event is dropped.

  explicit Outbox(const WireLimits& limits) : encoder_(limits) {}

  // ---- frames ----
  void compress_chunks() { encoder_.compress_chunks(); }
  void send(const Message& message);
  // Sends a FeatureMessage.
  void send_feature(std::uint8_t type, std::string_view body);
  // Returns the caller's mistake that ends the session, such as limits that a message doesn't fit.
  const std::optional<Error>& mistake() const { return mistake_; }
  void note_mistake(Error mistake) {
    if (!mistake_) mistake_ = std::move(mistake);
  }
  // Returns whether more than acknowledgements and messages of the pace were sent since the last call.
  bool take_needs_answer() { return std::exchange(needs_answer_, false); }
  std::size_t frames() const { return frames_.size(); }
  // Returns the size of all frames that were ever sent.
  std::uint64_t bytes() const { return bytes_; }
  std::optional<std::string> poll_frame();
  // Takes back all frames after the first `count`. send_withheld() queues them again.
  std::vector<std::string> withhold_after(std::size_t count);
  void send_withheld(std::vector<std::string> frames);

  // ---- events ----
  void emit(SessionEvent event);
  std::optional<SessionEvent> poll_event();

  // ---- what the peer has sent ----
  void note_arrival() { arrivals_.any = true; }
  void count_change() { ++arrivals_.changes; }
  void note_stood_in() { arrivals_.stood_in = true; }
  Arrivals take_arrivals() { return std::exchange(arrivals_, {}); }
  // Keeps only the peer's last proposal.
  void put_proposal(EarlyVote proposal) { proposal_ = std::move(proposal); }
  std::optional<EarlyVote> take_proposal() { return std::exchange(proposal_, std::nullopt); }

 private:
  void queue(std::vector<std::string> frames);

  Encoder encoder_;
  std::optional<Error> mistake_;
  std::deque<std::string> frames_;
  std::uint64_t bytes_ = 0;
  bool needs_answer_ = false;
  std::deque<SessionEvent> events_;
  Arrivals arrivals_;
  std::optional<EarlyVote> proposal_;
};

}  // namespace syncline
