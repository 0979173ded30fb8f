#include "store/dropping/copy_proof.h"

#include <algorithm>
#include <utility>

#include "store/core/reading/members.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"
#include "sync/session/link_point.h"

namespace syncline {
namespace {

bool is_denied_to_device(const WriteAccess& access, const std::string& name) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  return keyspace != nullptr && !access.engine().is_hub() && has_delivery(name) &&
         access.engine().delivery_desk().state_of(*keyspace, access.now()).obstacle == Obstacle::no_access;
}

// A departure takes no reread from an earlier request, because the hub's disk may have failed since. But a
// daemon's last step continues the departure that it has proven, whose keyspaces are still withdrawn.
bool takes_earlier_rereads(Engine& engine, CopyProof::Asks asks) {
  const auto is_withdrawn = [&](const std::string& name) { return engine.holding().is_dropping(name); };
  return asks != CopyProof::Asks::versions || std::ranges::any_of(engine.keyspace_names(), is_withdrawn);
}

bool is_leaving_hub(const Session& hub) { return hub.health() != nullptr && hub.health()->is_peer_leaving(); }

bool is_only_staying_hub(const Links& links, const Session& hub) {
  return std::ranges::none_of(links.all(), [&](const auto& link) {
    return link->session && !link->error && link->session->is_to_hub() && !is_leaving_hub(*link->session) &&
           member_id_of(link->session->peer_node()) != member_id_of(hub.peer_node());
  });
}

const char* words_about_heir(CopyProof::State state) {
  using State = CopyProof::State;
  switch (state) {
    case State::absent:
      return "doesn't replicate it";
    case State::fleeting:
      return "is ephemeral or in memory, so no disk would keep the data";
    case State::unguarded:
      return "may give its copy up, since it syncs only some keyspaces or doesn't replicate this one";
    case State::leaving:
      return "is leaving, or has lost its store";
    case State::refuses:
      return "refuses the changes";
    case State::in_doubt:
      return "is dropping it too, or is in doubt; a restored hub stays in doubt until it is a member";
    case State::unanswered:
      return "hasn't confirmed its copy";
    case State::behind:
      return "lacks some of its changes";
    case State::unready:
      return "isn't ready";
    case State::reading:
      return "is still reading its copy";
    case State::differs:
      return "has the same changes, but other data, so one of the copies is damaged";
    case State::damaged:
      return "has a damaged copy, and its doctor says what to do";
    case State::lacks_files:
      return "lacks some of its files";
    case State::heir:
      break;
  }
  return "keeps it";
}

}  // namespace

CopyProof::CopyProof(const WriteAccess& access, Links& links, FileConnector& files, ReplicaLog& log,
                     Asks asks)
    : links_(links),
      files_(files),
      log_(log),
      asks_(asks),
      rereads_since_(access.now().monotonic - (takes_earlier_rereads(access.engine(), asks)
                                                   ? reread_lifetime
                                                   : std::chrono::minutes(0))),
      patient_until_(access.now().monotonic + ephemeral_patience),
      file_heirs_(files) {}

// ---- the rules ----

std::optional<CopyProof::State> CopyProof::unfitness(Engine& engine, const Session& hub,
                                                     const std::string& keyspace) {
  if (is_lasting(engine) && (hub.is_to_ephemeral() || hub.is_to_memory())) return State::fleeting;
  if (is_leaving_hub(hub)) return State::leaving;
  // No hub relies on a device, and no lasting hub on an ephemeral one.
  if (!engine.is_hub() || engine.is_ephemeral() || keyspace == members_keyspace) return std::nullopt;
  const bool may_hand_over_to_us =
      !is_agreed(keyspace) && hub.peer_excludes(keyspace) && engine.holding().prefixes().covers(keyspace);
  return may_hand_over_to_us ? std::optional(State::unguarded) : std::nullopt;
}

CopyProof::State CopyProof::reach(const WriteAccess& access, Session& hub, const std::string& keyspace,
                                  const Version& version) {
  if (hub.peer_has(keyspace, version)) return State::heir;
  if (LinkPoint::refusal_of_hub(hub, keyspace)) return State::refuses;
  if (hub.lists_revision() == 0 || hub.peer_lists(keyspace)) return State::behind;
  if (is_denied_to_device(access, keyspace)) return State::refuses;
  return hub.peer_holds(keyspace) || keyspace == members_keyspace ? State::behind : State::absent;
}

CopyProof::State CopyProof::judge(const WriteAccess& access, const std::shared_ptr<LinkState>& link,
                                  const std::string& keyspace, const Version& version) {
  Session& hub = *link->session;
  const State reached = reach(access, hub, keyspace, version);
  if (reached == State::absent || reached == State::refuses) return reached;
  if (const std::optional<State> unfit = unfitness(access.engine(), hub, keyspace)) return *unfit;
  if (!hub.peer_lists(keyspace)) return State::behind;
  if (asks_ == Asks::promises && access.engine().is_hub() && !hub.peer_guards_drops())
    return State::unguarded;

  // All questions leave at once, so that the proof takes one round trip.
  AskedPeer& asked = hubs_.of(links_, link);
  const std::optional<State> unsure = ask_version(asked, keyspace);
  const Reread reread = ask_reread(access, asked, keyspace);
  const bool needs_files = lacks_files(access, hub, keyspace);
  if (reread == Reread::damaged) return State::damaged;
  if (unsure) return *unsure;
  if (reached != State::heir) return reached;
  if (!is_lasting(access.engine()) && !hub.peer_vouches()) return State::unready;
  if (reread == Reread::awaited) return State::reading;
  if (hub.peer_differs(keyspace)) return State::differs;
  return needs_files ? State::lacks_files : State::heir;
}

// ---- the questions ----

// Returns nothing once the hub's version counts.
std::optional<CopyProof::State> CopyProof::ask_version(AskedPeer& hub, const std::string& keyspace) {
  // A hub without Hello::guards_drops may have dropped its copy since its last report, relying on this one.
  if (asks_ == Asks::nothing || (asks_ == Asks::checks && hub.session().peer_guards_drops()))
    return std::nullopt;
  const bool has_asked = hub.ask_version(keyspace);
  if (has_asked) ++questions_;
  if (has_asked || !hub.version(keyspace)) return State::unanswered;
  // A hub without `tells_health` never hears that this hub leaves, so its drop may count an earlier answer.
  const bool may_rely_on_us = withdrawn_.contains(keyspace) && !hub.session().peer_heeds_leaving();
  if ((asks_ == Asks::promises || may_rely_on_us) && !hub.is_sure(keyspace)) return State::in_doubt;
  return std::nullopt;
}

Reread CopyProof::ask_reread(const WriteAccess& access, AskedPeer& hub, const std::string& keyspace) const {
  if (asks_ == Asks::nothing) return Reread::unsupported;
  if (!access.engine().is_ephemeral()) return hub.reread(keyspace, rereads_since_, access.now());
  // Instances come and go too often for a reread each. But the last one may have the last intact copy.
  if (!access.engine().is_hub() || !is_only_staying_hub(links_, hub.session())) return Reread::unsupported;
  const Reread result = hub.reread(keyspace, rereads_since_, access.now());
  return result == Reread::awaited && access.now().monotonic >= patient_until_ ? Reread::unsupported : result;
}

bool CopyProof::lacks_files(const WriteAccess& access, const Session& hub, const std::string& keyspace) {
  if (asks_ != Asks::nothing) return !file_heirs_.has_all(access, hub, keyspace);
  return access.engine().is_hub() ? files_.has_files(keyspace, true) : !files_.unsent(keyspace).empty();
}

// ---- the beginning and the end ----

void CopyProof::withdraw(const WriteAccess& access, const std::string& keyspace) {
  if (withdrawn_.insert(keyspace).second) access.engine().holding().begin_dropping(keyspace);
}

void CopyProof::end_with(const WriteAccess& access, const Result<void>& outcome) {
  if (!outcome && outcome.error().code == Errc::timeout) hubs_ = {};
  end(access);
}

void CopyProof::end(const WriteAccess& access) {
  for (const AskedPeer& hub : hubs_.all()) hub.forget_rereads();
  for (const std::string& name : withdrawn_) {
    access.engine().holding().end_dropping(name);
    for (const auto& link : links_.all())
      if (link->session) link->session->answer_again(name);
  }
  if (!std::exchange(withdrawn_, {}).empty()) links_.wake_later();
  file_heirs_.end(access);
}

std::string CopyProof::objection(const std::string& store, State state) {
  return "the hub with the store " + store + " " + words_about_heir(state);
}

void CopyProof::note_heir(const WriteAccess& access, const Session& hub) {
  if (!access.engine().is_hub() || access.engine().is_ephemeral() || hub.peer_rereads()) return;
  const std::string store = member_id_of(hub.peer_node());
  if (!warned_of_.insert(store).second) return;
  log_.add(LogLevel::warning,
           "a hub has confirmed a drop without reading its copy again, because it has no file or limits "
           "this hub's access: run a scrub there",
           {{"store", store}});
}

bool is_kept_by_hub(const WriteAccess& access, Links& links, FileConnector& files, ReplicaLog& log,
                    const std::string& name) {
  const Version version = access.engine().version(*access.engine().find_keyspace(name));
  CopyProof proof(access, links, files, log, CopyProof::Asks::nothing);
  return std::ranges::any_of(links.all(), [&](const auto& link) {
    return link->session && link->session->is_to_hub() &&
           proof.judge(access, link, name, version) == CopyProof::State::heir;
  });
}

}  // namespace syncline
