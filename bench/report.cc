// report FILE...: prints what `bench/run` measured, and which targets were met.
//
// Times are processor time. The workloads never wait, so on an idle machine this equals the time
// that passes. On a busy machine it is the closest estimate.
#include <algorithm>
#include <cmath>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fmt/core.h"
#include "nlohmann/json.hpp"

namespace syncline::bench {
namespace {

// Selects records.
struct Query {
  const char* workload;
  const char* phase;
  const char* peer = "syncline";
  const char* variant = nullptr;
  std::optional<double> batch = std::nullopt;
};

using Measure = std::function<double(const nlohmann::json& record)>;

double field(const nlohmann::json& record, const char* name) {
  const auto found = record.find(name);
  return found != record.end() && found->is_number() ? found->get<double>() : std::nan("");
}
Measure of(const char* name) {
  return [name](const nlohmann::json& record) { return field(record, name); };
}
double rate(const nlohmann::json& record) { return field(record, "ops") / field(record, "cpu_ms") * 1000; }

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  const std::size_t middle = values.size() / 2;
  return values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
}

class Records {
 public:
  bool read(const char* path) {
    std::ifstream in(path);
    if (!in) return false;
    for (std::string line; std::getline(in, line);) {
      auto record = nlohmann::json::parse(line, nullptr, false);
      if (record.is_object() && record.contains("wl") && record.contains("phase"))
        records_.push_back(std::move(record));
    }
    return true;
  }

  // Returns the median over all repetitions.
  std::optional<double> measure(const Query& query, const Measure& what) const {
    std::vector<double> values;
    for (const auto& [rep, each] : by_repetition(query, what)) values.push_back(each);
    if (values.empty()) return std::nullopt;
    return median(std::move(values));
  }

  // Returns the median of the ratios a / b. Each ratio compares values of the same repetition, because
  // the machine's speed may change from one repetition to the next.
  std::optional<double> ratio(const Query& a, const Query& b, const Measure& what) const {
    const auto above = by_repetition(a, what);
    const auto below = by_repetition(b, what);
    std::vector<double> ratios;
    for (const auto& [rep, value] : above) {
      const auto other = below.find(rep);
      if (other != below.end()) ratios.push_back(value / other->second);
    }
    if (ratios.empty()) return std::nullopt;
    return median(std::move(ratios));
  }

 private:
  static bool matches(const nlohmann::json& record, const Query& query) {
    return record.value("peer", "") == query.peer && record.value("wl", "") == query.workload &&
           record.value("phase", "") == query.phase &&
           (query.variant == nullptr || record.value("variant", "") == query.variant) &&
           (!query.batch || field(record, "batch") == *query.batch);
  }
  std::map<double, double> by_repetition(const Query& query, const Measure& what) const {
    std::map<double, std::vector<double>> values;
    for (const nlohmann::json& record : records_) {
      if (!matches(record, query)) continue;
      const double value = what(record);
      if (std::isfinite(value)) values[record.value("rep", 0.0)].push_back(value);
    }
    std::map<double, double> medians;
    for (auto& [rep, each] : values) medians[rep] = median(std::move(each));
    return medians;
  }

  std::vector<nlohmann::json> records_;
};

enum class Better { higher, lower, equal };

// Prints the table.
class Table {
 public:
  explicit Table(const Records& records) : records_(records) {
    fmt::print("| what | measured | target | |\n|---|---|---|---|\n");
  }

  // Prints a row with a target. Compares `value` with the target and prints `shown`.
  void row(std::string_view what, std::optional<double> value, std::string_view shown, double target,
           Better better) {
    if (!value) return;
    const char* bound = better == Better::higher ? "at least " : better == Better::lower ? "at most " : "";
    const bool met = better == Better::higher  ? *value >= target
                     : better == Better::lower ? *value <= target
                                               : *value == target;
    fmt::print("| {} | {} | {}{:g} | {} |\n", what, shown, bound, target,
               met ? std::string("met") : fmt::format("**missed** ({:.2f} x target)", *value / target));
    (met ? met_ : missed_) += 1;
  }
  void plain(std::string_view what, std::string_view shown) {
    fmt::print("| {} | {} | - | |\n", what, shown);
  }
  void summary() const { fmt::print("\n{} targets met, {} missed.\n", met_, missed_); }

  // Prints our rate as a multiple of the baseline's. Shows the hash map for comparison.
  void rates(const char* what, const char* phase) {
    const Query ours{"w2", phase};
    const Query btree{"w2", phase, "baseline", "absl::btree_map"};
    const Query hash{"w2", phase, "baseline", "absl::flat_hash_map"};
    const auto rate_of = [&](const Query& query) { return records_.measure(query, rate).value_or(0) / 1e6; };
    const auto of_baseline = records_.ratio(ours, btree, rate);
    if (!of_baseline) return;
    row(fmt::format("Map: {}, rate / baseline", what), of_baseline,
        fmt::format("{:.2f} ({:.2f} M/s; baseline {:.2f}, hash map {:.2f})", *of_baseline, rate_of(ours),
                    rate_of(btree), rate_of(hash)),
        0.9, Better::higher);
  }
  void value(std::string_view what, const Query& query, const Measure& measure, double target, Better better,
             const char* format = "{:.2f}") {
    const auto measured = records_.measure(query, measure);
    if (measured) row(what, measured, fmt::format(fmt::runtime(format), *measured), target, better);
  }

 private:
  const Records& records_;
  int met_ = 0;
  int missed_ = 0;
};

void print_w2(const Records& records, Table& table) {
  table.rates("insert 1 million", "insert");
  table.rates("overwrite", "overwrite");
  table.rates("remove", "delete");
  table.rates("look up", "look_up");

  const Measure over_raw = of("over_raw_ratio");
  table.value("Map: full state, bytes / raw bytes", {"w2", "state_encode"}, over_raw, 1.06, Better::lower,
              "{:.3f}");
  table.value("Map: full state, written one by one", {"w2", "state_singles_encode"}, over_raw, 1.15,
              Better::lower, "{:.3f}");
  table.value("Map: full state, half overwritten", {"w2", "state_overwritten_encode"}, over_raw, 1.15,
              Better::lower, "{:.3f}");
  const Query insert{"w2", "insert", "baseline", "absl::btree_map"};
  const Query decode{"w2", "state_decode_iterate"};
  if (const auto of_baseline = records.ratio(decode, insert, rate)) {
    table.row(
        "Map: receive and read all, rate / baseline's insert", of_baseline,
        fmt::format("{:.2f} ({:.2f} M/s)", *of_baseline, records.measure(decode, rate).value_or(0) / 1e6),
        0.9, Better::higher);
  }
  if (const auto encode = records.measure({"w2", "state_encode"}, rate))
    table.plain("Map: send full state", fmt::format("{:.2f} M/s", *encode / 1e6));

  const Measure over = of("over_raw");
  table.value("Map: extra bytes to send one insert", {"w2", "delta_insert"}, over, 44, Better::lower,
              "{:.1f}");
  table.value("Map: extra bytes to send one overwrite", {"w2", "delta_overwrite"}, over, 48, Better::lower,
              "{:.1f}");
  table.value("Map: extra bytes per insert, 1,000 in a transaction", {"w2", "delta_batch_insert"}, over, 3,
              Better::lower, "{:.1f}");
  table.value("Map: extra bytes per overwrite, 1,000 in a transaction", {"w2", "delta_batch_overwrite"}, over,
              8, Better::lower, "{:.1f}");
  table.value("Map: extra bytes per insert, 1,000 changes by 8 writers", {"w2", "delta_writers"}, over, 12,
              Better::lower, "{:.1f}");
  table.value("Map: extra bytes per overwrite, entries of 8 writers", {"w2", "delta_batch_overwrite_writers"},
              over, 12, Better::lower, "{:.1f}");

  const auto memory_of = [&](const Query& query) { return records.measure(query, of("bytes_op")); };
  if (const auto memory = memory_of({"w2", "memory"})) {
    table.row("Map: memory per entry without the log, bytes", memory,
              fmt::format("{:.0f} (btree_map {:.0f}, flat_hash_map {:.0f})", *memory,
                          memory_of({"w2", "memory", "baseline", "absl::btree_map"}).value_or(0),
                          memory_of({"w2", "memory", "baseline", "absl::flat_hash_map"}).value_or(0)),
              172.8, Better::lower);
  }
  if (const auto log = memory_of({"w2", "memory_log"}))
    table.plain("Map: memory of the log per entry, bytes", fmt::format("{:.0f}", *log));
}

// Compares further types with containers that do the same job without replication.
void print_w5(const Records& records, Table& table) {
  const auto against = [&](const char* what, const char* phase, double target) {
    const Query ours{"w5", phase};
    const Query baseline{"w5", phase, "baseline"};
    const auto of_baseline = records.ratio(ours, baseline, rate);
    if (!of_baseline) return;
    table.row(fmt::format("Types: {}", what), of_baseline,
              fmt::format("{:.2f} ({:.2f} M/s; baseline {:.2f})", *of_baseline,
                          records.measure(ours, rate).value_or(0) / 1e6,
                          records.measure(baseline, rate).value_or(0) / 1e6),
              target, Better::higher);
  };
  against("nested maps: insert, rate / btree_map", "nested_insert", 0.6);
  against("OrSet: insert, rate / btree_set", "set_add", 0.9);
  against("OrSet: erase, rate / btree_set", "set_remove", 0.9);
  against("OrSet: contains, rate / btree_set", "set_contains", 0.9);
  against("MvRegister: set, rate / btree_map", "register_mv", 0.5);
  against("LwwRegister: set, rate / btree_map", "register_lww", 0.5);
  against("BoundedCounter: spend, rate / PnCounter add", "bounded_spend", 0.5);
  table.value("Types: memory per element of an OrSet without the log, bytes", {"w5", "set_memory"},
              of("bytes_op"), 194.4, Better::lower, "{:.0f}");
}

// What it costs to find and fill gaps.
void print_w6(const Records& records, Table& table) {
  table.value("Gaps: bytes per tick and direction between equal peers", {"w6", "idle"}, of("bytes_op"), 48,
              Better::lower, "{:.1f}");
  table.value("Gaps: bytes to name a missing change", {"w6", "name_runs"}, of("bytes_op"), 0.1, Better::lower,
              "{:.3f}");
  if (const auto bytes = records.measure({"w6", "name_runs_connect"}, of("bytes_op")))
    table.plain("Gaps: bytes to name a missing change, new connection", fmt::format("{:.3f}", *bytes));
  table.value("Gaps: fetch 1,000 changes, bytes / raw bytes", {"w6", "fresh_pass"}, of("over_raw_ratio"),
              1.06, Better::lower, "{:.3f}");
  table.value("Gaps: bytes left after a million inserts and erases", {"w6", "pairs"}, of("bytes"), 1'024,
              Better::lower, "{:.0f}");
}

void print_text(const Records& records, Table& table) {
  const auto at_most = [&](const char* what, const char* phase, const Measure& measure, double target) {
    table.value(fmt::format("Text: {}", what), {"text", phase}, measure, target, Better::lower, "{:.1f}");
  };
  const auto nanoseconds = [](const nlohmann::json& record) {
    return field(record, "cpu_ms") * 1e6 / field(record, "n");
  };
  const auto show = [&](const char* what, const char* phase, const Measure& measure) {
    if (const auto value = records.measure({"text", phase}, measure))
      table.plain(fmt::format("Text: {}", what), fmt::format("{:.1f}", *value));
  };
  at_most("a change for each keystroke, ms", "keystrokes", of("cpu_ms"), 110);
  at_most("one transaction, ms", "one_transaction", of("cpu_ms"), 30);
  at_most("a keystroke in 10 million characters, ns", "keystrokes_in_10_million", nanoseconds, 400);
  show("a change of one register, ns", "small_changes", nanoseconds);
  at_most("state on the wire, bytes", "state", of("bytes"), 55'000);
  show("from the wire to the first read, ms", "state_to_first_read", of("cpu_ms"));
  show("of that, decoding and reading, ms", "decode_and_read", of("cpu_ms"));
  at_most("from a closed file to the first read, ms", "file_to_first_read", of("cpu_ms"), 2);
  at_most("push of one keystroke, bytes", "push_alone", of("bytes_op"), 12);
  at_most("push of ten, bytes each", "push_in_tens", of("bytes_op"), 4.5);
  at_most("log, bytes per keystroke", "log", of("bytes_op"), 20);
  at_most("memory, bytes per character", "memory_closed", of("bytes_op"), 2.5);
  at_most("memory with the index, bytes per character", "memory_open", of("bytes_op"), 6);
  at_most("merge of two branches by pushes, ms", "merge_by_push", of("cpu_ms"), 40);
  at_most("merge of two branches by a pass, ms", "merge_by_pass", of("cpu_ms"), 8);
  for (const char* peer : {"syncline", "yjs", "loro-crdt", "diamond-types-node"}) {
    const auto with = records.measure({"text", "keystrokes_with_deltas", peer}, of("cpu_ms"));
    const auto without = records.measure({"text", "keystrokes", peer}, of("cpu_ms"));
    if (with && without)
      table.plain(fmt::format("Text: the keystrokes in {}, ms", peer),
                  fmt::format("{:.0f} ({:.0f} with deltas)", *without, *with));
  }
}

// Very many keyspaces: what one costs among 100,000, held against what it costs alone or among 1,000.
void print_w7(const Records& records, Table& table) {
  const auto microseconds = [](const nlohmann::json& record) { return 1e6 / rate(record); };
  const auto against = [&](const char* what, const char* phase, const char* few, double target) {
    const auto times = records.ratio({"w7", phase}, {"w7", few}, microseconds);
    if (!times) return;
    table.row(fmt::format("Keyspaces: {}", what), times,
              fmt::format("{:.2f} ({:.1f} us; {:.1f} us)", *times,
                          records.measure({"w7", phase}, microseconds).value_or(0),
                          records.measure({"w7", few}, microseconds).value_or(0)),
              target, Better::lower);
  };
  table.value("Keyspaces: a tick among 100,000 keyspaces, us a link", {"w7", "tick"}, microseconds, 5,
              Better::lower);
  against("a change among 100,000 keyspaces, of one alone", "change", "change_one", 1.25);
  against("the same, with a link that brings it to a peer", "change_linked", "change_linked_one", 1.25);
  against("the same, in a file", "file_change", "file_change_one", 1.25);
  against("first sync of a keyspace among 100,000, of one among 1,000", "first_sync", "first_sync_few", 1.5);
  against("opening a file, a keyspace among 100,000, of one among 1,000", "open", "open_few", 1.5);
  table.value("Keyspaces: memory of a link for each idle keyspace, B", {"w7", "link_memory"}, of("bytes_op"),
              256, Better::lower, "{:.0f}");
  for (const auto& [what, phase] :
       {std::pair("Keyspaces: memory of a keyspace of one field, B", "keyspace_memory"),
        std::pair("Keyspaces: the same, in a file", "file_memory")})
    if (const auto bytes = records.measure({"w7", phase}, of("bytes_op")))
      table.plain(what, fmt::format("{:.0f}", *bytes));
}

void print_table(const Records& records) {
  Table table(records);
  const auto in_millions = [](const nlohmann::json& record) { return rate(record) / 1e6; };
  table.value("Counter: increments, million per second", {"w1", "inc"}, in_millions, 8, Better::higher,
              "{:.1f}");
  table.value("Counter: bytes of an increment without its frame", {"w1", "delta"}, of("bytes_op"), 20,
              Better::lower, "{:.1f}");
  if (const auto frame = records.measure({"w1", "delta"}, of("frame_bytes_op")))
    table.plain("Counter: bytes of an increment with its frame", fmt::format("{:.1f}", *frame));
  print_w2(records, table);

  const Query first{"w3", "sync", "syncline", nullptr, 1};
  const Query next{"w3", "sync_next", "syncline", nullptr, 1};
  const Query reconnected{"w3", "sync_connect", "syncline", nullptr, 1};
  table.value("Sync: first sync, ms", first, of("cpu_ms"), 4, Better::lower);
  table.value("Sync: later syncs, ms", next, of("cpu_ms"), 4, Better::lower);
  table.value("Sync: sync over a new connection, ms", reconnected, of("cpu_ms"), 4, Better::lower);
  table.value("Sync: bytes of a sync", next, of("bytes"), 101'000, Better::lower, "{:.0f}");
  table.value("Sync: bytes of a sync over a new connection", reconnected, of("bytes"), 101'000, Better::lower,
              "{:.0f}");
  table.value("Sync: bytes of a sync without differences", {"w3", "resync"}, of("bytes"), 64, Better::lower,
              "{:.0f}");

  const Query total{"w4", "total"};
  table.value(
      "Shared set: eight replicas, s", total,
      [](const nlohmann::json& record) { return field(record, "cpu_ms") / 1e3; }, 0.4, Better::lower);
  table.value("Shared set: elements at the end", total, of("size"), 6'712, Better::equal, "{:.0f}");
  table.value(
      "Shared set: MB sent", total, [](const nlohmann::json& record) { return field(record, "bytes") / 1e6; },
      5.59, Better::lower);
  print_w5(records, table);
  print_w6(records, table);
  print_w7(records, table);
  print_text(records, table);
  table.value("Two nodes over loopback, rate / raw echo", {"net", "ratio"}, of("ratio"), 0.2, Better::higher);
  table.summary();
}

int run(int argc, char** argv) {
  if (argc < 2) {
    fmt::print(stderr, "usage: report FILE...\n");
    return 2;
  }
  Records records;
  for (int i = 1; i < argc; ++i) {
    if (records.read(argv[i])) continue;
    fmt::print(stderr, "report: can't read {}\n", argv[i]);
    return 1;
  }
  print_table(records);
  return 0;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run(argc, argv); }
