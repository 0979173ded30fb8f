#include "sync/session/grant_exchange.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "sync/grants/peer_roles.h"
#include "sync/rules/rules_file.h"

namespace syncline {

void GrantExchange::begin() {
  if (is_device()) grants_.hear_restore(0);
  const PeerRoles* const roles = link_.peer.rules().roles().get();
  if (roles == nullptr || roles->user().empty()) return;
  std::string bytes;
  put_grant_text(bytes, roles->user());
  if (roles->is_behind()) return say(GrantMessage::behind, bytes);
  for (const Grant& each : roles->owned()) put_grant(bytes, each);
  say(GrantMessage::user, bytes);
  bytes.clear();
  for (const Grant& each : roles->entries()) add_entry(bytes, each);
  say(GrantMessage::entries, bytes);
}

void GrantExchange::end() {
  if (!asked_) return;
  if (const auto call = asked_->lock()) grants_.add_call(call);
  asked_.reset();
}

// If the policy or the token still gives access, a removal doesn't evict.
void GrantExchange::add_entry(std::string& entries, Grant grant) const {
  const AccessRules& rules = link_.peer.rules();
  grant.access = rules.of(grant.keyspace);
  grant.is_shared = grant.is_shared && (rules.without_roles(grant.keyspace) == Access::none ||
                                        rules.roles()->may_take_under(grant.keyspace));
  put_grant(entries, grant);
}

void GrantExchange::say(GrantMessage kind, std::string_view bytes) {
  if (bytes.empty()) return;
  link_.outbox.send_feature(FeatureMessage::grants, std::string(1, static_cast<char>(kind)).append(bytes));
}

void GrantExchange::tell_created(std::span<OpenKeyspace* const> announced) {
  const PeerRoles* const roles = link_.peer.rules().roles().get();
  if (roles == nullptr) return;
  std::string entries;
  for (const OpenKeyspace* const keyspace : announced) {
    const Grant* const grant = roles->grant_in(keyspace->name());
    if (grant == nullptr || roles->entry(keyspace->name()) != nullptr) continue;
    add_entry(entries, {.keyspace = keyspace->name(), .role = grant->role, .manages = grant->manages});
  }
  say(GrantMessage::entries, entries);
}

void GrantExchange::tell_entries(std::span<const std::string> keyspaces) {
  std::string entries;
  for (const std::string& name : keyspaces)
    if (const Grant* const grant = link_.peer.rules().roles()->entry(name)) add_entry(entries, *grant);
  say(GrantMessage::entries, entries);
}

std::optional<Grant> GrantExchange::removal_from(const std::string& keyspace) const {
  const PeerRoles* const roles = link_.peer.rules().roles().get();
  if (roles == nullptr || !may_have_rules(keyspace)) return std::nullopt;
  const Grant* const entry = roles->entry(keyspace);
  if (entry != nullptr && !entry->role.empty()) return std::nullopt;  // A deletion of the user ends it later.
  const std::uint64_t serial = std::max(entry != nullptr ? entry->serial : 0, roles->deleted_at());
  return serial != 0 ? std::optional(Grant{.keyspace = keyspace, .serial = serial}) : std::nullopt;
}

void GrantExchange::tell_deleted(std::span<const std::string> listed) {
  const GrantSource* const source = grants_.source();
  if (source == nullptr || !link_.peer.is_attached()) return;
  constexpr std::size_t bytes_max = std::size_t{64} * 1024;
  const PeerRoles* const roles = link_.peer.rules().roles().get();
  const bool is_user_deleted = roles != nullptr && roles->deleted_at() != 0;
  std::string entries;
  for (const std::string& name : listed) {
    // After the drop of a keyspace that is still here, the device lists it again.
    const std::uint64_t serial =
        link_.keyspaces.find(name) == nullptr ? source->deleted_at(engine_, name) : 0;
    if (serial != 0) {
      put_grant(entries, {.keyspace = name, .serial = serial});
    } else if (const auto removal = is_user_deleted ? removal_from(name) : std::nullopt) {
      put_grant(entries, *removal);
    }
    if (entries.size() > bytes_max) say(GrantMessage::entries, std::exchange(entries, {}));
  }
  say(GrantMessage::entries, entries);
}

Result<void> GrantExchange::handle(std::string_view body, Time now) {
  constexpr std::size_t request_bytes_max = 8 * grant_text_bytes_max;
  if (body.size() < 2) return failure(Errc::malformed, "grants: cut short");
  const auto kind = static_cast<GrantMessage>(body.front());
  body.remove_prefix(1);
  if (kind == GrantMessage::request && grants_.source() != nullptr) {
    if (heard_ || body.size() > request_bytes_max) return failure(Errc::limit, "grants: too much at once");
    heard_ = std::make_shared<GrantCall>(GrantCall{.request = std::string(body),
                                                   .name = link_.peer.name(),
                                                   .caller = link_.peer.rules(),
                                                   .arrived = now});
    grants_.add_call(heard_);
  }
  if (kind == GrantMessage::check && link_.peer.is_attached()) {
    if (!checked_.empty()) return failure(Errc::limit, "grants: too much at once");
    auto answer = answer_copy_check(link_, engine_, body);
    if (!answer) return tl::unexpected(answer.error());
    checked_ = std::move(*answer);
  }
  if (const auto& roles = link_.peer.rules().roles();
      kind == GrantMessage::known && grants_.source() != nullptr && roles && !roles->user().empty()) {
    ByteReader in(body);
    const std::optional<Grant> known = take_grant(in);
    if (!known || !may_have_rules(known->keyspace)) return failure(Errc::malformed, "grants: a wrong entry");
    grants_.source()->hear_known(engine_, roles->user(), *known, link_.peer.rules().of(known->keyspace), now);
  }
  if (!is_device()) return {};  // Only its hubs may make a replica give up data.
  if (kind == GrantMessage::behind) is_hub_behind_ = true;
  if (kind == GrantMessage::restored) grants_.hear_restore(ByteReader(body).varint().value_or(0));
  if (kind == GrantMessage::entries) return take_entries(ByteReader(body));
  if (kind == GrantMessage::checked) return take_checked(body);
  if (kind == GrantMessage::user) {
    if (body.size() > RulesFile::bytes_max) return failure(Errc::limit, "grants: too many patterns");
    grants_.handle_user(body);
    may_know_more_ = true;
  } else if (kind == GrantMessage::answer && asked_) {
    if (const auto call = asked_->lock()) call->answer = body;
    asked_.reset();
  }
  return {};
}

Result<void> GrantExchange::take_entries(ByteReader in) {
  while (in.left() > 0) {
    const std::optional<Grant> grant = take_grant(in);
    if (!grant || !may_have_rules(grant->keyspace)) return failure(Errc::malformed, "grants: a wrong entry");
    copies_.release(grant->keyspace);
    if (!grants_.may_cost_copy(*grant) || !copies_.hold(*grant)) follow(*grant);
  }
  return {};
}

Result<void> GrantExchange::take_checked(std::string_view answer) {
  const auto checked = copies_.take_answer(answer);
  if (!checked) return tl::unexpected(checked.error());
  for (const auto& [entry, has_loss] : *checked) {
    follow(entry);
    // A reader keeps its copy, so that the hub can still adopt it.
    if (has_loss && grants_.was_demoted(entry.keyspace)) grants_.end_duty(entry.keyspace);
  }
  return {};
}

void GrantExchange::follow(const Grant& entry) {
  OpenKeyspace* const keyspace = link_.keyspaces.find(entry.keyspace);
  const std::optional<Grant> former = grants_.entry(entry.keyspace);
  const bool is_newer = grants_.handle_entry(entry, keyspace != nullptr);
  if (is_newer && keyspace != nullptr && former && !former->role.empty() && former->role != entry.role)
    grants_.note_new_role(*keyspace);
  if (grants_.entry(entry.keyspace)) link_.peer.note_told(entry);
  if (former && (former->serial > entry.serial || (known_said_ != 0 && former->serial == known_said_) ||
                 (known_said_ != 0 && former->evicts() && is_newer)))
    may_know_more_ = true;
  // The hub's list may come much later, or lack the keyspace.
  if (is_newer && keyspace != nullptr && entry.access > Access::none)
    own_.note_access(*keyspace, entry.access);
  overruled_.erase(entry.keyspace);
  if (!entry.role.empty() || entry.evicts() || grants_.entry(entry.keyspace) != entry) return;
  // A copy that loads after the removal isn't the one that the operator meant.
  if (keyspace == nullptr || !keyspace->delivery.is_loaded()) return grants_.end_removal(entry.keyspace);
  overruled_.insert(entry.keyspace);
  removal_ends_at_ = {};
}

// The user's token may keep its claim for a while. Access that lasts longer was given on purpose.
void GrantExchange::end_old_removals(Time now) {
  constexpr std::chrono::hours patience{24};
  removal_ends_at_ = std::chrono::milliseconds::max();
  std::erase_if(overruled_, [&](const std::string& keyspace) {
    const std::uint64_t serial = grants_.entry(keyspace).value_or(Grant()).serial;
    const auto end = std::chrono::milliseconds(std::min<std::uint64_t>(serial, INT64_MAX / 2)) + patience;
    if (now.wall >= end) {
      grants_.end_removal(keyspace);
      return true;
    }
    removal_ends_at_ = std::min<std::chrono::milliseconds>(removal_ends_at_, end);
    return false;
  });
}

// Names the newest entry that the hub hasn't sent. A hub whose disk went back has no other way to notice
// that. Before it come the removals that the hub contradicts, because each keeps a keyspace from this device.
void GrantExchange::tell_known() {
  std::vector<Grant> known = grants_.entries();
  std::erase_if(known, [this](const Grant& each) {
    return each.serial == 0 || (link_.peer.has_told(each) && !link_.peer.lags_behind(each));
  });
  if (known.empty()) return;
  std::ranges::stable_sort(known, std::greater(), &Grant::serial);
  const Grant newest = known.front();
  known.erase(known.begin());
  std::erase_if(known, [this](const Grant& each) { return !each.evicts() || !link_.peer.lags_behind(each); });
  known.resize(std::min(known.size(), GrantSource::removals_heard_max - 1));
  if (std::exchange(known_said_, newest.serial) == newest.serial && known.empty() && !newest.evicts()) return;
  known.push_back(newest);
  for (const Grant& each : known) {
    std::string bytes;
    put_grant(bytes, each);
    say(GrantMessage::known, bytes);
  }
}

bool GrantExchange::send_due() {
  if (std::exchange(may_know_more_, false)) tell_known();
  if (owes_restore()) {
    std::string bytes;
    put_varint(bytes, restore_said_ = grants_.finished_restore());
    say(GrantMessage::restored, bytes);
  }
  if (!checked_.empty()) say(GrantMessage::checked, std::exchange(checked_, {}));
  if (copies_.holds_any()) say(GrantMessage::check, copies_.take_question());
  if (link_.outbox.frames() > 0) return true;
  if (heard_ && !heard_->answer.empty()) {
    say(GrantMessage::answer, std::exchange(heard_, nullptr)->answer);
    return link_.outbox.frames() > 0;
  }
  if (!link_.peer.serves(Feature::grants) || asked_ || !is_device() || link_.peer.gives() == Feed::Kind::none)
    return false;
  const std::shared_ptr<GrantCall> call = grants_.take_call();
  if (!call) return false;
  asked_ = call;
  call->was_sent = true;
  say(GrantMessage::request, call->request);
  return link_.outbox.frames() > 0;
}

}  // namespace syncline
