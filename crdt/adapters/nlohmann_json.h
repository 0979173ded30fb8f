// Gives a Codec to each type that nlohmann/json converts, such as one with NLOHMANN_DEFINE_TYPE_INTRUSIVE.
//
// The app provides that library. It reports a mismatch by an exception, so with -fno-exceptions it ends the
// process instead. Write a Codec of your own there.
#pragma once

#include <algorithm>
#include <cmath>
#include <concepts>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "../codec.h"

namespace syncline::detail {

template <class T>
concept NlohmannWrites = std::constructible_from<nlohmann::json, const T&>;
template <class T>
concept NlohmannReads = requires(const nlohmann::json& json) {
  json.template get<T>();
};

// nlohmann/json changes some numbers without an error. These functions find them.
class NlohmannNumbers {
  using Json = nlohmann::json;

 public:
  // NaN and infinity would be written as null, which no number can read.
  static bool are_finite(const Json& json) {
    if (json.is_structured()) return std::all_of(json.begin(), json.end(), are_finite);
    return !json.is_number_float() || std::isfinite(json.get<double>());
  }

  // Returns the place and the value of a stored number that was cut to fit an integer.
  static std::optional<std::string> find_cut(const Json& stored, const Json& read) {
    if (stored.is_object() && read.is_object()) {
      for (auto member = read.begin(); member != read.end(); ++member)
        if (const auto was = stored.find(member.key()); was != stored.end())
          if (const auto cut = find_cut(*was, *member)) return '/' + member.key() + *cut;
    } else if (stored.is_array() && read.is_array() && stored.size() == read.size()) {
      for (std::size_t at = 0; at < read.size(); ++at)
        if (const auto cut = find_cut(stored[at], read[at]); cut && !has_moved(stored[at], read))
          return '/' + std::to_string(at) + *cut;
    } else if (stored.is_number() && read.is_number_integer() && is_cut(stored, read)) {
      return " is " + stored.dump();
    }
    return std::nullopt;
  }

 private:
  // Recognises only what a cast does, because a from_json() may change a number on purpose.
  static bool is_cut(const Json& stored, const Json& read) {
    const auto was = stored.get<double>();
    const auto is = read.get<double>();
    if (was == is) return false;
    if (stored.is_number_float()) return std::trunc(was) == is || std::abs(was) > INT32_MAX;
    return is_cast<std::int8_t, std::uint8_t, std::int16_t, std::uint16_t, std::int32_t, std::uint32_t,
                   std::int64_t, std::uint64_t>(stored.get<std::uint64_t>(), is);
  }
  template <class... Integers>
  static bool is_cast(std::uint64_t bits, double result) {
    return ((static_cast<double>(static_cast<Integers>(bits)) == result) || ...);
  }

  // A std::set gives its elements another order.
  static bool has_moved(const Json& element, const Json& read) {
    return std::any_of(read.begin(), read.end(), [&element](const Json& other) {
      Json known = element;
      known.merge_patch(other);
      return known == element && !find_cut(element, other);
    });
  }
};

template <class T>
requires NlohmannWrites<T> || NlohmannReads<T>
struct CodecOfNlohmann<T> {
  static Result<std::string> to_json(const T& object) {
    const nlohmann::json& json = object;
    if (!NlohmannNumbers::are_finite(json))
      return failure(Errc::invalid_argument, "JSON has no NaN or infinity");
    return json.dump();
  }

  static Result<T> from_json(std::string_view text) {
    const auto json = nlohmann::json::parse(text);
    Result<T> object(tl::in_place, json.template get<T>());
    if constexpr (NlohmannWrites<T>) {
      if (const auto cut = NlohmannNumbers::find_cut(json, nlohmann::json(*object)))
        return failure(Errc::wrong_type, (cut->starts_with('/') ? *cut : "the number" + *cut) +
                                             ", which doesn't fit its integer type");
    }
    return object;
  }
};

}  // namespace syncline::detail
