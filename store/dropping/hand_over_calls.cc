// What a replica knows about groups of hubs: which keyspaces no hub holds, and when it may hand some over.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/attachments/file_connector.h"
#include "store/core/keyspaces/former_data.h"
#include "store/core/replica_state.h"
#include "store/dropping/copy_proof.h"
#include "store/dropping/drops.h"
#include "store/members/member_watch.h"
#include "store/members/quorums.h"
#include "store/replica.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

std::vector<const Session*> sessions_with_hubs(const Links& links) {
  std::vector<const Session*> hubs;
  for (const auto& link : links.all())
    if (link->session && link->session->is_to_hub()) hubs.push_back(&*link->session);
  return hubs;
}

// One call of Replica::hand_over(). Use it under the replica's lock.
class HandOver {
 public:
  HandOver(Links& links, CopyProof& proof, const Members& list, std::string_view prefix)
      : links_(links), proof_(proof), list_(list), prefix_(prefix) {}

  // Returns why the keyspaces can't be dropped now, or nothing. Only `timeout` may pass.
  std::optional<Error> why_not(const WriteAccess& access) {
    if (const auto looked = members_.look(list_, access.engine()); !looked) return looked.error();
    // Each frame may lead here, so go on where the last call stopped. One round without a stop ends the wait.
    if (auto reason = advance(access)) return reason;
    names_ = access.engine().holding().leavers(prefix_);
    next_ = 0;
    // The hubs get all questions at once.
    for (const std::string& name : names_) static_cast<void>(what_is_missing(access, name));
    return advance(access);
  }

  // Drops the keyspaces, and returns their number. Call it right after why_not() has returned nothing.
  Result<std::size_t> carry_out(WriteAccess access, Drops& drops) {
    const std::vector<const Session*> hubs = sessions_with_hubs(links_);
    Bequest bequest = drops.bequest();
    for (const std::string& name : names_) {
      const auto is_heir = [&](const Session* hub) {
        return hub->peer_holds(name) && !CopyProof::unfitness(access.engine(), *hub, name);
      };
      const auto heir = std::find_if(hubs.begin(), hubs.end(), is_heir);
      if (heir != hubs.end()) bequest.add(access, name, DropNote::Fate::awaited, *heir);
      for (const Session* const hub : hubs)
        if (is_heir(hub)) proof_.note_heir(access, *hub);
    }
    Result<void> done = bequest.write(access);
    if (done) done = DropNotes(access.engine()).add_prefix(prefix_, access.now());
    if (done) done = drops.drop(std::move(access), names_).stored;
    return done.map([this] { return names_.size(); });
  }

 private:
  std::optional<Error> advance(const WriteAccess& access) {
    for (; next_ < names_.size(); ++next_) {
      const std::string missing = what_is_missing(access, names_[next_]);
      if (!missing.empty())
        return Error{Errc::timeout,
                     fmt::format("keyspace \"{}\" can't be handed over yet, because {}; nothing was dropped",
                                 names_[next_], missing)};
    }
    return std::nullopt;
  }

  // A hub that only has the keyspace is no heir, because it may be handing it over, too.
  std::string what_is_missing(const WriteAccess& access, const std::string& name) {
    const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
    if (keyspace == nullptr) return {};
    const Version version = access.engine().version(*keyspace);
    bool has_heir = false;
    std::string unfit = "no connected hub replicates it";
    std::string missing;
    for (const auto& link : links_.all()) {
      if (!link->session || !link->session->peer_holds(name)) continue;
      const CopyProof::State found = proof_.judge(access, link, name, version);
      has_heir = has_heir || found == CopyProof::State::heir;
      if (found == CopyProof::State::heir) continue;
      (found < CopyProof::State::refuses ? unfit : missing) =
          CopyProof::objection(member_id_of(link->session->peer_node()), found);
    }
    if (!missing.empty() || !has_heir) return missing.empty() ? unfit : missing;
    for (const Member& member : members_.all()) {
      if (member.self || !member.share.has_prefix_of(name)) continue;
      const auto has_all = [&](const auto& link) {
        return link->session && is_on_member(link->session->peer_node(), member.id) &&
               link->session->peer_has(name, version);
      };
      if (std::none_of(links_.all().begin(), links_.all().end(), has_all))
        return fmt::format("the member {} replicates it, and isn't known to have all its changes", member.id);
    }
    return {};
  }

  Links& links_;
  CopyProof& proof_;
  const Members& list_;
  std::string prefix_;
  MemberWatch members_;
  std::vector<std::string> names_;
  std::size_t next_ = 0;  // The keyspaces before this place were ready.
};

Result<WriteAccess> wait_for_holders(ReplicaLock& lock, Committer& committer, Notifier& notifier,
                                     HandOver& call, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + clamped_timeout(timeout);
  for (bool is_late = false;;
       is_late = std::chrono::steady_clock::now() >= deadline || Interruption::has_come()) {
    // From the last look to the drop, no write may get in. So a running commit must end first.
    auto access = committer.await_idle(lock);
    if (!access) return access;
    const std::optional<Error> reason = call.why_not(*access);
    if (!reason) return access;
    if (reason->code != Errc::timeout || is_late) return tl::unexpected(*reason);
    // Waking links releases the lock, so look again.
    if (!notifier.wake_links(lock)) lock.wait_for_change(deadline);
  }
}

}  // namespace

std::vector<std::string> Replica::held_prefixes() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  const WriteAccess access = lock.open_access();
  return access.engine().holding().prefixes().all();
}

std::vector<std::string> Replica::unheld() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  const WriteAccess access = lock.open_access();
  Engine& engine = access.engine();
  const KeyspacePrefixes& own = engine.holding().prefixes();
  const std::vector<const Session*> hubs = sessions_with_hubs(state_->links);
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
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  write_gathered(state_);
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  const WriteAccess access = turn.open_access();
  HeldKeyspaces& holding = access.engine().holding();
  if (!holding.prefixes().is_narrow() || holding.prefixes().covers(prefix)) {
    return turn.fail(
        {Errc::invalid_argument,
         fmt::format(
             "this replica still replicates \"{}\": first start it with prefixes that leave this one out",
             prefix)});
  }
  holding.begin_leaving(prefix);
  CopyProof proof(access, turn->links, turn->files, turn->log, CopyProof::Asks::checks);
  HandOver call(turn->links, proof, turn->quorums.members(), prefix);
  auto idle = wait_for_holders(turn.lock(), turn->committer, turn->notifier, call, timeout);
  Result<std::size_t> dropped =
      idle ? call.carry_out(std::move(*idle), turn->drops) : tl::unexpected(idle.error());
  if (turn.is_open()) holding.end_leaving(prefix);
  if (turn.is_open()) proof.end_with(turn.open_access(), dropped.map([](std::size_t) {}));
  return turn.finish(std::move(dropped));
}

}  // namespace syncline
