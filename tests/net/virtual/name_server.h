// DNS, with answers that may be wrong for some machines.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "tests/net/virtual/machine.h"

namespace syncline::virt {

class NameServer {
 public:
  enum class Answers {
    right,
    slow,     // They take `slow_delay`.
    partial,  // Each has one record, and they take turns.
    stale,    // They have the records of the moment when this was set.
    absent,   // No name exists.
    silent,   // Lookups take `silent_delay`, and find nothing.
  };
  // It is longer than NodeOptions::handshake_timeout, as when the first of two servers is down.
  static constexpr std::chrono::milliseconds slow_delay{5'100};
  static constexpr std::chrono::seconds silent_delay{60};

  void set_records(const std::string& name, std::vector<std::string> ips);
  void set_answers(const Machine& asker, Answers answers);
  Answers answers(const Machine& asker) const;
  // Waits for the answer. It is empty for an unknown name.
  std::vector<std::string> look_up(const Machine& asker, const std::string& name);

 private:
  using Records = std::map<std::string, std::vector<std::string>>;
  struct Asker {
    Answers answers = Answers::right;
    Records stale{};
    std::size_t turn = 0;
  };

  Records records_ = {{"localhost", {"127.0.0.1"}}};
  std::map<unsigned, Asker> askers_;  // By the numbers of their machines.
};

}  // namespace syncline::virt
