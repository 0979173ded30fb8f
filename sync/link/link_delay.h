// Measures for how long data waits in the queues of a link, on its way to this replica.
//
// A status waits in the same queues, so the versions alone don't show that this replica's data is old. While
// a hub sends much, it therefore adds a *stamp* with its time every few seconds. The receiver compares each
// with the one that came fastest, so the clocks needn't agree. The clock that a hub tells at the start of the
// link counts as its first stamp, because the queues are still empty then.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace syncline {

class LinkDelay {
 public:
  using Millis = std::chrono::milliseconds;
  enum class Stamp : std::uint8_t {
    none,
    busy,  // Another stamp follows.
    last,
  };

  // Returns which stamp to send now. `bytes` is how much the link has sent in all.
  Stamp poll_stamp(std::uint64_t bytes, Millis now) {
    const bool is_busy = bytes - bytes_before_ >= busy_bytes;
    if (now < counted_since_ + interval && (is_stamping_ || !is_busy)) return Stamp::none;
    counted_since_ = now;
    bytes_before_ = bytes;
    const Stamp stamp = is_busy ? Stamp::busy : is_stamping_ ? Stamp::last : Stamp::none;
    is_stamping_ = is_busy;
    return stamp;
  }

  // Takes the first clock that the peer has told.
  void handle_first(Millis sent, Millis now) { newest_ = Heard{sent, now - sent}; }
  // Takes a stamp `busy` of the peer.
  void handle_busy(Millis sent, Millis now) {
    constexpr int drift_share = 1'000;  // The clocks may drift apart by one part in so many.
    Millis offset = now - sent;
    if (newest_ && sent >= newest_->sent)
      offset = std::min(offset, newest_->offset + (sent - newest_->sent) / drift_share);
    newest_ = Heard{sent, offset};
    is_peer_busy_ = true;
  }
  void handle_last() { is_peer_busy_ = false; }
  // Returns about how old the peer's newest message is. It is 0 while the peer sends little.
  Millis delay(Millis now) const {
    return is_peer_busy_ && newest_ ? std::max(now - newest_->offset - newest_->sent, Millis{0}) : Millis{0};
  }

 private:
  static constexpr Millis interval{2'000};
  static constexpr std::uint64_t busy_bytes = 2'048;  // In one interval.

  struct Heard {
    Millis sent;
    Millis offset;  // Our clock minus the peer's, plus the shortest way.
  };

  Millis counted_since_ = Millis::min();
  std::uint64_t bytes_before_ = 0;
  bool is_stamping_ = false;
  std::optional<Heard> newest_;
  bool is_peer_busy_ = false;
};

}  // namespace syncline
