// Measures how much longer a device's write takes if write rules check it.
//
//   rules_bench [WRITES A ROUND] [FOLDER]
//
// Two devices take turns: one has met a hub with rules, and one a hub without. They are in memory, where the
// check has its greatest share, unless a folder is given. Prints the medians of all rounds.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <vector>

#include "store/open/peer_link.h"
#include "store/store.h"
#include "sync/rules/rules_file.h"

namespace syncline {
namespace {

constexpr const char* project = "project/ada/1";
constexpr const char* app = R"({"project/{owner}/*": {"keys": {
  "settings": {"write": ["owner"]},
  "comment/{user}/*": {"write": ["*"]},
  "comment/*": {"remove": ["owner"]},
  "votes/*": {"write": ["*"]},
  "issue/*": {"write": ["owner"],
    "schema": {"type": "object", "required": ["title"], "additionalProperties": false,
      "properties": {"title": {"type": "string", "maxLength": 200}, "status": {"enum": ["open", "done"]},
                     "body": {"type": "string"}, "stars": {"type": "integer", "minimum": 0},
                     "tags": {"type": "array", "items": {"type": "string"}}}}}}}})";
constexpr const char* issue =
    R"({"title":"The kettle leaks","status":"open","body":"Since Monday.","stars":3,"tags":["kitchen","urgent"]})";

struct Workload {
  const char* name;
  const char* prefix;
  std::size_t keys;
  void (*write)(Update& tx, const std::string& key, std::size_t number);
};

const Workload workloads[] = {
    {"create a document", "issue/n", SIZE_MAX,
     [](Update& tx, const std::string& key, std::size_t) { tx.doc(key).put(issue); }},
    {"set a string", "issue/", 1'000,
     [](Update& tx, const std::string& key, std::size_t n) {
       tx.doc(key).at("/title").set(std::to_string(n));
     }},
    {"set a number", "issue/", 1'000,
     [](Update& tx, const std::string& key, std::size_t n) { tx.doc(key).at("/stars").set(n); }},
    {"type a letter", "issue/", 1,
     [](Update& tx, const std::string& key, std::size_t n) {
       tx.doc(key).at("/body").text().insert(n, "x");
     }},
    {"set an own register", "comment/ada/", 1'000,
     [](Update& tx, const std::string& key, std::size_t n) { tx.reg(key).set(n); }},
    {"add to a counter", "votes/", 1'000,
     [](Update& tx, const std::string& key, std::size_t) { tx.counter(key).add(1); }},
};

// Returns a device that has met its hub, and is offline now.
Replica open_device(bool has_rules, const std::string& path) {
  constexpr ActorPrefix ada{{1}};
  Replica device = Replica::open({.path = path, .engine = {.log_unsent_bytes_max = SIZE_MAX}}).value();
  ReplicaOptions holds_all;
  holds_all.hold = {""};
  Replica hub = Replica::open(holds_all).value();
  SYNCLINE_ASSERT(device.write_as(ada).has_value());
  Keyspace data = device.keyspace(project);
  AccessRules access({{"*", Access::write}}, ada);
  if (has_rules) access.write_terms() = WriteTerms(RulesFile::parse(app).value(), "ada");
  const auto up = device.connect({.attached = true}, nullptr);
  const auto down = hub.connect({}, nullptr);
  with_session(*down, &Session::limit_peer, access);
  for (int turn = 0; turn < 10; ++turn) {
    while (const auto frame = up->send()) SYNCLINE_ASSERT(down->receive(*frame).has_value());
    while (const auto frame = down->send()) SYNCLINE_ASSERT(up->receive(*frame).has_value());
  }
  SYNCLINE_ASSERT(data.may_write("comment/bob/1").value() != has_rules);
  data.update([](Update& tx) {
        for (int i = 0; i < 1'000; ++i) tx.doc(fmt::format("issue/{}", i)).put(issue);
      })
      .value();
  return device;
}

double nanoseconds_a_write(Keyspace data, const Workload& work, std::size_t number, std::size_t writes) {
  std::vector<std::string> keys(writes);
  for (std::size_t i = 0; i < writes; ++i)
    keys[i] = fmt::format("{}{}", work.prefix, (number + i) % work.keys);
  const auto start = std::chrono::steady_clock::now();
  for (const std::string& key : keys) data.update([&](Update& tx) { work.write(tx, key, number++); }).value();
  return std::chrono::duration<double, std::nano>(std::chrono::steady_clock::now() - start).count() /
         static_cast<double>(writes);
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

void run(std::size_t writes, const std::string& folder) {
  constexpr std::size_t rounds = 101;
  fmt::print("{:22}{:>12}{:>12}{:>8}\n", "write", "plain, ns", "checked, ns", "ratio");
  for (const Workload& work : workloads) {
    const auto path = [&](int side) {
      return folder.empty() ? "" : fmt::format("{}/{} {}.db", folder, work.name, side);
    };
    std::array<Replica, 2> devices{open_device(false, path(0)), open_device(true, path(1))};
    std::array<std::vector<double>, 2> times;
    for (std::size_t round = 0; round < rounds; ++round)
      for (const std::size_t side : {round % 2, 1 - round % 2})
        times[side].push_back(
            nanoseconds_a_write(devices[side].keyspace(project), work, round * writes, writes));
    fmt::print("{:22}{:12.0f}{:12.0f}{:8.2f}\n", work.name, median(times[0]), median(times[1]),
               median(times[1]) / median(times[0]));
  }
}

}  // namespace
}  // namespace syncline

int main(int argc, char** argv) {
  syncline::run(argc > 1 ? std::stoul(argv[1]) : 1'000, argc > 2 ? argv[2] : "");
}
