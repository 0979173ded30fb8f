// Queries and their results as JSON, for the C interface and the daemon. docs/http.md shows the forms.
//
// Internal to query/, service/ and bindings/.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "query/tables.h"
#include "store/core/json/json.h"

namespace syncline::query_json {

// Returns the value of a parameter. An array of single values becomes its JSON text, for json_each().
inline Result<Value> parameter_from(const Json& json, const std::string& name) {
  if (auto value = value_from(json)) return *std::move(value);
  if (json.is_array() &&
      std::all_of(json.begin(), json.end(), [](const Json& each) { return each.is_primitive(); }))
    return Value(dump_json(json));
  return failure(
      Errc::invalid_argument,
      "the parameter " + name + " is neither a single value nor an array of them: pass it as text");
}

// Gives a query its parameters: an array has them in their order, and an object by their names. Fails with
// `invalid_argument`.
inline Result<void> set_parameters(const Json& parameters, Query& query) {
  if (!parameters.is_structured() && !parameters.is_null())
    return failure(Errc::invalid_argument,
                   R"(the parameters must be an array like ["open"], or an object like {"status":"open"})");
  for (auto each = parameters.begin(); each != parameters.end(); ++each) {
    std::string name = parameters.is_array() ? std::to_string(query.parameters.size() + 1) : each.key();
    auto value = parameter_from(*each, name);
    if (!value) return tl::unexpected(value.error());
    if (parameters.is_array()) {
      query.parameters.push_back(*std::move(value));
      continue;
    }
    if (name.find_first_of(":@$") == 0) name.erase(0, 1);
    if (!query.named.emplace(name, *std::move(value)).second)
      return failure(Errc::invalid_argument, "the parameter " + name + " is given twice");
  }
  return {};
}

inline std::string row_text(const std::vector<Value>& values) {
  Json row = Json::array();
  for (const Value& value : values) row.push_back(value_to_json(value));
  return dump_json(row);
}

// Writes {"columns":[...],"rows":[[...]]} in parts, so that a large result needs no second copy.
class RowsWriter {
 public:
  // `rows` must outlive the writer.
  explicit RowsWriter(const Rows& rows) : rows_(&rows) {}

  // Returns the next part, which ends with the row that reaches `bytes`. Call it only until is_done().
  std::string next_part(std::size_t bytes = std::string::npos) {
    std::string text = next_ == 0 ? R"({"columns":)" + dump_json(rows_->columns) + R"(,"rows":[)" : "";
    while (next_ < rows_->rows.size()) {
      text.append(next_ == 0 ? "" : ",").append(row_text(rows_->rows[next_]));
      if (++next_ < rows_->rows.size() && text.size() >= bytes) return text;
    }
    is_done_ = true;
    return text + "]}";
  }
  bool is_done() const { return is_done_; }

 private:
  const Rows* rows_;
  std::size_t next_ = 0;
  bool is_done_ = false;
};

// Returns {"removed":[...],"added":[...],"changed":[...]}, or nothing if that takes more than `bytes_max`.
inline std::optional<std::string> changes_text(const RowChanges& changes,
                                               std::size_t bytes_max = std::string::npos) {
  std::string text;
  const auto add = [&](const char* opening, const std::vector<RowChange>& rows, bool has_from, bool has_to) {
    text += opening;
    for (std::size_t i = 0; i < rows.size() && text.size() <= bytes_max; ++i) {
      text += i == 0 ? "{" : ",{";
      if (has_from) text += R"("from":)" + std::to_string(rows[i].from) + ",";
      if (has_to) text += R"("to":)" + std::to_string(rows[i].to) + ",";
      text += R"("row":)" + row_text(rows[i].values) + "}";
    }
  };
  add(R"({"removed":[)", changes.removed, true, false);
  add(R"(],"added":[)", changes.added, false, true);
  add(R"(],"changed":[)", changes.changed, true, true);
  return text.size() <= bytes_max ? std::optional(text + "]}") : std::nullopt;
}

}  // namespace syncline::query_json
