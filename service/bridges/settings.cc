#include "service/bridges/settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/core.h>
#include <xxhash.h>

#include <algorithm>

#include "net/text/saved_text.h"
#include "service/bridges/connector.h"
#include "service/bridges/postgres_settings.h"
#include "service/config/config_table.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

constexpr std::size_t bridges_max = 100;
constexpr std::size_t bridge_name_bytes_max = 255;

constexpr BridgeKind bridge_kinds[] = {{"kafka-export", BridgeSystem::kafka, BridgeRole::topic_export},
                                       {"kafka-import", BridgeSystem::kafka, BridgeRole::topic_import},
                                       {"etcd-mirror", BridgeSystem::etcd, BridgeRole::mirror},
                                       {"etcd-order", BridgeSystem::etcd, BridgeRole::order},
                                       {"zookeeper-mirror", BridgeSystem::zookeeper, BridgeRole::mirror},
                                       {"zookeeper-order", BridgeSystem::zookeeper, BridgeRole::order},
                                       {"consul-mirror", BridgeSystem::consul, BridgeRole::mirror},
                                       {"consul-order", BridgeSystem::consul, BridgeRole::order},
                                       {"postgres", BridgeSystem::postgres, BridgeRole::tables}};

ConfigTable::Words options_of_kind(const BridgeKind& kind) {
  if (kind.system == BridgeSystem::postgres)
    return {"kind",
            "name",
            "servers",
            "database",
            "user",
            "password-file",
            "write-role",
            "authority",
            "certificate",
            "key",
            "timeout",
            "check-period",
            "retry-max",
            "table",
            "before-edit",
            "confirm",
            "insecure-plaintext"};
  ConfigTable::Words words = {"kind", "name", "keyspace", "servers", "timeout", "insecure-plaintext"};
  const auto add = [&](bool applies, const ConfigTable::Words& more) {
    if (applies) words.insert(words.end(), more.begin(), more.end());
  };
  const bool is_kafka = kind.system == BridgeSystem::kafka;
  const bool is_consul = kind.system == BridgeSystem::consul;
  const bool is_zookeeper = kind.system == BridgeSystem::zookeeper;
  add(!is_kafka && !is_zookeeper, {"prefix", "authority", "certificate", "key"});
  add(is_zookeeper, {"path"});
  add(is_consul, {"token-file"});
  add(!is_consul, {"user", "password-file"});
  add(!is_kafka, {"check-period"});
  add(is_kafka, {"topic", "settings", "setting-files"});
  add(kind.role != BridgeRole::order, {"retry-max", "confirm"});
  add(kind.role == BridgeRole::order, {"trim-period"});
  add(kind.role == BridgeRole::order && is_zookeeper, {"acl"});
  add(kind.role == BridgeRole::mirror && (is_consul || is_zookeeper), {"skip-forbidden"});
  add(kind.role == BridgeRole::topic_export, {"places", "allow-expiry"});
  add(kind.role == BridgeRole::topic_import, {"prefix", "format", "skip-bad-messages"});
  return words;
}

BridgeKind kind_in(const ConfigTable& table, const std::vector<BridgeSystem>& built) {
  ConfigTable::Words names;
  for (const BridgeKind& kind : bridge_kinds) names.push_back(kind.name);
  table.require({"kind"});
  const std::string name = table.choice("kind", names).value_or("");
  const BridgeKind kind = bridge_kinds[std::find(names.begin(), names.end(), name) - names.begin()];
  if (std::find(built.begin(), built.end(), kind.system) != built.end()) return kind;
  const std::string system = name.substr(0, name.find('-'));
  const char* const package = kind.system == BridgeSystem::kafka       ? "librdkafka-dev"
                              : kind.system == BridgeSystem::zookeeper ? "libzookeeper-mt-dev"
                              : kind.system == BridgeSystem::postgres  ? "libpq-dev"
                                                                       : "libcurl4-openssl-dev";
  throw table.wrong("kind", fmt::format("\"{}\" can't run, because this program was built without the bridge "
                                        "to {}: install {}, and build it with -DSYNCLINE_{}=ON",
                                        name, system, package, absl::AsciiStrToUpper(system)));
}

std::string name_in(const ConfigTable& table, std::string_view key, const std::string& otherwise) {
  std::string name = table.text(key).value_or(otherwise);
  if (name.empty() || name.size() > bridge_name_bytes_max) throw table.wrong(key, "needs 1 to 255 bytes");
  return name;
}

std::string keyspace_in(const ConfigTable& table, std::string_view key, const std::string& otherwise) {
  std::string name = name_in(table, key, otherwise);
  if (name.starts_with("syncline.") || has_votes(name))
    throw table.wrong(key, "begins with syncline. or votes/, which are reserved: choose another name");
  return name;
}

std::optional<std::chrono::milliseconds> period_in(const ConfigTable& table, std::string_view key,
                                                   std::chrono::minutes longest) {
  const auto period = table.duration(key);
  if (period && (*period < std::chrono::milliseconds(100) || *period > longest))
    throw table.wrong(key, fmt::format("takes 100ms to {}m", longest.count()));
  return period;
}

// No error quotes an address, because it may have a password.
std::vector<std::string> servers_in(const ConfigTable& table, BridgeSystem system) {
  std::vector<std::string> servers = table.texts("servers").value_or(std::vector<std::string>());
  if (servers.empty()) throw table.wrong("servers", "needs at least one address");
  if (system == BridgeSystem::consul && servers.size() > 1)
    throw table.wrong("servers", "takes one address for Consul: that of an agent");
  const bool takes_urls = system == BridgeSystem::etcd || system == BridgeSystem::consul;
  for (std::string& server : servers) {
    if (server.find_first_of("@?#") != std::string::npos)
      throw table.wrong("servers", "must not have a login or a query: put credentials into a file");
    while (server.ends_with('/')) server.pop_back();
    const bool is_url = server.starts_with("http://") || server.starts_with("https://");
    const bool has_gap = std::any_of(server.begin(), server.end(), [](unsigned char c) { return c <= ' '; });
    if (has_gap || is_url != takes_urls || server.empty() ||
        (system == BridgeSystem::zookeeper && !absl::StrContains(server, ':')))
      throw table.wrong("servers", takes_urls ? "takes addresses like http://HOST:PORT or https://HOST:PORT"
                                              : "takes addresses like HOST:PORT");
  }
  return servers;
}

std::string credential_file_in(const ConfigTable& table, std::string_view key, Lines lines) {
  const auto file = table.path(key);
  if (!file) return {};
  if (const auto read = read_credential(*file, lines); !read)
    throw table.wrong(key, "is wrong: " + read.error().detail);
  return *file;
}

std::string pem_file_in(const ConfigTable& table, std::string_view key) {
  const auto file = table.path(key);
  if (!file) return {};
  if (const auto read = read_saved("the file", *file); !read)
    throw table.wrong(key, "is wrong: " + read.error().detail);
  return *file;
}

void read_login(const ConfigTable& table, BridgeSettings& bridge) {
  bridge.user = table.text("user").value_or("");
  // PostgreSQL also takes a certificate, or the user of a local socket.
  if (!bridge.user.empty() && !table.has("password-file") && bridge.kind.system != BridgeSystem::postgres)
    throw table.wrong("user", "needs password-file");
  if (bridge.user.empty() && table.has("password-file")) throw table.wrong("password-file", "needs user");
  bridge.secret_file =
      credential_file_in(table, table.has("token-file") ? "token-file" : "password-file", Lines::one);
  if (table.has("certificate") && !table.has("key")) throw table.wrong("certificate", "needs key");
  bridge.authority = pem_file_in(table, "authority");
  bridge.certificate = pem_file_in(table, "certificate");
  bridge.key = pem_file_in(table, "key");
}

bool is_secret_property(std::string_view name) {
  return name.ends_with("password") || name.ends_with("secret") || name == "ssl.key.pem" ||
         name == "sasl.oauthbearer.config" || name == "sasl.jaas.config";
}

void read_properties(const ConfigTable& table, BridgeSettings& bridge) {
  const auto check = [](const ConfigTable& from, const std::string& name, const std::string& value) {
    if (name == "bootstrap.servers" || name == "metadata.broker.list")
      throw from.wrong(name, "is set by the option servers");
    if (const auto good = check_property(name, value); !good) throw from.wrong(name, good.error().detail);
  };
  const ConfigTable plain = table.table("settings").value_or(ConfigTable());
  for (const std::string& name : plain.keys()) {
    if (is_secret_property(name))
      throw plain.wrong(name, "is a credential: put it into a file, and name that in setting-files");
    check(plain, name, bridge.properties[name] = plain.text(name).value_or(""));
  }
  const ConfigTable files = table.table("setting-files").value_or(ConfigTable());
  for (const std::string& name : files.keys()) {
    const std::string& file = bridge.property_files[name] = credential_file_in(files, name, Lines::many);
    check(files, name, read_credential(file, Lines::many).value_or(""));
  }
  // Otherwise librdkafka ignores the login.
  const auto protocol = bridge.properties.find("security.protocol");
  if (!bridge.user.empty() &&
      (protocol == bridge.properties.end() || !absl::StartsWithIgnoreCase(protocol->second, "sasl_")))
    throw table.wrong("user", R"(needs "security.protocol" = "sasl_ssl" or "sasl_plaintext" in settings)");
}

void read_topic(const ConfigTable& table, BridgeSettings& bridge) {
  table.require({"topic"});
  bridge.topic = name_in(table, "topic", "");
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  if (!std::all_of(bridge.topic.begin(), bridge.topic.end(), is_allowed))
    throw table.wrong("topic", "takes only letters, digits, '.', '_' and '-'");
  bridge.places = keyspace_in(table, "places", bridge.places);
  if (bridge.kind.role == BridgeRole::topic_export &&
      (bridge.places == bridge.keyspace || is_agreed(bridge.places)))
    throw table.wrong("places", "needs an ordinary keyspace other than the exported one");
  bridge.allows_expiry = table.flag("allow-expiry").value_or(false);
  bridge.stores_text = table.choice("format", {"json", "text"}) == "text";
  bridge.skips_bad_messages = table.flag("skip-bad-messages").value_or(false);
  read_properties(table, bridge);
}

BridgeSettings bridge_in(const ConfigTable& table, const std::vector<BridgeSystem>& built) {
  BridgeSettings bridge{.kind = kind_in(table, built)};
  const BridgeRole role = bridge.kind.role;
  table.allow_only(options_of_kind(bridge.kind));
  const bool has_tables = role == BridgeRole::tables;
  table.require({has_tables ? "database" : "keyspace", "servers"});
  if (!has_tables) bridge.keyspace = keyspace_in(table, "keyspace", "");
  if (role == BridgeRole::order && !is_agreed(bridge.keyspace))
    throw table.wrong("keyspace", "must begin with agreed/, because only such a keyspace has an order");
  if ((role == BridgeRole::mirror || role == BridgeRole::topic_import) && is_agreed(bridge.keyspace))
    throw table.wrong("keyspace", "must not begin with agreed/, because this bridge writes without voters");
  bridge.name = name_in(table, "name", has_tables ? name_in(table, "database", "") : bridge.keyspace);
  bridge.servers = servers_in(table, bridge.kind.system);
  bridge.allows_plaintext = table.flag("insecure-plaintext").value_or(false);
  bridge.prefix = table.text("prefix");
  if (const auto path = table.text("path")) {
    if (!path->starts_with('/') || (path->ends_with('/') && (*path != "/" || role == BridgeRole::order)))
      throw table.wrong("path", "takes the path of a node, like /shop");
    bridge.prefix = path;
  }
  bridge.acl = table.texts("acl").value_or(std::vector<std::string>());
  bridge.skips_forbidden = table.flag("skip-forbidden").value_or(false);
  bridge.confirm = table.text("confirm").value_or("");
  bridge.timeout = period_in(table, "timeout", std::chrono::minutes(10));
  bridge.check_period =
      period_in(table, "check-period", has_tables ? std::chrono::days(365) : std::chrono::minutes(10));
  bridge.retry_max = period_in(table, "retry-max", std::chrono::hours(1));
  bridge.trim_period = period_in(table, "trim-period", std::chrono::days(30));
  read_login(table, bridge);
  if (bridge.kind.system == BridgeSystem::zookeeper && absl::StrContains(bridge.user, ':'))
    throw table.wrong("user", "must not have a colon");
  if (bridge.kind.system == BridgeSystem::kafka) read_topic(table, bridge);
  if (has_tables) read_postgres(table, bridge);
  if (role != BridgeRole::order) return bridge;
  BridgeSettings trial = bridge;
  trial.allows_plaintext = true;  // That mistake stops only the bridge, and not its hub.
  const auto order = Credentials::read(trial).and_then(
      [&](const Credentials& credentials) { return open_order(trial, credentials); });
  if (!order) throw table.wrong(table.has("acl") ? "acl" : "kind", "is wrong: " + order.error().detail);
  return bridge;
}

bool fills_keyspace(const BridgeSettings& bridge) { return bridge.kind.role != BridgeRole::topic_export; }

// Returns whether `other` writes to a keyspace that `judge` makes equal to tables.
bool disturbs_judge(const BridgeSettings& other, const BridgeSettings& judge) {
  if (other.kind.role == BridgeRole::topic_export) return judge.judges(other.places);
  return judge.judges(other.keyspace) ||
         std::ranges::any_of(other.judged, [&](const std::string& prefix) { return judge.judges(prefix); });
}

void refuse_conflict(const ConfigTable& table, const BridgeSettings& bridge, const BridgeSettings& earlier) {
  if (disturbs_judge(bridge, earlier) || disturbs_judge(earlier, bridge))
    throw table.wrong("kind",
                      fmt::format("would share keyspaces with the bridge \"{}\": let their names begin "
                                  "differently",
                                  earlier.name));
  if (bridge.keyspace == earlier.keyspace) {
    const bool has_mirror = bridge.kind.role == BridgeRole::mirror || earlier.kind.role == BridgeRole::mirror;
    if (bridge.job_key() == earlier.job_key() ||
        (has_mirror && fills_keyspace(bridge) && fills_keyspace(earlier)))
      throw table.wrong("keyspace", fmt::format("already has the bridge \"{}\", and the two would disturb "
                                                "each other: choose another keyspace",
                                                earlier.name));
    if (!bridge.topic.empty() && bridge.topic == earlier.topic && bridge.servers == earlier.servers)
      throw table.wrong("topic", "is both exported and imported for this keyspace, which would never end");
  }
  if (bridge.name == earlier.name)
    throw table.wrong("name",
                      fmt::format("must differ, because another bridge is named \"{}\"", bridge.name));
}

ElectionSettings election_in(const ConfigTable& table) {
  table.allow_only({"keyspace", "lease"});
  ElectionSettings election{.is_named = true};
  election.keyspace = name_in(table, "keyspace", election.keyspace);
  if (!is_agreed(election.keyspace)) throw table.wrong("keyspace", "must begin with agreed/");
  election.lease = table.duration("lease").value_or(election.lease);
  if (election.lease < std::chrono::seconds(1) || election.lease > std::chrono::minutes(10))
    throw table.wrong("lease", "takes 1s to 10m");
  return election;
}

}  // namespace

bool BridgeSettings::judges(std::string_view its_name) const {
  return std::ranges::any_of(judged, [&](const std::string& prefix) { return its_name.starts_with(prefix); });
}

std::string BridgeSettings::job_key(const std::vector<std::string>& held) const {
  if (kind.role == BridgeRole::tables) {
    std::string served;
    for (const std::string& prefix : judged)
      for (const std::string& own : held)
        if (own.starts_with(prefix) || prefix.starts_with(own))
          served.append(std::max(own, prefix)).push_back('\0');
    return fmt::format("postgres/{:016x}", XXH3_64bits(served.data(), served.size()));
  }
  if (topic.empty()) return "mirror/" + keyspace;
  return fmt::format("{}/{}/{}", kind.name, topic, keyspace);
}

BridgesSettings read_bridges(const ConfigTable& root, bool is_device,
                             const std::vector<BridgeSystem>& built) {
  BridgesSettings all;
  for (const ConfigTable& table : root.tables("bridge")) {
    if (all.bridges.size() == bridges_max)
      throw table.wrong("kind",
                        fmt::format("adds one bridge too many: a daemon has at most {}", bridges_max));
    BridgeSettings bridge = bridge_in(table, built);
    if (is_device && bridge.kind.role != BridgeRole::order)
      throw table.wrong("kind", "runs only on hubs, but this daemon is a device: use join instead of attach");
    for (const BridgeSettings& earlier : all.bridges) refuse_conflict(table, bridge, earlier);
    all.bridges.push_back(std::move(bridge));
  }
  if (const auto table = root.table("election")) {
    if (is_device) throw root.wrong("election", "is only for hubs, but this daemon is a device");
    all.election = election_in(*table);
  }
  return all;
}

}  // namespace syncline::service
