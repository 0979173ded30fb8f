// Two replicas write, sync, lose data and are killed at random. Each live result must equal a fresh query
// over rebuilt tables.

#include "tests/support/random.h"

#include "tests/query/fixture.h"
#include "tests/support/scale.h"

namespace syncline::query_tests {
namespace {

const char* const two_tables = R"({"keyspaces": "shop/*", "tables": {
  "orders": {"prefix": "order/", "columns": ["status", "due", "title", "customer", {"name": "city", "path": "/to/city"}],
             "indexes": [["status", "due"], "customer"], "search": ["title"]},
  "customers": {"prefix": "customer/", "columns": ["name", "visits"]}}})";

std::vector<Query> query_shapes() {
  return {{.sql = "SELECT key, * FROM orders ORDER BY keyspace, key"},
          {.sql = "SELECT due, title FROM orders WHERE key = 'order/3' ORDER BY keyspace"},
          {.sql = "SELECT key, due FROM orders WHERE status = 'open' ORDER BY due, key, keyspace LIMIT 5"},
          {.sql = "SELECT key FROM orders WHERE status = 'rare' AND due = 3 ORDER BY key"},
          {.sql = "SELECT status, count(*), sum(due), max(city) FROM orders GROUP BY status ORDER BY status"},
          {.sql = "SELECT o.key, c.name, c.visits FROM orders o JOIN customers c ON c.key = o.customer "
                  "AND c.keyspace = o.keyspace ORDER BY o.keyspace, o.key"},
          {.sql = "SELECT key FROM customers WHERE key NOT IN (SELECT customer FROM orders WHERE due > 5) "
                  "ORDER BY 1"},
          {.sql = "SELECT key, round(rank, 6) FROM orders_search('lamp') ORDER BY keyspace, key"},
          {.sql = "SELECT key, round(rank, 6) FROM orders_search('desk OR red') ORDER BY key",
           .keyspace = "shop/a"},
          {.sql = "SELECT count(*), sum(due) FROM orders", .keyspace = "shop/b"}};
}

// A store that can lose a leaf.
class LosingStore : public MapStore {
 public:
  Result<void> commit(const Record& record) override {
    auto done = MapStore::commit(record);
    for (const KeyspaceRecord& part : record.keyspaces)
      for (const auto& [leaf, value] : part.leaves)
        if (done && is_lost(part.name, leaf)) lost_.clear();
    return done;
  }
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    if (is_lost(keyspace, leaf)) return failure(Errc::damaged, "a bad sector");
    return MapStore::find(keyspace, leaf);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override {
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      return is_lost(keyspace, leaf) || visit(leaf, value);
    });
  }
  void lose(std::string leaf) { lost_ = std::move(leaf); }

 private:
  bool is_lost(std::string_view keyspace, std::string_view leaf) const {
    return keyspace == "shop/a" && leaf == lost_;
  }

  std::string lost_;
};

// A replica with its tables and live queries.
class Side {
 public:
  Side(const TestClock& clock, std::uint64_t seed, ReplicaOptions options)
      : replica_(open_replica(clock, seed, std::move(options))), tables_(open_tables(replica_, two_tables)) {
    for (const char* const name : {"shop/a", "shop/b"}) replica_.keyspace(name);
    for (const Query& query : query_shapes())
      followers_.push_back(std::make_unique<Follower>(tables_, query));
  }

  Replica& replica() { return replica_; }

  void check() {
    run_due(replica_);
    TablesOptions options = patient();
    options.in_memory = true;
    Tables fresh = open_tables(replica_, two_tables, options);
    const std::vector<Query> queries = query_shapes();
    for (std::size_t i = 0; i < queries.size(); ++i)
      ASSERT_EQ(followers_[i]->text(), spelled(must(fresh.query(queries[i])))) << queries[i].sql;
  }

 private:
  Replica replica_;
  Tables tables_;
  std::vector<std::unique_ptr<Follower>> followers_;
};

// One replica is in a file, and the other has a store that fails.
class RandomRun {
 public:
  using Counts = std::map<std::string, std::uint64_t>;

  RandomRun(std::uint64_t seed, Counts& counts)
      : random_(seed), window_(seed % 2 == 0 ? 0ms : 300ms), counts_(counts) {
    ReplicaOptions options = limited(hosted());
    options.store = store_;
    other_.emplace(clock_, random_.next(), options);
    open_file();
  }

  void step() {
    Side& side = random_.chance(1, 2) ? *filed_ : *other_;
    const std::size_t action = random_.below(40);
    if (action < 24) write(side, 1 + random_.below(3));
    if (action == 24) write(side, 60);
    if (action >= 25 && action < 30) sync();
    if (action == 30 || action == 31) drop(side);
    if (action == 32 || action == 33) repair();
    if (action == 34) fail_commit();
    if (action == 35) must(side.replica().purge());
    if (action >= 36) kill();
    clock_.advance(std::chrono::milliseconds(random_.below(120)));
    if (random_.chance(1, 3)) return;
    filed_->check();
    other_->check();
  }

 private:
  ReplicaOptions limited(ReplicaOptions options) {
    options.commit_window = window_;
    options.engine.log_bytes_max = options.engine.log_unsent_bytes_max =
        random_.chance(1, 2) ? 2'000 : 1'000'000;
    options.engine.pass_memory_bytes = 4'096;
    return options;
  }
  void open_file() { filed_.emplace(clock_, random_.next(), limited(hosted(path_))); }
  const char* some_keyspace() { return random_.chance(2, 3) ? "shop/a" : "shop/b"; }
  const char* one_of(std::initializer_list<const char*> words) {
    return words.begin()[random_.below(words.size())];
  }

  void write(Side& side, std::size_t count) {
    const auto written = side.replica().keyspace(some_keyspace()).update([&](Update& tx) {
      for (std::size_t i = 0; i < count; ++i) write_key(tx);
    });
    if (written) ++counts_["writes"];
  }

  void write_key(Update& tx) {
    tx.leaves().allow_several_types();
    const std::string order = "order/" + std::to_string(random_.below(40));
    const std::string customer = "customer/" + std::to_string(random_.below(5));
    const std::string due = std::to_string(random_.below(10));
    const std::string status = one_of({"open", "open", "paid", "rare"});
    const std::size_t kind = random_.below(10);
    if (kind < 4) {
      // Long titles spread the rows over several pages.
      std::string title = one_of({"red lamp", "desk", "lamp lamp desk"});
      title.append(random_.below(600), ' ');
      tx.doc(order).put(R"({"status": ")" + status + R"(", "due": )" + due + R"(, "title": ")" + title +
                        R"(", "customer": ")" + customer + R"(", "to": {"city": ")" + due + "\"}}");
    }
    if (kind == 4) tx.doc(order).save(R"({"due": )" + due + "}", std::nullopt);
    if (kind == 5) tx.map(order).set("status", status);
    if (kind == 6) tx.at<OrMap>(customer).at<PnCounter>("visits").add(1);
    if (kind == 7) tx.at<OrMap>(customer).at<LwwRegister<Value>>("name").set(status);
    if (kind >= 8) tx.erase(random_.chance(1, 5) ? customer : order);
  }

  // A link may end, for example if a replica finds that it is an older copy.
  bool sync() {
    const std::uint64_t passes = filed_->replica().metrics().passes_merged;
    bool is_in_sync = false;
    for (int links = 0; links < 3 && !is_in_sync; ++links) {
      Wire wire(clock_, filed_->replica(), other_->replica());
      for (int rounds = 0; rounds < 100 && !is_in_sync && wire.drain(); ++rounds) {
        is_in_sync = wire.sync(100ms);
        for (Side* const side : {&*filed_, &*other_})
          static_cast<void>(side->replica().keyspace("shop/a").flush());
      }
    }
    counts_["passes"] += filed_->replica().metrics().passes_merged - passes;
    return is_in_sync;
  }

  void drop(Side& side) {
    const char* const name = some_keyspace();
    if (side.replica().drop_keyspace(name)) ++counts_["drops"];
    if (random_.chance(1, 2)) side.check();
    side.replica().keyspace(name);
  }

  void repair() {
    const Value status = one_of({"open", "paid"});
    const auto set = [&](Update& tx) { tx.map("order/3").set("status", status); };
    if (!filed_->replica().keyspace("shop/a").update(set) || !sync()) return;
    Keyspace damaged = other_->replica().keyspace("shop/a");
    const std::uint64_t repairs = damaged.repairs();
    store_->lose(leaf_key("order/3", Type::lww_map, "status"));
    static_cast<void>(damaged.map("order/3").find("status"));
    ASSERT_TRUE(sync());
    counts_["repairs"] += damaged.repairs() - repairs;
  }

  void fail_commit() {
    store_->fail_next(1);
    write(*other_, 3);
    other_->check();
    static_cast<void>(other_->replica().keyspace("shop/a").flush());
    store_->fail_next(0);
    clock_.advance(2s);
    counts_["undone commits"] += other_->replica().metrics().commits_failed;
  }

  // After a power failure, the store or the tables may be older than the other.
  void kill() {
    const std::string tables = path_ + "-tables-";
    Files now = files_at(path_);
    const Files now_tables = files_at(tables);
    filed_.reset();
    const std::size_t loss = earlier_.empty() ? 0 : random_.below(4);
    restore(path_, loss == 2 ? earlier_ : now);
    restore(tables, loss == 3 ? earlier_tables_ : now_tables);
    earlier_ = std::move(now);
    earlier_tables_ = now_tables;
    open_file();
    ++counts_["kills"];
  }

  Random random_;
  std::chrono::milliseconds window_;
  Counts& counts_;
  TestClock clock_;
  Folder folder_;
  std::string path_ = folder_ / "shop.db";
  std::shared_ptr<LosingStore> store_ = std::make_shared<LosingStore>();
  Files earlier_, earlier_tables_;
  std::optional<Side> filed_, other_;
};

TEST(LostLeaves, FailQueriesUntilAPeerHasRepairedThem) {
  TestClock clock;
  const auto store = std::make_shared<LosingStore>();
  ReplicaOptions options = hosted();
  options.store = store;
  Replica replica = open_replica(clock, 1, options), peer = open_replica(clock, 2);
  put_orders(replica.keyspace("shop/a"), 1, 4);
  peer.keyspace("shop/a");
  ASSERT_TRUE(Wire(clock, replica, peer).sync());
  store->lose(leaf_key("order/100002", Type::lww_map, "due"));
  EXPECT_EQ(code_of(replica.keyspace("shop/a").map("order/100002").find("due")), "damaged");
  Tables tables = open_tables(replica, two_tables);
  EXPECT_EQ(code_of(tables.query("SELECT sum(due) FROM orders")), "damaged");
  EXPECT_EQ(spelled(tables.query({.sql = "SELECT count(*) FROM orders", .keyspace = "shop/b"})), "0");
  ASSERT_TRUE(Wire(clock, replica, peer).sync());
  EXPECT_EQ(spelled(tables.query("SELECT sum(due) FROM orders")), "6");
}

TEST(RandomRuns, EachLiveResultEqualsAFreshQuery) {
  RandomRun::Counts counts;
  for (std::uint64_t seed = 0; seed < depth(2, 12, 400); ++seed) {
    RandomRun run(seed, counts);
    for (int step = 0; step < 100; ++step) {
      run.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
  }
  for (const char* const what : {"writes", "passes", "drops", "repairs", "undone commits", "kills"})
    EXPECT_GT(counts[what], 0U) << what;
}

}  // namespace
}  // namespace syncline::query_tests
