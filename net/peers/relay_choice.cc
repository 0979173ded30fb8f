#include "net/peers/relay_choice.h"

#include <algorithm>
#include <tuple>

namespace syncline {
namespace {

using std::chrono::seconds;

constexpr std::size_t instances_per_relay = 64;  // A relay then has about twice as many links.
constexpr std::size_t slack_max = 16;    // A deploy may add a third to a full mesh, and no relay resigns.
constexpr std::size_t size_step = 32;    // Above this, not each arrival is worth a note to all peers.
constexpr seconds size_memory{30};       // Lists are short for a moment after the loss of a relay.
constexpr seconds newness{10};           // A new relay has heard of its seniors by then.
constexpr seconds distrust_time{5};      // The list of a lost relay has expired by then.
constexpr seconds visit_time{1};         // Both ends have heard of each other's relays by then.
constexpr seconds bridge_delay{2};       // Most relays that a hub lacks are only new.
constexpr seconds appointment_time{1};   // A follower has read its appointment by then.
constexpr seconds appointment_pause{3};  // The appointed relays are named by then.
constexpr seconds crowded_time{20};      // Shed followers have tried all other relays by then.
constexpr std::chrono::milliseconds note_time{250};  // A note follows the first list by then.
constexpr seconds failover_time{8};       // The followers of a silent relay have pushed to another by then.
constexpr std::size_t visited_max = 128;  // In a larger cluster, a relay has no room for all new instances.
constexpr seconds demand_memory{30};      // An app that has needed many hubs will need them again.
constexpr seconds hand_over_time{1};      // A relay that works has taken a follower's data by then.
constexpr std::size_t spare_links = 3;    // The listed hubs may include frozen relays.
constexpr std::size_t demand_max = 100;   // A relay has room for so many beside its followers.

bool is_senior_relay(const NamedRelay& a, const NamedRelay& b) {
  return std::tie(a.rank, a.node) < std::tie(b.rank, b.node);
}

bool names_relay(const std::vector<NamedRelay>& relays, const NodeId& node) {
  return std::ranges::count(relays, node, &NamedRelay::node) > 0;
}

template <class T>
void fit_note(std::vector<T>& names) {
  names.resize(std::min(names.size(), RelayNote::names_max));
}

}  // namespace

std::size_t RelayChoice::wanted_relays(std::size_t size) {
  return size <= FleetPlan::mesh_max ? size : 2 + size / instances_per_relay;
}

std::size_t RelayChoice::allowed_relays(std::size_t size) {
  return size <= slack_max ? slack_max : wanted_relays(size) + 1;
}

std::vector<NamedRelay> RelayChoice::End::relays() const {
  Named all = heard ? heard->relays : Named();
  if (serves()) all.push_back(peer);
  return all;
}

// ---- events ----

void RelayChoice::handle_linked(std::uint64_t link, NamedRelay peer, bool is_outsider, bool is_lasting,
                                Milliseconds now) {
  ends_[link] = {.peer = std::move(peer), .is_outsider = is_outsider, .is_lasting = is_lasting, .since = now};
  has_heard_ = has_heard_ || is_outsider;
}

void RelayChoice::handle_note(std::uint64_t link, RelayNote note) {
  const auto found = ends_.find(link);
  if (found == ends_.end() || found->second.is_outsider) return;
  End& end = found->second;
  has_heard_ = true;
  end.peer.rank = note.rank;
  if (note.is_full) {
    failed_.insert(end.peer.address);
  } else {
    failed_.erase(end.peer.address);
  }
  end.heard = std::move(note);
  // Another hub may have got the address of a remembered relay.
  std::erase_if(remembered_, [&](const NamedRelay& each) {
    return each.node == end.peer.node ? !end.serves() : each.address == end.peer.address;
  });
}

void RelayChoice::handle_feed(std::uint64_t link, Feed::Kind kind) {
  if (const auto end = ends_.find(link); end != ends_.end()) end->second.their_feed = kind;
}

RelayChoice::Ending RelayChoice::handle_ended(std::uint64_t link) {
  const auto gone = ends_.extract(link);
  if (!gone) return Ending::unplanned;
  const End& end = gone.mapped();
  if (end.heard && end.heard->is_full) return Ending::full;
  if (end.is_shed || (end.heard && !end.heard->needs_link && !end.is_needed)) return Ending::needless;
  if (find_end(end.peer.node) == ends_.end()) failed_.insert(end.peer.address);
  return Ending::unplanned;
}

// ---- what is known ----

std::map<std::uint64_t, RelayChoice::End>::iterator RelayChoice::find_end(const NodeId& node) {
  return std::ranges::find_if(ends_, [&](const auto& each) { return each.second.peer.node == node; });
}

bool RelayChoice::has_serving_relay() const {
  return std::ranges::any_of(
      ends_, [](const auto& each) { return each.second.serves() && !each.second.heard->is_full; });
}

// Returns the other relays, the seniors first. What a peer says of itself beats hearsay about it, and about
// its address.
RelayChoice::Named RelayChoice::named_relays() const {
  Named named;
  std::set<NodeId> seen{self_};
  std::set<std::string> answered;
  for (const auto& [_, end] : ends_) {
    if (!end.heard && !end.is_outsider) continue;
    answered.insert(end.peer.address);
    if (seen.insert(end.peer.node).second && end.serves()) named.push_back(end.peer);
  }
  const auto add = [&](const Named& relays) {
    for (const NamedRelay& each : relays)
      if (seen.insert(each.node).second && !answered.contains(each.address)) named.push_back(each);
  };
  for (const auto& [_, end] : ends_)
    if (end.heard) add(end.heard->relays);
  if (!is_relay() && !has_serving_relay()) add(remembered_);
  std::ranges::sort(named, is_senior_relay);
  return named;
}

// Returns the greatest size of the recent past. Peers tell only what they count now, or a size would echo.
std::size_t RelayChoice::count_instances(const Facts& facts, const Named& named) {
  std::set<NodeId> lasting;
  if (is_lasting_) lasting.insert(self_);
  std::size_t size = 0;
  for (const auto& [_, end] : ends_) {
    if (end.is_lasting) lasting.insert(end.peer.node);
    if (end.heard) size = std::max(size, end.heard->size);
  }
  std::size_t relays = is_lasting_ ? 0 : 1;
  for (const NamedRelay& each : named) {
    if (each.is_lasting()) lasting.insert(each.node);
    if (!each.is_lasting() && !has_failed(each)) ++relays;
  }
  std::size_t listed = is_relay() ? facts.listed - std::min(facts.listed, lasting.size()) : 0;
  if (listed > size_step) listed = std::min(listed - listed % size_step, RelayNote::size_max);
  own_.size = listed > FleetPlan::mesh_max ? listed : 0;
  size = std::max({size, listed, relays});

  while (!sizes_.empty() && sizes_.back().first <= size) sizes_.pop_back();
  sizes_.emplace_back(size, facts.now);
  while (sizes_.front().second + size_memory < facts.now) sizes_.pop_front();
  return sizes_.front().first;
}

// ---- the role ----

void RelayChoice::become(Role role, const Facts& facts) {
  role_ = role;
  role_since_ = facts.now;
  active_ = 0;
  own_.rank = is_lasting_ ? NamedRelay::lasting_rank
                          : static_cast<std::uint64_t>(std::max(facts.wall, Milliseconds(1)).count());
}

void RelayChoice::choose_role(const Facts& facts, const Named& named, std::size_t size) {
  if (is_lasting_ || is_leaving_) return;
  const bool is_small = size <= FleetPlan::mesh_max;
  if (is_relay()) {
    const NamedRelay self{self_, own_.rank};
    const auto seniors = static_cast<std::size_t>(std::ranges::count_if(
        named, [&](const NamedRelay& each) { return is_senior_relay(each, self) && !has_failed(each); }));
    if (facts.now - *role_since_ > newness) role_ = Role::relay;
    const std::size_t enough = role_ == Role::new_relay ? wanted_relays(size) : allowed_relays(size);
    if (!is_small && seniors >= enough) become(Role::follower, facts);
    return;
  }
  const bool is_appointed = std::ranges::any_of(
      ends_, [](const auto& each) { return each.second.heard && each.second.heard->appoints; });
  const bool is_orphan = !has_serving_relay() &&
                         std::ranges::all_of(named, [this](const auto& each) { return has_failed(each); });
  if (is_orphan) orphan_until_ = facts.now + distrust_time;
  if (is_orphan || is_appointed || is_small) become(Role::relay, facts);
}

// ---- a relay ----

void RelayChoice::relay(const Named& named, std::size_t size, FleetPlan& plan) {
  std::size_t others = 0;
  for (auto& [_, end] : ends_) {
    if (end.is_outsider && !end.peer.address.empty()) own_.outsiders.push_back(end.peer.address);
    if (end.serves() && !names_relay(own_.relays, end.peer.node)) own_.relays.push_back(end.peer);
    if (end.is_to_relay()) {
      end.is_needed = true;
      end.is_shed = false;
    } else if (end.heard && end.heard->needs_link && ++others > followers_max) {
      end.is_shed = true;
    }
  }
  std::ranges::sort(own_.relays, is_senior_relay);
  // At a cold start, most named relays are about to resign.
  std::size_t room = allowed_relays(size);
  for (const NamedRelay& each : named) {
    if (room == 0 && !each.is_lasting()) break;
    plan.wanted.insert(each.address);
    if (!each.is_lasting() && !has_failed(each)) --room;
  }
}

// The first relay fills vacancies, and a relay that stays full asks for help. The newest links go first.
void RelayChoice::appoint(const Named& named, Milliseconds now) {
  std::vector<End*> followers;
  for (auto& [_, end] : ends_) {
    if (end.appointed_at && (now - *end.appointed_at > appointment_time || end.is_to_relay()))
      end.appointed_at.reset();
    if (end.is_to_follower() && !end.heard->is_leaving && !end.is_shed && !end.is_silent)
      followers.push_back(&end);
  }
  full_since_ = ends_.size() >= followers_max ? std::optional(full_since_.value_or(now)) : std::nullopt;
  if (is_leaving_ || now < appoint_at_) return;
  const bool is_first = own_.relays.empty() || is_senior_relay({self_, own_.rank}, own_.relays.front());
  const std::size_t wanted = is_first ? wanted_relays(own_.size) : 0;
  std::size_t vacancies = wanted - std::min(wanted, named.size() + 1);
  if (vacancies == 0 && full_since_ && now - *full_since_ >= crowded_time) {
    vacancies = 1;
    full_since_ = now;
  }
  for (; vacancies > 0 && !followers.empty(); --vacancies) {
    followers.back()->appointed_at = now;
    followers.pop_back();
    appoint_at_ = now + appointment_pause;
  }
}

// ---- a follower ----

// Wants its two favourites, keeps the best two that have answered, and follows the better one.
void RelayChoice::follow(const Named& named, FleetPlan& plan) {
  auto active = ends_.find(active_);
  const bool has_active = active != ends_.end() && active->second.can_be_followed();
  Named liked = has_active ? active->second.relays() : named;
  std::erase_if(liked, [&](const NamedRelay& each) { return !names_relay(named, each.node); });
  std::ranges::sort(liked, {}, [this](const NamedRelay& each) { return ~ranking_.score(each.address); });
  std::vector<std::map<std::uint64_t, End>::iterator> kept;
  std::size_t room = has_active ? 2 : 4;  // Each relay beyond a partition takes a timeout.
  for (const NamedRelay& each : liked) {
    const auto end = find_end(each.node);
    const bool has_answered = end != ends_.end() && end->second.heard;
    if (has_answered && end->second.can_be_followed() && kept.size() < 2) kept.push_back(end);
    if (room == 0 || (has_answered && end->second.is_silent)) continue;
    plan.wanted.insert(each.address);
    if (!has_failed(each)) --room;
  }
  for (const auto& end : kept) {
    end->second.feed = Feed::Kind::none;
    end->second.is_needed = true;
  }
  if (!kept.empty()) active = kept.front();
  active_ = active == ends_.end() ? 0 : active->first;
  if (active == ends_.end()) return;
  End& end = active->second;
  end.feed = Feed::Kind::all;
  end.is_needed = true;
  if (!end.is_to_relay()) return;
  own_.relays = end.relays();
  own_.size = end.heard->size;
  std::ranges::sort(own_.relays, is_senior_relay);
  if (end.can_be_followed()) plan.is_cut_off = end.heard->is_cut_off;
}

// ---- partial partitions ----

// Follows each peer that names a relay whose pushes wouldn't arrive otherwise.
void RelayChoice::bridge(Milliseconds now) {
  std::set<NodeId> covered{self_};
  for (const NamedRelay& each : own_.relays) covered.insert(each.node);
  for (const auto& [_, end] : ends_)
    if (end.heard && !end.serves()) covered.insert(end.peer.node);
  for (const bool takes_relays : {true, false}) {
    for (auto& [_, end] : ends_) {
      if (!end.heard || end.is_to_relay() != takes_relays) continue;
      const Milliseconds since = std::exchange(end.bridges_since, std::nullopt).value_or(now);
      if (end.is_silent || end.is_shed || end.heard->is_full || end.heard->is_leaving) continue;
      const std::size_t before = covered.size();
      for (const NamedRelay& each : end.heard->relays) covered.insert(each.node);
      if (takes_relays) covered.insert(end.peer.node);
      if (covered.size() == before) continue;
      end.is_needed = true;
      end.bridges_since = since;
      if (now - since >= bridge_delay) end.feed = Feed::Kind::all;
    }
  }
}

// ---- links past the relays ----

// Each write of a follower is at a relay, or waits for a dead one. So a new hub loads from all relays, or
// waits until the followers have given up on the silent ones.
void RelayChoice::await_relays(const Named& named, Milliseconds now, FleetPlan& plan) {
  // After the loss of all relays, the followers need longer than this hub to give up on them.
  plan.awaits_relays = now - distrust_time < orphan_until_;
  // A peer that limits this hub sends no note.
  const auto may_send_note = [&](const auto& each) { return now - each.second.since < note_time; };
  if (!has_heard_ && std::ranges::all_of(ends_, may_send_note)) plan.awaits_relays = true;
  if (!plan.has_relays()) return;
  awaits_since_ = awaits_since_.value_or(now);
  if (now - *awaits_since_ >= failover_time) return;
  std::size_t room = allowed_relays(plan.size) + 1;
  for (const NamedRelay& each : named) {
    if (!each.is_lasting() && room-- == 0) break;
    if (plan.size > visited_max && !plan.wanted.contains(each.address)) continue;
    plan.wanted.insert(each.address);
    const auto end = find_end(each.node);
    if (end == ends_.end() || !end->second.heard) plan.awaits_relays = true;
  }
}

void RelayChoice::handle_demand(std::size_t hubs, Milliseconds now) {
  if (hubs == 0) return;
  demand_ = std::max(now < demand_until_ ? demand_ : 0, std::min(hubs, demand_max));
  demand_until_ = now + demand_memory;
}

std::size_t RelayChoice::count_direct_links(Milliseconds now) {
  if (is_leaving_ && !leaves_since_) leaves_since_ = now;
  const auto tries = !is_relay() && leaves_since_ ? (now - *leaves_since_) / hand_over_time : 0;
  const std::size_t heirs = std::min(static_cast<std::size_t>(tries) * (1 + spare_links), demand_max);
  return std::max(heirs, now < demand_until_ ? demand_ + spare_links : 0);
}

// ---- the decision ----

RelayChoice::Tie RelayChoice::tie_of(std::uint64_t link, End& end, Milliseconds now) {
  using enum LinkPace::Peer;
  Tie tie{.link = link, .feed = end.feed};
  tie.keeps_mesh_pace = end.is_outsider || (is_lasting_ && end.is_lasting);
  if (end.is_outsider) return tie;
  if (end.feed == Feed::Kind::none || end.their_feed == Feed::Kind::none) {
    tie.peer = reserve;
  } else if (is_relay()) {
    tie.peer = end.is_to_relay() ? fellow_relay : end.is_to_follower() ? follower : other;
  } else if (link == active_ || (end.feed == Feed::Kind::all && end.is_to_relay())) {
    // A relay that serves as a bridge sends its list, too. So it must be asked for the hubs in that list.
    tie.peer = active_relay;
  }
  RelayNote note = own_;
  note.needs_link = end.is_needed;
  note.appoints = is_relay() && end.appointed_at.has_value();
  note.is_full = end.is_shed;
  // A relay needn't hear its own list back.
  const auto is_known_there = [&](const NamedRelay& each) {
    return each.node == end.peer.node || names_relay(end.heard->relays, each.node);
  };
  if (!is_relay() && end.is_to_relay() && std::ranges::all_of(note.relays, is_known_there)) {
    note.relays.clear();
    note.size = 0;
  }
  if (end.told != note) tie.note = end.told = std::move(note);
  tie.is_needless = end.heard && now - end.since >= visit_time &&
                    (end.is_shed || (!end.is_needed && !end.heard->needs_link));
  return tie;
}

RelayChoice::Decision RelayChoice::decide(const Facts& facts) {
  if (!role_since_) become(Role::new_relay, facts);
  const Named named = named_relays();
  std::erase_if(failed_, [&](const std::string& address) {
    return std::ranges::count(named, address, &NamedRelay::address) == 0;
  });
  // A dial may fail long after another one has made a link.
  for (const auto& [link, end] : ends_)
    if (end.serves() && !end.heard->is_full && !facts.silent.contains(link)) failed_.erase(end.peer.address);
  const std::size_t size = count_instances(facts, named);
  const bool has_relays = size > FleetPlan::mesh_max;
  choose_role(facts, named, size);

  Decision decision{.plan = {.size = has_relays ? size : 0, .is_unaware = !is_lasting_ && !has_heard_}};
  FleetPlan& plan = decision.plan;
  if (has_relays) plan.direct_links = count_direct_links(facts.now);
  own_ = {.is_relay = is_relay(),
          .is_leaving = is_leaving_,
          .is_cut_off = is_relay() && facts.is_cut_off,
          .rank = own_.rank,
          .size = is_relay() ? own_.size : 0};
  for (auto& [link, end] : ends_) {
    end.is_silent = facts.silent.contains(link);
    // A new hub loads from all peers, and one that leaves may hand its data over to any.
    end.is_needed = !end.heard || !has_relays || facts.is_loading || is_leaving_ || plan.direct_links > 0;
    end.feed = Feed::Kind::below;
    if (end.serves()) plan.wanted.insert(end.heard->outsiders.begin(), end.heard->outsiders.end());
  }
  if (is_relay()) {
    relay(named, size, plan);
    appoint(named, facts.now);
  } else {
    follow(named, plan);
  }
  if (has_relays) bridge(facts.now);
  if (facts.is_new) await_relays(named, facts.now, plan);
  // At a cold start, hundreds are about to resign. Followers would try them all.
  const auto lasting = static_cast<std::size_t>(std::ranges::count_if(own_.relays, &NamedRelay::is_lasting));
  if (has_relays) own_.relays.resize(std::min(own_.relays.size(), lasting + allowed_relays(size) + 1));
  if (!own_.relays.empty()) remembered_ = own_.relays;
  fit_note(own_.relays);
  fit_note(own_.outsiders);

  plan.is_follower = !is_relay();
  Named relays = has_relays ? own_.relays : Named();
  if (has_relays && is_relay()) relays.push_back({self_, own_.rank});
  std::ranges::sort(relays, is_senior_relay);
  for (NamedRelay& each : relays) plan.relays.push_back(std::move(each.address));
  plan.distrusts_list = !has_serving_relay() && (is_leaving_ || facts.now < orphan_until_);
  for (const NamedRelay& each : named) {
    if (!each.is_lasting()) continue;
    plan.lasting.push_back(each);
    if (plan.direct_links > 0 && size <= visited_max)
      plan.wanted.insert(each.address);  // It may be a member.
  }
  for (auto& [link, end] : ends_) decision.ties.push_back(tie_of(link, end, facts.now));
  // A kill must not lose a whole round of a relay's own changes, so one peer gets them sooner.
  for (const LinkPace::Peer heir : {LinkPace::Peer::fellow_relay, LinkPace::Peer::follower}) {
    const auto tie = std::ranges::find_if(decision.ties, [&](const Tie& each) {
      const End& end = ends_.at(each.link);
      return each.peer == heir && !end.is_silent && !end.heard->is_leaving;
    });
    if (tie == decision.ties.end()) continue;
    tie->carries_own_changes = true;
    break;
  }
  return decision;
}

}  // namespace syncline
