// All keyspaces that both ends of a link serve. Finds those where there is something to do.
//
// Nearly all may be idle, so the work must grow with what changes, not with the number of keyspaces. Only the
// busy ones have a KeyspaceSession, and one tick compares all.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "sync/link/link_context.h"
#include "sync/session/keyspace_lists.h"
#include "sync/session/keyspace_session.h"
#include "sync/session/tick_timer.h"

namespace syncline {

// Returns a keyspace's share of a tick: a hash of its name and of its digest pair on disk.
Digest tick_part(std::string_view name, const DigestPair& pair);
inline Digest tick_part(const OpenKeyspace& keyspace) {
  return tick_part(keyspace.name(), keyspace.persisted_digests());
}

class SharedKeyspaces final : public RivalOrders::Siblings {
 public:
  using Millis = std::chrono::milliseconds;

  SharedKeyspaces(LinkContext& link, EngineParts& parts);
  // Leaves all keyspaces to other links.
  void end();

  // ---- the lists of both ends ----
  const KeyspaceLists& lists() const { return lists_; }
  // Appends a keyspace to our list, and shares it if the peer's list has it.
  void list_here(OpenKeyspace& state);
  // Appends a name to the peer's list, and shares `here` if our list has it. Fails like
  // KeyspaceLists::offer().
  Result<void> list_there(std::string_view name, OpenKeyspace* here, const std::optional<Digest>& hash,
                          Access access);
  // Takes a keyspace off our list. If it is shared, ends that and keeps the peer's entry as an offer. Returns
  // the index that it had, or KeyspaceLists::none.
  std::uint32_t unlist_here(const OpenKeyspace& state);
  // Takes a name that isn't shared off the peer's list. Fails like KeyspaceLists::withdraw_offer().
  Result<void> unlist_there(const Keyspaces::Withdrawn& withdrawn) {
    return lists_.withdraw_offer(withdrawn.name, withdrawn.index);
  }
  void move_last(std::uint32_t last, std::uint32_t place) { lists_.move_last(last, place); }
  void expect(std::size_t names) { lists_.expect(names); }
  bool empty() const { return slots_.size() == dropped_; }
  // Returns how many numbers were given out, and how many of these are no longer in use.
  std::uint32_t numbers() const { return static_cast<std::uint32_t>(slots_.size()); }
  std::size_t drops() const { return dropped_; }

  // ---- one keyspace ----
  KeyspaceSession& open(std::uint32_t number);
  // Open a keyspace by its name, or by its index in the peer's list. Return null if it isn't shared.
  KeyspaceSession* find(std::string_view name);
  KeyspaceSession* find_listed(std::uint32_t theirs);
  // Returns a keyspace's number, or KeyspaceLists::none if it isn't shared.
  std::uint32_t number_of(std::string_view name) const;
  // Returns a keyspace without opening it, or null if it is no longer shared.
  const OpenKeyspace* state_of(std::uint32_t number) const { return slots_[number].keyspace; }
  const KeyspaceTerms& terms_of(std::uint32_t number) const { return slots_[number].terms; }
  // Notes that the keyspace may have changed and may have something to send.
  void look_at(KeyspaceSession& each);
  // Like look_at(), after a push. The next look_for_changes() may have to complete it.
  void look_soon(KeyspaceSession& each);
  // Closes the keyspace if there is nothing left to do. Returns whether it did; then `each` is gone.
  bool rest(KeyspaceSession& each);

  // ---- events; the link may be outdated after those with a time ----
  // Notes what users, other sessions and the disk did to shared keyspaces since the last call.
  void look_for_changes();
  // Does only as much of that as send_next() needs.
  void call_changed();
  // Lets the acknowledgements that ride follow the frame that is leaving.
  void call_riders();
  // Lets each keyspace that isn't at rest look for something to send.
  void call_restless();
  // Returns whether a change of a third hub may give a keyspace something to send.
  bool follows_third_hubs();
  void handle_timeout(Time now);
  void handle_feed();
  // Returns when handle_timeout() is due next.
  Millis due();
  // Lets the keyspace whose turn it is send. Returns false if none has anything to send.
  bool send_next(Time now);
  // Returns how often send_next() has sent, and a count at which each waiting keyspace has had its turn.
  std::uint64_t turns() const { return turns_; }
  std::uint64_t end_of_round() const { return turns_ + link_.agenda.size(); }
  // Looks again at the keyspaces that await their first sync, because the peer vouches now.
  void review_first_syncs();

  // ---- ticks (ticks.cc) ----
  // Sends the first tick, unless that was done.
  void begin_ticks(Time now);
  bool is_ticking() const { return ticks_.has_begun(); }
  void send_tick(Time now);
  // Takes the peer's hash over all keyspaces. Returns whether it equals hash().
  bool compare(const Digest& theirs, Time now);
  // Plans a status for each keyspace in which the peer may not know our version.
  void tell_changes();
  // Returns the hash over all keyspaces, as of look_for_changes().
  const Digest& hash();
  TickTimer& ticks() { return ticks_; }
  // Notes that the peer sent a status with digests.
  void note_answer() { answers_come_ = true; }

  // ---- what is known of the peer ----
  // Returns whether all were equal at the last comparison, and unchanged until look_for_changes().
  bool are_equal() const { return unequal_ == 0; }
  // Like are_equal(), but no keyspace may have work left, and the last tick must not contradict it.
  bool are_at_rest() const { return are_equal() && restless_.empty() && silent_ticks_ == 0; }
  // Returns whether both lists have arrived, and each keyspace is equal or being compared.
  bool has_met_all() const { return is_ticking() && unmet_ == 0; }
  // Returns the numbers of the keyspaces that are being compared (lag.cc).
  std::vector<std::uint32_t> unequal();
  // Returns null unless unequal() has this number.
  const KeyspaceSession* find_unequal(std::uint32_t number) const {
    const KeyspaceSession* const each = slots_[number].session.get();
    return each != nullptr && !each->is_equal() ? each : nullptr;
  }
  // Grows whenever the peer's messages show that all are equal.
  std::uint64_t times_equal() const { return times_equal_; }
  // Returns whether the peer, a hub, lets this replica write to the keyspace and accepts its changes.
  bool accepts_changes(const OpenKeyspace& state) const;
  // Returns at least what the peer, a hub, has in a shared keyspace. Returns nothing until they have
  // compared.
  std::optional<LocalVersion> compared_version(std::uint32_t number) const;
  bool has_hub_lost_data(std::uint32_t number) const {
    return slots_[number].session != nullptr && slots_[number].session->has_hub_lost_data();
  }
  bool has_rival(const OpenKeyspace* agreed) const override;
  // See Session (lag.cc).
  PeerLag lag();
  void for_each_unequal(absl::FunctionRef<void(const std::string&, const PeerLag&)> visit);
  Version peer_version(std::string_view name);
  std::optional<PeerCopy> peer_copy(std::string_view name);
  // See Session::gaps() (gaps.cc). Returns whether a keyspace was compared and isn't equal.
  bool add_gaps(std::vector<PeerGap>& gaps);

 private:
  friend struct SessionInspector;  // For tests.

  static constexpr std::size_t meets_max = 1'024;  // How many keyspaces are compared at once.
  static constexpr std::size_t silent_ticks_max = 5;

  struct Slot {
    // unmet -> open -> resting -> open ..., and from each of them -> dropped
    enum class State : std::uint8_t {
      unmet,    // It wasn't compared yet.
      open,     // It has a session.
      resting,  // Both sides are equal, and there is nothing to do.
      dropped,  // One side withdrew it. If it is shared again, it gets a new slot.
    };

    OpenKeyspace* keyspace = nullptr;
    KeyspaceTerms terms;
    std::uint32_t theirs = 0;  // Its index in the peer's list.
    State state = State::unmet;
    bool follows_third_hubs = false;
    Digest counted;                            // Its part of `tick_sum_`.
    std::unique_ptr<KeyspaceSession> session;  // Null unless open.
    KeyspaceSession::Kept kept;                // Empty while open.
  };

  void share(OpenKeyspace& state, const KeyspaceLists::Match& match);
  void unshare(Slot& slot);
  void leave(const Slot& slot) const;
  bool is_dropped(std::uint32_t number) const { return slots_[number].state == Slot::State::dropped; }
  KeyspaceSession& open_slot(Slot& slot);
  KeyspaceSession* find_number(std::uint32_t number);
  const KeyspaceSession* find_open(const OpenKeyspace* state) const;
  void count_soon(const Slot& slot);
  void finish_count();
  void schedule(KeyspaceSession& each);
  void schedule_soon(KeyspaceSession& each);
  void finish_schedule();
  void collect_expired();

  // ---- ticks.cc ----
  void handle_equal_tick(Time now);
  void handle_unequal_tick();
  bool meet_next();
  void doubt(bool silent);

  LinkContext& link_;
  EngineParts& parts_;
  KeyspaceLists lists_;
  std::deque<Slot> slots_;                   // By number.
  absl::btree_set<std::uint32_t> restless_;  // Those that aren't at rest. Looked at with each tick.
  std::size_t unequal_ = 0;                  // How many aren't known to be equal.
  std::size_t unmet_ = 0;                    // How many weren't compared yet.
  std::size_t dropped_ = 0;                  // How many slots are out of use.
  std::set<std::string> to_ask_again_;       // Dropped keyspaces about whose version we had asked.
  std::uint64_t changes_seen_;               // Place in the engine's KeyspaceWork::changes.
  std::uint64_t members_seen_;               // ListedMembers::revision when the list was last looked at.

  // Puts off hashing and scheduling the keyspace that changed last, until a caller needs the result.
  struct Uncounted {
    std::uint32_t number = KeyspaceLists::none;
    DigestPair digests;
  };
  Uncounted uncounted_;
  std::uint32_t unscheduled_ = KeyspaceLists::none;
  std::size_t following_third_hubs_ = 0;

  std::uint64_t turns_ = 0;
  TickTimer ticks_;
  std::uint64_t times_equal_ = 0;
  Digest tick_sum_;                 // Hash over all; see `uncounted_`.
  bool tells_unmet_ = false;        // Ticks differed, so each unmet keyspace needs a status.
  std::uint32_t next_unmet_ = 0;    // All before this one were met.
  std::size_t meets_left_ = 0;      // How many to meet before the next tick, however slowly the peer answers.
  bool answers_come_ = false;       // The peer sent digests since its last tick that differed.
  std::size_t unequal_ticks_ = 0;   // Decides which keyspaces repeat their question.
  std::size_t silent_ticks_ = 0;    // Ticks in a row that differed for no known reason: see doubt().
  std::uint32_t next_doubted_ = 0;  // The keyspace whose status doubt() sends next.
};

}  // namespace syncline
