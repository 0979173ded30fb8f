#include "store/health/departure.h"

#include <algorithm>

#include "fmt/core.h"
#include "store/core/links/hub_doubts.h"
#include "store/core/reading/members.h"
#include "store/health/joining.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

using Heir = CopyProof::State;

bool says_it_leaves(const AskedPeer& hub) {
  return hub.session().health() != nullptr && hub.session().health()->is_peer_leaving();
}

// Returns the cause and the remedy for a keyspace whose best hub stands like this.
std::pair<LastCopy::Cause, std::string_view> trouble_with(Heir best) {
  using Cause = LastCopy::Cause;
  if (best == Heir::absent || best == Heir::leaving || best == Heir::unguarded)
    return {Cause::unheld, "connect a hub that replicates this keyspace and stays"};
  if (best == Heir::fleeting) return {Cause::unheld, "connect a lasting hub that replicates this keyspace"};
  if (best == Heir::behind) return {Cause::unsent, "check the links, or allow more time"};
  if (best == Heir::differs || best == Heir::damaged)
    return {Cause::damaged, "scrub both replicas, and wait for the repair"};
  if (best == Heir::lacks_files) return {Cause::files, "check the hub's findings, or allow more time"};
  return {Cause::unconfirmed, "check the links, or allow more time"};
}

// A device never uploads a file whose reference was erased.
bool has_last_files(const Departure::Parts& parts, const std::string& keyspace) {
  return parts.access.engine().is_hub() ? parts.files.has_files(keyspace, true)
                                        : !parts.files.unsent(keyspace).empty();
}

// A device without a hub goes by what it knew last.
LastCopy::Cause cause_while_offline(const Departure::Parts& parts, const std::string& name) {
  using Cause = LastCopy::Cause;
  Engine& engine = parts.access.engine();
  const Time now = parts.access.now();
  const HubDoubt doubt = doubt_about_hubs(engine, parts.facts.links, name, now);
  if (doubt == HubDoubt::fleeting) return Cause::unheld;
  if (doubt != HubDoubt::none) return doubt == HubDoubt::differs ? Cause::damaged : Cause::refused;
  if (may_have_last_copy(engine, parts.facts.links, name, now)) return Cause::unsent;
  return parts.files.unsent(name).empty() ? Cause::unconfirmed : Cause::files;
}

}  // namespace

Departure::Departure(Terms terms) : terms_(std::move(terms)) { std::ranges::sort(terms_.keyspaces); }

// ---- the goals ----

bool Departure::hands_over(const Parts& parts) const {
  return terms_.kind == Kind::leave && parts.access.engine().is_hub();
}

bool Departure::counts(const Parts& parts, const std::string& keyspace) const {
  Engine& engine = parts.access.engine();
  const bool has_own_writes = engine.pending(*engine.find_keyspace(keyspace)) > 0;
  if (keyspace == members_keyspace) return terms_.kind != Kind::stop && (engine.is_hub() || has_own_writes);
  if (!has_delivery(keyspace)) return false;
  if (!terms_.keyspaces.empty() && !std::ranges::binary_search(terms_.keyspaces, keyspace)) return false;
  if (terms_.ends_copy) return true;
  return terms_.kind != Kind::stop || (has_own_writes && !is_agreed(keyspace));
}

void Departure::plan(const Parts& parts) {
  Engine& engine = parts.access.engine();
  if (!proof_ && terms_.kind != Kind::stop)
    proof_.emplace(parts.access, parts.facts.links, parts.files, parts.log,
                   terms_.can_wait ? CopyProof::Asks::versions : CopyProof::Asks::nothing);
  awaited_.clear();
  goals_.clear();
  hubs_ = {};
  for (const std::string& name : engine.keyspace_names()) {
    if (!counts(parts, name)) continue;
    Version version = engine.version(*engine.find_keyspace(name));
    if (version.empty() && !(proof_ && proof_->has_files(name))) continue;
    goals_[name].version = std::move(version);
    if (proof_ && hands_over(parts) && terms_.can_wait) proof_->withdraw(parts.access, name);
  }
}

// ---- the hubs ----

// Devices hear it, too, because they may be about to stop.
void Departure::tell_peers(Links& links, bool is_leaving) const {
  for (const auto& link : links.all()) {
    if (!link->session || link->error || (terms_.node && link->own_node != *terms_.node)) continue;
    if (HealthExchange* const peer = link->session->health();
        peer != nullptr && peer->set_leaving(is_leaving))
      links.wake_later(link);
  }
}

// A fixed seed of an ephemeral hub has often left, while a record may be its successor.
bool Departure::expects_link(const SyncPoint::Facts& facts) const {
  const std::vector<Hub>& hubs = hubs_.all();
  return terms_.awaits_links && std::ranges::any_of(facts.transports, [&](const auto& transport) {
           const Surroundings& around = transport.second;
           if (terms_.node && transport.first != *terms_.node) return false;
           if (!facts.engine.is_hub())
             return around.is_attaching || std::ranges::all_of(hubs, says_it_leaves);
           if (facts.joining.is_awaited() || around.met.size() > hubs.size()) return true;
           return facts.engine.is_ephemeral() ? around.has_silent_record : around.has_unlinked;
         });
}

void Departure::Hub::listen(std::chrono::milliseconds now) {
  const std::uint64_t frames = session().frames_heard();
  if (std::exchange(frames_heard, frames) != frames || !heard_at) heard_at = now;
  is_silent = now - *heard_at >= silence_max;
}

// Returns whether an ephemeral device needs no new proof: no hub can give one, and a lasting hub had all that
// the device has.
bool Departure::rests_on_last_words(const Parts& parts, const std::string& keyspace,
                                    const Version& version) const {
  Engine& engine = parts.access.engine();
  if (!proof_ || terms_.kind != Kind::leave || engine.is_hub() || !engine.is_ephemeral()) return false;
  bool was_kept = parts.lasting.has(keyspace, version);
  for (const Hub& hub : hubs_.all()) {
    const Session& session = hub.session();
    if (session.lists_revision() == 0 || session.peer_excludes(keyspace) || says_it_leaves(hub)) continue;
    if (!hub.is_silent) return false;
    was_kept = was_kept || (LastingCopies::lasts(session) && session.peer_has(keyspace, version));
  }
  const KeyspaceState& state = *engine.find_keyspace(keyspace);
  const HubDoubt doubt = doubt_about_hubs(engine, parts.facts.links, keyspace, parts.access.now());
  const bool has_unsure_files = proof_->has_files(keyspace) &&
                                (parts.lasting.has_met_fleeting() || !parts.files.unsent(keyspace).empty());
  return was_kept && !engine.delivery_desk().knows_loss(state) && !has_unsure_files &&
         (doubt == HubDoubt::none || doubt == HubDoubt::fleeting);
}

// ---- looking ----

void Departure::judge(const Parts& parts, const std::string& keyspace, Goal& goal) {
  Engine& engine = parts.access.engine();
  ++judgements_;
  const KeyspaceState* const state = engine.find_keyspace(keyspace);
  const bool needs_all = terms_.ends_copy && has_hubs();
  const auto has_no_work = [&] { return !needs_all && (is_agreed(keyspace) || engine.pending(*state) == 0); };
  const bool is_done = state == nullptr || (!proof_ && (goal.best == Heir::heir || has_no_work())) ||
                       rests_on_last_words(parts, keyspace, goal.version);
  goal = {.version = std::move(goal.version),
          .best = is_done ? Heir::heir : Heir::absent,
          .was_last = goal.was_last};
  if (is_done) return;
  bool has_straggler = false;
  bool may_be_alone = false;
  for (Hub& peer : hubs_.all()) {
    Session& hub = peer.session();
    Heir found = proof_ ? proof_->judge(parts.access, peer.link(), keyspace, goal.version)
                        : CopyProof::reach(parts.access, hub, keyspace, goal.version);
    if (needs_all && found == Heir::heir && has_last_files(parts, keyspace)) found = Heir::lacks_files;
    if (found == Heir::behind || found == Heir::unanswered) {
      has_straggler = has_straggler || !peer.is_silent;
      if (!peer.is_silent) goal.straggler = hub.peer_node();
      if (peer.probes() < probes_max && !peer.awaits_probe()) peer.probe();
    }
    // A hub that has just stopped may still have a link here. So only one that answers fails the stop.
    if (needs_all && found == Heir::absent) {
      if (peer.probes() == 0) peer.probe();
      may_be_alone = may_be_alone || (peer.awaits_probe() && !peer.is_silent);
    }
    // A device that has lost its access keeps no data for the hubs.
    if (found == Heir::refuses && !proof_ && !engine.is_hub() && engine.pending(*state) == 0)
      found = Heir::heir;
    if (found == Heir::refuses)
      goal.refusal = LinkPoint::refusal_of_hub(hub, keyspace).value_or(Obstacle::no_access);
    if (found <= goal.best) continue;
    goal.best = found;
    goal.hub = hub.peer_node();
  }
  // Only an adoption brings the hubs what they have lost of other writers.
  if (proof_ && goal.best == Heir::behind && !engine.is_hub() &&
      engine.delivery_desk().state_of(*state, parts.access.now()).obstacle == Obstacle::hub_lost_data) {
    goal.best = Heir::refuses;
    goal.refusal = Obstacle::hub_lost_data;
  }
  // A name still lists the hubs that have left beside the last one, so its records then promise nothing.
  const bool expects_hub = !(terms_.awaits_successor && goal.was_last) && expects_link(parts.facts);
  goal.may_arrive = goal.best > Heir::refuses || expects_hub;
  goal.was_last = goal.was_last || !goal.may_arrive;
  goal.is_awaited = goal.best == Heir::heir ? has_straggler && hands_over(parts)
                                            : goal.may_arrive || terms_.awaits_successor || may_be_alone;
}

// Each event would otherwise compare a version of all writers with that of each link.
bool Departure::awaits_same_straggler(const Parts& parts, const std::string& keyspace, const Goal& goal) {
  if (!proof_ || goal.best != Heir::heir) return false;
  return std::ranges::any_of(hubs_.all(), [&](Hub& peer) {
    if (peer.session().peer_node() != goal.straggler || peer.is_silent) return false;
    if (peer.probes() < probes_max && !peer.awaits_probe()) peer.probe();
    const Heir found = proof_->judge(parts.access, peer.link(), keyspace, goal.version);
    return found == Heir::behind || found == Heir::unanswered;
  });
}

// Returns whether the situation has changed.
bool Departure::follow_hubs(const Parts& parts) {
  hubs_.follow(parts.facts.links, [this](const LinkState& link) {
    return !link.error && link.session->is_to_hub() && (!terms_.node || link.own_node == *terms_.node);
  });
  for (Hub& hub : hubs_.all()) hub.listen(parts.access.now().monotonic);
  has_hubs_ = !std::ranges::all_of(hubs_.all(), says_it_leaves);
  Situation now{expects_link(parts.facts), {}};
  for (const Hub& hub : hubs_.all()) now.second.emplace_back(hub.tag(), says_it_leaves(hub), hub.is_silent);
  const bool has_changed = now != situation_;
  situation_ = std::move(now);
  return has_changed;
}

// A new question counts as progress, so that questions leave together, and not one for each round trip.
bool Departure::review_awaited(const Parts& parts, bool is_thorough) {
  constexpr int idle_max = 4;
  const auto questions = [this] { return proof_ ? proof_->questions() : 0; };
  int idle = 0;
  for (std::size_t left = awaited_.size(); left > 0 && (is_thorough || idle < idle_max); --left) {
    const Goals::iterator goal = awaited_.front();
    awaited_.pop_front();
    const std::uint64_t asked = questions();
    if (is_thorough || !awaits_same_straggler(parts, goal->first, goal->second))
      judge(parts, goal->first, goal->second);
    if (!goal->second.is_awaited) continue;
    awaited_.push_back(goal);
    if (questions() == asked) ++idle;
  }
  return !awaited_.empty();
}

bool Departure::review_all(const Parts& parts) {
  awaited_.clear();
  for (auto goal = goals_.begin(); goal != goals_.end(); ++goal) awaited_.push_back(goal);
  return review_awaited(parts, true);
}

bool Departure::look(const Parts& parts) {
  if (state_ == State::ended) return false;
  if (state_ == State::planned) plan(parts);
  state_ = State::waiting;
  if (hands_over(parts) && terms_.can_wait) tell_peers(parts.facts.links, true);
  // An heir may have gone while other keyspaces were awaited.
  return review_awaited(parts, follow_hubs(parts)) || review_all(parts);
}

// ---- the result ----

// `no_peer` gives way, because the last hub of a cluster expects it.
void Departure::add_last_copy(LastCopy copy, Errc code) {
  if (verdict_ || (verdict_.error().code == Errc::no_peer && code != Errc::no_peer))
    verdict_ = failure(code, copy.reason + ": " + copy.remedy);
  last_copies_.push_back(std::move(copy));
}

Result<void> Departure::decide(const Parts& parts) {
  if (proof_) proof_->handle_time_up();
  follow_hubs(parts);
  review_all(parts);
  state_ = State::decided;
  last_copies_.clear();
  verdict_ = {};
  Engine& engine = parts.access.engine();
  for (const auto& [name, goal] : goals_) {
    if (goal.best == Heir::heir) continue;
    const auto [cause, remedy] = trouble_with(goal.best);
    LastCopy copy{name, cause,
                  fmt::format("no other hub is known to have all {} in \"{}\"",
                              goal.best == Heir::lacks_files ? "attached files" : "changes", name),
                  std::string(remedy)};
    if (goal.best == Heir::lacks_files)
      if (const auto file = parts.files.exchange()->worst_unsent(name);
          file && file->state == AttachmentState::refused)
        copy.remedy = file_error(file->obstacle).detail;
    const bool is_refused = goal.best == Heir::refuses && goal.refusal;
    if (is_refused) {
      copy = {name, LastCopy::Cause::refused,
              fmt::format("{}, because {}", copy.reason, reason_of(*goal.refusal)),
              std::string(remedy_of(*goal.refusal))};
    } else if (goal.best != Heir::absent) {
      copy.reason += ", because " + CopyProof::objection(member_id_of(goal.hub), goal.best);
    } else if (hubs_.all().empty() && engine.delivery_desk().is_device(*engine.find_keyspace(name))) {
      copy.cause = cause_while_offline(parts, name);
      copy.remedy = "connect this device to a hub that replicates this keyspace";
    }
    add_last_copy(std::move(copy), goal.may_arrive ? Errc::timeout
                                   : is_refused    ? Errc::denied
                                                   : Errc::no_peer);
  }
  const Result<std::vector<SetAside>> items = proof_ ? parts.aside.read(engine) : std::vector<SetAside>();
  if (!items) return verdict_ = tl::unexpected(items.error());
  std::map<std::string, std::size_t> counts;
  for (const SetAside& item : *items) ++counts[item.keyspace];
  for (const auto& [name, count] : counts)
    add_last_copy({name, LastCopy::Cause::set_aside,
                   fmt::format("no hub has the changes in \"{}\" that were set aside ({} item{})", name,
                               count, count == 1 ? "" : "s"),
                   "restore those changes, or save their values and dismiss them"},
                  Errc::denied);
  if (!verdict_ && last_copies_.size() > 1)
    verdict_.error().detail += fmt::format(" (the first of {} last copies)", last_copies_.size());
  if (!verdict_ || !proof_ || !hands_over(parts) || !CopyProof::is_lasting(engine)) return {};
  for (const AskedPeer& hub : hubs_.all())
    if (std::ranges::any_of(goals_,
                            [&](const auto& each) { return each.second.hub == hub.session().peer_node(); }))
      proof_->note_heir(parts.access, hub.session());
  return {};
}

void Departure::end(const Parts& parts, bool stays) {
  if (stays && hands_over(parts)) tell_peers(parts.facts.links, false);
  if (proof_) proof_->end(parts.access);
  state_ = State::ended;
}

}  // namespace syncline
