#include "net/admission/credentials.h"

#include <utility>

#include "net/grants/grant_service.h"
#include "net/grants/roleless_grants.h"

namespace syncline {
namespace {

Denial denial_of_everything(const Proof& proof) {
  return {Denial::Kind::no_access, "the policy allows '" + proof.name + "' nothing"};
}

Denial denial_of_old_access() {
  return {Denial::Kind::access_changed, "the access has changed: connect again"};
}

}  // namespace

void Credentials::use(Files files) {
  const std::lock_guard lock(mutex_);
  files_ = std::move(files);
}

Credentials::Files Credentials::files() const {
  const std::lock_guard lock(mutex_);
  return files_;
}

void Credentials::use_grants(std::shared_ptr<GrantService> grants) {
  const std::lock_guard lock(mutex_);
  grants_ = std::move(grants);
}

std::shared_ptr<GrantService> Credentials::grants() const {
  const std::lock_guard lock(mutex_);
  return grants_;
}

void Credentials::use_roleless(std::shared_ptr<granting::RolelessGrants> stand_in) {
  const std::lock_guard lock(mutex_);
  roleless_ = std::move(stand_in);
}

std::shared_ptr<granting::RolelessGrants> Credentials::roleless() const {
  const std::lock_guard lock(mutex_);
  return roleless_;
}

std::shared_ptr<GrantAnswerer> Credentials::grant_answerer() const {
  const std::lock_guard lock(mutex_);
  if (grants_) return grants_;
  return roleless_;
}

void Credentials::add_roles(Proof& proof) const {
  if (const auto stand_in = roleless()) stand_in->review();  // No caller may take new grants for plain data.
  if (const auto hub = grants(); hub && !proof.rules.roles()) hub->add_roles(proof);
}

std::optional<Denial> Credentials::check_roles(const Proof& proof) const {
  if (const auto hub = grants(); hub && !hub->confirms(proof)) return denial_of_old_access();
  return std::nullopt;
}

tl::expected<Proof, Denial> Credentials::prove(std::string_view token, Moment now) const {
  const Files current = files();
  auto proof = current->check_token(token, now);
  if (!proof) {
    const bool is_login = current->logins() != nullptr && !token.starts_with(token_prefix);
    return tl::unexpected(
        Denial{Denial::Kind::bad_token,
               is_login ? proof.error().detail
                        : "the token is unknown or has expired: ask the operator for a new one"});
  }
  add_roles(*proof);
  return std::move(*proof);
}

tl::expected<Proof, Denial> Credentials::identify(std::string_view token, Moment now) const {
  auto proof = prove(token, now);
  if (proof && proof->rules.is_nothing()) return tl::unexpected(denial_of_everything(*proof));
  return proof;
}

Denial Credentials::refuse_long_token(Moment now) const {
  const RefusedLogin refused{LoginFault::too_large, "the token has more than 16 KiB"};
  if (const Files current = files(); current && current->logins() != nullptr)
    current->logins()->refused().add(refused, now);
  return {Denial::Kind::bad_token, refused.detail};
}

std::optional<Denial> Credentials::renew(Proof& proof, std::string_view token, Moment now) const {
  auto renewed = identify(token, now);
  if (!renewed) return renewed.error();
  if (renewed->name != proof.name)
    return Denial{Denial::Kind::no_access, "the new token is that of another user"};
  renewed->rules = proof.rules;
  if (!files()->confirms(*renewed)) return denial_of_old_access();
  proof = std::move(*renewed);
  return std::nullopt;
}

std::optional<Denial> Credentials::check(const Proof& proof, Files& checked, Moment now) const {
  if (proof.name.empty()) return std::nullopt;
  if (proof.expires && *proof.expires <= now)
    return Denial{Denial::Kind::bad_token,
                  proof.token.empty() ? "the peer's certificate has expired" : "the token has expired"};
  Files current = files();
  // The keys of JWTs change without a reload.
  if (!current->still_accepts(proof))
    return Denial{Denial::Kind::bad_token, "the token or its key is no longer listed"};
  if (current == checked || current->confirms(proof)) {
    checked = std::move(current);
    return check_roles(proof);
  }
  Proof changed = proof;
  current->set_rules(changed);
  add_roles(changed);
  return changed.rules.is_nothing() ? denial_of_everything(proof) : denial_of_old_access();
}

}  // namespace syncline
