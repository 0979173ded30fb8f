// Errors: what can go wrong, and what then happened to the state.
#pragma once

#include <concepts>
#include <string>
#include <tl/expected.hpp>
#include <type_traits>
#include <utility>

#include "export.h"
#include "misuse.h"

namespace syncline {

// Each code says whether the state changed and what to do.
enum class Errc {
  invalid_argument,  // The call was wrong. Nothing changed; correct the call.
  too_large,         // A value, key or change exceeds its limit. Nothing changed; split it.
  overflow,          // A counter would exceed 64 bits. Nothing changed.
  no_rights,         // This replica holds too few rights of a bounded counter. Nothing changed; request some.
  wrong_type,        // The operation doesn't fit the type under the key. Nothing changed.
  unknown_type,      // Only newer code can do this to the type. Nothing changed; upgrade.
  malformed,         // Bytes from outside aren't valid. Nothing was merged.
  unsupported,       // The peer speaks an unsupported version of the protocol. Nothing changed.
  wrong_cluster,     // The peer or the store belongs to another cluster. Nothing changed.
  limit,             // A queue or a count reached its limit. Nothing changed; the next sync catches up.
  storage,           // The disk failed. The commit was undone; the detail has the reason.
  damaged,           // Stored bytes aren't what was written: a leaf waits for repair, or a store can't be
                     // opened. Nothing changed; the detail says where.
  timeout,           // The wait ended first. The awaited event may still happen.
  version_too_old,   // The log doesn't reach back to this version. Read everything again.
  network,           // A socket or the lookup of a name failed; the detail has the reason. Data is untouched.
  aborted,           // The function given to update() cancelled it. Nothing changed.
  closed,            // The object was closed or stopped. Nothing changed.
  disk_full,         // The disk is full: the commit was undone. Reads still work; make room and try again.
  no_peer,           // No peer is connected that could be asked. Nothing changed; try again later.
  denied,            // The policy of the hubs forbids it. Nothing changed.
};

// Returns the code's name as it is written above.
SYNCLINE_EXPORT const char* name(Errc code) noexcept;

// An error: a code for programs, and a detail for people.
struct Error {
  Errc code;
  std::string detail;

  friend bool operator==(const Error&, const Error&) = default;
};

// Returns "code: detail".
SYNCLINE_EXPORT std::string to_string(const Error& error);

namespace detail {
template <class U>
concept Outcome = requires {
  typename std::remove_cvref_t<U>::error_type;
};
template <class U>
concept Unexpected = std::same_as<std::remove_cvref_t<U>, tl::unexpected<Error>>;
template <class T>
concept CanBeFalse = std::constructible_from<bool, const T&>;

// Ends the process, because a caller took the value of a Result that has this error.
[[noreturn]] SYNCLINE_EXPORT void unchecked_result(const Error& error) noexcept;
}  // namespace detail

// What a call returns that can fail: a T, or an Error. The compiler warns if you ignore it.
//
// Check it before you use `*` or `->`. With an error they have nothing to return, so they print the error and
// end the process. value() throws tl::bad_expected_access<Error> instead, and value_or() returns a default.
//
// It is a tl::expected that never returns a reference into a temporary. So this loop is safe:
//   for (const Value& each : *shop.set("cart").elements())
// `->` would return one, so it doesn't compile on a temporary.
//
// `if (result)` tests for success, also if T is a bool, a number or an optional. Testing such a temporary
// gets a warning, because `if (shop.set("admins").contains("guest"))` is true for every guest.
template <class T>
class SYNCLINE_NODISCARD Result : public tl::expected<T, Error> {
  using Base = tl::expected<T, Error>;

 public:
  Result() = default;
  template <class U = T>
  requires((!detail::Outcome<U> || std::same_as<std::remove_cvref_t<U>, T>)&&!detail::Unexpected<U> &&
           std::constructible_from<T, U>) explicit(!std::convertible_to<U, T>) Result(U&& value)
      : Base(tl::in_place, std::forward<U>(value)) {}
  Result(tl::unexpected<Error> why) : Base(std::move(why)) {}
  Result(Base other) : Base(std::move(other)) {}
  template <class... Parts>
  explicit Result(tl::unexpect_t tag, Parts&&... parts) : Base(tag, std::forward<Parts>(parts)...) {}
  template <class... Parts>
  explicit Result(tl::in_place_t tag, Parts&&... parts) : Base(tag, std::forward<Parts>(parts)...) {}
  // Converts the value of another result, or takes its error.
  template <class U>
  requires(!std::same_as<U, T> && !detail::Outcome<T> && std::convertible_to<U, T>)
      Result(tl::expected<U, Error> other)
      : Base(other ? Base(tl::in_place, std::move(*other)) : Base(tl::unexpect, std::move(other.error()))) {}

  constexpr explicit operator bool() const& noexcept { return Base::has_value(); }
  SYNCLINE_MISUSE(
      "this tests whether the call succeeded, and not its answer: test value() or value_or() for the answer, "
      "or has_value() for success")
  constexpr explicit operator bool() const&& noexcept requires detail::CanBeFalse<T> {
    return Base::has_value();
  }

  T& operator*() & { return *checked(); }
  const T& operator*() const& { return *checked(); }
  T operator*() && { return std::move(*checked()); }
  T* operator->() & { return checked(); }
  const T* operator->() const& { return checked(); }
  const T* operator->() const&& = delete;  // Give the Result a name first, or use value().

  T& value() & { return Base::value(); }
  const T& value() const& { return Base::value(); }
  T value() && { return std::move(Base::value()); }
  Error& error() & { return Base::error(); }
  const Error& error() const& { return Base::error(); }
  Error error() && { return std::move(Base::error()); }

 private:
  const T* checked() const {
    if (!Base::has_value()) detail::unchecked_result(Base::error());
    return Base::operator->();
  }
  T* checked() {
    if (!Base::has_value()) detail::unchecked_result(Base::error());
    return Base::operator->();
  }
};

template <class T>
bool operator==(const Result<T>& a, const Result<T>& b) {
  return static_cast<const tl::expected<T, Error>&>(a) == static_cast<const tl::expected<T, Error>&>(b);
}

template <>
class SYNCLINE_NODISCARD Result<void> : public tl::expected<void, Error> {
  using Base = tl::expected<void, Error>;

 public:
  Result() = default;
  Result(tl::unexpected<Error> why) : Base(std::move(why)) {}
  Result(Base other) : Base(std::move(other)) {}
  template <class... Parts>
  explicit Result(tl::unexpect_t tag, Parts&&... parts) : Base(tag, std::forward<Parts>(parts)...) {}

  Error& error() & { return Base::error(); }
  const Error& error() const& { return Base::error(); }
  Error error() && { return std::move(Base::error()); }
};

// Makes the error to return, as in `return failure(Errc::malformed, "why")`.
inline tl::unexpected<Error> failure(Errc code, std::string detail) {
  return tl::unexpected<Error>(Error{code, std::move(detail)});
}

// Ends the process because of a bug in the library, and prints its place. Active in every build, because a
// corrupt replica would corrupt its peers. Bytes from outside must never lead here.
[[noreturn]] SYNCLINE_EXPORT void assertion_failed(const char* what, const char* file, int line) noexcept;

}  // namespace syncline

// Lets the functions that are given to and_then() and or_else() return a Result.
template <class T>
struct tl::detail::is_expected_impl<syncline::Result<T>> : std::true_type {};

#define SYNCLINE_ASSERT(condition) \
  ((condition) ? static_cast<void>(0) : ::syncline::assertion_failed(#condition, __FILE__, __LINE__))
