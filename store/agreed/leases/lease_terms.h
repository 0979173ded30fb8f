// When a lease ends: for its holder, and for the replicas that wait for its key.
//
// Nobody compares clocks. Each side only measures how much time has passed, by its own clock:
//
//   holder   trusts the lease until 0.94 ttl after it sent its last renewal
//   others   may take the key after they have seen one renewal as the newest for 1.06 ttl
//
// Others can't see a renewal before it was sent. So the holder stops before another replica takes the key, as
// long as each clock runs at most 5 % too fast or too slow.
//
// Pure: the caller passes the time. It must come from a clock that also runs while the machine sleeps
// (store/agreed/leases/boot_clock.h).
//
// Internal to store/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace syncline {

// The newest renewal of a lease, as the keyspace has it.
struct Renewal {
  static constexpr std::chrono::milliseconds forever = std::chrono::milliseconds::max();

  // The counter of its dot. Each renewal has another one, even if nothing else differs.
  std::uint64_t dot = 0;
  std::chrono::milliseconds ttl{0};  // As its holder chose it, or `forever`.

  friend bool operator==(const Renewal&, const Renewal&) = default;
};

// How long the holder may trust its lease.
class HeldTerm {
 public:
  // The lease took effect. Its request was sent at `sent`.
  HeldTerm(std::chrono::milliseconds ttl, std::chrono::milliseconds sent) : ttl_(ttl), sent_(sent) {}

  std::chrono::milliseconds ttl() const { return ttl_; }
  std::chrono::milliseconds end() const { return sent_ + ttl_ * 94 / 100; }
  bool is_over(std::chrono::milliseconds now) const { return now >= end(); }
  std::chrono::milliseconds next_renewal() const { return sent_ + ttl_ / 3; }
  // A renewal took effect that was sent at `sent`. Call it only before the term is over: what has ended stays
  // ended, because its holder may have acted on it.
  void renew(std::chrono::milliseconds sent) { sent_ = sent; }

 private:
  std::chrono::milliseconds ttl_;
  std::chrono::milliseconds sent_;
};

// How long another replica must leave the key to its holder.
class SeenTerm {
 public:
  // Notes what the keyspace has now: the newest renewal, or nothing if the key is free.
  void see(const std::optional<Renewal>& newest, std::chrono::milliseconds now) {
    if (newest == newest_) return;
    newest_ = newest;
    since_ = now;
  }
  // Returns when the key is free if no renewal comes.
  std::chrono::milliseconds end() const {
    if (!newest_) return since_;
    return newest_->ttl == Renewal::forever ? Renewal::forever : since_ + newest_->ttl * 106 / 100;
  }
  bool is_over(std::chrono::milliseconds now) const { return now >= end(); }
  const std::optional<Renewal>& newest() const { return newest_; }

 private:
  std::optional<Renewal> newest_;
  std::chrono::milliseconds since_{0};  // When this replica first saw `newest_`.
};

}  // namespace syncline
