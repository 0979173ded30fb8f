#include "store/agreed/successions.h"

#include <algorithm>
#include <vector>

#include "store/agreed/voter_facts.h"
#include "store/core/reading/members.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Of fewer voters, the others are no majority.
constexpr std::size_t succession_voters_min = 3;

}  // namespace

bool Successions::has_work(const WriteAccess& access, const std::string& keyspace) const {
  if (watched_.contains(keyspace)) return true;
  const Council& council = agreements_.council(access);
  const std::vector<ActorId> voters = council.voters(keyspace);
  if (voters.size() < succession_voters_min) return false;
  if (!present_voter(access, agreements_, keyspace))
    return access.engine().is_hub() &&
           former_voter(access, agreements_, file_, keyspace).value_or(std::nullopt).has_value();
  return std::ranges::any_of(voters,
                             [&](const ActorId& each) { return !council.heirs(keyspace, each).empty(); });
}

bool Successions::speak(const WriteAccess& access, const std::string& keyspace,
                        const Council::NodeId& node) const {
  Council& council = agreements_.council(access);
  if (council.voters(keyspace).size() < succession_voters_min) return false;
  const KeyspaceState* const votes = access.engine().find_keyspace(votes_about(keyspace));
  if (votes == nullptr || access.engine().access(*votes) < Access::write) return false;
  if (const auto self = present_voter(access, agreements_, keyspace))
    return council.object(keyspace, *self, access.now());
  if (!access.engine().is_hub() || access.engine().is_ephemeral()) return false;
  const auto former = former_voter(access, agreements_, file_, keyspace).value_or(std::nullopt);
  if (!former) return false;
  council.attend(node);
  return council.claim(keyspace, *former, access.now());
}

Successions::Presence Successions::presence_of(const WriteAccess& access, const std::string& keyspace,
                                               const ActorId& actor) const {
  const auto seat = agreements_.council(access).seat(keyspace, actor);
  if (!seat) return Presence::absent;
  const std::string store = member_id_of(*seat);
  bool is_there = access.engine().own_actor(*access.engine().find_keyspace(votes_about(keyspace))) == actor;
  bool has_other = !is_there && store == store_;
  for (const auto& link : links_.all()) {
    if (!link->session || !link->session->established()) continue;
    const bool is_it = link->session->peer_node() == *seat;
    is_there = is_there || is_it;
    has_other = has_other || (!is_it && is_on_member(link->session->peer_node(), store));
  }
  if (has_other) return is_there ? Presence::doubled : Presence::replaced;
  return is_there || is_reached_(store, access.now().monotonic) ? Presence::present : Presence::absent;
}

std::optional<Successions::Succession> Successions::find(const WriteAccess& access,
                                                         const std::string& keyspace) const {
  const Council& council = agreements_.council(access);
  const std::vector<ActorId> voters = council.voters(keyspace);
  if (voters.size() < succession_voters_min) return std::nullopt;
  std::optional<Succession> found;
  std::vector<ActorId> unclaimed;
  for (const ActorId& voter : voters) {
    const std::vector<ActorId> heirs = council.heirs(keyspace, voter);
    if (heirs.empty()) unclaimed.push_back(voter);
    const auto seat = heirs.empty() ? std::nullopt : council.seat(keyspace, voter);
    for (const ActorId& heir : heirs) {
      const auto claimed = council.seat(keyspace, heir);
      if (found || !seat || !claimed || member_id_of(*seat) != member_id_of(*claimed)) continue;
      if (std::ranges::count(voters, heir) == 0 && presence_of(access, keyspace, heir) == Presence::present)
        found = {voter, heir};
    }
  }
  if (!found) return std::nullopt;
  // A request without a majority would linger, and might take the seat after `vouch` has given it back.
  const auto votes = std::ranges::count_if(unclaimed, [&](const ActorId& voter) {
    const Presence presence = presence_of(access, keyspace, voter);
    return presence == Presence::present || presence == Presence::doubled;
  });
  return 2 * static_cast<std::size_t>(votes) > voters.size() ? found : std::nullopt;
}

std::optional<Successions::Succession> Successions::begin(const WriteAccess& access,
                                                          const std::string& keyspace) {
  const auto known = watched_.find(keyspace);
  if (known != watched_.end() && known->second.state == Watched::State::asked) return std::nullopt;
  const auto claim = present_voter(access, agreements_, keyspace) ? find(access, keyspace) : std::nullopt;
  const Millis now = access.now().monotonic;
  if (!claim) {
    end(keyspace);
  } else if (known == watched_.end() || known->second.claim != *claim) {
    watched_[keyspace] = {*claim, now};
  } else if (now >= known->second.since + grace) {
    known->second.state = Watched::State::asked;
    return claim;
  }
  return std::nullopt;
}

Result<Request> Successions::ask(const WriteAccess& access, const std::string& keyspace,
                                 const Succession& claim) const {
  if (find(access, keyspace) != claim) return failure(Errc::aborted, "the claim no longer stands");
  Council& council = agreements_.council(access);
  std::vector<ActorId> voters = council.voters(keyspace);
  std::ranges::replace(voters, claim.voter, claim.heir);
  return council.ask_for_voters(keyspace, std::move(voters), access.now());
}

}  // namespace syncline
