#include "service/bridges/connector.h"

#include <absl/strings/str_join.h>

#include <utility>

#include "bridges/consul/consul.h"
#include "bridges/etcd/etcd.h"
#include "bridges/kafka/kafka.h"
#include "bridges/kafka/property_check.h"
#include "bridges/plaintext.h"
#include "bridges/zookeeper/zookeeper.h"
#include "service/bridges/postgres_health.h"
#include "service/bridges/topic_keys.h"

// The headers need no client library. A discarded `if constexpr` branch needs no definitions either, so all
// builds compile all of this file.
namespace syncline::service {
namespace {

constexpr bool with_kafka = SYNCLINE_WITH_KAFKA != 0;
constexpr bool with_etcd = SYNCLINE_WITH_ETCD != 0;
constexpr bool with_zookeeper = SYNCLINE_WITH_ZOOKEEPER != 0;
constexpr bool with_consul = SYNCLINE_WITH_CONSUL != 0;
constexpr bool with_postgres = SYNCLINE_WITH_POSTGRES != 0;

// Returns the options of any bridge, with the fields that it has.
template <class Options>
Options options_for(const BridgeSettings& bridge, const Credentials& credentials) {
  Options to;
  to.insecure_plaintext = bridge.allows_plaintext;
  if constexpr (requires { to.keyspace; }) to.keyspace = bridge.keyspace;
  if constexpr (requires { to.server; }) {
    to.server = bridge.servers.front();
  } else if constexpr (requires { to.servers = bridge.servers; }) {
    to.servers = bridge.servers;
  } else {
    to.servers = absl::StrJoin(bridge.servers, ",");
  }
  if constexpr (requires { to.prefix; }) to.prefix = bridge.prefix.value_or(to.prefix);
  if constexpr (requires { to.path; }) to.path = bridge.prefix.value_or(to.path);
  if constexpr (requires { to.token; }) to.token = credentials.secret;
  if constexpr (requires { to.user; }) {
    to.user = bridge.user;
    to.password = credentials.secret;
  }
  if constexpr (requires { to.authority; }) {
    to.authority = bridge.authority;
    to.certificate = bridge.certificate;
    to.key = bridge.key;
  }
  if constexpr (requires { to.acl; }) to.acl = bridge.acl;
  if constexpr (requires { to.skip_forbidden; }) to.skip_forbidden = bridge.skips_forbidden;
  if constexpr (requires { to.timeout; }) to.timeout = bridge.timeout.value_or(to.timeout);
  if constexpr (requires { to.session_timeout; })
    to.session_timeout = bridge.timeout.value_or(to.session_timeout);
  if constexpr (requires { to.check_period; })
    to.check_period = bridge.check_period.value_or(to.check_period);
  if constexpr (requires { to.retry_max; }) to.retry_max = bridge.retry_max.value_or(to.retry_max);
  if constexpr (requires { to.confirm; }) to.confirm = bridge.confirm;
  if constexpr (requires { to.places; }) to.places = bridge.places;
  if constexpr (requires { to.allows_expiry; }) to.allows_expiry = bridge.allows_expiry;
  if constexpr (requires { to.topic; }) {
    to.topic = bridge.topic;
    to.settings = credentials.properties;
    to.settings.insert(bridge.properties.begin(), bridge.properties.end());
    if (!bridge.user.empty()) {
      to.settings["sasl.username"] = bridge.user;
      to.settings["sasl.password"] = credentials.secret;
    }
  }
  return to;
}

// `look` returns the health of the bridge.
template <class Bridge, class Look>
Result<std::unique_ptr<Flow>> flow_of(Result<Bridge> started, Look look) {
  class Running final : public Flow {
   public:
    Running(Bridge bridge, Look its_look) : look_(std::move(its_look)), bridge_(std::move(bridge)) {}
    FlowHealth health() const override { return look_(bridge_); }

   private:
    Look look_;
    Bridge bridge_;
  };
  if (!started) return tl::unexpected(started.error());
  return std::unique_ptr<Flow>(std::make_unique<Running>(std::move(*started), std::move(look)));
}

template <class Mirror, class Options>
Result<std::unique_ptr<Flow>> start_mirror(Replica& replica, const BridgeSettings& bridge,
                                           const Credentials& credentials) {
  const auto look = [&replica, began = replica.now().monotonic](const Mirror& mirror) {
    const MirrorStatus status = mirror.status();
    return FlowHealth{status.age && *status.age <= replica.now().monotonic - began,
                      status.error,
                      {{"failures", status.failures},
                       {"updates", status.updates},
                       {"full_reads", status.full_reads},
                       {"oversized", status.too_large}},
                      status.age};
  };
  return flow_of(Mirror::start(replica, options_for<Options>(bridge, credentials)), look);
}

template <class Export>
Result<std::unique_ptr<Flow>> start_export(Replica& replica, const BridgeSettings& bridge,
                                           const Credentials& credentials) {
  const auto look = [began = replica.keyspace(bridge.keyspace).version()](const Export& running) {
    const KafkaExportMetrics metrics = running.metrics();
    // If the topic has everything already, the export finds that out without a round.
    const bool is_current =
        !began.empty() && running.wait_for(began, std::chrono::milliseconds(0)).has_value();
    return FlowHealth{.has_worked = metrics.rounds > 0 || is_current,
                      .error = running.error(),
                      .counts = {{"failures", metrics.failures},
                                 {"messages", metrics.messages},
                                 {"too_large", metrics.too_large}},
                      .pulse = metrics.rounds + metrics.checks};
  };
  return flow_of(Export::start(replica, options_for<KafkaExportOptions>(bridge, credentials)), look);
}

template <class Import>
Result<std::unique_ptr<Flow>> start_import(Replica& replica, const BridgeSettings& bridge,
                                           const Credentials& credentials) {
  auto trial = TopicKeys::open_trial();
  if (!trial) return tl::unexpected(trial.error());
  const auto keys = std::make_shared<TopicKeys>(bridge, std::move(*trial));
  const auto look = [keys, name = bridge.name](const Import& running) {
    const KafkaImportMetrics metrics = running.metrics();
    const std::optional<Error> obstacle = keys->obstacle();
    // As an error of the flow, a loss would move the working bridge from hub to hub.
    std::vector<Remark> remarks;
    if (const std::optional<std::string> loss = running.loss()) {
      remarks.push_back(
          {LogLevel::error, "The bridge \"" + name + "\" has lost messages. " + *loss,
           "Let the producer send its data again, and raise retention.ms of the topic. Then add "
           "that line to the [[bridge]] of each hub, and restart them. Nothing was erased."});
    }
    return FlowHealth{.has_worked = true,
                      .error = obstacle ? obstacle : running.error(),
                      .counts = {{"failures", metrics.failures},
                                 {"messages", metrics.applied},
                                 {"expired", metrics.expired},
                                 {"skipped", keys->skipped()}},
                      .remarks = std::move(remarks),
                      .pulse = metrics.compared + metrics.checks};
  };
  auto options = options_for<KafkaImportOptions>(bridge, credentials);
  options.key_of = [keys](const KafkaMessage& message) { return keys->written_key(message); };
  return flow_of(Import::start(replica, std::move(options),
                               [keys](Update& tx, const KafkaMessage& message) { keys->apply(tx, message); }),
                 look);
}

PostgresOptions with_password(const BridgeSettings& bridge, const Credentials& credentials) {
  PostgresOptions options = bridge.postgres;
  options.password = credentials.secret;
  return options;
}

template <class Bridge>
Result<std::unique_ptr<Flow>> start_tables(Replica& replica, const BridgeSettings& bridge,
                                           const Credentials& credentials) {
  const auto look = [name = bridge.name](const Bridge& running) {
    return health_of_postgres(name, running.status());
  };
  return flow_of(Bridge::start(replica, with_password(bridge, credentials)), look);
}

tl::unexpected<Error> no_postgres() {
  return failure(Errc::unsupported, "this program was built without postgres");
}

tl::unexpected<Error> not_built(const BridgeSettings& bridge) {
  return failure(Errc::unsupported, "this program was built without " + std::string(bridge.kind.name));
}

}  // namespace

std::vector<BridgeSystem> built_systems() {
  std::vector<BridgeSystem> systems;
  if (with_kafka) systems.push_back(BridgeSystem::kafka);
  if (with_etcd) systems.push_back(BridgeSystem::etcd);
  if (with_zookeeper) systems.push_back(BridgeSystem::zookeeper);
  if (with_consul) systems.push_back(BridgeSystem::consul);
  if (with_postgres) systems.push_back(BridgeSystem::postgres);
  return systems;
}

Result<std::unique_ptr<Flow>> start_flow([[maybe_unused]] Replica& replica, const BridgeSettings& bridge,
                                         [[maybe_unused]] const Credentials& credentials) {
  if constexpr (with_kafka) {
    if (bridge.kind.role == BridgeRole::topic_export)
      return start_export<KafkaExport>(replica, bridge, credentials);
    if (bridge.kind.role == BridgeRole::topic_import)
      return start_import<KafkaImport>(replica, bridge, credentials);
  }
  if constexpr (with_etcd) {
    if (bridge.kind.system == BridgeSystem::etcd)
      return start_mirror<EtcdMirror, EtcdOptions>(replica, bridge, credentials);
  }
  if constexpr (with_zookeeper) {
    if (bridge.kind.system == BridgeSystem::zookeeper)
      return start_mirror<ZooKeeperMirror, ZooKeeperOptions>(replica, bridge, credentials);
  }
  if constexpr (with_consul) {
    if (bridge.kind.system == BridgeSystem::consul)
      return start_mirror<ConsulMirror, ConsulOptions>(replica, bridge, credentials);
  }
  if constexpr (with_postgres) {
    if (bridge.kind.system == BridgeSystem::postgres)
      return start_tables<PostgresBridge>(replica, bridge, credentials);
  }
  return not_built(bridge);
}

Result<std::shared_ptr<Order>> open_order(const BridgeSettings& bridge,
                                          [[maybe_unused]] const Credentials& credentials) {
  if constexpr (with_etcd) {
    if (bridge.kind.system == BridgeSystem::etcd)
      return order_in_etcd(options_for<EtcdOrderOptions>(bridge, credentials));
  }
  if constexpr (with_zookeeper) {
    if (bridge.kind.system == BridgeSystem::zookeeper)
      return order_in_zookeeper(options_for<ZooKeeperOrderOptions>(bridge, credentials));
  }
  if constexpr (with_consul) {
    if (bridge.kind.system == BridgeSystem::consul)
      return order_in_consul(options_for<ConsulOrderOptions>(bridge, credentials));
  }
  return not_built(bridge);
}

Result<void> check_encryption(const BridgeSettings& bridge, const Credentials& credentials) {
  switch (bridge.kind.system) {
    case BridgeSystem::kafka: {
      const auto options = options_for<KafkaExportOptions>(bridge, credentials);
      return bridges::check_encrypted_kafka(options.servers, options.settings, bridge.allows_plaintext);
    }
    case BridgeSystem::etcd:
      return bridges::check_encrypted_urls("etcd", bridge.servers, bridge.allows_plaintext);
    case BridgeSystem::consul:
      return bridges::check_encrypted_urls("Consul", bridge.servers, bridge.allows_plaintext);
    case BridgeSystem::zookeeper:
      return bridges::check_encrypted_zookeeper(absl::StrJoin(bridge.servers, ","), bridge.allows_plaintext);
    case BridgeSystem::postgres:
      break;  // Only a connection shows whether the server has TLS.
  }
  return {};
}

Result<std::vector<std::string>> judged_prefixes_of([[maybe_unused]] const PostgresOptions& options) {
  if constexpr (with_postgres) return PostgresBridge::judged_prefixes(options);
  return no_postgres();
}

Result<std::string> postgres_setup_sql([[maybe_unused]] const PostgresOptions& options) {
  if constexpr (with_postgres) return PostgresBridge::setup_sql(options);
  return no_postgres();
}

Result<std::vector<PostgresProblem>> check_postgres(const BridgeSettings& bridge,
                                                    const Credentials& credentials) {
  [[maybe_unused]] const PostgresOptions options = with_password(bridge, credentials);
  if constexpr (with_postgres) return PostgresBridge::check(options);
  return no_postgres();
}

Result<std::vector<PostgresProblem>> postgres_warnings(const BridgeSettings& bridge,
                                                       const Credentials& credentials) {
  [[maybe_unused]] const PostgresOptions options = with_password(bridge, credentials);
  if constexpr (with_postgres) return PostgresBridge::warnings(options);
  return no_postgres();
}

Result<std::string> reject_in_postgres(const BridgeSettings& bridge, const Credentials& credentials,
                                       [[maybe_unused]] const std::string& id) {
  [[maybe_unused]] const PostgresOptions options = with_password(bridge, credentials);
  if constexpr (with_postgres) return PostgresBridge::reject(options, id);
  return no_postgres();
}

Result<void> check_property([[maybe_unused]] const std::string& name,
                            [[maybe_unused]] const std::string& value) {
  if constexpr (with_kafka) return kafka::check_property(name, value);
  return {};
}

std::optional<std::chrono::milliseconds> age_of_copy([[maybe_unused]] Replica& replica,
                                                     [[maybe_unused]] const std::string& keyspace) {
  if constexpr (with_etcd || with_zookeeper || with_consul) {
    if (replica.find_keyspace(keyspace)) return age_of_mirror(replica, keyspace).value_or(std::nullopt);
  }
  return std::nullopt;
}

}  // namespace syncline::service
