#include "sync/replica/known_grants.h"

#include "sync/engine.h"
#include "sync/grants/grant_bytes.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/rules/rules_file.h"

namespace syncline {
namespace {

constexpr std::string_view user_fact = "grant user";

std::string entry_fact(std::string_view keyspace) { return std::string("grant:").append(keyspace); }
std::string demotion_fact(std::string_view keyspace) {
  return std::string("grant demoted:").append(keyspace);
}

std::string ended_removal_fact(std::string_view keyspace) {
  return std::string("grant ended:").append(keyspace);
}
std::string former_role_fact(std::string_view keyspace) {
  return std::string("former role/").append(keyspace);
}

std::optional<Grant> grant_of_fact(std::string_view bytes) {
  ByteReader in(bytes);
  return take_grant(in);
}

}  // namespace

std::optional<Error> KnownGrants::refusal(Engine& engine, std::string_view keyspace) const {
  const auto denial = [keyspace](const char* why) {
    return Error{Errc::denied, std::string("keyspace \"").append(keyspace).append(why)};
  };
  if (source_) {
    if (source_->deleted_at(engine, keyspace) != 0) return denial("\" was deleted: choose another name");
  } else if (const auto known = entry(keyspace); known && known->evicts()) {
    return denial("\" was deleted, or this user was removed from it: ask its owner for a role");
  }
  return std::nullopt;
}

// ---- on a device ----

std::string KnownGrants::user() const {
  ByteReader in(told_.find(user_fact));
  std::string id;
  return take_grant_text(in, id) ? id : std::string();
}

std::optional<Grant> KnownGrants::entry(std::string_view keyspace) const {
  if (told_.all().empty()) return std::nullopt;
  return grant_of_fact(told_.find(entry_fact(keyspace)));
}

std::vector<Grant> KnownGrants::entries() const {
  const std::string prefix = entry_fact({});
  std::vector<Grant> all;
  for (const auto& [key, bytes] : told_.all()) {
    if (!key.starts_with(prefix)) continue;
    if (auto grant = grant_of_fact(bytes)) all.push_back(std::move(*grant));
  }
  return all;
}

// The most precise pattern comes first.
std::optional<Grant> KnownGrants::as_creator(std::string_view keyspace) const {
  ByteReader in(told_.find(user_fact));
  std::string id;
  if (!take_grant_text(in, id) || !may_have_rules(keyspace)) return std::nullopt;
  while (auto owned = take_grant(in)) {
    const auto pattern = NamePattern::parse(owned->keyspace);
    if (!pattern || !pattern->match(keyspace)) continue;
    if (pattern->match(keyspace)->owner != spelled_id(id)) break;
    owned->keyspace = keyspace;
    return owned;
  }
  return std::nullopt;
}

std::vector<Grant> KnownGrants::mine(const Engine& engine) const {
  std::set<std::string> names;
  for (const Grant& each : entries()) names.insert(each.keyspace);
  for (const std::string& name : engine.keyspace_names()) names.insert(name);
  std::vector<Grant> all;
  for (const std::string& name : names) {
    std::optional<Grant> grant = entry(name);
    if (!grant || grant->serial == 0) grant = as_creator(name);
    if (grant && !grant->role.empty() && grant->access > Access::none) all.push_back(std::move(*grant));
  }
  return all;
}

void KnownGrants::handle_user(std::string_view bytes) {
  const std::string former = user();
  if (!told_.set(user_fact, bytes)) return;
  ++revision_;
  if (former.empty() || former == user()) return;
  for (const Grant& each : entries()) {
    told_.set(entry_fact(each.keyspace), {});
    told_.set(ended_removal_fact(each.keyspace), {});
    end_duty(each.keyspace);
  }
}

void KnownGrants::end_removal(std::string_view keyspace) {
  if (const auto known = entry(keyspace); known && known->role.empty() && !known->evicts())
    told_.set(ended_removal_fact(keyspace), "1");
}

bool KnownGrants::has_ended(const Grant& grant) const {
  return grant.evicts() && !told_.find(ended_removal_fact(grant.keyspace)).empty() &&
         entry(grant.keyspace).value_or(Grant()).serial == grant.serial;
}

bool KnownGrants::may_cost_copy(const Grant& grant) const {
  if (has_ended(grant)) return false;
  const std::uint64_t known = entry(grant.keyspace).value_or(Grant()).serial;
  return grant.evicts() ? grant.serial >= known : grant.access == Access::read && grant.serial > known;
}

// An equal serial replaces the entry, because its access also follows the policy.
bool KnownGrants::handle_entry(const Grant& grant, bool has_keyspace) {
  const std::optional<Grant> known = entry(grant.keyspace);
  if (known ? known->serial > grant.serial : !has_keyspace && told_.all().size() >= facts_max) return false;
  if (has_ended(grant)) return false;
  std::string bytes;
  put_grant(bytes, grant);
  if (!told_.set(entry_fact(grant.keyspace), bytes)) return false;
  ++revision_;
  const bool is_newer = grant.serial > (known ? known->serial : 0);
  if (is_newer) told_.set(ended_removal_fact(grant.keyspace), {});
  const bool demotes = has_keyspace && is_newer && grant.access == Access::read;
  if (grant.access != Access::read) end_duty(grant.keyspace);
  if (demotes) told_.set(demotion_fact(grant.keyspace), "1");
  if (demotes || grant.evicts()) duties_.insert(grant.keyspace);
  return is_newer;
}

void KnownGrants::note_opened_or_dropped(std::string_view keyspace) {
  if (as_creator(keyspace)) ++revision_;
  set_locked(keyspace, false);
}

void KnownGrants::note_new_role(const OpenKeyspace& keyspace) {
  Version waiting;
  for (const IndexedRange& range : keyspace.delivery.waiting())
    waiting.raise(keyspace.actors()[range.actor], range.last().counter);
  told_.set(former_role_fact(keyspace.name()), waiting.empty() ? std::string() : waiting.to_bytes());
}

bool KnownGrants::is_of_former_role(std::string_view keyspace, const Dot& dot) const {
  const auto waiting = Version::from_bytes(told_.find(former_role_fact(keyspace)));
  return waiting && waiting->counter(dot.actor) >= dot.counter;
}

void KnownGrants::restore() {
  for (const Grant& each : entries())
    if (each.evicts() || was_demoted(each.keyspace)) duties_.insert(each.keyspace);
  restore_locks();
}

bool KnownGrants::was_demoted(const std::string& keyspace) const {
  return !told_.find(demotion_fact(keyspace)).empty();
}

void KnownGrants::end_duty(const std::string& keyspace) {
  told_.set(demotion_fact(keyspace), {});
  duties_.erase(keyspace);
}

// ---- calls ----

void KnownGrants::add_call(const std::shared_ptr<GrantCall>& call) {
  while (!calls_.empty() && calls_.front().expired()) calls_.pop_front();
  calls_.emplace_back(call);
  if (source_) ++revision_;
}

std::shared_ptr<GrantCall> KnownGrants::take_call() {
  std::shared_ptr<GrantCall> call;
  for (; !call && !calls_.empty(); calls_.pop_front()) call = calls_.front().lock();
  return call;
}

}  // namespace syncline
