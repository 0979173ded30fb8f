// What the configuration file says about bridges. docs/bridges/daemon.md lists the options.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bridges/postgres/postgres.h"

namespace syncline::service {

class ConfigTable;

enum class BridgeSystem { kafka, etcd, zookeeper, consul, postgres };
enum class BridgeRole { mirror, order, topic_export, topic_import, tables };

struct BridgeKind {
  std::string_view name;  // Such as "etcd-mirror".
  BridgeSystem system{};
  BridgeRole role{};
};

// Has the names of files, and never a credential. An empty optional means the default of the bridge.
struct BridgeSettings {
  BridgeKind kind;
  std::string name;
  std::string keyspace;  // For PostgreSQL, the first of `judged`.
  std::vector<std::string> servers;
  std::optional<std::string> prefix;  // For ZooKeeper, the path.

  std::string user;
  std::string secret_file;  // Has the password, or Consul's token.
  std::string authority, certificate, key;
  bool allows_plaintext = false;  // Beyond loopback.
  std::vector<std::string> acl;
  bool skips_forbidden = false;
  std::string confirm;  // Allows one change of the binding.

  std::optional<std::chrono::milliseconds> timeout, check_period, retry_max, trim_period;

  std::string topic;
  std::string places = "kafka-places";
  std::map<std::string, std::string> properties;      // Of librdkafka.
  std::map<std::string, std::string> property_files;  // The files with the values of further properties.
  bool stores_text = false;                           // Otherwise an import stores JSON documents.
  bool skips_bad_messages = false;
  bool allows_expiry = false;

  PostgresOptions postgres{};         // Without the password.
  std::vector<std::string> judged{};  // What the keyspaces of its tables begin with.

  // Returns the key of the job's lease. It names what the job writes, so hubs may use different names. Hubs
  // that hold different prefixes share a database among them.
  std::string job_key(const std::vector<std::string>& held = {""}) const;
  // Returns whether this bridge to PostgreSQL judges the keyspace's edits.
  bool judges(std::string_view its_name) const;
  // Returns the keyspaces that the bridge reads or writes, apart from those that it judges.
  std::vector<std::string> keyspaces() const {
    if (kind.role == BridgeRole::tables) return {};
    if (kind.role == BridgeRole::topic_export) return {keyspace, places};
    return {keyspace};
  }
};

struct ElectionSettings {
  static constexpr std::string_view usual_keyspace = "agreed/syncline.bridges";

  std::string keyspace{usual_keyspace};
  std::chrono::milliseconds lease = std::chrono::seconds(10);
  bool is_named = false;  // The file has an [election], so the daemon votes even without a job.

  // Returns whether the daemons found the keyspace and name its voters. Otherwise the operator does.
  bool is_managed() const { return keyspace.starts_with(usual_keyspace); }
};

struct BridgesSettings {
  std::vector<BridgeSettings> bridges;
  ElectionSettings election;
};

// Returns the systems whose bridges are linked into this program.
std::vector<BridgeSystem> built_systems();

// Reads each [[bridge]] and the [election], and checks their files. Connects to nothing. Throws a Refusal
// that names the line.
BridgesSettings read_bridges(const ConfigTable& root, bool is_device,
                             const std::vector<BridgeSystem>& built = built_systems());

}  // namespace syncline::service
