// Ends the doubts of a member (sync/doubts.h): it catches up with the other members in the background.
//
// First it catches up in the list of members. The members that answer have listed their keyspaces before, so
// it knows then which keyspaces it may have had. Then it catches up in each of them. A keyspace that isn't
// open here stays in doubt as long as a member has it, unless this member doesn't count for it.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "store/core/commit/committer.h"
#include "store/members/majority_round.h"
#include "store/members/member_watch.h"
#include "sync/record.h"

namespace syncline {

class Recovery {
 public:
  // A device asks its hub once for each round, and shares CountTalk::questions_max with its callers.
  static constexpr std::size_t rounds_max = 32;
  // After this time, a round gives way to keyspaces that wait, and those that were passed over get a look.
  static constexpr std::chrono::milliseconds patience{1'000};

  Recovery(const Members& list, Committer& committer, Links& links, ReplicaLog& log)
      : list_(list), committer_(committer), links_(links), log_(log) {}

  // Returns the doubts of a store that is being opened.
  static Doubts doubts_of(const Head& head);
  // Hands the doubts to the engine. Stores them unless they are those of `stored`.
  void begin(const WriteAccess& access, Doubts doubts, std::string_view stored);

  // Begins again, because a peer has shown that this store went back in time.
  void doubt_everything(const WriteAccess& access);
  // Puts a member's keyspaces in doubt. Call it before they are dropped, and before the member begins to
  // count for them: the doubts then reach the disk no later than that change. Fails if the disk does.
  Result<void> doubt(const WriteAccess& access, std::span<const std::string> keyspaces);

  // Asks members, and ends the doubts that their answers allow. Does nothing if `cause` is a link that can't
  // bring an answer.
  void tend(const WriteAccess& access, const LinkState* cause);
  // Stores what is left of the doubts, and ends all questions.
  void close(const WriteAccess& access);

 private:
  struct Round {
    std::unique_ptr<MajorityRound> questions;
    bool is_open = false;  // The keyspace was open when the round began. Otherwise it asks about the list.
  };

  void restart();
  void announce_recovered(const WriteAccess& access, std::string_view keyspace);
  void name_keyspaces(const WriteAccess& access);
  void end_foreign_doubts(const WriteAccess& access);
  void begin_rounds(const WriteAccess& access);
  bool end_rounds(const WriteAccess& access);
  Result<void> save(const WriteAccess& access);

  const Members& list_;
  Committer& committer_;
  Links& links_;
  ReplicaLog& log_;

  MemberWatch members_;
  std::unique_ptr<MajorityRound> of_list_;  // While everything is in doubt.
  std::map<std::string, Round, std::less<>> rounds_;
  bool has_sorted_out_ = false;  // end_foreign_doubts() has run since restart().
  std::string last_begun_;       // Rounds begin in the order of the names.
  std::chrono::milliseconds turns_at_{0};
  std::optional<std::chrono::milliseconds> save_at_;  // Empty while the store has the doubts.
};

}  // namespace syncline
