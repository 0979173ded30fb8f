// The calls of a session about peers with limited rights (sync/border/guarded_keyspace.cc).
#include "fmt/core.h"
#include "sync/names/names.h"
#include "sync/session/session_impl.h"

namespace syncline {

// Lets the receiver ask for one pass. A keyspace that isn't shared yet begins with a status anyway.
void Session::Impl::adopt(std::string_view keyspace, Time now) {
  const AccessRules& rules = link.peer.rules();
  // No device may write the list of members, or give it up. So only this brings back what hubs have lost of
  // it.
  const bool may_write =
      rules.of(keyspace) == Access::write || rules.needs_answer(keyspace) || keyspace == members_keyspace;
  if (!may_write || link.is_inner() || has_votes(keyspace) || is_agreed(keyspace)) return;
  link.peer.adopt(keyspace);
  KeyspaceSession* const each = shared.find(keyspace);
  if (each == nullptr) return;
  each->ask_for_status();
  each->evaluate(now);
  if (!is_void()) shared.look_at(*each);
}

Result<Loan> Session::Impl::lend(std::string_view keyspace) {
  if (!link.is_inner()) return failure(Errc::invalid_argument, "only a link with SessionSetup::front lends");
  if (keyspace == members_keyspace || keyspace == hubs_keyspace || is_local_keyspace(keyspace))
    return failure(Errc::invalid_argument, fmt::format("no front may write to keyspace \"{}\"", keyspace));
  if (is_void()) return failure(Errc::closed, "the link has ended: connect again");
  const auto opened = engine.open_keyspace(keyspace);
  if (!opened) return tl::unexpected(opened.error());
  auto loan = parts.lending.lend(parts.keyspaces.of(**opened), *link.options.front, parts.own);
  if (!loan) return loan;
  loan->terms = parts.write_rules.terms_json();
  loan->version = engine.version(**opened);
  announcer.serve_to_front(keyspace);
  return loan;
}

bool Session::Impl::is_refused() const {
  if (!link.options.attached || !parts.names.writes_as || !shared.is_ticking()) return false;
  for (const auto& keyspace : link.keyspaces.all()) {
    if (!announcer.is_served(keyspace->name())) continue;
    if (shared.empty()) return true;
    if (shared.accepts_changes(*keyspace)) continue;
    // Another group of hubs gets these changes.
    if (link.peer.excludes(keyspace->name()) && shared.number_of(keyspace->name()) == KeyspaceLists::none)
      continue;
    for (const IndexedDot& last : keyspace->persisted_version().since({}))
      if (keyspace->writers.is_mine(last.actor) && !keyspace->deliveries.is_on_hub(last)) return true;
  }
  return false;
}

}  // namespace syncline
