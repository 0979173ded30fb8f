// Finds the sessions that an event concerns, so that a hub's work for it doesn't grow with its other devices.
//
// A session begins *broad*: every event concerns it, and it reads the engine's lists of changes itself. A
// replica has few such sessions. One with a device becomes *narrow* at the greeting. From then on, it hears
// only of the keyspaces that it shares or expects.
//
// Internal to sync/ and store/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "crdt/export.h"
#include "sync/beacons/beacon_table.h"
#include "sync/state/change_order.h"

namespace syncline {

class SYNCLINE_EXPORT Audiences {
 public:
  class Listener;
  using Tag = std::uint64_t;  // See Session::set_tag().
  using Tags = absl::InlinedVector<Tag, 4>;

  Audiences(ChangeOrder& changes, const BeaconTable& beacons) : changes_(changes), beacons_(beacons) {}

  void note_opened(const std::string& keyspace);
  // Notes an event that may concern every session.
  void call_all();
  // Returns whether a narrow session has got work since take_called().
  bool has_called() {
    if (!seats_.empty() || !unlisted_.empty()) spread();
    return !called_.empty();
  }
  // Returns these sessions, and with `is_for_broad` all broad ones, in ascending order.
  Tags take_called(bool is_for_broad);
  // Returns the broad sessions that have run out of frames since the last call, in ascending order. Only
  // these can have begun to wait for a change of a third hub. Keeps `but` for a later call.
  Tags take_rested(Tag but);
  // Returns the broad sessions, in any order.
  Tags broad() const;

 private:
  friend struct SessionInspector;  // For tests.

  struct Seat {
    Listener* listener = nullptr;
    std::uint32_t number = 0;  // Of the keyspace on that link.
  };
  using Seats = std::multimap<std::string, Seat, std::less<>>;
  using Listeners = std::set<Listener*>;

  // Passes new changes and beacons on to the narrow sessions that share their keyspaces. Tells all sessions
  // of changes in unlisted ones.
  void spread();

  ChangeOrder& changes_;
  const BeaconTable& beacons_;
  std::uint64_t changes_seen_ = 0;
  std::uint64_t beacons_seen_ = 0;
  Listeners broad_;
  Listeners narrow_;
  Listeners called_;
  Seats seats_;     // By keyspace.
  Seats expected_;  // By pattern.
  std::vector<Listener*> rested_;
  std::set<std::string, std::less<>> unlisted_;  // See Listener::note_unlisted().
};

// The place of one session in the audiences. It refers to shared keyspaces by their numbers on the link.
class Audiences::Listener {
 public:
  // A session that expects more patterns hears of all new keyspaces.
  static constexpr std::size_t patterns_max = 4'096;

  explicit Listener(Audiences& all) : all_(all) { all_.broad_.insert(this); }
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  void set_tag(Tag tag) { tag_ = tag; }
  // Call it before the session shares a keyspace.
  void narrow();
  bool is_narrow() const { return is_narrow_; }
  // Notes that the session has got work by a call that didn't come from its transport.
  void call() {
    if (is_narrow_) all_.called_.insert(this);
  }

  // Notes that the session has no more frames to send.
  void note_rested() {
    if (!is_narrow_ && !std::exchange(has_rested_, true)) all_.rested_.push_back(this);
  }

  // Adds a shared keyspace, under the next number.
  void join(const std::string& keyspace);
  void leave(std::uint32_t number);
  // Asks for the keyspaces that are opened later. A pattern is a name, or a prefix and a star.
  void expect(std::string_view pattern);

  // Notes that the session leaves a keyspace off its list. Its next change counts as its opening, for all
  // sessions.
  void note_unlisted(const std::string& keyspace) { all_.unlisted_.insert(keyspace); }
  void note_dropped(const std::string& keyspace) { all_.unlisted_.erase(keyspace); }

  // Return what has happened since the last call, if the session is narrow. It may have left these keyspaces.
  std::vector<std::uint32_t> take_changed() { return take(changed_); }
  std::vector<std::uint32_t> take_with_beacons() { return take(with_beacons_); }
  // A broad session gets only the unlisted keyspaces that have changed.
  std::set<std::string> take_opened() {
    return has_opened() ? std::exchange(opened_, {}) : std::set<std::string>();
  }
  bool has_opened() const {
    if (!all_.unlisted_.empty()) all_.spread();
    return !opened_.empty();
  }

 private:
  friend class Audiences;
  struct Numbers {
    std::vector<std::uint32_t> in_order;
    std::vector<bool> has;
  };

  void forget_rest();
  void add(Numbers& numbers, std::uint32_t number);
  std::vector<std::uint32_t> take(Numbers& numbers);

  Audiences& all_;
  Tag tag_ = 0;
  bool is_narrow_ = false;
  bool has_rested_ = false;             // It is in `rested_`.
  std::vector<Seats::iterator> seats_;  // By number. The end stands for a keyspace that was left.
  std::vector<Seats::iterator> patterns_;
  Numbers changed_;
  Numbers with_beacons_;
  std::set<std::string> opened_;
};

}  // namespace syncline
