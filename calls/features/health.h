// Whether a replica is ready and healthy; see docs/operate/health.md. features/node.h has the wait for peers.
#pragma once

#include "calls/table.h"
#include "store/replica.h"

namespace syncline::calls {

inline void add_health_calls(CallTable& table) {
  table.choice("FindingLevel", "How a finding bears on health. A replica with only notices is healthy.",
               Values::fixed, {"notice", "warning", "error"});
  table.choice("FindingCode", "The kind of a finding.", Values::growing,
               {"disk_full",
                "disk_failed",
                "disk_hangs",
                "disk_low",
                "store_removed",
                "store_overwritten",
                "commits_lost",
                "pages_damaged",
                "values_damaged",
                "scrub_failed",
                "restored",
                "past_fault",
                "joining",
                "seed_missing",
                "hub_away",
                "hub_indirect",
                "hubs_vanished",
                "cut_off",
                "stranger_refused",
                "store_cloned",
                "peer_stalled",
                "peer_differs",
                "changes_lost",
                "work_refused",
                "work_undelivered",
                "sync_hindered",
                "pass_failed",
                "data_stale",
                "keyspace_unheld",
                "keyspaces_declined",
                "voters_missing",
                "voters_silent",
                "voters_undecided",
                "vote_lost",
                "votes_stranded",
                "founded_twice",
                "grants_undecidable",
                "grants_few_voters",
                "grants_missing",
                "grants_behind",
                "grants_outdated",
                "role_ignored",
                "eviction_stuck",
                "deletion_held",
                "deletion_failed",
                "files_no_room",
                "files_storage_failed",
                "files_held_up",
                "files_damaged",
                "files_lost",
                "files_awaited",
                "clock_wrong",
                "peer_clock_wrong",
                "member_unknown",
                "member_away",
                "members_missing",
                "credentials_expire",
                "writers_many",
                "expiry_needs_members",
                "expiry_failed",
                "expiry_late",
                "cluster_begun",
                "ids_growing",
                "ids_near_quota",
                "rights_stranded"});
  table.record(
      "Finding", "Something that is wrong with a replica, or worth knowing.",
      {{"code", "FindingCode"},
       {"level", "FindingLevel"},
       {"subject", "string", "A peer, a member or a keyspace. It is empty for this replica as a whole."},
       {"what", "string", "What is wrong, for people. It may change."},
       {"remedy", "string", "What to do, for people. It may change."},
       {"keyspace", "string?", "Of several, this is the first."},
       {"store", "string?", "The id of the peer's store."},
       {"cause", "string?", "Tells apart the findings of some codes."}});

  table.answer({"findings", "Returns what is wrong now, and what is worth knowing.", {}, "[Finding]"},
               [](const Call& call) { return findings_json(call.replica().findings()); });
  table.answer(
      {"ready", "Returns whether this replica has its cluster's data, and takes writes.", {}, "bool"},
      [](const Call& call) { return Result<bool>(call.replica().check_ready().has_value()); });
  table.answer({"backup",
                "Copies the replica to a new file. Before its first sync or write, that needs `force`.",
                {{"path"}, {"force", Takes::flag, "false"}}},
               [](const Call& call) {
                 return call.replica().backup_with(call.text("path"), {.force = call.flag("force")});
               });
  table.answer(
      {"convert",
       "Packs the documents of an older file into the compact format 7.",
       {{"format", Takes::count}}},
      [](const Call& call) {
        return call.replica().convert(static_cast<int>(std::min<std::uint64_t>(call.count("format"), 1'000)));
      });
}

}  // namespace syncline::calls
