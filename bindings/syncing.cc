// The C functions for nodes and links.
#include <algorithm>

#include "bindings/call.h"
#include "bindings/dial_callbacks.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/options.h"
#include "net/crypto/identity.h"
#include "net/logins.h"
#include "net/node.h"
#include "store/open/peer_link.h"

using namespace syncline;
using namespace syncline::bindings;

struct sl_link {
  std::shared_ptr<Replica> replica;
  std::unique_ptr<Replica::Link> link;
};

namespace {

JwtProvider parse_provider(Options& given) {
  JwtProvider provider;
  given.read("name", provider.name);
  given.read("keys", provider.keys);
  given.read("issuer", provider.issuer);
  given.read("issuer_aliases", provider.issuer_aliases);
  given.read("audiences", provider.audiences);
  given.read("audience_claim", provider.audience_claim);
  given.read("require", provider.require);
  given.read("access_claim", provider.access_claim);
  given.read("algorithms", provider.algorithms);
  given.read("authority", provider.authority);
  given.finish();
  return provider;
}

LoginOptions parse_login_options(Options& given) {
  LoginOptions logins;
  std::vector<Options> providers;
  given.read("jwt_providers", providers);
  for (Options& each : providers) logins.providers.push_back(parse_provider(each));
  given.read("jwt_folder", logins.fetching.folder);
  given.read("jwt_proxy", logins.fetching.proxy);
  given.read("jwt_refresh_ms", logins.fetching.interval);
  return logins;
}

// Takes `bootstrap_after_ms`, or `bootstrap_after` with the text "never".
std::optional<std::chrono::milliseconds> parse_bootstrap_after(Options& given) {
  std::chrono::milliseconds duration{-1};
  std::string word;
  given.read("bootstrap_after_ms", duration);
  given.read("bootstrap_after", word);
  if (word.empty()) return duration.count() < 0 ? std::nullopt : std::optional(duration);
  if (word != "never")
    refuse("the option `bootstrap_after` must be \"never\" or a duration, not \"" + word + "\"");
  if (duration.count() >= 0)
    refuse("give only one of the options `bootstrap_after` and `bootstrap_after_ms`");
  return NodeOptions::never;
}

NodeOptions parse_node_options(sl_text text) {
  Options given(text);
  NodeOptions options = read_profile(given, true).node;
  given.read("cluster", options.cluster);
  given.read("listen", options.listen);
  given.read("advertise", options.advertise);
  given.read("join", options.join);
  given.read("attach", options.attach);
  given.read("keyspaces", options.keyspaces);
  given.read("insecure_plaintext", options.insecure_plaintext);
  given.read("tick_interval_ms", options.tick_interval);
  given.read("idle_interval_ms", options.idle_interval);
  given.read("push_interval_ms", options.push_interval);
  given.read("rebalance_interval_ms", options.rebalance_interval);
  given.read("resolve_timeout_ms", options.resolve_timeout);
  given.read("ephemeral", options.ephemeral);
  given.read("reuse_ids", options.reuse_ids);
  given.read("forget_after_ms", options.forget_after);
  if (const auto after = parse_bootstrap_after(given)) options.bootstrap_after = after;
  given.read("wants_offers", options.session.wants_offers);
  given.read("tags", options.tags);
  given.read("watch_nodes", options.watch_nodes);
  given.read("secret", options.security.secret);
  given.read("authority", options.security.authority);
  given.read("certificate", options.security.certificate);
  given.read("key", options.security.key);
  given.read("token", options.security.token);
  given.read("tokens", options.security.tokens);
  given.read("policy", options.security.policy);
  given.read("rules", options.security.rules);
  given.read("user", options.security.user);
  given.read("grants", options.security.grants);
  given.read("jwt_keys", options.security.jwt.keys);
  given.read("jwt_issuer", options.security.jwt.issuer);
  given.read("jwt_audience", options.security.jwt.audience);
  given.read("jwt_algorithms", options.security.jwt.algorithms);
  given.read("jwt_access_claim", options.security.jwt.access_claim);
  given.read("proxy", options.proxy);
  LoginOptions logins = parse_login_options(given);
  logins.fetching.resolve_timeout = options.resolve_timeout;
  given.finish();
  if (options.security.jwt.enabled())
    logins.providers.push_back(provider_of(std::exchange(options.security.jwt, {})));
  if (!logins.providers.empty()) options.security.check_token = take(JwtLogins::open(logins));
  return options;
}

SessionOptions parse_link_options(sl_text text) {
  SessionOptions options;
  Options given(text);
  given.read("cluster", options.cluster);
  given.read("keyspaces", options.keyspaces);
  given.read("attached", options.attached);
  given.finish();
  return options;
}

}  // namespace

sl_code sl_node_start(sl_replica* replica, sl_text options, sl_node** node) {
  return sl_node_start_with(replica, options, nullptr, nullptr, nullptr, node);
}

sl_code sl_node_start_with(sl_replica* replica, sl_text options, sl_trust_check check_trust,
                           sl_proxy_choice choose_proxy, void* context, sl_node** node) {
  return call([&] {
    sl_node*& out = required(node, "node");
    NodeOptions given = parse_node_options(options);
    add_dial_callbacks(given, check_trust, choose_proxy, context);
    const auto started = std::make_shared<Node>(take(Node::start(unwrap(replica), std::move(given))));
    out = new sl_node{replica->replica, started, replica->nodes.add(started)};
  });
}

sl_code sl_instance_start(sl_text options, sl_replica** replica, sl_node** node) {
  std::string for_replica;
  std::string for_node;
  sl_code code = call([&] {
    required(replica, "replica");
    required(node, "node");
    Json all = parse(options);
    if (!all.is_object()) refuse_text(options, "a JSON object with options");
    Json own = all.value("replica", Json::object());
    if (!own.is_object()) refuse("the option `replica` must be an object with options of sl_open()");
    all.erase("replica");
    all["profile"] = own["profile"] = "instance";
    for_replica = dump(own);
    for_node = dump(all);
  });
  sl_replica* opened = nullptr;
  if (code == sl_ok) code = sl_open({for_replica.data(), for_replica.size()}, &opened);
  if (code == sl_ok) code = sl_node_start(opened, {for_node.data(), for_node.size()}, node);
  if (code == sl_ok) {
    *replica = opened;
  } else {
    sl_close(opened);
  }
  return code;
}

void sl_node_stop(sl_node* node) {
  if (node != nullptr) node->node->stop();
  delete node;
}

uint64_t sl_node_id(sl_node* node) { return node == nullptr ? 0 : node->id; }

Result<void> syncline::bindings::name_device(Replica& device, const std::string& cluster,
                                             const std::string& name) {
  return device.bind_cluster(cluster).and_then([&] { return device.name_writer(name); }).and_then([&] {
    return device.write_as(actors_of(cluster, name));
  });
}

sl_code sl_write_as(sl_replica* replica, sl_text cluster, sl_text name) {
  return call([&] {
    Replica& device = unwrap(replica);
    if (view(name).empty()) refuse("`name` is empty: pass the name of the device, such as user:ada");
    take(name_device(device, std::string(view(cluster)), std::string(view(name))));
  });
}

sl_code sl_connect(sl_replica* replica, sl_text options, void (*wake)(void*), void* context, sl_link** link) {
  return call([&] {
    sl_link*& out = required(link, "link");
    auto connected = unwrap(replica).connect(parse_link_options(options), [wake, context] {
      if (wake != nullptr) wake(context);
    });
    if (const auto error = connected->error()) throw *error;
    out = new sl_link{replica->replica, std::move(connected)};
  });
}

void sl_disconnect(sl_link* link) { delete link; }

sl_code sl_receive(sl_link* link, sl_text bytes) {
  return call([&] { take(required(link, "link").link->receive(view(bytes))); });
}

sl_code sl_send(sl_link* link, sl_bytes* frame) {
  return call([&] {
    sl_bytes& out = required(frame, "frame");
    Replica::Link& sender = *required(link, "link").link;
    if (const auto next = sender.send()) {
      out = copy_out(*next);
    } else if (const auto error = sender.error()) {
      throw *error;
    } else {
      out = copy_out("");
    }
  });
}

sl_code sl_run(sl_link* link, uint32_t* next_ms) {
  return call([&] {
    required(link, "link").link->run();
    if (next_ms == nullptr) return;
    const auto now = link->replica->now().monotonic;
    const auto due = std::clamp(link->link->deadline(), now, now + std::chrono::milliseconds(INT32_MAX));
    *next_ms = static_cast<uint32_t>((due - now).count());
  });
}

sl_code sl_link_status(sl_link* link, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    const Replica::Link& known = *required(link, "link").link;
    out = copy_out(dump({{"established", with_session(known, &Session::established)},
                         {"in_sync", known.in_sync()},
                         {"lacks_changes", with_session(known, &Session::lag).changes}}));
  });
}
