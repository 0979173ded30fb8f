// The reads and edits of each data type that costs_bench counts.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "store/keyspace.h"

namespace syncline::bench {

// Whether a call concerns a part of its object, or must go through all of it.
enum class Touches { part, whole };

// A call on the object under `key`. `i` differs from call to call, and is below half of the object's size.
template <class Target>
struct CountedCall {
  std::string name;
  std::function<void(Target&, const std::string& key, std::size_t i)> run;
  Touches touches = Touches::part;
};

struct Subject {
  std::string name;
  // Adds part `i` to an object that has the parts before it.
  std::function<void(Update&, const std::string& key, std::size_t i)> grow;
  std::vector<CountedCall<Reader>> reads;
  std::vector<CountedCall<Update>> edits;  // Reads during a commit meet the first one.
  Touches event = Touches::part;           // What a watcher gets.
  Touches writers = Touches::part;         // Whether calls must look at each writer.
};

std::vector<Subject> all_subjects();

}  // namespace syncline::bench
