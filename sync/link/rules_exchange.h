// What the two ends of a link tell each other about write rules. sync/rules/format.md has the messages.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sync/replica/known_grants.h"
#include "sync/replica/known_rules.h"

namespace syncline {

struct LinkContext;

namespace rules {

class RulesExchange {
 public:
  RulesExchange(LinkContext& link, KnownRules& write_rules, KnownGrants& grants)
      : link_(link), write_rules_(write_rules), grants_(grants) {}
  ~RulesExchange();
  RulesExchange(const RulesExchange&) = delete;
  RulesExchange& operator=(const RulesExchange&) = delete;

  // Sends the peer its terms. Call it after the peer's greeting, and before the first list of keyspaces.
  void begin(const Hello& hello);
  // Sends the terms again, after the entries of changed roles.
  void renew_terms();
  void handle(std::string_view body);
  // Notes that the peer has sent all that it says at the beginning.
  void handle_first_list(const Keyspaces& list);
  // Returns false if there was nothing to send.
  bool send();

  // Tells the peer which rule forbids the device's work in a keyspace.
  static void send_breach(LinkContext& link, std::string_view keyspace, std::string_view sentence);
  // On a hub: counts and reports that the rules forbid a change of the peer.
  static void note_breach(LinkContext& link, const KeyspaceState& keyspace, const std::string& sentence);

 private:
  void handle_terms(std::string_view json);
  void handle_breach(ByteReader in);
  KnownRules::Hub& hub();

  LinkContext& link_;
  KnownRules& write_rules_;
  KnownGrants& grants_;
  std::string address_;                            // Of the peer.
  std::optional<KnownRules::Hubs::iterator> hub_;  // The peer's entry at the desk.
  std::uint64_t fingerprint_sent_ = 0;
  std::uint64_t revision_seen_ = 0;  // Of the facts with the terms that a front gets.
  std::string terms_sent_;           // To that front.
};

}  // namespace rules
}  // namespace syncline
