#include "service/status/findings.h"

#include <algorithm>

#include "crdt/deprecated.h"
#include "service/data/duration.h"
#include "service/health/stalls.h"
#include "service/status/refusals.h"
#include "service/status/wording.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t free_bytes_min = std::uint64_t{256} << 20;
constexpr std::chrono::days expiry_warning{30};

std::uint64_t lacking(const Survey::Peer& peer) { return peer.overall.lag ? peer.overall.lag->changes : 0; }

std::string peer_text(const Survey::Peer& peer, std::chrono::milliseconds now) {
  if (!peer.stalls.empty()) return peer.label + " " + stall_text(peer.stalls);
  if (peer.overall.state == Standing::State::refused) return peer.label + " refuses changes of this device";
  const bool is_away = peer.overall.state == Standing::State::away;
  if (lacking(peer) == 0) return peer.label + (is_away ? " is away" : " is being compared");
  const auto since = peer.overall.lag->since;
  return fmt::format("{} {} {} change{}{}", peer.label, is_away ? "is away and may lack" : "lacks",
                     lacking(peer), lacking(peer) == 1 ? "" : "s",
                     since ? " since " + duration_text(std::max(now - *since, 0ms)) : "");
}

const char* remedy_for(const Error& refusal, const FileHealth& health) {
  if (health.is_overwritten)
    return "Try syncline backup before you stop the daemon. Then restore that backup, or else the copy, into "
           "an empty folder.";
  if (health.is_removed)
    return "Save the data with syncline backup before you restart the daemon. If its socket is gone too, use "
           "syncline export --url for each keyspace.";
  return refusal.code == Errc::disk_full
             ? "Make room on the disk, or erase keys or drop a keyspace at this daemon. Reads still work."
             : "Check the disk, and then restart the daemon. Reads still work.";
}

}  // namespace

void diagnose_damage(const FileHealth& health, std::vector<Finding>& findings) {
  const auto add = [&](std::string what, std::string advice) {
    findings.push_back({LogLevel::error, std::move(what), std::move(advice)});
  };
  // The reader may lack the right to know the keyspace.
  const auto repair_of = [](const std::string& keyspace) {
    return std::string("Check the disk; syncline scrub names the data. ") +
           (is_agreed(keyspace) || has_votes(keyspace)
                ? "Connect another hub, or restore a backup."
                : "Connect a hub or device that has it. If none does, run: syncline give-up KEYSPACE");
  };
  if (health.has_lost_commits)
    add("The write-ahead log was damaged or deleted, or an older file was put back: acknowledged commits "
        "are lost",
        "Check the disk. Peers bring back what they had received. Then end this report: syncline give-up "
        "--commits");
  if (health.damaged_pages > 0)
    add(fmt::format("{} pages of the store are damaged", health.damaged_pages),
        "Save the rest with syncline backup, and restore that on a sound disk. If that fails, restore an "
        "older backup, or start with an empty data folder. Peers bring the data back.");
  if (!health.quarantined.empty())
    add(fmt::format("{} values are damaged and in quarantine", health.quarantined.size()),
        repair_of(health.quarantined.front().keyspace));
  if (!health.unsound.empty())
    add(fmt::format("The data of {} keyspaces doesn't match its digest", health.unsound.size()),
        repair_of(health.unsound.front()));
  if (!health.scrub_error.empty())
    add("The store can't be checked: " + health.scrub_error,
        "Check the disk, and run syncline scrub. If it fails again, restore a backup.");
}

void diagnose_store(const Symptoms& symptoms, std::vector<Finding>& findings) {
  if (symptoms.refusal)
    findings.push_back({LogLevel::error, "The store takes no writes: " + symptoms.refusal->detail,
                        remedy_for(*symptoms.refusal, symptoms.health)});
  if (symptoms.free_bytes && *symptoms.free_bytes < free_bytes_min) {
    findings.push_back({LogLevel::warning,
                        fmt::format("The disk has only {} MiB left", *symptoms.free_bytes >> 20),
                        "Make room, or the daemon will refuse new data. The store reuses the room of erased "
                        "data, and syncline purge returns that room to the disk."});
  }
}

void diagnose_peers(const Survey& survey, std::chrono::milliseconds now, std::vector<Finding>& findings) {
  for (const Survey::Peer& peer : survey.peers) {
    const std::string& error = peer.link.last_error;
    if (peer.overall.state != Standing::State::away) continue;
    findings.push_back({LogLevel::warning, peer_text(peer, now) + (error.empty() ? "" : " (" + error + ")"),
                        advice_for_link(error, true)});
  }
  if (survey.refused.empty()) return;
  const PeerState& last = survey.refused.back();
  findings.push_back({LogLevel::info, fmt::format("{} was refused ({})", last.address, last.last_error),
                      std::string("Ignore this unless it is one of your machines. ") +
                          advice_for_link(last.last_error, false)});
}

std::string summary_of(const Survey& survey, std::chrono::milliseconds now, const std::string& reservation) {
  if (!survey.undelivered.empty()) return refusal_text(survey.undelivered.front());
  if (!survey.refused_work.empty()) return refusal_text(survey.refused_work.front());
  if (survey.peers.empty()) return "This replica has no peers";
  const auto weight = [](const Survey::Peer& peer) { return std::pair(!peer.stalls.empty(), lacking(peer)); };
  const Survey::Peer* worst = nullptr;
  std::size_t unequal = 0;
  for (const Survey::Peer& peer : survey.peers) {
    if (peer.overall.state == Standing::State::equal) continue;
    ++unequal;
    if (worst == nullptr || weight(peer) > weight(*worst)) worst = &peer;
  }
  const std::size_t replicas = survey.peers.size() + 1;
  if (worst == nullptr && !reservation.empty())
    return fmt::format("All {} replicas have the same changes, but {}", replicas, reservation);
  if (worst == nullptr) return fmt::format("All {} replicas are equal", replicas);
  return fmt::format("{} of {} replicas {} in sync; {}", unequal, replicas, unequal == 1 ? "isn't" : "aren't",
                     peer_text(*worst, now));
}

void diagnose_setup(const Symptoms& symptoms, std::vector<Finding>& findings) {
  if (symptoms.expires && *symptoms.expires < symptoms.now + expiry_warning) {
    const auto left = *symptoms.expires - symptoms.now;
    findings.push_back({left > 0ms ? LogLevel::warning : LogLevel::error,
                        "This node's certificate or token " +
                            (left > 0ms ? "expires in " + duration_text(left) : "has expired"),
                        "Make a new one with syncline-keys, and run: syncline reload"});
  }
  for (const Member& member : symptoms.members) {
    if (member.self || !member.incarnations.empty()) continue;
    findings.push_back({LogLevel::warning, fmt::format("The member {} has never answered", member.id),
                        "Start it. If the id is wrong, run: syncline members remove " + member.id});
  }
}

SYNCLINE_DEPRECATED_USE_BEGIN
Finding explain(const Notice& notice) {
  const auto finding = [&](LogLevel level, const char* what, const char* advice) {
    return Finding{level, fmt::format("{} ({})", what, notice.detail), advice};
  };
  using enum Notice::Kind;
  switch (notice.kind) {
    case divergence_detected:
    case repair_kept:
      return finding(LogLevel::error, "Two replicas differed and needed a repair",
                     "Check the disks and the memory of both machines. This report ends after an hour.");
    case dot_reused:
    case amnesia:
    case store_copied:
      return finding(LogLevel::warning, "A store was copied or restored",
                     "Start each new machine with an empty data folder, or from a backup.");
    case clock_drift:
      return finding(LogLevel::warning, "A writer's clock is far ahead of the clock here",
                     "Set the clocks, for example by NTP.");
    case commit_failed:
      return finding(LogLevel::error, "The disk failed",
                     "Check its free room and its health. This report ends after an hour.");
    case leaf_lost:  // While the damage lasts, diagnose_damage() reports it.
      return finding(LogLevel::info, "Stored data was damaged",
                     "Check the disk. syncline scrub shows whether the data is repaired.");
    case delivery_lost:
      return finding(LogLevel::error, "The hubs have refused changes for too long",
                     "Check the policy of the hubs.");
    case change_refused:
      return finding(LogLevel::warning, "A hub has refused a change",
                     "Check the policy and the log of the hub.");
    case name_limited:
      return finding(LogLevel::warning, "A device has created too many writer ids or keyspaces",
                     "Repair that device, or take its access away.");
    case founded_twice:  // While that lasts, VoterReport reports an error.
      return finding(LogLevel::info, "An agreed keyspace was founded twice", "");
    case access_changed:
      return finding(LogLevel::info, "The hubs changed what this replica may do", "");
    case leaf_mended:
      return finding(LogLevel::info, "A peer restored damaged values", "");
    case joined:
      return finding(LogLevel::info, "The state of a peer has arrived", "");
    case evicted:
      return finding(LogLevel::info, "A keyspace was deleted or its user removed, so this copy is gone", "");
    case started_over:
      return finding(LogLevel::info, "The keyspace started over, and its waiting work was set aside", "");
    case work_moved:
      return finding(LogLevel::info, "A forbidden change was set aside, and the later changes were kept",
                     "To see it, run: syncline set-aside.");
    case work_arrived:
      return finding(LogLevel::info, "Changes that were set aside have arrived", "");
    case early_dropped:
      break;
  }
  return finding(LogLevel::info, "A change came too early and will be fetched again", "");
}
SYNCLINE_DEPRECATED_USE_END

}  // namespace syncline::service
