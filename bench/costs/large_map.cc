#include "bench/costs/large_map.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "bench/costs/counting.h"
#include "bench/data.h"
#include "bench/links.h"

namespace syncline::bench {
namespace {

constexpr std::size_t fields_to_read = 30'000;
constexpr std::size_t logged_changes = 400'000;  // The log keeps 98 % of them.

void set_field(Keyspace& keyspace, std::string_view field, std::string_view text) {
  require(keyspace.update([&](Update& tx) { tx.map("m").set(field, text); }).has_value(), "no update fails");
}

// Writes each field as a change of its own. Returns their names.
std::vector<std::string> fill(Keyspace keyspace, std::size_t size) {
  std::vector<std::string> fields = strings(size, key_chars, 1);
  const std::vector<std::string> texts = strings(size, value_bytes, 2);
  for (std::size_t i = 0; i < size; ++i) set_field(keyspace, fields[i], texts[i]);
  return fields;
}

bool count_reads() {
  const ManualClock clock;
  Replica replica = open_replica(clock);
  const std::vector<std::string> fields = fill(replica.keyspace("costs"), fields_to_read);
  const MapView map = replica.keyspace("costs").map("m");
  std::size_t found = 0;
  Result<std::size_t> size;

  CALLGRIND_START_INSTRUMENTATION;
  const double finding = instructions_of([&] {
    for (const std::string& field : fields)
      if (const auto value = map.find(field); value && *value) ++found;
  });
  const double counting = instructions_of([&] { size = map.size(); });
  CALLGRIND_STOP_INSTRUMENTATION;

  require(found == fields_to_read && size == fields_to_read, "the map has all fields");
  const bool finds_fast = keeps_limit("a read by key", finding / fields_to_read, 2'000);
  return keeps_limit("size(), for each field", counting / fields_to_read, 450) && finds_fast;
}

Replica open_file(const ManualClock& clock, std::chrono::milliseconds commit_window) {
  ReplicaOptions options;
  options.path = "large.db";
  options.commit_window = commit_window;
  options.scrub_period = {};
  options.host_runs = true;
  options.clock = [&clock] { return clock.now(); };
  auto replica = Replica::open(std::move(options));
  require(replica.has_value(), "the file opens");
  return std::move(*replica);
}

// Each call of run() loads one slice of the log, and holds the lock meanwhile. So does the first write.
bool count_loading() {
  const ManualClock clock;
  {
    Replica writer = open_file(clock, std::chrono::hours(1));
    fill(writer.keyspace("costs"), logged_changes);
    require(writer.keyspace("costs").flush().has_value(), "the commit succeeds");
    require(writer.metrics().log_cut > 0, "the log is full");
  }
  Replica replica = open_file(clock, {});
  Keyspace keyspace = replica.keyspace("costs");

  CALLGRIND_START_INSTRUMENTATION;
  std::vector<double> holds = {instructions_of([&] { set_field(keyspace, "first", "write"); })};
  while (replica.deadline() <= replica.now().monotonic)
    holds.push_back(instructions_of([&] { replica.run(); }));
  CALLGRIND_STOP_INSTRUMENTATION;

  const double whole = std::accumulate(holds.begin(), holds.end(), 0.0);
  const double longest = *std::max_element(holds.begin(), holds.end());
  const bool writes_fast = keeps_limit("the first write after opening", holds.front(), 10'000'000);
  fmt::print("{:<57} {:>9.0f}  in {} slices\n", "loading the whole log", whole, holds.size());
  return keeps_limit("the longest hold of the lock, to that", longest / whole, 0.2) && writes_fast;
}

}  // namespace

bool count_large_map() {
  const bool reads_fast = count_reads();
  return count_loading() && reads_fast;
}

}  // namespace syncline::bench
