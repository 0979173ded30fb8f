// Drops keyspaces only if another hub keeps them. docs/internals/hubs.md has the rule and its reasons.
#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fmt/core.h"
#include "store/dropping/copy_questions.h"
#include "store/dropping/former_data.h"
#include "store/keyspaces/keyspace_admin.h"
#include "sync/agreed/names.h"
#include "sync/holding.h"

namespace syncline {
namespace {

// Returns whether the peer would ask this replica before it relies on the copy here.
bool can_be_heir(Engine& engine, const LinkState& link, std::string_view name) {
  if (!link.session || !link.session->is_to_hub() || !link.session->peer_lists(name)) return false;
  if (!engine.is_hub()) return true;  // No hub relies on a device.
  const bool may_hand_over_to_us =
      !is_agreed(name) && link.session->peer_excludes(name) && engine.holding().prefixes().covers(name);
  return link.session->peer_guards_drops() && !may_hand_over_to_us;
}

// One call of KeyspaceAdmin::drop_copies(). Use it under the replica's lock.
class GuardedDrop {
 public:
  GuardedDrop(ReplicaState& state, std::span<const std::string> names)
      : state_(state), names_(names), heirs_(names.size()), questions_(state.links) {}

  // From now on, no other drop counts the copies here.
  void begin() {
    for (const std::string& name : names_) state_.engine->holding().begin_dropping(name);
    for (std::size_t i = 0; i < names_.size(); ++i) static_cast<void>(find_heir(i));
  }
  void end() {
    for (const std::string& name : names_) {
      state_.engine->holding().end_dropping(name);
      for (const auto& link : state_.links.all())
        if (link->session) link->session->answer_again(name);
    }
    state_.links.wake_later();
  }

  // Returns why the keyspaces can't be dropped now, or nothing. `no_peer` won't pass.
  std::optional<Error> why_not() {
    // Each frame may lead here, so go on where the last call stopped. One round without a stop ends the wait.
    for (int round = 0; round < 2; ++round, next_ = 0)
      for (; next_ < names_.size(); ++next_)
        if (auto reason = find_heir(next_)) return reason;
    return std::nullopt;
  }

  // Call it right after why_not() has returned nothing.
  Result<void> carry_out() {
    // A device works on while it is offline, so its updates wait for nothing.
    const auto fate = state_.engine->is_hub() ? DropNote::Fate::awaited : DropNote::Fate::copied;
    Bequest bequest(state_);
    std::vector<std::string> all;
    for (std::size_t i = 0; i < names_.size(); ++i) {
      if (heirs_[i] != nullptr) bequest.add(names_[i], fate, heirs_[i]);
      if (is_agreed(names_[i])) all.push_back(votes_about(names_[i]));
      all.push_back(names_[i]);
    }
    std::erase_if(all,
                  [&](const std::string& name) { return state_.engine->find_keyspace(name) == nullptr; });
    if (auto noted = bequest.write(); !noted) return noted;
    return state_.drop(all);
  }

 private:
  std::optional<Error> find_heir(std::size_t place) {
    const std::string& name = names_[place];
    heirs_[place] = nullptr;
    const KeyspaceState* const keyspace = state_.engine->find_keyspace(name);
    const Version version = keyspace != nullptr ? state_.engine->version(*keyspace) : Version();
    if (version.empty()) return std::nullopt;
    bool is_ahead = false;
    bool may_hear_more = false;
    for (const auto& link : state_.links.all()) {
      if (!can_be_heir(*state_.engine, *link, name)) continue;
      const CopyQuestions::Answer answer = questions_.ask(link, name);
      if (answer == CopyQuestions::Answer::keeps && link->session->peer_has(name, version)) {
        heirs_[place] = &*link->session;
        return std::nullopt;
      }
      is_ahead = is_ahead || answer == CopyQuestions::Answer::keeps;
      // Of hubs that wait for each other, the one with the greatest id gives up. It then answers again.
      may_hear_more =
          may_hear_more || answer == CopyQuestions::Answer::none || link->session->peer_node() > state_.node;
    }
    if (is_ahead)
      return Error{Errc::aborted, fmt::format("\"{}\" was just written to: stop its writers first", name)};
    return Error{may_hear_more ? Errc::timeout : Errc::no_peer,
                 fmt::format("no hub has confirmed that it keeps \"{}\", because the others are unreachable, "
                             "in doubt, or dropping it too",
                             name)};
  }

  ReplicaState& state_;
  std::span<const std::string> names_;
  std::vector<const Session*> heirs_;  // For each name. Null if there is nothing to lose.
  CopyQuestions questions_;
  std::size_t next_ = 0;  // The keyspaces before this place had an heir.
};

Result<void> wait_for_heirs(Turn& turn, GuardedDrop& call, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    // From the last look to the drop, no write may get in. So a running commit must end first.
    if (auto idle = turn.await_writer(); !idle) return idle;
    const std::optional<Error> reason = call.why_not();
    if (!reason) return {};
    if (reason->code == Errc::no_peer || std::chrono::steady_clock::now() >= deadline)
      return tl::unexpected(*reason);
    // Waking links releases the lock, so look again.
    if (!turn->links.wake(turn.lock(), nullptr, turn->log))
      turn->mutex.wait_for_change(turn.lock(), deadline);
  }
}

}  // namespace

KeyspaceAdmin::Copies KeyspaceAdmin::copies(std::string_view name, const Version& version) const {
  const auto lock = state_->mutex.lock();
  Copies found;
  std::set<std::string> stores;  // A hub may have two links for a moment.
  for (const auto& link : state_->links.all()) {
    if (!link->session || !link->session->is_to_hub()) continue;
    const auto copy = link->session->peer_copy(name);
    if (!copy || !copy->version || !copy->version->includes(version)) continue;
    stores.insert(member_id_of(link->session->peer_node()));
    found.has_heir = found.has_heir || can_be_heir(*state_->engine, *link, name);
  }
  found.hubs = stores.size();
  return found;
}

Result<void> KeyspaceAdmin::drop_copies(std::span<const std::string> names,
                                        std::chrono::milliseconds timeout) const {
  Turn turn(state_);
  if (turn->closed()) return turn.fail({Errc::closed, "the replica was closed"});
  GuardedDrop call(*turn, names);
  call.begin();
  Result<void> done = wait_for_heirs(turn, call, timeout);
  if (done) done = call.carry_out();
  if (!turn->closed()) call.end();
  return turn.finish(std::move(done));
}

}  // namespace syncline
