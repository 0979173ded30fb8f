#include "bridges/kafka/kafka_import.h"

#include <algorithm>
#include <utility>

#include "bridges/kafka/topic_reader.h"
#include "bridges/plaintext.h"
#include "bridges/retries.h"
#include "bridges/running_bridge.h"
#include "bridges/shared_value.h"

namespace syncline {

struct KafkaImport::Impl final : bridges::RunningBridge {
  Impl(const SharedReplica& its_replica, KafkaImportOptions its_options, Apply its_apply)
      : RunningBridge(its_replica), options(std::move(its_options)), apply(std::move(its_apply)) {}

  void run() override;
  Error read_until_failure(std::unique_ptr<kafka::TopicReader>& reader, absl::FunctionRef<void()> succeeded);

  const KafkaImportOptions options;
  const Apply apply;
  bridges::SharedValue<KafkaImportMetrics> metrics;
  bridges::SharedValue<std::optional<std::string>> loss;
};

void KafkaImport::Impl::run() {
  kafka::warn_of_ignored(*replica(), options.settings, RD_KAFKA_CONSUMER);
  std::unique_ptr<kafka::TopicReader> reader;
  bridges::work_with_retries(worker(), trouble(), options.retry_max,
                             [&](auto succeeded) { return read_until_failure(reader, succeeded); });
}

// Keeps the reader if only a check fails, so that the partitions in reach are still imported.
Error KafkaImport::Impl::read_until_failure(std::unique_ptr<kafka::TopicReader>& reader,
                                            absl::FunctionRef<void()> succeeded) {
  const auto stopping = [this] { return worker().stopping(); };
  const auto count = [this](std::uint64_t KafkaImportMetrics::*metric, std::uint64_t by) {
    metrics.change([metric, by](KafkaImportMetrics& all) { all.*metric += by; });
  };
  const auto show_loss = [this](const std::optional<std::string>& text) {
    if (text && text != loss.get())
      replica()->log(LogLevel::error, "a Kafka import has lost messages", {{"reason", *text}});
    loss.change([&text](std::optional<std::string>& shown) { shown = text; });
  };
  // After a failed check, only a message or the next check shows that the brokers are back.
  bool awaits_end = !reader;
  if (!reader) {
    // The import may end inside an update, where it can't wait for this thread.
    const auto apply_unless_ended = [this](Update& tx, const KafkaMessage& message) {
      const std::optional<Error> why = ended(this);
      why ? tx.fail(*why) : apply(tx, message);
    };
    auto opened =
        kafka::TopicReader::open(*replica(), options, apply_unless_ended, {stopping, count, show_loss});
    if (!opened) return opened.error();
    reader = std::move(*opened);
  }
  const auto period = std::max(options.timeout, kafka::pause_min);
  auto next_check = std::chrono::steady_clock::now() + period;
  for (bool is_in_doubt = !awaits_end; !worker().stopping();) {
    const auto applied = reader->apply_next();
    if (!applied) {
      reader.reset();
      while (ended(this) && !worker().stopping()) worker().rest(period);  // A stop is no trouble.
      return applied.error();
    }
    // A moment without a message is no success: the next one may be the message that failed before.
    if (*applied || (awaits_end && reader->has_caught_up())) {
      succeeded();
      awaits_end = false;
    }
    if (std::chrono::steady_clock::now() < next_check && (!is_in_doubt || *applied)) continue;
    if (const auto reached = reader->check(); !reached) return reached.error();
    if (!awaits_end) succeeded();
    is_in_doubt = false;
    next_check = std::chrono::steady_clock::now() + period;
  }
  return {Errc::closed, "the import stops"};
}

Result<KafkaImport> KafkaImport::start(Replica& replica, KafkaImportOptions options, Apply apply) {
  if (options.servers.empty() || options.topic.empty())
    return failure(Errc::invalid_argument, "a Kafka import needs `servers` and a `topic`");
  if (const auto safe =
          bridges::check_encrypted_kafka(options.servers, options.settings, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  auto impl = Dependent::launch<Impl>(SharedReplica(replica), std::move(options), std::move(apply));
  if (!impl) return tl::unexpected(impl.error());
  return KafkaImport(std::move(*impl));
}

std::string KafkaImport::place_key(std::string_view topic, std::int32_t partition) {
  return "kafka/" + std::string(topic) + "/" + std::to_string(partition);
}

KafkaImport::KafkaImport(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
KafkaImport::KafkaImport(KafkaImport&&) noexcept = default;
KafkaImport& KafkaImport::operator=(KafkaImport&&) noexcept = default;
KafkaImport::~KafkaImport() = default;

std::optional<Error> KafkaImport::error() const { return Impl::error_of(impl_.get()); }

std::optional<std::string> KafkaImport::loss() const {
  if (!Dependent::find(impl_)) return std::nullopt;
  return impl_->loss.get();
}

KafkaImportMetrics KafkaImport::metrics() const {
  if (!Dependent::find(impl_)) return {};
  KafkaImportMetrics metrics = impl_->metrics.get();
  metrics.failures = impl_->failures();
  return metrics;
}

}  // namespace syncline
