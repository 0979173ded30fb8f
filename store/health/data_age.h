// Measures by how much this replica's copy of a keyspace is older than a peer's.
//
// It notes from time to time what the peer has. The age is that of the oldest note which this replica hasn't
// reached. So a transfer that advances but applies nothing doesn't lower it, and no two clocks are compared.
//
// Internal to store/ and service/.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "sync/peer_gap.h"

namespace syncline {

// A linked hub whose data is much newer than this replica's.
struct Staleness {
  static constexpr std::chrono::seconds age_max{30};

  std::string store;     // As Replica::member_id() returns it there.
  std::string keyspace;  // Empty if only the link's queue shows it.
  std::chrono::milliseconds age{0};
  std::chrono::milliseconds link_delay{0};  // How long the peer's messages wait in the link's queues.
  bool is_advancing = false;                // Something of the keyspace has just arrived.
  bool follows_outage = false;              // Most of the age has passed before the link was back.
};

// Says since when the changes may exist that a hub's messages show for the first time.
//
// That is the time of the last messages that this replica has looked at. After an outage, or when a long
// queue has just emptied, it is long ago.
class HubNews {
 public:
  using Millis = std::chrono::milliseconds;
  // After an outage, the first statuses and a short transfer get this time. Neither causes a warning.
  static constexpr Millis grace{4'000};
  struct Link {
    Millis began;
    Millis heard;  // When its last bytes came.
    Millis delay;  // How long those have waited in its queues.
  };

  explicit HubNews(Millis sent_at) : sent_at_(sent_at) {}

  // `was_stopped` says that this process hasn't run since the last look.
  void look(const Link& link, bool was_stopped, Millis now) {
    const bool is_back = std::exchange(link_began_, link.began) != link.began || was_stopped;
    if (!is_returning(now)) {
      since_ = is_back ? std::min(sent_at_, now - link.delay) : now - std::max(delay_, link.delay);
      if (is_back) back_at_ = now;
    }
    delay_ = link.delay;
    sent_at_ = link.heard - link.delay;
  }
  Millis since() const { return since_; }
  // Returns when the hub has sent the last message that came.
  Millis sent_at() const { return sent_at_; }
  Millis back_at() const { return back_at_; }
  bool is_returning(Millis now) const { return now < back_at_ + grace; }

 private:
  Millis sent_at_;
  Millis since_{0};
  Millis delay_{0};
  Millis link_began_ = Millis::min();
  Millis back_at_ = Millis::min();
};

class DataAge {
 public:
  using Millis = std::chrono::milliseconds;

  // Takes a gap of the kind `unreceived`, whose newest changes may exist since `at`.
  void look(const PeerGap& gap, Millis at) {
    const auto is_reached = [&gap](const Note& note) {
      return std::ranges::none_of(gap.next, [&](const Dot& dot) { return note.had.contains(dot); });
    };
    const Millis last_news = notes_.empty() ? at : notes_.back().at;
    std::erase_if(notes_, is_reached);
    // A long transfer holds up the peer's statuses. What it didn't bring may be as old as the last of them.
    if (notes_.empty() && last_news + Staleness::age_max < at) {
      notes_ = {{last_news, gap.surplus}, {at, gap.surplus}};
      return;
    }
    if (!notes_.empty() && (at < notes_.back().at + interval || notes_.back().had == gap.surplus)) return;
    // Without this note, the age is too low for a while, but it stays above the limit.
    if (notes_.size() == notes_max) notes_.erase(notes_.begin() + 1);
    notes_.push_back({at, gap.surplus});
  }
  Millis age(Millis now) const { return notes_.empty() ? Millis{0} : now - notes_.front().at; }

 private:
  static constexpr Millis interval{2'000};
  static constexpr std::size_t notes_max = 20;

  struct Note {
    Millis at;
    Version had;  // The peer's counters, as far as they were above ours.
  };

  std::vector<Note> notes_;  // The oldest first.
};

}  // namespace syncline
