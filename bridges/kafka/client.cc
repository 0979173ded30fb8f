#include "bridges/kafka/client.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <initializer_list>
#include <thread>
#include <utility>

#include "bridges/binding.h"
#include "bridges/kafka/property_check.h"

namespace syncline::kafka {
namespace {

// Attempts are short, so that they don't delay a stop. They grow, because distant brokers need longer.
constexpr std::chrono::milliseconds first_attempt_time{200};
constexpr std::chrono::milliseconds longest_attempt_time{2'000};
// Before this version, librdkafka sends a wrong nonce, which Kafka 4 reports like a wrong password.
constexpr int first_version_with_right_scram = 0x02060100;

struct FreeConfiguration {
  void operator()(rd_kafka_conf_t* configuration) const { rd_kafka_conf_destroy(configuration); }
};
// Returns whether the brokers may still answer, so that the same call should be tried again.
bool is_passing(const rd_kafka_error_t* error) {
  const rd_kafka_resp_err_t code = rd_kafka_error_code(error);
  return rd_kafka_error_is_retriable(error) != 0 || code == RD_KAFKA_RESP_ERR__TIMED_OUT ||
         code == RD_KAFKA_RESP_ERR__TRANSPORT || code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN ||
         code == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE;
}

// A topic has no entries if the client lacks the right DescribeConfigs.
Settings configuration_in(rd_kafka_event_t* answer) {
  std::size_t topics = 0, count = 0;
  const auto* const described =
      rd_kafka_DescribeConfigs_result_resources(rd_kafka_event_DescribeConfigs_result(answer), &topics);
  const auto* const entries = topics > 0 ? rd_kafka_ConfigResource_configs(described[0], &count) : nullptr;
  Settings found;
  for (std::size_t i = 0; i < count; ++i)
    if (const char* const value = rd_kafka_ConfigEntry_value(entries[i]))
      found[rd_kafka_ConfigEntry_name(entries[i])] = value;
  return found;
}

}  // namespace

std::string topic_setting(const Settings& settings, const std::string& name) {
  auto found = settings.find("topic." + name);
  if (found == settings.end()) found = settings.find(name);
  return found == settings.end() ? std::string() : found->second;
}

void warn_of_ignored(const Replica& replica, const Settings& settings, rd_kafka_type_t type) {
  // Takes the beginnings of names.
  const auto warn = [&](std::initializer_list<std::string_view> names, const char* why) {
    for (const auto& setting : settings) {
      std::string_view name = setting.first;
      if (name.starts_with("topic.")) name.remove_prefix(6);
      // A name that librdkafka refuses may have a secret in it.
      if (std::ranges::any_of(names, [name](std::string_view each) { return name.starts_with(each); }) &&
          check_property(setting.first, setting.second))
        replica.log(LogLevel::warning, "a Kafka bridge ignores a setting",
                    {{"setting", setting.first}, {"reason", why}});
    }
  };
  warn({"bootstrap.servers", "metadata.broker.list"}, "the option servers sets it");
  warn({"enable.auto.", "auto.commit.", "auto.offset.reset", "enable.partition.eof"},
       "the bridge keeps its own offsets");
  warn({"group.", "session.timeout.ms", "heartbeat.", "max.poll.", "partition.assignment."},
       "the bridge joins no group");
  std::string protocol = topic_setting(settings, "security.protocol");
  for (char& c : protocol) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (!protocol.starts_with("sasl")) warn({"sasl."}, "security.protocol has no SASL");
  if (!protocol.ends_with("ssl")) warn({"ssl.", "enable.ssl."}, "security.protocol has no TLS");
  if (type != RD_KAFKA_PRODUCER) {
    warn({"acks", "request.required.acks", "batch.", "compression.", "delivery.", "enable.idempotence",
          "linger.ms", "message.send.", "message.timeout.ms", "partitioner", "queue.buffering.", "retries",
          "transaction"},
         "an import sends no messages");
    return;
  }
  warn({"transaction.timeout.ms"}, "the option timeout sets it");
  warn({"queue.buffering.max.kbytes"}, "the option queue_bytes_max sets it, which is 64 MiB in the daemon");
  warn({"fetch.wait.max.ms"}, "an export reads its topic only up to the end");
  if (topic_setting(settings, "partitioner") == "random")
    warn({"partitioner"}, "each key must stay in one partition");
}

Landmark Landmark::of(const rd_kafka_message_t& message) {
  using bridges::Binding;
  const std::string key = Binding::tag({static_cast<const char*>(message.key), message.key_len});
  const std::string value = Binding::tag({static_cast<const char*>(message.payload), message.len});
  return {message.partition, message.offset, Binding::tag(key + value),
          rd_kafka_message_timestamp(&message, nullptr)};
}

Client::Client(const Settings& settings, Patience patience)
    : secrets_(settings), servers_(settings.at("bootstrap.servers")), patience_(std::move(patience)) {
  if (servers_.find('@') != std::string::npos) servers_ = secrets_.hide(servers_);
}

Result<std::unique_ptr<Client>> Client::open(rd_kafka_type_t type, const Settings& settings,
                                             Patience patience) {
  std::unique_ptr<Client> client(new Client(settings, std::move(patience)));
  std::array<char, 512> reason{};
  std::unique_ptr<rd_kafka_conf_t, FreeConfiguration> configuration(rd_kafka_conf_new());
  for (const auto& [name, value] : settings) {
    if (rd_kafka_conf_set(configuration.get(), name.c_str(), value.c_str(), reason.data(), reason.size()) !=
        RD_KAFKA_CONF_OK)
      return syncline::failure(Errc::invalid_argument,
                               "librdkafka refuses a setting: " + client->secrets_.hide(reason.data()));
  }
  rd_kafka_conf_set_opaque(configuration.get(), client.get());
  rd_kafka_conf_set_log_cb(configuration.get(), [](const rd_kafka_t*, int, const char*, const char*) {});
  rd_kafka_conf_set_error_cb(configuration.get(), [](rd_kafka_t*, int code, const char* text, void* self) {
    // The message about all brokers says less than those about each.
    if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) static_cast<Client*>(self)->last_reason_ = text;
  });
  if (type == RD_KAFKA_PRODUCER) {
    rd_kafka_conf_set_dr_msg_cb(configuration.get(),
                                [](rd_kafka_t*, const rd_kafka_message_t* message, void* self) {
                                  static_cast<Client*>(self)->handle_delivery(*message);
                                });
  }
  client->handle_ = rd_kafka_new(type, configuration.get(), reason.data(), reason.size());
  if (client->handle_ == nullptr)
    return syncline::failure(Errc::invalid_argument,
                             "librdkafka refuses the settings: " + client->secrets_.hide(reason.data()));
  (void)configuration.release();  // The handle owns it now.
  return client;
}

Client::~Client() {
  if (handle_ != nullptr) rd_kafka_destroy(handle_);
}

void Client::handle_delivery(const rd_kafka_message_t& message) {
  if (message.err == 0) {
    if (message.offset >= 0) last_delivered_ = Landmark::of(message);  // A repeated message may lack it.
    return;
  }
  // The first failure ends the transaction, and so causes the others.
  if (undelivered_.empty()) undelivered_ = rd_kafka_err2str(message.err);
  if (message.err != RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE &&
      message.err != RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE)
    return;
  refused_for_size_.push_back({std::string(static_cast<const char*>(message.key), message.key_len),
                               message.partition, message.key_len + message.len});
}

rd_kafka_error_t* error_from(rd_kafka_resp_err_t code) {
  return code == 0 ? nullptr : rd_kafka_error_new(code, "%s", rd_kafka_err2str(code));
}

Error Client::failure(std::string_view what, std::string_view reason) const {
  std::string text = "Kafka at " + servers_ + ": " + std::string(what) + ": " + secrets_.hide(reason);
  if (!last_reason_.empty()) text += " (" + secrets_.hide(last_reason_) + ")";
  if (rd_kafka_version() < first_version_with_right_scram &&
      last_reason_.find("invalid credentials with SASL mechanism SCRAM") != std::string::npos) {
    text.append("; even with the right password, SCRAM with Kafka 4 needs librdkafka 2.6.1, and this is ")
        .append(rd_kafka_version_str())
        .append(": upgrade it, or use PLAIN over TLS");
  }
  return {Errc::network, std::move(text)};
}

Result<void> Client::insist(std::string_view what, absl::FunctionRef<rd_kafka_error_t*(int)> attempt) const {
  const auto end = std::chrono::steady_clock::now() + patience_.timeout;
  for (auto time = first_attempt_time;; time = std::min(2 * time, longest_attempt_time)) {
    const auto start = std::chrono::steady_clock::now();
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end - start);
    const auto limit = std::clamp(left, std::chrono::milliseconds(1), time);
    const ErrorPtr error(attempt(static_cast<int>(limit.count())));
    rd_kafka_poll(handle_, 0);  // Collects the reasons for failures.
    if (!error) {
      last_reason_.clear();
      return {};
    }
    if (patience_.stopping()) return syncline::failure(Errc::closed, "the bridge stops");
    if (left <= limit || !is_passing(error.get()))
      return tl::unexpected(failure(what, rd_kafka_error_string(error.get())));
    // Some attempts fail at once, such as one for a topic without a leader.
    std::this_thread::sleep_until(start + first_attempt_time);
  }
}

TopicPtr Client::topic(const std::string& name) const {
  return TopicPtr(rd_kafka_topic_new(handle_, name.c_str(), nullptr));
}

Result<std::vector<std::int32_t>> Client::partitions(const std::string& topic) const {
  const TopicPtr handle = this->topic(topic);
  std::vector<std::int32_t> partitions;
  const auto asked = insist("looking for topic " + topic, [&](int limit) {
    partitions.clear();
    const struct rd_kafka_metadata* found = nullptr;
    const rd_kafka_resp_err_t code = rd_kafka_metadata(handle_, 0, handle.get(), &found, limit);
    if (code != 0) return error_from(code);
    const rd_kafka_metadata_topic& described = found->topics[0];
    const rd_kafka_resp_err_t topic_code = described.err;
    for (int i = 0; i < described.partition_cnt; ++i) partitions.push_back(described.partitions[i].id);
    rd_kafka_metadata_destroy(found);
    return topic_code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ? nullptr : error_from(topic_code);
  });
  if (!asked) return tl::unexpected(asked.error());
  if (partitions.empty())
    return syncline::failure(Errc::network, "topic " + topic + " doesn't exist in Kafka at " + servers_);
  return partitions;
}

Result<Settings> Client::configuration(const std::string& topic) const {
  const std::unique_ptr<rd_kafka_ConfigResource_t, decltype(&rd_kafka_ConfigResource_destroy)> resource(
      rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str()), rd_kafka_ConfigResource_destroy);
  const std::unique_ptr<rd_kafka_AdminOptions_t, decltype(&rd_kafka_AdminOptions_destroy)> options(
      rd_kafka_AdminOptions_new(handle_, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS), rd_kafka_AdminOptions_destroy);
  const TopicPtr handle = this->topic(topic);
  Settings found;
  const auto asked = insist("reading the configuration of topic " + topic, [&](int limit) {
    const std::unique_ptr<rd_kafka_queue_t, decltype(&rd_kafka_queue_destroy)> queue(
        rd_kafka_queue_new(handle_), rd_kafka_queue_destroy);
    // Any broker can answer. librdkafka would wait for the controller, which not each cluster names.
    const struct rd_kafka_metadata* metadata = nullptr;
    if (const auto code = rd_kafka_metadata(handle_, 0, handle.get(), &metadata, limit))
      return error_from(code);
    std::int32_t leader = -1;
    for (int i = 0; i < metadata->topics[0].partition_cnt; ++i)
      leader = std::max(leader, metadata->topics[0].partitions[i].leader);
    rd_kafka_metadata_destroy(metadata);
    if (leader < 0) return error_from(RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE);
    rd_kafka_AdminOptions_set_broker(options.get(), leader, nullptr, 0);
    rd_kafka_AdminOptions_set_request_timeout(options.get(), limit, nullptr, 0);
    rd_kafka_ConfigResource_t* wanted = resource.get();
    rd_kafka_DescribeConfigs(handle_, &wanted, 1, options.get(), queue.get());
    // librdkafka always answers, at the latest with a timeout.
    const std::unique_ptr<rd_kafka_event_t, decltype(&rd_kafka_event_destroy)> answer(
        rd_kafka_queue_poll(queue.get(), -1), rd_kafka_event_destroy);
    const rd_kafka_resp_err_t code =
        answer ? rd_kafka_event_error(answer.get()) : RD_KAFKA_RESP_ERR__TIMED_OUT;
    if (code != 0) return code == RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE ? nullptr : error_from(code);
    found = configuration_in(answer.get());
    return error_from(code);
  });
  if (!asked) return tl::unexpected(asked.error());
  return found;
}

// Before 2.3, rd_kafka_query_watermark_offsets() ignores its time limit while the leader is down.
Result<std::int64_t> Client::offset(const std::string& topic, std::int32_t partition,
                                    std::int64_t which) const {
  std::int64_t found = 0;
  const std::string what = "looking at partition " + std::to_string(partition) + " of topic " + topic;
  const auto asked = insist(what, [&](int limit) {
    const std::unique_ptr<rd_kafka_topic_partition_list_t, FreeList> list(
        rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), partition)->offset = which;
    const rd_kafka_resp_err_t code = rd_kafka_offsets_for_times(handle_, list.get(), limit);
    found = list->elems[0].offset;
    if (code != 0 || list->elems[0].err != 0) return error_from(code != 0 ? code : list->elems[0].err);
    return found < 0 ? error_from(RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE) : nullptr;
  });
  if (!asked) return tl::unexpected(asked.error());
  return found;
}

}  // namespace syncline::kafka
