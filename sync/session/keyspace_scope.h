// Says which keyspaces a session must consider for its list. With a device, these are only the ones that the
// device may read or has named, so its login costs the same on a large hub.
//
// It may name too many. KeyspaceAnnouncer decides what the peer learns.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sync/link/link_context.h"

namespace syncline {

class KeyspaceScope {
 public:
  explicit KeyspaceScope(LinkContext& link) : link_(link) {}

  // Returns Hello::chooses_keyspaces for this side.
  bool chooses() const;
  void begin(const Hello& hello);
  // Returns whether the peer hears only of the keyspaces that it names.
  bool is_chosen() const { return is_chosen_; }
  // Takes names that the peer has sent.
  void add_chosen(std::span<const std::string> names);
  // Notes that the peer has got a role in this keyspace.
  void add_granted(const std::string& name);

  // Makes take() return this keyspace once more.
  void reconsider(std::string name) { due_.insert(std::move(name)); }
  // Notes that the engine is about to destroy a keyspace, and to move its last one to that place.
  void handle_drop(const OpenKeyspace& dropped);
  // Returns whether take() will come to a keyspace that it has never returned.
  bool is_ahead(const OpenKeyspace& keyspace) const {
    return !link_.listener.is_narrow() && keyspace.place >= seen_;
  }
  bool has_news() const;
  // Returns the keyspaces to consider now.
  std::vector<OpenKeyspace*> take();

 private:
  void add_name(const std::string& name);
  void add_pattern(const std::string& pattern);

  LinkContext& link_;
  bool is_chosen_ = false;
  std::size_t seen_ = 0;  // How many of the engine's keyspaces a broad session has taken.
  std::set<std::string> due_;
};

}  // namespace syncline
