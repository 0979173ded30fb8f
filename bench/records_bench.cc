// Measures records through the library. Uses only the public interface, so that earlier releases can build
// it.
//
//   records_bench memory FILE    the memory of a replica without a file; each line has a key, a tab and JSON
//   records_bench edits FOLDER   durable edits of one field, and keystrokes, each for a second
//   records_bench turns FOLDER   those edits, a few for each line of input; bench/compare_edits uses this
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <string>
#include <string_view>

#include "bench/record.h"
#include "store/store.h"

namespace syncline::bench {
namespace {

void measure_memory(const std::string& file) {
  std::ifstream lines(file);
  auto replica = Replica::open({});
  require(lines && replica, "FILE and a replica open");
  Keyspace shop = replica->keyspace("shop");
  const double before = allocated_bytes();
  std::size_t count = 0;
  for (std::string key, json; std::getline(lines, key, '\t') && std::getline(lines, json); ++count)
    require(shop.update([&](Update& tx) { tx.doc(key).put(json); }).has_value(), "a record is written");
  Record("syncline", "records", "memory", count, "put").bytes(allocated_bytes() - before).print();
}

using Edit = std::function<void(Update&, std::size_t number)>;
// Calls `edit` in one change after the other, and prints the time.
using Timer = void(Keyspace& keyspace, std::string_view phase, const Edit& edit);

void time_a_second(Keyspace& keyspace, std::string_view phase, const Edit& edit) {
  const Stopwatch watch;
  std::size_t count = 0;
  for (; watch.elapsed().wall_ms < 1'000; ++count)
    require(keyspace.update([&](Update& tx) { edit(tx, count); }).has_value(), "an edit is written");
  Record("syncline", "records", "file", count, phase).took(watch.elapsed()).ops(count).print();
}

void time_turns(Keyspace& keyspace, std::string_view phase, const Edit& edit) {
  constexpr std::size_t edits = 4'000, edits_in_turn = 50;
  std::string line;
  for (std::size_t count = 0; count < edits && std::getline(std::cin, line);) {
    const Stopwatch watch;
    for (const std::size_t end = count + edits_in_turn; count < end; ++count)
      require(keyspace.update([&](Update& tx) { edit(tx, count); }).has_value(), "an edit is written");
    Record("syncline", "records", "file", count, phase).took(watch.elapsed()).ops(edits_in_turn).print();
    std::fflush(stdout);
  }
  std::cin.peek();  // Closing the store must not fall into the other program's last turn.
}

std::string object_with(std::size_t fields) {
  std::string json;
  for (std::size_t i = 0; i < fields; ++i)
    json += fmt::format(R"({}"field{}":"value {}")", i == 0 ? '{' : ',', i, i);
  return json + '}';
}

void measure_edits(const std::string& path, Timer& time_edits) {
  constexpr std::size_t places = 5'000;
  constexpr std::size_t text_size = 100'000;
  auto replica = Replica::open({.path = path});
  require(replica.has_value(), "a replica opens in FOLDER");
  Keyspace shop = replica->keyspace("shop");
  const auto filled = shop.update([record = object_with(16)](Update& tx) {
    for (std::size_t i = 0; i < places; ++i) tx.doc(std::to_string(i)).put(record);
    tx.doc("large").put(object_with(places));
    tx.text("text").splice(0, 0, std::string(text_size, 'a'));
  });
  require(filled.has_value(), "the data is written");
  const auto scattered = [](std::size_t number) { return std::to_string(number * 7'919 % places); };
  time_edits(shop, "field of a record", [&](Update& tx, std::size_t number) {
    tx.doc(scattered(number)).at("/field7").put(std::to_string(number));
  });
  time_edits(shop, "field of a large document", [&](Update& tx, std::size_t number) {
    tx.doc("large").at("/field" + scattered(number)).put(std::to_string(number));
  });
  time_edits(shop, "keystroke",
             [](Update& tx, std::size_t number) { tx.text("text").splice(text_size / 2 + number, 0, "b"); });
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  using namespace syncline::bench;
  const std::string_view command = argc == 3 ? argv[1] : "";
  if (command == "memory") {
    measure_memory(argv[2]);
  } else if (command == "edits" || command == "turns") {
    const std::string folder = fmt::format("{}/records_bench.{}", argv[2], ::getpid());
    std::error_code error;
    require(std::filesystem::create_directory(folder, error), "a folder can be made in FOLDER");
    measure_edits(folder + "/replica.db", command == "edits" ? time_a_second : time_turns);
    std::filesystem::remove_all(folder, error);
  } else {
    fmt::print(stderr, "usage: records_bench memory FILE | edits FOLDER | turns FOLDER\n");
    return 2;
  }
}
