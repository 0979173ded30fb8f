#include "service/daemon/rules_in_use.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <string>

#include "net/peers/check_options.h"
#include "net/tls/tls_context.h"

namespace syncline::service {
namespace {

std::vector<std::string> expiry_words(const RulesFile& file) {
  std::vector<std::string> words;
  for (const RulesSection& section : file.sections())
    for (const ExpiryRule& rule : section.expire)
      words.insert(words.end(),
                   {rule.keyspaces.text(), rule.keys.text(), rule.at, std::to_string(rule.after.count())});
  return words;
}

Json key_rules_json(const RulesFile& file) {
  Json all = Json::array();
  for (const RulesSection& section : file.sections())
    for (const KeyRule& rule : section.keys)
      all.push_back({{"keyspaces", section.keyspaces.text()},
                     {"keys", rule.keys.text()},
                     {"write", rule.writers},
                     {"remove", rule.removers},
                     {"schema", rule.schema != nullptr}});
  return all;
}

}  // namespace

Result<RulesInUse::File> RulesInUse::read() const {
  const Security& security = options_.node.security;
  const bool has_tokens = !security.tokens.empty() || security.takes_logins();
  if (const auto bind = has_tokens ? Result<void>() : check_rules_bind(options_.node); !bind)
    return tl::unexpected(bind.error());
  const std::string& name = security.rules;
  return name.empty() ? File() : read_rules_file(name);
}

void RulesInUse::use(const File& file) {
  if (!file) return;
  RulesAdmin(replica_).announce(*file);
  const std::lock_guard lock(mutex_);
  if (!first_) first_ = file;
  last_ = file;
}

std::vector<RulesAdmin::OtherHub> RulesInUse::differing_hubs() const {
  if (!options_.node.attach.empty()) return {};
  return RulesAdmin(replica_).differing_hubs();
}

void RulesInUse::diagnose(bool knows_writers, std::vector<Remark>& found) const {
  std::set<std::string> with_other;
  std::set<std::string> with_none;
  for (const RulesAdmin::OtherHub& hub : differing_hubs())
    (hub.has_rules ? with_other : with_none).insert(hub.label);
  if (!with_none.empty())
    found.push_back({LogLevel::warning,
                     fmt::format("These hubs have no rules, so they take any change of a device: {}",
                                 fmt::join(with_none, ", ")),
                     "Upgrade them if they are older, and start them with the same --rules."});
  const std::lock_guard lock(mutex_);
  if (!with_other.empty())
    found.push_back({LogLevel::warning,
                     fmt::format("These hubs have {}: {}",
                                 last_ ? "other rules than this one" : "rules, but this one has none",
                                 fmt::join(with_other, ", ")),
                     "Give each hub the same file as --rules, and run there: syncline reload"});
  if (!last_) return;
  if (expiry_words(*first_) != expiry_words(*last_))
    found.push_back({LogLevel::warning, "The rules for expiry have changed, but keys still expire as before",
                     "Restart the daemon. A reload changes only roles and keys."});
  if (!knows_writers && options_.node.attach.empty() && WriteTerms(last_, {}).file())
    found.push_back({LogLevel::warning,
                     "The write rules have no effect, because devices and callers don't log in here",
                     "Start the daemon with --jwt-keys or --tokens, or with --dev for development."});
}

Json RulesInUse::status() const {
  std::unique_lock lock(mutex_);
  const File file = last_;
  lock.unlock();
  if (!WriteTerms(file, {}).file() || !options_.node.attach.empty()) return nullptr;
  const EngineMetrics counts = replica_.metrics();
  return {{"fingerprint", fmt::format("{:016x}", fingerprint_of(*file))},
          {"keys", key_rules_json(*file)},
          {"refused_changes", counts.changes_forbidden},
          {"refused_requests", counts.updates_forbidden}};
}

}  // namespace syncline::service
