// Runs the unchanged library in virtual time: real nodes, with TLS and DNS, on one thread.
// tests/net/lives/README.md explains how that works, and what it leaves out.
//
//   World world(seed);
//   Process& hub = world.start_process(world.add_machine());
//   Replica replica = world.as(hub, [] { return Replica::open().value(); });
//   Node node = world.as(hub, [&] { return Node::start(replica, options).value(); });
//   world.pass_time(1h);
//
// Only one world exists at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <string>

#include "tests/net/virtual/machine.h"
#include "tests/net/virtual/name_server.h"
#include "tests/net/virtual/network.h"
#include "tests/net/virtual/scheduler.h"

namespace syncline::virt {

// Returns a folder for the stores of a run in virtual time. It is in memory if there is room.
std::filesystem::path place_for_files();

class World {
 public:
  explicit World(std::uint64_t seed);
  // Kills all processes.
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  static World& current();

  Network& network() { return network_; }
  NameServer& names() { return names_; }
  Machine& add_machine();

  // ---- processes ----
  Process& start_process(Machine& machine) { return processes_.emplace_back(machine); }
  // Runs `work` as a part of the process, and returns its result.
  template <class Work>
  auto as(Process& process, Work&& work) const {
    const Acting acting(process);
    return work();
  }
  void freeze(Process& process) const { scheduler_.freeze(process); }
  void thaw(Process& process) const { scheduler_.thaw(process); }
  // Ends the threads of the process where they are, and closes its sockets and its files below `folder`.
  // Never use or destroy its objects afterwards.
  void kill(Process& process, const std::string& folder = {});

  // ---- time ----
  // Returns the time since this world began.
  Micros age() const { return scheduler_.now() - began_; }
  void pass_time(Micros length) const { scheduler_.pass_time(length); }
  // Calls `is_done` ever less often, but at least four times a second. Returns false after `limit`.
  bool wait_until(const std::function<bool()>& is_done, Micros limit) const;

 private:
  class Acting {
   public:
    explicit Acting(Process& process) : before_(Scheduler::get().act_for(process)) {}
    ~Acting() { Scheduler::get().act_for(before_); }
    Acting(const Acting&) = delete;
    Acting& operator=(const Acting&) = delete;

   private:
    Process& before_;
  };

  Scheduler& scheduler_ = Scheduler::get();
  Micros began_{0};
  std::deque<Machine> machines_;
  std::deque<Process> processes_;
  Network network_;
  NameServer names_;
};

}  // namespace syncline::virt
