#include "bridges/postgres/postgres.h"

#include <utility>

#include "bridges/postgres/database/checks.h"
#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/database/references.h"
#include "bridges/postgres/database/setup.h"
#include "bridges/postgres/session.h"
#include "bridges/retries.h"
#include "bridges/running_bridge.h"

namespace syncline {

using postgres::Clock;
using postgres::Layout;

struct PostgresBridge::Impl final : bridges::RunningBridge {
  Impl(const SharedReplica& its_replica, PostgresOptions its_options, Layout its_layout)
      : RunningBridge(its_replica), options(std::move(its_options)), layout(std::move(its_layout)) {}

  void run() override {
    bridges::work_with_retries(
        worker(), trouble(), options.retry_max,
        [this](absl::FunctionRef<void()> succeeded) { return run_session(succeeded); });
    progress.close(stopped_error());
  }
  void shut_down() override {
    alarm.stop();
    RunningBridge::shut_down();
  }
  postgres::SharedProgress::Goal caught_up(std::chrono::milliseconds timeout);
  PostgresStatus status() const;

  Error run_session(absl::FunctionRef<void()> succeeded) {
    try {
      postgres::BridgeSession session(*replica(), options, layout, alarm, progress);
      for (;; session.rest())
        if (session.run_round()) succeeded();
    } catch (postgres::Failure& failure) {
      while (alarm.is_stopped() && !worker().stopping())
        worker().rest(options.timeout);  // A stop is no trouble.
      progress.change([](postgres::Progress& each) {
        each.status.obstacle.clear();
        each.status.copying.reset();
      });
      // A keyspace that was dropped is closed, but the bridge goes on.
      if (failure.error.code == Errc::closed) failure.error.code = Errc::aborted;
      return std::move(failure.error);
    }
  }

  const PostgresOptions options;
  const Layout layout;
  postgres::Alarm alarm;
  postgres::SharedProgress progress{*this};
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
    if (const auto catalog = postgres::read_checked_catalog(connection, options, problems))
      postgres::demand_rules(*catalog, problems);
    if (problems.empty()) connection.sibling(postgres::Connection::Kind::stream);
    return problems;
  } catch (postgres::Failure& failure) {
    return tl::unexpected(std::move(failure.error));
  }
}

Result<std::vector<PostgresProblem>> PostgresBridge::warnings(const PostgresOptions& options) {
  try {
    postgres::or_give_up(Layout::of(options));
    postgres::Alarm alarm;
    auto connection = postgres::Connection::open(options, alarm);
    return postgres::find_warnings(connection, options);
  } catch (postgres::Failure& failure) {
    return tl::unexpected(std::move(failure.error));
  }
}

Result<std::string> PostgresBridge::reject(const PostgresOptions& options, const std::string& id) {
  try {
    postgres::or_give_up(Layout::of(options));
    postgres::Alarm alarm;
    auto connection = postgres::Connection::open(options, alarm);
    return postgres::request_rejection(connection, id);
  } catch (postgres::Failure& failure) {
    return tl::unexpected(std::move(failure.error));
  }
}

Result<PostgresBridge> PostgresBridge::start(Replica& replica, PostgresOptions options) {
  try {
    Layout layout = postgres::or_give_up(Layout::of(options, replica.held_prefixes()));
    auto impl = Dependent::launch<Impl>(SharedReplica(replica), std::move(options), std::move(layout));
    if (!impl) return tl::unexpected(impl.error());
    return PostgresBridge(std::move(*impl));
  } catch (postgres::Failure& failure) {
    return tl::unexpected(std::move(failure.error));
  }
}

PostgresBridge::PostgresBridge(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
PostgresBridge::PostgresBridge(PostgresBridge&&) noexcept = default;
PostgresBridge& PostgresBridge::operator=(PostgresBridge&&) noexcept = default;
PostgresBridge::~PostgresBridge() = default;

postgres::SharedProgress::Goal PostgresBridge::Impl::caught_up(std::chrono::milliseconds timeout) {
  const auto has_settled = [this, begun = std::make_shared<std::optional<Clock::time_point>>()](
                               const postgres::Progress& reached) {
    if (!*begun) *begun = Clock::now();  // The first look comes after the caller's updates.
    if (reached.settled_at >= **begun) return true;
    alarm.ring();  // Asks for another round.
    return false;
  };
  const auto why_late = [this] {
    const PostgresStatus its = status();
    const std::string reason = its.error               ? its.error->detail
                               : !its.obstacle.empty() ? its.obstacle
                               : !its.delayed.empty()
                                   ? "an edit waits, because " + its.delayed.begin()->second
                                   : "it is still at work";
    return Error{Errc::timeout, "the bridge hasn't caught up in time: " + reason};
  };
  return {timeout, has_settled, why_late};
}

Result<void> PostgresBridge::catch_up(std::chrono::milliseconds timeout) const {
  return Dependent::with(impl_,
                         [&](Impl& bridge) { return bridge.progress.wait(bridge.caught_up(timeout)); });
}

PendingCall PostgresBridge::catch_up_async(std::chrono::milliseconds timeout, Completion<void> done) const {
  return Dependent::with(impl_, std::move(done), [&](Impl& bridge, Completion<void> taken) {
    return bridge.progress.wait_async(bridge.caught_up(timeout), std::move(taken));
  });
}

PostgresStatus PostgresBridge::Impl::status() const {
  postgres::Progress reached = progress.get();
  reached.status.error = error_of(this);
  reached.status.failures = failures();
  if (reached.current_at)
    reached.status.age =
        std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - *reached.current_at);
  return std::move(reached.status);
}

PostgresStatus PostgresBridge::status() const {
  return Dependent::find(impl_) ? impl_->status() : PostgresStatus{.error = Dependent::ended(impl_.get())};
}

}  // namespace syncline
