#include "store/members/recovery.h"

#include <algorithm>
#include <utility>

#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/replica/known_grants.h"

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

}  // namespace

Doubts Recovery::doubts_of(const Head& head) {
  const auto is_proven = [](const KeyspaceHead& keyspace) { return keyspace.self.has_value(); };
  // Without an id, the store is another member in each run.
  const bool may_be_copy = !head.notices_copies && head.store_id != 0 && !head.keyspaces.empty() &&
                           std::none_of(head.keyspaces.begin(), head.keyspaces.end(), is_proven);
  return may_be_copy ? Doubts::about_everything() : Doubts::from_bytes(head.doubts);
}

void Recovery::begin(const WriteAccess& access, Doubts doubts, std::string_view stored) {
  access.engine().doubts() = std::move(doubts);
  // A store that can't be written must still open. tend() tries again.
  if (access.engine().doubts().to_bytes() != stored && !committer_.store_first_doubts(access))
    save_at_ = access.now().monotonic + patience;
}

void Recovery::doubt_everything(const WriteAccess& access) {
  restart();
  if (access.engine().doubts().extent() == Doubts::Extent::everything) return;
  access.engine().doubts() = Doubts::about_everything();
  static_cast<void>(save(access));  // tend() tries again.
}

Result<void> Recovery::doubt(const WriteAccess& access, std::span<const std::string> keyspaces) {
  restart();
  if (const auto looked = members_.look(list_, access.engine()); !looked)
    return tl::unexpected(looked.error());
  if (!members_.has_self()) return {};
  bool has_added = false;
  for (const std::string& keyspace : keyspaces) {
    if (!is_read_by_majority(keyspace) || access.engine().find_keyspace(keyspace) == nullptr) continue;
    if (access.engine().grants().refusal(access.engine(), keyspace)) continue;  // It never comes back.
    access.engine().doubts().add(keyspace);
    has_added = true;
  }
  return has_added ? save(access) : Result<void>();
}

void Recovery::tend(const WriteAccess& access, const LinkState* cause) {
  const Doubts& doubts = access.engine().doubts();
  if (save_at_ && *save_at_ <= access.now().monotonic) static_cast<void>(save(access));
  if (doubts.extent() == Doubts::Extent::none) return;
  const auto has_changed = members_.look(list_, access.engine());
  if (!has_changed) return;  // The disk failed. The next call tries again.
  if (*has_changed) restart();
  if (!members_.has_self() || (cause != nullptr && !members_.speaks_for_members(*cause))) return;
  if (doubts.extent() == Doubts::Extent::everything) name_keyspaces(access);
  if (doubts.extent() == Doubts::Extent::named && !std::exchange(has_sorted_out_, true))
    end_foreign_doubts(access);
  for (bool goes_on = doubts.extent() == Doubts::Extent::named; goes_on; goes_on = end_rounds(access))
    begin_rounds(access);
  if (doubts.extent() == Doubts::Extent::none) static_cast<void>(save(access));
}

void Recovery::close(const WriteAccess& access) {
  restart();
  if (save_at_) static_cast<void>(save(access));  // On error, the next run catches up once more.
}

void Recovery::restart() {
  of_list_.reset();
  rounds_.clear();
  has_sorted_out_ = false;
  last_begun_.clear();
}

// Tells peers that got an answer in doubt that it counts now.
void Recovery::announce_recovered(const WriteAccess& access, std::string_view keyspace) {
  const bool is_last = access.engine().doubts().extent() == Doubts::Extent::none;
  for (const auto& link : links_.all()) {
    if (!link->session) continue;
    link->session->answer_again(keyspace);
    if (is_last) link->session->answer_again(members_keyspace);
  }
  links_.wake_later();
  if (is_last) log_.add(LogLevel::info, "this member has caught up, and counts for fresh reads again", {});
}

void Recovery::name_keyspaces(const WriteAccess& access) {
  if (!of_list_) {
    of_list_ = std::make_unique<MajorityRound>(access, links_, std::string(members_keyspace), members_.all());
    log_.add(LogLevel::info,
             "this member may run on an older copy of its store: fresh reads don't count it until it has "
             "caught up",
             {});
  }
  if (!of_list_->is_within(access, version_on_disk(access.engine(), members_keyspace))) return;
  Doubts::Names names;
  for (std::string& name : access.engine().keyspace_names()) names.insert(std::move(name));
  for (const auto& link : links_.all()) {
    if (!members_.speaks_for_members(*link)) continue;
    for (std::string& name : link->session->offered()) names.insert(std::move(name));
  }
  std::erase_if(names, [](const std::string& name) { return !is_read_by_majority(name); });
  restart();
  access.engine().doubts() = Doubts(std::move(names));
  save_at_ = access.now().monotonic + patience;
  if (access.engine().doubts().names().empty()) announce_recovered(access, members_keyspace);
}

// No fresh read relies on a member for keyspaces outside its share. If it opens one, it doubts again.
void Recovery::end_foreign_doubts(const WriteAccess& access) {
  const MemberShare& share = access.engine().holding().share();
  const Doubts::Names names = access.engine().doubts().names();
  for (const std::string& name : names) {
    const bool is_deleted = access.engine().grants().refusal(access.engine(), name).has_value();
    if (!is_deleted && (share.covers(name) || members_.counts_self_for(name))) continue;
    access.engine().doubts().remove(name);
    announce_recovered(access, name);
    if (!save_at_) save_at_ = access.now().monotonic + patience;
  }
}

void Recovery::begin_rounds(const WriteAccess& access) {
  const Doubts::Names& names = access.engine().doubts().names();
  if (const auto now = access.now().monotonic; turns_at_ <= now) {
    turns_at_ = now + patience;
    if (names.upper_bound(last_begun_) == names.end()) last_begun_.clear();
    if (rounds_.size() == rounds_max && names.size() > rounds_max) rounds_.erase(rounds_.begin());
  }
  for (auto next = names.upper_bound(last_begun_); next != names.end() && rounds_.size() < rounds_max;
       ++next) {
    last_begun_ = *next;
    const bool is_open = access.engine().find_keyspace(*next) != nullptr;
    if (rounds_.contains(*next) || (!is_open && members_.know_of(links_, *next))) continue;
    if (!members_.counts_self_for(*next)) continue;  // The list is about to change.
    rounds_[*next] = {
        std::make_unique<MajorityRound>(access, links_, is_open ? *next : std::string(members_keyspace),
                                        members_.of(*next), MajorityRound::Unlisted::has_nothing, *next),
        is_open};
  }
}

// Returns whether a doubt has ended.
bool Recovery::end_rounds(const WriteAccess& access) {
  bool has_ended = false;
  for (auto next = rounds_.begin(); next != rounds_.end();) {
    const std::string& name = next->first;
    const Round& round = next->second;
    const bool is_void =
        !round.is_open && (access.engine().find_keyspace(name) != nullptr || members_.know_of(links_, name));
    const bool is_done =
        !is_void && round.questions->is_within(
                        access, version_on_disk(access.engine(), round.is_open ? name : members_keyspace));
    if (is_done) {
      access.engine().doubts().remove(name);
      announce_recovered(access, name);
      if (!save_at_) save_at_ = access.now().monotonic + patience;
      has_ended = true;
    }
    next = is_void || is_done ? rounds_.erase(next) : std::next(next);
  }
  return has_ended;
}

Result<void> Recovery::save(const WriteAccess& access) {
  save_at_.reset();
  Result<void> saved = committer_.store_doubts(access);
  if (!saved) save_at_ = access.now().monotonic + patience;
  return saved;
}

}  // namespace syncline
