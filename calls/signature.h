// The words in which calls/features/ describes calls and their results. calls/README.md explains
// them.
//
// The browser's module includes this, so it needs nothing but the standard library and errors.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "crdt/error.h"

namespace syncline::calls {

// What an argument may be.
enum class Takes : std::uint8_t {
  keyspace,  // The name of a keyspace that is open. Call::keyspace() returns it.
  node,      // The id of a node. Call::node() returns it.
  tables,    // The id of tables. Call::tables() returns them.
  timeout,   // Milliseconds. Each wait has this argument, and Call::timeout() returns it.
  text,
  version,  // Text that stands for a version. With a default, it may be empty.
  flag,
  count,
  integer,
  json,
};

struct Parameter {
  std::string_view name;
  Takes takes = Takes::text;
  std::string_view fallback{};  // The default, as JSON. Without one, the argument is required.
};

inline constexpr Parameter open_keyspace{"keyspace", Takes::keyspace};
inline constexpr Parameter any_keyspace{"keyspace"};

// A type is string, bool, integer, number, time, object, null, or the name of a record or a choice. [T] is an
// array, and T? may be null.
struct Signature {
  std::string_view name;
  std::string_view about;
  std::initializer_list<Parameter> parameters;
  std::string_view result = "null";  // For a watch, the type of its events.
};

struct Field {
  std::string_view name;  // Ends with `?` if the member may be absent.
  std::string_view type;
  std::string_view about{};
};

// Says whether later releases may add values to a choice.
enum class Values : std::uint8_t { fixed, growing };

// The result of a call, as JSON text.
using Answer = Result<std::string>;

// Convert what a handler returns. A string is JSON already.
inline Answer answer_of(Answer json) { return json; }
inline Answer answer_of(std::string json) { return json; }
inline Answer answer_of(const Result<void>& done) {
  return done ? Answer("null") : tl::unexpected(done.error());
}
template <class T>
requires std::is_integral_v<T> Answer answer_of(const Result<T>& scalar) {
  if (!scalar) return tl::unexpected(scalar.error());
  if constexpr (std::is_same_v<T, bool>) return *scalar ? "true" : "false";
  return std::to_string(*scalar);
}

template <class Handler, class Arguments>
Answer answer_by(const Handler& handler, const Arguments& call) {
  if constexpr (std::is_void_v<decltype(handler(call))>) {
    handler(call);
    return "null";
  } else {
    return answer_of(handler(call));
  }
}

}  // namespace syncline::calls
