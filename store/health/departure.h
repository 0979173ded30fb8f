// Decides whether a replica may go without losing data, and names what would be lost.
//
// It notes what the replica has, so that later writes don't move the goal. Each keyspace then needs an heir
// (store/dropping/copy_proof.h), and no work may be set aside.
//
//   planned -> waiting <-> decided -> ended
//      ^----- renew() -------'
//
// Two hubs that leave together must not rely on each other. So each says that it leaves before it asks.
//
// Internal to the library and service/. Look at it under the replica's lock. It may be destroyed anywhere.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "crdt/export.h"
#include "store/core/commit/aside_list.h"
#include "store/core/links/questions.h"
#include "store/delivery.h"
#include "store/dropping/copy_proof.h"
#include "store/health/lasting_copies.h"
#include "store/health/sync_point.h"

namespace syncline {

class SYNCLINE_EXPORT Departure {
 public:
  enum class Kind : std::uint8_t {
    stop,      // A hub only has to acknowledge the replica's own writes; but see `ends_copy`.
    leave,     // The copy goes. A hub also tells its peers, and waits for each linked hub that lacks data.
    question,  // Needs the proof of `leave`, but tells no peer, and the replica stays.
  };
  struct Terms {
    Kind kind = Kind::leave;
    std::optional<NodeName> node{};        // Only the links of this transport count.
    std::vector<std::string> keyspaces{};  // Empty if all count.
    bool awaits_links = true;              // It is worth waiting for a hub that has no link now.
    bool can_wait = true;                  // Otherwise, what the hubs said last must do.
    bool awaits_successor = false;         // It is worth waiting for a hub that doesn't exist yet.
    // For `stop` of a replica in memory: while hubs are linked, they must also have the data of other
    // writers.
    bool ends_copy = false;
  };
  struct Parts {
    const WriteAccess& access;
    SyncPoint::Facts facts;
    FileConnector& files;
    AsideList& aside;
    ReplicaLog& log;
    const LastingCopies& lasting;
  };
  // A hub that has sent nothing for so long during a departure may be frozen or gone.
  static constexpr std::chrono::milliseconds silence_max{2'000};

  explicit Departure(Terms terms);
  Departure(const Departure&) = delete;
  Departure& operator=(const Departure&) = delete;

  const Terms& terms() const { return terms_; }
  // Returns whether waiting longer may help. The first look notes the goals. Wake the links afterwards.
  //
  // Each answer of a hub may lead here. So unless the hubs have changed, a look ends at the first few
  // keyspaces that have made no progress, and the next look goes on behind them.
  bool look(const Parts& parts);
  // Looks at each keyspace once more, and makes last_copies(). Fails if the work that was set aside can't be
  // read.
  Result<void> decide(const Parts& parts);
  // Lets the next look note new goals. The hubs' answers stay valid.
  void renew() { state_ = State::planned; }
  // Ends the questions. If the replica `stays`, tells its peers so. Wake the links afterwards.
  void end(const Parts& parts, bool stays);

  // Returns whether a hub that stays was linked at the last look.
  bool has_hubs() const { return has_hubs_; }
  // Returns how often a keyspace was judged, which is a measure of the work.
  std::uint64_t judgements() const { return judgements_; }
  // Returns what decide() has found.
  const std::vector<LastCopy>& last_copies() const { return last_copies_; }
  // Succeeds if there are no last_copies(). Fails with `timeout` if a known hub may still take them, with
  // `denied` if hubs refuse changes or work is set aside, and otherwise with `no_peer`.
  const Result<void>& verdict() const { return verdict_; }

 private:
  enum class State : std::uint8_t { planned, waiting, decided, ended };
  // What the replica had in one keyspace, and the hub that comes closest to keeping it.
  struct Goal {
    Version version;
    CopyProof::State best = CopyProof::State::absent;
    NodeName hub{};
    NodeName straggler{};  // The last hub that still lacked the version.
    std::optional<Obstacle> refusal{};
    bool may_arrive = false;
    bool is_awaited = false;
    bool was_last = false;  // At some look, no known hub could take it.
  };
  struct Hub : AskedPeer {
    std::uint64_t frames_heard = 0;
    std::optional<std::chrono::milliseconds> heard_at{};  // At the earliest, the first look at this hub.
    bool is_silent = false;

    void listen(std::chrono::milliseconds now);
  };
  using Goals = std::map<std::string, Goal>;
  // What all goals depend on: whether a link is expected, and for each hub whether it leaves or is silent.
  using Situation = std::pair<bool, std::vector<std::tuple<Audiences::Tag, bool, bool>>>;
  // A peer tells what it got from third replicas only when it is asked, or at a tick.
  static constexpr int probes_max = 4;

  bool hands_over(const Parts& parts) const;
  bool counts(const Parts& parts, const std::string& keyspace) const;
  void plan(const Parts& parts);
  void tell_peers(Links& links, bool is_leaving) const;
  bool expects_link(const SyncPoint::Facts& facts) const;
  bool rests_on_last_words(const Parts& parts, const std::string& keyspace, const Version& version) const;
  bool follow_hubs(const Parts& parts);
  bool review_awaited(const Parts& parts, bool is_thorough);
  bool review_all(const Parts& parts);
  void judge(const Parts& parts, const std::string& keyspace, Goal& goal);
  bool awaits_same_straggler(const Parts& parts, const std::string& keyspace, const Goal& goal);
  void add_last_copy(LastCopy copy, Errc code);

  Terms terms_;
  State state_ = State::planned;
  std::optional<CopyProof> proof_;  // From the first look on, unless the replica keeps its copy.
  Goals goals_;
  std::deque<Goals::iterator> awaited_;  // In the order of their next turns.
  Situation situation_;                  // At the last look.
  std::uint64_t judgements_ = 0;
  QuestionTable<Hub> hubs_;  // Those that were linked at the last review.
  bool has_hubs_ = false;
  std::vector<LastCopy> last_copies_;
  Result<void> verdict_;
};

}  // namespace syncline
