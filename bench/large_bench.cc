// Measures the memory and the time that a new peer needs for a keyspace that is larger than its memory.
//
//   large_bench [MEGABYTES [MEMORY_MIB [VALUE_BYTES [FOLDER]]]]
//
// It runs with a tenth of MEGABYTES, and then with all. Each side is a process of its own with a file, and
// they talk over loopback. The time ends when the new peer's store has moved the last leaf into place. SQLite
// then inserts as many rows of that size by itself. Exits with 1 if a figure misses its limit.
//
// With values of 1,000 bytes, FOLDER needs eleven times MEGABYTES, because each such row takes a whole page.
#include <fmt/core.h>
#include <sqlite3.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <functional>
#include <random>
#include <string>
#include <thread>

#include "bench/record.h"
#include "net/node.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

struct Setting {
  std::size_t megabytes = 1'000;
  std::size_t memory_bytes = std::size_t{256} << 20;
  std::size_t value_bytes = 1'000;
  std::filesystem::path folder;

  std::size_t rows() const { return megabytes * 1'000'000 / value_bytes; }
};

// A child process that reports to its parent through a pipe.
class Process {
 public:
  explicit Process(const std::function<void(int pipe)>& work) {
    std::array<int, 2> ends{};
    require(::pipe(ends.data()) == 0, "a pipe opens");
    std::fflush(stdout);
    pid_ = ::fork();
    require(pid_ >= 0, "a process starts");
    if (pid_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      work(ends[1]);
      ::_exit(0);
    }
    ::close(ends[1]);
    pipe_ = ends[0];
  }

  static void report(int pipe, double number) {
    require(::write(pipe, &number, sizeof number) == sizeof number, "the parent listens");
  }
  double read() const {
    double number = 0;
    require(::read(pipe_, &number, sizeof number) == sizeof number, "the process reports");
    return number;
  }
  void stop() const { ::kill(pid_, SIGKILL); }
  // Waits for the end. Returns the peak of the resident memory, in bytes.
  double wait() const {
    struct rusage usage {};
    ::wait4(pid_, nullptr, 0, &usage);
    ::close(pipe_);
    return static_cast<double>(usage.ru_maxrss) * 1'024;
  }

 private:
  pid_t pid_ = -1;
  int pipe_ = -1;
};

std::string key_of(std::size_t row) { return fmt::format("order/{:010}", row); }

void scramble(std::string& value, std::mt19937_64& random) {
  for (std::size_t at = 0; at + sizeof(std::uint64_t) <= value.size(); at += sizeof(std::uint64_t)) {
    const std::uint64_t bits = random();
    std::memcpy(&value[at], &bits, sizeof bits);
  }
}

Replica open_file(const Setting& setting, const char* name, Durability durability = Durability::durable) {
  auto replica = Replica::open(
      {.path = setting.folder / name, .durability = durability, .memory_bytes = setting.memory_bytes});
  require(replica.has_value(), "a replica opens");
  return std::move(*replica);
}

void fill_giver(const Setting& setting) {
  Replica replica = open_file(setting, "giver.db", Durability::relaxed);
  Keyspace orders = replica.keyspace("orders");
  std::mt19937_64 random(1);
  std::string value(setting.value_bytes, ' ');
  for (std::size_t row = 0; row < setting.rows();) {
    const auto written = orders.update([&](Update& tx) {
      for (std::size_t bytes = 0; bytes < 500'000 && row < setting.rows(); bytes += value.size() + 50) {
        scramble(value, random);
        tx.reg(key_of(row++)).set(Blob{value});
      }
    });
    require(written.has_value(), "an update is committed");
  }
}

// Reports the port, and serves until the process is stopped.
void give(const Setting& setting, int pipe) {
  Replica replica = open_file(setting, "giver.db");
  const auto node = Node::start(replica, {.cluster = "bench", .listen = "127.0.0.1:0"});
  require(node.has_value(), "a node starts");
  const std::string address = node->address();
  Process::report(pipe, std::stod(address.substr(address.rfind(':') + 1)));
  for (;;) ::pause();
}

// Reports the seconds until the data can be read, and until it is in place.
void take(const Setting& setting, int port, int pipe) {
  Replica replica = open_file(setting, "taker.db");
  const Keyspace orders = replica.keyspace("orders");
  const Stopwatch watch;
  const auto node = Node::start(replica, {.cluster = "bench", .join = {fmt::format("127.0.0.1:{}", port)}});
  require(node.has_value(), "a node starts");
  const auto wait_until = [&](const std::function<bool()>& is_done) {
    for (; !is_done(); std::this_thread::sleep_for(std::chrono::milliseconds(10))) {
      for (const PassProgress& pass : replica.passes())
        require(!pass.problem, "the pass has room: " + (pass.problem ? pass.problem->detail : ""));
      require(watch.elapsed().wall_ms < 3'600'000, "the pass ends within an hour");
    }
    Process::report(pipe, watch.elapsed().wall_ms / 1'000);
  };
  wait_until([&] { return !orders.version().empty(); });
  require(orders.version().size() == setting.rows(), "all rows arrive together");
  wait_until([&] { return replica.passes().empty(); });
}

// Returns the seconds. Uses the store's kind of table, its cache, and durable transactions of 4 MB.
double insert_with_sqlite(const Setting& setting) {
  sqlite3* db = nullptr;
  require(sqlite3_open((setting.folder / "plain.db").c_str(), &db) == SQLITE_OK, "SQLite opens a file");
  const auto execute = [db](const std::string& sql) {
    require(sqlite3_exec(db, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK, sql);
  };
  execute(
      fmt::format("PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA "
                  "wal_autocheckpoint=4096; PRAGMA cache_size=-{}; CREATE TABLE leaves (keyspace INTEGER, "
                  "leaf BLOB, value "
                  "BLOB, checksum INTEGER, PRIMARY KEY (keyspace, leaf)) STRICT, WITHOUT ROWID",
                  setting.memory_bytes / 16 * 5 / 1'024));
  sqlite3_stmt* insert = nullptr;
  sqlite3_prepare_v2(db, "INSERT INTO leaves VALUES (1, ?, ?, 1000000000)", -1, &insert, nullptr);
  constexpr std::size_t dot_bytes = 16;  // What a leaf has besides its value.
  std::mt19937_64 random(1);
  std::string value(setting.value_bytes + dot_bytes, ' ');
  scramble(value, random);
  const Stopwatch watch;
  for (std::size_t row = 0; row < setting.rows();) {
    execute("BEGIN");
    for (std::size_t bytes = 0; bytes < 4'000'000 && row < setting.rows(); bytes += value.size()) {
      const std::string key = key_of(row++);
      sqlite3_bind_blob64(insert, 1, key.data(), key.size(), nullptr);
      sqlite3_bind_blob64(insert, 2, value.data(), value.size(), nullptr);
      require(sqlite3_step(insert) == SQLITE_DONE, "SQLite inserts a row");
      sqlite3_reset(insert);
    }
    execute("COMMIT");
  }
  const double seconds = watch.elapsed().wall_ms / 1'000;
  sqlite3_finalize(insert);
  sqlite3_close(db);
  return seconds;
}

struct Figures {
  double seconds = 0;
  double sqlite_seconds = 0;
  double peak = 0;  // Of the side that needs more, as a multiple of `memory_bytes`.
};

// All work is done by children, because a child starts with the resident memory of its parent.
Figures measure(const Setting& setting) {
  std::filesystem::create_directories(setting.folder);
  Process([&](int) { fill_giver(setting); }).wait();
  const Process giver([&](int pipe) { give(setting, pipe); });
  const int port = static_cast<int>(giver.read());
  const Process taker([&](int pipe) { take(setting, port, pipe); });
  const double readable = taker.read();
  const double seconds = taker.read();
  const double taker_peak = taker.wait();
  giver.stop();
  const double giver_peak = giver.wait();
  std::filesystem::remove_all(setting.folder);
  std::filesystem::create_directories(setting.folder);
  const Process sqlite([&](int pipe) { Process::report(pipe, insert_with_sqlite(setting)); });
  const double sqlite_seconds = sqlite.read();
  sqlite.wait();
  std::filesystem::remove_all(setting.folder);
  constexpr double mebibyte = 1 << 20;
  fmt::print("| {} MB | {:.1f} s | {:.1f} s | {:.1f} s | {:.0f} MiB | {:.0f} MiB |\n", setting.megabytes,
             readable, seconds, sqlite_seconds, giver_peak / mebibyte, taker_peak / mebibyte);
  return {seconds, sqlite_seconds,
          std::max(giver_peak, taker_peak) / static_cast<double>(setting.memory_bytes)};
}

int run(int argc, char** argv) {
  Setting setting;
  if (argc > 1) setting.megabytes = std::strtoull(argv[1], nullptr, 10);
  if (argc > 2) setting.memory_bytes = std::strtoull(argv[2], nullptr, 10) << 20;
  if (argc > 3) setting.value_bytes = std::strtoull(argv[3], nullptr, 10);
  setting.folder =
      std::filesystem::path(argc > 4 ? argv[4] : ".") / fmt::format("large_bench-{}", ::getpid());
  if (setting.megabytes < 10 || setting.memory_bytes == 0 || setting.value_bytes == 0 || argc > 5) {
    fmt::print(stderr, "usage: large_bench [MEGABYTES [MEMORY_MIB [VALUE_BYTES [FOLDER]]]]\n");
    return 2;
  }
  fmt::print(
      "| a new peer gets | readable after | in place after | SQLite alone | giver's peak | its own peak |\n");
  fmt::print("|---|---|---|---|---|---|\n");
  Setting tenth = setting;
  tenth.megabytes /= 10;
  const Figures small = measure(tenth);
  const Figures large = measure(setting);
  const double growth = large.seconds / small.seconds;
  fmt::print("\npeak memory: {:.2f} times memory_bytes (at most 1.5)\n", large.peak);
  fmt::print("time: {:.1f} times that of a tenth (at most 12)\n", growth);
  fmt::print("rate: {:.2f} of SQLite's\n", large.sqlite_seconds / large.seconds);
  return large.peak <= 1.5 && growth <= 12 ? 0 : 1;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run(argc, argv); }
