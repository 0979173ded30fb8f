#include "net/mesh/group_talk.h"

#include <algorithm>
#include <string>

#include "store/open/peer_link.h"

namespace syncline {
namespace {

// After a survey, the next one waits a millisecond for so many keyspaces.
constexpr std::size_t keyspaces_per_millisecond = 20;

bool holds_everything(const LinkPeer& hub) { return hub.prefixes && hub.prefixes->covers(""); }

}  // namespace

GroupTalk::GroupTalk(const Replica& replica, const NodeOptions& options, Topology& topology,
                     const TcpLinks& links)
    : replica_(replica), options_(options), topology_(topology), links_(links) {
  topology_.hold(KeyspacePrefixes(replica.held_prefixes()));
}

void GroupTalk::handle_admitted(TcpLink& link) {
  const LinkPeer& peer = link.peer();
  if (!peer.is_device()) unlisted_.insert(peer.link);
  const std::vector<std::string> others = topology_.addresses_for(peer, links_.peers());
  std::map<std::vector<std::string>, std::set<std::string>> groups;
  std::set<std::string> silent(others.begin(), others.end());
  for (const auto& [_, hub] : links_.peers().hubs())
    if (hub->prefixes && silent.erase(hub->address) != 0) groups[hub->prefixes->all()].insert(hub->address);
  for (const auto& [address, hub] : topology_.book().entries()) {
    const bool is_known = hub.is_apart && hub.has_listed && hub.reason != AddressBook::Reason::told;
    // A device takes the word of its hubs that the others are up.
    if (!is_known || hub.is_alias || address == peer.address || (peer.is_device() && hub.failures > 0))
      continue;
    (hub.prefixes ? groups[hub.prefixes->all()] : silent).insert(address);
  }
  for (const auto& [prefixes, hubs] : groups)
    with_session(link.replication(), &Session::send_group, {hubs.begin(), hubs.end()}, prefixes);
  if (!silent.empty())
    with_session(link.replication(), &Session::send_addresses, {silent.begin(), silent.end()});
}

void GroupTalk::handle_ended(const LinkPeer& peer) {
  unlisted_.erase(peer.link);
  must_survey_ = true;
}

void GroupTalk::learn(const PeersLearned& learned, Milliseconds now) {
  if (!learned.prefixes) return topology_.learn(learned.addresses, now);
  topology_.learn_group(learned.addresses, KeyspacePrefixes(*learned.prefixes), links_.peers(), now);
  must_survey_ = true;
}

TcpLink* GroupTalk::take_listed(Milliseconds now) {
  const auto listed = std::find_if(unlisted_.begin(), unlisted_.end(), [this](std::uint64_t link) {
    return with_session(links_.at(link).replication(), &Session::lists_revision) != 0;
  });
  if (listed == unlisted_.end()) return nullptr;
  TcpLink& link = links_.at(unlisted_.extract(listed).value());
  link.note_listed(with_session(link.replication(), &Session::peer_prefixes));
  topology_.handle_listed(link.peer(), now);
  if (auto* const entry = topology_.is_device() ? topology_.book().find(link.peer().dialled) : nullptr)
    entry->last_error.clear();  // Otherwise the hub would look broken after the device has left it.
  must_survey_ = true;
  return &link;
}

void GroupTalk::introduce(const LinkPeer& hub) {
  if (topology_.is_device() || !hub.prefixes || hub.address.empty()) return;
  for (TcpLink* link : links_.open()) {
    const LinkPeer& peer = link->peer();
    // A hub with a full book may have ignored the address, as long as it didn't know the prefixes.
    const bool is_kin = peer.prefixes && peer.prefixes->is_narrow() && peer.prefixes->overlaps(*hub.prefixes);
    if (topology_.fleet().plan().has_relays() && !peer.is_device()) continue;
    if (&peer == &hub || !peer.admitted || !(peer.is_device() || is_kin || !peer.listed)) continue;
    with_session(link->replication(), &Session::send_group, {hub.address}, hub.prefixes->all());
    link->send_frames();
  }
}

// ---- on a device ----

std::uint64_t GroupTalk::revision() const {
  std::uint64_t sum = 0;
  for (const auto& [link, _] : links_.peers().hubs())
    sum += with_session(links_.at(link).replication(), &Session::lists_revision);
  return sum;
}

HubNeeds::Wishes GroupTalk::wishes() const {
  if (options_.keyspaces.empty()) return {topology_.held(), replica_.keyspaces()};
  const std::vector<std::string> open = replica_.keyspaces();
  std::vector<std::string> names = options_.keyspaces;
  std::erase_if(names, [&](const std::string& name) {
    return !topology_.held().covers(name) && !std::binary_search(open.begin(), open.end(), name);
  });
  std::sort(names.begin(), names.end());
  return {{}, std::move(names)};
}

bool GroupTalk::survey(Milliseconds now) {
  const auto& hubs = links_.peers().hubs();
  // Hubs that hold everything serve each keyspace, so no name matters.
  const bool is_simple =
      hubs.size() == HubNeeds::hubs_wanted &&
      std::all_of(hubs.begin(), hubs.end(), [](const auto& one) { return holds_everything(*one.second); });
  if (!must_survey_ && (is_simple || now < rests_until_ || revision() == revision_)) return false;
  must_survey_ = false;
  revision_ = revision();
  surveyed_at_ = now;
  HubNeeds::Wishes wished = is_simple ? HubNeeds::Wishes{KeyspacePrefixes({""}), {}} : wishes();
  HubNeeds::Listings listings;
  for (const auto& [link, hub] : hubs)
    if (hub->listed)
      listings[link] = PeerLink::of(links_.at(link).replication()).peer_lists(wished.keyspaces);
  rests_until_ = now + Milliseconds(wished.keyspaces.size() / keyspaces_per_millisecond);
  topology_.needs().survey(std::move(wished), listings, topology_.book(), links_.peers(), now);
  return true;
}

std::vector<std::pair<TcpLink*, TcpLink*>> GroupTalk::active_and_reserve() const {
  std::vector<std::pair<TcpLink*, TcpLink*>> pairs;
  const auto& hubs = links_.peers().hubs();
  for (const auto& [first, active] : hubs) {
    for (const auto& [second, reserve] : hubs) {
      const bool are_pair =
          active->role == PeerState::Role::hub && reserve->role == PeerState::Role::reserve_hub;
      if (are_pair && topology_.needs().can_replace(*reserve, *active))
        pairs.emplace_back(&links_.at(first), &links_.at(second));
    }
  }
  return pairs;
}

// Returns a reserve hub that refuses the device, if no hub that could replace it accepts the device.
TcpLink* GroupTalk::find_refusing() const {
  const auto& hubs = links_.peers().hubs();
  std::set<std::uint64_t> refusing;
  for (const auto& [link, _] : hubs)
    if (with_session(links_.at(link).replication(), &Session::is_refused)) refusing.insert(link);
  for (const std::uint64_t link : refusing) {
    const LinkPeer& reserve = *hubs.at(link);
    const auto accepts_instead = [&](const auto& other) {
      return !refusing.contains(other.first) &&
             (hubs.size() == HubNeeds::hubs_wanted || topology_.needs().can_replace(reserve, *other.second));
    };
    if (reserve.role == PeerState::Role::reserve_hub &&
        std::none_of(hubs.begin(), hubs.end(), accepts_instead))
      return &links_.at(link);
  }
  return nullptr;
}

GroupTalk::Review GroupTalk::review(Milliseconds now) {
  Review review;
  std::map<std::uint64_t, Arrivals> arrivals;
  for (const auto& [link, _] : links_.peers().hubs())
    arrivals[link] = with_session(links_.at(link).replication(), &Session::take_arrivals);
  std::erase_if(choices_, [&](const auto& one) {
    return !arrivals.contains(one.first.first) || !arrivals.contains(one.first.second);
  });
  for (const auto& [active, reserve] : active_and_reserve()) {
    const std::uint64_t first = active->peer().link;
    const std::uint64_t second = reserve->peer().link;
    HubChoice& choice =
        choices_.try_emplace(std::minmax(first, second), options_.tick_interval, options_.dead_after)
            .first->second;
    if (choice.handle_tick(arrivals[first], arrivals[second], now)) review.taking_over.push_back(reserve);
  }
  if (!review.taking_over.empty()) return review;
  if (HubChoice& choice = topology_.hub_choice();
      arrivals.size() >= HubNeeds::hubs_wanted && choice.is_review_due(now)) {
    TcpLink* const refusing = find_refusing();
    if (choice.handle_review(refusing != nullptr, now)) review.refusing = refusing;
  }
  // Only a survey that has seen the hub's list knows whether the hub is needed.
  if (const LinkPeer* const needless =
          topology_.needs().needless(links_.peers(), revision() == revision_ ? now : surveyed_at_))
    review.needless = &links_.at(needless->link);
  return review;
}

}  // namespace syncline
