#include "bench/document_report.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>
#include <map>
#include <vector>

#include "bench/record.h"
#include "crdt/document/json_tree.h"

namespace syncline::bench {
namespace {

constexpr std::array other_libraries = {"automerge", "loro", "yjs"};

// The numbers of all repetitions.
class DocumentFigures {
 public:
  void add(const document::JsonNode& line) {
    const auto text = [&line](const char* name) {
      const document::JsonNode* const member = line.member(name);
      return member != nullptr ? member->string() : std::string();
    };
    if (text("wl") != "document") return;
    for (const document::JsonNode& member : line.children()) {
      if (member.kind() != document::JsonKind::number) continue;
      numbers_[{text("peer"), text("variant"), text("phase"), std::string(member.name())}].push_back(
          std::strtod(std::string(member.text()).c_str(), nullptr));
    }
  }

  // The library, the variant, the phase, and the number's name.
  using Key = std::array<std::string, 4>;

  // Returns 0 for what wasn't measured.
  double median(const Key& key) const {
    const auto found = numbers_.find(key);
    if (found == numbers_.end()) return 0;
    std::vector<double> sorted = found->second;
    std::sort(sorted.begin(), sorted.end());
    return sorted[sorted.size() / 2];
  }
  double micros(const char* peer, const char* variant, const char* phase) const {
    return 1'000 * median({peer, variant, phase, "cpu_ms"}) / median({peer, variant, phase, "ops"});
  }
  double bytes_per_json_byte(const char* peer, const char* variant, const char* phase) const {
    return median({peer, variant, phase, "bytes"}) / median({peer, variant, phase, "json_bytes"});
  }
  bool has(const char* peer, const char* variant) const { return median({peer, variant, "put", "n"}) > 0; }

 private:
  std::map<Key, std::vector<double>> numbers_;
};

void print_library(const DocumentFigures& figures, const char* peer, const char* variant) {
  if (!figures.has(peer, variant)) return fmt::print("{:<11}skipped\n", peer);
  const double count = figures.median({peer, variant, "put", "n"});
  fmt::print("{:<11}{:>10.0f}", peer, count);
  for (const char* phase : {"put", "edit", "read", "sync"})
    fmt::print("{:>13.2f}", figures.micros(peer, variant, phase));
  for (const char* phase : {"wire", "memory"})
    fmt::print("{:>9.2f}", figures.bytes_per_json_byte(peer, variant, phase));
  const bool has_fewer = count < figures.median({"syncline", variant, "put", "n"});
  fmt::print("{}\n", has_fewer ? "  (fewer records, to bound its time)" : "");
}

void print_embedding(const DocumentFigures& figures) {
  const auto each = [&figures](const char* phase, const char* name) {
    return figures.median({"syncline", "embedding", phase, name}) /
           figures.median({"syncline", "embedding", phase, "n"});
  };
  fmt::print(
      "\nan embedding of 768 numbers: {:.0f} leaves; bytes: {:.0f} as JSON, {:.0f} in memory, {:.0f} on the "
      "wire\n\n",
      each("leaves", "count"), each("put", "json_bytes"), each("memory", "bytes"), each("wire", "bytes"));
}

const char* verdict(bool meets_must, bool meets_aim) {
  if (!meets_must) return "MISSED";
  return meets_aim ? "aim met" : "must met";
}

void print_speed(const DocumentFigures& figures, const char* variant, const char* phase) {
  const char* fastest = nullptr;
  for (const char* peer : other_libraries) {
    if (!figures.has(peer, variant)) continue;
    if (fastest == nullptr || figures.micros(peer, variant, phase) < figures.micros(fastest, variant, phase))
      fastest = peer;
  }
  if (fastest == nullptr) return fmt::print("{}, {}: skipped, no other library ran\n", variant, phase);
  const double ratio = figures.micros(fastest, variant, phase) / figures.micros("syncline", variant, phase);
  // Automerge reads a hundredth of the records, from a copy in JavaScript objects.
  const bool is_known_loss = fmt::format("{} {} {}", fastest, variant, phase) == "automerge records read" &&
                             ratio < 1 && ratio >= 0.65;
  fmt::print("{}, {}: {:.2f} times as fast as {}, the fastest other library (must 1, aim 3): {}\n", variant,
             phase, ratio, fastest, is_known_loss ? "a known loss" : verdict(ratio >= 1, ratio >= 3));
}

void print_targets(const DocumentFigures& figures) {
  for (const char* variant : {"records", "geo"})
    for (const char* phase : {"put", "edit", "read"}) print_speed(figures, variant, phase);
  if (figures.has("automerge", "records")) {
    const double few = figures.micros("syncline", "few_records", "read");
    fmt::print("records, read, with as few records as automerge: {:.2f} microseconds, {:.2f} times as fast\n",
               few, figures.micros("automerge", "records", "read") / few);
  }
  const double growth =
      figures.micros("syncline", "geo", "edit") / figures.micros("syncline", "small_geo", "edit");
  fmt::print("an edit by pointer in 1 MB: {:.2f} times as long as in 1 kB (must 3, aim 1): {}\n", growth,
             verdict(growth <= 3, growth <= 1));
  const double wire = figures.bytes_per_json_byte("syncline", "records", "wire");
  fmt::print("first sync of the records: {:.2f} times their minified JSON (must 1.2, aim 0.5): {}\n", wire,
             verdict(wire <= 1.2, wire <= 0.5));
}

}  // namespace

void print_document_report(const std::string& path) {
  std::ifstream file(path);
  DocumentFigures figures;
  for (std::string line; std::getline(file, line);)
    if (const auto tree = document::JsonTree::parse(line)) figures.add(tree->root());
  for (const char* variant : {"records", "geo", "embedding"})
    require(figures.has("syncline", variant), fmt::format("{} has the lines of `{}`", path, variant));

  fmt::print("Documents: microseconds of processor time each; wire and memory in bytes per byte of JSON\n");
  for (const char* variant : {"records", "geo"}) {
    fmt::print("\n{:<11}{:>10}{:>13}{:>13}{:>13}{:>13}{:>9}{:>9}\n", variant, "documents", "put", "edit",
               "read", "first sync", "wire", "memory");
    print_library(figures, "syncline", variant);
    for (const char* peer : other_libraries) print_library(figures, peer, variant);
  }
  print_embedding(figures);
  print_targets(figures);
}

}  // namespace syncline::bench
