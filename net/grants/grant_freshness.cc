#include "net/grants/grant_freshness.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "sync/names/names.h"

namespace syncline::granting {
namespace {

constexpr std::string_view caught_up_fact = "grants caught up";

}  // namespace

GrantFreshness::GrantFreshness(Replica& replica, std::string keyspace, bool joins)
    : replica_(replica), host_(Grants(replica)), keyspace_(std::move(keyspace)), knows_hubs_(joins) {}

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
}

void GrantFreshness::note_decided() {
  if (state_.exchange(State::current) == State::current) return;
  // On error, the next run catches up once more.
  if (replica_.voter_id(keyspace())) static_cast<void>(host_.store_fact(caught_up_fact, own_mark()));
}

Result<void> GrantFreshness::prepare_change() {
  const std::lock_guard lock(preparing_);
  if (replica_.keyspace(keyspace()).version().empty()) {
    if (is_alone()) return replica_.found(keyspace());
    return failure(Errc::no_peer,
                   fmt::format("this hub doesn't have the grants yet: connect it to the others, or in a new "
                               "cluster run once: syncline voters {} --found",
                               keyspace()));
  }
  const std::vector<ActorId> voters = replica_.voters(keyspace());
  if (voters.size() != 1 || own_mark() == voters.front().view() || !is_alone()) return {};
  return host_.vote_as(keyspace(), voters.front());
}

bool GrantFreshness::is_alone() {
  if (knows_hubs_) return false;
  const std::string self = replica_.member_id();
  // A backup has no identity, so its only member may have been this very hub.
  if (host_.has_link_to_hub() || replica_.voters(keyspace()).size() > 1 ||
      replica_.members().value_or(std::vector<Member>()).size() > 1 ||
      std::ranges::any_of(replica_.addresses(), [&](const NodeAddress& each) { return each.store != self; }))
    knows_hubs_ = true;
  return !knows_hubs_;
}

std::string GrantFreshness::own_mark() {
  const std::optional<ActorId> id = replica_.keyspace(votes_about(keyspace())).actor();
  return id ? std::string(id->view()) : std::string();
}

}  // namespace syncline::granting
