// What `syncline import --dry-run` shows: the first records, and the types of the members of all.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "service/cli/output.h"
#include "service/data/exact_json.h"

namespace syncline::service {

class ImportPreview {
 public:
  static constexpr std::size_t members_max = 1'000;

  explicit ImportPreview(std::size_t shown_max) : shown_max_(shown_max) {}

  void add(const std::string& key, std::string_view json) {
    if (count_++ < shown_max_) shown_.emplace_back(key, json);
  }
  void add_types(const document::JsonNode& record) {
    static constexpr std::array kinds = {"null", "boolean", "number", "string", "array", "object"};
    for (const document::JsonNode& member : record.children()) {
      const std::string name(member.name());
      if (types_.size() < members_max || types_.contains(name))
        types_[name].insert(kinds.at(static_cast<std::size_t>(member.kind())));
    }
  }

  Json json() const {
    Json records = Json::array();
    for (const auto& [key, value] : shown_) records.push_back({{"key", key}, {"value", raw_json(value)}});
    return {{"keys", count_}, {"records", std::move(records)}, {"types", types_}};
  }
  std::string text(std::string_view unit) const {
    Table records(1, {"key", "value"});
    for (const auto& [key, value] : shown_) records.push_back({key, shortened(value)});
    Table types(1, {"member", "type"});
    for (const auto& [name, kinds] : types_) {
      std::string all;
      for (const std::string& kind : kinds) all.append(all.empty() ? "" : " or ").append(kind);
      types.push_back({name, all});
    }
    return fmt::format("{}\n{}Would import {} {}. Nothing was written.\n", table_text(records),
                       types_.empty() ? "" : table_text(types) + "\n", count_, unit);
  }

 private:
  static std::string shortened(const std::string& json) {
    const std::string start = fmt::format("{:.300}", json);
    return start.size() < json.size() ? start + "..." : start;
  }

  std::size_t shown_max_;
  std::size_t count_ = 0;
  std::vector<std::pair<std::string, std::string>> shown_;
  std::map<std::string, std::set<std::string>> types_;
};

}  // namespace syncline::service
