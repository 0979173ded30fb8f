#include "sync/agreed/vote.h"

#include <algorithm>

#include "crdt/bytes.h"

namespace syncline {
namespace {

void put(std::string& out, const Ballot& ballot) {
  put_varint(out, ballot.round);
  out += ballot.maker.view();
}

bool take(ByteReader& in, Ballot& ballot) {
  const auto round = in.varint();
  const auto maker = in.take(ActorId::size_bytes);
  if (!round || !maker) return false;
  ballot = {*round, *ActorId::from(*maker)};
  return true;
}

}  // namespace

std::string Vote::to_bytes() const {
  std::string out;
  put_varint(out, position);
  put(out, promised);
  put(out, accepted);
  return out += decision;
}

std::optional<Vote> Vote::from_bytes(std::string_view bytes) {
  ByteReader in(bytes);
  Vote vote;
  const auto position = in.varint();
  if (!position || !take(in, vote.promised) || !take(in, vote.accepted)) return std::nullopt;
  if (vote.accepted > vote.promised || vote.accepted.is_none() != in.rest().empty()) return std::nullopt;
  vote.position = *position;
  vote.decision = in.rest();
  return vote;
}

bool Poll::is_voter(const ActorId& actor) const {
  return std::find(voters_.begin(), voters_.end(), actor) != voters_.end();
}

void Poll::add(const ActorId& actor, Vote vote) {
  if (vote.position == position_ && is_voter(actor)) votes_.emplace_back(actor, std::move(vote));
}

void Poll::offer(const Vote& vote) {
  const Ballot first{0, last_maker_};
  if (vote.position == position_ && vote.accepted == first && vote.promised == first) offered_ = vote;
}

bool Poll::has_accepted(const ActorId& actor) const {
  return std::any_of(votes_.begin(), votes_.end(), [&](const auto& each) {
    return each.first == actor && !each.second.accepted.is_none();
  });
}

const std::string* Poll::decision() const {
  for (const auto& each : votes_) {
    const Vote& vote = each.second;
    if (vote.accepted.is_none()) continue;
    const auto agrees = [&](const auto& other) { return other.second.accepted == vote.accepted; };
    if (is_majority(static_cast<std::size_t>(std::count_if(votes_.begin(), votes_.end(), agrees))))
      return &vote.decision;
  }
  return nullptr;
}

std::optional<Vote> Poll::next_vote(const ActorId& self, const Vote& own, Wish wish, bool insists) const {
  if (!is_voter(self) || own.position > position_) return std::nullopt;
  Vote vote;
  vote.position = position_;
  if (own.position == position_) vote = own;
  follow_others(vote);
  if (offered_ && vote.promised.is_none()) vote = *offered_;
  if (vote.promised.is_none() && self == last_maker_) {
    if (has_first_ballot_ || !wish().empty()) vote.promised = {has_first_ballot_ ? 0U : 1U, self};
  }
  if (insists && vote.promised.maker != self) vote.promised = {vote.promised.round + 1, self};
  if (vote.promised.maker == self && vote.accepted != vote.promised) propose(self, vote, wish);
  // A first ballot in which nothing is proposed needn't be written.
  if (vote == own || (vote.promised.round == 0 && vote.accepted.is_none())) return std::nullopt;
  return vote;
}

// Accepts what was proposed in the highest ballot, unless a higher one was promised. Then promises the
// highest ballot that any voter promised, because its maker waits for that.
void Poll::follow_others(Vote& vote) const {
  for (const auto& [actor, other] : votes_) {
    if (other.accepted < vote.promised || other.accepted <= vote.accepted) continue;
    vote.accepted = other.accepted;
    vote.decision = other.decision;
  }
  for (const auto& [actor, other] : votes_) vote.promised = std::max(vote.promised, other.promised);
}

// Proposes something in the ballot of `self` that `vote` promises, if a majority has promised that ballot.
void Poll::propose(const ActorId& self, Vote& vote, Wish wish) const {
  std::size_t promises = 1;
  const Vote* newest = &vote;  // Of those that promised.
  for (const auto& [actor, other] : votes_) {
    if (actor == self || other.promised != vote.promised) continue;
    ++promises;
    if (other.accepted > newest->accepted) newest = &other;
  }
  if (vote.promised.round != 0 && !is_majority(promises)) return;
  std::string decision = newest->accepted.is_none() ? wish() : newest->decision;
  if (decision.empty()) return;
  vote.accepted = vote.promised;
  vote.decision = std::move(decision);
}

void FirstBallot::note_vote(const Vote& before, const Vote& after) {
  const bool had_accepted = before.position == after.position && !before.accepted.is_none();
  if (!had_accepted && !after.accepted.is_none()) accepted_ = after.position;
}

// A poll has the voter's own vote only when it is on disk.
void FirstBallot::note_decision(const Poll& poll, const ActorId& self, std::uint64_t next) {
  if (accepted_ == poll.position() && poll.has_accepted(self)) owned_ = next;
}

}  // namespace syncline
