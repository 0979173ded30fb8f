// Waits for members: until enough of them have a change on disk, or until this replica has what they have.
//
// Unlike stability (sync/stability/), this asks only the peers at the other end of this replica's own links.
// So the answer comes after one round trip. A member counts once, however many links or copies of its store
// there are. A device has links to few members, so it also asks its hub to wait in its place.
#include <algorithm>
#include <charconv>
#include <memory>
#include <optional>
#include <utility>

#include "fmt/core.h"
#include "store/core/links/questions.h"
#include "store/keyspace.h"
#include "store/members/hub_count.h"
#include "store/members/majority_round.h"
#include "store/members/quorums.h"

namespace syncline {
namespace {

// Returns the links to a member that are in use. There are several if copies of its store run.
std::vector<std::shared_ptr<LinkState>> links_to(const Links& all, const Member& member) {
  std::vector<std::shared_ptr<LinkState>> links;
  for (const auto& link : all.all())
    if (link->session && is_on_member(link->session->peer_node(), member.id)) links.push_back(link);
  return links;
}

std::string shown(const Member& member) {
  return member.label.empty() ? member.id : fmt::format("{} ({})", member.label, member.id);
}

// What a member had on disk when it answered.
class MemberAnswer {
 public:
  explicit MemberAnswer(Member member) : member_(std::move(member)) {}

  // Takes the answer if it has come, and otherwise asks for it. With `of_list`, a member that answers about
  // the list of members, and hasn't listed the keyspace before, has nothing.
  void look(const WriteAccess& access, Links& all, QuestionTable<>& peers, const std::string& keyspace,
            bool of_list) {
    if (member_.self) {
      is_sure_ = !access.engine().doubts().cover(keyspace);
      return;
    }
    // Callers go on to look at the keyspaces that these members list, and only a link in use knows them.
    if (keyspace == members_keyspace) *this = MemberAnswer(member_);
    if (is_sure_) return;
    const auto links = links_to(all, member_);
    // An answer in doubt ends with its link, because the member may have caught up since.
    std::optional<Version> in_doubt = std::exchange(version_, std::nullopt);
    Version together;
    bool is_sure = true;
    for (const auto& link : links) {
      const bool has_nothing = of_list && !link->session->peer_lists(keyspace);
      const std::string subject(has_nothing ? members_keyspace : keyspace);
      AskedPeer& peer = peers.of(all, link);
      peer.ask_version(subject);
      const auto version = peer.version(subject);
      if (!version) return;
      if (!has_nothing) together.merge(*version);
      is_sure = is_sure && peer.is_sure(subject);
    }
    if (links.empty()) return;
    version_ = in_doubt && !is_sure ? std::move(*in_doubt) : std::move(together);
    is_sure_ = is_sure;
  }
  bool has_come() const { return member_.self || version_; }
  bool is_within(const Version& version) const {
    return member_.self || (version_ && version.includes(*version_));
  }
  // Returns false until the answer has come, and while the member is in doubt (sync/doubts.h).
  bool is_sure() const { return is_sure_; }
  const Member& member() const { return member_; }

 private:
  Member member_;
  std::optional<Version> version_;
  bool is_sure_ = false;
};

// Counts members over this replica's own links, for one wait. Use it under the replica's lock.
class MemberCount {
 public:
  MemberCount(Links& links, const std::string& keyspace, std::vector<Member> members)
      : links_(links),
        members_(std::move(members)),
        answers_(members_.begin(), members_.end()),
        keyspace_(keyspace) {}

  const std::vector<Member>& members() const { return members_; }

  // Returns the members that aren't known to have `version` on disk. Asks them if fewer than `needed` have
  // it.
  std::vector<const Member*> missing(const Version& version, bool is_here, std::size_t needed) {
    std::vector<const Member*> found;
    std::vector<std::shared_ptr<LinkState>> lacking;
    for (const Member& member : members_) {
      const auto links = links_to(links_, member);
      const bool has = member.self ? is_here : std::any_of(links.begin(), links.end(), [&](const auto& link) {
        return link->session->peer_confirms(keyspace_, version);
      });
      if (has) continue;
      found.push_back(&member);
      lacking.insert(lacking.end(), links.begin(), links.end());
    }
    // Peers delay acknowledgements, but answer questions at once. Before the change is on this disk, no peer
    // has received it from here.
    if (is_here && members_.size() - found.size() < needed)
      for (const auto& link : lacking) peers_.of(links_, link).ask_version(keyspace_);
    return found;
  }

  void take_unlisted_for_empty() { of_list_ = true; }
  // Asks all members once. Returns how many have answered, and had nothing that `version` lacks. Members in
  // doubt only count if this makes `all`.
  std::size_t included_in(const WriteAccess& access, const Version& version, std::size_t all) {
    for (MemberAnswer& answer : answers_) answer.look(access, links_, peers_, keyspace_, of_list_);
    const std::size_t within = count([&](const MemberAnswer& answer) { return answer.is_within(version); });
    return within == all ? all : sure_within(version);
  }
  std::size_t sure_within(const Version& version) const {
    return count([&](const MemberAnswer& answer) { return answer.is_sure() && answer.is_within(version); });
  }
  std::string names_in_doubt() const {
    std::string names;
    for (const MemberAnswer& answer : answers_)
      if (answer.has_come() && !answer.is_sure())
        names += (names.empty() ? "" : ", ") + shown(answer.member());
    return names;
  }
  std::size_t answered() const {
    return count([](const MemberAnswer& answer) { return answer.has_come(); });
  }

 private:
  std::size_t count(absl::FunctionRef<bool(const MemberAnswer&)> fits) const {
    return static_cast<std::size_t>(std::count_if(answers_.begin(), answers_.end(), fits));
  }

  Links& links_;
  std::vector<Member> members_;
  std::vector<MemberAnswer> answers_;
  QuestionTable<> peers_{AskedPeer::Wakes::all};
  bool of_list_ = false;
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
  HubQuestion(Links& links, const std::string& keyspace, const std::vector<Member>& members,
              std::size_t needed)
      : links_(links), keyspace_(keyspace) {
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
    for (const AskedPeer& hub : hubs_.all())
      if (const auto counted = answer(hub)) return *counted + own_;
    return 0;
  }

  // Returns whether a hub has caught up, and `version` has all that the hub had then. Call it under the lock.
  bool is_level(const Version& version) {
    question_.kind = AskCount::Kind::are_included;
    ask([](const Session&) { return true; });
    for (AskedPeer& hub : hubs_.all()) {
      if (!answer(hub)) continue;
      hub.ask_version(keyspace_);
      const auto at_hub = hub.version(keyspace_);
      if (at_hub && version.includes(*at_hub)) return true;
    }
    return false;
  }

  // Asks only hubs that may hold this keyspace. Others wouldn't list it, even if members have it.
  void ask_holders_of(std::string keyspace) { subject_ = std::move(keyspace); }

  // Returns what to add to the error after a timeout.
  const char* remark() const {
    const bool has_asked = std::ranges::any_of(hubs_.all(), &AskedPeer::has_open_count);
    return has_asked ? "; this device also asked its hub, which may have reached more members" : "";
  }

  // Ends the question. Call it under the lock.
  void withdraw() {
    for (const AskedPeer& hub : hubs_.all()) hub.withdraw_count();
    if (demand_ != 0) links_.hub_demand().end(std::exchange(demand_, 0), false);
  }

 private:
  void ask(absl::FunctionRef<bool(const Session&)> is_ready) {
    if (question_.members.size() > AskCount::members_max) return;
    for (const auto& link : links_.all()) {
      if (!link->session || !link->session->counts_for_us()) continue;
      if (!subject_.empty() && link->session->peer_excludes(subject_)) continue;
      if (demand_ == 0) demand_ = links_.hub_demand().begin(1);  // No relay may have links to enough members.
      AskedPeer& hub = hubs_.of(links_, link);
      if (!hub.has_open_count() && is_ready(hub.session())) hub.ask_count(keyspace_, question_);
    }
  }
  std::optional<std::size_t> answer(const AskedPeer& hub) const {
    const auto counted = hub.count();
    return counted && *counted >= question_.needed ? counted : std::nullopt;
  }

  Links& links_;
  std::string keyspace_;
  std::string subject_;
  AskCount question_;
  std::uint64_t demand_ = 0;  // Its number in HubDemand.
  std::size_t own_ = 0;  // 1 if this device is a member. It counts itself, because a hub may not believe it.
  QuestionTable<> hubs_{AskedPeer::Wakes::all};
};

// One call of confirm(). Use it under the replica's lock, and destroy it there.
class Confirming {
 public:
  static Result<std::shared_ptr<Confirming>> begin(const WriteAccess& access, const Members& list,
                                                   Links& links, const KeyspaceSlot& slot, Quorum quorum) {
    const auto members = list.read(access.engine()).map([&](std::vector<Member> all) {
      return counting_for(slot.name, std::move(all));
    });
    if (!members) return tl::unexpected(members.error());
    const std::size_t needed = quorum.of(members->size());
    if (members->empty() || needed > members->size()) {
      return failure(Errc::invalid_argument,
                     fmt::format("{} members must have the change, but there are {}: add more with "
                                 "Replica::add_member()",
                                 std::max<std::size_t>(needed, 1), members->size()));
    }
    return std::shared_ptr<Confirming>(new Confirming(links, slot.name, *members, needed));
  }
  Confirming(const Confirming&) = delete;
  Confirming& operator=(const Confirming&) = delete;
  ~Confirming() { hub_.withdraw(); }

  // Asks the members. Returns why too few are known to have `version`, or nothing.
  std::optional<Error> why_not(const WriteAccess& access, const KeyspaceState& keyspace,
                               const Version& version) {
    const bool is_here = access.engine().persisted_version(keyspace).includes(version);
    const std::vector<const Member*> lacking = count_.missing(version, is_here, needed_);
    reached_.held_by = reached_.of - lacking.size();
    // Both counts may have the same members, so they don't add up.
    if (reached_.held_by < needed_)
      reached_.held_by = std::max(reached_.held_by, hub_.holders(version, is_here));
    if (reached_.held_by >= needed_) return std::nullopt;
    std::string missing;
    for (const Member* member : lacking) missing += (missing.empty() ? "" : ", ") + shown(*member);
    return Error{
        Errc::timeout,
        fmt::format("{} of {} members are known to have the change, and {} must have it; it is kept and "
                    "may still spread; waiting for {}{}",
                    reached_.held_by, reached_.of, needed_, missing, hub_.remark())};
  }
  const Reached& reached() const { return reached_; }

 private:
  Confirming(Links& links, const std::string& keyspace, const std::vector<Member>& members,
             std::size_t needed)
      : count_(links, keyspace, members),
        hub_(links, keyspace, members, needed),
        needed_(needed),
        reached_{.held_by = 0, .of = members.size()} {}

  MemberCount count_;
  HubQuestion hub_;
  std::size_t needed_;
  Reached reached_;
};

}  // namespace

// ---- on a hub, for its devices ----

class DeviceWaits::Wait {
 public:
  Wait(const WriteAccess& access, Links& links, std::shared_ptr<LinkState> device,
       const CountTalk::Open& open, std::vector<Member> members)
      : device_(std::move(device)),
        number_(open.question.number),
        count_(links, open.keyspace, std::move(members)) {
    std::vector<Version::Entry> entries;
    for (const Dot& dot : open.question.version) entries.emplace_back(dot.actor, dot.counter);
    const AskCount::Kind kind = open.question.kind;
    version_ = kind == AskCount::Kind::have_all || kind == AskCount::Kind::hubs_have_all
                   ? on_disk(access, open)
                   : Version::of(std::move(entries));
    if (open.question.counts_hubs()) hubs_.emplace(links, open.keyspace, version_, open.question.needed);
    if (hubs_ && device_->session->is_to_hub()) hubs_->count_for(member_id_of(device_->session->peer_node()));
    // The hub's count stands for this one only if it is about the same members.
    const std::vector<Member>& known = count_.members();
    if (known.size() == open.question.members.size() &&
        std::none_of(known.begin(), known.end(), [](const Member& each) { return each.self; }))
      hub_.emplace(links, open.keyspace, known, open.question.needed);
  }

  bool is_open() const {
    return device_->session && device_->session->established() &&
           device_->session->counts().open().contains(number_);
  }
  bool involves(const LinkState& link) const {
    if (hubs_ && link.session && link.session->is_to_hub()) return true;
    const auto is_peer = [&](const Member& each) { return is_on_member(link.session->peer_node(), each.id); };
    return &link == device_.get() ||
           (link.session && (link.session->counts_for_us() ||
                             std::any_of(count_.members().begin(), count_.members().end(), is_peer)));
  }
  // Answers the device if enough members count. The wait must be open.
  void look(const WriteAccess& access, Links& links) {
    CountTalk& talk = device_->session->counts();
    const CountTalk::Open& open = talk.open().at(number_);
    const Version here = on_disk(access, open);
    const std::size_t counted =
        hubs_ ? std::min<std::size_t>(hubs_->look(here.includes(version_)).held_by, open.question.needed)
              : count_members(access, open.question, here);
    if (counted < open.question.needed) return;
    talk.give_answer({number_, static_cast<std::uint16_t>(counted)});
    links.wake_later(device_);
  }
  void end() {
    if (hub_) hub_->withdraw();
  }

 private:
  std::size_t count_members(const WriteAccess& access, const AskCount& question, const Version& here) {
    const std::size_t counted =
        question.kind == AskCount::Kind::are_included
            ? count_.included_in(access, here, question.members.size())
            : count_.members().size() -
                  count_.missing(version_, here.includes(version_), question.needed).size();
    return counted < question.needed ? count_at_hub(question, here) : counted;
  }
  // Passes the question on if this replica is a device itself, such as the keeper of a browser's fronts.
  std::size_t count_at_hub(const AskCount& question, const Version& here) {
    if (!hub_) return 0;
    if (question.kind == AskCount::Kind::are_included) return hub_->is_level(here) ? question.needed : 0;
    return hub_->holders(version_, here.includes(version_));
  }
  // The keyspace exists, because dropping it ends the questions about it.
  static Version on_disk(const WriteAccess& access, const CountTalk::Open& open) {
    return access.engine().persisted_version(*access.engine().find_keyspace(open.keyspace));
  }

  std::shared_ptr<LinkState> device_;
  std::uint64_t number_;
  MemberCount count_;
  Version version_;  // What the members must have.
  std::optional<HubQuestion> hub_;
  std::optional<HubCount> hubs_;  // If the device asks for hubs instead of members.
};

void DeviceWaits::take_questions(const WriteAccess& access, const std::shared_ptr<LinkState>& link) {
  if (!link->session || !link->session->established()) return;
  const auto& open = link->session->counts().open();
  for (auto next = open.upper_bound(link->question_taken); next != open.end(); ++next) {
    auto members = members_.read(access.engine());
    if (!members) return;  // The disk failed. The next call tries again.
    const std::vector<std::uint64_t>& listed = next->second.question.members;
    std::erase_if(*members, [&](const Member& each) {
      return std::find(listed.begin(), listed.end(), number_of(each)) == listed.end();
    });
    all_.push_back(std::make_shared<Wait>(access, links_, link, next->second, std::move(*members)));
    link->question_taken = next->first;
  }
}

void DeviceWaits::tend(const WriteAccess& access, const LinkState* cause) {
  for (const auto& wait : all_)
    if (wait->is_open() && (cause == nullptr || wait->involves(*cause))) wait->look(access, links_);
  for (const auto& wait : all_)
    if (!wait->is_open()) wait->end();
  std::erase_if(all_, [](const auto& wait) { return !wait->is_open(); });
}

// ---- the calls ----

AwaitedValue<Reached> Quorums::confirmation(KeyspaceSlot& slot, Version version, Quorum quorum) {
  if (quorum.counts_hubs()) return confirmation_by_hubs(links_, slot, std::move(version), quorum.of(0));
  AwaitedValue<Reached> confirmed;
  auto why_not =
      [this, &slot, version = std::move(version), quorum, reached = confirmed.value,
       call = std::shared_ptr<Confirming>()](const WriteAccess& access) mutable -> std::optional<Error> {
    if (!call) {
      auto begun = Confirming::begin(access, members_, links_, slot, quorum);
      if (!begun) return begun.error();
      call = std::move(*begun);
    }
    std::optional<Error> reason = call->why_not(access, slot.keyspace(access), version);
    *reached = call->reached();
    return reason;
  };
  confirmed.state = {&slot, AwaitedState::Trigger::peers, std::move(why_not)};
  return confirmed;
}

// ---- for fresh reads ----

struct MajorityRound::Impl {
  MemberCount count;
  HubQuestion hub;
  std::size_t needed = 0;
};

MajorityRound::MajorityRound(const WriteAccess& access, Links& links, const std::string& keyspace,
                             std::vector<Member> members, Unlisted unlisted, std::string subject) {
  const std::size_t needed = Quorum::majority().of(members.size());
  // A device in doubt can't count itself, so its hub must find one more member, if there is one.
  const bool is_member =
      std::any_of(members.begin(), members.end(), [](const Member& each) { return each.self; });
  const bool needs_more = is_member && access.engine().doubts().cover(keyspace) && needed < members.size();
  HubQuestion hub(links, keyspace, members, needed + (needs_more ? 1 : 0));
  if (subject != keyspace) hub.ask_holders_of(std::move(subject));
  impl_ = std::make_unique<Impl>(Impl{{links, keyspace, std::move(members)}, std::move(hub), needed});
  if (unlisted == Unlisted::has_nothing) impl_->count.take_unlisted_for_empty();
}

MajorityRound::~MajorityRound() { impl_->hub.withdraw(); }

// Two majorities have a member in common. So one of those that answer had each write that a majority
// confirmed before, and still has it unless it is in doubt.
bool MajorityRound::is_within(const WriteAccess& access, const Version& version) {
  MemberCount& count = impl_->count;
  return count.included_in(access, version, count.members().size()) >= impl_->needed ||
         impl_->hub.is_level(version);
}

std::string MajorityRound::shortfall(const Version& version) const {
  const MemberCount& count = impl_->count;
  const std::string in_doubt = count.names_in_doubt();
  return fmt::format(
      "{} of {} members answered, and this replica has all data of {}, but needs that of {}; reads still "
      "work, "
      "but may miss the newest writes{}{}",
      count.answered(), count.members().size(), count.sure_within(version), impl_->needed,
      impl_->hub.remark(),
      in_doubt.empty() ? ""
                       : "; not counted, because they may have lost writes and haven't caught up: " +
                             in_doubt + "; connect the other members, or remove those that are gone");
}

}  // namespace syncline
