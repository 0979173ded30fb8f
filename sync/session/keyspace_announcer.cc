#include "sync/session/keyspace_announcer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/peer_roles.h"
#include "sync/names/names.h"

namespace syncline {

namespace {

constexpr std::size_t name_bytes = 32;  // The most that a keyspace takes in a message besides its name.
// About how many keyspaces that only the peer has the application is asked. It doesn't learn of others.
constexpr std::size_t offers_asked_max = 4'096;
// For so many ticks, the application may open an offered keyspace, or a node may name the hubs that hold it.
constexpr int opening_ticks = 3;
// After this time, an offer that a limit has stopped gets another try.
constexpr std::chrono::minutes quota_pause{1};
// A hub that is undecided about a keyspace says nothing, so a device waits for only so many of its ticks.
constexpr std::uint64_t creation_ticks = 10;

}  // namespace

bool KeyspaceAnnouncer::is_served(const std::string& name) const {
  if (is_local_keyspace(name)) return false;
  if (link_.is_inner()) return lent_.contains(name) || name == members_keyspace;
  const GrantSource* const source = known_grants_.source();
  if (source != nullptr && source->is_secret(name))
    return !link_.peer.is_attached() && link_.peer.rules().of(name) > Access::none;
  if (name == hubs_keyspace)
    return link_.peer.rules().of(name) == Access::carry && !link_.peer.is_attached() &&
           !link_.options.attached;
  return link_.peer.rules().of(name) > Access::none &&
         (link_.options.keyspaces.empty() || name == members_keyspace ||
          std::binary_search(link_.options.keyspaces.begin(), link_.options.keyspaces.end(), name));
}

bool KeyspaceAnnouncer::leaves_out(const OpenKeyspace& keyspace) const {
  return keyspace.is_unused() && !link_.options.attached && !link_.is_inner() &&
         link_.admission.holding().covers(keyspace.name()) &&
         !shared_.lists().has_announced(keyspace.place) &&
         !shared_.lists().offers().contains(keyspace.name());
}

void KeyspaceAnnouncer::announce_news() {
  if (link_.demands_records() && !link_.peer.has_told_judged()) return;  // The list has the peer's access.
  if (lists_heard_ == 0 && (scope_.is_chosen() || link_.peer.rules().is_shut_out())) return;
  std::vector<OpenKeyspace*> fresh;
  for (OpenKeyspace* const each : scope_.take()) {
    if (link_.peer.rules().needs_answer(each->name())) {
      access_questions_.push_back(each->name());
    } else if (is_served(each->name())) {
      fresh.push_back(each);
    }
  }
  announce(std::move(fresh));
}

// Sends the names of these keyspaces, sorted.
void KeyspaceAnnouncer::announce(std::vector<OpenKeyspace*> fresh) {
  std::erase_if(fresh, [this](const OpenKeyspace* each) {
    const bool is_left_out = leaves_out(*each);
    if (is_left_out) link_.listener.note_unlisted(each->name());
    return is_left_out || withdrawn_.contains(each->name()) || shared_.lists().has_announced(each->place);
  });
  std::sort(fresh.begin(), fresh.end(),
            [](const OpenKeyspace* a, const OpenKeyspace* b) { return a->name() < b->name(); });
  grants_.tell_created(fresh);
  // The peer compares when the first message arrives, so all names should fit into it.
  const std::size_t bytes_max = link_.options.limits.message_bytes_max / 2;
  std::size_t bytes = 0;
  Keyspaces message;
  if (!std::exchange(has_sent_list_, true)) message.prefixes = own_prefixes();
  for (const OpenKeyspace* const keyspace : fresh) {
    if (bytes + keyspace->name().size() + name_bytes > bytes_max) {
      link_.outbox.send(std::exchange(message, {}));
      bytes = 0;
    }
    bytes += keyspace->name().size() + name_bytes;
    add_name(*keyspace, message);
  }
  if (shared_.lists().announced() == 0 || !message.names.empty()) link_.outbox.send(message);
  for (OpenKeyspace* const keyspace : fresh) shared_.list_here(*keyspace);
  for (const OpenKeyspace* const keyspace : fresh) {
    if (!has_delivery(keyspace->name()) || shared_.number_of(keyspace->name()) != KeyspaceLists::none)
      continue;
    if (link_.options.attached) unshared_.push_back(keyspace->name());
    unshared_at_ = link_.progress.ticks_heard;
  }
}

bool KeyspaceAnnouncer::may_create(const std::string& name) const {
  const auto& held = link_.peer.prefixes();
  return link_.options.attached && held && link_.progress.ticks_heard < unshared_at_ + creation_ticks &&
         shared_.number_of(name) == KeyspaceLists::none && !link_.obstacles.of(name).heard &&
         held->covers(name) && link_.keyspaces.find(name) != nullptr;
}

bool KeyspaceAnnouncer::awaits_creation() {
  for (; !unshared_.empty(); unshared_.pop_back())
    if (may_create(unshared_.back())) return true;
  unshared_ = std::vector<std::string>();
  return false;
}

std::vector<std::string> KeyspaceAnnouncer::uncreated() const {
  std::vector<std::string> names = unshared_;
  std::erase_if(names, [this](const std::string& name) { return !may_create(name); });
  return names;
}

bool KeyspaceAnnouncer::may_soon_share(std::string_view name) const {
  if (!link_.peer.is_hub() || link_.peer.excludes(name) || !is_served(std::string(name))) return false;
  return has_news() || link_.progress.ticks_heard < unshared_at_ + opening_ticks;
}

// Returns nothing unless this replica opens and serves every keyspace under its prefixes.
HeldPrefixes KeyspaceAnnouncer::own_prefixes() const {
  const KeyspacePrefixes& held = link_.admission.holding().prefixes();
  const bool serves_all = !link_.options.attached && !link_.is_inner() && link_.options.keyspaces.empty();
  if (!serves_all || held.empty() || !held.fit_message()) return std::nullopt;
  return link_.peer.shown(held.all());
}

void KeyspaceAnnouncer::add_name(const OpenKeyspace& keyspace, Keyspaces& message) const {
  message.names.push_back(keyspace.name());
  message.hashes.push_back(tick_part(keyspace));
  if (link_.peer.rules().is_limited() || link_.demands_records())
    message.access.push_back(link_.access_of_peer(keyspace.name()));
}

void KeyspaceAnnouncer::withdraw(const OpenKeyspace& dropped) {
  const std::uint32_t index = shared_.unlist_here(dropped);
  if (index != KeyspaceLists::none) link_.obstacles.forget(dropped.name());
  shared_.move_last(link_.keyspaces.all().back()->place, dropped.place);
  scope_.handle_drop(dropped);
  link_.listener.note_dropped(dropped.name());
  if (index != KeyspaceLists::none) tell_withdrawal(index, dropped.name());
}

void KeyspaceAnnouncer::tell_withdrawal(std::uint32_t index, const std::string& name) {
  link_.listener.call();
  unanswered_.push_back(name);
  withdrawn_.insert(name);
  link_.outbox.send(Keyspaces{.withdrawn = {{index, name}}});
}

// The peer's answer to the withdrawal leads to the next look at the keyspace.
void KeyspaceAnnouncer::relist(const std::string& name, Time now) {
  const OpenKeyspace* const here = link_.keyspaces.find(name);
  if (here != nullptr && shared_.lists().has_announced(here->place)) {
    const std::uint32_t index = shared_.unlist_here(*here);
    link_.obstacles.forget(name);
    return tell_withdrawal(index, name);
  }
  if (withdrawn_.contains(name)) return;
  if (here == nullptr && shared_.lists().offers().contains(name) && !take_offer(name, now))
    link_.reports.events().add(KeyspacesOffered{{name}});
  scope_.add_granted(name);
  scope_.reconsider(name);
  explain(name, now);
}

// Answers a withdrawal of the peer. If the keyspace was shared, the answer also lists it under a new index.
// One message does both, so that the peer never thinks that we lack the keyspace.
Result<void> KeyspaceAnnouncer::handle_drop(const Keyspaces::Withdrawn& withdrawn) {
  const bool was_shared = shared_.number_of(withdrawn.name) != KeyspaceLists::none;
  OpenKeyspace* const here = was_shared ? link_.keyspaces.find(withdrawn.name) : nullptr;
  Keyspaces answer{.answers_drop = true};
  if (here != nullptr) {
    answer.withdrawn = {shared_.unlist_here(*here), here->name()};
    add_name(*here, answer);
  }
  if (auto unlisted = shared_.unlist_there(withdrawn); !unlisted) return unlisted;
  link_.obstacles.forget(withdrawn.name);
  link_.outbox.send(answer);
  if (here != nullptr) shared_.list_here(*here);
  return {};
}

Result<void> KeyspaceAnnouncer::handle_answer(const Keyspaces& answer) {
  if (unanswered_.empty()) return failure(Errc::malformed, "an answer without a withdrawal");
  link_.obstacles.forget(unanswered_.front());
  withdrawn_.erase(unanswered_.front());
  scope_.reconsider(unanswered_.front());
  unanswered_.pop_front();
  return answer.withdrawn ? shared_.unlist_there(*answer.withdrawn) : Result<void>();
}

Result<void> KeyspaceAnnouncer::handle(const Keyspaces& keyspaces, Time now) {
  if (lists_heard_++ == 0) link_.peer.handle_prefixes(keyspaces.prefixes);
  // Each withdrawal leaves an unused slot behind.
  if (keyspaces.withdrawn && ++withdrawals_heard_ > link_.options.limits.list_entries_max)
    return failure(Errc::limit, "too many keyspaces were dropped on one link: connect again");
  if (keyspaces.answers_drop || keyspaces.withdrawn) {
    auto handled = keyspaces.answers_drop ? handle_answer(keyspaces) : handle_drop(*keyspaces.withdrawn);
    if (!handled) return handled;
  }
  if (shared_.lists().heard() + keyspaces.names.size() > link_.options.limits.keyspaces_max)
    return failure(Errc::limit, "too many keyspaces");
  for (const std::string& name : keyspaces.names) {
    OpenKeyspace* const here = link_.keyspaces.find(name);
    if (here == nullptr || !here->is_unused() || !link_.admission.holding().covers(name)) continue;
    here->note_use();
    link_.reports.note_news();
  }
  scope_.add_chosen(keyspaces.names);
  if (scope_.is_chosen() && (!has_sent_list_ || has_news())) announce_news();
  shared_.expect(keyspaces.names.size());
  std::vector<std::string> offered;
  for (std::size_t i = 0; i < keyspaces.names.size(); ++i) {
    const std::string& name = keyspaces.names[i];
    if (!is_keyspace_name(name)) return failure(Errc::malformed, "a keyspace's name has 1 to 1024 bytes");
    OpenKeyspace* const here = link_.keyspaces.find(name);
    const auto hash = i < keyspaces.hashes.size() ? std::optional(keyspaces.hashes[i]) : std::nullopt;
    const Access access = i < keyspaces.access.size() ? keyspaces.access[i] : Access::carry;
    if (auto listed = shared_.list_there(name, here, hash, access); !listed) return listed;
    if (shared_.lists().offered_bytes() > link_.options.limits.message_bytes_max)
      return failure(Errc::limit, "the names of keyspaces are too long");
    if (here != nullptr) continue;
    if (link_.peer.rules().needs_answer(name)) {
      const std::size_t asked = link_.peer.rules().answers().size() + access_questions_.size();
      if (asked < link_.keyspaces.size() + offers_asked_max) {
        access_questions_.push_back(name);
      } else if (link_.peer.is_attached()) {
        link_.obstacles.say(name, Obstacle::quota);
      }
    } else if (!take_offer(name, now)) {
      offered.push_back(name);
    }
  }
  grants_.tell_deleted(keyspaces.names);
  for (const std::string& name : keyspaces.names) explain(name, now);
  link_.reports.events().add(KeyspacesOffered{std::move(offered)});
  shared_.begin_ticks(now);
  return {};
}

// Opens a keyspace that only the peer has, if this replica holds such ones. It gets announced and shared
// then. Returns false if the application should hear of the offer.
bool KeyspaceAnnouncer::take_offer(const std::string& name, Time now) {
  // A name that the peer may not write to isn't worth a keyspace, or a word.
  if (link_.peer.rules().of(name) < Access::write) return true;
  if (known_grants_.refusal(engine_, name)) return true;
  // Any user can give a role, so that alone must not make a device download anything.
  if (const auto grant = known_grants_.entry(name); grant && grant->is_shared) return false;
  const Admission::Offer offer = link_.admission.judge_offer(name, link_.peer.rules(), now);
  has_declined_ = has_declined_ || offer == Admission::Offer::declined;
  has_delayed_ = has_delayed_ || offer == Admission::Offer::delayed;
  if (offer != Admission::Offer::taken) return false;
  const auto opened = engine_.open_keyspace(name);
  if (!opened) return false;
  link_.keyspaces.of(**opened).note_use();
  if (link_.peer.rules().is_limited()) (*opened)->actors().intern(creator_mark(link_.peer.rules().writer()));
  link_.reports.note_news();
  return true;
}

// Tells a device why a keyspace on its list won't be on ours. Without access, it doesn't learn whether the
// keyspace exists.
void KeyspaceAnnouncer::explain(const std::string& name, Time now) {
  const AccessRules& rules = link_.peer.rules();
  if (!link_.peer.is_attached() || link_.is_inner() || !has_delivery(name) || rules.needs_answer(name) ||
      !shared_.lists().offers().contains(name))
    return;
  if (rules.roles() && rules.roles()->is_undecided(name)) return;
  if (rules.of(name) == Access::none || known_grants_.refusal(engine_, name))
    return link_.obstacles.say(name, Obstacle::no_access);
  if (!is_served(name)) return link_.obstacles.say(name, Obstacle::not_held);
  if (link_.keyspaces.find(name) != nullptr) return;
  if (!engine_.holds(name)) {
    unopened_.emplace(now.monotonic + opening_ticks * link_.options.tick_interval, name);
  } else if (rules.of(name) == Access::read && engine_.delivery_desk().joining() != 0) {
    // The device would take the keyspace for empty, although other hubs may have it.
    unopened_.emplace(now.monotonic + link_.options.tick_interval, name);
  } else if (rules.of(name) == Access::read) {
    link_.obstacles.say(name, Obstacle::read_only);
  } else {
    link_.obstacles.say(name, Obstacle::quota);
    unopened_.emplace(now.monotonic + quota_pause, name);
  }
}

bool KeyspaceAnnouncer::is_declined(const std::string& offer) const {
  if (link_.keyspaces.find(offer) != nullptr || is_local_keyspace(offer) ||
      !link_.admission.holding().covers(offer))
    return false;
  const auto grant = known_grants_.entry(offer);
  return link_.peer.rules().of(offer) >= Access::write && !known_grants_.refusal(engine_, offer) &&
         !(grant && grant->is_shared);
}

std::set<std::string> KeyspaceAnnouncer::declined() const {
  std::set<std::string> names;
  for (const auto& [name, offer] : shared_.lists().offers())
    if (is_declined(name)) names.insert(names.end(), name);
  return names;
}

// A drop may have made room, or the peer may have withdrawn its offers.
void KeyspaceAnnouncer::review_declined(Time now) {
  if (!link_.admission.has_room()) {
    has_declined_ = std::ranges::any_of(shared_.lists().offers(),
                                        [this](const auto& each) { return is_declined(each.first); });
    return;
  }
  has_declined_ = false;
  for (const std::string& name : declined()) take_offer(name, now);
}

void KeyspaceAnnouncer::handle_timeout(Time now) {
  if (has_declined_) review_declined(now);
  while (!unopened_.empty() && unopened_.begin()->first <= now.monotonic) {
    const std::string name = std::move(unopened_.begin()->second);
    unopened_.erase(unopened_.begin());
    if (!shared_.lists().offers().contains(name) || link_.keyspaces.find(name) != nullptr) continue;
    if (!engine_.holds(name)) {
      link_.obstacles.say(name, Obstacle::not_held);
    } else {
      take_offer(name, now);
      explain(name, now);
    }
  }
}

std::vector<std::string> KeyspaceAnnouncer::offered() const {
  std::vector<std::string> names;
  for (const auto& [name, offer] : shared_.lists().offers())
    if (link_.keyspaces.find(name) == nullptr && link_.peer.rules().of(name) >= Access::write &&
        !known_grants_.refusal(engine_, name))
      names.push_back(name);
  return names;
}

std::vector<std::string> KeyspaceAnnouncer::take_questions() {
  std::vector<std::string> questions = std::exchange(access_questions_, {});
  // The access to votes follows from their agreed keyspace, which neither side may have yet.
  std::set<std::string> agreed;
  for (const std::string& name : questions)
    if (has_votes(name) && link_.peer.rules().needs_answer(agreed_by(name))) agreed.insert(agreed_by(name));
  for (const std::string& name : questions) agreed.erase(name);
  questions.insert(questions.begin(), agreed.begin(), agreed.end());
  return questions;
}

void KeyspaceAnnouncer::set_access(std::string_view keyspace, Access access, Time now) {
  if (!link_.peer.rules().needs_answer(keyspace)) return;
  link_.peer.set_access(keyspace, access);
  const auto let_in = [&](const std::string& name) {
    OpenKeyspace* const here = link_.keyspaces.find(name);
    if (here != nullptr) {
      // Otherwise announce_news() comes to it.
      if (!scope_.is_ahead(*here) && is_served(here->name())) announce({here});
    } else if (shared_.lists().offers().contains(name)) {
      if (!take_offer(name, now)) link_.reports.events().add(KeyspacesOffered{{name}});
    }
  };
  let_in(std::string(keyspace));
  explain(std::string(keyspace), now);
  // The votes were shut until the answer about their keyspace came.
  if (is_agreed(keyspace) && !link_.peer.rules().needs_answer(votes_about(keyspace)))
    let_in(votes_about(keyspace));
}

}  // namespace syncline
