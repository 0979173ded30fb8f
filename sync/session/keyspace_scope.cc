#include "sync/session/keyspace_scope.h"

#include <algorithm>
#include <utility>

#include "sync/grants/peer_roles.h"
#include "sync/names/names.h"

namespace syncline {

bool KeyspaceScope::chooses() const {
  const SessionSetup& options = link_.options;
  if (!options.attached) return false;
  if (options.keyspaces.empty()) return !options.wants_offers && link_.admission.holding().prefixes().empty();
  std::size_t bytes = 0;
  for (const std::string& name : options.keyspaces) bytes += name.size();
  return options.keyspaces.size() <= held_prefixes_max && bytes <= held_prefix_bytes_max;
}

void KeyspaceScope::begin(const Hello& hello) {
  if (link_.is_inner() || link_.options.attached || link_.peer.is_hub()) return;
  link_.listener.narrow();
  is_chosen_ = hello.chooses_keyspaces;
  const AccessRules& rules = link_.peer.rules();
  add_pattern("syncline.*");
  if (!is_chosen_)
    for (const std::string& pattern :
         link_.options.keyspaces.empty() ? rules.reach() : link_.options.keyspaces)
      add_pattern(pattern);
  if (!rules.roles()) return;
  for (const Grant& each : rules.roles()->entries()) add_granted(each.keyspace);
  // Only the list tells a device of the keyspaces that its user has created elsewhere.
  for (const std::string& prefix : rules.created_prefixes()) add_pattern(prefix + '*');
}

void KeyspaceScope::add_chosen(std::span<const std::string> names) {
  if (!is_chosen_) return;
  for (const std::string& name : names)
    if (is_keyspace_name(name)) add_name(name);
}

void KeyspaceScope::add_granted(const std::string& name) {
  if (link_.listener.is_narrow() && !is_chosen_) add_name(name);
}

void KeyspaceScope::add_name(const std::string& name) {
  link_.listener.expect(name);
  if (link_.keyspaces.find(name) != nullptr) due_.insert(name);
  if (is_agreed(name)) add_name(votes_about(name));
}

void KeyspaceScope::add_pattern(const std::string& pattern) {
  if (!pattern.ends_with('*')) return add_name(pattern);
  link_.listener.expect(pattern);
  const std::string prefix = pattern.substr(0, pattern.size() - 1);
  for (std::string& name : link_.keyspaces.names_under(prefix)) due_.insert(due_.end(), std::move(name));
  if (is_agreed(pattern)) return add_pattern(votes_about(pattern));
  if (!prefix.empty() && std::string_view("agreed/").starts_with(prefix))
    add_pattern(votes_about("agreed/*"));
}

void KeyspaceScope::handle_drop(const OpenKeyspace& dropped) {
  const OpenKeyspace& last = *link_.keyspaces.all().back();
  if (is_ahead(last) && !is_ahead(dropped)) due_.insert(last.name());
  seen_ = std::min<std::size_t>(seen_, last.place);
}

bool KeyspaceScope::has_news() const {
  return !due_.empty() || link_.listener.has_opened() ||
         (!link_.listener.is_narrow() && seen_ != link_.keyspaces.size());
}

std::vector<OpenKeyspace*> KeyspaceScope::take() {
  std::vector<OpenKeyspace*> taken;
  due_.merge(link_.listener.take_opened());
  for (const std::string& name : std::exchange(due_, {}))
    if (OpenKeyspace* const each = link_.keyspaces.find(name); each != nullptr && !is_ahead(*each))
      taken.push_back(each);
  const auto all = link_.keyspaces.all();
  for (; !link_.listener.is_narrow() && seen_ < all.size(); ++seen_) taken.push_back(all[seen_].get());
  return taken;
}

}  // namespace syncline
