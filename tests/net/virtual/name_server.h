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
    failing,  // The server is down. Each lookup ends, soon or late, with another error of getaddrinfo().
    masked,   // The server is down, and the system says that no name exists.
  };
  // It is longer than NodeOptions::handshake_timeout, as when the first of two servers is down.
  static constexpr std::chrono::milliseconds slow_delay{5'100};
  static constexpr std::chrono::seconds silent_delay{60};

  void set_records(const std::string& name, std::vector<std::string> ips);
  void set_answers(const Machine& asker, Answers answers);
  Answers answers(const Machine& asker) const;
  bool is_down_for(const Machine& asker) const;
  // Lets the machine resolve this name while the server is down, as if it stood in its /etc/hosts.
  void set_own_name(const Machine& asker, std::string name) { own_names_[asker.number()] = std::move(name); }
  // Waits for the answer. It is empty for an unknown name.
  std::vector<std::string> look_up(const Machine& asker, const std::string& name);
  // Returns the error with which getaddrinfo() reports an empty answer.
  int error_for(const Machine& asker) const;

 private:
  using Records = std::map<std::string, std::vector<std::string>>;
  struct Asker {
    Answers answers = Answers::right;
    Records stale{};
    std::size_t turn = 0;
  };

  Records records_ = {{"localhost", {"127.0.0.1"}}};
  std::map<unsigned, Asker> askers_;  // By the numbers of their machines.
  std::map<unsigned, std::string> own_names_;
};

}  // namespace syncline::virt
