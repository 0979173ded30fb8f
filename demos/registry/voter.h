// One of the voters: a process with a file of its own that takes names and order numbers.
#pragma once

#include <syncline/store.h>

#include <string>

namespace registry {

// Where the voters find each other, and what they share.
inline constexpr const char* cluster = "registry";
inline constexpr const char* names = "agreed/names";
inline constexpr const char* setup =
    "setup";  // An ordinary keyspace: the ids of the voters, and when to stop.
inline constexpr std::size_t voters = 5;

// Runs a voter until the observer at `address` stops it. Returns the exit status.
int run_voter(std::size_t number, const std::string& folder, const std::string& address);

// Returns a text that is equal for equal data.
std::string digest_of(const syncline::Keyspace& keyspace);

}  // namespace registry
