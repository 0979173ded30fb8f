#include "service/status/findings.h"

#include <algorithm>

#include "service/data/duration.h"
#include "store/health/diagnosis.h"

namespace syncline::service {
namespace {

using namespace std::chrono_literals;

std::uint64_t lacking(const Survey::Peer& peer) { return peer.overall.lag ? peer.overall.lag->changes : 0; }

}  // namespace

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

std::string summary_of(const Survey& survey, std::chrono::milliseconds now, const std::string& reservation) {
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

Remark explain(const Notice& notice) {
  const auto finding = [&](LogLevel level, const char* what, const char* advice) {
    return Remark{level, fmt::format("{} ({})", what, notice.detail), advice};
  };
  using enum Notice::Kind;
  if (std::optional<Finding> past = past_fault_of(notice)) {
    const bool is_grave = notice.kind == divergence_detected || notice.kind == repair_kept ||
                          notice.kind == commit_failed || notice.kind == delivery_lost;
    return {is_grave ? LogLevel::error : LogLevel::warning, std::move(past->what), std::move(past->remedy)};
  }
  switch (notice.kind) {
    case leaf_lost:  // While the damage lasts, it is an error.
      return finding(LogLevel::info, "Stored data was damaged",
                     "Check the disk. syncline scrub shows whether the data is repaired.");
    case founded_twice:  // While that lasts, it is an error.
      return finding(LogLevel::info, "An agreed keyspace was founded twice", "");
    case access_changed:
      return finding(LogLevel::info, "The hubs changed what this replica may do", "");
    case leaf_mended:
      return finding(LogLevel::info, "A peer restored damaged values", "");
    case evicted:
      return finding(LogLevel::info, "A keyspace was deleted or its user removed, so this copy is gone", "");
    case started_over:
      return finding(LogLevel::info, "The keyspace started over, and its waiting work was set aside", "");
    case work_moved:
      return finding(LogLevel::info, "A forbidden change was set aside, and the later changes were kept",
                     "To see it, run: syncline set-aside.");
    case work_arrived:
      return finding(LogLevel::info, "Changes that were set aside have arrived", "");
    case work_returned:
      return finding(LogLevel::info, "The rules were corrected, so work that was set aside has returned", "");
    case change_forbidden:
      return finding(LogLevel::info, "The rules forbade a change of a device",
                     "If the rule is wrong, correct it. The device then sends its work by itself.");
    default:
      break;
  }
  return finding(LogLevel::info, "A change came too early and will be fetched again", "");
}

}  // namespace syncline::service
