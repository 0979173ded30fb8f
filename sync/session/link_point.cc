#include "sync/session/link_point.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sync/session/session_impl.h"

namespace syncline {

LinkPoint::LinkPoint(Session& session, std::uint64_t probe) : probe_(probe), last_probe_(probe) {
  SharedKeyspaces& shared = session.impl_->shared;
  if (shared.has_met_all()) compared_ = shared.numbers();
  for (const std::uint32_t number : shared.unequal()) {
    const OpenKeyspace& keyspace = *shared.state_of(number);
    goals_[keyspace.name()].ours = to_version(keyspace, keyspace.version());
  }
}

bool LinkPoint::take_probed() { return std::exchange(has_probed_, false); }

// The peer's statuses come before its answer. So a keyspace that is still equal has nothing new there.
void LinkPoint::take_answer(Session& session) {
  Session::Impl& link = *session.impl_;
  for (const std::uint32_t number : link.shared.unequal()) {
    const auto [goal, is_new] = goals_.try_emplace(link.shared.state_of(number)->name());
    if (is_new && number < compared_) goal->second.ours.emplace();  // The peer had all of ours.
  }
  for (const std::string& name : link.announcer.uncreated()) goals_.try_emplace(name);
  state_ = State::exchanging;
}

std::optional<Shortfall> LinkPoint::look(Session& session, const PointTerms& terms) {
  Session::Impl& link = *session.impl_;
  if (state_ == State::asking) {
    if (link.pace.answered() < probe_ || !link.shared.has_met_all() || !link.announcer.is_settled()) {
      const auto counts = [&](const auto& goal) { return !terms.counts || terms.counts(goal.first); };
      const auto first = std::find_if(goals_.begin(), goals_.end(), counts);
      return Shortfall{Shortfall::Cause::unanswered, first == goals_.end() ? std::string() : first->first};
    }
    take_answer(session);
  }
  std::optional<Shortfall> worst;
  for (auto goal = goals_.begin(); goal != goals_.end();) {
    const bool counts = !terms.counts || terms.counts(goal->first);
    std::optional<Shortfall> found = counts ? check(session, goal->first, terms, goal->second) : std::nullopt;
    goal = found ? std::next(goal) : goals_.erase(goal);
    if (found && (!worst || found->cause > worst->cause)) worst = std::move(found);
  }
  if (worst && probe_ != 0 && further_probes_ < further_probes_max && link.pace.answered() >= last_probe_) {
    ++further_probes_;
    last_probe_ = session.begin_probe();
    has_probed_ = true;
  }
  return worst;
}

std::optional<Obstacle> LinkPoint::refusal_of_hub(Session& session, const std::string& keyspace) {
  const LinkContext& link = session.impl_->link;
  return link.peer.is_hub() ? link.obstacles.of(keyspace).found : std::nullopt;
}

std::optional<Dot> LinkPoint::rival_of_hub(Session& session, const std::string& keyspace) {
  if (!session.is_to_hub() || !session.has_rival_order(keyspace)) return std::nullopt;
  SharedKeyspaces& shared = session.impl_->shared;
  const KeyspaceSession* const each = shared.find_unequal(shared.number_of(keyspace));
  if (each == nullptr || !each->keyspace().believes()) return std::nullopt;
  const Version there = each->peer().version_with_ids();
  if (there.entries().size() != 1) return std::nullopt;
  const auto [order, counter] = there.entries().front();
  return Dot{order, counter};
}

std::optional<Shortfall> LinkPoint::check(Session& session, const std::string& keyspace,
                                          const PointTerms& terms, Goal& goal) const {
  using Cause = Shortfall::Cause;
  Session::Impl& link = *session.impl_;
  const auto because = [&](Cause cause) { return Shortfall{cause, keyspace}; };
  link.shared.look_for_changes();
  const std::uint32_t number = link.shared.number_of(keyspace);
  if (number == KeyspaceLists::none) {
    // A keyspace that starts over is off the list until the peer has answered its withdrawal.
    const bool returns = !link.announcer.is_settled() && link.link.keyspaces.find(keyspace) != nullptr;
    return returns || link.announcer.may_create(keyspace) ? std::optional(because(Cause::unlisted))
                                                          : std::nullopt;
  }
  const KeyspaceSession* const each = link.shared.find_unequal(number);
  if (each == nullptr) return std::nullopt;
  if (each->is_apart()) return because(Cause::rival);

  const OpenKeyspace& state = each->keyspace().state;
  const Version newest = to_version(state, state.version());
  // Changes that were undone or set aside can't arrive any more.
  if (!goal.ours || !newest.includes(*goal.ours)) goal.ours = newest;
  if (!each->peer().has_version() || !each->keyspace().names.knows_peer()) return because(Cause::uncompared);
  const Version there = each->peer().version_with_ids();
  if (!goal.theirs) goal.theirs = there;

  // Until fingerprints were compared, the peer may have a copy's changes under our dots.
  const bool has_sent = terms.only_receives || (each->gate().may_merge() && there.includes(*goal.ours));
  const bool has_received = to_version(state, state.persisted_version()).includes(*goal.theirs);
  const std::optional<Obstacle> unsent = has_sent ? std::nullopt : refusal_of_hub(session, keyspace);
  const std::optional<Obstacle> untaken = has_received ? std::nullopt : session.refuses(keyspace);
  if ((unsent || untaken) && !terms.excuses_refusals)
    return Shortfall{Cause::refused, keyspace, unsent ? unsent : untaken};
  if (!has_sent && !unsent) return because(Cause::behind);
  if (!has_received && !untaken) return because(Cause::unreceived);
  if (!state.leaves().lost().empty() || state.leaf_digests().is_distrusted() || each->peer().differs())
    return because(Cause::differs);
  if (unsent || untaken || terms.only_receives) return std::nullopt;

  // Without later writes, both sides must become equal, because equal versions can hide damaged data.
  Version both = *goal.ours;
  both.merge(*goal.theirs);
  return both.includes(newest) && both.includes(there) ? std::optional(because(Cause::uncompared))
                                                       : std::nullopt;
}

std::uint64_t Session::begin_probe() { return impl_->pace.begin_probe(); }

std::uint64_t Session::answered_probe() const { return impl_->pace.answered(); }

bool Session::is_attached() const { return impl_->link.peer.is_attached(); }

bool Session::is_to_ephemeral() const { return impl_->link.peer.is_ephemeral(); }

bool Session::peer_vouches() const { return lists_revision() != 0 && impl_->link.peer.vouches(); }

bool Session::syncs(const std::string& keyspace) const { return impl_->announcer.is_served(keyspace); }

bool Session::hears_of(const std::string& keyspace) const {
  return syncs(keyspace) && (!impl_->announcer.scope().chooses() || !impl_->link.options.keyspaces.empty());
}

bool Session::agree_on_nothing(std::string_view keyspace) const {
  if (lists_revision() == 0 || !peer_holds(keyspace)) return false;
  const OpenKeyspace* const here = impl_->link.keyspaces.find(keyspace);
  return here != nullptr && impl_->announcer.leaves_out(*here);
}

bool Session::note_use(std::string_view keyspace) {
  OpenKeyspace* const here = established() ? impl_->link.keyspaces.find(keyspace) : nullptr;
  if (here == nullptr || !impl_->announcer.leaves_out(*here)) return false;
  here->note_use();
  return true;
}

std::set<std::string> Session::declined() const {
  return has_declined() ? impl_->announcer.declined() : std::set<std::string>();
}

bool Session::has_declined() const { return established() && impl_->announcer.has_declined(); }

bool Session::knows_roles() const { return !impl_->grants.is_hub_behind(); }

std::uint8_t Session::peer_joining() const { return impl_->link.peer.joining(); }

bool Session::may_soon_share(std::string_view keyspace) const {
  return established() && impl_->announcer.may_soon_share(keyspace);
}

}  // namespace syncline
