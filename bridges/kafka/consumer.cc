#include "bridges/kafka/consumer.h"

#include <utility>

namespace syncline::kafka {
namespace {

struct FreeList {
  void operator()(rd_kafka_topic_partition_list_t* list) const {
    rd_kafka_topic_partition_list_destroy(list);
  }
};

}  // namespace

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
  OffsetRange range;
  const std::string what = "looking at partition " + std::to_string(partition) + " of topic " + topic_;
  const auto asked = client_->insist(what, [&](int limit) {
    return error_from(rd_kafka_query_watermark_offsets(client_->get(), topic_.c_str(), partition,
                                                       &range.first, &range.end, limit));
  });
  if (!asked) return tl::unexpected(asked.error());
  return range;
}

Result<void> Consumer::reach(const std::vector<std::int32_t>& partitions) const {
  return client_->insist("asking for the offsets of topic " + topic_, [&](int limit) {
    const std::unique_ptr<rd_kafka_topic_partition_list_t, FreeList> list(
        rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
    for (const std::int32_t partition : partitions)
      rd_kafka_topic_partition_list_add(list.get(), topic_.c_str(), partition)->offset = RD_KAFKA_OFFSET_END;
    rd_kafka_resp_err_t code = rd_kafka_offsets_for_times(client_->get(), list.get(), limit);
    for (int i = 0; i < list->cnt && code == 0; ++i) code = list->elems[i].err;
    return error_from(code);
  });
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

}  // namespace syncline::kafka
