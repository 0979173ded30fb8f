#include "net/tls/tls_context.h"

#include <fmt/core.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "net/crypto/certified_name.h"
#include "net/crypto/key_files.h"
#include "net/crypto/openssl.h"
#include "net/crypto/system_authorities.h"
#include "net/grants/grant_service.h"
#include "net/login/claim_bindings.h"
#include "net/login/claims.h"
#include "net/login/own_token.h"
#include "net/text/saved_text.h"
#include "net/tls/tls_stream.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Both suites use SHA-256, as the sessions of shared secrets need it.
constexpr const char* suites = "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256";
// How many bytes of certificates a peer may send: a chain of 8 KiB, and the lengths before its parts.
constexpr long certificates_bytes_max = 8 * 1024 + 256;

TlsStream& stream_of(const SSL* ssl) { return *static_cast<TlsStream*>(SSL_get_app_data(ssl)); }

// Makes a shared secret look like a session of TLS, which is how OpenSSL takes it. The caller owns the
// result.
SSL_SESSION* session_of(SSL* ssl, const Secret& secret) {
  constexpr unsigned char aes_128_gcm_sha256[] = {0x13, 0x01};
  SSL_SESSION* const session = SSL_SESSION_new();
  SSL_SESSION_set1_master_key(session, reinterpret_cast<const unsigned char*>(secret.key.data()),
                              secret.key.size());
  SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, aes_128_gcm_sha256));
  SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION);
  return session;
}

// Called when this side dials. Names the first secret.
int offer_secret(SSL* ssl, const EVP_MD*, const unsigned char** label, std::size_t* size,
                 SSL_SESSION** session) {
  const Secret& secret = stream_of(ssl).context().secrets().front();
  stream_of(ssl).note_secret(secret);
  *label = reinterpret_cast<const unsigned char*>(secret.label.data());
  *size = secret.label.size();
  *session = session_of(ssl, secret);
  return 1;
}

// Called when the peer dials and names its secret.
int find_secret(SSL* ssl, const unsigned char* label, std::size_t size, SSL_SESSION** session) {
  const Secret* const secret =
      stream_of(ssl).context().find_secret({reinterpret_cast<const char*>(label), size});
  if (secret != nullptr) stream_of(ssl).note_secret(*secret);
  *session = secret == nullptr ? nullptr : session_of(ssl, *secret);
  return 1;
}

// Called for each certificate of the peer, the authority's first. `good` is OpenSSL's own verdict.
int check_certificate(int good, X509_STORE_CTX* chain) {
  auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  TlsStream& stream = stream_of(ssl);
  if (good != 1) {
    stream.refuse(fmt::format("the peer's certificate isn't valid: {}",
                              X509_verify_cert_error_string(X509_STORE_CTX_get_error(chain))),
                  fault_of_certificate(X509_STORE_CTX_get_error(chain)));
    return 0;
  }
  if (X509_STORE_CTX_get_error_depth(chain) > 0) return 1;
  const auto names = certified_names(X509_STORE_CTX_get_current_cert(chain));
  if (!names.empty() && names.front().cluster == stream.context().cluster()) return 1;
  stream.refuse(names.empty() ? std::string("the peer's certificate names no cluster and node")
                              : fmt::format("the peer's certificate is for cluster '{}', not '{}'",
                                            names.front().cluster, stream.context().cluster()),
                names.empty() ? LinkFault::certificate_invalid : LinkFault::wrong_cluster);
  X509_STORE_CTX_set_error(chain, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

}  // namespace

Result<std::shared_ptr<const RulesFile>> read_rules_file(const std::string& file) {
  const auto bytes = read_saved("the rules", file);
  if (!bytes) return tl::unexpected(bytes.error());
  const auto text = decode_saved_json(*bytes);
  auto parsed = text ? RulesFile::parse(*text) : tl::unexpected(text.error());
  if (!parsed) return failure(parsed.error().code, file + ": " + parsed.error().detail);
  return parsed;
}

TlsContext::TlsContext(const std::string& cluster) : cluster_(cluster), handle_(SSL_CTX_new(TLS_method())) {
  SYNCLINE_ASSERT(handle_ != nullptr);
}

void TlsContext::require_tls_of_cluster() {
  SSL_CTX_set_min_proto_version(handle_, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(handle_, suites);
  SSL_CTX_set1_groups_list(handle_, "X25519:P-256");
  // A resumed session would skip the check of the certificate.
  SSL_CTX_set_num_tickets(handle_, 0);
  SSL_CTX_set_session_cache_mode(handle_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_max_cert_list(handle_, certificates_bytes_max);
  SSL_CTX_set_mode(handle_, SSL_MODE_RELEASE_BUFFERS);  // Saves 32 KiB a link.
  SSL_CTX_set_default_passwd_cb(handle_,
                                [](char*, int, int, void*) { return -1; });  // Never asks a terminal.
}

TlsContext::~TlsContext() { SSL_CTX_free(handle_); }

Result<std::shared_ptr<const TlsContext>> TlsContext::read(const Security& security,
                                                           const std::string& cluster) {
  const bool has_certificate = !security.certificate.empty() || !security.key.empty();
  const bool has_token = !security.token.empty() || !security.user.empty();
  const bool names_nodes = has_certificate || !security.authority.empty() || has_token;
  if (names_nodes && !security.secret.empty()) {
    return unusable("security needs either a secret or certificates, not both");
  }
  if (!names_nodes && !(security.policy.empty() && security.tokens.empty() && !security.access)) {
    return unusable("a policy needs certificates, because a secret doesn't say who the peer is");
  }
  if (has_certificate && has_token) {
    return unusable("security needs either a certificate or a token, not both");
  }
  std::shared_ptr<TlsContext> context(new TlsContext(cluster));
  context->require_tls_of_cluster();
  Result<void> used;
  if (!names_nodes) {
    used = context->use_secrets(security.secret);
  } else {
    used = context->use_authority(security.authority);
    if (used) used = has_token ? context->use_token(security) : context->use_certificate(security);
    if (used) used = context->use_rules(security);
  }
  if (!used) return tl::unexpected(used.error());
  return std::shared_ptr<const TlsContext>(std::move(context));
}

Result<std::shared_ptr<const TlsContext>> TlsContext::read_for_urls(const Security& security,
                                                                    const std::string& cluster) {
  if (!security.secret.empty() || !security.certificate.empty() || !security.key.empty())
    return unusable(
        "a device that attaches to URLs proves its name by a token, not by a secret or certificate");
  std::shared_ptr<TlsContext> context(new TlsContext(cluster));
  SSL_CTX* const handle = context->handle_;
  SSL_CTX_set_min_proto_version(handle, TLS1_2_VERSION);  // Many proxies speak nothing newer.
  SSL_CTX_set_options(handle, SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_verify(handle, SSL_VERIFY_PEER, nullptr);
  context->identity_.is_device = true;
  Result<void> used;
  if (security.authority.empty()) {
    use_system_authorities(handle);
  } else {
    used = use_authority_file(handle, security.authority);
  }
  if (used && !(security.token.empty() && security.user.empty())) used = context->use_token(security);
  if (used) used = context->use_rules(security);
  if (!used) return tl::unexpected(used.error());
  return std::shared_ptr<const TlsContext>(std::move(context));
}

Result<std::shared_ptr<const TlsContext>> TlsContext::read_for_callers(const Security& security,
                                                                       const std::string& cluster) {
  std::shared_ptr<TlsContext> context(new TlsContext(cluster));
  if (const auto used = context->use_rules(security); !used) return tl::unexpected(used.error());
  return std::shared_ptr<const TlsContext>(std::move(context));
}

Result<void> TlsContext::use_secrets(const std::string& file) {
  const auto text = read_saved("the secret", file);
  if (!text) return tl::unexpected(text.error());
  auto secrets = parse_secrets(*text);
  if (!secrets) return unusable(file + ": " + secrets.error().detail);
  secrets_ = std::move(*secrets);
  SSL_CTX_set_psk_use_session_callback(handle_, offer_secret);
  SSL_CTX_set_psk_find_session_callback(handle_, syncline::find_secret);
  return {};
}

Result<void> TlsContext::use_authority(const std::string& file) {
  if (file.empty()) return unusable("security needs an authority, together with a certificate or a token");
  if (auto used = use_authority_file(handle_, file); !used) return used;
  SSL_CTX_set_verify(handle_, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, check_certificate);
  return {};
}

Result<void> TlsContext::use_certificate(const Security& security) {
  if (security.certificate.empty() || security.key.empty()) {
    return unusable("security needs all three of authority, certificate and key");
  }
  if (auto used = use_key_files(handle_, security.certificate, security.key); !used) return used;
  // This is no error, because hubs and devices may have different authorities.
  if (const auto doubt = doubt_about_issuer(handle_)) {
    warnings_.push_back(fmt::format("peers with the authority {} refuse the certificate {}: {}",
                                    security.authority, security.certificate, *doubt));
  }
  X509* const certificate = SSL_CTX_get0_certificate(handle_);
  const auto names = certified_names(certificate);
  if (names.empty())
    return unusable(security.certificate + " names no cluster and node; make it with syncline-keys");
  if (names.front().cluster != cluster_) {
    return unusable(fmt::format("{} is for cluster '{}', not '{}'", security.certificate,
                                names.front().cluster, cluster_));
  }
  identity_ = {.name = names.front().name,
               .writer = actors_of(cluster_, names.front().name),
               .is_device = is_for_device(certificate),
               .expires = time_of(X509_get0_notAfter(certificate))};
  for (std::size_t i = 1; i < names.size(); ++i)
    identity_.former.push_back(actors_of(cluster_, names[i].name));
  return {};
}

Result<void> TlsContext::use_user(const std::string& user) {
  if (!is_user_id(user)) return unusable(fmt::format("a user must be {}", user_id_rule));
  identity_ = {
      .name = name_of_user(user), .writer = actors_of(cluster_, name_of_user(user)), .is_device = true};
  return {};
}

Result<void> TlsContext::use_token(const Security& security) {
  // The file of a known user may appear after the first login; see TokenFile.
  if (!security.user.empty()) return use_user(security.user);
  const std::string& file = security.token;
  const auto text = read_saved("the token", file);
  if (!text) return tl::unexpected(text.error());
  if (const auto word = login_token_in(*text); word && word->find('.') != std::string::npos) {
    const auto user = unchecked_user_of(*word);
    return user ? use_user(*user) : unusable(file + ": " + user.error().detail);
  }
  auto token = parse_token(*text);
  if (!token) return unusable(file + ": " + token.error().detail);
  identity_ = {.name = token->name,
               .writer = actors_of(cluster_, token->name),
               .is_device = true,
               .token = token->text,
               .expires = token->expires};
  for (const std::string& former : token->former) identity_.former.push_back(actors_of(cluster_, former));
  return {};
}

Result<void> TlsContext::use_tokens(const std::string& file) {
  if (file.empty()) return {};
  if (identity_.is_device) return unusable("only a hub accepts tokens, and this is a device: clear `tokens`");
  const auto text = read_saved("the list of tokens", file);
  if (!text) return tl::unexpected(text.error());
  auto tokens = TokenList::parse(*text);
  if (!tokens) return unusable(file + ", " + tokens.error().detail);
  for (const std::string& each : tokens->warnings()) warnings_.push_back(file + ", " + each);
  tokens_ = std::move(*tokens);
  return {};
}

Result<void> TlsContext::use_rules(const Security& security) {
  if (auto used = use_tokens(security.tokens); !used) return used;
  if (security.takes_logins()) {
    auto logins = LoginCheck::of(security);
    if (!logins) return tl::unexpected(logins.error());
    logins_ = std::move(*logins);
    for (std::string& each : logins_->warnings()) warnings_.push_back(std::move(each));
  }
  // A peer without a certificate must send a token; see TlsStream::State::unproven.
  if (takes_tokens()) SSL_CTX_set_verify(handle_, SSL_VERIFY_PEER, check_certificate);
  if (!security.rules.empty()) {
    auto parsed = read_rules_file(security.rules);
    if (!parsed) return tl::unexpected(parsed.error());
    rules_ = *std::move(parsed);
  }
  if (auto used = use_policy(security); !used) return used;
  if (!logins_ || !has_any_roles(rules_.get())) return {};
  const Result<void> bound = check_claims_beside_owner(*rules_, policy_);
  return bound ? bound : unusable(security.rules + ": " + bound.error().detail);
}

Result<void> TlsContext::use_policy(const Security& security) {
  access_ = security.access;
  if (security.policy.empty()) return {};
  if (access_) return unusable("security needs either a policy or the function `access`, not both");
  auto text = read_saved("the policy", security.policy);
  if (!text) return tl::unexpected(text.error());
  auto policy = Policy::parse(*text);
  if (!policy) return unusable(security.policy + ", " + policy.error().detail);
  const Result<void> named = !security.certificate.empty() ? policy->check_names_of_hubs()
                             : logins_ && !tokens_         ? policy->check_names_of_users()
                                                           : Result<void>();
  if (!named) return unusable(security.policy + ", " + named.error().detail);
  for (const std::string& each : policy->warnings()) warnings_.push_back(security.policy + ", " + each);
  policy_ = std::move(*policy);
  return {};
}

Result<Proof> TlsContext::check_token(std::string_view token,
                                      std::chrono::system_clock::time_point now) const {
  std::string hash = hash_of_token(token);
  const Token* const found = tokens_ ? tokens_->find(hash) : nullptr;
  if (found == nullptr && logins_ && !token.starts_with(token_prefix)) {
    auto checked = logins_->check(token, now);
    if (!checked) return tl::unexpected(std::move(checked.error()));
    Proof proof{.name = name_of_user(checked->login.user),
                .is_hub = false,
                .token = std::move(hash),
                .expires = checked->login.expires,
                .grants = std::move(checked->login.grants),
                .key = std::move(checked->key),
                .claims = std::move(checked->claims)};
    set_rules(proof);
    if (proof.rules.is_nothing() && (!has_any_roles(rules_.get()) || proof.rules.shuts("*")))
      logins_->refused().add({LoginFault::no_access, "the policy allows the user nothing"}, now);
    return proof;
  }
  if (found == nullptr) return failure(Errc::denied, "the peer's token isn't in the list of tokens");
  if (found->expires <= now)
    return failure(Errc::denied, fmt::format("the token of '{}' has expired", found->name));
  Proof proof{.name = found->name,
              .former = found->former,
              .is_hub = false,
              .token = std::move(hash),
              .expires = found->expires};
  set_rules(proof);
  return proof;
}

bool TlsContext::still_accepts(const Proof& proof) const {
  if (proof.token.empty()) return true;
  if (proof.name.starts_with(user_prefix)) return logins_ && logins_->trusts(proof.key);
  const Token* const token = tokens_ ? tokens_->find(proof.token) : nullptr;
  return token != nullptr && token->name == proof.name && token->former == proof.former &&
         token->expires == proof.expires;
}

bool TlsContext::trusts_less_than(const TlsContext& earlier) const {
  const auto is_gone = [this](const Secret& secret) { return find_secret(secret.label) == nullptr; };
  if (std::ranges::any_of(earlier.secrets_, is_gone)) return true;
  auto* const before = X509_STORE_get0_objects(SSL_CTX_get_cert_store(earlier.handle_));
  auto* const now = X509_STORE_get0_objects(SSL_CTX_get_cert_store(handle_));
  for (int i = 0; i < sk_X509_OBJECT_num(before); ++i)
    if (X509_OBJECT_retrieve_match(now, sk_X509_OBJECT_value(before, i)) == nullptr) return true;
  return false;
}

bool TlsContext::trusts_peer_of(const SSL* connection) const {
  X509* const certificate = SSL_get0_peer_certificate(connection);
  if (certificate == nullptr) return true;
  const std::unique_ptr<X509_STORE_CTX, FreeWith<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  bool is_trusted = check && X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(handle_), certificate,
                                                 SSL_get_peer_cert_chain(connection)) == 1;
  if (is_trusted) {
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    is_trusted = X509_verify_cert(check.get()) == 1;
  }
  ERR_clear_error();
  return is_trusted;
}

void TlsContext::set_rules(Proof& proof) const {
  const ActorPrefix writer = actors_of(cluster_, proof.name);
  std::optional<Result<document::JsonTree>> claims;  // Most policies ask for none.
  const auto values_of = [&](std::string_view path) {
    if (!claims) claims.emplace(document::JsonTree::parse(proof.claims));
    return *claims ? granting_values((*claims)->root(), path) : std::vector<std::string>();
  };
  proof.rules = asks_about(proof)
                    ? AccessRules::answered(writer)
                    : policy_.rules_with_claims(values_of, proof.grants, proof.name, proof.is_hub, writer);
  if (!proof.rules.is_limited()) return;
  const std::string_view name = proof.name;
  proof.rules.write_terms() =
      WriteTerms(rules_, name.starts_with(user_prefix) ? name.substr(user_prefix.size()) : "");
  if (has_any_roles(rules_.get()) && name.starts_with(user_prefix))
    proof.rules.bind_roles(claim_bindings(*rules_, name.substr(user_prefix.size()), values_of));
  for (const std::string& former : proof.former) proof.rules.add_former_name(actors_of(cluster_, former));
}

bool TlsContext::may_let_others_write(std::string_view user, std::string_view keyspace) const {
  return access_ || (logins_ && logins_->may_grant()) || policy_.lets_others_write(user, keyspace);
}

void TlsContext::answer(Proof& proof, const std::string& keyspace) const {
  if (has_votes(keyspace)) answer(proof, agreed_by(keyspace));  // The access to votes follows from it.
  if (proof.rules.needs_answer(keyspace)) proof.rules.answer(keyspace, access_(proof.name, keyspace));
}

bool TlsContext::confirms(const Proof& proof) const {
  if (proof.name.empty()) return true;  // It only proved a shared secret.
  if (!still_accepts(proof)) return false;
  Proof now = proof;
  set_rules(now);
  now.rules.set_roles(proof.rules.roles());
  for (const auto& [keyspace, _] : proof.rules.answers()) answer(now, keyspace);
  return now.rules == proof.rules;
}

const Secret* TlsContext::find_secret(std::string_view label) const {
  const auto found = std::find_if(secrets_.begin(), secrets_.end(),
                                  [&](const Secret& secret) { return secret.label == label; });
  return found == secrets_.end() ? nullptr : &*found;
}

}  // namespace syncline
