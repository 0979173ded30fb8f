#include "query/tables.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "query/database.h"
#include "query/narrow_databases.h"
#include "query/schema.h"
#include "store/core/dependents/dependent.h"
#include "store/system/forks.h"

namespace syncline {

using querying::Database;
using querying::QueryView;
using querying::Storage;

namespace {

// The tables of one keyspace get this fraction of the cache.
constexpr std::size_t narrow_cache_share = 16;

bool is_tables_name(std::string_view name) {
  constexpr std::size_t bytes_max = 64;
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  return !name.empty() && name.size() <= bytes_max && std::all_of(name.begin(), name.end(), is_allowed);
}

// Tables without rows. Plans and shapes depend only on the schema, so they needn't wait for the real ones.
class BlankTables {
 public:
  BlankTables(querying::Context& context, Declaration declaration)
      : context_(context), declaration_(std::move(declaration)) {}

  // Returns what `use` returns for the guard of the tables.
  template <class Use>
  auto with_guard(const Use& use) -> decltype(use(std::declval<querying::Guard&>())) {
    const std::lock_guard lock(mutex_);
    if (guard_ == nullptr)
      if (auto created = create(); !created) return tl::unexpected(std::move(created.error()));
    return use(*guard_);
  }

 private:
  Result<void> create() {
    auto opened = querying::SqlConnection::open(Storage::memory, {}, 0);
    if (!opened) return tl::unexpected(opened.error());
    connection_ = std::move(*opened);
    const querying::Schema schema = querying::schema_of(declaration_);
    std::string sql = schema.tables;
    for (const std::string& index : schema.indexes) sql += index;
    auto guard =
        std::make_unique<querying::Guard>(*connection_, declaration_, context_.options, context_.stops);
    Result<void> done = connection_->execute(sql).and_then([&] { return guard->connect_tables(); });
    if (done) guard_ = std::move(guard);
    return done;
  }

  querying::Context& context_;
  const Declaration declaration_;
  std::mutex mutex_;
  std::unique_ptr<querying::SqlConnection> connection_;
  std::unique_ptr<querying::Guard> guard_;
};

// Counts the live queries of each caller.
class LiveCounts {
 public:
  bool add(const std::string& caller, std::size_t count_max) {
    const std::lock_guard lock(mutex_);
    const auto found = counts_.find(caller);
    if ((found != counts_.end() ? found->second : 0) >= count_max) return false;
    ++counts_[caller];
    ++total_;
    return true;
  }
  void remove(const std::string& caller) {
    const std::lock_guard lock(mutex_);
    if (--counts_[caller] == 0) counts_.erase(caller);
    --total_;
  }
  std::size_t total() const {
    const std::lock_guard lock(mutex_);
    return total_;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::size_t> counts_;
  std::size_t total_ = 0;
};

}  // namespace

class Tables::Impl final : public Dependent, public Companion {
 public:
  Impl(const SharedReplica& its_replica, std::string_view name, const Declaration& declaration,
       const TablesOptions& options, const std::string& path)
      : Dependent(its_replica, "the work of the tables"),
        name_(name),
        path_(path),
        context_(std::make_shared<querying::Context>(its_replica, options)),
        main_(std::make_shared<Database>(context_, declaration,
                                         querying::Location{path.empty() ? Storage::memory : Storage::file,
                                                            path, context_->options.cache_bytes, true})),
        narrow_(std::make_shared<querying::NarrowDatabases>(
            context_, querying::Location{path.empty() ? Storage::memory : Storage::scratch,
                                         {},
                                         context_->options.cache_bytes / narrow_cache_share})),
        blank_(*context_, declaration),
        narrow_blank_(*context_, declaration.only({})) {}

  const Declaration& declaration() const { return main_->declaration(); }
  querying::Context& context() const { return *context_; }
  Database& main() const { return *main_; }
  BlankTables& blank_for(const Query& query) { return query.keyspace ? narrow_blank_ : blank_; }

  Result<void> check_named_queries() {
    for (const auto& named : declaration().queries()) {
      const auto shape =
          blank_.with_guard([&](querying::Guard& guard) { return guard.describe(named.second); });
      if (!shape)
        return failure(shape.error().code, "the query \"" + named.first + "\": " + shape.error().detail);
    }
    return {};
  }

  // Checks what doesn't depend on the SQL.
  Result<QueryView> view_of(const Query& query) const {
    if (auto outside = context_->host.check_outside(); !outside) return tl::unexpected(outside.error());
    QueryView view{query.sql, &query.parameters, &query.named, query.keyspace ? &*query.keyspace : nullptr};
    if (!query.name.empty()) {
      if (!query.sql.empty())
        return failure(Errc::invalid_argument, "a query has either SQL or a name, not both");
      const auto found = declaration().queries().find(query.name);
      if (found == declaration().queries().end())
        return failure(Errc::invalid_argument, "the declaration has no query \"" + query.name + "\"");
      view.sql = found->second;
    }
    if (query.keyspace && !declaration().covers(*query.keyspace))
      return failure(Errc::invalid_argument,
                     "the tables don't cover the keyspace \"" + *query.keyspace + "\"");
    if (query.keyspace && query.named.contains("keyspace"))
      return failure(Errc::invalid_argument,
                     "the parameter :keyspace is the query's keyspace: pass no value for it");
    return view;
  }

  std::shared_ptr<Database> database_for(const Query& query) const {
    if (!query.keyspace || querying::is_of_one_keyspace(declaration())) return main_;
    return narrow_->use(declaration(), *query.keyspace);
  }

  Result<Subscription> watch(Query query, querying::LiveQuery::Notify notify) const {
    const std::size_t live_max = context_->options.live_max;
    if (!live_counts_->add(query.caller, live_max)) {
      return failure(Errc::limit, "a caller may have at most " + std::to_string(live_max) +
                                      " live queries: end one first");
    }
    const std::shared_ptr<Database> database = database_for(query);
    const std::string caller = query.caller;
    const auto live = std::make_shared<querying::LiveQuery>(context_, std::move(query), std::move(notify));
    const auto end = [context = context_, counts = live_counts_, database, live, caller] {
      live->end();
      counts->remove(caller);
      context->worker.schedule(*database);  // It then frees the last result.
    };
    Subscription subscription(os::call_at_end([context = context_, live, end] {
      live->mute();
      context->replica.after_lock(end);
    }));
    if (auto watched = database->watch(live); !watched) return tl::unexpected(std::move(watched.error()));
    return subscription;
  }

  TablesMetrics metrics() const {
    const querying::Context::Counts& counts = context_->counts;
    return {counts.queries,         counts.live_runs,      counts.keys_read,   counts.keyspaces_read,
            counts.databases_built, live_counts_->total(), 1 + narrow_->size()};
  }

  // ---- for the replica ----

  std::chrono::milliseconds due() const override {
    const querying::Moment due = context_->worker.due();
    return due == querying::never ? std::chrono::milliseconds::max()
                                  : std::chrono::ceil<std::chrono::milliseconds>(due);
  }
  void run() override { context_->worker.run(); }
  Result<void> purge() override {
    Result<void> done = main_->purge();
    for (const auto& database : narrow_->all())
      if (done) done = database->purge();
    return done;
  }
  void trim_memory() override {
    main_->trim_memory();
    for (const auto& database : narrow_->all()) database->trim_memory();
  }

 private:
  Result<void> start() override {
    if (auto checked = check_named_queries(); !checked) return checked;
    if (!context_->host.attach({shared_from_this(), this}, path_))
      return failure(Errc::invalid_argument, "the tables \"" + name_ + "\" are open already");
    return main_->open().and_then([this] { return context_->worker.start(context_); });
  }
  void shut_down() override {
    mute();
    context_->stops = true;
    context_->worker.stop();
    for (const auto& database : narrow_->all()) database->close();
    context_->stops = false;
    main_->close();
    context_->host.detach(*this);
  }
  void mute() override { context_->is_muted = true; }
  // The worker goes on, and tells the live queries of the replica's end. For an executor, that would be too
  // late.
  void handle_close() override {
    if (!replica().has_executor()) return;
    main_->announce_close();
    for (const auto& database : narrow_->all()) database->announce_close();
  }

  const std::string name_;
  const std::string path_;
  const std::shared_ptr<querying::Context> context_;
  const std::shared_ptr<Database> main_;
  const std::shared_ptr<querying::NarrowDatabases> narrow_;
  const std::shared_ptr<LiveCounts> live_counts_ = std::make_shared<LiveCounts>();
  BlankTables blank_;
  BlankTables narrow_blank_;
};

Result<Tables> Tables::open(Replica& replica, std::string_view name, const Declaration& declaration,
                            const TablesOptions& options) {
  if (!is_tables_name(name)) {
    return failure(
        Errc::invalid_argument,
        "the name of tables must have 1 to 64 letters, digits or _, not \"" + std::string(name) + "\"");
  }
  const SharedReplica shared(replica);
  if (auto why = shared.ended()) return tl::unexpected(*std::move(why));
  const CompanionHost host(*shared);
  if (auto outside = host.check_outside(); !outside) return tl::unexpected(outside.error());
  const std::string path = options.in_memory ? std::string() : host.tables_path(name);
  auto impl = Dependent::launch<Impl>(shared, name, declaration, options, path);
  if (!impl) return tl::unexpected(impl.error());
  return Tables(std::move(*impl));
}

Result<Tables> Tables::open(Replica& replica, std::string_view name, std::string_view declaration,
                            const TablesOptions& options) {
  const Result<Declaration> parsed = Declaration::from_json(declaration);
  if (!parsed) return tl::unexpected(parsed.error());
  return open(replica, name, *parsed, options);
}

Tables::Tables(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Tables::Tables(Tables&& other) noexcept = default;
Tables& Tables::operator=(Tables&& other) noexcept = default;
Tables::~Tables() = default;

void Tables::close() {
  if (const auto impl = Dependent::find(impl_)) impl->stop();
}

Result<Rows> Tables::query(std::string_view sql, const std::vector<Value>& parameters) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<Rows> {
    if (auto outside = tables.check_outside(); !outside) return tl::unexpected(outside.error());
    if (auto loaded = tables.check_loaded(); !loaded) return tl::unexpected(loaded.error());
    ++tables.context().counts.queries;
    return tables.main().query({sql, &parameters});
  });
}

Result<Rows> Tables::query(const Query& query) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<Rows> {
    const Result<QueryView> view = tables.view_of(query);
    if (!view) return tl::unexpected(view.error());
    if (auto loaded = tables.check_loaded(); !loaded) return tl::unexpected(loaded.error());
    ++tables.context().counts.queries;
    return tables.database_for(query)->query(*view);
  });
}

Result<void> Tables::query_into(const Query& query, RowSink& sink) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<void> {
    Result<QueryView> view = tables.view_of(query);
    if (!view) return tl::unexpected(view.error());
    if (auto loaded = tables.check_loaded(); !loaded) return loaded;
    view->sink = &sink;
    ++tables.context().counts.queries;
    const Result<Rows> done = tables.database_for(query)->query(*view);
    if (!done) return tl::unexpected(done.error());
    return {};
  });
}

Result<Subscription> Tables::watch(std::string_view sql, const std::vector<Value>& parameters,
                                   std::function<void(const RowChanges&)> notify) {
  return watch(Query{.sql = std::string(sql), .parameters = parameters}, std::move(notify));
}

Result<Subscription> Tables::watch(const Query& query, std::function<void(const RowChanges&)> notify) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<Subscription> {
    const Result<QueryView> view = tables.view_of(query);
    if (!view) return tl::unexpected(view.error());
    if (!notify) return failure(Errc::invalid_argument, "a live query needs a function to call");
    if (auto loaded = tables.check_loaded(); !loaded) return tl::unexpected(loaded.error());
    Query resolved = query;
    resolved.sql = view->sql;
    return tables.watch(std::move(resolved), std::move(notify));
  });
}

Result<std::string> Tables::explain(const Query& query) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<std::string> {
    const Result<QueryView> view = tables.view_of(query);
    if (!view) return tl::unexpected(view.error());
    return tables.blank_for(query).with_guard([&](querying::Guard& guard) { return guard.explain(*view); });
  });
}

Result<QueryShape> Tables::describe(const Query& query) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<QueryShape> {
    const Result<QueryView> view = tables.view_of(query);
    if (!view) return tl::unexpected(view.error());
    return tables.blank_for(query).with_guard(
        [&](querying::Guard& guard) { return guard.describe(view->sql); });
  });
}

Result<void> Tables::wait_built(std::chrono::milliseconds timeout) {
  return Dependent::with(impl_, [&](Impl& tables) -> Result<void> {
    if (auto outside = tables.check_outside(); !outside) return outside;
    return tables.main().wait_built(timeout);
  });
}

PendingCall Tables::wait_built_async(std::chrono::milliseconds timeout, Completion<void> done) {
  return Dependent::with(impl_, std::move(done), [timeout](const Impl& tables, Completion<void> taken) {
    return tables.main().wait_built_async(tables.shared_from_this(), timeout, std::move(taken));
  });
}

const Declaration& Tables::declaration() const {
  if (impl_) return impl_->declaration();
  static const auto* const empty = new Declaration();
  return *empty;
}

std::vector<std::string> Tables::warnings() const {
  return Dependent::find(impl_) ? impl_->context().warnings.texts() : std::vector<std::string>();
}

TablesMetrics Tables::metrics() const { return Dependent::find(impl_) ? impl_->metrics() : TablesMetrics(); }

}  // namespace syncline
