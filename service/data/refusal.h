// Why the daemon refuses a request.
//
// Nearly each line of a handler can meet bad input. So handlers throw a Refusal, and the router turns it into
// the response. No exception leaves service/.
#pragma once

#include <stdexcept>
#include <string>
#include <utility>

#include "crdt/error.h"

namespace syncline::service {

// Returns the HTTP status for an error. Only after 504 may the request have taken effect.
constexpr int status_of(Errc code) {
  switch (code) {
    case Errc::denied:
      return 403;
    case Errc::no_rights:
      return 409;
    case Errc::too_large:
      return 413;
    case Errc::limit:
    case Errc::storage:
    case Errc::damaged:
    case Errc::network:
    case Errc::closed:
    case Errc::disk_full:
    case Errc::no_peer:
      return 503;
    case Errc::timeout:
      return 504;
    default:
      return 400;
  }
}

// what() says to people what failed, and what to do.
struct Refusal : std::runtime_error {
  Refusal(int its_status, const char* its_error, const std::string& detail)
      : runtime_error(detail), status(its_status), error(its_error) {}
  Refusal(Errc code, const std::string& detail) : Refusal(status_of(code), name(code), detail) {}

  int status;
  const char* error;  // A word for programs, such as "not_found".
};

inline Refusal invalid(const std::string& detail) { return {Errc::invalid_argument, detail}; }
inline Refusal not_found(const std::string& what) { return {404, "not_found", "there is no " + what}; }

// Returns the value of a result, or throws its error as a Refusal.
template <class T>
T or_refuse(Result<T> result) {
  if (!result) throw Refusal(result.error().code, result.error().detail);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace syncline::service
