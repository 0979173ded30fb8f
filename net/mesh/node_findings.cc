#include "net/mesh/node_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "store/health/words.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

const char* remedy_for_link(LinkFault fault) {
  using enum LinkFault;
  switch (fault) {
    case unknown_name:
    case unresolved:
      return "Check the spelling of the host's name, and the name service of this machine.";
    case wrong_cluster:
      return "Give both nodes the same cluster. A store with data stays with its first cluster.";
    case other_protocol:
      return "The peer speaks another version of the protocol. Upgrade the older one.";
    case no_greeting:
    case malformed:
    case answers_http:
    case asks_http:
    case not_http:
      return "Check the address. A node dials the port for nodes, and a URL needs the port for HTTP.";
    case one_side_encrypts:
    case needs_keys:
    case other_secret:
    case no_secret:
    case other_authority:
    case certificate_missing:
    case certificate_invalid:
      return "Give both nodes the same secret, or valid certificates of one authority.";
    case certificate_expired:
      return "Renew the peer's certificate. If it is new, check the clocks.";
    case own_certificate_expired:
      return "Renew this node's certificate. If it is new, check the clocks.";
    case certificate_early:
      return "Set the clocks of both machines, for example by NTP.";
    case wrong_host:
      return "The hub's certificate doesn't list this host. Use the name that it was made for.";
    case bad_token:
      return "Give the device a token that the hub accepts.";
    case no_access:
      return "Give the device access in the hub's policy.";
    case refused_by_peer:
      return "Read the peer's findings or its log.";
    default:
      return "Check that the peer runs and that its port is open. If it is gone for good, forget its "
             "address.";
  }
}

void add_stranger(const PeerState& stranger, Diagnosis& diagnosis) {
  constexpr auto code = Finding::Code::stranger_refused;
  diagnosis
      .add(code, Finding::Level::notice, stranger.address,
           fmt::format("{} was refused ({})", stranger.address, diagnosis.quote(code, stranger.last_error)),
           std::string("Ignore this unless it is one of your machines. ") + remedy_for_link(stranger.fault))
      .cause = stranger.fault;
}

// So many absent hubs are named. One more finding counts the others.
constexpr std::size_t absent_named_max = 5;

std::string addresses_text(const std::vector<PeerState>& hubs) {
  std::string text;
  for (std::size_t i = 0; i < std::min(hubs.size(), absent_named_max); ++i)
    text += (i == 0 ? "" : ", ") + hubs[i].address;
  return hubs.size() > absent_named_max ? text + ", ..." : text;
}

// A peer that answers with a wrong secret or cluster hasn't vanished. People must repair that. A web server
// isn't the peer, but has got its port.
bool has_vanished(const PeerState& hub) {
  using enum LinkFault;
  return hub.ephemeral && (hub.fault == none || hub.fault == other || hub.fault == answers_http ||
                           (hub.fault >= nobody_listens && hub.fault <= silent));
}

void take_vanished(std::vector<PeerState>& hubs, Diagnosis& diagnosis) {
  std::vector<PeerState> vanished;
  for (const PeerState& hub : hubs)
    if (has_vanished(hub) && (hub.fault != LinkFault::none || !hub.store.empty())) vanished.push_back(hub);
  std::erase_if(hubs, has_vanished);
  if (vanished.empty()) return;
  diagnosis.add(Finding::Code::hubs_vanished, Finding::Level::notice, {},
                fmt::format("{} {} answer, and may have ended: {}", vanished.size(),
                            vanished.size() == 1 ? "hub doesn't" : "hubs don't", addresses_text(vanished)),
                "Ephemeral hubs are forgotten after a while, unless join names them. If these still run, "
                "check the network.");
}

}  // namespace

void diagnose_links(std::vector<PeerState> unconnected, bool is_device, Diagnosis& diagnosis) {
  std::optional<PeerState> stranger;
  if (!unconnected.empty() && unconnected.back().state == PeerState::State::refused)
    stranger = unconnected.back();
  // A device knows all hubs, but dials only two.
  std::erase_if(unconnected, [&](const PeerState& each) {
    return each.state == PeerState::State::refused || (is_device && each.last_error.empty());
  });
  // Without a link, each hub matters.
  if (!diagnosis.facts().hubs.empty() || (!is_device && !diagnosis.facts().is_joining))
    take_vanished(unconnected, diagnosis);
  std::vector<std::string> names;
  names.reserve(unconnected.size());
  for (const PeerState& hub : unconnected) names.push_back(hub.store.empty() ? hub.address : hub.store);
  const std::vector<Reach> reach = HealthAdmin(diagnosis.replica()).reach(names);
  std::vector<PeerState> further;
  std::size_t away = 0;
  for (std::size_t i = 0; i < unconnected.size(); ++i) {
    const PeerState& hub = unconnected[i];
    const bool is_indirect = reach[i].way == Reach::Way::through_hub;
    if (!is_indirect && ++away > absent_named_max) {
      further.push_back(hub);
      continue;
    }
    const auto code = is_indirect ? Finding::Code::hub_indirect : Finding::Code::hub_away;
    const std::string why = hub.last_error.empty() ? "" : " (" + diagnosis.quote(code, hub.last_error) + ")";
    Finding& finding =
        diagnosis.add(code, is_indirect ? Finding::Level::notice : Finding::Level::warning, hub.address,
                      hub.address + (is_indirect ? " syncs through another hub" : " is away") + why,
                      remedy_for_link(hub.fault));
    finding.store = hub.store;
    finding.cause = hub.fault;
  }
  if (!further.empty())
    diagnosis.add(
        Finding::Code::hub_away, Finding::Level::warning, {},
        fmt::format("{} more {} away: {}", further.size(), further.size() == 1 ? "hub is" : "hubs are",
                    addresses_text(further)),
        "Forget those that are gone for good. Let hubs that are replaced leave, or make them ephemeral.");
  if (stranger) add_stranger(*stranger, diagnosis);
}

void diagnose_credentials(std::chrono::system_clock::time_point expires, Diagnosis& diagnosis) {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(expires.time_since_epoch()) -
                    diagnosis.replica().now().wall;
  if (left >= std::chrono::days(30)) return;
  const bool holds = left.count() > 0;
  diagnosis.add(
      Finding::Code::credentials_expire, holds ? Finding::Level::warning : Finding::Level::error, {},
      "This node's certificate or token " + (holds ? "expires in " + duration_text(left) : "has expired"),
      "Make a new one, and reload the node.");
}

// The device saw them on a hub that was lost before another hub had them. They do no harm, but the device
// never becomes equal to its hubs again.
void diagnose_stranded_votes(const Board& board, Diagnosis& diagnosis) {
  Replica& replica = diagnosis.replica();
  const std::chrono::milliseconds long_ago = replica.now().wall - VoterReport::stall_time;
  for (const VoterReport& report : diagnosis.voters()) {
    const std::string name = votes_about(report.keyspace());
    const std::optional<Keyspace> votes = replica.find_keyspace(name);
    std::size_t hubs = 0;
    std::size_t lacking = 0;
    for (const PeerState& hub : board.peers({name}, 0)) {
      const auto copy = hub.copies.find(name);
      if (!votes || copy == hub.copies.end()) continue;
      const std::optional<Version>& version = copy->second.version;
      if (!version) continue;
      const PeerLag lag = votes->lag_of(*version);
      ++hubs;
      if (lag.changes > 0 && lag.since.value_or(long_ago) <= long_ago) ++lacking;
    }
    if (hubs == 0 || lacking < hubs) continue;
    diagnosis
        .add(Finding::Code::votes_stranded, Finding::Level::warning, report.keyspace(),
             fmt::format("This device has votes about \"{}\" that its hubs lack", report.keyspace()),
             "If a hub was lost for good, rejoin the keyspace.")
        .keyspace = report.keyspace();
  }
}

}  // namespace syncline
