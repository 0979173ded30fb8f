// What a counter that is used alone knows of one actor's dots.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "causal_context.h"
#include "counter_logic.h"

namespace syncline::counter {

// A live dot of a counter, without its actor. It is a share if `owner` is that actor, and else a floor.
struct Entry {
  std::uint64_t counter = 0;
  ActorId owner;
  Totals totals;

  friend bool operator==(const Entry&, const Entry&) = default;
};

// The counters that were seen of one actor, and those of them that are live. Usually these are one interval
// and one share, which need no memory of their own. A copy takes constant time.
class ActorDots {
 public:
  ActorDots() = default;
  // Takes plain dots. The counter of the share is among those seen, or 0 if there is no share.
  ActorDots(IntervalSet::Interval seen, const Entry& share)
      : newest_(seen), share_counter_(share.counter), share_payload_(share.totals) {}
  // Takes any dots. `seen` isn't empty, and includes `live`, which is sorted by counter.
  ActorDots(const ActorId& actor, const IntervalSet& seen, std::vector<Entry> live);

  bool empty() const { return newest_.last == 0; }
  // Returns whether newest_seen() and share() say all.
  bool is_plain() const { return rest_ == nullptr; }
  // Returns whether there are no gaps and no older shares. That holds at the actor's own replica.
  bool is_regular() const { return is_plain() || rest_->has_only_floors; }

  IntervalSet::Interval newest_seen() const { return newest_; }
  IntervalSet seen() const;
  // Returns the counter of the newest share, or 0 if there is none, and the content of its payload.
  std::uint64_t share_counter() const { return share_counter_; }
  const Totals& share_payload() const { return share_payload_; }
  Share share() const {
    Share share{share_counter_, share_payload_.at == 0, share_payload_};
    if (share.fresh_base) share.totals.at = share_counter_;
    return share;
  }
  // Returns the floors and the older shares, sorted by counter.
  std::span<const Entry> others() const { return rest_ ? rest_->live : std::span<const Entry>(); }

  // Counts `by` under the next dot, and makes the empty `delta` repeat all that the actor has written.
  // Returns false, and changes nothing, if a total would overflow or the dots aren't regular.
  bool add(ActorDots& delta, std::int64_t by);

  // Merges dots of the same actor. Returns false, and changes nothing, if a dot has two contents.
  bool merge(const ActorId& actor, const ActorDots& other);

 private:
  // Never changes, so that copies share it.
  struct Rest {
    IntervalSet gone;  // The counters below `newest_` that were seen and aren't live.
    std::vector<Entry> live;
    bool has_only_floors = false;  // All else that was seen lies in `newest_`, and there is no older share.
  };

  void set_share(std::uint64_t counter, const Totals& payload) {
    share_counter_ = counter;
    share_payload_ = payload;
  }
  bool covers(std::uint64_t counter) const { return newest_.first <= counter && counter <= newest_.last; }
  std::vector<Entry> live(const ActorId& actor) const;
  bool merge_any(const ActorId& actor, const ActorDots& other);

  IntervalSet::Interval newest_{1, 0};  // Ends at the greatest counter. Live dots count as seen, too.
  std::uint64_t share_counter_ = 0;
  Totals share_payload_;
  std::shared_ptr<const Rest> rest_;
};

inline bool ActorDots::add(ActorDots& delta, std::int64_t by) {
  Totals next = share().totals;
  if (!is_regular() || !next.add(by)) return false;
  set_share(++newest_.last, next);
  delta.newest_ = {next.at != 0 ? next.at : newest_.last, newest_.last};
  delta.set_share(newest_.last, next);
  if (rest_) delta.rest_ = rest_;
  return true;
}

}  // namespace syncline::counter
