// Measures a replica in a file as a busy service uses it: many durable writers, and reads beside a writer.
//
//   busy_bench [SECONDS [FOLDER]]
//
// Each measurement takes SECONDS, by default 1, and is repeated three times. The systems take turns, so that
// a change in the machine's speed affects all. Prints the medians and their ratios. FOLDER must be on the
// disk to measure, and is the current one by default. RocksDB takes part if it was installed at build time.
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#ifdef SYNCLINE_BENCH_ROCKSDB
#include <rocksdb/c.h>
#endif

#include "absl/functional/function_ref.h"
#include "bench/record.h"
#include "fmt/core.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

using Steady = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;
using Put = absl::FunctionRef<void(const std::string& key)>;
using Figures = std::map<std::string, std::vector<double>>;

constexpr int many = 64;
constexpr int repetitions = 3;

double quantile(std::vector<double> values, double share) {
  std::sort(values.begin(), values.end());
  return values[static_cast<std::size_t>(share * static_cast<double>(values.size() - 1))];
}

// Returns how many new keys the threads write in a second.
double write_rate(int threads, Seconds length, Put put) {
  std::atomic<std::size_t> done = 0;
  const auto begin = Steady::now();
  std::vector<std::thread> writers;
  writers.reserve(static_cast<std::size_t>(threads));
  for (int thread = 0; thread < threads; ++thread) {
    writers.emplace_back([&, thread] {
      for (int i = 0; Steady::now() - begin < length; ++i, ++done)
        put(fmt::format("k/{}/{}/{}", threads, thread, i));
    });
  }
  for (std::thread& writer : writers) writer.join();
  return static_cast<double>(done) / Seconds(Steady::now() - begin).count();
}

// Returns the times of reads in microseconds. Reads come a millisecond apart, as requests do.
std::vector<double> read_times(const Keyspace& shop, Seconds length) {
  std::vector<double> times;
  for (const auto begin = Steady::now(); Steady::now() - begin < length;) {
    const auto before = Steady::now();
    require(shop.reg("k/1/0/0").value().has_value(), "a read succeeds");
    times.push_back(Seconds(Steady::now() - before).count() * 1e6);
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return times;
}

void measure_syncline(const std::string& path, Seconds length, Figures& figures) {
  ReplicaOptions options;
  options.path = path;
  auto replica = Replica::open(std::move(options));
  require(replica.has_value(), "the replica opens");
  const auto rate_in = [&](Keyspace keyspace, int threads) {
    return write_rate(threads, length, [&](const std::string& key) {
      require(keyspace.update([&](Update& tx) { tx.reg(key).set(1); }).has_value(), "an update succeeds");
    });
  };
  const Keyspace shop = replica->keyspace("shop");
  figures["one"].push_back(rate_in(shop, 1));
  figures["many"].push_back(rate_in(shop, many));
  figures["idle"].push_back(quantile(read_times(shop, length), 0.5));
  std::thread writer([&] { rate_in(replica->keyspace("other"), 1); });
  const std::vector<double> busy = read_times(shop, length);
  writer.join();
  figures["busy"].push_back(quantile(busy, 0.5));
  figures["busy 99"].push_back(quantile(busy, 0.99));
}

// Inserts one row in each transaction, with the settings of a store.
void measure_sqlite(const std::string& path, Seconds length, Figures& figures) {
  sqlite3* opened = nullptr;
  require(sqlite3_open(path.c_str(), &opened) == SQLITE_OK, "SQLite opens");
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> db(opened, sqlite3_close);
  const char* const set_up =
      "PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL;"
      "PRAGMA wal_autocheckpoint=4096; CREATE TABLE rows (key TEXT PRIMARY KEY, value) WITHOUT ROWID";
  require(sqlite3_exec(db.get(), set_up, nullptr, nullptr, nullptr) == SQLITE_OK, "SQLite makes a table");
  sqlite3_stmt* insert = nullptr;
  sqlite3_prepare_v2(db.get(), "INSERT INTO rows VALUES (?, 1)", -1, &insert, nullptr);
  figures["sqlite"].push_back(write_rate(1, length, [&](const std::string& key) {
    sqlite3_bind_text(insert, 1, key.c_str(), -1, nullptr);
    require(sqlite3_step(insert) == SQLITE_DONE, "SQLite inserts a row");
    sqlite3_reset(insert);
  }));
  sqlite3_finalize(insert);
}

#ifdef SYNCLINE_BENCH_ROCKSDB
void measure_rocksdb(const std::string& path, Seconds length, Figures& figures) {
  rocksdb_options_t* const options = rocksdb_options_create();
  rocksdb_options_set_create_if_missing(options, 1);
  rocksdb_writeoptions_t* const durable = rocksdb_writeoptions_create();
  rocksdb_writeoptions_set_sync(durable, 1);
  char* problem = nullptr;
  rocksdb_t* const db = rocksdb_open(options, path.c_str(), &problem);
  require(problem == nullptr, "RocksDB opens");
  const auto put = [&](const std::string& key) {
    char* error = nullptr;
    rocksdb_put(db, durable, key.data(), key.size(), "1", 1, &error);
    require(error == nullptr, "RocksDB writes");
  };
  figures["rocksdb one"].push_back(write_rate(1, length, put));
  figures["rocksdb many"].push_back(write_rate(many, length, put));
  rocksdb_close(db);
  rocksdb_writeoptions_destroy(durable);
  rocksdb_options_destroy(options);
}
#endif

void print_figures(const Figures& figures) {
  const auto median = [&](const char* name) { return quantile(figures.at(name), 0.5); };
  const auto compare = [&](const char* what, const char* ours, const char* other, const char* unit) {
    if (!figures.contains(other)) return;
    fmt::print("{:<52}{:>10.1f} against {:>8.1f} {:<4}{:>7.2f} times\n", what, median(ours), median(other),
               unit, median(ours) / median(other));
  };
  compare("64 durable writers, against one", "many", "one", "/s");
  compare("64 durable writers, against RocksDB with sync", "many", "rocksdb many", "/s");
  compare("one durable writer, against RocksDB with sync", "one", "rocksdb one", "/s");
  compare("one durable writer, against SQLite alone", "one", "sqlite", "/s");
  compare("median read beside a busy writer, against idle", "busy", "idle", "us");
  compare("99th percentile of these reads, against idle median", "busy 99", "idle", "us");
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  using namespace syncline::bench;
  const Seconds length(argc > 1 ? std::strtod(argv[1], nullptr) : 1.0);
  require(length.count() >= 0.01, "SECONDS is at least 0.01");
  const std::filesystem::path folder =
      std::filesystem::path(argc > 2 ? argv[2] : ".") / fmt::format("busy_bench.{}", ::getpid());
  Figures figures;
  for (int repetition = 0; repetition < repetitions; ++repetition) {
    std::error_code error;
    require(std::filesystem::create_directory(folder, error), "a folder can be made in FOLDER");
    measure_syncline(folder / "syncline.db", length, figures);
    measure_sqlite(folder / "sqlite.db", length, figures);
#ifdef SYNCLINE_BENCH_ROCKSDB
    measure_rocksdb(folder / "rocksdb", length, figures);
#endif
    std::filesystem::remove_all(folder, error);
  }
  print_figures(figures);
}
