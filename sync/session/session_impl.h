// The inside of a session. It routes the peer's messages and orders the senders; its parts do the work.
//
//   Session::Impl         the greeting, the end, and routing
//     KeyspaceAnnouncer   which keyspaces both ends serve
//     SharedKeyspaces     which keyspaces need attention; ticks
//       KeyspaceSession   one busy keyspace, with a part for each role
//     PaceExchange        quiet links, probes, and whether this hub vouches
//     HealthExchange      clocks, and absent peers
//     BeaconExchange      presence
//     RefusalExchange     work that the hub doesn't take
//     GrantExchange       roles, and requests to change them
//     RulesExchange       write rules
//     IdExchange          spare writers' ids
//
// All of them work with one LinkContext, and write to its Outbox. None calls the session.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "sync/link/link_context.h"
#include "sync/link/rules_exchange.h"
#include "sync/replica/engine_parts.h"
#include "sync/session.h"
#include "sync/session/beacon_exchange.h"
#include "sync/session/grant_exchange.h"
#include "sync/session/id_exchange.h"
#include "sync/session/keyspace_announcer.h"
#include "sync/session/pace_exchange.h"
#include "sync/session/refusal_exchange.h"
#include "sync/session/shared_keyspaces.h"

namespace syncline {

class RereadQuestions;

struct Session::Impl final : KeyspaceUser {
  // greeting -> open -> closed, or greeting -> closed
  enum class State : std::uint8_t { greeting, open, closed };

  Impl(Engine& of, SessionSetup options, Time now);
  ~Impl();

  void let_go(OpenKeyspace& keyspace) override;

  bool is_closed() const { return state == State::closed; }
  bool is_open() const { return state == State::open; }
  bool is_void() const { return is_closed() || link.is_outdated(); }
  // Closes the session if its caller has made a mistake, and returns that.
  Result<void> close_after_mistake() {
    const std::optional<Error>& mistake = link.outbox.mistake();
    return mistake ? close(mistake->code, mistake->detail) : Result<void>();
  }
  // Closes the session, because `call` came after the peer's greeting.
  void refuse_late(const std::string& call) {
    link.outbox.note_mistake(
        {Errc::invalid_argument, call + " came after the peer's greeting: connect again, and call it first"});
    static_cast<void>(close_after_mistake());
  }

  // ---- messages to the peer (sending.cc) ----
  // Fails as `unsupported` if the peer is too old to sync with this release.
  static Result<void> check_release(const Hello& hello);
  // Creates the next frames. Returns false if there is nothing to send.
  bool send_next(Time now);
  bool send_count();
  void follow_pace(Time now);
  // Tells the peer why the session ends, and returns that error.
  Result<void> close(Errc code, std::string reason);

  // ---- messages from the peer (receiving.cc) ----
  void note_bytes(Time now, std::size_t bytes);
  void forget_arrived();
  Result<void> receive(const Message& message, Time now);
  Result<void> on(const Hello& hello, Time now);
  Result<void> on(const Keyspaces& keyspaces, Time now);
  Result<void> on(const Tick& tick, Time now);
  Result<void> on(const Feed& feed, Time now);
  Result<void> on(const Addresses& addresses, Time now);
  Result<void> on(const NodeList& list, Time now);
  Result<void> on(const Counted& count, Time now);
  Result<void> on(const Bye& bye, Time now);
  Result<void> receive_suspension(std::string_view body, Time now);
  template <class AboutKeyspace>
  Result<void> route(const AboutKeyspace& message, Time now);
  Result<void> on(KeyspaceSession& each, const Status& status, Time now);
  Result<void> on(KeyspaceSession& each, const AskCount& ask, Time now);
  Result<void> on(KeyspaceSession& each, const Beacon& beacon, Time now);
  Result<void> on(KeyspaceSession& each, const Want& want, Time now);
  Result<void> on(KeyspaceSession& each, const Chunk& chunk, Time now);
  // All other messages concern only their keyspace.
  template <class AboutKeyspace>
  static Result<void> on(KeyspaceSession& each, const AboutKeyspace& message, Time now) {
    return each.handle(message, now);
  }

  // ---- optional features (features.cc) ----
  FeatureList served_features() const;
  // Sends what the peer must know before the first list of keyspaces.
  void begin_features(Time now);
  Result<void> receive_feature(const FeatureMessage& message, Time now);
  Result<void> receive_file(const FeatureMessage& message);      // file_messages.cc
  Result<void> receive_reread(std::string_view body, Time now);  // rereads.cc
  HealthExchange& made_health();                                 // health_exchange.cc

  // ---- changes that only the other side can make (requests.cc) ----
  bool ask(std::string_view keyspace, std::string_view leaf, std::string_view request);
  bool send_ask(Time now);
  Result<void> on(KeyspaceSession& each, const Ask& ask, Time now);

  // ---- what each side may do (border.cc) ----
  void adopt(std::string_view keyspace, Time now);
  bool is_refused() const;
  Result<Loan> lend(std::string_view keyspace);

  State state = State::greeting;
  Engine& engine;
  EngineParts& parts = EngineParts::of(engine);
  LinkContext link;
  Decoder decoder;
  GrantExchange grants{link, engine, parts.grants, parts.own, parts.delivery};
  SharedKeyspaces shared{link, parts};
  KeyspaceAnnouncer announcer{link, shared, grants, engine, parts.grants};
  PaceExchange pace{link, shared};
  BeaconExchange beacons{link, shared, parts.beacons};
  RefusalExchange refusals{link, shared, announcer, parts.delivery, parts.turned_away, parts.work.changes};
  rules::RulesExchange write_rules{link, parts.write_rules, parts.grants};
  std::unique_ptr<FileMessage> file_message;  // Waits for take_file_message().
  std::shared_ptr<RereadQuestions> rereads;   // Null until the first question.
  std::shared_ptr<HealthExchange> health;     // Null until it is needed.
  RelayedRequests::Cursor relayed = parts.relayed.end();
  OpenSessions::Entry in_engine = parts.sessions.add(*this);  // Its entry in the engine's sessions.
  std::set<std::string> disputed;                             // See take_disputed().
  std::unique_ptr<IdExchange> ids;                            // Null unless this replica reuses writers' ids.
  struct Earlier {
    std::uint64_t frames = 0, equal_ticks = 0, probe = 0;
  } earlier;  // At the last forget_arrived().
};

}  // namespace syncline
