// One atomic change that a caller asks for: conditions, and operations that run if all conditions hold.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "service/http/tag_list.h"
#include "store/json/json.h"
#include "store/operations/operation.h"

namespace syncline::service {

class Operations {
 public:
  // What a put of a single value does in a keyspace that waits for its data (Replica::hand_over()). It would
  // replace a register at its key, but no other type.
  enum class PlainPuts { need_data, assume_register };

  // Parses the body of POST /v1/update; docs/http.md lists the operations. Throws a Refusal.
  static Operations parse(const Json& list);

  // Requires that the key is in one of these states.
  void expect(std::string key, TagList tags);
  // Requires that the key is in none of these states.
  void expect_none(std::string key, TagList tags);
  void write(std::string_view key, const Json& form, JsonWrite mode);
  void edit(operations::Operation operation);
  void erase(std::string key);

  // The warning is for the answer, and empty if there is none.
  void set_warning(std::string text) { warning_ = std::move(text); }
  const std::string& warning() const { return warning_; }

  bool has_conditions() const { return !conditions_.empty(); }
  bool expects_a_key() const;
  // Runs the operations. Fails the update with `aborted` if a condition doesn't hold.
  void apply(Update& update, PlainPuts puts = PlainPuts::need_data) const;
  // Returns each key that was put without a type and that reads differently from what was given, with its
  // value. An array becomes a sorted set, and empty containers vanish. Call it after apply().
  Json differing_keys(Update& update) const;

 private:
  struct Condition {
    std::string key;
    TagList tags;
    bool must_match = true;
  };

  void add(const Json& operation);
  void write_value(std::string_view key, const Json& form, JsonWrite mode);

  std::vector<Condition> conditions_;
  std::vector<std::function<void(Update&)>> steps_;
  std::set<std::size_t> plain_puts_;     // Places in `steps_`.
  std::map<std::string, Json> untyped_;  // By key: values that may read differently.
  std::string warning_;
};

}  // namespace syncline::service
