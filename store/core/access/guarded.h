// Calls functions of the application, which may throw. Internal to store/.
#pragma once

#include <exception>
#include <optional>
#include <string>

namespace syncline {

// Runs `fn`. If it throws, returns the message of the exception.
template <class Fn>
std::optional<std::string> guarded(Fn&& fn) noexcept {
  try {
    fn();
    return std::nullopt;
  } catch (const std::exception& thrown) {
    return thrown.what();
  } catch (...) {
    return "not a std::exception";
  }
}

}  // namespace syncline
