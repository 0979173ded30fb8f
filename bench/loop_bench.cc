// Compares the durable writes of 64 Asio coroutines on one thread with those of 64 threads. Counts the syncs
// on the loop's thread, and the threads and wake-ups that 10,000 open waits add. Exits with 1 if it misses a
// limit.
//
// usage: loop_bench FOLDER
#include <syncline/store.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/asio.hpp>
#include <filesystem>
#include <thread>

#include "fmt/core.h"

#ifdef BOOST_ASIO_HAS_CO_AWAIT

namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using namespace syncline;

constexpr int writers = 64;
constexpr int writes_each = 300;
std::atomic<long> all_syncs = 0;
thread_local long own_syncs = 0;

asio::awaitable<Result<Version>> update(Keyspace keyspace, std::function<void(Update&)> write) {
  return asio::async_initiate<decltype(asio::use_awaitable), void(Result<Version>)>(
      [=](auto resume) mutable { keyspace.update_async(write, std::move(resume)); }, asio::use_awaitable);
}

std::function<void(Update&)> order(int writer, int number) {
  return [=](Update& tx) { tx.doc(fmt::format("order/{}/{}", writer, number)).put(R"({"total":20})"); };
}

asio::awaitable<void> take_orders(Keyspace shop, int writer) {
  for (int i = 0; i < writes_each; ++i) (co_await update(shop, order(writer, i))).value();
}

struct Run {
  double writes_per_second = 0;
  long syncs = 0;
  long syncs_here = 0;
};

Run measure(const std::function<void()>& work) {
  all_syncs = own_syncs = 0;
  const auto start = std::chrono::steady_clock::now();
  work();
  const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start;
  return {writers * writes_each / time.count(), all_syncs, own_syncs};
}

Run with_threads(const std::string& path) {
  Replica replica = Replica::open({.path = path}).value();
  Keyspace shop = replica.keyspace("shop");
  return measure([&] {
    std::vector<std::jthread> threads;
    for (int writer = 0; writer < writers; ++writer)
      threads.emplace_back([&shop, writer] {
        for (int i = 0; i < writes_each; ++i) shop.update(order(writer, i)).value();
      });
  });
}

Replica open_on(asio::io_context& io, const std::string& path) {
  return Replica::open({.path = path, .executor = [&io](auto work) { asio::post(io, std::move(work)); }})
      .value();
}

Run with_coroutines(const std::string& path) {
  asio::io_context io;
  Replica replica = open_on(io, path);
  const Keyspace shop = replica.keyspace("shop");
  const auto rethrow = [](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
  };
  for (int writer = 0; writer < writers; ++writer) asio::co_spawn(io, take_orders(shop, writer), rethrow);
  return measure([&] { io.run(); });
}

// Returns the threads of this process, and how often all but this one wake up in three seconds.
std::pair<long, long> idle_cost() {
  const auto sleeps = [] {
    rusage all{}, own{};
    getrusage(RUSAGE_SELF, &all);
    getrusage(RUSAGE_THREAD, &own);
    return all.ru_nvcsw - own.ru_nvcsw;
  };
  std::this_thread::sleep_for(1s);
  const long before = sleeps();
  std::this_thread::sleep_for(3s);
  return {std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}), sleeps() - before};
}

bool waits_are_free(const std::string& path) {
  asio::io_context io;
  Replica replica = open_on(io, path);
  const Keyspace shop = replica.keyspace("shop");
  const auto without = idle_cost();
  for (int i = 0; i < 5'000; ++i) {
    shop.wait_until_async([](Reader&) { return false; }, 1h, [](const auto&) {});
    shop.wait_loaded_async(1h, [](const auto&) {});
  }
  const auto with = idle_cost();
  fmt::print("no waits: {} threads, {} wake-ups; 10,000 open waits: {} threads, {} wake-ups\n", without.first,
             without.second, with.first, with.second);
  return io.poll() == 0 && with.first <= without.first && with.second <= without.second;
}

int count_sync(long call, int file) {
  ++all_syncs;
  ++own_syncs;
  return static_cast<int>(syscall(call, file));
}

}  // namespace

// These replace the functions of the C library, also for SQLite.
extern "C" [[gnu::visibility("default")]] int fsync(int file) { return count_sync(SYS_fsync, file); }
extern "C" [[gnu::visibility("default")]] int fdatasync(int file) { return count_sync(SYS_fdatasync, file); }

int main(int count, char** words) {
  const std::string folder = fmt::format("{}/loop_bench.{}/", count > 1 ? words[1] : ".", getpid());
  std::filesystem::create_directory(folder);
  std::vector<double> ratios;
  long syncs_on_loop = 0;
  for (int round = 0; round < 5; ++round) {
    const Run threads = with_threads(fmt::format("{}threads{}.db", folder, round));
    const Run loop = with_coroutines(fmt::format("{}loop{}.db", folder, round));
    fmt::print("threads: {:.0f} writes/s, {} syncs; coroutines: {:.0f} writes/s, {} syncs, {} on the loop\n",
               threads.writes_per_second, threads.syncs, loop.writes_per_second, loop.syncs, loop.syncs_here);
    ratios.push_back(loop.writes_per_second / threads.writes_per_second);
    syncs_on_loop += loop.syncs_here;
  }
  std::sort(ratios.begin(), ratios.end());
  fmt::print("coroutines / threads: {:.2f} (median; limit 0.8)\n", ratios[2]);
  const bool are_free = waits_are_free(folder + "waits.db");
  std::filesystem::remove_all(folder);
  return ratios[2] >= 0.8 && syncs_on_loop == 0 && are_free ? 0 : 1;
}

#else

int main() {
  std::fputs("this Asio has no coroutines for this compiler: build with g++\n", stderr);
  return 1;
}

#endif
