// The machines of a virtual world, and the processes that run on them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace syncline::virt {

using Micros = std::chrono::microseconds;
inline constexpr Micros never = Micros::max();

enum class Family { ipv4, ipv6 };

// Has one address of each family, and a wall clock.
class Machine {
 public:
  explicit Machine(unsigned number)
      : number_(number),
        ipv4_("10.0." + std::to_string(number / 256) + "." + std::to_string(number % 256)),
        ipv6_("fd00::" + std::to_string(number)) {}

  unsigned number() const { return number_; }
  const std::string& ip(Family family = Family::ipv4) const { return family == Family::ipv4 ? ipv4_ : ipv6_; }
  // Returns a port for an outgoing connection.
  std::uint16_t take_port() { return static_cast<std::uint16_t>(32'768 + ports_taken_++ % 32'768); }

  // How far the wall clock is ahead of the true time.
  Micros clock_lead() const { return clock_lead_; }
  void set_clock_lead(Micros lead) { clock_lead_ = lead; }
  // A machine that is down sends nothing, and doesn't even refuse connections.
  bool is_up() const { return is_up_; }
  void set_up(bool is_up) { is_up_ = is_up; }
  // What its sockets have sent.
  struct Traffic {
    std::uint64_t bytes = 0;
    std::uint64_t writes = 0;
  };
  const Traffic& traffic() const { return traffic_; }
  void count_write(std::size_t bytes) { traffic_ = {traffic_.bytes + bytes, traffic_.writes + 1}; }

 private:
  unsigned number_;
  std::string ipv4_;
  std::string ipv6_;
  unsigned ports_taken_ = 0;
  Micros clock_lead_{0};
  bool is_up_ = true;
  Traffic traffic_;
};

// Owns the threads and the sockets that were started in it. The Scheduler changes its state.
class Process {
 public:
  // running <-> frozen, and from both to killed. The kernel still serves the sockets of a frozen process.
  enum class State { running, frozen, killed };

  explicit Process(Machine& machine) : machine_(&machine) {}

  Machine& machine() const { return *machine_; }
  State state() const { return state_; }

 private:
  friend class Scheduler;
  Machine* machine_;
  State state_ = State::running;
};

}  // namespace syncline::virt
