// Reads the arguments of a call for the driver of C++, and writes its results as JSON.
#pragma once

#include <iomanip>
#include <sstream>
#include <string>

#include "crdt/document/json_tree.h"
#include "store/core/operations/rights.h"

namespace syncline::scenarios {

// Returns the result's value, or throws its error.
template <class T>
T take(Result<T> result) {
  if (!result) throw std::move(result).error();
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

class Step {
 public:
  explicit Step(const document::JsonNode& json) : json_(json) {}

  bool has(const char* name) const { return json_.member(name) != nullptr; }
  std::string text(const char* name) const { return has(name) ? member(name).string() : ""; }
  std::string_view json(const char* name) const { return member(name).text(); }
  std::int64_t integer(const char* name) const { return member(name).integer().value(); }
  std::size_t position(const char* name) const { return static_cast<std::size_t>(integer(name)); }

  std::string key() const { return text("key"); }
  ActorId actor() const { return take(operations::actor_named(text("actor"))); }
  std::chrono::milliseconds timeout() const { return std::chrono::milliseconds(integer("timeout_ms")); }
  std::chrono::milliseconds ttl() const { return std::chrono::milliseconds(integer("ttl_ms")); }
  std::span<const document::JsonNode> writes() const {
    return has("writes") ? member("writes").children() : std::span(&json_, 1);
  }
  std::span<const document::JsonNode> declared() const {
    return has("declared") ? member("declared").children() : std::span<const document::JsonNode>();
  }
  Value value() const {
    const document::JsonNode& given = member("value");
    if (given.kind() == document::JsonKind::null) return {};
    if (given.kind() == document::JsonKind::boolean) return given.text() == "true";
    if (given.kind() == document::JsonKind::string) return given.string();
    return given.integer() ? Value(*given.integer()) : Value(std::stod(std::string(given.text())));
  }

 private:
  const document::JsonNode& member(const char* name) const {
    const document::JsonNode* const found = json_.member(name);
    if (found == nullptr) throw std::invalid_argument(std::string("the step lacks ") + name);
    return *found;
  }

  const document::JsonNode& json_;
};

// Texts must have no control characters.
inline std::string json_of(const Value& value) {
  if (value.text() == nullptr) return to_string(value);
  std::ostringstream out;
  out << std::quoted(*value.text());
  return out.str();
}

template <class Range, class Show>
std::string joined(const Range& all, const Show& show, std::string_view brackets = "[]") {
  std::string json(1, brackets.front());
  for (const auto& each : all) json.append(json.size() > 1 ? "," : "").append(show(each));
  return json + brackets.back();
}

}  // namespace syncline::scenarios
