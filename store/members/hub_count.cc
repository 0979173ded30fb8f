#include "store/members/hub_count.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "fmt/core.h"
#include "store/core/keyspaces/turn.h"
#include "store/core/reading/members.h"
#include "sync/session/health_exchange.h"
#include "sync/session/link_point.h"

namespace syncline {
namespace {

static_assert(Quorum::hubs_max <= AskCount::members_max);

bool leads_to_other_hub(const LinkState& link) {
  return link.session->is_to_hub() && member_id_of(link.session->peer_node()) != member_id_of(link.own_node);
}

// Such a hub may hand its copy over to the writer alone.
bool is_about_to_leave(const Session& hub) {
  return hub.health() != nullptr && hub.health()->is_peer_leaving();
}

std::string why_hub_is_missing(Session& hub, const std::string& keyspace, const Version& version) {
  if (is_about_to_leave(hub)) return "is leaving, or has lost its store";
  if (hub.peer_has(keyspace, version)) return "is damaged, and needs a repair";
  if (const auto refusal = LinkPoint::refusal_of_hub(hub, keyspace))
    return fmt::format("refuses it, because {}", reason_of(*refusal));
  return hub.lists_revision() == 0 || hub.peer_lists(keyspace) ? "hasn't confirmed it"
                                                               : "doesn't replicate the keyspace";
}

std::optional<Error> mistake_in_hub_count(const Engine& engine, const KeyspaceState& keyspace,
                                          std::size_t needed) {
  if (needed == 0 || needed > Quorum::hubs_max)
    return Error{Errc::invalid_argument,
                 fmt::format("can't wait for {} hubs: ask for 1 to {}", needed, Quorum::hubs_max)};
  if (engine.is_borrowed(keyspace))
    return Error{Errc::unsupported, "a front has no links to hubs: confirm the change on its keeper"};
  return std::nullopt;
}

}  // namespace

HubCount::HubCount(Links& links, std::string keyspace, Version version, std::size_t needed)
    : links_(links), keyspace_(std::move(keyspace)), version_(std::move(version)), needed_(needed) {}

HubCount::~HubCount() {
  for (const AskedPeer& hub : hubs_.all()) hub.withdraw_count();
  if (demand_ != 0) links_.hub_demand().end(demand_, true);
}

bool HubCount::is_holder(const Session& hub) const {
  return !is_about_to_leave(hub) && hub.peer_confirms(keyspace_, version_);
}

Reached HubCount::look(bool is_here) {
  hubs_.follow(links_, [this](const LinkState& link) {
    return leads_to_other_hub(link) && member_id_of(link.session->peer_node()) != follower_;
  });
  std::set<std::string> linked;
  std::set<std::string> holders;
  std::size_t held_by = 0;
  for (const AskedPeer& hub : hubs_.all()) {
    const std::string store = member_id_of(hub.session().peer_node());
    const bool holds = is_holder(hub.session());
    linked.insert(store);
    if (holds) holders.insert(store);
    // Several counts may have the same hubs, so they don't add up.
    held_by = std::max({held_by, holders.size(), hub.count().value_or(0) + (holds ? 1 : 0)});
  }
  if (held_by < needed_) {
    for (AskedPeer& hub : hubs_.all()) ask(hub, is_here);
    if (demand_ == 0 && follower_.empty()) demand_ = links_.hub_demand().begin(needed_);
  } else if (demand_ != 0) {
    links_.hub_demand().end(std::exchange(demand_, 0), false);
  }
  return {.held_by = held_by, .of = std::max(held_by, linked.size())};
}

void HubCount::ask(AskedPeer& hub, bool is_here) {
  const bool has = hub.session().peer_has(keyspace_, version_);
  // Peers delay acknowledgements, but answer questions at once. Before the change is on this disk, no peer
  // has received it from here.
  if (is_here && !has) hub.ask_version(keyspace_);
  // A large version isn't sent. Once the hub has it, the hub's own version stands for it.
  const bool may_count = needed_ > 1 && (has || version_.entries().size() <= AskCount::entries_max);
  if (may_count && follower_.empty() && !hub.has_open_count()) hub.ask_count(keyspace_, question());
}

// The hub doesn't count itself.
AskCount HubCount::question() const {
  AskCount ask{.kind = AskCount::Kind::hubs_have_all, .needed = static_cast<std::uint16_t>(needed_ - 1)};
  if (version_.entries().size() > AskCount::entries_max) return ask;
  ask.kind = AskCount::Kind::hubs_have_version;
  for (const auto& [actor, counter] : version_.entries()) ask.version.push_back({actor, counter});
  return ask;
}

std::string HubCount::shortfall(const Reached& reached) const {
  constexpr std::size_t named_max = 8;
  std::string text = fmt::format(
      "{} other hubs are known to have the change, and {} must have it; it is kept and may still "
      "spread",
      reached.held_by, needed_);
  std::size_t named = 0;
  for (const AskedPeer& hub : hubs_.all()) {
    if (is_holder(hub.session()) || ++named > named_max) continue;
    text += fmt::format("; hub {} {}", member_id_of(hub.session().peer_node()),
                        why_hub_is_missing(hub.session(), keyspace_, version_));
  }
  if (std::ranges::any_of(hubs_.all(), &AskedPeer::has_open_count))
    return text + "; the linked hubs have found too few others: connect more hubs, or ask for fewer";
  if (reached.of >= needed_) return text + ": check the links, or allow more time";
  return text +
         fmt::format("; this replica has links to {}: connect more hubs, or ask for fewer", reached.of);
}

AwaitedValue<Reached> confirmation_by_hubs(Links& links, KeyspaceSlot& slot, Version version,
                                           std::size_t needed) {
  AwaitedValue<Reached> confirmed;
  auto why_not =
      [&links, &slot, version = std::move(version), needed, reached = confirmed.value,
       count = std::shared_ptr<HubCount>()](const WriteAccess& access) mutable -> std::optional<Error> {
    const KeyspaceState& keyspace = slot.keyspace(access);
    if (auto mistake = mistake_in_hub_count(access.engine(), keyspace, needed)) return mistake;
    if (!count) count = std::make_shared<HubCount>(links, slot.name, version, needed);
    *reached = count->look(access.engine().persisted_version(keyspace).includes(version));
    if (reached->held_by >= needed) return std::nullopt;
    return Error{Errc::timeout, count->shortfall(*reached)};
  };
  confirmed.state = {&slot, AwaitedState::Trigger::peers, std::move(why_not)};
  return confirmed;
}

}  // namespace syncline
