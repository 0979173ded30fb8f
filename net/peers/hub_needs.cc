#include "net/peers/hub_needs.h"

#include <algorithm>
#include <string_view>
#include <tuple>

#include "net/names/web_address.h"

namespace syncline {
namespace {

using KnownPrefixes = std::set<std::string, std::less<>>;

KnownPrefixes known_prefixes(const AddressBook& book, const LinkPeers& links) {
  KnownPrefixes known;
  for (const auto& [_, entry] : book.entries())
    if (entry.prefixes) known.insert(entry.prefixes->all().begin(), entry.prefixes->all().end());
  for (const auto& [_, hub] : links.hubs())
    if (hub->prefixes) known.insert(hub->prefixes->all().begin(), hub->prefixes->all().end());
  return known;
}

// Returns the longest known prefix of `name`, or null. A hub holds the name exactly if it holds that prefix.
const std::string* longest_prefix(const KnownPrefixes& known, std::string_view name) {
  for (auto above = known.upper_bound(name); above != known.begin(); above = known.upper_bound(name)) {
    const std::string& below = *std::prev(above);
    if (name.starts_with(below)) return &below;
    const auto differs = std::mismatch(name.begin(), name.end(), below.begin(), below.end()).first;
    name = name.substr(0, static_cast<std::size_t>(differs - name.begin()));
  }
  return nullptr;
}

std::set<std::uint64_t> links_holding(std::string_view name, const LinkPeers& links) {
  std::set<std::uint64_t> holding;
  for (const auto& [link, hub] : links.hubs())
    if (hub->prefixes && hub->prefixes->covers(name)) holding.insert(link);
  return holding;
}

std::size_t count_unlisted(const LinkPeers& links) {
  const auto is_unlisted = [](const auto& one) { return !one.second->listed; };
  return static_cast<std::size_t>(std::count_if(links.hubs().begin(), links.hubs().end(), is_unlisted));
}

}  // namespace

void HubNeeds::survey(Wishes wishes, const Listings& listings, const AddressBook& book,
                      const LinkPeers& links, Milliseconds now) {
  wishes_ = std::move(wishes);
  const KnownPrefixes known = known_prefixes(book, links);
  KnownPrefixes needed;
  for (const std::vector<std::string>* names : {&wishes_.prefixes.all(), &std::as_const(wishes_.keyspaces)}) {
    for (const std::string& name : *names)
      if (const std::string* const prefix = longest_prefix(known, name)) needed.insert(*prefix);
  }
  for (const std::string& prefix : known)
    if (wishes_.prefixes.covers(prefix)) needed.insert(prefix);
  needs_.clear();
  for (const std::string& prefix : needed) needs_.push_back({prefix, links_holding(prefix, links)});

  std::size_t lacking = add_listed_needs(listings, links);
  for (const std::string& prefix : wishes_.prefixes.all())
    if (links_holding(prefix, links).size() < hubs_wanted) ++lacking;
  note_lacking(lacking, now);

  has_seen_groups_ = std::any_of(links.hubs().begin(), links.hubs().end(), [](const auto& one) {
    return one.second->prefixes && one.second->prefixes->is_narrow();
  });
  std::erase_if(preferred_, [&](const auto& one) { return !links.hubs().contains(one.first); });
  std::erase_if(visited_, [&](const std::string& address) { return !book.entries().contains(address); });
}

// Adds the needs of keyspaces that too few linked hubs hold by a prefix. Returns for how many of these
// keyspaces the hubs that list them don't suffice either.
std::size_t HubNeeds::add_listed_needs(const Listings& listings, const LinkPeers& links) {
  std::set<Links> kinds;
  std::size_t lacking = 0;
  for (std::size_t i = 0; i < wishes_.keyspaces.size(); ++i) {
    Links serving = links_holding(wishes_.keyspaces[i], links);
    if (serving.size() >= hubs_wanted) continue;
    for (const auto& [link, listed] : listings)
      if (listed[i]) serving.insert(link);
    if (serving.size() < hubs_wanted) ++lacking;
    if (!serving.empty()) kinds.insert(std::move(serving));
  }
  for (const Links& serving : kinds) needs_.push_back({std::nullopt, serving});
  return lacking;
}

// A new keyspace, or a lost hub, restarts the visits.
void HubNeeds::note_lacking(std::size_t lacking, Milliseconds now) {
  const std::size_t before = std::exchange(lacking_, lacking);
  if (lacking <= before) return;
  if (before == 0) visits_from_ = now + patience_ticks * tick_;
  visited_.clear();
  round_pause_ = round_pause_ticks * tick_;
  next_round_ = now + round_pause_;
}

bool HubNeeds::wants_any(const KeyspacePrefixes& prefixes) const {
  const std::vector<std::string>& names = wishes_.keyspaces;
  return wishes_.prefixes.overlaps(prefixes) ||
         std::any_of(prefixes.all().begin(), prefixes.all().end(), [&](const std::string& prefix) {
           const auto first = std::lower_bound(names.begin(), names.end(), prefix);
           return first != names.end() && first->starts_with(prefix);
         });
}

// ---- dialling ----

HubNeeds::Candidates HubNeeds::choose(const Candidates& due, Coming coming, const LinkPeers& links,
                                      std::size_t begun, std::size_t room, Milliseconds now) {
  Candidates chosen;
  const auto take_if = [&](const auto& is_wanted) {
    for (auto* const one : due) {
      if (chosen.size() == room || std::find(chosen.begin(), chosen.end(), one) != chosen.end()) continue;
      if (!is_wanted(one->first, one->second)) continue;
      chosen.push_back(one);
      coming.push_back(&one->second);
      visited_.insert(one->first);
    }
  };
  // Until its list arrives, a hub counts for whatever it may hold.
  const std::size_t unlisted = count_unlisted(links);
  const auto is_short = [&](const Need& need) {
    const auto may_serve = [&](const auto* hub) {
      return !hub->prefixes || hub->prefixes->covers(*need.prefix);
    };
    const auto on_their_way =
        static_cast<std::size_t>(std::count_if(coming.begin(), coming.end(), may_serve));
    return need.links.size() + unlisted + on_their_way < hubs_wanted;
  };
  // A name may lead to new hubs, whatever the last one there has held.
  take_if([&](const std::string&, const AddressBook::Entry& hub) {
    const auto is_seed = [](const AddressBook::Entry* each) { return each->joined; };
    return hub.joined && hub.prefixes && !numeric(hub.address) && links.size() == 0 &&
           std::ranges::none_of(coming, is_seed);
  });
  take_if([&](const std::string&, const AddressBook::Entry& hub) {
    return hub.prefixes && std::any_of(needs_.begin(), needs_.end(), [&](const Need& need) {
             return need.prefix && hub.prefixes->covers(*need.prefix) && is_short(need);
           });
  });
  take_if([&](const std::string&, const AddressBook::Entry&) { return begun + chosen.size() < hubs_wanted; });
  take_if([&](const std::string& address, const AddressBook::Entry& hub) {
    // Hubs don't know each other's URLs, so only a visit shows that such a hub has new prefixes.
    return (!hub.prefixes || is_url(address)) && !visited_.contains(address) && may_visit(coming, links, now);
  });
  return chosen;
}

bool HubNeeds::may_visit(const Coming& coming, const LinkPeers& links, Milliseconds now) const {
  const auto is_unknown = [](const AddressBook::Entry* hub) { return !hub->prefixes; };
  if (lacking_ == 0 || (now < visits_from_ && !has_seen_groups_)) return false;
  if (count_unlisted(links) > 0 || std::any_of(coming.begin(), coming.end(), is_unknown)) return false;
  Links among;
  for (const auto& [link, _] : links.hubs()) among.insert(link);
  for (const auto& [link, _] : links.hubs())
    if (is_needless(link, among)) among.erase(link);
  return links.hubs().size() - among.size() < visits_max;
}

bool HubNeeds::handle_tick(Milliseconds now) {
  if (lacking_ == 0) return false;
  if (now >= next_round_) {
    visited_.clear();
    round_pause_ = std::min(2 * round_pause_, round_pause_max);
    next_round_ = now + round_pause_;
  }
  return true;
}

bool HubNeeds::is_awaited(const std::string& address, const AddressBook::Entry& hub, bool is_coming) const {
  if (!hub.prefixes)
    return has_seen_groups_ && lacking_ > 0 && !hub.has_listed && (is_coming || !visited_.contains(address));
  return std::any_of(needs_.begin(), needs_.end(), [&](const Need& need) {
    return need.prefix && need.links.empty() && hub.prefixes->covers(*need.prefix);
  });
}

bool HubNeeds::is_spare(const AddressBook::Entry& hub, const LinkPeers& links) const {
  if (hub.dialling || links.hubs().size() < hubs_wanted) return false;
  if (!hub.prefixes) return lacking_ == 0;
  return std::none_of(needs_.begin(), needs_.end(), [&](const Need& need) {
    return need.prefix && need.links.size() < hubs_wanted && hub.prefixes->covers(*need.prefix);
  });
}

// ---- links ----

std::vector<const LinkPeer*> HubNeeds::ranked(const LinkPeers& links) const {
  std::vector<const LinkPeer*> hubs;
  for (const auto& [_, hub] : links.hubs())
    if (hub->admitted) hubs.push_back(hub);
  const auto rank = [this](const LinkPeer* hub) {
    const auto preferred = preferred_.find(hub->link);
    return std::tuple(preferred == preferred_.end() ? 0 : preferred->second, hub->greeted, hub->node,
                      hub->link);
  };
  std::sort(hubs.begin(), hubs.end(),
            [&](const LinkPeer* a, const LinkPeer* b) { return rank(a) < rank(b); });
  return hubs;
}

bool HubNeeds::is_active(const LinkPeer& hub, const LinkPeers& links) const {
  const std::vector<const LinkPeer*> hubs = ranked(links);
  bool has_any = false;
  for (const Need& need : needs_) {
    // A hub whose list is on its way keeps its place, so that roles don't change twice.
    const auto first = std::find_if(hubs.begin(), hubs.end(), [&](const LinkPeer* each) {
      return need.links.contains(each->link) || (!each->listed && !need.links.empty());
    });
    if (first == hubs.end()) continue;
    if (*first == &hub) return true;
    has_any = true;
  }
  return !has_any && (hubs.empty() || hubs.front() == &hub);
}

bool HubNeeds::can_replace(const LinkPeer& reserve, const LinkPeer& active) const {
  bool serves_any = false;
  for (const Need& need : needs_) {
    if (!need.links.contains(active.link)) continue;
    if (need.links.contains(reserve.link)) return true;
    serves_any = true;
  }
  return !serves_any;
}

bool HubNeeds::is_needless(std::uint64_t link, const Links& among) const {
  const auto is_among = [&](std::uint64_t each) { return among.contains(each); };
  const auto relies_on_it = [&](const Need& need) {
    const auto serving =
        static_cast<std::size_t>(std::count_if(need.links.begin(), need.links.end(), is_among));
    return need.links.contains(link) && serving <= hubs_wanted;
  };
  return among.size() > hubs_wanted && std::none_of(needs_.begin(), needs_.end(), relies_on_it);
}

const LinkPeer* HubNeeds::needless(const LinkPeers& links, Milliseconds now) const {
  Links settled;
  for (const auto& [link, hub] : links.hubs())
    if (hub->listed && *hub->listed + patience_ticks * tick_ <= now) settled.insert(link);
  const std::vector<const LinkPeer*> hubs = ranked(links);
  const auto last = std::find_if(hubs.rbegin(), hubs.rend(), [&](const LinkPeer* hub) {
    return settled.contains(hub->link) && is_needless(hub->link, settled);
  });
  return last == hubs.rend() ? nullptr : *last;
}

}  // namespace syncline
