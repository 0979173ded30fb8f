// The findings about members, writers and clocks.
#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "fmt/core.h"
#include "store/health/diagnosis.h"
#include "store/health/health_admin.h"
#include "store/health/id_census.h"
#include "store/health/peer_names.h"
#include "store/health/words.h"

namespace syncline {
namespace {

std::string lead_text(std::chrono::milliseconds lead) {
  return fmt::format("{} {}", duration_text(std::chrono::abs(lead)),
                     lead.count() > 0 ? "ahead of" : "behind");
}

std::string member_text(const Member& member) {
  return member.label.empty() ? member.id : fmt::format("{} ({})", member.id, member.label);
}

// Removes the members of other groups, which this hub doesn't wait for.
void keep_own_group(std::vector<Member>& members, const HealthFacts& facts, const Replica& replica) {
  const auto is_narrow = [](const Member& member) { return !member.self && !member.share.is_everything(); };
  const std::vector<std::string> keyspaces =
      std::ranges::any_of(members, is_narrow) ? replica.keyspaces() : std::vector<std::string>();
  std::erase_if(members, [&](const Member& member) {
    if (facts.around && std::ranges::count(facts.around->stores_apart, member.id) > 0) return true;
    return is_narrow(member) && std::ranges::none_of(keyspaces, [&](const std::string& name) {
             return member.share.covers(name);
           });
  });
}

}  // namespace

// Of two hubs that disagree, neither can know which one is right, so both warn.
void Diagnosis::check_clocks() {
  std::size_t known = 0;
  std::vector<std::pair<const HealthFacts::LinkedHub*, std::chrono::milliseconds>> far;
  for (const HealthFacts::LinkedHub& hub : facts_.hubs) {
    if (!hub.clock_lead) continue;
    ++known;
    if (std::chrono::abs(*hub.clock_lead) > facts_.drift_max) far.emplace_back(&hub, *hub.clock_lead);
  }
  if (2 * far.size() > known) {
    add(Code::clock_wrong, Level::warning, {},
        fmt::format("The clock here is {} that of {}{}", lead_text(-far.front().second),
                    far.front().first->label,
                    far.size() > 1 ? fmt::format(" and {} more", far.size() - 1) : ""),
        "Set the wrong clock, for example by NTP. Until then, keys expire and tokens end at the wrong time.");
    return;
  }
  for (const auto& [hub, lead] : far)
    add(Code::peer_clock_wrong, Level::notice, hub->label,
        fmt::format("The clock of {} is {} the clock here", hub->label, lead_text(lead)),
        "Set that clock, for example by NTP.")
        .store = hub->store;
}

void Diagnosis::check_members() {
  // On error, the check of the data says why.
  std::vector<Member> members = replica_.members().value_or(std::vector<Member>());
  for (const Member& member : members)
    if (!member.self && member.incarnations.empty())
      add(Code::member_unknown, Level::warning, member.id,
          fmt::format("The member {} has never answered", member.id),
          "Start it. If the id is wrong, remove the member.")
          .store = member.id;
  // A device has no link to most members.
  if (members.empty() || !facts_.is_hub || (!facts_.around && !facts_.has_links)) return;

  const auto is_member = [&](const HealthFacts::LinkedHub& hub) {
    return std::ranges::count(members, hub.store, &Member::id) > 0;
  };
  // A hub that isn't a member may have taken the place of one.
  const bool has_newcomer =
      std::ranges::none_of(members, &Member::self) || !std::ranges::all_of(facts_.hubs, is_member);
  keep_own_group(members, facts_, replica_);
  const std::size_t total = members.size();
  std::erase_if(members, std::mem_fn(&Member::self));
  std::vector<std::string> ids;
  ids.reserve(members.size());
  for (const Member& member : members) ids.push_back(member.id);
  const std::vector<Reach> reach = HealthAdmin(replica_).reach(ids);
  const std::vector<NodeAddress> addresses = HealthAdmin(replica_).addresses();

  std::vector<const Member*> hubs;
  std::vector<const Member*> others;    // Devices, and members of which this hub knows no address.
  std::vector<const Member*> indirect;  // Hubs that sync through another one, which passes no question on.
  std::size_t unanswered = 0;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const Member& member = members[i];
    if (reach[i].way == Reach::Way::through_hub && reach[i].kind == Reach::Kind::hub)
      indirect.push_back(&member);
    if (reach[i].way != Reach::Way::none) continue;
    const bool is_hub = reach[i].kind == Reach::Kind::hub ||
                        std::ranges::count(addresses, member.id, &NodeAddress::store) > 0 ||
                        (has_newcomer && reach[i].kind == Reach::Kind::unknown);
    if (member.incarnations.empty()) {
      ++unanswered;
    } else {
      (is_hub ? hubs : others).push_back(&member);
    }
  }
  const char* const remedy =
      "If it is gone for good or has a new store, remove the member, and add its successor.";
  const auto leaves_majority = [&](std::size_t away) { return 2 * (total - unanswered - away) > total; };
  std::vector<const Member*> away = hubs;
  away.insert(away.end(), others.begin(), others.end());
  const auto append = [](std::string* text, const Member* member) { *text += member_text(*member); };
  if (!away.empty() && !leaves_majority(away.size())) {
    // A device may only be asleep, but confirmed writes and fresh reads fail all the same.
    const Level level = hubs.empty() || leaves_majority(hubs.size()) ? Level::warning : Level::error;
    add(Code::members_missing, level, away.front()->id,
        fmt::format("No majority can confirm a write, because {} of {} members {} away: {}", away.size(),
                    total, away.size() == 1 ? "is" : "are", absl::StrJoin(away, ", ", append)),
        std::string("Start each of them. ") + remedy)
        .store = away.front()->id;
    return;
  }
  if (!indirect.empty() && !leaves_majority(away.size() + indirect.size()))
    add(Code::members_missing, Level::warning, indirect.front()->id,
        "No majority can confirm a write here, because this hub has no direct link to " +
            absl::StrJoin(indirect, ", ", append),
        "Check the network between these hubs, or confirm writes on another hub.")
        .store = indirect.front()->id;
  if (facts_.is_in_doubt && total > members.size() && !away.empty() && !leaves_majority(away.size() + 1))
    add(Code::members_missing, Level::warning, away.front()->id,
        "Fresh reads fail, because this member may have lost writes, and can't catch up without " +
            absl::StrJoin(away, ", ", append),
        std::string("Start each of them. ") + remedy)
        .store = away.front()->id;
  for (const Member* member : others)
    add(Code::member_away, Level::notice, member->id,
        fmt::format("The member {} isn't connected", member_text(*member)),
        "Confirmed writes and expiry may wait for it. If it is gone for good, remove the member.")
        .store = member->id;
  for (const Member* member : hubs) {
    const auto names_it = [&](const Finding& each) {
      return each.code == Code::hub_away && each.store == member->id;
    };
    if (std::ranges::any_of(found_, names_it)) continue;
    add(Code::member_away, Level::warning, member->id,
        fmt::format("The member {} is away, so no write is confirmed by all, and nothing expires",
                    member_text(*member)),
        std::string("Start it. ") + remedy)
        .store = member->id;
  }
}

void Diagnosis::check_writers() {
  for (const auto& [name, count] : facts_.crowded) {
    if (!shows(name)) continue;
    add(Code::writers_many, Level::warning, name,
        fmt::format("The keyspace \"{}\" has had {} writers, at least half of those that a link allows", name,
                    count),
        "Copy its values into a keyspace with a new name, let all writers use that one, and drop the old "
        "one.")
        .keyspace = name;
  }
}

// A backup may have become a second store, whose original still spends the rights. So that is only a notice.
void Diagnosis::check_rights() {
  const std::vector<StrandedRights> all = HealthAdmin(replica_).stranded_rights();
  for (auto each = all.begin(); each != all.end();) {
    const StrandedRights& first = *each;
    const auto end =
        std::find_if(each, all.end(), [&](const auto& next) { return next.keyspace != first.keyspace; });
    const auto others = end - std::exchange(each, end) - 1;
    if (!shows(first.keyspace)) continue;
    const bool is_own = first.store.empty();
    add(Code::rights_stranded, is_own ? Level::notice : Level::warning, first.keyspace,
        fmt::format("In \"{}\", {} rights of the bounded counter {} belong to {}, {}{}", first.keyspace,
                    first.amount, first.counter, to_string(first.holder),
                    is_own ? "a former id of this store" : "the id of an instance that is away",
                    others > 0 ? fmt::format(" (and {} more such holdings)", others) : ""),
        "If no store writes under that id any more, wait until this replica has the changes of all its "
        "peers. "
        "Then take the rights over on one replica, with take_over() or POST /v1/take-over.")
        .keyspace = first.keyspace;
  }
}

void Diagnosis::check_ids() {
  const IdFacts ids = HealthAdmin(replica_).id_facts();
  if (const std::optional<IdCount>& most = ids.growing; most && shows(most->keyspace))
    add(Code::ids_growing, Level::notice, most->keyspace,
        fmt::format(
            "The keyspace \"{}\" has had {} writers. Each new instance adds one for good, with a share "
            "in each counter that it changes",
            most->keyspace, most->ids),
        "Set reuse_ids on all instances and their hubs, unless running machines are cloned.")
        .keyspace = most->keyspace;
  for (const IdCount& each : ids.near_quota) {
    if (!shows(each.keyspace)) continue;
    add(Code::ids_near_quota, is_of_user(each.name) ? Level::notice : Level::warning, each.name,
        fmt::format(
            "The peers named {} have written to \"{}\" under {} ids. Beyond {}, the hubs take only {} "
            "new ids a day, and refuse the other writers",
            each.name, each.keyspace, each.ids, ids.quota.at_first, ids.quota.a_day),
        "Set reuse_ids on these peers and their hubs, and let them write only when they are ready. This "
        "report ends when one of them starts without a new id. If too few ids are left for the next "
        "deployment, give the peers a new name.")
        .keyspace = each.keyspace;
  }
}

}  // namespace syncline
