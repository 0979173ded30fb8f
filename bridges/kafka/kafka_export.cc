#include "bridges/kafka/kafka_export.h"

#include <algorithm>
#include <utility>

#include "bridges/awaited_progress.h"
#include "bridges/kafka/topic_table.h"
#include "bridges/plaintext.h"
#include "bridges/retries.h"
#include "bridges/running_bridge.h"
#include "bridges/shared_value.h"

namespace syncline {

struct KafkaExport::Impl final : bridges::RunningBridge {
  Impl(const SharedReplica& its_replica, KafkaExportOptions its_options)
      : RunningBridge(its_replica), options(std::move(its_options)) {}

  Result<void> start() override;
  void run() override;
  bridges::AwaitedProgress<Version>::Goal goal(const Version& version,
                                               std::chrono::milliseconds timeout) const;
  Error write_until_failure(std::unique_ptr<kafka::TopicTable>& table, absl::FunctionRef<void()> succeeded);

  const KafkaExportOptions options;
  bridges::SharedValue<KafkaExportMetrics> metrics;
  bridges::AwaitedProgress<Version> progress{*this};  // What the topic has.
  Subscription changes;
};

Result<void> KafkaExport::Impl::start() {
  if (auto outside = check_outside(); !outside) return outside;
  changes = replica()
                ->keyspace(options.keyspace)
                .watch({}, [this](const EventBatch&) { worker().wake(); }, {.leaves_max = 0});
  return RunningBridge::start();
}

void KafkaExport::Impl::run() {
  kafka::warn_of_ignored(*replica(), options.settings, RD_KAFKA_PRODUCER);
  std::unique_ptr<kafka::TopicTable> table;
  bridges::work_with_retries(worker(), trouble(), options.retry_max,
                             [&](auto succeeded) { return write_until_failure(table, succeeded); });
  progress.close({Errc::closed, "the export has ended: " + error_of(this).value_or(stopped_error()).detail});
}

// Keeps the table if only a check fails, because a new one would end an export that has taken over meanwhile.
Error KafkaExport::Impl::write_until_failure(std::unique_ptr<kafka::TopicTable>& table,
                                             absl::FunctionRef<void()> succeeded) {
  const auto stopping = [this] { return worker().stopping(); };
  const auto go_on = [this](kafka::TopicTable::Step) { return !worker().stopping(); };
  const auto count = [this](std::uint64_t KafkaExportMetrics::*metric) {
    metrics.change([metric](KafkaExportMetrics& all) { ++(all.*metric); });
  };
  const auto period = std::max(options.timeout, kafka::pause_min);
  auto next_check = std::chrono::steady_clock::now();
  if (!table) {
    auto opened = kafka::TopicTable::open(*replica(), options, {stopping, go_on, count});
    if (!opened) return opened.error();
    table = std::move(*opened);
    next_check += period;
  }
  for (;;) {
    if (std::chrono::steady_clock::now() >= next_check) {
      if (const auto reached = table->check(); !reached) return reached.error();
      count(&KafkaExportMetrics::checks);
      next_check = std::chrono::steady_clock::now() + period;
    }
    auto written = table->write_changes();
    if (!written) {
      table.reset();
      return std::move(written.error());
    }
    succeeded();
    progress.change([&written](Version& now) { now = std::move(*written); });
    worker().wait(
        std::chrono::ceil<std::chrono::milliseconds>(next_check - std::chrono::steady_clock::now()));
    if (worker().stopping()) return {Errc::closed, "the export stops"};
  }
}

Result<KafkaExport> KafkaExport::start(Replica& replica, KafkaExportOptions options) {
  if (options.servers.empty() || options.topic.empty())
    return failure(Errc::invalid_argument, "a Kafka export needs `servers` and a `topic`");
  if (options.keyspace == options.places)
    return failure(Errc::invalid_argument, "a Kafka export can't keep its place in the keyspace " +
                                               options.keyspace + " that it exports: set another `places`");
  if (const auto safe =
          bridges::check_encrypted_kafka(options.servers, options.settings, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  auto impl = Dependent::launch<Impl>(SharedReplica(replica), std::move(options));
  if (!impl) return tl::unexpected(impl.error());
  return KafkaExport(std::move(*impl));
}

KafkaExport::KafkaExport(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
KafkaExport::KafkaExport(KafkaExport&&) noexcept = default;
KafkaExport& KafkaExport::operator=(KafkaExport&&) noexcept = default;
KafkaExport::~KafkaExport() = default;

bridges::AwaitedProgress<Version>::Goal KafkaExport::Impl::goal(const Version& version,
                                                                std::chrono::milliseconds timeout) const {
  const auto why_late = [this, timeout] {
    const auto why = error_of(this);
    return Error{Errc::timeout, "topic " + options.topic + " doesn't have the changes after " +
                                    std::to_string(timeout.count()) + " ms" +
                                    (why ? ": " + why->detail : std::string())};
  };
  return {timeout, [version](const Version& written) { return written.includes(version); }, why_late};
}

Result<void> KafkaExport::wait_for(const Version& version, std::chrono::milliseconds timeout) const {
  return Dependent::with(impl_,
                         [&](Impl& bridge) { return bridge.progress.wait(bridge.goal(version, timeout)); });
}

PendingCall KafkaExport::wait_for_async(const Version& version, std::chrono::milliseconds timeout,
                                        Completion<void> done) const {
  return Dependent::with(impl_, std::move(done), [&](Impl& bridge, Completion<void> taken) {
    return bridge.progress.wait_async(bridge.goal(version, timeout), std::move(taken));
  });
}

std::optional<Error> KafkaExport::error() const { return Impl::error_of(impl_.get()); }

KafkaExportMetrics KafkaExport::metrics() const {
  if (!Dependent::find(impl_)) return {};
  KafkaExportMetrics metrics = impl_->metrics.get();
  metrics.failures = impl_->failures();
  return metrics;
}

}  // namespace syncline
