// Drops keyspaces only if another hub keeps them. sync/border/README.md has the rule and its reasons.
#include <array>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/attachments/file_connector.h"
#include "store/core/keyspaces/former_data.h"
#include "store/core/reading/members.h"
#include "store/core/replica_state.h"
#include "store/dropping/copy_proof.h"
#include "store/dropping/drop_admin.h"
#include "store/dropping/drops.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// One call of DropAdmin::drop_copies(). Use it under the replica's lock.
class GuardedDrop {
 public:
  GuardedDrop(Links& links, CopyProof& proof, const std::array<std::uint8_t, 16>& node,
              std::span<const std::string> names)
      : links_(links), proof_(proof), node_(node), names_(names), heirs_(names.size()) {}

  void begin(const WriteAccess& access) {
    for (const std::string& name : names_) proof_.withdraw(access, name);
    for (std::size_t i = 0; i < names_.size(); ++i) static_cast<void>(find_heir(access, i));
  }

  // Returns why the keyspaces can't be dropped now, or nothing. `no_peer` won't pass.
  std::optional<Error> why_not(const WriteAccess& access) {
    // Each frame may lead here, so go on where the last call stopped. One round without a stop ends the wait.
    for (int round = 0; round < 2; ++round, next_ = 0)
      for (; next_ < names_.size(); ++next_)
        if (auto reason = find_heir(access, next_)) return reason;
    return std::nullopt;
  }

  // Call it right after why_not() has returned nothing.
  Result<void> carry_out(WriteAccess access, Drops& drops) {
    // A device works on while it is offline, so its updates wait for nothing.
    const auto fate = access.engine().is_hub() ? DropNote::Fate::awaited : DropNote::Fate::copied;
    Bequest bequest = drops.bequest();
    std::vector<std::string> all;
    for (std::size_t i = 0; i < names_.size(); ++i) {
      if (heirs_[i] != nullptr) bequest.add(access, names_[i], fate, heirs_[i]);
      if (heirs_[i] != nullptr) proof_.note_heir(access, *heirs_[i]);
      if (is_agreed(names_[i])) all.push_back(votes_about(names_[i]));
      all.push_back(names_[i]);
    }
    std::erase_if(all,
                  [&](const std::string& name) { return access.engine().find_keyspace(name) == nullptr; });
    if (auto noted = bequest.write(access); !noted) return noted;
    return drops.drop(std::move(access), all).stored;
  }

 private:
  std::optional<Error> find_heir(const WriteAccess& access, std::size_t place) {
    const std::string& name = names_[place];
    heirs_[place] = nullptr;
    const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
    const Version version = keyspace != nullptr ? access.engine().version(*keyspace) : Version();
    if (version.empty() && !proof_.has_files(name)) return std::nullopt;
    using State = CopyProof::State;
    State best = State::absent;
    std::string why = "no connected hub has it";
    bool may_hear_more = false;
    for (const auto& link : links_.all()) {
      if (!link->session || !link->session->is_to_hub() || !link->session->peer_lists(name)) continue;
      const State found = proof_.judge(access, link, name, version);
      if (found == State::heir) {
        heirs_[place] = &*link->session;
        return std::nullopt;
      }
      // Of hubs that wait for each other, the one with the greatest id gives up. It then answers again.
      may_hear_more = may_hear_more || found > State::in_doubt ||
                      (found == State::in_doubt && link->session->peer_node() > node_);
      if (found <= best) continue;
      best = found;
      why = CopyProof::objection(member_id_of(link->session->peer_node()), found);
    }
    if (best == State::behind)
      return Error{Errc::aborted, fmt::format("\"{}\" was just written to: stop its writers first", name)};
    return Error{may_hear_more ? Errc::timeout : Errc::no_peer,
                 fmt::format("no hub has confirmed that it keeps \"{}\", because {}", name, why)};
  }

  Links& links_;
  CopyProof& proof_;
  std::array<std::uint8_t, 16> node_;  // This replica's.
  std::span<const std::string> names_;
  std::vector<const Session*> heirs_;  // For each name. Null if there is nothing to lose.
  std::size_t next_ = 0;               // The keyspaces before this place had an heir.
};

Result<WriteAccess> wait_for_heirs(ReplicaLock& lock, Committer& committer, Notifier& notifier,
                                   GuardedDrop& call, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    // From the last look to the drop, no write may get in. So a running commit must end first.
    auto access = committer.await_idle(lock);
    if (!access) return access;
    const std::optional<Error> reason = call.why_not(*access);
    if (!reason) return access;
    if (reason->code == Errc::no_peer || std::chrono::steady_clock::now() >= deadline)
      return tl::unexpected(*reason);
    // Waking links releases the lock, so look again.
    if (!notifier.wake_links(lock)) lock.wait_for_change(deadline);
  }
}

}  // namespace

DropAdmin::Copies DropAdmin::copies(std::string_view name, const Version& version) const {
  auto lock = state_->gate.lock();
  Copies found;
  std::set<std::string> stores;  // A hub may have two links for a moment.
  for (const auto& link : state_->links.all()) {
    if (!link->session || !link->session->is_to_hub()) continue;
    const auto copy = link->session->peer_copy(name);
    if (!copy || !copy->version || !copy->version->includes(version)) continue;
    stores.insert(member_id_of(link->session->peer_node()));
    Engine& engine = lock.open_access().engine();
    const bool is_guarded = !engine.is_hub() || link->session->peer_guards_drops();
    found.has_heir =
        found.has_heir || (is_guarded && !CopyProof::unfitness(engine, *link->session, std::string(name)));
  }
  found.hubs = stores.size();
  if (const auto access = lock.access())
    if (const KeyspaceState* const keyspace = access->engine().find_keyspace(name))
      found.leaves = access->engine().leaf_count(*keyspace);
  found.has_last_files = state_->files.has_files(name, true);
  return found;
}

Result<void> DropAdmin::drop_copies(std::span<const std::string> names,
                                    std::chrono::milliseconds timeout) const {
  write_gathered(state_);
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  CopyProof proof(*access, turn->links, turn->files, turn->log, CopyProof::Asks::promises);
  GuardedDrop call(turn->links, proof, turn->node, names);
  call.begin(*access);
  auto idle = wait_for_heirs(turn.lock(), turn->committer, turn->notifier, call, timeout);
  Result<void> done = idle ? call.carry_out(std::move(*idle), turn->drops) : tl::unexpected(idle.error());
  if (turn.is_open()) proof.end_with(turn.open_access(), done);
  return turn.finish(std::move(done));
}

}  // namespace syncline
