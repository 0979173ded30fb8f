#include "service/access/gate.h"

#include <absl/strings/match.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "net/grants/grant_service.h"
#include "net/names/address.h"
#include "service/access/dev_login.h"
#include "service/data/refusal.h"
#include "sync/engine.h"
#include "sync/grants/peer_roles.h"

namespace syncline::service {
namespace {

// Gives the caller its newest roles, unless they take something away that its request uses.
bool follow_roles(GrantService& hub, Caller& caller) {
  Proof& proof = caller.proof;
  const bool only_reads = caller.only_reads;
  auto newer = hub.newer_roles(proof);
  if (!newer) return true;
  AccessRules now = proof.rules;
  now.set_roles(std::move(newer));
  for (const std::string& each : caller.keyspaces) {
    if (now.of(each) < std::min(proof.rules.of(each), only_reads ? Access::read : Access::carry))
      return false;
    if (!only_reads && now.write_terms().role_in(each) != proof.rules.write_terms().role_in(each))
      return false;
  }
  proof.rules = std::move(now);
  return true;
}

bool is_forwarded(const Request& request) {
  constexpr std::array headers = {"forwarded",         "x-forwarded-for", "x-forwarded-host",
                                  "x-forwarded-proto", "x-real-ip",       "via"};
  return std::ranges::any_of(headers, [&](const char* name) { return !request.header(name).empty(); });
}

// Without tokens, HTTP must not give others what the data folder's mode keeps from them.
void check_account(const Request& request) {
  if (request.is_local || request.path == "/metrics") return;
  if (is_forwarded(request))
    throw Refusal(Errc::denied,
                  "without tokens, a daemon takes no request through a proxy: call it directly, or give it "
                  "--tokens and --behind-proxy");
  if (!request.is_from_own_account)
    throw Refusal(
        Errc::denied,
        "without tokens, this daemon serves only callers that Linux names as root, its user or a member "
        "of its group: join that group, use its local socket, or give it --tokens");
}

}  // namespace

bool is_this_machine(const std::string& host) {
  const auto number = numeric({host, 0});
  return number ? is_loopback(*number) : host == "localhost";
}

bool Caller::may_see(std::string_view message) const {
  for (std::size_t open = message.find('"'); open != std::string_view::npos;) {
    const std::size_t close = message.find('"', open + 1);
    if (!may(Access::read, message.substr(open + 1, close - open - 1))) return false;
    open = close == std::string_view::npos ? close : message.find('"', close + 1);
  }
  return true;
}

Gate::Gate(const Replica& replica, std::string cluster, Security security, std::vector<std::string> origins,
           bool is_plain, bool is_dev)
    : replica_(replica),
      cluster_(std::move(cluster)),
      security_(std::move(security)),
      origins_(std::move(origins)),
      is_plain_(is_plain || is_dev),
      is_dev_(is_dev) {}

Result<void> Gate::reload() {
  if (!needs_tokens() || node_reads_files_) return {};
  if (security_.access)
    return failure(Errc::invalid_argument, "a service takes a policy, not the function `access`");
  auto read = TlsContext::read_for_callers(security_, cluster_);
  if (!read) return tl::unexpected(read.error());
  LoginCheck* const logins = (*read)->logins();
  const bool has_roles = has_any_roles((*read)->rules().get());
  if (security_.policy.empty() && (logins == nullptr || !(logins->may_grant() || has_roles)))
    return failure(Errc::invalid_argument, "tokens need a policy that says what their names may do");
  if (logins != nullptr && credentials_->files()) logins->fetch_soon();
  credentials_->use(std::move(*read));
  return {};
}

void Gate::share(std::shared_ptr<Credentials> of_node) {
  if (!needs_tokens()) return;
  node_reads_files_ = of_node->files() && of_node->files()->takes_tokens();
  if (!node_reads_files_) of_node->use(credentials_->files());
  credentials_ = std::move(of_node);
}

std::vector<std::string> Gate::warnings() const {
  return needs_tokens() ? credentials_->files()->warnings() : std::vector<std::string>();
}

LoginStatus Gate::login_status() const {
  return takes_logins() ? credentials_->files()->logins()->status() : LoginStatus();
}

void Gate::check_origin(const Request& request) const {
  if (request.is_local) return;
  const std::string host(request.header("host"));
  if (is_dev_ && is_forwarded(request))
    throw Refusal(Errc::denied, "with --dev, the daemon takes no request through a proxy: call it directly");
  if (!needs_tokens() || is_dev_) {
    // The owner of a web page can let its name resolve to 127.0.0.1. Then only `Host` gives the page away.
    auto address = parse_address(host);
    if (!address) address = parse_address(host + ":80");
    if (!address || !is_this_machine(address->host))
      throw Refusal(Errc::denied,
                    fmt::format("Host is \"{}\", but {} it must be localhost or a loopback address", host,
                                is_dev_ ? "with --dev" : "without tokens"));
  }
  const std::string_view origin = request.header("origin");
  if (origin.empty() || origin == (needs_tokens() ? "https://" : "http://") + host || lists_origin(origin))
    return;
  if (is_plain_ && origin == "http://" + host) return;
  throw Refusal(Errc::denied,
                fmt::format("pages of {} may not call this daemon: {}", origin,
                            is_dev_ ? "--dev allows only localhost, and app shells in --allow-origin"
                                    : "see --allow-origin"));
}

bool Gate::lists_origin(std::string_view origin) const {
  if (is_dev_ && is_local_origin(origin)) return true;
  return std::find(origins_.begin(), origins_.end(), origin) != origins_.end();
}

Caller Gate::identify(const Request& request) const {
  if (!needs_tokens()) check_account(request);
  if (request.is_local || !needs_tokens()) return {.is_operator = request.is_local};
  constexpr std::string_view scheme = "Bearer ";
  const std::string_view header = request.header("authorization");
  if (is_dev_ && header.empty()) return {};
  if (!absl::EqualsIgnoreCase(std::string(header.substr(0, scheme.size())), "Bearer "))
    throw Refusal(401, "denied", "this daemon needs a token: send Authorization: Bearer TOKEN");
  Caller caller =
      identify_token(header.substr(std::min(header.find_first_not_of(' ', scheme.size()), header.size())));
  // On a shared computer, an app may get the token of the next user.
  if (const std::string_view meant = request.header("syncline-name");
      !meant.empty() && unescaped(meant) != caller.proof.name)
    throw Refusal(Errc::denied,
                  fmt::format("the token belongs to '{}', not to the user of this database: log in again",
                              caller.proof.name));
  for (const char* const parameter : {"keyspace", "from", "tables"})
    if (auto name = request.parameter(parameter)) caller.keyspaces.push_back(*std::move(name));
  caller.only_reads = request.method == "GET";
  return caller;
}

Caller Gate::identify_token(std::string_view token) const {
  auto proof = credentials_->identify(token, now());
  if (!proof) throw refusal_of(proof.error());
  if (GrantService::is_deleted_user(*proof)) throw Refusal(Errc::denied, "this user was deleted");
  if (proof->rules.is_shut_out())
    throw Refusal(Errc::denied, "the policy allows '" + proof->name + "' nothing");
  const bool is_operator =
      credentials_->files()->policy().check(proof->name, false, members_keyspace).access == Access::carry;
  return {std::move(*proof), is_operator};
}

std::function<bool()> Gate::watch(const Caller& caller) const {
  if (caller.proof.name.empty()) return [] { return true; };
  return [this, known = caller, checked = Credentials::Files()]() mutable {
    const auto hub = credentials_->grants();
    return (!hub || follow_roles(*hub, known)) && !credentials_->check(known.proof, checked, now());
  };
}

Refusal Gate::refusal_of(const Denial& denial) {
  if (denial.kind == Denial::Kind::bad_token) return {401, "denied", denial.reason};
  if (denial.kind == Denial::Kind::access_changed) return {409, "changed", denial.reason};
  if (denial.kind == Denial::Kind::no_room) return {503, "limit", denial.reason};
  return {Errc::denied, denial.reason};
}

std::chrono::system_clock::time_point Gate::now() const {
  return std::chrono::system_clock::time_point(replica_.now().wall);
}

}  // namespace syncline::service
