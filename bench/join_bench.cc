// Measures how long a new peer needs to get all data over loopback.
//
//   join_bench [ENTRIES [REPETITIONS [FRAMES_FILE]]]
//
// Both nodes run in this process, with data in memory. One has ENTRIES fields of an LwwMap, and the
// other has nothing. The time ends when their digests are equal.
//
// There are three kinds of data: random bytes, short texts, and orders in JSON. Each is sent with and
// without compression, and then compressed over TLS.
//
// `grown_mb` is the memory that was needed only meanwhile. FRAMES_FILE gets the frames with texts, to
// try other compressors.
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "bench/data.h"
#include "bench/record.h"
#include "net/keys.h"
#include "net/node.h"
#include "net/peers/tuning.h"
#include "store/open/peer_link.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t batch = 1'000;
constexpr const char* keyspace_name = "bench";

// Measures the peak of allocated memory, in a thread of its own.
class Peak {
 public:
  Peak() : thread_([this] { watch(); }) {}
  ~Peak() { stop(); }
  Peak(const Peak&) = delete;
  Peak& operator=(const Peak&) = delete;

  double stop() {
    done_ = true;
    if (thread_.joinable()) thread_.join();
    return most_;
  }

 private:
  void watch() {
    while (!done_) {
      most_ = std::max(most_, allocated_bytes());
      std::this_thread::sleep_for(milliseconds(5));
    }
  }

  double most_ = 0;
  std::atomic<bool> done_{false};
  std::thread thread_;
};

struct Entries {
  std::vector<std::string> keys;
  std::vector<Value> values;
};

Entries random_entries(std::size_t count) {
  Entries entries{strings(count, key_chars, 1), {}};
  for (std::string& bytes : blobs(count, value_bytes, 2)) entries.values.emplace_back(Blob{std::move(bytes)});
  return entries;
}

// Returns orders of a shop. Keys have long common prefixes, and values have eight words.
Entries text_entries(std::size_t count) {
  constexpr const char* words[] = {"order",  "apples", "pears",  "delivered", "waiting", "to",
                                   "Vienna", "Graz",   "before", "noon",      "paid",    "in",
                                   "cash",   "card",   "gift",   "box",       "two",     "three",
                                   "pounds", "of",     "ripe",   "red",       "green",   "please"};
  Mulberry32 random(3);
  Entries entries;
  for (std::size_t i = 0; i < count; ++i) {
    entries.keys.push_back(
        fmt::format("customer-{:06}/order-{:04}", random.next() % 50'000, i % 10'000 + i / 10'000));
    std::string text;
    for (int word = 0; word < 8; ++word) {
      if (word > 0) text += ' ';
      text += words[random.next() % std::size(words)];
    }
    entries.values.emplace_back(std::move(text));
  }
  return entries;
}

// Returns orders as JSON, with about 145 bytes each.
Entries json_entries(std::size_t count) {
  constexpr const char* states[] = {"open", "paid", "packed", "delivered", "returned"};
  Mulberry32 random(4);
  Entries entries;
  for (std::size_t i = 0; i < count; ++i) {
    entries.keys.push_back(fmt::format("order/{:08x}{:06}", random.next(), i % 1'000'000));
    entries.values.emplace_back(fmt::format(
        R"({{"customer":{},"state":"{}","at":"2026-11-{:02}T{:02}:{:02}:{:02}Z","lines":[{{"sku":"A-{:05}","n":{},"cents":{}}},)"
        R"({{"sku":"B-{:05}","n":{},"cents":{}}}]}})",
        random.next() % 50'000, states[random.next() % std::size(states)], 1 + random.next() % 30,
        random.next() % 24, random.next() % 60, random.next() % 60, random.next() % 5'000,
        1 + random.next() % 9, random.next() % 10'000, random.next() % 5'000, 1 + random.next() % 9,
        random.next() % 10'000));
  }
  return entries;
}

Entries entries_of(std::string_view variant, std::size_t count) {
  return variant == "random" ? random_entries(count)
         : variant == "text" ? text_entries(count)
                             : json_entries(count);
}

void fill(Replica& replica, const Entries& entries) {
  Keyspace keyspace = replica.keyspace(keyspace_name);
  for (std::size_t at = 0; at < entries.keys.size(); at += batch) {
    const auto written = keyspace.update([&](Update& tx) {
      auto map = tx.map("m");
      for (std::size_t i = at; i < std::min(at + batch, entries.keys.size()); ++i)
        map.set(entries.keys[i], entries.values[i]);
    });
    require(written.has_value(), "an update is committed");
  }
}

void measure(Replica& source, const char* variant, bool compress, std::size_t entries,
             const Security& security = {}) {
  auto fresh = Replica::open();
  require(fresh.has_value(), "no replica");
  const Keyspace there = source.keyspace(keyspace_name);
  const Keyspace here = fresh->keyspace(keyspace_name);
  NodeOptions giver{.cluster = "bench", .listen = "127.0.0.1:0", .security = security};
  tune(giver).session.compress = compress;
  auto a = Node::start(source, giver);
  require(a.has_value(), "no node");
  const double before = allocated_bytes();
  Peak peak;
  const Stopwatch watch;
  auto b = Node::start(*fresh, {.cluster = "bench", .join = {a->address()}, .security = security});
  require(b.has_value(), "no node");
  require(here.wait_for(there.version(), std::chrono::minutes(10)).has_value(), "all entries arrive");
  require(here.digests() == there.digests(), "the digests are equal");
  const Elapsed time = watch.elapsed();
  const double grown = peak.stop() - allocated_bytes();
  const SessionMetrics traffic = b->metrics().traffic;
  Record("syncline", "join", variant, entries,
         security.enabled() ? "encrypted"
         : compress         ? "compressed"
                            : "plain")
      .took(time)
      .ops(entries)
      .bytes(static_cast<double>(traffic.bytes_in + traffic.bytes_out))
      .number("state_mb", (allocated_bytes() - before) / 1e6)
      .number("grown_mb", grown / 1e6)
      .print();
}

// Writes the frames that carry the whole state, without compression.
void write_frames(Replica& full, const char* path) {
  auto fresh = Replica::open();
  require(fresh.has_value(), "no replica");
  fresh->keyspace(keyspace_name);
  auto from = PeerLink::open(full, {.cluster = "bench", .compress = false}, nullptr);
  auto to = fresh->connect({.cluster = "bench"}, nullptr);
  std::ofstream file(path, std::ios::binary);
  for (bool moved = true; moved;) {
    moved = false;
    while (const auto frame = from->send()) {
      file << *frame;
      moved = to->receive(*frame).has_value();
    }
    while (const auto frame = to->send()) moved = from->receive(*frame).has_value();
  }
}

int run(int argc, char** argv) {
  const std::size_t count = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1'000'000;
  const std::size_t repetitions = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 3;
  if (count == 0 || repetitions == 0) {
    fmt::print(stderr, "usage: join_bench [ENTRIES [REPETITIONS [FRAMES_FILE]]]\n");
    return 2;
  }
  const Security security{.secret = std::filesystem::temp_directory_path() /
                                    fmt::format("join_bench-{}.secret", ::getpid())};
  std::ofstream(security.secret) << make_secret().value_or("");
  for (const char* variant : {"random", "text", "json"}) {
    auto full = Replica::open();
    require(full.has_value(), "no replica");
    fill(*full, entries_of(variant, count));
    for (std::size_t rep = 0; rep < repetitions; ++rep) {
      for (const bool compress : {true, false}) measure(*full, variant, compress, count);
      measure(*full, variant, true, count, security);
    }
    if (variant == std::string_view("text") && argc > 3) write_frames(*full, argv[3]);
  }
  std::filesystem::remove(security.secret);
  return 0;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run(argc, argv); }
