// Gives a Codec to each type that Boost.JSON converts with value_from() and value_to().
//
// The app provides and links that library, which Boost has from 1.75 on. Without it, this header is empty.
// With -fno-exceptions, a mismatch calls the app's boost::throw_exception(). Write a Codec of your own there.
#pragma once

#if __has_include(<boost/json.hpp>)

#include <algorithm>
#include <boost/json.hpp>
#include <boost/version.hpp>
#include <cmath>
#include <string>
#include <string_view>

#include "../codec.h"
#include "../document/json_tree.h"

namespace syncline::detail {

// Boost.JSON would write NaN and infinity as something that no number can read.
inline bool has_finite_numbers(const boost::json::value& json) {
  if (const auto* const array = json.if_array())
    return std::all_of(array->begin(), array->end(), has_finite_numbers);
  if (const auto* const object = json.if_object())
    return std::all_of(object->begin(), object->end(),
                       [](const auto& member) { return has_finite_numbers(member.value()); });
  return !json.is_double() || std::isfinite(json.get_double());
}

template <class T>
concept BoostConverts = boost::json::has_value_from<T>::value || boost::json::has_value_to<T>::value;

template <BoostConverts T>
struct CodecOfBoost<T> {
  static Result<std::string> to_json(const T& object) {
    const boost::json::value json = boost::json::value_from(object);
    if (!has_finite_numbers(json)) return failure(Errc::invalid_argument, "JSON has no NaN or infinity");
    return boost::json::serialize(json);
  }

  static Result<T> from_json(std::string_view text) {
    boost::json::parse_options options;
    options.max_depth = document::JsonLimits().levels_max;
#if BOOST_VERSION >= 108300
    options.numbers = boost::json::number_precision::precise;
#endif
    const boost::json::value json =
        boost::json::parse(boost::json::string_view(text.data(), text.size()), {}, options);
    return Result<T>(tl::in_place, boost::json::value_to<T>(json));
  }
};

}  // namespace syncline::detail

#endif
