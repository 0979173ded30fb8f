#include "service/status/voters.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "fmt/core.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

using Reach = VoterReport::Reach;

Reach reach_of(const Voter& voter, const VoterReport::View& view) {
  if (voter.state == Voter::State::self || voter.state == Voter::State::linked) return Reach::connected;
  if (voter.state == Voter::State::silent) return Reach::silent;
  if (!view.has_link) return Reach::away;
  if (std::binary_search(view.stores.begin(), view.stores.end(), voter.store)) return Reach::connected;
  return voter.state == Voter::State::unknown || view.is_device ? Reach::unknown : Reach::away;
}

// Returns the name as one word of a shell command.
std::string shell_word(std::string_view name) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '/' || c == '-' || c == '_' || c == '.';
  };
  return std::all_of(name.begin(), name.end(), is_plain) ? std::string(name) : "KEYSPACE";
}

bool has_findings(const VoterReport& report) {
  std::vector<Finding> findings;
  report.diagnose(findings);
  return !findings.empty();
}

}  // namespace

VoterReport::VoterReport(std::string keyspace, Voting voting, const View& view)
    : keyspace_(std::move(keyspace)),
      voting_(std::move(voting)),
      is_stalled_(voting_.undecided_at && view.now < *voting_.undecided_at + stall_time),
      is_device_(view.is_device) {
  for (const Voter& voter : voting_.voters) reach_.push_back(reach_of(voter, view));
}

std::size_t VoterReport::count(Reach reach) const {
  return static_cast<std::size_t>(std::count(reach_.begin(), reach_.end(), reach));
}

bool VoterReport::is_voter() const {
  return std::any_of(voting_.voters.begin(), voting_.voters.end(),
                     [](const Voter& voter) { return voter.state == Voter::State::self; });
}

bool VoterReport::has_majority() const {
  return reach_.empty() || 2 * (count(Reach::connected) + count(Reach::unknown)) > reach_.size();
}

// A copy of a voter's store has lost nothing while the original votes.
bool VoterReport::has_lost_vote() const {
  return std::any_of(voting_.voters.begin(), voting_.voters.end(), [&](const Voter& voter) {
    return voter.id == voting_.lost_vote && voter.state != Voter::State::linked;
  });
}

void VoterReport::diagnose(std::vector<Finding>& findings) const {
  const std::string word = shell_word(keyspace_);
  if (voting_.is_founded_twice) {
    findings.push_back(
        {LogLevel::error, fmt::format("\"{}\" was founded twice, so a peer has other data in it", keyspace_),
         "Choose the data to keep. On each daemon with the other data, run: syncline rejoin " + word});
  }
  if (has_lost_vote()) {
    findings.push_back(
        {LogLevel::error,
         fmt::format(
             "This store has lost its vote in \"{}\", because its files were moved, copied or changed",
             keyspace_),
         fmt::format("Get its new id with `syncline voters {0}`, and name all voters on another one. If no "
                     "majority is "
                     "left and these files are the newest, stop the daemon and run: syncline vouch {0}",
                     word)});
  }
  diagnose_majority(findings);
}

void VoterReport::diagnose_majority(std::vector<Finding>& findings) const {
  const std::size_t silent = count(Reach::silent);
  const std::size_t missing = count(Reach::away) + silent;
  const char* const advice = silent > 0
                                 ? "A voter's daemon runs, but doesn't vote. Run there: syncline doctor"
                                 : "Start the voters that are away, or check the links to them.";
  const std::string counts =
      fmt::format("{} of its {} voters {} missing", missing, reach_.size(), missing == 1 ? "is" : "are");
  if (!has_majority()) {
    findings.push_back(
        {LogLevel::error, fmt::format("No change of \"{}\" can be decided: {}", keyspace_, counts), advice});
  } else if (is_stalled_) {
    findings.push_back(
        {LogLevel::error,
         fmt::format("The voters of \"{}\" didn't decide the last change in time", keyspace_),
         is_device_ ? "Run `syncline doctor` on the hubs. If they can write, run here: syncline rejoin " +
                          shell_word(keyspace_)
                    : "Run on each voter: syncline doctor"});
  } else if (missing > 0) {
    findings.push_back(
        {LogLevel::warning, fmt::format("\"{}\" can still decide, but {}", keyspace_, counts), advice});
  }
}

std::vector<VoterReport> report_voters(const Replica& replica, const Node& node,
                                       const std::function<bool(std::string_view)>& shows) {
  std::vector<std::string> names = replica.keyspaces();
  std::erase_if(names, [&](const std::string& name) { return !is_agreed(name) || !shows(name); });
  if (names.empty()) return {};
  VoterReport::View view{.now = replica.now().monotonic, .is_device = node.address().empty()};
  for (const NodeInfo& each : node.nodes()) view.stores.push_back(each.store);
  std::sort(view.stores.begin(), view.stores.end());
  view.has_link = view.stores.size() > 1;
  std::vector<VoterReport> reports;
  for (const std::string& name : names) {
    Voting voting = replica.voting(name);
    if (!voting.voters.empty() || voting.is_founded_twice)
      reports.emplace_back(name, std::move(voting), view);
  }
  if (reports.size() <= Census::keyspaces_max) return reports;
  std::stable_partition(reports.begin(), reports.end(), has_findings);
  reports.erase(reports.begin() + Census::keyspaces_max, reports.end());
  return reports;
}

// The device saw them on a hub that was lost before another hub had them. They do no harm, but the device
// never becomes equal to its hubs again.
void diagnose_stranded_votes(Replica& replica, const Node& node, const std::vector<VoterReport>& reports,
                             std::vector<Finding>& findings) {
  if (!node.address().empty()) return;
  const std::chrono::milliseconds long_ago = replica.now().wall - VoterReport::stall_time;
  for (const VoterReport& report : reports) {
    const std::string name = votes_about(report.keyspace());
    const std::optional<Keyspace> votes = replica.find_keyspace(name);
    std::size_t hubs = 0, lacking = 0;
    for (const PeerState& hub : node.peers({name})) {
      const auto copy = hub.copies.find(name);
      if (!votes || copy == hub.copies.end() || !copy->second.version) continue;
      const PeerLag lag = votes->lag_of(*copy->second.version);
      ++hubs;
      if (lag.changes > 0 && lag.since.value_or(long_ago) <= long_ago) ++lacking;
    }
    if (hubs == 0 || lacking < hubs) continue;
    findings.push_back(
        {LogLevel::warning,
         fmt::format("This device has votes about \"{}\" that its hubs lack", report.keyspace()),
         "If a hub was lost for good, run: syncline rejoin " + shell_word(report.keyspace())});
  }
}

}  // namespace syncline::service
