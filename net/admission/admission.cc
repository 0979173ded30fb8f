#include "net/admission/admission.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "net/grants/grant_generations.h"
#include "net/grants/roleless_grants.h"
#include "net/grants/writer_names.h"
#include "net/names/users.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/grants/peer_roles.h"

namespace syncline {

PeerAdmission::PeerAdmission(Replica& replica, const NodeOptions& options)
    : replica_(replica),
      devices_max_(options.devices_max),
      bytes_per_second_(options.device_bytes_per_second),
      changes_per_second_(options.device_changes_per_second) {
  if (!options.attach.empty()) return;
  const auto is_stopped = [kept = std::weak_ptr(credentials_)](std::string_view name,
                                                               std::string_view keyspace) {
    const auto credentials = kept.lock();
    const Credentials::Files files = credentials ? credentials->files() : nullptr;
    return files && files->policy().rules_for(name, false, {}).shuts(keyspace);
  };
  const auto reach = [kept = std::weak_ptr(credentials_)](std::string_view user, std::string_view keyspace) {
    const auto credentials = kept.lock();
    const Credentials::Files files = credentials ? credentials->files() : nullptr;
    if (!files) return PolicyReach();
    const Policy& policy = files->policy();
    const Access own = policy.rules_for(name_of_user(user), false, {}).of(keyspace);
    return PolicyReach{own >= Access::write, files->may_let_others_write(user, keyspace),
                       policy.lets_other_users_read(user, keyspace), own >= Access::read};
  };
  grant_options_ = {options.security.grants, options.cluster, !options.join.empty(), is_stopped, reach};
}

// Deleted users must stay shut out, also if the rules have lost their roles.
bool PeerAdmission::has_grants_for_logins() const {
  const Credentials::Files files = credentials_->files();
  if (!files || files->logins() == nullptr) return false;
  return std::ranges::any_of(replica_->keyspaces(), [](const std::string& name) {
    return granting::first_generation_of(name) == default_grants_keyspace;
  });
}

Result<void> PeerAdmission::use_roles(std::shared_ptr<const RulesFile> rules, bool roles_only) {
  const std::lock_guard lock(starting_grants_);
  if (!grant_options_ || are_grants_stopped_) return {};
  if (const auto running = credentials_->grants()) {
    running->use(std::move(rules), roles_only);
    return {};
  }
  rules_ = std::move(rules);
  roles_only_ = roles_only;
  const bool needs_grants =
      !grant_options_->keyspace.empty() || has_any_roles(rules_.get()) || has_grants_for_logins();
  return needs_grants ? start_grants() : start_roleless_grants();
}

Result<void> PeerAdmission::start_grants() {
  if (grant_options_->keyspace.empty()) grant_options_->keyspace = default_grants_keyspace;
  const auto started = GrantService::start(*replica_, *grant_options_, rules_, roles_only_);
  if (!started) return tl::unexpected(started.error());
  credentials_->use_grants(*started);
  if (const auto stand_in = credentials_->roleless()) {
    stand_in->retire();
    ReplicaGrants(Grants(*replica_)).wake_links();  // The open links of users have no roles, and must end.
  }
  if (are_grants_stopped_) (*started)->stop();
  return {};
}

Result<void> PeerAdmission::start_roleless_grants() {
  const Credentials::Files files = credentials_->files();
  if (!files || files->logins() == nullptr || credentials_->roleless()) return {};
  const auto start = [this]() -> Result<std::shared_ptr<GrantService>> {
    const std::lock_guard lock(starting_grants_);
    const Result<void> started = credentials_->grants() ? Result<void>() : start_grants();
    return started.map([this] { return credentials_->grants(); });
  };
  const auto stand_in = std::make_shared<granting::RolelessGrants>(*replica_, grant_options_->joins, start);
  credentials_->use_roleless(stand_in);
  return stand_in->begin();
}

void PeerAdmission::set_visit_of_hubs(std::function<void()> visit) {
  const std::lock_guard lock(starting_grants_);
  if (grant_options_) grant_options_->visit_hubs = std::move(visit);
}

void PeerAdmission::stop_grants() {
  are_grants_stopped_ = true;
  std::unique_lock lock(starting_grants_);  // Waits for a stand-in that is just beginning.
  const auto stand_in = credentials_->roleless();
  lock.unlock();
  if (stand_in) stand_in->stop();
  if (const auto running = credentials_->grants()) running->stop();
}

void PeerAdmission::adopt(std::string names, std::string keyspace, Milliseconds duration) {
  const Milliseconds until = now() + duration;
  const std::lock_guard lock(mutex_);
  adoptions_.add(std::move(names), std::move(keyspace), until);
  ++adoption_calls_;
}

void PeerAdmission::forget_unused() {
  const Milliseconds time = now();
  const std::lock_guard lock(mutex_);
  std::erase_if(quotas_, [time](const auto& each) {
    return each.second.bytes.is_unused(time) && each.second.changes.is_unused(time);
  });
}

void PeerAdmission::Visit::prove(Proof proof) {
  admission_.credentials_->add_roles(proof);
  if (Credentials::Files files = admission_.credentials_->files(); files && files->asks_about(proof)) {
    asking_ = std::move(files);
    for (const std::string& keyspace : admission_.replica_->keyspaces()) asking_->answer(proof, keyspace);
    if (const auto& roles = proof.rules.roles())
      for (const Grant& each : roles->entries()) asking_->answer(proof, each.keyspace);
    checked_ = asking_;
  }
  // A limited hub learns its access only to keyspaces that exist, and must know that it can't change this
  // one.
  if (proof.rules.of(members_keyspace) == Access::write)
    static_cast<void>(admission_.replica_->keyspace(members_keyspace));
  with_session(link_, &Session::limit_peer, proof.rules);
  link_.name_peer(proof.name);
  peer_.proof = std::move(proof);
}

std::optional<Denial> PeerAdmission::Visit::renew(std::string_view token) {
  charge(login_cost_bytes);
  return admission_.credentials_->renew(*peer_.proof, token, admission_.wall());
}

bool PeerAdmission::Visit::answer_questions() {
  if (!asking_) return false;
  const std::vector<std::string> keyspaces = with_session(link_, &Session::take_questions);
  for (const std::string& keyspace : keyspaces) {
    asking_->answer(*peer_.proof, keyspace);
    // On error, the link's error() says the reason.
    static_cast<void>(PeerLink::of(link_).set_access(keyspace, peer_.proof->rules.of(keyspace)));
  }
  return !keyspaces.empty();
}

std::optional<Denial> PeerAdmission::Visit::admit() {
  if (auto denial = check_open()) return denial;
  if (peer_.is_device()) {
    const std::lock_guard lock(admission_.mutex_);
    if (admission_.devices_ >= admission_.devices_max_)
      return Denial{Denial::Kind::no_room, "too many peers"};
    ++admission_.devices_;
    takes_room_ = true;
  }
  peer_.admitted = true;
  note_user();
  start_adoptions();
  return std::nullopt;
}

void PeerAdmission::Visit::end() {
  if (!std::exchange(takes_room_, false)) return;
  const std::lock_guard lock(admission_.mutex_);
  --admission_.devices_;
}

std::optional<Denial> PeerAdmission::Visit::check() {
  if (!peer_.proof) return std::nullopt;
  note_user();
  follow_roles();
  return after_answer(admission_.credentials_->check(*peer_.proof, checked_, admission_.wall()));
}

std::optional<Denial> PeerAdmission::Visit::check_roles() {
  if (!peer_.proof || !peer_.proof->rules.roles()) return std::nullopt;
  follow_roles();
  return after_answer(admission_.credentials_->check_roles(*peer_.proof));
}

// A new hub first needs the notes of the others: it tells by their absence that it hasn't heard them yet.
void PeerAdmission::Visit::note_user() {
  if (is_user_noted_ || !peer_.admitted || !peer_.proof || !peer_.proof->name.starts_with(user_prefix))
    return;
  if (HealthAdmin(*admission_.replica_).is_joining()) return;
  is_user_noted_ = true;
  granting::note_writer(*admission_.replica_, peer_.proof->rules.writer(),
                        std::string_view(peer_.proof->name).substr(user_prefix.size()));
}

// Any user can give or take a role, so that must not end the link.
void PeerAdmission::Visit::follow_roles() {
  Proof& proof = *peer_.proof;
  const auto hub = proof.rules.roles() ? admission_.credentials_->grants() : nullptr;
  const auto newer = hub ? hub->newer_roles(proof) : nullptr;
  if (!newer) return;
  proof.rules.set_roles(newer);
  if (asking_)
    for (const Grant& each : newer->entries()) asking_->answer(proof, each.keyspace);
  PeerLink::of(link_).change_roles(proof.rules);
}

// A user whose link must end still gets the answer to a request about grants.
std::optional<Denial> PeerAdmission::Visit::after_answer(std::optional<Denial> denial) {
  constexpr Milliseconds patience{1'000};
  if (!denial || denial->kind != Denial::Kind::access_changed ||
      !with_session(link_, &Session::owes_grant_answer))
    return denial;
  if (!answer_due_) answer_due_ = admission_.now() + patience;
  if (admission_.now() < *answer_due_) return std::nullopt;
  return denial;
}

PeerAdmission::Milliseconds PeerAdmission::Visit::time_left() const {
  constexpr Milliseconds most = std::chrono::hours(1);
  if (!peer_.proof || !peer_.proof->expires) return most;
  return std::min(most, std::chrono::ceil<Milliseconds>(*peer_.proof->expires - admission_.wall()));
}

std::optional<Denial> PeerAdmission::Visit::check_anew() {
  checked_.reset();
  return check();
}

std::optional<Denial> PeerAdmission::Visit::check_open() const {
  if (admission_.is_open_) return std::nullopt;
  return Denial{Denial::Kind::no_room, "the hub is paused or stopping: try again later"};
}

PeerAdmission::Milliseconds PeerAdmission::Visit::charge(std::size_t bytes) {
  if (!peer_.proof || !peer_.proof->rules.is_limited()) return {};
  // Files have their own quotas, and would throttle edits here. A 64th more covers framing and encryption.
  const std::size_t pieces = PeerLink::of(link_).take_file_bytes();
  const std::size_t credit = file_credit_ + pieces + pieces / 64;
  file_credit_ = std::min(credit - std::min(credit, bytes), 2 * FileMessage::piece_bytes_max);
  bytes -= std::min(credit, bytes);
  const std::uint64_t changes = peer_.is_device() ? with_session(link_, &Session::take_arrivals).changes : 0;
  const Milliseconds now = admission_.now();
  const std::lock_guard lock(admission_.mutex_);
  DeviceQuotas& quotas = admission_.quotas_[peer_.proof->name];
  const Milliseconds pause = std::max(quotas.bytes.take(bytes, admission_.bytes_per_second_, now),
                                      quotas.changes.take(changes, admission_.changes_per_second_, now));
  quotas.changes.forgive_after(now + DeviceQuotas::owed_max);
  return pause;
}

void PeerAdmission::Visit::start_adoptions() {
  if (!peer_.admitted) return;
  const bool has_new_lists =
      adopted_lists_ && adopted_lists_ != with_session(link_, &Session::lists_revision);
  if (!has_new_lists && adoption_calls_ == admission_.adoption_calls_) return;
  const Milliseconds now = admission_.now();
  std::unique_lock lock(admission_.mutex_);
  adoption_calls_ = admission_.adoption_calls_;
  const bool has_pattern = admission_.adoptions_.has_pattern_for(peer_, now);
  lock.unlock();
  adopted_lists_ = has_pattern ? std::optional(with_session(link_, &Session::lists_revision)) : std::nullopt;
  const std::vector<std::string> listed =
      has_pattern ? PeerLink::of(link_).unequal_keyspaces() : std::vector<std::string>();
  lock.lock();
  const std::vector<std::string> keyspaces = admission_.adoptions_.keyspaces_of(peer_, now, listed);
  lock.unlock();
  for (const std::string& keyspace : keyspaces) PeerLink::of(link_).adopt(keyspace);
}

void PeerAdmission::Visit::handle_adopted(const PeerAdopted& adopted) {
  const std::lock_guard lock(admission_.mutex_);
  admission_.adoptions_.handle_adopted(peer_, adopted.keyspace, adopted.took_pass);
}

}  // namespace syncline
