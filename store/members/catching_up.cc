// Fresh reads: waits until this replica has what a majority of the members has. Without members, a device
// waits for what its hubs have.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "fmt/core.h"
#include "store/keyspace.h"
#include "store/members/hub_round.h"
#include "store/members/majority_round.h"
#include "store/members/member_watch.h"
#include "store/members/quorums.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/session.h"

namespace syncline {

// The questions of one call. They begin again if the members change. Use it under the replica's lock.
class FreshRead {
 public:
  // Asks the members that count for `subject` about `keyspace`. The two differ if `subject` isn't here.
  FreshRead(const Members& list, Recovery& recovery, Links& links, ReadAccess::View view,
            std::string_view keyspace, std::string_view subject)
      : list_(list),
        recovery_(recovery),
        links_(links),
        view_(view),
        keyspace_(keyspace),
        subject_(subject),
        list_at_hubs_(links, std::string(members_keyspace), view),
        at_hubs_(links, subject_, view) {}

  // Asks the members. Returns why a read wouldn't be fresh yet, or nothing. Only `timeout` may pass.
  std::optional<Error> why_not(const WriteAccess& access) {
    const auto has_changed = members_.look(list_, access.engine());
    if (!has_changed) return has_changed.error();
    if (members_.all().empty() && asks_hubs(access.engine())) return why_behind_hubs(access);
    if (members_.all().empty())
      return Error{Errc::invalid_argument,
                   "there are no members to ask: add some with Replica::add_member()"};
    recovery_.tend(access, nullptr);
    if (*has_changed || !round_) {
      std::vector<Member> members = members_.of(subject_);
      if (members.empty())
        return Error{Errc::invalid_argument,
                     fmt::format("no member replicates the keyspace \"{}\": add one that does", subject_)};
      round_ = std::make_unique<MajorityRound>(access, links_, keyspace_, std::move(members),
                                               MajorityRound::Unlisted::no_answer, subject_);
    }
    const Version version = readable_version(access);
    // The list of members in an older copy may be too short, so the store must catch up there first.
    const bool knows_members =
        !members_.has_self() || access.engine().doubts().extent() != Doubts::Extent::everything;
    if (round_->is_within(access, version) && knows_members) return std::nullopt;
    return Error{Errc::timeout, round_->shortfall(version)};
  }
  bool is_asking_hubs() const { return is_device_ && members_.all().empty(); }
  bool is_listed(std::string_view keyspace) const {
    const auto lists = [&](const auto& link) {
      return vouching_hub(*link) != nullptr && link->session->peer_lists(keyspace);
    };
    return members_.know_of(links_, keyspace) ||
           (is_asking_hubs() && std::ranges::any_of(links_.all(), lists));
  }

 private:
  // Only its voters know whether an agreed keyspace exists.
  bool asks_hubs(Engine& engine) {
    const DeliveryTracker& tracker = engine.delivery_desk();
    const KeyspaceState* const keyspace = engine.find_keyspace(subject_);
    is_device_ = !is_agreed(subject_) &&
                 (tracker.expects_hubs() || (keyspace != nullptr && tracker.is_device(*keyspace)));
    return is_device_;
  }
  // A new device may only lack the list of members. Once that arrives, the caller asks them instead.
  std::optional<Error> why_behind_hubs(const WriteAccess& access) {
    std::optional<Error> without_list = list_at_hubs_.why_not(access);
    std::optional<Error> without_data = at_hubs_.why_not(access);
    if (without_data) return without_data;
    if (without_list) return without_list;
    return keyspace_ == subject_ ? std::nullopt : why_unheard();
  }
  // Returns why the lists of the hubs don't prove that there is no such keyspace.
  std::optional<Error> why_unheard() const {
    for (const auto& link : links_.all()) {
      const Session* const hub = vouching_hub(*link);
      if (hub == nullptr || hub->peer_excludes(subject_) || !hub->knows_roles()) continue;
      if (hub->hears_of(subject_)) return std::nullopt;
      return Error{
          Errc::invalid_argument,
          fmt::format("hubs don't tell this device of the keyspace \"{}\": open it first", subject_)};
    }
    return Error{Errc::timeout, fmt::format("no connected hub knows whether there is a keyspace \"{}\": wait "
                                            "longer, or connect a hub that replicates it",
                                            subject_)};
  }
  Version readable_version(const WriteAccess& access) const {
    const ReadAccess reading(access, view_);
    return reading.engine().version(*reading.find_keyspace(keyspace_));
  }

  const Members& list_;
  Recovery& recovery_;
  Links& links_;
  ReadAccess::View view_;  // What the caller's reads show.
  std::string keyspace_;
  std::string subject_;
  MemberWatch members_;
  std::unique_ptr<MajorityRound> round_;
  bool is_device_ = false;
  HubRound list_at_hubs_;
  HubRound at_hubs_;
};

namespace {

// Returns why it isn't sure yet whether there is such a keyspace, or nothing. A member lists its keyspaces
// before it answers about the list of members.
std::optional<Error> why_unknown(const WriteAccess& access, FreshRead& of_list, std::string_view name) {
  if (access.engine().find_keyspace(name) != nullptr) return std::nullopt;
  std::optional<Error> reason = of_list.why_not(access);
  if (of_list.is_listed(name)) {
    return Error{access.engine().holds(name) ? Errc::timeout : Errc::invalid_argument,
                 fmt::format("a {0} has the keyspace \"{1}\", but this replica doesn't hold it: read it on "
                             "that {0}, or let this replica hold it",
                             of_list.is_asking_hubs() ? "hub" : "member", name)};
  }
  if (reason && reason->code == Errc::invalid_argument && is_agreed(name)) {
    return Error{Errc::timeout,
                 fmt::format("keyspace \"{}\" hasn't arrived here: connect to a replica that has "
                             "it, or found it",
                             name)};
  }
  return reason;
}

}  // namespace

std::shared_ptr<FreshRead> Quorums::begin_read(std::string_view keyspace, std::string_view subject) {
  const auto view = committer_.gathers() ? ReadAccess::View::newest : ReadAccess::View::persisted;
  return std::make_shared<FreshRead>(members_, recovery_, links_, view, keyspace, subject);
}

AwaitedState Quorums::fresh_read(KeyspaceSlot& slot) {
  return {
      &slot, AwaitedState::Trigger::peers,
      [read = begin_read(slot.name, slot.name)](const WriteAccess& access) { return read->why_not(access); }};
}

AwaitedState Quorums::search_for(std::string_view name) {
  return {nullptr, AwaitedState::Trigger::peers,
          [of_list = begin_read(members_keyspace, name), name = std::string(name)](
              const WriteAccess& access) { return why_unknown(access, *of_list, name); }};
}

}  // namespace syncline
