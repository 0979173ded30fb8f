// The border between C and C++: checks arguments, hands out results, and turns errors into codes.
//
// Inside bindings/, a function that fails throws an Error. Each C function catches it with call().
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "bindings/syncline.h"
#include "calls/call.h"
#include "crdt/error.h"
#include "crdt/version.h"

namespace syncline::bindings {

// Errc starts at 0, and its numbers are on the wire. So C has numbers of its own.
sl_code code_of(Errc code);
// Runs `body`. If it throws, keeps the message for sl_last_error() and returns the code.
sl_code catch_errors(absl::FunctionRef<void()> body) noexcept;
// Like catch_errors(), but refuses to run inside a writer, where a call on the replica could end the process.
sl_code call(absl::FunctionRef<void()> body) noexcept;
// Runs the application's writer, and returns whether it wants to commit.
bool run_writer(sl_writer write, void* context, sl_update& update) noexcept;

// While this exists, call() refuses to run on the thread that made it. Any thread may destroy it.
class BusyThread {
 public:
  BusyThread();
  ~BusyThread();
  BusyThread(const BusyThread&) = delete;
  BusyThread& operator=(const BusyThread&) = delete;

 private:
  std::uint64_t thread_;
};

// Returns whether this thread has called sl_interrupt_with().
bool can_be_interrupted();
// Runs `body`, whose waits obey sl_interrupt_with().
void interruptibly(absl::FunctionRef<void()> body);
// Like call(), but runs `body` interruptibly().
sl_code call_and_wait(absl::FunctionRef<void()> body) noexcept;

// Throws `invalid_argument`.
[[noreturn]] void refuse(std::string why);
// Throws `invalid_argument`, and quotes the argument that isn't as `expected`.
[[noreturn]] void refuse_text(sl_text text, std::string_view expected);

// Returns the result's value, or throws its error.
template <class T>
T take(Result<T> result) {
  if (!result) throw std::move(result).error();
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

// Returns what the argument points to. Refuses null.
template <class T>
T& required(T* argument, const char* name) {
  if (argument == nullptr) refuse(std::string("`") + name + "` is null: pass a valid pointer");
  return *argument;
}

// Returns the bytes of `text`. Refuses a size without data.
std::string_view view(sl_text text);
// Like view(), but for a key, a name or a place. Throws `too_large` far beyond their limits, before any copy.
std::string_view name_view(sl_text text);
// Throws `too_large` if JSON has so many values that its tree would fill the memory.
void check_values(std::string_view json);
// Returns a copy that sl_free() frees.
sl_bytes copy_out(std::string_view bytes);

using calls::version_to_text;
Version version_from_text(sl_text text);

}  // namespace syncline::bindings
