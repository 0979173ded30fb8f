#include "service/data/sequence_actions.h"

#include <fmt/core.h>

#include "store/core/operations/json.h"

namespace syncline::service {
namespace {

Refusal not_like(const Json& json, const char* expected) {
  return invalid(fmt::format("{} must be {}", json_text(json).substr(0, 100), expected));
}

std::string string_in(const Json& json) {
  if (!json.is_string()) throw not_like(json, "a string");
  return json.get<std::string>();
}

// Returns the member "at". Without that member, the caller means the end.
std::optional<std::size_t> start_in(const Json& json) {
  return json.contains("at") ? std::optional(position_in(json["at"])) : std::nullopt;
}

operations::ElementName element_in(const Json& json) {
  auto element = operations::element_from(json);
  if (!element) throw not_like(json, operations::element_forms);
  return std::move(*element);
}

}  // namespace

std::size_t position_in(const Json& json) {
  if (!json.is_number_unsigned()) throw not_like(json, "an integer, and at least 0");
  return json.get<std::size_t>();
}

std::vector<operations::Path::Step> path_in(const Json& json) {
  if (!json.is_array()) throw not_like(json, R"(a path like ["tasks",0,"title"])");
  if (json.size() >= leaf_depth_max)
    throw invalid(fmt::format("maps nest at most {} deep", leaf_depth_max - 1));
  std::vector<operations::Path::Step> steps;
  for (const Json& step : json)
    step.is_string() ? steps.emplace_back(name_in(step)) : steps.emplace_back(element_in(step));
  return steps;
}

operations::Path path_of(const char* object, const Json& operation) {
  std::string key = name_in(operation[object]);
  return operations::Path(std::move(key), path_in(operation.value("path", Json::array())));
}

Action splice_text(const Json& json) {
  if (!has_members(json, {"insert"}, {"at"}) && !has_members(json, {"at", "erase"}, {"insert"}))
    throw not_like(json, R"(like {"at":0,"erase":3,"insert":"tea"})");
  return operations::SpliceText{start_in(json), position_in(json.value("erase", Json(0U))),
                                string_in(json.value("insert", Json("")))};
}

Action assign_text(const Json& json) { return operations::AssignText{string_in(json)}; }

Action mark_text(const Json& json) {
  if (!has_members(json, {"begin", "end", "attribute", "value"}, {"expand"}))
    throw not_like(json, R"(like {"begin":0,"end":3,"attribute":"bold","value":true})");
  const auto expand = operations::expand_named(string_in(json.value("expand", Json("after"))));
  if (!expand) throw not_like(json["expand"], operations::expand_names);
  const TextSpan span{{position_in(json["begin"]), position_in(json["end"])},
                      string_in(json["attribute"]),
                      value_in(json["value"])};
  return operations::MarkText{span, *expand};
}

Action insert_item(const Json& json) {
  ListItem item;
  if (has_members(json, {"value"}, {"at"})) {
    item.value = value_in(json["value"]);
  } else if (has_members(json, {"type"}, {"at"})) {
    item.type = type_of_name(string_in(json["type"]));
    if (!item.type) throw not_like(json["type"], "a type such as or_map");
  } else {
    throw not_like(json, R"(like {"at":0,"value":"tea"} or {"at":0,"type":"or_map"})");
  }
  return operations::InsertItem{start_in(json), item.value, item.type};
}

Action erase_item(const Json& json) { return operations::EraseItem{element_in(json)}; }

Action set_item(const Json& json) {
  if (!has_members(json, {"at", "value"})) throw not_like(json, R"(like {"at":0,"value":"tea"})");
  return operations::SetItem{element_in(json["at"]), value_in(json["value"])};
}

Action move_item(const Json& json) {
  if (!has_members(json, {"from", "to"})) throw not_like(json, R"(like {"from":2,"to":0})");
  return operations::MoveItem{element_in(json["from"]), position_in(json["to"])};
}

}  // namespace syncline::service
