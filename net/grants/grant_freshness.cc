#include "net/grants/grant_freshness.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "net/grants/paused_roles.h"
#include "store/health/health_admin.h"
#include "sync/names/names.h"

namespace syncline::granting {
namespace {

constexpr std::string_view caught_up_fact = "grants caught up";
constexpr std::string_view restored_fact = "grants restored";

}  // namespace

GrantFreshness::GrantFreshness(Replica& replica, std::string keyspace, bool joins)
    : replica_(replica), host_(Grants(replica)), keyspace_(std::move(keyspace)), knows_hubs_(joins) {
  is_restored_ = shows_restore();
  if (is_restored_) note_restore(replica_);
}

// On error, only this run knows it.
void GrantFreshness::note_restore(Replica& replica) {
  static_cast<void>(ReplicaGrants(Grants(replica)).store_fact(restored_fact, "1"));
}

// Only the first opening has the verdict. But unlike a moved store, a backup never had a vote to lose.
bool GrantFreshness::shows_restore() {
  if (replica_.keyspace(keyspace()).version().empty()) return false;
  if (replica_.health().origin.verdict >= StoreOrigin::Verdict::restored) return true;
  if (!host_.fact(restored_fact).empty()) return true;
  const std::vector<ActorId> voters = replica_.voters(keyspace());
  return voters.size() == 1 && own_mark() != voters.front().view() && is_alone() &&
         !replica_.voting(keyspace()).lost_vote;
}

// On error, the next run tries again.
void GrantFreshness::forget_restore() {
  if (is_restored_.exchange(false)) static_cast<void>(host_.store_fact(restored_fact, {}));
}

bool GrantFreshness::may_have_restored_copy() const {
  return state_ != State::current && (is_restored_ || !replica_.voting(keyspace()).lost_vote);
}

std::string GrantFreshness::keyspace() const {
  const std::lock_guard lock(naming_);
  return keyspace_;
}

void GrantFreshness::move_to(std::string generation) {
  const std::lock_guard lock(naming_);
  keyspace_ = std::move(generation);
  state_ = State::behind;
}

void GrantFreshness::review() {
  State before = state_;
  if (before == State::current) return;
  // Hubs of all groups need both keyspaces, whatever they hold. These calls open them.
  const bool is_founded = !replica_.keyspace(keyspace()).version().empty();
  const std::string mark = own_mark();
  const bool has_caught_up = is_founded && !mark.empty() && host_.fact(caught_up_fact) == mark;
  state_.compare_exchange_strong(before, has_caught_up ? State::current
                                         : is_alone()  ? State::alone
                                                       : State::behind);
  if (has_caught_up) forget_restore();
}

void GrantFreshness::note_decided() {
  if (state_.exchange(State::current) == State::current) return;
  // On error, the next run catches up once more.
  if (replica_.voter_id(keyspace())) static_cast<void>(host_.store_fact(caught_up_fact, own_mark()));
  forget_restore();
}

Result<void> GrantFreshness::prepare_change(std::chrono::milliseconds timeout) {
  const std::lock_guard lock(preparing_);
  if (replica_.keyspace(keyspace()).version().empty()) {
    if (is_alone()) return replica_.found(keyspace());
    return failure(Errc::no_peer,
                   fmt::format("this hub doesn't have the grants yet: connect it to the others, or in a new "
                               "cluster run once: syncline voters {} --found",
                               keyspace()));
  }
  const std::vector<ActorId> voters = replica_.voters(keyspace());
  if (voters.size() != 1 || !is_alone()) return {};
  // The backup says that this voter has caught up. With its vote, review() would end the restore unpaused.
  if (is_restored())
    if (auto cleared = host_.store_fact(caught_up_fact, {}); !cleared) return cleared;
  if (own_mark() != voters.front().view())
    if (auto voting = host_.vote_as(keyspace(), voters.front()); !voting) return voting;
  if (!is_restored()) return {};
  return pause_roles(replica_.keyspace(keyspace()), timeout).map([this] { note_decided(); });
}

bool GrantFreshness::knows_other_hubs(Replica& replica) {
  const std::string self = replica.member_id();
  // A backup has no identity, so its only member may have been this very hub.
  return ReplicaGrants(Grants(replica)).has_link_to_hub() ||
         replica.members().value_or(std::vector<Member>()).size() > 1 ||
         std::ranges::any_of(HealthAdmin(replica).addresses(),
                             [&](const NodeAddress& each) { return each.store != self; });
}

bool GrantFreshness::is_alone() {
  if (knows_hubs_) return false;
  if (knows_other_hubs(replica_) || replica_.voters(keyspace()).size() > 1) knows_hubs_ = true;
  return !knows_hubs_;
}

std::string GrantFreshness::own_mark() {
  const std::optional<ActorId> id = replica_.keyspace(votes_about(keyspace())).actor();
  return id ? std::string(id->view()) : std::string();
}

}  // namespace syncline::granting
