// Lets fmt, and so spdlog, print errors, values and versions. Each takes the options of a string, as in
// "{:>8}".
//
// The app provides that library. No other header includes this one, so an app can keep formatters of its own.
#pragma once

#include <fmt/format.h>

#include <string>

#include "../dot.h"
#include "../error.h"
#include "../value.h"
#include "../version.h"

namespace syncline::detail {

class TextFormatter : public fmt::formatter<fmt::string_view> {
 public:
  template <class T, class Context>
  auto format(const T& object, Context& context) const {
    return fmt::formatter<fmt::string_view>::format(text_of(object), context);
  }

 private:
  template <class T>
  static std::string text_of(const T& object) {
    return syncline::to_string(object);
  }
  static std::string text_of(Errc code) { return name(code); }
  // Lists the last dot of each actor.
  static std::string text_of(const Version& version) {
    std::string text = "{";
    for (const auto& [actor, counter] : version.entries())
      text.append(text.size() > 1 ? ", " : "").append(text_of(Dot{actor, counter}));
    return text + '}';
  }
};

}  // namespace syncline::detail

template <>
struct fmt::formatter<syncline::ActorId> : syncline::detail::TextFormatter {};
template <>
struct fmt::formatter<syncline::Dot> : syncline::detail::TextFormatter {};
template <>
struct fmt::formatter<syncline::Errc> : syncline::detail::TextFormatter {};
template <>
struct fmt::formatter<syncline::Error> : syncline::detail::TextFormatter {};
template <>
struct fmt::formatter<syncline::Value> : syncline::detail::TextFormatter {};
template <>
struct fmt::formatter<syncline::Version> : syncline::detail::TextFormatter {};
