// Names a nested object in an export, by steps that also say the type of each parent: "name" is a child of an
// or_map, {"g_map":"name"} one of a g_map, and 0 an element of a list.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "service/data/action.h"

namespace syncline::service {

class TypedPath {
 public:
  // Parses the member "path" of an object, which may lack it. Throws a Refusal.
  TypedPath(std::string key, const Json& object) : key_(std::move(key)) {
    const Json steps = object.value("path", Json::array());
    if (!steps.is_array() || steps.size() >= leaf_depth_max)
      throw invalid("a path must be an array of fewer than " + std::to_string(leaf_depth_max) + " steps");
    for (const Json& step : steps) {
      if (step.is_number_unsigned()) {
        steps_.push_back({Type::list, {}, step.get<std::size_t>()});
      } else if (has_members(step, {"g_map"})) {
        steps_.push_back({Type::g_map, name_in(step["g_map"]), 0});
      } else {
        steps_.push_back({Type::or_map, name_in(step), 0});
      }
    }
  }

  // Returns the step to a child of a map. `member` is its member_name().
  static Json step_to(Type map, const std::string& member) {
    return map == Type::g_map ? Json{{"g_map", member}} : Json(member);
  }

  // Returns the place of an object of this type, for Place::at(). Fails the change if a list lacks an element
  // of the type that the path needs.
  std::string place(Transaction& leaves, Type type) const {
    std::string path = Place(key_).path();
    for (std::size_t i = 0; i < steps_.size() && !leaves.failed(); ++i) {
      const Step& step = steps_[i];
      const Type next = i + 1 < steps_.size() ? steps_[i + 1].parent : type;
      const Place parent = Place::at(path);
      path = child_path(
          parent, step.parent,
          step.parent == Type::list ? sequence::list_id(leaves, parent, step.position, next) : step.name);
    }
    return path;
  }

 private:
  struct Step {
    Type parent{};
    std::string name;
    std::size_t position = 0;
  };

  std::string key_;
  std::vector<Step> steps_;
};

// Returns a member that is a position or a count. Throws a Refusal.
inline std::size_t count_in(const Json& object, const char* member) {
  if (!object.contains(member) || !object[member].is_number_unsigned())
    throw invalid(json_text(member) + " must be an integer, and at least 0");
  return object[member].get<std::size_t>();
}

// Returns a member that is a string. Throws a Refusal.
inline std::string text_in(const Json& object, const char* member) {
  if (!object.contains(member) || !object[member].is_string())
    throw invalid(json_text(member) + " must be a string");
  return object[member].get<std::string>();
}

}  // namespace syncline::service
