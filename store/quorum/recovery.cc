#include "store/quorum/recovery.h"

#include <algorithm>
#include <utility>

#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"
#include "sync/holding.h"

namespace syncline {
namespace {

// Voters decide what is fresh in an agreed keyspace, and they have a proof of their own.
bool is_read_by_majority(std::string_view keyspace) {
  return keyspace != members_keyspace && keyspace != hubs_keyspace && !is_agreed(keyspace) &&
         !is_local_keyspace(keyspace) && !has_votes(keyspace);
}

Version version_on_disk(Engine& engine, std::string_view name) {
  const KeyspaceState* const keyspace = engine.find_keyspace(name);
  return keyspace == nullptr ? Version() : engine.persisted_version(*keyspace);
}

// Tells peers that got an answer in doubt that it counts now.
void announce_recovered(ReplicaState& state, std::string_view keyspace) {
  const bool is_last = state.engine->doubts().extent() == Doubts::Extent::none;
  for (const auto& link : state.links.all()) {
    if (!link->session) continue;
    link->session->answer_again(keyspace);
    if (is_last) link->session->answer_again(members_keyspace);
  }
  state.links.wake_later();
  if (is_last)
    state.log.add(LogLevel::info, "this member has caught up, and counts for fresh reads again", {});
}

}  // namespace

Doubts Recovery::doubts_of(const Head& head) {
  const auto is_proven = [](const KeyspaceHead& keyspace) { return keyspace.self.has_value(); };
  // Without an id, the store is another member in each run.
  const bool may_be_copy = !head.notices_copies && head.store_id != 0 && !head.keyspaces.empty() &&
                           std::none_of(head.keyspaces.begin(), head.keyspaces.end(), is_proven);
  return may_be_copy ? Doubts::about_everything() : Doubts::from_bytes(head.doubts);
}

void Recovery::begin(ReplicaState& state, Doubts doubts, std::string_view stored) {
  state.engine->doubts() = std::move(doubts);
  Record record;
  record.doubts = state.engine->doubts().to_bytes();
  // A store that can't be written must still open. tend() tries again.
  if (record.doubts != stored && !state.writer.store()->commit(record))
    save_at_ = state.now().monotonic + patience;
}

void Recovery::doubt_everything(ReplicaState& state) {
  restart();
  if (state.engine->doubts().extent() == Doubts::Extent::everything) return;
  state.engine->doubts() = Doubts::about_everything();
  static_cast<void>(save(state));  // tend() tries again.
}

Result<void> Recovery::doubt(ReplicaState& state, std::span<const std::string> keyspaces) {
  restart();
  if (const auto looked = members_.look(state.members, *state.engine); !looked)
    return tl::unexpected(looked.error());
  if (!members_.has_self()) return {};
  bool has_added = false;
  for (const std::string& keyspace : keyspaces) {
    if (!is_read_by_majority(keyspace) || state.engine->find_keyspace(keyspace) == nullptr) continue;
    state.engine->doubts().add(keyspace);
    has_added = true;
  }
  return has_added ? save(state) : Result<void>();
}

void Recovery::tend(ReplicaState& state, const LinkState* cause) {
  if (state.closed()) return;
  const Doubts& doubts = state.engine->doubts();
  if (save_at_ && *save_at_ <= state.now().monotonic) static_cast<void>(save(state));
  if (doubts.extent() == Doubts::Extent::none) return;
  const auto has_changed = members_.look(state.members, *state.engine);
  if (!has_changed) return;  // The disk failed. The next call tries again.
  if (*has_changed) restart();
  if (!members_.has_self() || (cause != nullptr && !members_.speaks_for_members(*cause))) return;
  if (doubts.extent() == Doubts::Extent::everything) name_keyspaces(state);
  if (doubts.extent() == Doubts::Extent::named && !std::exchange(has_sorted_out_, true))
    end_foreign_doubts(state);
  for (bool goes_on = doubts.extent() == Doubts::Extent::named; goes_on; goes_on = end_rounds(state))
    begin_rounds(state);
  if (doubts.extent() == Doubts::Extent::none) static_cast<void>(save(state));
}

void Recovery::close(ReplicaState& state) {
  restart();
  if (save_at_) static_cast<void>(save(state));  // On error, the next run catches up once more.
}

void Recovery::restart() {
  of_list_.reset();
  rounds_.clear();
  has_sorted_out_ = false;
  last_begun_.clear();
}

void Recovery::name_keyspaces(ReplicaState& state) {
  if (!of_list_) {
    of_list_ = std::make_unique<MajorityRound>(state, std::string(members_keyspace), members_.all());
    state.log.add(
        LogLevel::info,
        "this member may run on an older copy of its store: fresh reads don't count it until it has "
        "caught up",
        {});
  }
  if (!of_list_->is_within(version_on_disk(*state.engine, members_keyspace))) return;
  Doubts::Names names;
  for (std::string& name : state.engine->keyspace_names()) names.insert(std::move(name));
  for (const auto& link : state.links.all()) {
    if (!members_.speaks_for_members(*link)) continue;
    for (std::string& name : link->session->offered()) names.insert(std::move(name));
  }
  std::erase_if(names, [](const std::string& name) { return !is_read_by_majority(name); });
  restart();
  state.engine->doubts() = Doubts(std::move(names));
  save_at_ = state.now().monotonic + patience;
  if (state.engine->doubts().names().empty()) announce_recovered(state, members_keyspace);
}

// No fresh read relies on a member for keyspaces outside its share. If it opens one, it doubts again.
void Recovery::end_foreign_doubts(ReplicaState& state) {
  const MemberShare& share = state.engine->holding().share();
  const Doubts::Names names = state.engine->doubts().names();
  for (const std::string& name : names) {
    if (share.covers(name) || members_.counts_self_for(name)) continue;
    state.engine->doubts().remove(name);
    announce_recovered(state, name);
    if (!save_at_) save_at_ = state.now().monotonic + patience;
  }
}

void Recovery::begin_rounds(ReplicaState& state) {
  const Doubts::Names& names = state.engine->doubts().names();
  if (const auto now = state.now().monotonic; turns_at_ <= now) {
    turns_at_ = now + patience;
    if (names.upper_bound(last_begun_) == names.end()) last_begun_.clear();
    if (rounds_.size() == rounds_max && names.size() > rounds_max) rounds_.erase(rounds_.begin());
  }
  for (auto next = names.upper_bound(last_begun_); next != names.end() && rounds_.size() < rounds_max;
       ++next) {
    last_begun_ = *next;
    const bool is_open = state.engine->find_keyspace(*next) != nullptr;
    if (rounds_.contains(*next) || (!is_open && members_.know_of(state.links, *next))) continue;
    if (!members_.counts_self_for(*next)) continue;  // The list is about to change.
    rounds_[*next] = {
        std::make_unique<MajorityRound>(state, is_open ? *next : std::string(members_keyspace),
                                        members_.of(*next), MajorityRound::Unlisted::has_nothing, *next),
        is_open};
  }
}

// Returns whether a doubt has ended.
bool Recovery::end_rounds(ReplicaState& state) {
  bool has_ended = false;
  for (auto next = rounds_.begin(); next != rounds_.end();) {
    const std::string& name = next->first;
    const Round& round = next->second;
    const bool is_void = !round.is_open && (state.engine->find_keyspace(name) != nullptr ||
                                            members_.know_of(state.links, name));
    const bool is_done = !is_void && round.questions->is_within(version_on_disk(
                                         *state.engine, round.is_open ? name : members_keyspace));
    if (is_done) {
      state.engine->doubts().remove(name);
      announce_recovered(state, name);
      if (!save_at_) save_at_ = state.now().monotonic + patience;
      has_ended = true;
    }
    next = is_void || is_done ? rounds_.erase(next) : std::next(next);
  }
  return has_ended;
}

Result<void> Recovery::save(ReplicaState& state) {
  save_at_.reset();
  if (state.writer.store() == nullptr) return {};
  const bool is_refused = state.writer.state() == RecordWriter::State::refusing;
  Result<void> saved = is_refused ? tl::unexpected(*state.writer.refusal())
                                  : state.writer.store_doubts(state.engine->doubts().to_bytes());
  if (state.writer.has_unsaved_doubts()) state.commit_later();
  if (!saved) save_at_ = state.now().monotonic + patience;
  return saved;
}

}  // namespace syncline
