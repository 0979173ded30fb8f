#include "store/finding.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "store/core/json/json.h"
#include "sync/attachment.h"

namespace syncline {
namespace {

Json cause_to_json(const Finding::Cause& cause) {
  if (const auto* const code = std::get_if<Errc>(&cause)) return name(*code);
  if (const auto* const obstacle = std::get_if<Obstacle>(&cause)) return cause_of(*obstacle);
  if (const auto* const obstacle = std::get_if<FileObstacle>(&cause)) return name(*obstacle);
  if (const auto* const fault = std::get_if<LinkFault>(&cause)) return to_string(*fault);
  return nullptr;
}

}  // namespace

std::string_view to_string(Finding::Code code) {
  static constexpr std::array names{"disk_full",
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
                                    "rights_stranded"};
  static_assert(names.size() == static_cast<std::size_t>(Finding::Code::rights_stranded) + 1);
  return names.at(static_cast<std::size_t>(code));
}

std::string_view to_string(Finding::Level level) {
  static constexpr std::array names{"notice", "warning", "error"};
  return names.at(static_cast<std::size_t>(level));
}

std::string_view to_string(LinkFault fault) {
  static constexpr std::array names{"none",
                                    "other",
                                    "unknown_name",
                                    "unresolved",
                                    "nobody_listens",
                                    "ended",
                                    "no_greeting",
                                    "silent",
                                    "wrong_cluster",
                                    "other_protocol",
                                    "malformed",
                                    "answers_http",
                                    "asks_http",
                                    "not_http",
                                    "one_side_encrypts",
                                    "needs_keys",
                                    "other_secret",
                                    "no_secret",
                                    "other_authority",
                                    "certificate_expired",
                                    "own_certificate_expired",
                                    "certificate_early",
                                    "certificate_missing",
                                    "certificate_invalid",
                                    "wrong_host",
                                    "bad_token",
                                    "no_access",
                                    "refused_by_peer"};
  static_assert(names.size() == static_cast<std::size_t>(LinkFault::refused_by_peer) + 1);
  return names.at(static_cast<std::size_t>(fault));
}

bool is_healthy(std::span<const Finding> findings) {
  return std::all_of(findings.begin(), findings.end(),
                     [](const Finding& each) { return each.level == Finding::Level::notice; });
}

std::string findings_json(std::span<const Finding> findings) {
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  Json all = Json::array();
  for (const Finding& each : findings)
    all.push_back({{"code", to_string(each.code)},
                   {"level", to_string(each.level)},
                   {"subject", each.subject},
                   {"what", each.what},
                   {"remedy", each.remedy},
                   {"keyspace", or_null(each.keyspace)},
                   {"store", or_null(each.store)},
                   {"cause", cause_to_json(each.cause)}});
  // A peer chooses the names of its keyspaces, and they need not be text.
  return all.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace syncline
