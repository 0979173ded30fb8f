#include "service/cli/serve_options.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "net/peers/check_options.h"
#include "net/peers/roster.h"
#include "net/profile.h"
#include "net/text/saved_text.h"
#include "net/tls/tls_context.h"
#include "service/access/gate.h"
#include "service/access/peer_port.h"
#include "service/cli/commands.h"
#include "service/cli/login_options.h"
#include "service/cli/test_timers.h"
#include "service/data/duration.h"
#include "service/http/server.h"
#include "sync/replica/judged_keyspaces.h"

namespace syncline::service {
namespace {

// Refuses a malformed address here, where its option is known.
void check_address_option(const CommandLine& line, std::string_view option, const std::string& address) {
  if (address.empty()) return;
  if (const auto form = shortest_form(address); !form)
    throw line.wrong(option, "is wrong: " + form.error().detail);
}

std::size_t peers_max_of(const CommandLine& line) {
  constexpr std::uint32_t most = 65'536;
  std::uint32_t count = 0;
  if (absl::SimpleAtoi(line.option("peers-max"), &count) && count >= 1 && count <= most) return count;
  throw line.wrong("peers-max",
                   fmt::format("takes a number from 1 to {}, not {}", most, line.option("peers-max")));
}

// Returns 0 without the option.
milliseconds device_interval_of(const CommandLine& line, const std::string& option, const std::string& most) {
  if (!line.has(option)) return milliseconds(0);
  if (line.values("attach").empty()) throw line.wrong(option, "is for devices, and needs --attach");
  const milliseconds interval = parse_duration("--" + option, line.option(option));
  if (interval <= parse_duration("--" + option, most)) return interval;
  throw line.wrong(option, fmt::format("takes at most {}, not {}", most, line.option(option)));
}

milliseconds bootstrap_after_of(const CommandLine& line) {
  const std::string text = line.option("bootstrap-after");
  if (text == "never") return NodeOptions::never;
  try {
    return parse_duration("--bootstrap-after", text);
  } catch (const Refusal&) {
    throw line.wrong("bootstrap-after", fmt::format("takes never, or a duration like 30s, not \"{}\"", text));
  }
}

// Returns the options that --profile stands for. The daemon's own flags give the names and addresses.
ProfileOptions profile_of(const CommandLine& line) {
  const std::string name = line.option("profile");
  const ServiceProfile profile{.has_lasting_hub = line.has("has-lasting-hub")};
  if (name == "instance") return instance_options(profile);
  if (name == "lasting-hub") return lasting_hub_options(profile, {});
  if (line.has("profile"))
    throw line.wrong("profile", fmt::format("takes instance or lasting-hub, not \"{}\"", name));
  if (profile.has_lasting_hub) throw line.wrong("has-lasting-hub", "needs --profile instance");
  return {.replica = {.hold = {""}}};
}

// A variable or the configuration file may turn a switch of the profile off.
bool switch_of(const CommandLine& line, std::string_view name, bool in_profile) {
  const char* const variable = std::getenv(Option{.name = name}.variable().c_str());
  const bool is_named = line.config().has(name) || (variable != nullptr && *variable != '\0');
  return line.has(name) || (in_profile && !is_named);
}

NodeTags tags_of(const CommandLine& line) {
  NodeTags tags;
  for (const std::string& tag : line.list("tags")) {
    const std::size_t equals = tag.find('=');
    if (equals == std::string::npos || !tags.emplace(tag.substr(0, equals), tag.substr(equals + 1)).second)
      throw line.wrong("tags", "takes NAME=VALUE, and each name only once");
  }
  if (const auto good = check_tags(tags); !good) throw line.wrong("tags", "is wrong: " + good.error().detail);
  return tags;
}

NodeOptions node_options_of(const CommandLine& line) {
  NodeOptions node = profile_of(line).node;
  node.cluster = line.option("cluster", "default");
  node.listen = line.option("listen", line.values("attach").empty() ? "127.0.0.1:7946" : "");
  node.advertise = line.option("advertise");
  // A variable of the shell that isn't set must not turn a protection off.
  for (const char* const name : {"secret", "authority", "certificate", "tokens", "jwt-keys", "policy"})
    if (line.has(name) && line.option(name).empty()) throw line.wrong(name, "is empty: name a file");
  node.security = {.secret = line.option("secret"),
                   .authority = line.option("authority"),
                   .certificate = line.option("certificate"),
                   .key = line.option("key"),
                   .token = line.option("token-file"),
                   .tokens = line.option("tokens"),
                   .policy = line.option("policy"),
                   .user = line.option("user"),
                   .rules = line.option("rules"),
                   .grants = line.option("grants")};
  node.proxy = line.option("proxy");
  shorten_timers(node);
  node.devices_max += ServerOptions().connections_max;  // Each connection may be a device's WebSocket.
  if (line.has("user") && !line.has("token-file")) throw line.wrong("user", "needs --token-file");
  for (const std::string& host : line.list("join")) node.join.push_back(with_port(host));
  for (const std::string& host : line.list("attach"))
    node.attach.push_back(is_url(host) ? host : with_port(host));
  if (line.has("peers-max")) node.peers_max = peers_max_of(line);
  node.ephemeral = switch_of(line, "ephemeral", node.ephemeral);
  node.reuse_ids = switch_of(line, "reuse-ids", node.reuse_ids);
  if (line.has("forget-after"))
    node.forget_after = parse_duration("--forget-after", line.option("forget-after"));
  if (node.forget_after.count() <= 0) throw line.wrong("forget-after", "takes a duration above zero");
  if (line.has("bootstrap-after")) node.bootstrap_after = bootstrap_after_of(line);
  node.push_interval = device_interval_of(line, "push-interval", "1s");
  node.idle_interval = device_interval_of(line, "idle-interval", "18h");
  if (line.has("rebalance-interval"))
    node.rebalance_interval = device_interval_of(line, "rebalance-interval", "24h");
  node.resolve_timeout = resolve_timeout_of(line);
  node.tags = tags_of(line);
  node.watch_nodes = line.has("watch-nodes");
  if (node.ephemeral && !read_bridges(line.config(), !node.attach.empty()).bridges.empty())
    throw line.wrong(line.has("ephemeral") ? "ephemeral" : "profile",
                     "allows no bridges, because their election needs voters: run them on lasting hubs");
  check_address_option(line, "advertise", node.advertise);
  const std::map<std::string_view, std::vector<std::string>> by_option = {
      {"listen", {node.listen}}, {"join", node.join}, {"attach", node.attach}};
  for (const auto& [option, addresses] : by_option) {
    for (const std::string& text : addresses) {
      check_address_option(line, option, text);
      const auto address = parse_address(text);
      if (address && !is_this_machine(address->host) && !node.security.enabled() && !line.has("dev"))
        throw line.wrong(option, text +
                                     " isn't loopback and there is no encryption: make a file with "
                                     "syncline-keys secret, and pass it as --secret");
    }
  }
  return node;
}

// Reads the files of --tables. The name of a file, up to its first dot, names its tables.
std::map<std::string, Declaration> declarations_of(const CommandLine& line) {
  std::map<std::string, Declaration> declarations;
  for (const std::string& file : line.list("tables")) {
    std::string name = std::filesystem::path(file).filename();
    name.resize(std::min(name.find('.'), name.size()));
    const auto bytes = read_saved("the declaration of tables", file);
    if (!bytes) throw with_config_lines(line, bytes.error());
    const auto text = decode_saved_json(*bytes);
    auto declaration = text ? Declaration::from_json(*text) : tl::unexpected(text.error());
    if (!declaration) throw Refusal(declaration.error().code, file + ": " + declaration.error().detail);
    if (!declarations.emplace(name, *std::move(declaration)).second)
      throw with_config_lines(
          line, {Errc::invalid_argument,
                 fmt::format("two files of --tables declare the tables \"{}\": rename {}", name, file)});
  }
  return declarations;
}

std::string rules_of(const CommandLine& line) {
  if (!line.has("rules")) return {};
  const auto file = read_rules_file(line.option("rules"));
  if (!file) throw with_config_lines(line, file.error());
  const auto expires = [](const RulesSection& section) { return !section.expire.empty(); };
  return std::string(std::ranges::any_of((*file)->sections(), expires) ? (*file)->text() : "");
}

milliseconds query_time_of(const CommandLine& line) {
  const milliseconds time = parse_duration("--query-timeout", line.option("query-timeout", "1s"));
  if (time.count() > 0 && time <= std::chrono::minutes(5)) return time;
  throw line.wrong("query-timeout", "takes 1ms to 5m, not " + line.option("query-timeout"));
}

// A browser sends an origin without a path, so any other text would silently match no page.
std::vector<std::string> origins_of(const CommandLine& line) {
  std::vector<std::string> origins = line.list("allow-origin");
  for (const std::string& origin : origins) {
    const std::size_t host = origin.find("://");
    const bool is_origin = host != std::string::npos && origin.find('/', host + 3) == std::string::npos;
    if (!is_origin && origin != "null" && line.is_from_file("allow-origin"))
      throw line.wrong("allow-origin",
                       fmt::format("takes origins like https://shop.example, not \"{}\"", origin));
  }
  return origins;
}

bool has_whole_word(std::string_view text, std::string_view word) {
  const auto is_letter = [&](std::size_t at) {
    return at < text.size() && (absl::ascii_isalnum(static_cast<unsigned char>(text[at])) || text[at] == '/');
  };
  // A dot joins the parts of a name like keys.json, unless it ends the sentence.
  const auto continues = [&](std::size_t at, std::size_t next) {
    return is_letter(at) || (at < text.size() && text[at] == '.' && is_letter(next));
  };
  for (std::size_t at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1))
    if (!continues(at - 1, at - 2) && !continues(at + word.size(), at + word.size() + 1)) return true;
  return false;
}

// Policies and tables end a prefix with a star, so these options take one, too.
std::vector<std::string> prefixes_of_option(const CommandLine& line, std::string_view option) {
  std::vector<std::string> prefixes = line.list(option);
  for (std::string& prefix : prefixes)
    if (prefix.ends_with('*')) prefix.pop_back();
  return prefixes;
}

}  // namespace

ServiceOptions service_options_of(const CommandLine& line) {
  check_address_option(line, "http", line.option("http"));
  ServiceOptions options{.node = node_options_of(line),
                         .http = line.option("http", "127.0.0.1:7947"),
                         .certificate = line.option("http-certificate"),
                         .key = line.option("http-key"),
                         .origins = origins_of(line),
                         .folder = line.option("data", default_folder),
                         .behind_proxy = line.has("behind-proxy") || line.has("behind-remote-proxy"),
                         .tables = declarations_of(line),
                         .query_time_max = query_time_of(line),
                         .sql_for_users = line.has("sql-for-users"),
                         .bridges = read_bridges(line.config(), !line.values("attach").empty()),
                         .rules = rules_of(line),
                         .logins = login_options_of(line),
                         .dev = line.has("dev"),
                         .proxy_is_remote = line.has("behind-remote-proxy")};
  if (!line.has("listen") && takes_no_peers(options)) options.node.listen.clear();
  return options;
}

ReplicaOptions replica_options_of(const CommandLine& line) {
  std::uint32_t mebibytes = 0;
  if (!absl::SimpleAtoi(line.option("memory-mib", "256"), &mebibytes) || mebibytes < 8)
    throw line.wrong("memory-mib", "takes a number from 8 on, not " + line.option("memory-mib"));
  std::vector<std::string> judged = prefixes_of_option(line, "judged");
  for (const BridgeSettings& bridge : read_bridges(line.config(), !line.values("attach").empty()).bridges)
    judged.insert(judged.end(), bridge.judged.begin(), bridge.judged.end());
  if (const auto checked = check_judged_prefixes(judged); !checked)
    throw line.wrong("judged", "is wrong: " + checked.error().detail);
  ReplicaOptions replica = profile_of(line).replica;
  replica.path = line.option("data", default_folder) + "/replica.db";
  replica.memory_bytes = std::size_t{mebibytes} << 20;
  if (line.has("keyspaces")) replica.hold = prefixes_of_option(line, "keyspaces");
  replica.judged = std::move(judged);
  return replica;
}

// The library knows no lines, but its errors name the value or the option that is wrong.
Refusal with_config_lines(const CommandLine& line, const Error& error) {
  std::string by_value;
  std::string by_name;
  for (const std::string& name : line.config().keys()) {
    // The options of the log never reach the library, and their values are common words.
    if (!line.is_from_file(name) || name.starts_with("log-")) continue;
    const std::string place = fmt::format("; see {} in {}", name, line.config().place(name));
    const std::vector<std::string> values = line.values(name);
    const bool has_name = has_whole_word(error.detail, name.substr(0, name.find('-')));
    // Unlike a file's name or an address, a value such as "hub" may be any word of the message.
    const auto is_named = [&](const std::string& value) {
      const bool is_distinct = value.find_first_of("./:") != value.npos || error.detail.starts_with(value);
      return value.size() > 2 && (is_distinct || has_name) && has_whole_word(error.detail, value);
    };
    if (std::any_of(values.begin(), values.end(), is_named)) by_value += place;
    if (has_name) by_name += place;
  }
  return {error.code, error.detail + (by_value.empty() ? by_name : by_value)};
}

}  // namespace syncline::service
