#include "service/health/shown_findings.h"

#include <algorithm>
#include <utility>

#include "net/grants/grant_service.h"
#include "service/access/user_view.h"
#include "service/daemon/restore_steps.h"
#include "service/status/advice.h"

namespace syncline::service {
namespace {

using Code = Finding::Code;

// So many findings of one code are listed, the worst first. One more counts the others.
constexpr std::size_t listed_max = 20;

std::string_view check_of(Code code) {
  if (code == Code::cluster_begun) return "peers";
  if (code < Code::commits_lost) return "store";
  if (code < Code::joining) return "data";
  if (code < Code::voters_missing) return "peers";
  if (code < Code::files_no_room) return "voters";
  return code < Code::clock_wrong ? "files" : "setup";
}

bool is_for_users(Code code) {
  if (check_of(code) == "store") return code != Code::disk_low;
  return code == Code::hub_away || code == Code::hub_indirect ||
         (code >= Code::peer_stalled && code <= Code::pass_failed) ||
         (code >= Code::voters_missing && code <= Code::founded_twice && code != Code::votes_stranded);
}

LogLevel log_level_of(Finding::Level level) {
  if (level == Finding::Level::notice) return LogLevel::info;
  return level == Finding::Level::warning ? LogLevel::warning : LogLevel::error;
}

// The survey has the peers that the caller may see, under the names that it may know.
class PeerWords {
 public:
  PeerWords(const Survey& survey, milliseconds now) : survey_(survey), now_(now) {
    for (const Survey::Peer& peer : survey.peers) {
      if (peer.overall.state == Standing::State::away) away_.emplace(peer.address, &peer);
      if (!peer.stalls.empty()) stalled_.emplace(peer.link.store, &peer);
    }
  }

  // Returns false if the finding is about a peer that the survey doesn't have.
  bool reword(Finding& finding) const {
    const Code code = finding.code;
    if (code == Code::stranger_refused) return !survey_.refused.empty();
    if (code == Code::hub_away && finding.subject.empty()) return true;
    const bool is_of_absent = code == Code::hub_away || code == Code::hub_indirect;
    if (!is_of_absent && (code < Code::peer_stalled || code > Code::changes_lost)) return true;
    const Peers& peers = is_of_absent ? away_ : stalled_;
    const auto found = peers.find(is_of_absent ? finding.subject : finding.store);
    if (found == peers.end()) return false;
    const Survey::Peer& peer = *found->second;
    finding.subject = is_of_absent && !peer.link.address.empty() ? peer.link.address : peer.label;
    finding.what =
        code == Code::hub_indirect ? peer.label + " syncs through another hub" : peer_text(peer, now_);
    if (is_of_absent && !peer.link.last_error.empty()) finding.what += " (" + peer.link.last_error + ")";
    return true;
  }

 private:
  using Peers = std::map<std::string, const Survey::Peer*>;

  const Survey& survey_;
  const milliseconds now_;
  Peers away_;     // By address.
  Peers stalled_;  // By store.
};

Remark count_further(Code code, std::size_t count, LogLevel level) {
  if (code == Code::work_refused || code == Code::work_undelivered)
    return {level, fmt::format("There are {} more refusals", count), "To list them, run: syncline delivery",
            to_string(code)};
  if (code >= Code::peer_stalled && code <= Code::changes_lost)
    return {level, fmt::format("{} more peers don't advance", count),
            "The dashboard lists them first. For those that have more, run: syncline restored",
            to_string(code)};
  return {level, fmt::format("There are {} more findings of this kind", count),
          "Settle the listed ones first.", to_string(code)};
}

}  // namespace

Diagnosis::View view_of(const Call& call) {
  const Caller& caller = call.caller;
  const bool is_limited = !caller.is_operator && caller.proof.rules.is_limited();
  const auto hub = call.daemon.grants();
  // No token may read the grants.
  const auto shows = [&caller, prefix = call.request.parameter("prefix").value_or(""),
                      grants =
                          hub && caller.is_operator ? hub->report().keyspace : ""](std::string_view name) {
    return name.starts_with(prefix) && (caller.may(Access::read, name) || (!name.empty() && name == grants));
  };
  return {shows, [&call](const RefusedWork& each) { return call.may_see(each); },
          [&caller, is_limited](Code code, const std::string& detail) -> std::string {
            return caller.is_user() || (is_limited && code == Code::files_storage_failed) ? hidden_detail
                                                                                          : detail;
          }};
}

std::map<std::string_view, std::vector<Remark>> remarks_for(const Call& call, const Survey& survey,
                                                            std::vector<Finding> findings) {
  const PeerWords words(survey, call.daemon.replica.now().wall);
  const bool is_device = !call.daemon.options.node.attach.empty();
  std::vector<Finding> shown;
  for (Finding& each : findings) {
    // The daemon has more to say about a restore.
    const bool is_of_restore = each.code == Code::restored ||
                               (each.code == Code::changes_lost && each.level != Finding::Level::error);
    if (is_of_restore || (call.caller.is_user() && (!is_for_users(each.code) ||
                                                    (each.code == Code::hub_away && each.subject.empty()))))
      continue;
    if (words.reword(each)) shown.push_back(std::move(each));
  }
  std::ranges::stable_sort(shown, std::greater(), &Finding::level);
  std::map<std::string_view, std::vector<Remark>> remarks;
  std::map<Code, std::pair<std::size_t, LogLevel>> counts;  // With the level of the first that isn't listed.
  for (Finding& each : shown) {
    auto& [count, level] = counts[each.code];
    if (count == listed_max) level = log_level_of(each.level);
    if (count++ >= listed_max) continue;
    std::string advice = advice_for(each, is_device, call.caller.may(Access::read, each.keyspace));
    if (each.code == Code::grants_outdated && each.cause == Finding::Cause() && is_restore_open(call.daemon))
      advice = "Repeat that change. Finish with: syncline restored --done";
    remarks[check_of(each.code)].push_back({log_level_of(each.level), std::move(each.what), std::move(advice),
                                            to_string(each.code), std::move(each.subject)});
  }
  for (const auto& [code, all] : counts)
    if (all.first > listed_max)
      remarks[check_of(code)].push_back(count_further(code, all.first - listed_max, all.second));
  return remarks;
}

}  // namespace syncline::service
