// Measures queries beside plain SQLite with the same rows and indexes, and what tables add to a write.
//
//   query_bench [FOLDER [RECORDS...]]
//
// Runs in memory and in files in FOLDER, by default on 100,000 and 1,000,000 orders of eight fields. Both
// sides take turns. Prints medians of processor time, and their ratios beside the targets. Only steady writes
// are measured on the clock, because they may wait for the thread of the tables. Exits with 1 after a miss.
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bench/data.h"
#include "bench/record.h"
#include "fmt/core.h"
#include "query/query.h"
#include "store/store.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;
using Values = std::vector<Value>;
using Work = absl::FunctionRef<void()>;

constexpr std::size_t batch_records = 1'000;
constexpr std::size_t customer_orders = 50;
constexpr std::array<const char*, 8> fields = {"status", "due",   "total", "customer",
                                               "title",  "items", "paid",  "city"};
constexpr std::array<const char*, 5> statuses = {"open", "packed", "shipped", "paid", "returned"};
const char* const declaration = R"({"keyspaces": "shop", "tables": {"orders": {"prefix": "order/",
  "columns": ["status", "due", "total", "customer", "title", "items", "paid", "city"],
  "indexes": [["status", "due"], ["customer"]]}}})";

template <class T>
T need(Result<T> result) {
  if (!result) require(false, "no error comes, but: " + to_string(result.error()));
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

std::string key_of(std::size_t number) { return fmt::format("order/{:08}", number); }

Values order_of(std::size_t number, std::size_t records) {
  Mulberry32 random(static_cast<std::uint32_t>(number));
  return {statuses.at(random.next() % statuses.size()),
          random.next() % 100'000,
          random.next() % 50'000,
          random.next() % (records / customer_orders),
          fmt::format("Article {} in size {}", random.next() % 10'000, number % 7),
          1 + number % 9,
          number % 2,
          fmt::format("City {}", random.next() % 300)};
}

// Returns the microseconds of processor time that one of `count` calls takes.
double cost_of(std::size_t count, Work work) {
  const Stopwatch watch;
  for (std::size_t i = 0; i < count; ++i) work();
  return watch.elapsed().cpu_ms * 1e3 / static_cast<double>(count);
}

double median_of(std::vector<double> samples) {
  std::sort(samples.begin(), samples.end());
  return samples[samples.size() / 2];
}

// SQLite as an application would use it, with the settings of the tables.
class PlainSqlite {
 public:
  explicit PlainSqlite(const std::string& path) {
    sqlite3_open_v2(path.empty() ? ":memory:" : path.c_str(), &db_,
                    SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
    execute(
        "PRAGMA locking_mode=EXCLUSIVE; PRAGMA cache_size=8192; PRAGMA secure_delete=OFF;"
        "PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL");
  }
  PlainSqlite(const PlainSqlite&) = delete;
  PlainSqlite& operator=(const PlainSqlite&) = delete;
  ~PlainSqlite() {
    sqlite3_finalize(statement_);
    sqlite3_close(db_);
  }

  // Returns the microseconds for the inserts and the indexes, without those for making up the rows.
  double fill(std::size_t records) {
    execute(
        "BEGIN; CREATE TABLE orders(keyspace, key UNIQUE, status, due, total, customer, title, items, paid, "
        "city)");
    prepare("INSERT INTO orders VALUES('shop', ?, ?, ?, ?, ?, ?, ?, ?, ?)");
    double cost = 0;
    for (std::size_t begin = 0; begin < records; begin += batch_records) {
      std::vector<Values> rows;
      for (std::size_t number = begin; number < begin + batch_records; ++number) {
        Values& row = rows.emplace_back(order_of(number, records));
        row.insert(row.begin(), key_of(number));
      }
      cost += cost_of(1, [&] {
        for (const Values& row : rows) run(row);
      });
    }
    return cost + cost_of(1, [this] {
             execute("CREATE INDEX a ON orders(status, due); CREATE INDEX b ON orders(customer); COMMIT");
           });
  }

  void prepare(const char* sql) {
    sqlite3_finalize(statement_);
    require(sqlite3_prepare_v2(db_, sql, -1, &statement_, nullptr) == SQLITE_OK, "SQLite takes the query");
  }

  std::vector<Values> run(const Values& parameters) {
    int number = 0;
    for (const Value& value : parameters) {
      if (const std::string* const text = value.text()) {
        sqlite3_bind_text(statement_, ++number, text->data(), static_cast<int>(text->size()), SQLITE_STATIC);
      } else {
        sqlite3_bind_int64(statement_, ++number, *value.integer());
      }
    }
    std::vector<Values> rows;
    while (sqlite3_step(statement_) == SQLITE_ROW) {
      Values& row = rows.emplace_back();
      const int columns = sqlite3_column_count(statement_);
      row.reserve(static_cast<std::size_t>(columns));
      for (int i = 0; i < columns; ++i) {
        if (sqlite3_column_type(statement_, i) == SQLITE_TEXT) {
          row.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(statement_, i)));
        } else {
          row.emplace_back(std::int64_t{sqlite3_column_int64(statement_, i)});
        }
      }
    }
    require(sqlite3_reset(statement_) == SQLITE_OK, "SQLite runs the statement");
    return rows;
  }

 private:
  void execute(const char* sql) {
    require(sqlite3_exec(db_, sql, nullptr, nullptr, nullptr) == SQLITE_OK, "SQLite runs the statements");
  }

  sqlite3* db_ = nullptr;
  sqlite3_stmt* statement_ = nullptr;
};

// All measurements for one number of records, in memory or in files.
class QueryRun {
 public:
  // `folder` is empty for memory.
  QueryRun(std::string folder, std::size_t records) : folder_(std::move(folder)), records_(records) {}

  // Returns whether all ratios are within their limits.
  bool measure() {
    fmt::print(
        "\n| {} records in {} | Syncline, µs | baseline, µs | ratio | must | aim "
        "|\n|---|--:|--:|--:|--:|--:|\n",
        records_, folder_.empty() ? "memory" : "a file");
    open_replica(false);
    measure_reads();
    measure_writes();
    open_replica(true);
    measure_live();
    fmt::print("{}", notes_);
    return is_within_;
  }

 private:
  std::string path_of(const char* name) const { return folder_.empty() ? "" : folder_ + "/" + name; }

  // With `host_runs`, the clock stands still, so live queries don't rest.
  void open_replica(bool host_runs) {
    tables_.reset();
    shop_.reset();
    replica_.reset();
    ReplicaOptions options;
    options.path = path_of("shop.db");
    options.durability = Durability::relaxed;
    options.host_runs = host_runs;
    if (host_runs)
      options.clock = [] {
        return Time{1h, std::chrono::system_clock::now().time_since_epoch() / 1ms * 1ms};
      };
    replica_ = need(Replica::open(options));
    shop_ = replica_->keyspace("shop");
    if (!shop_->version().empty()) return;
    for (std::size_t begin = 0; begin < records_; begin += batch_records) {
      need(shop_->update([&](Update& tx) {
        for (std::size_t number = begin; number < begin + batch_records; ++number) {
          const Values order = order_of(number, records_);
          std::string json;
          for (std::size_t i = 0; i < fields.size(); ++i) {
            const char* const quote = order[i].text() != nullptr ? "\"" : "";
            json += fmt::format("{}\"{}\":{}{}{}", i == 0 ? '{' : ',', fields.at(i), quote,
                                to_string(order[i]), quote);
          }
          tx.doc(key_of(number)).put(json + "}");
        }
      }));
    }
  }

  void open_tables() {
    tables_ = need(Tables::open(*replica_, "sales", declaration, {.time_max = 10min}));
    need(tables_->wait_built(10min));
  }

  void write() {
    const std::string key = key_of(random_.next() % records_);
    need(shop_->update([&](Update& tx) { tx.doc(key).at("/total").set(random_.next() % 50'000); }));
  }

  // A ratio between `must` and `known_loss` is reported as in bench/README.md, and fails nothing.
  void report(const char* work, double ours, double baseline, double must, double aim,
              double known_loss = 0) {
    const double ratio = ours / baseline;
    is_within_ = is_within_ && ratio <= std::max(must, known_loss);
    const char* const excess = ratio <= known_loss ? " (a known loss)" : " MISSED";
    fmt::print("| {} | {:.1f} | {:.1f} | {:.2f}{} | {} | {} |\n", work, ours, baseline, ratio,
               ratio <= must ? "" : excess, must, aim);
    std::fflush(stdout);
  }

  void measure_reads() {
    constexpr double mebibyte = 1 << 20;
    const std::int64_t before = sqlite3_memory_used();
    sqlite3_memory_highwater(1);
    const double build = cost_of(1, [this] { open_tables(); });
    const double peak = static_cast<double>(sqlite3_memory_highwater(0) - before) / mebibyte;
    {
      PlainSqlite plain(path_of("plain.db"));
      report("first build", build, plain.fill(records_), 3, 1.5);
      compare("point query", plain, 5'000, "SELECT status, due, title FROM orders WHERE key = ?",
              [&](std::uint32_t draw) { return Values{key_of(draw % records_)}; });
      compare("range with sort", plain, 200,
              "SELECT key, due, title FROM orders WHERE status = ? AND due >= ? ORDER BY due, key LIMIT 50",
              [](std::uint32_t draw) {
                return Values{"open", draw % 90'000};
              });
      compare("aggregate", plain, 1, "SELECT count(*), sum(total) FROM orders WHERE status = ?",
              [](std::uint32_t draw) { return Values{statuses.at(draw % statuses.size())}; });
    }
    const double open = allocated_bytes();
    tables_.reset();
    notes_ += fmt::format(
        "\nThe tables take {:.0f} MiB of memory. During the build, SQLite took up to {:.0f} MiB more.\n",
        (open - allocated_bytes()) / mebibyte, peak);
  }

  void compare(const char* work, PlainSqlite& plain, std::size_t count, const char* sql,
               absl::FunctionRef<Values(std::uint32_t)> parameters_of) {
    plain.prepare(sql);
    const Values first = parameters_of(1);
    require(need(tables_->query(sql, first)).rows == plain.run(first), "both have the same rows");
    std::vector<double> ours, theirs;
    for (int round = 0; round < 7; ++round) {
      std::vector<Values> all(count);
      for (Values& parameters : all) parameters = parameters_of(random_.next());
      std::size_t next = 0;
      ours.push_back(cost_of(count, [&] { need(tables_->query(sql, all[next++ % count])); }));
      theirs.push_back(cost_of(count, [&] { plain.run(all[next++ % count]); }));
    }
    report(work, median_of(ours), median_of(theirs), 1.3, 1.05);
  }

  // A burst ends before the tables catch up. Steady writes go on while they do.
  void measure_writes() {
    const std::size_t burst = folder_.empty() ? 10'000 : 1'000;
    std::array<std::vector<double>, 2> bursts;
    std::array<Elapsed, 2> steady_time{};
    std::array<double, 2> steady_count{};
    std::vector<double> catching_up;
    for (const bool is_open : {false, true, false}) {
      is_open ? open_tables() : tables_.reset();
      const std::size_t side = is_open ? 1 : 0;
      for (int round = 0; round < 5; ++round) {
        bursts.at(side).push_back(cost_of(burst, [this] { write(); }));
        if (is_open)
          catching_up.push_back(cost_of(1, [this] { need(tables_->wait_built(10min)); }) /
                                static_cast<double>(burst));
      }
      const Stopwatch watch;
      for (; watch.elapsed().wall_ms < (is_open ? 5'000 : 2'500); steady_count.at(side) += 100)
        cost_of(100, [this] { write(); });
      steady_time.at(side) += watch.elapsed();
    }
    report("a write in a burst, beside one without tables", median_of(bursts[1]), median_of(bursts[0]), 1.3,
           1.05, folder_.empty() ? 1.5 : 0);
    report("a steady write, on the clock", steady_time[1].wall_ms * 1e3 / steady_count[1],
           steady_time[0].wall_ms * 1e3 / steady_count[0], 1.3, 1.05);
    notes_ += fmt::format("Catching up takes {:.1f} µs a key.\n", median_of(catching_up));
  }

  void measure_live() {
    constexpr std::size_t live_count = 100, writes = 100;
    const char* const sql =
        "SELECT key, due, total FROM orders WHERE customer = ? ORDER BY due, key LIMIT 20";
    open_tables();
    std::vector<double> ours, all;
    for (int round = 0; round < 5; ++round) {
      all.push_back(cost_of(writes / 10, [&] {
        write();
        for (std::size_t customer = 0; customer < live_count; ++customer)
          need(tables_->query(sql, {customer}));
      }));
      std::vector<Subscription> lives;
      lives.reserve(live_count);
      for (std::size_t customer = 0; customer < live_count; ++customer)
        lives.push_back(need(tables_->watch(
            sql, {customer}, [](const RowChanges& changes) { require(!changes.error, "it runs"); })));
      ours.push_back(cost_of(writes, [&] {
        write();
        while (replica_->deadline() <= replica_->now().monotonic) replica_->run();
      }));
    }
    report("a write with 100 live queries, beside running all", median_of(ours), median_of(all), 0.2, 0.05);
    notes_ += fmt::format(
        "A write makes {:.1f} of the 100 live queries run again.\n",
        static_cast<double>(tables_->metrics().live_runs) / static_cast<double>(ours.size() * writes));
  }

  std::string folder_;
  std::size_t records_;
  Mulberry32 random_{1};
  std::optional<Replica> replica_;
  std::optional<Keyspace> shop_;
  std::optional<Tables> tables_;
  std::string notes_;
  bool is_within_ = true;
};

}  // namespace
}  // namespace syncline::bench

int main(int count, char** arguments) {
  using namespace syncline::bench;
  const std::string folder = fmt::format("{}/query_bench-{}", count > 1 ? arguments[1] : ".", ::getpid());
  std::vector<std::size_t> sizes;
  for (int i = 2; i < count; ++i) sizes.push_back(std::strtoull(arguments[i], nullptr, 10));
  if (sizes.empty()) sizes = {100'000, 1'000'000};
  bool is_within = true;
  for (const std::size_t records : sizes) {
    require(records >= 10'000 && records % batch_records == 0,
            "RECORDS is a multiple of 1000, from 10000 on");
    is_within = QueryRun("", records).measure() && is_within;
    std::filesystem::create_directories(folder);
    is_within = QueryRun(folder, records).measure() && is_within;
    std::filesystem::remove_all(folder);
  }
  return is_within ? 0 : 1;
}
