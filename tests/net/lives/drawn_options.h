// The options that lives vary, for each machine by itself. A story sets one with "option a idle_interval
// 30s".
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/net/lives/host.h"
#include "tests/net/lives/story.h"

namespace syncline::lives {

// What `join` has if it is wrong.
inline constexpr const char* unknown_name = "peesr.test:7946";

// Sets some options of each machine before the first step. Often all machines share a value.
void draw_options(Story& story, std::uint64_t seed);
// Does nothing if the option isn't for this kind. Throws std::invalid_argument for an unknown name.
void apply_option(const std::string& name, const std::string& value, const std::string& own_address,
                  Kind kind, Host::Plan& plan);
// Returns how much longer than with the defaults a node needs to notice a loss, and to dial again.
std::chrono::milliseconds lag_of(const NodeOptions& options);

// Returns the names of the fields of NodeOptions and ReplicaOptions that draw_options() sets.
std::set<std::string> drawn_options();
// Returns the other fields, each with the reason why it isn't drawn there.
std::map<std::string, std::string> excused_options();

}  // namespace syncline::lives
