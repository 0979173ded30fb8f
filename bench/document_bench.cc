// Measures documents in memory. Each put and each edit is a change of its own. JSON goes in and out as text.
//
//   document_bench records       100,000 records of eight fields
//   document_bench geo           one document of 1 MB, and edits in one of 1 kB
//   document_bench embedding     the leaves and bytes of 768 numbers
//   document_bench data          prints the inputs for document_peers.mjs: the large document, then the
//   records document_bench report FILE   prints the medians of the lines in FILE, and their ratios beside the
//   targets
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/document_data.h"
#include "bench/document_report.h"
#include "bench/home.h"
#include "crdt/document/json_tree.h"

namespace syncline::bench {
namespace {

constexpr std::size_t order_count = 100'000;
constexpr std::size_t feature_count = 1'000;
constexpr std::size_t edit_count = 100'000;
constexpr std::size_t stride = 7'919;  // A prime, so that steps of this size visit everything out of order.

std::string canonical(std::string_view json) {
  const auto tree = document::JsonTree::parse(json);
  require(tree.has_value(), "the input is JSON");
  return std::string(tree->root().text());
}

// Puts another integer into the first member `name` from `at` on. Moves `at` there.
void replace_integer(std::string& json, std::size_t& at, std::string_view name, std::size_t value) {
  at = json.find(name, at) + name.size() + 2;
  json.replace(at, json.find_first_not_of("0123456789", at) - at, std::to_string(value));
}

// The phases of a workload, on documents of one keyspace. Each prints its line.
class DocumentRun {
 public:
  struct Field {
    std::size_t document = 0;
    std::string pointer;
  };

  DocumentRun(std::string_view variant, std::vector<std::string> texts)
      : variant_(variant), texts_(std::move(texts)) {
    for (std::size_t i = 0; i < texts_.size(); ++i) {
      keys_.push_back(order_key(i));
      texts_bytes_ += texts_[i].size();
    }
  }

  void put() {
    const double before = allocated_bytes();
    const Stopwatch watch;
    for (std::size_t i = 0; i < texts_.size(); ++i) write(i, {}, texts_[i]);
    const Elapsed time = watch.elapsed();
    const double memory = allocated_bytes() - before;
    record("put").took(time).ops(texts_.size()).print();
    record("memory").bytes(memory).print();
  }

  void read(std::size_t rounds) {
    const Stopwatch watch;
    for (std::size_t round = 0; round < rounds; ++round) read_all(home_);
    record("read").took(watch.elapsed()).ops(rounds * texts_.size()).print();
    check(home_);
  }

  // The time includes one read of everything, because some libraries only decode then.
  void first_sync() {
    Home other("documents");
    const Stopwatch watch;
    LinkPair links(home_.replica(), other.replica(), home_.clock());
    links.exchange();
    read_all(other);
    record("sync").took(watch.elapsed()).ops(texts_.size()).print();
    record("wire").bytes(static_cast<double>(links.bytes())).print();
    check(other);
  }

  // Sets each field at least once. The fields are integers with one name, in the order of the texts.
  void edit(const std::vector<Field>& fields, std::string_view name) {
    std::vector<std::size_t> last(fields.size());
    const Stopwatch watch;
    for (std::size_t i = 0; i < edit_count; ++i) {
      const std::size_t at = i * stride % fields.size();
      write(fields[at].document, fields[at].pointer, std::to_string(last[at] = edit_count + i));
    }
    record("edit").took(watch.elapsed()).ops(edit_count).print();
    std::vector<std::size_t> offsets(texts_.size());
    for (std::size_t at = 0; at < fields.size(); ++at)
      replace_integer(texts_[fields[at].document], offsets[fields[at].document], name, last[at]);
    check(home_);
  }

 private:
  Record record(std::string_view phase) const {
    return Record("syncline", "document", variant_, texts_.size(), phase)
        .number("json_bytes", static_cast<double>(texts_bytes_));
  }

  void write(std::size_t number, std::string_view pointer, std::string_view json) {
    const auto written =
        home_.keyspace().update([&](Update& tx) { tx.doc(keys_[number]).at(pointer).put(json); });
    require(written.has_value(), "a change is written");
  }

  std::string json_in(Home& home, std::size_t number) const {
    auto json = home.keyspace().doc(keys_[number]).json();
    return json && *json ? std::move(**json) : std::string();
  }

  void read_all(Home& home) const {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < keys_.size(); ++i) bytes += json_in(home, i * stride % keys_.size()).size();
    require(bytes == texts_bytes_, "all JSON is read");
  }

  void check(Home& home) const {
    for (std::size_t i = 0; i < texts_.size(); ++i)
      require(json_in(home, i) == canonical(texts_[i]), "a document reads as it was written");
  }

  std::string_view variant_;
  std::vector<std::string> texts_;
  std::vector<std::string> keys_;
  std::size_t texts_bytes_ = 0;
  Home home_{"documents"};
};

void measure_records() {
  DocumentRun run("records", orders(order_count));
  run.put();
  run.read(1);
  run.first_sync();
  std::vector<DocumentRun::Field> fields;
  fields.reserve(order_count);
  for (std::size_t i = 0; i < order_count; ++i) fields.push_back({i, "/items"});
  run.edit(fields, "items");
}

// Automerge gets only so many records, which then fit into the processor's cache.
void measure_few_records() {
  constexpr std::size_t few = 1'000;
  DocumentRun run("few_records", orders(few));
  run.put();
  run.read(order_count / few);
}

void measure_geo(std::string_view variant, std::size_t features) {
  DocumentRun run(variant, {districts(features)});
  run.put();
  run.read(10);
  run.first_sync();
  std::vector<DocumentRun::Field> fields;
  fields.reserve(features);
  for (std::size_t i = 0; i < features; ++i)
    fields.push_back({0, fmt::format("/features/{}/properties/population", i)});
  run.edit(fields, "population");
}

// Takes many embeddings, so that the fixed costs of a keyspace and a connection hardly count.
void measure_embedding() {
  std::vector<std::string> texts(200);
  for (std::uint32_t seed = 0; seed < texts.size(); ++seed) texts[seed] = embedding(768, seed);
  const std::string json = texts.front();
  DocumentRun run("embedding", std::move(texts));
  run.put();
  run.first_sync();
  Document alone;
  require(alone.update({}, 1, [&json](auto& writer) { writer.put(json); }).has_value(),
          "numbers are written");
  Record("syncline", "document", "embedding", 1, "leaves")
      .number("count", static_cast<double>(alone.state().leaf_count()))
      .print();
}

int run_document_command(const std::vector<std::string>& words) {
  const std::string command = words.empty() ? "" : words.front();
  if (command == "records") {
    measure_records();
    measure_few_records();
  } else if (command == "geo") {
    measure_geo("geo", feature_count);
    measure_geo("small_geo", 1);
  } else if (command == "embedding") {
    measure_embedding();
  } else if (command == "data") {
    fmt::print("{}\n", districts(feature_count));
    for (const std::string& json : orders(order_count)) fmt::print("{}\n", json);
  } else if (command == "report" && words.size() == 2) {
    print_document_report(words.back());
  } else {
    fmt::print(stderr, "usage: document_bench records | geo | embedding | data | report FILE\n");
    return 2;
  }
  return 0;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run_document_command({argv + 1, argv + argc}); }
