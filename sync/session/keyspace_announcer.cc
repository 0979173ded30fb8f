#include <algorithm>
#include <set>
#include <utility>

#include "sync/agreed/names.h"
#include "sync/session/session_impl.h"

namespace syncline {

namespace {

constexpr std::size_t name_bytes = 32;  // The most that a keyspace takes in a message besides its name.
// About how many keyspaces that only the peer has the application is asked. It doesn't learn of others.
constexpr std::size_t offers_asked_max = 4'096;

}  // namespace

// Returns whether the peer may learn of this keyspace.
bool Session::Impl::is_served(const std::string& name) const {
  if (name == hubs_keyspace)
    return link.peer.rules().may_introduce() && !link.peer.is_attached() && !link.options.attached;
  return link.peer.rules().of(name) > Access::none &&
         (link.options.keyspaces.empty() || name == members_keyspace ||
          std::binary_search(link.options.keyspaces.begin(), link.options.keyspaces.end(), name));
}

// Announces the keyspaces that were opened since the last call.
void Session::Impl::announce_keyspaces() {
  std::vector<KeyspaceState*> fresh;
  const auto all = link.core.keyspaces.all();
  for (; keyspaces_seen < all.size(); ++keyspaces_seen) {
    KeyspaceState* const each = all[keyspaces_seen].get();
    if (link.peer.rules().needs_answer(each->name)) {
      access_questions.push_back(each->name);
    } else if (is_served(each->name)) {
      fresh.push_back(each);
    }
  }
  announce(std::move(fresh));
}

// Sends the names of these keyspaces, sorted.
void Session::Impl::announce(std::vector<KeyspaceState*> fresh) {
  std::sort(fresh.begin(), fresh.end(),
            [](const KeyspaceState* a, const KeyspaceState* b) { return a->name < b->name; });
  // The peer compares when the first message arrives, so all names should fit into it.
  const std::size_t bytes_max = link.options.limits.message_bytes_max / 2;
  std::size_t bytes = 0;
  Keyspaces message;
  for (const KeyspaceState* const keyspace : fresh) {
    if (bytes + keyspace->name.size() + name_bytes > bytes_max) {
      link.outbox.send(std::exchange(message, {}));
      bytes = 0;
    }
    bytes += keyspace->name.size() + name_bytes;
    message.names.push_back(keyspace->name);
    message.hashes.push_back(tick_part(*keyspace));
    if (link.peer.rules().is_limited()) message.access.push_back(link.peer.rules().of(keyspace->name));
  }
  if (shared.lists().announced() == 0 || !message.names.empty()) link.outbox.send(message);
  for (KeyspaceState* const keyspace : fresh) shared.list_here(*keyspace);
}

Result<void> Session::Impl::on(const Keyspaces& keyspaces, Time now) {
  if (shared.lists().heard() + keyspaces.names.size() > link.options.limits.keyspaces_max)
    return failure(Errc::limit, "too many keyspaces");
  shared.expect(keyspaces.names.size());
  std::vector<std::string> offered;
  for (std::size_t i = 0; i < keyspaces.names.size(); ++i) {
    const std::string& name = keyspaces.names[i];
    if (!is_keyspace_name(name)) return failure(Errc::malformed, "a keyspace's name has 1 to 1024 bytes");
    KeyspaceState* const here = link.engine.find_keyspace(name);
    const auto hash = i < keyspaces.hashes.size() ? std::optional(keyspaces.hashes[i]) : std::nullopt;
    const Access access = i < keyspaces.access.size() ? keyspaces.access[i] : Access::carry;
    if (auto listed = shared.list_there(name, here, hash, access); !listed) return listed;
    if (shared.lists().offered_bytes() > link.options.limits.message_bytes_max)
      return failure(Errc::limit, "the names of keyspaces are too long");
    if (here != nullptr) continue;
    if (link.peer.rules().needs_answer(name)) {
      const std::size_t asked = link.peer.rules().answers().size() + access_questions.size();
      if (asked < link.core.keyspaces.size() + offers_asked_max) access_questions.push_back(name);
    } else if (!take_offer(name, now)) {
      offered.push_back(name);
    }
  }
  link.core.events.add(KeyspacesOffered{std::move(offered)});
  shared.begin_ticks(now);
  return {};
}

// Opens a keyspace that only the peer has, if this replica holds such ones. It gets announced and shared
// then. Returns false if the application should hear of the offer.
bool Session::Impl::take_offer(const std::string& name, Time now) {
  // A name that the peer may not write to isn't worth a keyspace, or a word.
  if (link.peer.rules().of(name) < Access::write) return true;
  if (!link.core.takes_offer(name, link.peer.rules(), now, lacks_offer)) return false;
  const auto opened = link.engine.open_keyspace(name);
  if (!opened) return false;
  if (link.peer.rules().is_limited()) (*opened)->actors.intern(creator_mark(link.peer.rules().writer()));
  ++link.core.news;
  return true;
}

// Notes what the application said about a keyspace. The peer learns of the keyspace now if it may.
void Session::Impl::set_access(std::string_view keyspace, Access access, Time now) {
  if (!link.peer.rules().needs_answer(keyspace)) return;
  link.peer.set_access(keyspace, access);
  const auto let_in = [&](const std::string& name) {
    KeyspaceState* const here = link.engine.find_keyspace(name);
    if (here != nullptr) {
      // Otherwise announce_keyspaces() comes to it.
      if (here->place < keyspaces_seen && is_served(here->name)) announce({here});
    } else if (shared.lists().offers().contains(name)) {
      if (!take_offer(name, now)) link.core.events.add(KeyspacesOffered{{name}});
    }
  };
  let_in(std::string(keyspace));
  // The votes were shut until the answer about their keyspace came.
  if (is_agreed(keyspace) && !link.peer.rules().needs_answer(votes_about(keyspace)))
    let_in(votes_about(keyspace));
}

}  // namespace syncline
