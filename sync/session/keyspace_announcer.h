// Tells the peer which keyspaces it may sync, and takes the peer's list. Opens what only the peer has, if
// this replica holds such keyspaces.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sync/session/link_context.h"
#include "sync/session/shared_keyspaces.h"

namespace syncline {

class KeyspaceAnnouncer {
 public:
  KeyspaceAnnouncer(LinkContext& link, SharedKeyspaces& shared) : link_(link), shared_(shared) {}

  // ---- our list ----
  // Returns whether the peer may learn of this keyspace.
  bool is_served(const std::string& name) const;
  // Returns whether keyspaces were opened since announce_news().
  bool has_news() const { return keyspaces_seen_ != link_.core.keyspaces.size(); }
  // Announces these keyspaces. The first call sends a list even if it is empty.
  void announce_news();

  // ---- the peer's list ----
  // Fails if the list is too long, or has an impossible or a repeated name.
  Result<void> handle(const Keyspaces& keyspaces, Time now);
  // Returns whether there was no room for a keyspace from the peer's list that should be held.
  bool lacks_offer() const { return lacks_offer_; }
  // See Session::offered().
  std::vector<std::string> offered() const;

  // ---- what the application decides ----
  // See Session::take_questions().
  std::vector<std::string> take_questions();
  // Notes what the application said about a keyspace. The peer learns of the keyspace now if it may.
  void set_access(std::string_view keyspace, Access access, Time now);

 private:
  void announce(std::vector<KeyspaceState*> fresh);
  bool take_offer(const std::string& name, Time now);

  LinkContext& link_;
  SharedKeyspaces& shared_;

  std::size_t keyspaces_seen_ = 0;  // How many of the engine's keyspaces were announced or skipped.
  std::vector<std::string> access_questions_;
  bool lacks_offer_ = false;
};

}  // namespace syncline
