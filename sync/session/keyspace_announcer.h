// Tells the peer which keyspaces it may sync, and takes the peer's list. Opens what only the peer has, if
// this replica holds such keyspaces.
//
// A hub opens the keyspaces that it holds at any peer's offer, so its app gains nothing by opening one. While
// such a keyspace is unused, the hub leaves it off its list. So reading an unknown name costs the peers
// nothing.
//
// A keyspace that is dropped goes through these states:
//
//   listed -> withdrawn -> answered -> listed again, under a new index, if it is opened again
//
// Until the peer answers, its messages may still be about the old copy. So they are ignored, and the name
// isn't listed again. With its answer, the peer moves its own entry to a new index, so that both ends begin
// with empty dictionaries.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sync/link/link_context.h"
#include "sync/replica/known_grants.h"
#include "sync/session/grant_exchange.h"
#include "sync/session/keyspace_scope.h"
#include "sync/session/shared_keyspaces.h"

namespace syncline {

class KeyspaceAnnouncer {
 public:
  KeyspaceAnnouncer(LinkContext& link, SharedKeyspaces& shared, GrantExchange& grants, Engine& engine,
                    KnownGrants& known_grants)
      : link_(link), engine_(engine), known_grants_(known_grants), shared_(shared), grants_(grants) {}

  // ---- our list ----
  KeyspaceScope& scope() { return scope_; }
  // Returns whether the peer may learn of this keyspace.
  bool is_served(const std::string& name) const;
  // Returns whether this keyspace stays off the list, because it is unused.
  bool leaves_out(const OpenKeyspace& keyspace) const;
  // Lets the front of an inner link learn of this keyspace.
  void serve_to_front(std::string_view name) {
    if (lent_.emplace(name).second) scope_.reconsider(std::string(name));
  }
  // Returns whether keyspaces were opened since announce_news().
  bool has_news() const { return scope_.has_news(); }
  // Announces these keyspaces. The first call sends a list even if it is empty.
  void announce_news();
  // Takes a keyspace off the list before the engine destroys it.
  void withdraw(const OpenKeyspace& dropped);
  // Follows a change of the peer's rights in a keyspace.
  void relist(const std::string& name, Time now);
  // Returns whether the peer hasn't answered a withdrawal yet.
  bool awaits_answer() const { return !unanswered_.empty(); }
  // Returns whether this replica is a device, and its hub is about to create a keyspace from our list.
  bool awaits_creation();
  // Like awaits_creation(), for one keyspace that isn't shared.
  bool may_create(const std::string& name) const;
  // Returns the keyspaces that awaits_creation() waits for.
  std::vector<std::string> uncreated() const;
  // See Session::may_soon_share().
  bool may_soon_share(std::string_view name) const;
  // Returns whether both ends have heard of all that was opened or dropped here.
  bool is_settled() const { return !has_news() && !awaits_answer() && !lacks_offer(); }

  // ---- the peer's list ----
  // Fails if the list is too long, has an impossible or a repeated name, or lacks one that is withdrawn.
  Result<void> handle(const Keyspaces& keyspaces, Time now);
  // Looks again at the offers that this replica didn't open.
  void handle_timeout(Time now);
  std::chrono::milliseconds due() const {
    return unopened_.empty() ? Agenda::never : unopened_.begin()->first;
  }
  // Returns how many of these messages have arrived.
  std::uint64_t lists_heard() const { return lists_heard_; }
  // Returns whether there was no room for a keyspace from the peer's list that should be held.
  bool lacks_offer() const { return has_delayed_ || has_declined_; }
  // See the functions of Session.
  bool has_declined() const { return has_declined_; }
  std::set<std::string> declined() const;
  // See Session::offered().
  std::vector<std::string> offered() const;

  // ---- what the application decides ----
  // See Session::take_questions().
  std::vector<std::string> take_questions();
  // Notes what the application said about a keyspace. The peer learns of the keyspace now if it may.
  void set_access(std::string_view keyspace, Access access, Time now);

 private:
  void announce(std::vector<OpenKeyspace*> fresh);
  void tell_withdrawal(std::uint32_t index, const std::string& name);
  HeldPrefixes own_prefixes() const;
  void add_name(const OpenKeyspace& keyspace, Keyspaces& message) const;
  Result<void> handle_drop(const Keyspaces::Withdrawn& withdrawn);
  Result<void> handle_answer(const Keyspaces& answer);
  bool is_declined(const std::string& offer) const;
  void review_declined(Time now);
  bool take_offer(const std::string& name, Time now);
  void explain(const std::string& name, Time now);

  LinkContext& link_;
  Engine& engine_;
  KnownGrants& known_grants_;
  SharedKeyspaces& shared_;
  GrantExchange& grants_;

  KeyspaceScope scope_{link_};
  std::deque<std::string> unanswered_;  // Names that we withdrew, in that order...
  std::set<std::string> withdrawn_;     // ...and the same ones, sorted.
  std::set<std::string> lent_;          // The keyspaces that an inner link serves.
  std::vector<std::string> unshared_;   // Names that the hub lacked when a device listed them...
  std::uint64_t unshared_at_ = 0;       // ...and how many ticks had arrived by the last one.
  std::size_t withdrawals_heard_ = 0;
  std::multimap<std::chrono::milliseconds, std::string> unopened_;  // Offers of a device, by their next look.
  std::vector<std::string> access_questions_;
  std::uint64_t lists_heard_ = 0;
  bool has_sent_list_ = false;
  bool has_delayed_ = false;
  bool has_declined_ = false;
};

}  // namespace syncline
