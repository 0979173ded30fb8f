// How the parts of the bridge end a session.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>
#include <utility>

#include "crdt/error.h"

namespace syncline::postgres {

// The bridge has one answer to each failure of the database or the disk: it closes its
// connections, and begins again. The parts throw this for it, and only postgres.cc catches it.
struct Failure {
  Error error;
};

[[noreturn]] inline void give_up(Errc code, std::string detail) { throw Failure{{code, std::move(detail)}}; }

template <class T>
T or_give_up(Result<T> result) {
  if (!result) throw Failure{std::move(result.error())};
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace syncline::postgres
