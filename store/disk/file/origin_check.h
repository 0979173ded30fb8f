// Gives the one verdict on what a store is, from all that its opening finds. Internal to store/.
//
// The note, the seal and the witness each prove that a store is the same. Without a proof, the store gives up
// its ids and its votes, and this check looks for signs of a copy. A clean close is no evidence, because a
// backup has one, too. What counts is that no program can give a file an inode, a time of birth or a change
// time of its choice.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "store/disk/file/continuation.h"
#include "store/disk/file/vote_seal.h"
#include "store/disk/file/vote_witness.h"
#include "store/file_health.h"
#include "store/system/files.h"

namespace syncline {

struct OriginFacts {
  // Looks at the files before SQLite opens them, and fills the first group of fields.
  static OriginFacts of(const std::string& path, std::optional<std::uint64_t> start);

  std::optional<std::uint64_t> start{};  // See machine_start().
  bool is_emptied = false;
  std::optional<os::FileFacts> database{};
  std::optional<os::FileFacts> log{};
  std::optional<ContinuationNote> note{};
  std::optional<os::FileFacts> stamp{};  // The one on which the note relies.
  VoteWitness::Found witness{};

  // ---- what the store adds ----
  bool is_declared = false;
  bool is_new = false;
  bool is_backup = false;
  bool has_lost_commits = false;
  bool has_votes = false;  // Or it is a member.
  bool is_noted = false;   // The note names the store's state.
  bool note_holds = false;
  bool seal_holds = false;
  bool witness_holds = false;
  bool witness_has_other_time = false;  // See VoteWitness::has_other_time().
  std::optional<VoteSeal> seal{};
};

// Leaves StoreOrigin::lost_votes_unchanged to the store.
StoreOrigin judge_origin(const OriginFacts& facts);

}  // namespace syncline
