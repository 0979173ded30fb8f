// Waits for members: until enough of them have a change on disk, or until this replica has what they have.
//
// Unlike stability (sync/stability/), this asks only the peers at the other end of this replica's own links.
// So the answer comes after one round trip. A member counts once, however many links or copies of its store
// there are. A device has links to few members, so it also asks its hub to wait in its place.
#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <optional>

#include "fmt/core.h"
#include "store/keyspace.h"
#include "store/ordering.h"
#include "store/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// Asks peers which version of a keyspace they have on disk: each link once, also those that open meanwhile.
// Use it under the replica's lock.
class LinkQuestions {
 public:
  LinkQuestions(ReplicaState& state, std::string keyspace) : state_(state), keyspace_(std::move(keyspace)) {}

  void ask(const std::shared_ptr<LinkState>& link) {
    if (asked_.contains(link)) return;
    if (const auto question = link->session->ask_version(keyspace_)) {
      asked_[link] = *question;
      state_.links.wake_later();
    }
  }
  // Returns what the peer had on disk after ask(), or nothing if it hasn't answered.
  std::optional<Version> answer(const std::shared_ptr<LinkState>& link) const {
    const auto question = asked_.find(link);
    return question == asked_.end() ? std::nullopt : link->session->answer(keyspace_, question->second);
  }

 private:
  ReplicaState& state_;
  std::string keyspace_;
  std::map<std::shared_ptr<LinkState>, std::uint64_t> asked_;
};

// Returns the links to a member that are in use. There are several if copies of its store run.
std::vector<std::shared_ptr<LinkState>> links_to(const ReplicaState& state, const Member& member) {
  std::vector<std::shared_ptr<LinkState>> links;
  for (const auto& link : state.links.all())
    if (link->session && is_on_member(link->session->peer_node(), member.id)) links.push_back(link);
  return links;
}

Result<std::vector<Member>> members_of(ReplicaState& state, const KeyspaceSlot& slot) {
  if (state.mutex.is_inside()) return tl::unexpected(inside_error());
  const auto lock = state.mutex.lock();
  if (state.closed()) return tl::unexpected(slot.problem);
  return state.members.read(*state.engine);
}

std::string shown(const Member& member) {
  return member.label.empty() ? member.id : fmt::format("{} ({})", member.label, member.id);
}

// What a member had on disk when it answered.
class MemberAnswer {
 public:
  explicit MemberAnswer(Member member) : member_(std::move(member)) {}

  // Takes the answer if it has come, and otherwise asks for it.
  void look(const ReplicaState& state, LinkQuestions& questions) {
    if (member_.self || version_) return;
    const auto links = links_to(state, member_);
    Version together;
    for (const auto& link : links) {
      questions.ask(link);
      const auto version = questions.answer(link);
      if (!version) return;
      together.merge(*version);
    }
    if (!links.empty()) version_ = std::move(together);
  }
  bool has_come() const { return member_.self || version_; }
  bool is_within(const Version& version) const {
    return member_.self || (version_ && version.includes(*version_));
  }

 private:
  Member member_;
  std::optional<Version> version_;
};

// Counts members over this replica's own links, for one wait. Use it under the replica's lock.
class MemberCount {
 public:
  MemberCount(ReplicaState& state, const std::string& keyspace, std::vector<Member> members)
      : state_(state),
        members_(std::move(members)),
        answers_(members_.begin(), members_.end()),
        questions_(state, keyspace),
        keyspace_(keyspace) {}

  const std::vector<Member>& members() const { return members_; }

  // Returns the members that aren't known to have `version` on disk. Asks them if fewer than `needed` have
  // it.
  std::vector<const Member*> missing(const Version& version, bool is_here, std::size_t needed) {
    std::vector<const Member*> found;
    std::vector<std::shared_ptr<LinkState>> lacking;
    for (const Member& member : members_) {
      const auto links = links_to(state_, member);
      const bool has = member.self ? is_here : std::any_of(links.begin(), links.end(), [&](const auto& link) {
        return link->session->peer_has(keyspace_, version);
      });
      if (has) continue;
      found.push_back(&member);
      lacking.insert(lacking.end(), links.begin(), links.end());
    }
    // Peers delay acknowledgements, but answer questions at once. Before the change is on this disk, no peer
    // has received it from here.
    if (is_here && members_.size() - found.size() < needed)
      for (const auto& link : lacking) questions_.ask(link);
    return found;
  }

  // Asks all members once. Returns how many have answered, and had nothing that `version` lacks.
  std::size_t included_in(const Version& version) {
    for (MemberAnswer& answer : answers_) answer.look(state_, questions_);
    return count([&](const MemberAnswer& answer) { return answer.is_within(version); });
  }
  std::size_t answered() const {
    return count([](const MemberAnswer& answer) { return answer.has_come(); });
  }

 private:
  std::size_t count(absl::FunctionRef<bool(const MemberAnswer&)> fits) const {
    return static_cast<std::size_t>(std::count_if(answers_.begin(), answers_.end(), fits));
  }

  ReplicaState& state_;
  std::vector<Member> members_;
  std::vector<MemberAnswer> answers_;
  LinkQuestions questions_;
  std::string keyspace_;
};

std::uint64_t number_of(const Member& member) {
  std::uint64_t number = 0;
  std::from_chars(member.id.data(), member.id.data() + member.id.size(), number, 16);
  return number;
}

// One question of a device to its active hub, and to each hub that becomes active meanwhile. It lists the
// members that the device knows, because the hub's list may be older or newer. Does nothing on other
// replicas.
class HubQuestion {
 public:
  HubQuestion(ReplicaState& state, const std::string& keyspace, const std::vector<Member>& members,
              std::size_t needed)
      : state_(state), keyspace_(keyspace), after_answer_(state, keyspace) {
    for (const Member& member : members)
      if (!member.self) question_.members.push_back(number_of(member));
    own_ = members.size() - question_.members.size();
    question_.needed = static_cast<std::uint16_t>(needed - std::min(needed, own_));
  }

  // Returns how many members have `version` by the word of a hub, or 0. Call it under the lock.
  std::size_t holders(const Version& version, bool is_here) {
    if (own_ != 0 && !is_here) return 0;
    // A large version isn't sent. Once the hub has it, the hub's own version stands for it.
    const bool fits = version.entries().size() <= AskCount::entries_max;
    question_.kind = fits ? AskCount::Kind::have_version : AskCount::Kind::have_all;
    if (fits && question_.version.empty())
      for (const auto& [actor, counter] : version.entries()) question_.version.push_back({actor, counter});
    ask([&](const Session& hub) { return fits || hub.peer_has(keyspace_, version); });
    for (const auto& [link, number] : asked_)
      if (const auto counted = answer(*link, number)) return *counted + own_;
    return 0;
  }

  // Returns whether a hub has caught up, and `version` has all that the hub had then. Call it under the lock.
  bool is_level(const Version& version) {
    question_.kind = AskCount::Kind::are_included;
    ask([](const Session&) { return true; });
    for (const auto& [link, number] : asked_) {
      if (!answer(*link, number)) continue;
      after_answer_.ask(link);
      const auto at_hub = after_answer_.answer(link);
      if (at_hub && version.includes(*at_hub)) return true;
    }
    return false;
  }

  // Returns what to add to the error after a timeout.
  const char* remark() const {
    return asked_.empty() ? "" : "; this device also asked its hub, which may have reached more members";
  }

  // Ends the question. Call it without the lock.
  void withdraw(const std::shared_ptr<ReplicaState>& state) {
    if (asked_.empty()) return;
    Turn turn(state);
    for (const auto& [link, number] : asked_)
      if (link->session) link->session->counts().withdraw(number);
    turn->links.wake_later();
    turn.finish();
  }

 private:
  void ask(absl::FunctionRef<bool(const Session&)> is_ready) {
    if (question_.members.size() > AskCount::members_max) return;
    for (const auto& link : state_.links.all()) {
      if (!link->session || !link->session->is_to_active_hub() || asked_.contains(link) ||
          !is_ready(*link->session))
        continue;
      if (const auto number = link->session->ask_count(keyspace_, question_)) {
        asked_[link] = *number;
        state_.links.wake_later();
      }
    }
  }
  std::optional<std::size_t> answer(LinkState& link, std::uint64_t number) const {
    const auto counted = link.session ? link.session->counts().answer(number) : std::nullopt;
    return counted && *counted >= question_.needed ? counted : std::nullopt;
  }

  ReplicaState& state_;
  std::string keyspace_;
  AskCount question_;
  std::size_t own_ = 0;  // 1 if this device is a member. It counts itself, because a hub may not believe it.
  std::map<std::shared_ptr<LinkState>, std::uint64_t> asked_;
  LinkQuestions after_answer_;
};

}  // namespace

// ---- on a hub, for its devices ----

class DeviceWaits::Wait {
 public:
  Wait(ReplicaState& state, std::shared_ptr<LinkState> device, const CountTalk::Open& open,
       std::vector<Member> members)
      : device_(std::move(device)),
        number_(open.question.number),
        count_(state, open.keyspace, std::move(members)) {
    std::vector<Version::Entry> entries;
    for (const Dot& dot : open.question.version) entries.emplace_back(dot.actor, dot.counter);
    version_ = open.question.kind == AskCount::Kind::have_all ? on_disk(state, open)
                                                              : Version::of(std::move(entries));
  }

  bool is_open() const {
    return device_->session && device_->session->established() &&
           device_->session->counts().open().contains(number_);
  }
  bool involves(const LinkState& link) const {
    const auto is_peer = [&](const Member& each) { return is_on_member(link.session->peer_node(), each.id); };
    return &link == device_.get() ||
           (link.session && std::any_of(count_.members().begin(), count_.members().end(), is_peer));
  }
  // Answers the device if enough members count. The wait must be open.
  void look(ReplicaState& state) {
    CountTalk& talk = device_->session->counts();
    const CountTalk::Open& open = talk.open().at(number_);
    const Version here = on_disk(state, open);
    const std::size_t counted =
        open.question.kind == AskCount::Kind::are_included
            ? count_.included_in(here)
            : count_.members().size() -
                  count_.missing(version_, here.includes(version_), open.question.needed).size();
    if (counted < open.question.needed) return;
    talk.give_answer({number_, static_cast<std::uint16_t>(counted)});
    state.links.wake_later();
  }

 private:
  // The keyspace exists, because dropping it ends all sessions.
  static Version on_disk(const ReplicaState& state, const CountTalk::Open& open) {
    return state.engine->persisted_version(*state.engine->find_keyspace(open.keyspace));
  }

  std::shared_ptr<LinkState> device_;
  std::uint64_t number_;
  MemberCount count_;
  Version version_;  // What the members must have.
};

void DeviceWaits::take_questions(ReplicaState& state, const std::shared_ptr<LinkState>& link) {
  if (!link->session || !link->session->established()) return;
  const auto& open = link->session->counts().open();
  for (auto next = open.upper_bound(link->question_taken); next != open.end(); ++next) {
    auto members = state.members.read(*state.engine);
    if (!members) return;  // The disk failed. The next call tries again.
    const std::vector<std::uint64_t>& listed = next->second.question.members;
    std::erase_if(*members, [&](const Member& each) {
      return std::find(listed.begin(), listed.end(), number_of(each)) == listed.end();
    });
    all_.push_back(std::make_shared<Wait>(state, link, next->second, std::move(*members)));
    link->question_taken = next->first;
  }
}

void DeviceWaits::tend(ReplicaState& state, const LinkState* cause) {
  for (const auto& wait : all_)
    if (wait->is_open() && (cause == nullptr || wait->involves(*cause))) wait->look(state);
  std::erase_if(all_, [](const auto& wait) { return !wait->is_open(); });
}

// ---- the calls ----

Result<Reached> Keyspace::confirm(const Version& version, Quorum quorum,
                                  std::chrono::milliseconds timeout) const {
  const auto members = members_of(*state_, *slot_);
  if (!members) return tl::unexpected(members.error());
  Reached reached{.held_by = 0, .of = members->size()};
  const std::size_t needed = quorum.of(members->size());
  if (members->empty() || needed > members->size()) {
    return failure(Errc::invalid_argument,
                   fmt::format("{} members must have the change, but there are {}: add more with "
                               "Replica::add_member()",
                               std::max<std::size_t>(needed, 1), members->size()));
  }
  MemberCount count(*state_, slot_->name, *members);
  HubQuestion hub(*state_, slot_->name, *members, needed);
  const Result<void> waited = wait(timeout, [&](const KeyspaceState* keyspace) -> std::optional<Error> {
    const bool is_here = state_->engine->persisted_version(*keyspace).includes(version);
    const std::vector<const Member*> lacking = count.missing(version, is_here, needed);
    reached.held_by = members->size() - lacking.size();
    // Both counts may have the same members, so they don't add up.
    if (reached.held_by < needed) reached.held_by = std::max(reached.held_by, hub.holders(version, is_here));
    if (reached.held_by >= needed) return std::nullopt;
    std::string missing;
    for (const Member* member : lacking) missing += (missing.empty() ? "" : ", ") + shown(*member);
    return Error{
        Errc::timeout,
        fmt::format("{} of {} members are known to have the change, and {} must have it; it is kept and "
                    "may still spread; waiting for {}{}",
                    reached.held_by, members->size(), needed, missing, hub.remark())};
  });
  hub.withdraw(state_);
  if (!waited) return tl::unexpected(waited.error());
  return reached;
}

// Two majorities have a member in common. So one of those that answer had each write that a majority
// confirmed before.
Result<void> Keyspace::catch_up(std::chrono::milliseconds timeout) const {
  if (const auto outside = find_outside(*state_, slot_->name))
    return Ordering(state_, *slot_, outside, timeout).catch_up();
  if (is_agreed(slot_->name)) {
    // Members may not know the last decision yet. The voters put a change that writes nothing after it.
    const auto agreed = Keyspace(*this).agree([](Update&) {}, timeout);
    return agreed ? Result<void>() : tl::unexpected(agreed.error());
  }
  const auto members = members_of(*state_, *slot_);
  if (!members) return tl::unexpected(members.error());
  if (members->empty())
    return failure(Errc::invalid_argument,
                   "there are no members to ask: add some with Replica::add_member()");
  const std::size_t needed = Quorum::majority().of(members->size());
  MemberCount count(*state_, slot_->name, *members);
  HubQuestion hub(*state_, slot_->name, *members, needed);
  Result<void> waited = wait(timeout, [&](const KeyspaceState* keyspace) -> std::optional<Error> {
    const Version version = state_->engine->version(*keyspace);
    const std::size_t level = count.included_in(version);
    if (level >= needed || hub.is_level(version)) return std::nullopt;
    return Error{
        Errc::timeout,
        fmt::format("{} of {} members answered, and this replica has all data of {}, but needs that of "
                    "{}; reads still work, but may miss the newest writes{}",
                    count.answered(), members->size(), level, needed, hub.remark())};
  });
  hub.withdraw(state_);
  return waited;
}

}  // namespace syncline
