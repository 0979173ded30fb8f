// Generates the JSON of the document workload. Every library that we measure gets the same text.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "bench/data.h"
#include "fmt/core.h"

namespace syncline::bench {

inline std::string order_key(std::size_t number) { return fmt::format("order-{}", 100'000 + number); }

// Returns records of eight fields, with about 160 bytes each.
inline std::vector<std::string> orders(std::size_t count) {
  constexpr std::array statuses = {"open", "packed", "shipped", "returned"};
  constexpr std::array cities = {"Lisbon", "Nairobi", "Osaka", "São Paulo", "Sydney", "Toronto", "Zürich"};
  const std::vector<std::string> customers = strings(count, 8, 1);
  Mulberry32 random(2);
  std::vector<std::string> made;
  made.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::array draws = {random.next(), random.next(), random.next(), random.next()};
    made.push_back(fmt::format(R"({{"id":"{}","email":"{}@example.com","city":"{}","status":"{}","items":{},)"
                               R"("total":{}.{:02},"paid":{},"created":"2026-03-{:02}T{:02}:{:02}:{:02}Z"}})",
                               order_key(i), customers[i], cities.at(draws[0] % cities.size()),
                               statuses.at(draws[1] % statuses.size()), 1 + draws[2] % 9, draws[3] % 500,
                               draws[3] / 500 % 100, draws[2] % 5 != 0, 1 + i / 86'400 % 28, i / 3'600 % 24,
                               i / 60 % 60, i % 60));
  }
  return made;
}

// Returns a collection like GeoJSON's. Each feature has about 1 kB: four properties and a ring of 37 points.
inline std::string districts(std::size_t features) {
  constexpr std::size_t ring_points = 37;
  Mulberry32 random(3);
  std::string json = R"({"type":"FeatureCollection","features":[)";
  for (std::size_t i = 0; i < features; ++i) {
    json += fmt::format(R"({}{{"type":"Feature","properties":{{"name":"District {}","code":{},"coastal":{},)"
                        R"("population":{}}},"geometry":{{"type":"Polygon","coordinates":[[)",
                        i == 0 ? "" : ",", i, 2'000 + i, i % 3 == 0, random.next() % 90'000);
    std::uint32_t east = random.next() % 500'000, south = random.next() % 500'000;
    for (std::size_t point = 0; point < ring_points; ++point) {
      east += random.next() % 2'000;
      south += random.next() % 2'000;
      json += fmt::format("{}[151.{:06},-33.{:06}]", point == 0 ? "" : ",", east, south);
    }
    json += "]]}}";
  }
  return json + "]}";
}

// Returns an array of numbers with eight decimals.
inline std::string embedding(std::size_t numbers, std::uint32_t seed) {
  Mulberry32 random(seed);
  std::string json = "[";
  for (std::size_t i = 0; i < numbers; ++i) {
    const std::uint32_t draw = random.next();
    json += fmt::format("{}{}0.{:08}", i == 0 ? "" : ",", draw % 2 == 0 ? "" : "-", draw / 2 % 20'000'000);
  }
  return json + "]";
}

}  // namespace syncline::bench
