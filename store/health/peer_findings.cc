// The findings about peers, and about the work that doesn't reach them.
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_join.h"
#include "fmt/core.h"
#include "store/health/diagnosis.h"
#include "store/health/peer_names.h"
#include "store/health/words.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

constexpr const char* room_for_keyspaces =
    "Drop keyspaces that are no longer needed, or split them among groups of hubs. An app can also raise "
    "that limit.";

constexpr std::size_t unheld_named_max = 10;

std::string remedy_for_obstacle(std::string_view keyspace, Obstacle obstacle) {
  return fmt::format("To end that, {}.", remedy_in(keyspace, obstacle));
}

// Returns whether the hub has caused the obstacle. Then it is an error for a user's device, too.
bool is_fault_of_hub(Obstacle obstacle) {
  return obstacle == Obstacle::hub_lost_data || obstacle == Obstacle::log_lost ||
         obstacle == Obstacle::hub_cannot_write;
}

Finding stall_finding(std::span<const Stall> stalls, const std::string& label) {
  const Stall& first = stalls.front();
  Finding finding{
      .code = Finding::Code::peer_stalled,
      .level = Finding::Level::warning,
      .subject = label,
      .what = label + " " + stall_text(stalls),
      .remedy = "Check the link, and the disks at both ends. The peer's own findings may say more.",
      .keyspace = first.keyspace,
      .store = first.store};
  if (first.kind == PeerGap::Kind::ahead) {
    finding.code = Finding::Code::changes_lost;
    finding.level = Finding::Level::error;
    finding.remedy =
        "Connect a hub that has them. If there is none and you trust the device, adopt its data.";
    finding.cause = first.only_reads ? Obstacle::read_only : Obstacle::hub_lost_data;
    if (first.only_reads) finding.remedy += " It may only read, so give it write access first.";
    if (is_agreed(first.keyspace))
      finding.remedy = remedy_for_obstacle(first.keyspace, Obstacle::hub_lost_data);
    return finding;
  }
  if (first.kind == PeerGap::Kind::diverged) {
    finding.code = Finding::Code::peer_differs;
    finding.level = Finding::Level::error;
    finding.remedy =
        "Scrub both replicas, and keep both until then, because either may have the only good copy.";
  }
  if (is_of_user(first.peer)) finding.level = Finding::Level::notice;
  return finding;
}

// Returns the cause and the remedy. `pass` may be null.
std::pair<std::string, const char*> staleness_words(const Staleness& stale, const PassProgress* pass,
                                                    bool cannot_store) {
  constexpr const char* widen =
      "Give the link more bandwidth, or write less. After an outage, wait until this replica has caught up.";
  if (cannot_store) return {"this replica can't store what arrives", "Follow the other findings."};
  if (pass != nullptr && pass->stage == PassProgress::Stage::merging)
    return {"a large state transfer is still being merged", "Wait until it is, or use a faster disk."};
  if (stale.follows_outage) return {"this replica is still catching up after an outage", widen};
  if (pass != nullptr && pass->stage == PassProgress::Stage::receiving && stale.is_advancing)
    return {fmt::format("the link is too slow for what is written: a state transfer arrives at {} kB/s",
                        pass->bytes_per_second / 1'000),
            widen};
  if (stale.link_delay > stale.age / 2)
    return {fmt::format("the link is too slow for what is written: messages wait in it for {}",
                        duration_text(stale.link_delay)),
            widen};
  if (stale.is_advancing) return {"changes arrive more slowly than they were written", widen};
  return {"its changes don't arrive",
          "Check the link, and the disks at both ends. The peer's own findings may say more."};
}

}  // namespace

std::string stall_text(std::span<const Stall> stalls) {
  const Stall& first = stalls.front();
  const auto others = std::ranges::count(stalls, first.kind, &Stall::kind) - 1;
  std::string place =
      first.keyspace.empty() ? "its list of keyspaces" : fmt::format("\"{}\"", first.keyspace);
  if (others > 0) place += fmt::format(" and {} more", others);
  const std::string length = duration_text(first.length);
  switch (first.kind) {
    case PeerGap::Kind::ahead:
      return fmt::format("has changes in {} that this hub has lost", place);
    case PeerGap::Kind::behind:
      return fmt::format("lacks changes in {}, and hasn't advanced for {}", place, length);
    case PeerGap::Kind::unreceived:
      return fmt::format("has changes in {} that haven't arrived for {}", place, length);
    case PeerGap::Kind::diverged:
      return fmt::format("has the same changes in {}, but other data", place);
    case PeerGap::Kind::unproven:
      break;
  }
  return fmt::format("hasn't been found equal in {} for {}", place, length);
}

std::string refusal_text(const Delivery& refused) {
  if (refused.waiting == 0)
    return fmt::format("This device has changes in \"{}\" that its hubs have lost", refused.keyspace);
  return fmt::format(
      "The hub refuses changes of this device in \"{}\", because {}", refused.keyspace,
      refused.rule.empty() ? reason_of(refused.obstacle.value_or(Obstacle::not_accepted)) : refused.rule);
}

std::string refusal_text(const RefusedWork& refused) {
  return fmt::format("This hub refuses changes of {}{}, because {}",
                     refused.device.empty() ? "a device without a name" : refused.device,
                     refused.keyspace.empty() ? "" : fmt::format(" in \"{}\"", refused.keyspace),
                     refused.rule.empty() ? reason_of(refused.obstacle) : refused.rule);
}

void Diagnosis::check_joining() {
  using enum JoiningState;
  const std::string silent = absl::StrJoin(facts_.unanswered, ", ");
  const std::string wait = silent.empty()
                               ? "Wait until it has."
                               : "Wait until it has, or check why no answer came from " + silent + ".";
  const std::string lack = "This new replica hasn't received its cluster's data yet";
  const std::string way_out = " If no data exists anywhere, or this hub has all that is left, bootstrap it.";
  if (facts_.joining == refused && facts_.around && facts_.around->refusal) {
    const RefusedLink& link = *facts_.around->refusal;
    add(Code::joining, Level::warning, {},
        fmt::format("{}, and begins no cluster, because a link with {} was refused ({})", lack, link.peer,
                    quote(Code::joining, link.reason)),
        (link.fault == LinkFault::wrong_cluster
             ? "Correct the name of this hub's cluster, or the addresses that it joins."
             : "Give this hub keys that the other nodes accept.") +
            way_out)
        .cause = link.fault;
  } else if (facts_.is_joining && !facts_.declined.empty()) {
    add(Code::joining, Level::warning, {}, lack + ", because it has reached its limit of keyspaces",
        room_for_keyspaces);
  } else if (facts_.joining == awaits_operator) {
    add(Code::joining, Level::warning, {}, lack + ", and never begins a cluster by itself", wait + way_out);
  } else if (facts_.joining == loading && !facts_.hubs.empty()) {
    add(Code::joining, Level::warning, {}, lack,
        wait + " If nothing arrives, read the findings of its hubs, because a damaged hub sends no data.");
  } else if (facts_.is_joining) {
    const bool finds_none = facts_.joining == looking || facts_.joining == awaits_seeds;
    add(Code::joining, Level::warning, {}, lack, finds_none ? wait + way_out : wait);
  }
  if (!facts_.beginning) return;
  const ClusterBeginning& begun = *facts_.beginning;
  const std::chrono::milliseconds age = replica_.now().monotonic - begun.at;
  if (age >= std::chrono::hours(1)) return;
  add(Code::cluster_begun, Level::notice, {},
      fmt::format("This hub began a cluster {} ago, because {}{}", duration_text(age), begun.reason_text(),
                  begun.passed_over.empty() ? "" : ", without " + absl::StrJoin(begun.passed_over, ", ")),
      "If the cluster had data before, connect a replica that has it.");
}

void Diagnosis::check_doubts() {
  if (facts_.is_hub && facts_.around && facts_.around->is_cut_off) {
    add(Code::cut_off, Level::warning, {},
        fmt::format("This hub reaches {} of the {} other hubs that it knows, so it may be cut off, and its "
                    "data old",
                    facts_.around->listed > 0 ? facts_.around->listed : facts_.hubs.size(),
                    facts_.around->met.size()),
        "Check the network. If the others are gone for good, start new hubs, or forget their addresses.");
  } else if (facts_.is_cut_off) {
    add(Code::cut_off, Level::warning, {}, "The hubs of this replica may be cut off, and their data old",
        "Read the findings of the hubs.");
  }
  for (const std::string& address : facts_.passed_over)
    add(Code::seed_missing, Level::warning, address,
        fmt::format("The cluster has begun without {}, which doesn't answer, and may have other data",
                    address),
        "Start that hub, and its data will be merged. If it is gone for good, forget its address.");
  for (const HealthFacts::LinkedHub& hub : facts_.hubs) {
    if (!hub.is_clone) continue;
    add(Code::store_cloned, Level::warning, hub.label, hub.label + " runs on a copy of this store",
        "Stop one of the two. Start it again with an empty data folder, or from a backup.")
        .store = hub.store;
  }
}

void Diagnosis::check_stalls() {
  std::map<std::pair<std::string, std::string>, std::vector<Stall>> by_peer;  // By name and store.
  for (const Stall& each : stalls_) by_peer[{each.peer, each.store}].push_back(each);
  for (const auto& [peer, stalls] : by_peer) {
    const auto hub = std::ranges::find(facts_.hubs, peer.second, &HealthFacts::LinkedHub::store);
    const std::string& name = peer.first.empty() ? peer.second : peer.first;
    found_.push_back(stall_finding(stalls, hub != facts_.hubs.end() ? hub->label : name));
  }
  for (const Stall& each : HealthAdmin(replica_).stalls()) {
    if (each.is_linked || !shows(each.keyspace)) continue;
    const std::string& name = each.peer.empty() ? each.store : each.peer;
    found_.push_back(
        {Code::changes_lost, Level::warning, name,
         fmt::format("{} is offline, and has changes in \"{}\" that this hub has lost", name, each.keyspace),
         std::string("Connect a hub that has them, or ") +
             (is_agreed(each.keyspace) ? "recover the keyspace."
                                       : "adopt the device's data when it returns.") +
             " If the device is gone for good, " +
             (HealthAdmin(replica_).is_in_memory() || HealthAdmin(replica_).is_ephemeral()
                  ? "start another hub, and let this one leave."
                  : "open this replica again."),
         each.keyspace, each.store, each.only_reads ? Obstacle::read_only : Obstacle::hub_lost_data});
  }
}

void Diagnosis::check_deliveries() {
  const auto add_obstacle = [&](Code code, Level level, const Delivery& first, const std::string& what) {
    const Obstacle obstacle = first.obstacle.value_or(Obstacle::not_accepted);
    Finding& finding = add(code, level, first.keyspace, fmt::format("{} ({})", what, cause_of(obstacle)),
                           remedy_for_obstacle(first.keyspace, obstacle));
    finding.keyspace = first.keyspace;
    finding.cause = obstacle;
  };
  for (const Delivery& each : undelivered_)
    add_obstacle(Code::work_undelivered, Level::error, each, refusal_text(each));

  // Each other obstacle is a finding, unless another finding says more about it.
  const bool is_stopped = has(Code::disk_full) || has(Code::disk_failed) || has(Code::store_removed) ||
                          has(Code::store_overwritten);
  const bool is_damaged = has(Code::pages_damaged) || has(Code::values_damaged);
  std::map<Obstacle, std::vector<const Delivery*>> by_obstacle;
  for (const Delivery& each : hindered_)
    by_obstacle[each.obstacle.value_or(Obstacle::not_accepted)].push_back(&each);
  for (const auto& [obstacle, all] : by_obstacle) {
    if ((obstacle == Obstacle::store_stopped && is_stopped) ||
        (obstacle == Obstacle::damaged && is_damaged) || (obstacle == Obstacle::stalled && !stalls_.empty()))
      continue;
    const std::string others = all.size() > 1 ? fmt::format(" and {} more", all.size() - 1) : "";
    add_obstacle(Code::sync_hindered, Level::warning, *all.front(),
                 fmt::format("The sync of \"{}\"{} is hindered, because {}", all.front()->keyspace, others,
                             reason_of(obstacle)));
  }
}

void Diagnosis::check_refusals() {
  for (const RefusedWork& each : refused_) {
    const bool is_users_own = is_of_user(each.device) && !is_fault_of_hub(each.obstacle);
    const std::string store = member_id_of(each.node);
    found_.push_back({Code::work_refused, is_users_own ? Level::notice : Level::error,
                      each.device.empty() ? store : each.device,
                      fmt::format("{} ({})", refusal_text(each), cause_of(each.obstacle)),
                      remedy_for_obstacle(each.keyspace, each.obstacle), each.keyspace, store,
                      each.obstacle});
  }
}

void Diagnosis::check_passes() {
  const auto has_problem = [](const PassProgress& pass) { return pass.problem.has_value(); };
  const auto others = std::ranges::count_if(passes_, has_problem) - 1;
  for (const PassProgress& pass : passes_) {
    if (!pass.problem) continue;
    const Errc problem = pass.problem->code;
    const char* remedy = "Check the disks of this machine and of its peers.";
    if (problem == Errc::limit) remedy = "Split the keyspace, or don't replicate it here.";
    if (problem == Errc::disk_full)
      remedy =
          "Make room on the disk. While it arrives, the state needs room for two more copies of its data.";
    found_.push_back({Code::pass_failed, Level::error, pass.keyspace,
                      fmt::format("The state of {}{} can't be received: {}", pass.keyspace,
                                  others > 0 ? fmt::format(" and {} more", others) : "",
                                  quote(Code::pass_failed, pass.problem->detail)),
                      remedy, pass.keyspace, "", problem});
    return;
  }
}

// One finding stands for all hubs, because they usually have the same data.
void Diagnosis::check_staleness() {
  if (facts_.is_joining) return;
  const Staleness* oldest = nullptr;
  std::string label;
  for (const Staleness& each : facts_.staleness) {
    const auto hub = std::ranges::find(facts_.hubs, each.store, &HealthFacts::LinkedHub::store);
    const auto is_reported = [&](const Stall& stall) {
      return stall.store == each.store && stall.kind == PeerGap::Kind::unreceived;
    };
    if (hub == facts_.hubs.end() || (!each.keyspace.empty() && !shows(each.keyspace)) ||
        std::ranges::any_of(stalls_, is_reported) || (oldest != nullptr && oldest->age >= each.age))
      continue;
    oldest = &each;
    label = hub->label;
  }
  if (oldest == nullptr) return;
  const bool cannot_store = has(Code::disk_full) || has(Code::disk_failed) || has(Code::pass_failed);
  const auto pass = std::ranges::find(passes_, oldest->keyspace, &PassProgress::keyspace);
  const auto [cause, remedy] =
      staleness_words(*oldest, pass == passes_.end() ? nullptr : &*pass, cannot_store);
  // A slow queue alone doesn't show that the hub has written anything, and an outage doesn't show when.
  const std::string data = oldest->keyspace.empty() ? "here may be"
                                                    : fmt::format("of \"{}\" {}", oldest->keyspace,
                                                                  oldest->follows_outage ? "may be" : "is");
  Finding& finding = add(Code::data_stale, Level::warning, label,
                         fmt::format("The data {} {} older than that of {}, because {}", data,
                                     duration_text(oldest->age), label, cause),
                         remedy);
  finding.keyspace = oldest->keyspace;
  finding.store = oldest->store;
}

void Diagnosis::check_groups() {
  if (facts_.is_hub && !facts_.hubs.empty() && replica_.held_prefixes().empty() &&
      std::ranges::none_of(replica_.keyspaces(), has_delivery)) {
    const std::vector<std::string> offered = replica_.offered();
    if (const auto first = std::ranges::find_if(offered, has_delivery);
        first != offered.end() && shows(*first))
      add(Code::keyspace_unheld, Level::warning, *first,
          fmt::format("This hub has no copy of any keyspace of its peers, such as \"{}\"", *first),
          "Open the keyspaces that it shall keep, or open the replica with the option hold.")
          .keyspace = *first;
  }
  if (!facts_.declined.empty()) {
    const auto shown =
        std::ranges::find_if(facts_.declined, [this](const auto& name) { return shows(name); });
    const std::string first = shown == facts_.declined.end() ? "" : *shown;
    add(Code::keyspaces_declined, Level::error, {},
        fmt::format("This replica has reached its limit of keyspaces, so it lacks {} that its peers have{}",
                    facts_.declined.size(), first.empty() ? "" : fmt::format(", such as \"{}\"", first)),
        room_for_keyspaces)
        .keyspace = first;
  }
  if (unheld_.empty()) return;
  const std::span named = std::span(unheld_).first(std::min(unheld_.size(), unheld_named_max));
  std::string what = fmt::format("No connected hub replicates the keyspace{} \"{}\"",
                                 unheld_.size() == 1 ? "" : "s", absl::StrJoin(named, "\", \""));
  if (unheld_.size() > named.size()) what += fmt::format(" and {} more", unheld_.size() - named.size());
  add(Code::keyspace_unheld, Level::warning, unheld_.front(), std::move(what),
      "Start a hub of the group that replicates these names, or let two hubs replicate a prefix of them.")
      .keyspace = unheld_.front();
}

}  // namespace syncline
