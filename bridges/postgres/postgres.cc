#include "bridges/postgres/postgres.h"

#include <utility>

#include "bridges/postgres/database/checks.h"
#include "bridges/postgres/database/setup.h"
#include "bridges/postgres/failure.h"
#include "bridges/postgres/session.h"
#include "bridges/retries.h"

namespace syncline {

using postgres::Clock;
using postgres::Layout;

struct PostgresBridge::Impl {
  Impl(Replica& its_replica, PostgresOptions its_options, Layout its_layout)
      : replica(its_replica),
        options(std::move(its_options)),
        layout(std::move(its_layout)),
        trouble(replica) {
    worker.start([this] {
      bridges::work_with_retries(
          worker, trouble, options.retry_max,
          [this](absl::FunctionRef<void()> succeeded) { return run_session(succeeded); });
    });
  }
  ~Impl() {
    alarm.stop();
    worker.stop();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Error run_session(absl::FunctionRef<void()> succeeded) {
    try {
      postgres::BridgeSession session(replica, options, layout, alarm, progress);
      for (;; session.rest())
        if (session.run_round()) succeeded();
    } catch (postgres::Failure& failure) {
      while (alarm.is_stopped() && !worker.stopping()) worker.rest(options.timeout);  // A stop is no trouble.
      progress.change([](postgres::Progress& each) {
        each.status.obstacle.clear();
        each.status.copying.reset();
      });
      // A keyspace that was dropped is closed, but the bridge goes on.
      if (failure.error.code == Errc::closed) failure.error.code = Errc::aborted;
      return std::move(failure.error);
    }
  }

  Replica& replica;
  const PostgresOptions options;
  const Layout layout;
  postgres::Alarm alarm;
  postgres::SharedProgress progress;
  bridges::Trouble trouble;
  bridges::Worker worker;
};

Result<std::vector<std::string>> PostgresBridge::judged_prefixes(const PostgresOptions& options) {
  return Layout::of(options).map(&Layout::prefixes);
}

Result<std::string> PostgresBridge::setup_sql(const PostgresOptions& options) {
  return Layout::of(options).map([&](const Layout&) { return postgres::setup_script(options); });
}

Result<std::vector<PostgresProblem>> PostgresBridge::check(const PostgresOptions& options) {
  try {
    postgres::or_give_up(Layout::of(options));
    postgres::Alarm alarm;
    auto connection = postgres::Connection::open(options, alarm);
    postgres::Problems problems;
    if (!postgres::check_server(connection, options, problems)) return problems;
    connection.ask({"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"});
    postgres::read_checked_catalog(connection, options, problems);
    if (problems.empty()) connection.sibling(postgres::Connection::Kind::stream);
    return problems;
  } catch (postgres::Failure& failure) {
    return tl::unexpected(std::move(failure.error));
  }
}

Result<PostgresBridge> PostgresBridge::start(Replica& replica, PostgresOptions options) {
  try {
    Layout layout = postgres::or_give_up(Layout::of(options, replica.held_prefixes()));
    return PostgresBridge(std::make_unique<Impl>(replica, std::move(options), std::move(layout)));
  } catch (postgres::Failure& failure) {
    return tl::unexpected(std::move(failure.error));
  }
}

PostgresBridge::PostgresBridge(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
PostgresBridge::PostgresBridge(PostgresBridge&&) noexcept = default;
PostgresBridge& PostgresBridge::operator=(PostgresBridge&&) noexcept = default;
PostgresBridge::~PostgresBridge() = default;

Result<void> PostgresBridge::catch_up(std::chrono::milliseconds timeout) const {
  const Clock::time_point now = Clock::now();
  const auto has_settled = [&](const postgres::Progress& progress) {
    if (progress.settled_at >= now) return true;
    impl_->alarm.ring();  // Asks for another round.
    return false;
  };
  if (impl_->progress.wait(timeout, has_settled)) return {};
  const PostgresStatus its = status();
  const std::string reason = its.error               ? its.error->detail
                             : !its.obstacle.empty() ? its.obstacle
                             : !its.delayed.empty()  ? "an edit waits, because " + its.delayed.begin()->second
                                                     : "it is still at work";
  return failure(Errc::timeout, "the bridge hasn't caught up in time: " + reason);
}

PostgresStatus PostgresBridge::status() const {
  postgres::Progress progress = impl_->progress.get();
  progress.status.error = impl_->trouble.error();
  progress.status.failures = impl_->trouble.count();
  if (progress.current_at)
    progress.status.age =
        std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - *progress.current_at);
  return std::move(progress.status);
}

}  // namespace syncline
