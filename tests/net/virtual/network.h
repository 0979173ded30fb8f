// Decides which packets arrive, and when. It also knows who listens where.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/net/virtual/machine.h"

namespace syncline::virt {

class Socket;

struct Endpoint {
  std::string ip{};
  std::uint16_t port = 0;

  Family family() const { return ip.find(':') == std::string::npos ? Family::ipv4 : Family::ipv6; }
};

class Network {
 public:
  void add(Machine& machine);

  // ---- faults ----
  // Sets how long a packet takes at least. Each takes up to half as long again.
  void set_delay(Micros delay) { delay_ = delay; }
  // Packets pass only between machines on one side. All begin on side 0.
  void set_side(const Machine& machine, int side) { sides_[machine.number()] = side; }
  int side(const Machine& machine) const;
  // Drops the packets of one direction.
  void cut(const Machine& from, const Machine& to) { cuts_.emplace(from.number(), to.number()); }
  // Ends all cuts, rates and widths, and puts all machines on side 0.
  void heal();
  // Drops all packets of this family between machines.
  void set_dead_family(std::optional<Family> family) { dead_family_ = family; }
  // Drops the machine's packets for a moment, which reaches() doesn't show.
  void interrupt(const Machine& machine, Micros length);
  // Lets the machine receive only so many bytes a second on each connection. With 0, there is no limit.
  void set_rate(const Machine& machine, std::size_t bytes) { rates_[machine.number()] = bytes; }
  std::size_t rate(const Machine& machine) const;
  // Like set_rate(), but all connections of the machine share these bytes, in turns.
  void set_width(const Machine& machine, std::size_t bytes) { widths_[machine.number()] = bytes; }
  std::size_t width(const Machine& machine) const;
  // Puts a packet on the link of a machine that has a width. Returns when it arrives.
  Micros take_turn(const Machine& machine, std::size_t bytes);
  // Returns whether the machine has a rate or a width, or bytes that were sent at a rate are still on their
  // way to it.
  bool is_slow(const Machine& machine) const;
  void note_slow_arrival(const Machine& machine, Micros arrival);
  // Adds this to the delay of the bytes that the machine sends.
  void set_distance(const Machine& machine, Micros delay) { distances_[machine.number()] = delay; }
  Micros distance(const Machine& machine) const;
  // Passes each connection to this address on to one of the machines, at random. It keeps its source.
  void set_balancer(const std::string& ip, std::vector<Machine*> machines) {
    balancers_[ip] = std::move(machines);
  }
  // Resets the connections of the process, as a firewall does that has lost its state.
  void reset_connections(const Process& process);
  // Closes the sockets of the process, as its kernel does when it ends.
  void close_sockets(const Process& process);

  // Returns whether packets get from one machine to the other, unless their family is dead.
  bool reaches(const Machine& from, const Machine& to) const;
  // Returns how many connections have been made.
  std::uint64_t connections() const { return connections_; }

  // ---- for sockets ----
  std::shared_ptr<Socket> open(Process& process);
  bool passes(const Machine& from, const Machine& to, Family family) const;
  Micros draw_delay() const;
  bool is_balancer(const std::string& ip) const { return balancers_.contains(ip); }
  // Returns null if no machine has this address. For a balancer, it chooses one.
  Machine* machine_at(const std::string& ip, Machine& asker) const;
  // Returns false if another socket listens on that port.
  bool add_listener(const Machine& machine, std::uint16_t port, const std::shared_ptr<Socket>& socket);
  // Returns null if no socket listens there.
  std::shared_ptr<Socket> listener(const Machine& machine, std::uint16_t port) const;
  void count_connection() { ++connections_; }

 private:
  std::vector<std::shared_ptr<Socket>> sockets_of(const Process& process);

  Micros delay_{400};
  std::map<unsigned, int> sides_;  // By the numbers of the machines, like the cuts.
  std::set<std::pair<unsigned, unsigned>> cuts_;
  std::map<unsigned, std::size_t> rates_;
  std::map<unsigned, std::size_t> widths_;
  std::map<unsigned, Micros> slow_until_;
  std::map<unsigned, Micros> distances_;
  std::map<unsigned, Micros> interrupted_until_;
  std::optional<Family> dead_family_;
  std::map<std::string, std::vector<Machine*>> balancers_;
  std::map<std::string, Machine*> machines_;  // By their addresses.
  std::map<std::pair<unsigned, std::uint16_t>, std::weak_ptr<Socket>> listeners_;
  std::map<const Process*, std::vector<std::weak_ptr<Socket>>> sockets_;
  std::uint64_t connections_ = 0;
};

}  // namespace syncline::virt
