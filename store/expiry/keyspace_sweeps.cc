#include "store/expiry/keyspace_sweeps.h"

#include <algorithm>
#include <vector>

namespace syncline::expiring {
namespace {

StaleKeys::Options keys_with_rules(const ExpiryRules& rules) {
  StaleKeys::Options options;
  options.also_covers = [&rules](std::string_view keyspace) { return rules.covers(keyspace); };
  for (const ExpiryRule& rule : rules.all()) options.prefixes.emplace_back(rule.keys.prefix());
  options.wake = [] {};  // The next round is early enough.
  return options;
}

}  // namespace

KeyspaceSweeps::KeyspaceSweeps(const CompanionHost& host, const ExpiryRules& rules)
    : rules_(rules), stale_(host, keys_with_rules(rules)) {
  stale_.start();
}

void KeyspaceSweeps::follow(Replica& replica, const std::vector<std::string>& names) {
  std::erase_if(all_, [&](const auto& each) { return !std::ranges::binary_search(names, each.first); });
  for (const std::string& name : names) {
    if (all_.contains(name) || !rules_.covers(name)) continue;
    if (const auto keyspace = replica.find_keyspace(name)) all_.try_emplace(name, *keyspace, rules_);
  }
  if (stale_.signs().has_keys) take_changes();
}

void KeyspaceSweeps::take_changes() {
  using Progress = StaleKeys::Progress;
  for (Result<Progress> taken = Progress::behind; taken && *taken != Progress::current;) {
    taken = stale_.take(*this, false);
    if (taken && *taken != Progress::mostly_void) continue;
    for (auto& [name, sweep] : all_) sweep.note_all();  // On error, their own reads say why.
    if (taken) stale_.start();
  }
}

void KeyspaceSweeps::begin(const std::string& keyspace, bool is_void) {
  const auto found = all_.find(keyspace);
  begun_ = found != all_.end() ? &found->second : nullptr;
  if (begun_ != nullptr && is_void) begun_->note_all();
}

void KeyspaceSweeps::read_key(Reader& /*reader*/, std::string_view path) {
  if (begun_ != nullptr) begun_->note_change(path_names(path).key);
}

// The sweep reads the keys itself, in its own time.
std::optional<std::string> KeyspaceSweeps::read_from(Reader& /*reader*/, const std::string& /*from*/) {
  if (begun_ != nullptr) begun_->note_all();
  return std::nullopt;
}

}  // namespace syncline::expiring
