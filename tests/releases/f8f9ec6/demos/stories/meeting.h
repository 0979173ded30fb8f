// For programs that explain data types: connects replicas without a network, and checks each step.
#pragma once

#include <syncline/store.h>

#include <cstdint>
#include <functional>

namespace stories {

// Ends the program if it has arguments. Prints `about` for --help, and an error for anything else.
void take_no_arguments(int count, char** arguments, const char* about);
// Prints the error and ends the program.
[[noreturn]] void give_up(const syncline::Error& error);

// Returns the value of a result. Ends the program if it is an error.
template <class T>
T must(syncline::Result<T> result) {
  if (!result) give_up(result.error());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

// Opens a replica in memory. Its clock only moves in meet(), so the programs never sleep.
syncline::Replica open();
// Connects two replicas until they are equal. Then calls `meanwhile`, if there is one, and waits until they
// are equal again. Returns how many bytes they exchanged.
std::uint64_t meet(syncline::Replica& a, syncline::Replica& b, const std::function<void()>& meanwhile = {});

// Prints a line of the story.
void say(const char* text);
// Prints `what` with "ok:" or "FAILED:" in front.
void check(bool holds, const char* what);
// Returns the exit status: 0 if all checks held, otherwise 1.
int outcome();

}  // namespace stories
