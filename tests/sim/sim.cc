#include "tests/sim/sim.h"

#include <algorithm>
#include <utility>

#include "tests/sim/calm.h"
#include "tests/sim/liar.h"
#include "tests/sim/session_end.h"
#include "tests/sim/sim_impl.h"

namespace syncline::sim {
namespace {

constexpr std::uint64_t full_check_every = 1'000;

}  // namespace

void SimCounts::add(const SimCounts& other) {
  frames += other.frames;
  frames_sent += other.frames_sent;
  bytes_sent += other.bytes_sent;
  frames_due += other.frames_due;
  bytes_due += other.bytes_due;
  operations += other.operations;
  faults += other.faults;
  rows += other.rows;
  full_checks += other.full_checks;
  calm_ticks = std::max(calm_ticks, other.calm_ticks);
  loose_ticks = std::max(loose_ticks, other.loose_ticks);
  for (std::size_t i = 0; i < fault_count; ++i) struck[i] += other.struck[i];
  marks.add(other.marks);
}

Sim::Impl::Impl(SimOptions options) : run(std::move(options), *this), members(run, machines) {
  const Shape& shape = run.shape;
  const std::uint32_t hosts = shape.replicas + (shape.has(Fault::lie) ? 1 : 0);
  for (std::uint32_t r = 0; r < hosts; ++r) machines.emplace_back(run, r);
  for (std::uint32_t r = 0; r < shape.replicas; ++r) {
    Machine& machine = machines[r];
    machine.clock.step(
        std::chrono::milliseconds(static_cast<std::int64_t>(run.streams.run.below(10'000)) - 5'000));
    if (shape.is_copy(r)) continue;  // Reserved for a copy.
    if (!shape.in_memory[r]) machine.storage = std::make_unique<Storage>(run);
    if (machine.storage)
      machine.storage->disk.hide_errors(run.options.defect == Defect::reads_nothing_on_error);
    start(r);
  }
  for (const auto& [a, b] : shape.links) run.network.add_link(a, b);
  for (std::uint32_t r = 0; r < shape.replicas && hosts > shape.replicas; ++r)
    if (!shape.is_writer(r)) run.network.add_link(r, shape.replicas);
  run.schedule.after(shape.operation_gap, [this] { operate(); });
}

// ---- phases ----

void Sim::Impl::run_chaos() {
  std::uint64_t next_check = full_check_every;
  while (!run.violation && run.events() < run.options.events && run.schedule.step()) {
    if (run.events() < next_check) continue;
    next_check += full_check_every;
    check_all();
  }
}

// Sums up the run.
void Sim::Impl::finish() {
  run.network.close();
  SimCounts& counts = run.counts;
  counts.frames = run.network.frames();
  counts.frames_sent = run.network.frames_sent();
  counts.bytes_sent = run.network.bytes_sent();
  counts.faults = run.dice.total();
  counts.struck = run.dice.struck();
  run.reach(Mark::link_fell_silent, run.network.silenced());
  run.reach(Mark::two_connections, counts.struck[static_cast<std::size_t>(Fault::twin)]);
  trace = mix(run.network.trace_hash(), counts.operations);
  for (const std::uint64_t times : counts.struck) trace = mix(trace, times);
  for (Machine& machine : machines) {
    for (const auto& [name, keyspace] : machine.keyspaces) {
      if (!machine.engine) continue;
      const DigestPair digests = machine.engine->digests(*keyspace.state);
      trace = mix(trace, digests.context.low ^ digests.state.high);
    }
    if (machine.storage) run.reach(Mark::read_failed, machine.storage->disk.reads_failed());
    machine.stop();
  }
  for (const auto& [name, oracle] : run.oracles) {
    counts.rows += oracle.row_count();
    std::uint64_t holders = 0;
    for (const Machine& machine : machines) holders += machine.keyspaces.contains(name) ? 1U : 0U;
    counts.frames_due += oracle.changes_made() * (holders - 1);
    counts.bytes_due += oracle.bytes_made() * (holders - 1);
  }
}

// ---- for the network ----

std::unique_ptr<End> Sim::Impl::connect(std::uint32_t host, std::uint32_t peer) {
  if (run.shape.is_liar(host)) return std::make_unique<Liar>(run, machines[host], run.streams.liar.next());
  auto end = std::make_unique<SessionEnd>(*this, host, peer);
  if (run.dice.strikes(Fault::replay)) replay(host, peer);
  return end;
}

// Plays the frames of an earlier connection into an extra session. The session must refuse them or remain
// unharmed.
void Sim::Impl::replay(std::uint32_t r, std::uint32_t peer) {
  const std::vector<std::string> frames = recorded[{peer, r}];
  if (frames.empty()) return;
  const Machine& machine = machines[r];
  Session session(*machine.engine, machine.session_options(), machine.time());
  const AccessRules rules = machine.rules_for(peer);
  session.limit_peer(rules);
  if (run.options.devices && rules.is_limited()) run.policies.admit(machines[peer], rules);
  for (const std::string& frame : frames) {
    const bool taken = session.handle_frame(machine.time(), frame).has_value();
    while (session.poll_frame(machine.time())) {
    }
    check(r, false);
    if (!taken) break;
  }
  run.reach(Mark::replay_taken);
}

void Sim::Impl::refused(std::uint32_t host, std::uint32_t peer, const Error& error, bool damaged) {
  if (damaged) return run.reach(Mark::damage_refused);
  if (run.shape.is_liar(peer)) return run.reach(Mark::lie_refused);
  if (run.options.devices && error.detail.find("no access to any keyspace") != std::string::npos)
    return run.reach(Mark::greeting_refused);
  // The peer may have passed on a lie that it believed. In the end, all must still agree.
  if (run.shape.is_loose()) return;
  const bool read_failed = error.code == Errc::storage && run.shape.has(Fault::read_error);
  if (read_failed) return;
  found("machine " + std::to_string(host) + " refused an honest frame: " + to_string(error));
}

void Sim::Impl::settle(std::uint32_t r) {
  if (run.shape.is_liar(r)) return run.network.pump(r);
  if (!machines[r].engine || run.violation) return;
  check(r, false);
  collect_records(r);
  run.network.pump(r);
  collect_records(r);
  machines[r].take_events();
}

// ---- checks ----

void Sim::Impl::check(std::uint32_t r, bool thorough) {
  machines[r].check(thorough);
  if (run.options.devices) found(run.policies.check(machines[r]));
  if (!run.shape.is_loose()) members.check(r);
}

void Sim::Impl::check_all() {
  ++run.counts.full_checks;
  for (std::uint32_t r = 0; r < run.shape.replicas; ++r) {
    if (!machines[r].engine) continue;
    machines[r].check_caps();
    check(r, true);
    machines[r].check_disk();
  }
}

Sim::Sim(SimOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}
Sim::~Sim() = default;

bool Sim::run() {
  impl_->run_chaos();
  // The others must agree without the revoked device.
  if (const auto revoked = impl_->run.shape.devices.revoked) impl_->take_away(*revoked);
  if (!impl_->run.violation) Calm(*impl_).run();
  impl_->finish();
  return !impl_->run.violation;
}

const std::optional<std::string>& Sim::violation() const { return impl_->run.violation; }
const SimCounts& Sim::counts() const { return impl_->run.counts; }
std::uint64_t Sim::trace_hash() const { return impl_->trace; }

std::string replay(const SimOptions& options) {
  std::string command =
      "sim_run --seed " + std::to_string(options.seed) + " --events " + std::to_string(options.events);
  if (options.operations != SimOptions{}.operations)
    command += " --operations " + std::to_string(options.operations);
  for (const Fault fault : options.without) command += std::string(" --without ") + name(fault);
  for (const auto& [fault, once_in] : options.with)
    command += std::string(" --with ") + name(fault) + "=" + std::to_string(once_in);
  if (options.replicas != 0) command += " --replicas " + std::to_string(options.replicas);
  if (options.devices) command += " --devices yes";
  if (options.slices) command += " --slices yes";
  if (options.defect != Defect::none) command += std::string(" --defect ") + name(options.defect);
  return command;
}

}  // namespace syncline::sim
