#include "service/service.h"

#include <fmt/core.h>

#include <algorithm>
#include <future>
#include <thread>
#include <utility>

#include "net/admission/entrance.h"
#include "net/names/address.h"
#include "net/peers/check_options.h"
#include "net/system/accounts.h"
#include "net/tls/tls_context.h"
#include "service/access/dev_login.h"
#include "service/access/peer_port.h"
#include "service/api/backup_file.h"
#include "service/daemon/daemon.h"
#include "service/daemon/restore_steps.h"
#include "service/router/router.h"
#include "store/health/health_admin.h"

namespace syncline::service {
namespace {

// Makes the test login or the providers a part of the node's security.
Result<void> add_logins(ServiceOptions& options, const Replica& replica, LoginCheck::Fetch fetch) {
  if (options.dev) return add_dev_login(options, replica);
  if (options.logins.fetching.folder.empty() && fetch != LoginCheck::Fetch::never)
    options.logins.fetching.folder = options.folder;
  return LoginCheck::install(options.node.security, options.logins, fetch);
}

// Returns whether a daemon without any credentials keeps other accounts away from both of its ports. One
// under a system account was installed for the whole machine.
bool is_personal(const ServiceOptions& options) {
  const Security& security = options.node.security;
  return !options.dev && !security.enabled() && security.tokens.empty() && !security.takes_logins() &&
         !options.node.insecure_plaintext && !os::has_system_account();
}

bool is_named_as_own(int socket) { return os::account_of_caller(socket) == os::Account::own; }
// A first run must also work where the system names no caller.
bool may_be_own(int socket) { return os::account_of_caller(socket) != os::Account::other; }

Result<ServerOptions> server_options_of(const ServiceOptions& options) {
  const auto wrong = [&](const char* why) {
    return failure(Errc::invalid_argument, fmt::format("HTTP on {} {}", options.http, why));
  };
  auto address = parse_address(options.http);
  if (!address) return tl::unexpected(address.error());
  if (address->host == "localhost") address->host = "127.0.0.1";
  if (!numeric(*address)) return wrong("needs an IP address or localhost, not a name");
  ServerOptions server{.host = address->host, .port = address->port};
  if (!options.folder.empty()) server.socket = options.folder + "/socket";
  if (options.dev) return server;
  const Security& security = options.node.security;
  const bool needs_tokens = !security.tokens.empty() || security.takes_logins();
  if (security.enabled() && !needs_tokens) server.is_own_account = is_named_as_own;
  if (is_personal(options)) server.is_own_account = may_be_own;
  if (options.behind_proxy) {
    if (!needs_tokens) return wrong("would let everybody write through the proxy: configure tokens or JWTs");
    if (!is_this_machine(server.host) && !options.proxy_is_remote)
      return wrong(
          "would send tokens unencrypted: use a loopback address, or --behind-remote-proxy if you trust the "
          "network");
    if (!options.certificate.empty())
      return wrong("uses plain HTTP behind a proxy: leave out --http-certificate");
  } else if (needs_tokens) {
    server.certificate = options.certificate.empty() ? security.certificate : options.certificate;
    server.key = options.certificate.empty() ? security.key : options.key;
    if (server.certificate.empty())
      return wrong(
          "needs a certificate for tokens, or a proxy on this machine that ends TLS (--behind-proxy)");
  } else if (!is_this_machine(server.host)) {
    return wrong(
        "would let everybody write: use a loopback address, or configure certificates, tokens and a policy");
  } else if (!options.certificate.empty()) {
    return wrong("has a certificate but no tokens: configure both, or neither");
  }
  return server;
}

}  // namespace

struct Service::Impl {
  Impl(Replica& replica, ServiceOptions options) : daemon(replica, std::move(options)) {}

  Daemon daemon;
  std::string url;
  std::promise<void> stops;
  std::thread ticker;
};

Result<std::unique_ptr<Service>> Service::start(Replica& replica, ServiceOptions options) {
  if (const auto added = add_logins(options, replica, LoginCheck::Fetch::and_wait); !added)
    return tl::unexpected(added.error());
  const auto server_options = server_options_of(options);
  if (!server_options) return tl::unexpected(server_options.error());
  if (const auto safe = check_peers(options, HealthAdmin(replica).addresses()); !safe)
    return tl::unexpected(safe.error());
  for (BridgeSettings& bridge : options.bridges.bridges) bridge.postgres.cluster = options.node.cluster;
  if (!options.folder.empty()) remove_backup_file(options.folder);
  auto impl = std::make_unique<Impl>(replica, std::move(options));
  Daemon& daemon = impl->daemon;
  review_deletions(daemon);
  recall_restore(daemon);
  if (const auto read = daemon.gate.reload(); !read) return tl::unexpected(read.error());
  daemon.log_for_gate(daemon.gate.warnings());
  const auto rules_file = daemon.write_rules.read();
  if (!rules_file) return tl::unexpected(rules_file.error());
  daemon.write_rules.use(*rules_file);
  if (const auto opened = daemon.catalog.open(); !opened) return tl::unexpected(opened.error());
  auto server = HttpServer::open(*server_options);
  if (!server) return tl::unexpected(server.error());
  daemon.server = std::move(*server);
  auto node = Entrance::start_node(replica, daemon.node_options(), !is_personal(daemon.options));
  if (!node) return tl::unexpected(node.error());
  daemon.node = std::move(*node);
  // A lasting store that took writes before its first sync, as 0.8 allowed, may be in use.
  const HealthAdmin health(replica);
  const bool works_offline =
      !daemon.options.node.attach.empty() && !health.surroundings().value_or(Surroundings()).is_instance;
  daemon.lacks_data = !works_offline && health.is_joining() &&
                      (health.is_ephemeral() || health.held_data() == HeldData::none);
  if (const auto started = daemon.start_expiry(); !started) return tl::unexpected(started.error());
  daemon.gate.share(Entrance::of(*daemon.node).admission->credentials());
  if (const auto used = daemon.use_roles(); !used) return tl::unexpected(used.error());
  if (daemon.grants()) static_cast<void>(daemon.waiting_workers.run([&daemon] { daemon.log_lost_roles(); }));
  notice_restore(daemon);
  daemon.look_for_lost_files();
  daemon.bridges.start(daemon.replica, *daemon.node, daemon.options.bridges,
                       !daemon.options.node.join.empty());

  daemon.prober.tick();
  impl->url = (server_options->certificate.empty() ? "http://" : "https://") +
              to_string(Address{server_options->host, daemon.server->port()});
  daemon.server->start([&daemon](const Request& request) { return route(daemon, request); });
  impl->ticker = std::thread([&daemon, stopped = impl->stops.get_future()] {
    while (stopped.wait_for(daemon.options.node.tick_interval) == std::future_status::timeout) daemon.tick();
  });
  return std::unique_ptr<Service>(new Service(std::move(impl)));
}

Result<std::vector<std::string>> Service::check(ServiceOptions options) {
  auto replica = Replica::open({});
  if (!replica) return tl::unexpected(replica.error());
  if (const auto added = add_logins(options, *replica, LoginCheck::Fetch::never); !added)
    return tl::unexpected(added.error());
  const auto server_options = server_options_of(options);
  if (!server_options) return tl::unexpected(server_options.error());
  options.folder.clear();
  Daemon daemon(*replica, std::move(options));
  Result<void> good = daemon.gate.reload();
  // An operator who prepares an upgrade learns of both faults at once.
  if (const auto safe = check_peers(daemon.options, {}); !safe)
    good = good ? safe : failure(good.error().code, good.error().detail + "; also, " + safe.error().detail);
  if (good) good = daemon.write_rules.read().map([](const auto&) {});
  if (good) good = daemon.catalog.open();
  if (good) good = daemon.start_expiry();
  if (good) good = HttpServer::check(*server_options);
  if (!good) return tl::unexpected(good.error());
  const auto node = checked(daemon.node_options());
  if (!node) return tl::unexpected(node.error());
  const auto tls = read_security(*node);
  if (!tls) return tl::unexpected(tls.error());
  std::vector<std::string> warnings = *tls ? (*tls)->warnings() : std::vector<std::string>();
  for (std::string& each : daemon.gate.warnings())
    if (std::find(warnings.begin(), warnings.end(), each) == warnings.end())
      warnings.push_back(std::move(each));
  return warnings;
}

Service::Service(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Service::~Service() {
  impl_->stops.set_value();
  impl_->ticker.join();
  impl_->daemon.stop();
}

Node& Service::node() { return *impl_->daemon.node; }
const std::string& Service::url() const { return impl_->url; }
Result<void> Service::reload() { return impl_->daemon.reload(); }

}  // namespace syncline::service
