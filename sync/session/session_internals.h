// The calls of a Session that only sync/ and store/ need.
//
// This header isn't installed, so they may change. Each function in sync/session.h is part of the API.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "sync/link/relay_link.h"
#include "sync/session.h"

namespace syncline {

class IdExchange;

class SYNCLINE_EXPORT SessionInternals {
 public:
  // ---- what the link shares ----

  // Returns whether this link may share a keyspace of this name, as far as this side decides.
  static bool syncs(const Session& session, const std::string& keyspace);
  // Like syncs(), and the peer lists such a keyspace even if this replica lacks it.
  static bool hears_of(const Session& session, const std::string& keyspace);
  // Returns whether both ends hold this keyspace, and neither lists it, because it is unused.
  static bool agree_on_nothing(const Session& session, std::string_view keyspace);
  // Makes all links list a keyspace that this one leaves out as unused. Returns whether it did; wake them
  // then.
  static bool note_use(Session& session, std::string_view keyspace);
  // Returns the peer's keyspaces that this replica should hold, but has no room for. O(offers).
  static std::set<std::string> declined(const Session& session);
  // Returns whether declined() had any at the last tick, or has got one since.
  static bool has_declined(const Session& session);
  // Returns false if the peer, a hub, has said that it can't tell the roles of this device's user yet.
  static bool knows_roles(const Session& session);
  // Returns what the peer may do; see limit_peer().
  static const AccessRules& peer_rules(const Session& session);

  // ---- the peer's copy ----

  // Returns whether the peer says that it is a hub without a store. Only one with `tells_health` does.
  static bool is_to_memory(const Session& session);
  // Returns whether the peer says that its drops count no hub that leaves. That needs `tells_health`.
  static bool peer_heeds_leaving(const Session& session);
  // Returns whether the peer's copy is damaged, or was unlike this one when both last had the same version.
  // Known damage here doesn't count.
  static bool peer_differs(const Session& session, std::string_view keyspace);
  // Like Session::peer_has(), but false while the peer's copy lacks changes that a merge has skipped.
  static bool peer_confirms(const Session& session, std::string_view keyspace, const Version& version);
  // Returns once the keyspaces in which one side has rejected a pass, or equal versions had unequal data.
  // Either side may be the damaged one, so call Engine::scrub() for them. Works also after the session's end.
  static std::vector<std::string> take_disputed(Session& session);
  // Forgets the answer `sound`, so that the next ask_reread() sends a question.
  static void forget_reread(Session& session, std::string_view keyspace);

  // ---- writers' ids ----

  // Returns null unless this replica reuses writers' ids.
  static IdExchange* spare_ids(const Session& session);
  // Returns whether the peer hasn't greeted yet, or is a hub that may still give an id.
  static bool may_bring_ids(const Session& session);

  // ---- relays ----

  // Makes this end take part in the choice of relays, if the peer is a hub. Call it before the peer greets.
  static void announce_relays(Session& session);
  // Returns null unless both ends take part. That is final once the peer's first list is here.
  static RelayLink* relay_link(const Session& session);
  // Does nothing without a relay_link().
  static void send_relay_message(Session& session, std::string_view body);
  // The peer must be a hub, but needn't take part.
  static void set_pace(Session& session, const LinkPace& pace);
  static LinkPace::Peer role_of_peer(const Session& session);
  // Returns whether the peer asks members in this replica's place: as its active hub, or its active relay.
  static bool counts_for_us(const Session& session);
  // Like Session::ask(), for the request of a third replica.
  static bool pass_request(Session& session, const Asked& asked);
};

}  // namespace syncline
