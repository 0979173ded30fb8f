#include "bridges/kafka/consumer.h"

#include <set>
#include <utility>

namespace syncline::kafka {

Consumer::Consumer(std::unique_ptr<Client> client, std::string topic)
    : client_(std::move(client)), topic_(std::move(topic)) {}

Result<std::unique_ptr<Consumer>> Consumer::open(Settings settings, std::string topic,
                                                 const Patience& patience) {
  settings.try_emplace("group.id", "syncline");  // It must have one, but doesn't join the group.
  settings["enable.auto.commit"] = "false";
  settings["auto.offset.reset"] = "error";
  auto client = Client::open(RD_KAFKA_CONSUMER, settings, patience);
  if (!client) return tl::unexpected(client.error());
  return std::unique_ptr<Consumer>(new Consumer(std::move(*client), std::move(topic)));
}

Consumer::~Consumer() { rd_kafka_consumer_close(client_->get()); }

Result<OffsetRange> Consumer::range(std::int32_t partition) const {
  const auto first = client_->offset(topic_, partition, RD_KAFKA_OFFSET_BEGINNING);
  if (!first) return tl::unexpected(first.error());
  const auto end = client_->offset(topic_, partition, RD_KAFKA_OFFSET_END);
  if (!end) return tl::unexpected(end.error());
  return OffsetRange{*first, *end};
}

Result<std::map<std::int32_t, std::int64_t>> Consumer::ends(
    const std::vector<std::int32_t>& partitions) const {
  std::map<std::int32_t, std::int64_t> found;
  const auto asked = client_->insist("asking for the offsets of topic " + topic_, [&](int limit) {
    const std::unique_ptr<rd_kafka_topic_partition_list_t, FreeList> list(
        rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
    for (const std::int32_t partition : partitions)
      rd_kafka_topic_partition_list_add(list.get(), topic_.c_str(), partition)->offset = RD_KAFKA_OFFSET_END;
    rd_kafka_resp_err_t code = rd_kafka_offsets_for_times(client_->get(), list.get(), limit);
    for (int i = 0; i < list->cnt && code == 0; ++i) {
      code = list->elems[i].err;
      found[list->elems[i].partition] = list->elems[i].offset;
    }
    return error_from(code);
  });
  if (!asked) return tl::unexpected(asked.error());
  return found;
}

std::string Consumer::cluster() const {
  char* const id = rd_kafka_clusterid(client_->get(), 0);
  if (id == nullptr) return {};
  std::string text = id;
  rd_kafka_mem_free(client_->get(), id);
  return text;
}

Result<void> Consumer::read_from(const std::map<std::int32_t, std::int64_t>& offsets) {
  const std::unique_ptr<rd_kafka_topic_partition_list_t, FreeList> list(
      rd_kafka_topic_partition_list_new(static_cast<int>(offsets.size())));
  for (const auto& [partition, offset] : offsets)
    rd_kafka_topic_partition_list_add(list.get(), topic_.c_str(), partition)->offset = offset;
  return client_->insist("reading topic " + topic_,
                         [&](int) { return rd_kafka_incremental_assign(client_->get(), list.get()); });
}

Result<MessagePtr> Consumer::next(std::chrono::milliseconds time) {
  MessagePtr message(rd_kafka_consumer_poll(client_->get(), static_cast<int>(time.count())));
  rd_kafka_poll(client_->get(), 0);  // Otherwise reports of lost connections would pile up.
  // librdkafka looks for the group's coordinator, although this consumer never needs it.
  if (message && message->err == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED) return MessagePtr();
  if (message && message->err != 0 && message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF)
    return tl::unexpected(
        client_->failure("reading topic " + topic_, rd_kafka_message_errstr(message.get())));
  return message;
}

Result<void> Consumer::scan(Settings settings, std::string topic, const Patience& patience,
                            const std::map<std::int32_t, std::int64_t>& offsets,
                            absl::FunctionRef<bool(const rd_kafka_message_t&)> visit) {
  if (offsets.empty()) return {};
  settings["enable.partition.eof"] = "true";
  settings["fetch.wait.max.ms"] = "10";  // How long a broker waits for more messages before it says so.
  const auto opened = open(std::move(settings), std::move(topic), patience);
  if (!opened) return tl::unexpected(opened.error());
  Consumer& consumer = **opened;
  if (const auto found = consumer.partitions(); !found) return tl::unexpected(found.error());
  if (auto reads = consumer.read_from(offsets); !reads) return reads;
  std::set<std::int32_t> left;
  for (const auto& [partition, offset] : offsets) left.insert(partition);
  for (auto end = std::chrono::steady_clock::now() + patience.timeout; !left.empty();) {
    if (patience.stopping()) return failure(Errc::closed, "the bridge stops");
    const auto message = consumer.next(std::chrono::milliseconds(100));
    if (!message) return tl::unexpected(message.error());
    if (*message && left.contains((*message)->partition)) {
      if ((*message)->err != 0 || !visit(**message)) left.erase((*message)->partition);
      end = std::chrono::steady_clock::now() + patience.timeout;
    } else if (std::chrono::steady_clock::now() >= end) {
      return tl::unexpected(
          consumer.client_->failure("reading topic " + consumer.topic_, "the brokers don't answer"));
    }
  }
  return {};
}

Result<std::vector<Landmark>> Consumer::look_up(Settings settings, std::string topic,
                                                const Patience& patience,
                                                const std::map<std::int32_t, std::int64_t>& offsets) {
  std::vector<Landmark> found;
  settings["isolation.level"] = "read_uncommitted";  // An aborted message shows another topic, too.
  const auto read = scan(std::move(settings), std::move(topic), patience, offsets, [&](const auto& message) {
    if (message.offset == offsets.at(message.partition)) found.push_back(Landmark::of(message));
    return false;
  });
  if (!read) return tl::unexpected(read.error());
  return found;
}

}  // namespace syncline::kafka
