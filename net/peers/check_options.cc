#include "net/peers/check_options.h"

#include <algorithm>
#include <utility>

#include "net/peers/roster.h"
#include "net/peers/tuning.h"
#include "net/system/system.h"
#include "net/tls/tls_context.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

constexpr std::size_t cluster_bytes_max = 255;

tl::unexpected<Error> bad(std::string why) { return failure(Errc::invalid_argument, std::move(why)); }

Result<void> check_urls(NodeOptions& options) {
  for (std::string& text : options.attach) {
    auto url = check_hub_url(text, options.insecure_plaintext);
    if (!url) return tl::unexpected(std::move(url.error()));
    text = std::move(*url);
    if (!options.proxy.empty() && !options.insecure_plaintext && text.starts_with("ws://"))
      return bad("a proxy could read the link to " + text + ": use wss://");
  }
  if (options.proxy.empty()) return {};
  if (options.choose_proxy) return bad("set either a proxy or a function that chooses one, not both");
  return parse_proxy(options.proxy).map([](const HttpProxy&) {});
}

Result<void> check_addresses(const NodeOptions& options) {
  if (!options.listen.empty()) {
    auto address = parse_address(options.listen);
    if (!address) return tl::unexpected(std::move(address.error()));
    if (address->host != "localhost") {
      const auto number = numeric(*address);
      if (!number) return bad("listen must be an IP address or localhost, not the name " + address->host);
      if (auto allowed = check_other_machine(*number, may_leave_machine(options)); !allowed) return allowed;
    }
  }
  if (!options.advertise.empty()) {
    auto address = parse_address(options.advertise);
    if (!address) return tl::unexpected(std::move(address.error()));
    if (address->port == 0) return bad("advertise needs a port other than 0");
  }
  if (!options.attach.empty() &&
      !(options.listen.empty() && options.advertise.empty() && options.join.empty())) {
    return bad("attach makes this node a device, which can't have listen, advertise or join");
  }
  if (dials_urls(options)) return {};
  if (!options.proxy.empty()) return bad("a proxy needs URLs to attach to, such as wss://hub.example");
  for (const auto* dialled : {&options.join, &options.attach}) {
    for (const std::string& text : *dialled) {
      if (auto address = check_join(text, may_leave_machine(options)); !address) {
        return tl::unexpected(std::move(address.error()));
      }
    }
  }
  return {};
}

constexpr std::chrono::seconds former_dead_after{15};

// The hub must hear of a device's slow ticks, or it takes the device for dead.
void choose_idle_interval(NodeOptions& options) {
  const NodeOptions usual;
  if (options.tick_interval <= usual.tick_interval) return;
  options.idle_interval = std::max(options.idle_interval, options.tick_interval);
  if (options.dead_after == usual.dead_after && 2 * options.tick_interval > former_dead_after)
    options.tick_interval = usual.tick_interval;
}

}  // namespace

Result<NodeOptions> checked(NodeOptions options) {
  constexpr std::chrono::milliseconds none{0};
  if (options.cluster.empty()) return bad("a node needs the name of its cluster");
  if (options.cluster.size() > cluster_bytes_max)
    return bad("the name of the cluster is longer than 255 bytes");
  if (options.tick_interval <= none || options.handshake_timeout <= none || options.backoff_min <= none) {
    return bad("tick_interval, handshake_timeout and backoff_min must be above zero");
  }
  if (options.idle_interval < none || options.idle_interval > std::chrono::hours(18))
    return bad("idle_interval must be between zero and 18 hours");
  if (!options.attach.empty()) choose_idle_interval(options);
  if (options.push_interval < none || options.push_interval > options.tick_interval) {
    return bad("push_interval must be between zero and the tick_interval of " +
               std::to_string(options.tick_interval.count()) + " ms");
  }
  if (options.push_interval > none && options.attach.empty())
    return bad("push_interval is for devices: set attach, or leave it out on this hub");
  // A program may tick slowly and rely on the former default.
  if (options.dead_after == NodeOptions().dead_after && options.dead_after < 2 * options.tick_interval)
    options.dead_after = former_dead_after;
  if (options.dead_after < 2 * options.tick_interval) {
    return bad("dead_after must be at least two tick_intervals, or healthy peers would seem dead");
  }
  if (options.resolve_timeout <= none || options.resolve_timeout > std::chrono::hours(24))
    return bad("resolve_timeout must be above zero, and at most 24 hours");
  if (options.rebalance_interval < none || options.rebalance_interval > std::chrono::hours(24))
    return bad("rebalance_interval must be between zero and 24 hours");
  if (options.forget_after <= none) return bad("forget_after must be above zero");
  if (options.bootstrap_after && *options.bootstrap_after < none)
    return bad("bootstrap_after must not be negative");
  if (auto tags = check_tags(options.tags); !tags) return tl::unexpected(std::move(tags.error()));
  if (options.backoff_max < options.backoff_min) return bad("backoff_max must be at least backoff_min");
  if (options.peers_max == 0 || options.devices_max == 0 || options.device_bytes_per_second == 0 ||
      options.handshakes_max == 0) {
    return bad("peers_max, devices_max, device_bytes_per_second and handshakes_max must be above zero");
  }
  if (options.device_changes_per_second == 0) return bad("device_changes_per_second must be above zero");
  if (auto addresses = check_addresses(options); !addresses)
    return tl::unexpected(std::move(addresses.error()));
  if (auto urls = dials_urls(options) ? check_urls(options) : Result<void>(); !urls)
    return tl::unexpected(std::move(urls.error()));
  if (options.security.takes_logins() && !options.attach.empty())
    return bad("only a hub checks the tokens of users, and this is a device");
  if (options.security.takes_logins() && options.security.certificate.empty())
    return bad("a hub needs a certificate before users can send it their tokens");
  if (const Security& security = options.security;
      !security.enabled() && (!security.policy.empty() || !security.tokens.empty() || security.access))
    return bad(
        "a policy would bind nobody, because peers and callers prove no name here: add certificates, or a "
        "daemon's tokens or logins; --dev is enough to try it");
  if (const std::string& grants = options.security.grants;
      !grants.empty() && (!is_agreed(grants) || grants == agreed_prefix || grants.size() > 255 ||
                          grants.find('*') != std::string::npos || grants.starts_with("agreed/syncline.")))
    return bad("grants must name an agreed keyspace of their own, such as agreed/grants, not " + grants);
  if (tuning_of(options).seed == 0 && os::fill_random(&tune(options).seed, sizeof(std::uint64_t)) != 0) {
    return failure(Errc::network, "the system has no random numbers");
  }
  return options;
}

Result<void> check_rules_bind(const NodeOptions& options) {
  const Security& security = options.security;
  const bool has_only_secret = !security.secret.empty() && security.certificate.empty();
  if (security.rules.empty() || (security.enabled() && !has_only_secret) || !options.attach.empty())
    return {};
  const auto file = read_rules_file(security.rules);
  if (!file) return tl::unexpected(file.error());
  if (!WriteTerms(*file, {}).file()) return {};
  const auto has_roles = [](const RulesSection& section) { return !section.roles.empty(); };
  // Beside hubs with logins, a hub needs their file to keep the roles.
  if (has_only_secret && !options.join.empty() && std::ranges::any_of((*file)->sections(), has_roles))
    return {};
  return bad("the write rules in " + security.rules +
             " would bind nobody, because peers and callers prove no name here: add certificates, or a "
             "daemon's tokens or logins; --dev is enough to try them");
}

Result<std::shared_ptr<const TlsContext>> read_security(const NodeOptions& options) {
  if (!options.security.enabled() && !dials_urls(options)) return nullptr;
  auto tls = dials_urls(options) ? TlsContext::read_for_urls(options.security, options.cluster)
                                 : TlsContext::read(options.security, options.cluster);
  if (!tls || !(*tls)->identity().is_device || !options.attach.empty()) return tls;
  const std::string proof = !options.security.certificate.empty()
                                ? options.security.certificate + " is the certificate of a device"
                                : "a node with a token is a device";
  return bad(proof + ": set attach, and neither listen nor join");
}

Result<std::string> proxy_for(const NodeOptions& options, const std::string& url) {
  if (!options.choose_proxy) return options.proxy;
  auto chosen = options.choose_proxy(url);
  if (!chosen) return failure(Errc::network, "the app chose no proxy: " + chosen.error().detail);
  if (chosen->empty()) return chosen;
  if (const auto parsed = parse_proxy(*chosen); !parsed)
    return failure(Errc::network, "the app chose an unusable proxy: " + parsed.error().detail);
  if (!options.insecure_plaintext && url.starts_with("ws://"))
    return failure(Errc::network,
                   "a proxy could read the link to " + url + ": use wss://, or choose no proxy");
  return chosen;
}

Result<std::string> shortest_form(std::string_view address) {
  const auto text_of = [](const auto& parsed) { return to_string(parsed); };
  return is_url(address) ? parse_hub_url(address).map(text_of) : parse_address(address).map(text_of);
}

Result<std::string> check_hub_url(std::string_view text, bool allows_plaintext) {
  if (!is_url(text)) return bad("a device attaches either to URLs or to addresses, not to both");
  const auto url = parse_hub_url(text);
  if (!url) return tl::unexpected(url.error());
  const auto number = numeric(url->address);
  const bool is_here = number ? is_loopback(*number) : url->address.host == "localhost";
  if (url->is_encrypted || is_here || allows_plaintext) return to_string(*url);
  return bad(to_string(*url) + " isn't on this machine, and isn't encrypted: use wss://");
}

Result<Address> check_join(const std::string& address, bool may_leave_machine) {
  if (is_url(address)) return bad("only a device can dial a URL, and only if all its hubs have one");
  auto parsed = parse_address(address);
  if (!parsed) return parsed;
  if (parsed->port == 0) return bad("address \"" + address + "\" needs a port to dial");
  if (const auto number = numeric(*parsed)) {
    if (auto allowed = check_other_machine(*number, may_leave_machine); !allowed) {
      return tl::unexpected(std::move(allowed.error()));
    }
  }
  return parsed;
}

}  // namespace syncline
