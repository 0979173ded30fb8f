// What a replica knows about groups of hubs: which keyspaces no hub holds, and when it may hand some over.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/dropping/copy_questions.h"
#include "store/dropping/former_data.h"
#include "store/replica.h"
#include "store/quorum/member_watch.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"
#include "sync/holding.h"

namespace syncline {
namespace {

std::vector<const Session*> sessions_with_hubs(const ReplicaState& state) {
  std::vector<const Session*> hubs;
  for (const auto& link : state.links.all())
    if (link->session && link->session->is_to_hub()) hubs.push_back(&*link->session);
  return hubs;
}

// One call of Replica::hand_over(). Use it under the replica's lock.
class HandOver {
 public:
  HandOver(ReplicaState& state, std::string_view prefix)
      : state_(state), prefix_(prefix), questions_(state.links) {}

  // Returns why the keyspaces can't be dropped now, or nothing. Only `timeout` may pass.
  std::optional<Error> why_not() {
    if (const auto looked = members_.look(state_.members, *state_.engine); !looked) return looked.error();
    // Each frame may lead here, so go on where the last call stopped. One round without a stop ends the wait.
    if (auto reason = advance()) return reason;
    names_ = state_.engine->holding().leavers(prefix_);
    next_ = 0;
    for (const std::string& name : names_) ask_older_heirs(name);
    return advance();
  }

  // Drops the keyspaces, and returns their number. Call it right after why_not() has returned nothing.
  Result<std::size_t> carry_out() {
    const std::vector<const Session*> hubs = sessions_with_hubs(state_);
    Bequest bequest(state_);
    for (const std::string& name : names_) {
      const auto heir =
          std::find_if(hubs.begin(), hubs.end(), [&](const Session* hub) { return hub->peer_holds(name); });
      if (heir != hubs.end()) bequest.add(name, DropNote::Fate::awaited, *heir);
    }
    Result<void> done = bequest.write();
    if (done) done = DropNotes(*state_.engine).add_prefix(prefix_, state_.now());
    if (done) done = state_.drop(names_);
    return done.map([this] { return names_.size(); });
  }

 private:
  // An heir of an older release may have dropped its copy since its last report, relying on the copy here.
  // Returns whether all such heirs have answered.
  bool ask_older_heirs(const std::string& name) {
    bool have_answered = true;
    for (const auto& link : state_.links.all()) {
      if (!link->session || link->session->peer_guards_drops() || !link->session->peer_holds(name)) continue;
      if (questions_.ask(link, name) == CopyQuestions::Answer::none) have_answered = false;
    }
    return have_answered;
  }

  std::optional<Error> advance() {
    const std::vector<const Session*> hubs = sessions_with_hubs(state_);
    for (; next_ < names_.size(); ++next_) {
      const std::string missing = what_is_missing(names_[next_], hubs);
      if (!missing.empty())
        return Error{Errc::timeout,
                     fmt::format("keyspace \"{}\" can't be handed over yet, because {}; nothing was dropped",
                                 names_[next_], missing)};
    }
    return std::nullopt;
  }

  // A hub that only has the keyspace is no heir, because it may be handing it over, too.
  std::string what_is_missing(const std::string& name, std::vector<const Session*> heirs) {
    const KeyspaceState* const keyspace = state_.engine->find_keyspace(name);
    if (keyspace == nullptr) return {};
    std::erase_if(heirs, [&](const Session* hub) { return !hub->peer_holds(name); });
    if (heirs.empty()) return "no connected hub holds it";
    const Version version = state_.engine->version(*keyspace);
    for (const Session* const heir : heirs) {
      if (!heir->peer_has(name, version))
        return fmt::format("the hub with the store {} lacks some of its changes",
                           member_id_of(heir->peer_node()));
    }
    if (!ask_older_heirs(name)) return "a hub of an older release hasn't confirmed its copy";
    for (const Member& member : members_.all()) {
      if (member.self || !member.share.has_prefix_of(name)) continue;
      const auto has_all = [&](const auto& link) {
        return link->session && is_on_member(link->session->peer_node(), member.id) &&
               link->session->peer_has(name, version);
      };
      if (std::none_of(state_.links.all().begin(), state_.links.all().end(), has_all))
        return fmt::format("the member {} holds it, and isn't known to have all its changes", member.id);
    }
    return {};
  }

  ReplicaState& state_;
  std::string prefix_;
  MemberWatch members_;
  CopyQuestions questions_;
  std::vector<std::string> names_;
  std::size_t next_ = 0;  // The keyspaces before this place were ready.
};

Result<std::size_t> wait_and_drop(Turn& turn, std::string_view prefix, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds longest = std::chrono::hours(24 * 365 * 100);  // Longer ones overflow.
  const auto deadline =
      std::chrono::steady_clock::now() + std::clamp(timeout, std::chrono::milliseconds(0), longest);
  HandOver call(*turn, prefix);
  for (bool is_late = false;; is_late = std::chrono::steady_clock::now() >= deadline) {
    // From the last look to the drop, no write may get in. So a running commit must end first.
    if (const auto idle = turn.await_writer(); !idle) return tl::unexpected(idle.error());
    const std::optional<Error> reason = call.why_not();
    if (!reason) break;
    if (reason->code != Errc::timeout || is_late) return tl::unexpected(*reason);
    // Waking links releases the lock, so look again.
    if (!turn->links.wake(turn.lock(), nullptr, turn->log))
      turn->mutex.wait_for_change(turn.lock(), deadline);
  }
  return call.carry_out();
}

}  // namespace

std::vector<std::string> Replica::held_prefixes() const {
  const auto lock = state_->mutex.lock();
  return state_->engine->holding().prefixes().all();
}

std::vector<std::string> Replica::unheld() const {
  const auto lock = state_->mutex.lock();
  Engine& engine = *state_->engine;
  const KeyspacePrefixes& own = engine.holding().prefixes();
  const std::vector<const Session*> hubs = sessions_with_hubs(*state_);
  const auto is_held = [&](const std::string& name) {
    return (engine.is_hub() && own.covers(name)) ||
           std::any_of(hubs.begin(), hubs.end(), [&](const Session* hub) {
             return hub->peer_holds(name) || (!name.empty() && hub->peer_lists(name));
           });
  };
  if (is_held("")) return {};  // A hub holds everything.
  std::vector<std::string> names;
  if (!engine.is_hub() || own.is_narrow()) names = engine.keyspace_names();
  for (const auto& link : state_->links.all()) {
    if (!engine.is_hub() || !link->session || link->session->is_to_hub()) continue;
    for (std::string& name : link->session->offered()) names.push_back(std::move(name));
  }
  std::erase_if(names, is_local_keyspace);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  std::erase_if(names, [&](const std::string& name) {
    return name == members_keyspace || name == hubs_keyspace || has_votes(name) || is_held(name);
  });
  return names;
}

Result<std::size_t> Replica::hand_over(std::string_view prefix, std::chrono::milliseconds timeout) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  HeldKeyspaces& holding = turn->engine->holding();
  if (!holding.prefixes().is_narrow() || holding.prefixes().covers(prefix)) {
    return turn.fail(
        {Errc::invalid_argument,
         fmt::format("this replica still holds \"{}\": first start it with prefixes that leave this one out",
                     prefix)});
  }
  holding.begin_leaving(prefix);
  Result<std::size_t> dropped = wait_and_drop(turn, prefix, timeout);
  if (!turn->closed()) holding.end_leaving(prefix);
  return turn.finish(std::move(dropped));
}

}  // namespace syncline
