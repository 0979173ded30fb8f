// One atomic change that a caller asks for: conditions, and operations that run if all conditions hold.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "service/http/tag_list.h"
#include "store/core/json/json.h"
#include "store/core/operations/operation.h"
#include "store/expiry.h"

namespace syncline::service {

class Operations {
 public:
  // Parses the body of POST /v1/update; docs/openapi.yaml lists the operations. Throws a Refusal.
  static Operations parse(const Json& list);

  // Requires that the key is in one of these states.
  void expect(std::string key, TagList tags);
  // Requires that the key is in none of these states. If that means all, a later put of its document writes a
  // default. With a ttl it doesn't, because that is a claim such as a lock.
  void expect_none(std::string key, TagList tags);
  void write(std::string_view key, const Json& form, JsonWrite mode);
  // With a `ttl` such as "30m", only a put of a whole document may create the key.
  void edit(operations::Operation operation, const std::optional<std::string>& ttl = std::nullopt);
  void erase(std::string key);
  // Says that the caller has rounded none of the long integers in the operations so far.
  void take_integers_as_exact();

  bool has_conditions() const { return !conditions_.empty(); }
  bool expects_a_key() const;
  const std::vector<std::string>& sealed_keys() const { return sealed_keys_; }
  // Returns the puts with a base.
  std::vector<operations::Operation> saves() const;
  // Runs the operations. Fails the update with `aborted` if a condition doesn't hold. Throws a Refusal
  // if a key with a ttl is absent, or if there is no `expiry` for it. Returns false if a put with a base has
  // lost to an erasure.
  bool apply(Update& update, const Expiry* expiry = nullptr) const;
  // Returns each key that was put without a type and that reads differently from what was given, with its
  // value. In a set or a map, an array is a sorted set, and empty containers vanish. Call it after apply().
  Json differing_keys(Update& update) const;

 private:
  struct Condition {
    std::string key;
    TagList tags;
    bool must_match = true;
  };

  struct Step {
    std::optional<std::string> key;  // Empty for an erasure, which no deadline restricts.
    std::function<void(Update&)> write;
    std::optional<std::chrono::milliseconds> ttl{};
    std::optional<operations::Operation> operation{};  // If set, it stands for `write`.
    std::string untyped_put{};                         // The JSON, if `write` puts one without a type.
    bool has_exact_integers = false;

    bool renews() const;
    bool apply(Update& update, const Expiry* expiry) const;
    bool run(Update& update) const;
  };

  void add(const Json& operation);
  void seal(std::string_view prefix, const Json& value);
  bool must_be_absent(std::string_view key) const;
  void write_value(std::string_view key, const Json& form, JsonWrite mode);

  std::vector<Condition> conditions_;
  std::vector<Step> steps_;
  std::vector<std::string> sealed_keys_;
  std::map<std::string, Json> untyped_;  // By key: values that may read differently.
};

}  // namespace syncline::service
