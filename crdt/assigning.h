// Gives objects of any type a new value, for imports.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "crdt/operation.h"
#include "crdt/reading.h"
#include "crdt/sequence/text_logic.h"

namespace syncline {

namespace assigning {

// Fails the change because a value doesn't fit the type.
template <LeafAccess A>
bool misfit(A& access, Place place, Type type) {
  access.fail(refused(Errc::invalid_argument, "assign to", type, place, "a value that doesn't fit"));
  return false;
}

template <LeafAccess A>
bool assign_counter(A& access, Place place, Type type, const Value& value) {
  if (value.integer() == nullptr) return misfit(access, place, type);
  const auto now = scalar_reading(access, place, type);
  const std::int64_t before = now ? *now->integer() : 0;
  if (!now && *value.integer() == 0) {  // Creates a counter that reads 0.
    return type == Type::bounded_counter ? bounded_create(access, place)
                                         : counter_add(access, type, place, 0, true);
  }
  // Two replicas that each subtracted the total would take the counter below 0.
  if (type == Type::pn_counter && *value.integer() == 0 && access.hlc() != 0) {
    counter_reset(access, type, place);
    return counter_add(access, type, place, 0, true);
  }
  std::int64_t by = 0;
  if (__builtin_sub_overflow(*value.integer(), before, &by)) return misfit(access, place, type);
  if (type == Type::bounded_counter && *value.integer() < 0) return misfit(access, place, type);
  if (type != Type::bounded_counter) return counter_add(access, type, place, by);
  return by < 0 ? bounded_spend(access, place, -by) : bounded_add(access, place, by);
}

// Adds what the saved summary has and this one lacks.
template <LeafAccess A>
bool assign_summary(A& access, Place place, Type type, const Value& value) {
  const std::string_view bytes = value.blob() != nullptr ? std::string_view(value.blob()->bytes) : "?";
  if (type == Type::uniques) {
    const auto saved = UniquesSummary::from_bytes(bytes);
    return saved ? uniques_add(access, place, *saved) : misfit(access, place, type);
  }
  const auto saved = Distribution::from_bytes(bytes);
  if (!saved) return misfit(access, place, type);
  const Distribution missing = saved->without(histogram_distribution(access, place));
  histogram_add(access, place, missing);
  return !missing.groups().empty();
}

}  // namespace assigning

// Makes an object of shape `scalar` read as `value`. Changes a counter by the difference, but 0 resets a
// PnCounter. Returns whether a row was made: an object that already reads so stays as it is. A summary takes
// a summary_reading(). Fails with `invalid_argument` if the value doesn't fit the type, or like the write
// itself.
template <LeafAccess A>
bool assign_scalar(A& access, Place place, Type type, const Value& value) {
  if (scalar_reading(access, place, type) == value) return false;
  if (shape_of(type) != Shape::scalar) return assigning::misfit(access, place, type);
  using Logic = TypeTraits::Logic;
  switch (traits_of(type).logic) {
    case Logic::counter:
    case Logic::bounded:
      return assigning::assign_counter(access, place, type, value);
    case Logic::flag:
      if (value.boolean() == nullptr) return assigning::misfit(access, place, type);
      if (!*value.boolean() && !flag_enabled(access, type, place)) return false;
      *value.boolean() ? flag_enable(access, type, place) : flag_disable(access, type, place);
      return true;
    case Logic::lww:
      return register_set(access, place, value);
    case Logic::mv:
      return mv_set(access, type, place, value);
    case Logic::summary:
      return assigning::assign_summary(access, place, type, value);
    case Logic::sequence:
      if (value.text() == nullptr) return assigning::misfit(access, place, type);
      return sequence::text_assign(access, place, *value.text());
    default:
      return assigning::misfit(access, place, type);
  }
}

// Puts values into an object of shape `elements`. A set gets those that it lacks. An MvRegister then shows
// these values and no others. Writes nothing if that changes nothing, or if `values` is empty.
template <LeafAccess A>
void assign_elements(A& access, Place place, Type type, std::vector<Value> values) {
  std::sort(values.begin(), values.end());
  values.erase(std::unique(values.begin(), values.end()), values.end());
  if (type == Type::mv_register) {
    if (!values.empty() && mv_get(access, type, place) != values) mv_set_several(access, place, values);
    return;
  }
  for (const Value& value : values) {
    if constexpr (requires { access.failed(); })
      if (access.failed()) return;
    const std::string bytes = value.to_bytes();
    if (!set_contains(access, type, place, bytes)) set_insert(access, type, place, bytes);
  }
}

}  // namespace syncline
