// The inside of the simulator: what happens between machines. sim.cc has the phases and the checks.
// life_cycle.cc starts and stops machines and commits their records. chaos.cc writes and causes faults.
// calm.h waits for agreement.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/machine.h"
#include "tests/sim/members.h"
#include "tests/sim/run.h"
#include "tests/sim/sim.h"

namespace syncline::sim {

struct Sim::Impl : Hosts {
  explicit Impl(SimOptions options);
  ~Impl() override { run.network.close(); }  // Connections must end before the engines.

  // ---- phases (sim.cc) ----
  void run_chaos();
  void finish();

  // ---- for the network (sim.cc) ----
  bool is_up(std::uint32_t host) const override {
    return run.shape.is_liar(host) ? run.chaos : machines[host].engine != nullptr;
  }
  const Clock& clock(std::uint32_t host) const override { return machines[host].clock; }
  std::unique_ptr<End> connect(std::uint32_t host, std::uint32_t peer) override;
  // Passes the machine's work to its disk and links, and checks the result.
  void settle(std::uint32_t host) override;
  void refused(std::uint32_t host, std::uint32_t peer, const Error& error, bool damaged) override;
  void found(std::string finding) override { run.found(std::move(finding)); }
  void replay(std::uint32_t r, std::uint32_t peer);

  // ---- checks (sim.cc) ----
  void check(std::uint32_t r, bool thorough);
  void check_all();

  // ---- start, commit and stop (life_cycle.cc) ----
  void start(std::uint32_t r);
  void crash(std::uint32_t r, Micros rest);
  void fall(std::uint32_t r, Comeback how);
  void restart_later(std::uint32_t r, Micros rest);
  void reckon();
  void collect_records(std::uint32_t r);
  void commit_later(std::uint32_t r, Micros wait);
  void commit(std::uint32_t r);
  void fail_writes(std::uint32_t r);
  void end_full(std::uint32_t r);

  // ---- chaos (chaos.cc) ----
  void operate();
  void write(std::uint32_t r);
  void disturb_clock(std::uint32_t r);
  void disturb_life(std::uint32_t r);
  void read_slowly(std::uint32_t r);
  void clone(std::uint32_t r);
  void restart(std::uint32_t r);
  void fall_back(std::uint32_t r, Disk older);
  void resume(std::uint32_t r);
  void rot(std::uint32_t r);
  void lose_hub();
  void take_away(std::uint32_t r);

  Run run;
  std::vector<Machine> machines;  // The liar's machine comes last, if there is one.
  Members members;
  // For each machine and peer: the first frames that the machine sent over an earlier connection.
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::vector<std::string>> recorded;
  // The damaged leaf of "shop".
  std::optional<std::string> rotten;
  std::uint64_t trace = 0;
};

}  // namespace syncline::sim
