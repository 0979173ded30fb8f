// Helps tests to call the C interface.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace syncline::test {

using Json = nlohmann::json;
using Steps = std::function<void(sl_update*)>;
using ::testing::HasSubstr;

inline constexpr uint32_t patience_ms = 30'000;  // Only a failing test waits so long.
inline constexpr sl_text none{};

constexpr sl_text operator""_t(const char* data, std::size_t size) { return {data, size}; }
inline sl_text text(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

// Calls a function that must succeed, and returns the output in its last parameter.
template <class Output, class Function, class... Arguments>
Output output_of(Function function, Arguments... arguments) {
  Output output{};
  EXPECT_EQ(function(arguments..., &output), sl_ok) << sl_last_error();
  return output;
}

// Like output_of(), but copies and frees the sl_bytes.
template <class... Call>
std::string fetch(Call... call) {
  const auto bytes = output_of<sl_bytes>(call...);
  std::string copy(bytes.data, bytes.data + bytes.size);
  sl_free(bytes);
  return copy;
}

// An sl_writer whose context is a Steps. It ignores errors and always asks to commit.
inline int run_steps(void* steps, sl_update* update) {
  (*static_cast<Steps*>(steps))(update);
  return 0;
}

// An sl_writer that adds 1 to the counter "sold".
inline int sell(void*, sl_update* update) { return sl_add(update, R"(["sold"])"_t, "pn_counter"_t, 1); }

// An sl_watcher that appends each batch to the Json in its context.
inline void collect(void* batches, sl_text json) {
  static_cast<Json*>(batches)->push_back(Json::parse(std::string(json.data, json.size)));
}

// A replica with one open keyspace.
struct CReplica {
  explicit CReplica(std::string_view options = "", sl_text name = "shop"_t)
      : replica(output_of<sl_replica*>(sl_open, text(options))),
        keyspace(output_of<sl_keyspace*>(sl_keyspace_open, replica, name)) {}
  CReplica(const CReplica&) = delete;
  CReplica& operator=(const CReplica&) = delete;
  ~CReplica() {
    sl_close(replica);
    sl_keyspace_free(keyspace);
  }

  sl_code write(Steps steps) const { return sl_write(keyspace, none, run_steps, &steps, nullptr); }
  sl_code agree(Steps steps) const { return sl_agree(keyspace, run_steps, &steps, patience_ms, nullptr); }
  // Writes a JSON object, and returns the version.
  std::string merge(std::string_view object) const {
    Steps steps = [&](sl_update* update) { sl_merge_json(update, text(object)); };
    return fetch(sl_write, keyspace, none, run_steps, &steps);
  }
  std::string json() const { return fetch(sl_json, keyspace, none); }
  Json status() const { return Json::parse(fetch(sl_status, replica)); }
  std::string id() const { return status()["id"]; }

  sl_replica* replica;
  sl_keyspace* keyspace;
};

}  // namespace syncline::test
