#include "tests/sim/session_end.h"

#include <utility>

#include "tests/sync/session_inspector.h"

namespace syncline::sim {
namespace {

constexpr std::size_t history_max = 64;  // How many frames are kept for Fault::replay.

// While this object exists, reads of the machine's disk may fail.
class UnreliableReads {
 public:
  explicit UnreliableReads(const Machine& machine) : disk_(machine.disk()) {
    Dice& dice = machine.run.dice;
    if (disk_ != nullptr && dice.strikes(Fault::read_error))
      disk_->fail_read(dice.rng(Fault::read_error).between(1, 4));
  }
  ~UnreliableReads() {
    if (disk_ != nullptr) disk_->fail_read(0);
  }
  UnreliableReads(const UnreliableReads&) = delete;
  UnreliableReads& operator=(const UnreliableReads&) = delete;

 private:
  Disk* disk_;
};

}  // namespace

SessionEnd::SessionEnd(Sim::Impl& sim, std::uint32_t host, std::uint32_t peer)
    : sim_(sim),
      run_(sim.run),
      machine_(sim.machines[host]),
      peer_(sim.machines[peer]),
      peer_life_(peer_.life),
      rules_(machine_.rules_for(peer)),
      session_(*machine_.engine, machine_.session_options(), machine_.time()),
      splitter_(run_.shape.session.limits),
      inspector_(run_.shape.session.limits, rules_.is_limited()) {
  session_.limit_peer(rules_);
  if (Tamper::is_for(run_.options.defect))
    tamper_ = std::make_unique<Tamper>(run_.options.defect, run_.shape.session.limits);
}

SessionEnd::~SessionEnd() {
  sim_.recorded[{machine_.number, peer_.number}] = std::move(history_);
  const SessionMetrics& metrics = session_.metrics();
  run_.reach(Mark::dot_pass, metrics.passes_in - metrics.full_passes_in);
  run_.reach(Mark::full_pass, metrics.full_passes_in);
  run_.reach(Mark::tick_equal, metrics.ticks_equal);
}

Result<void> SessionEnd::receive(std::string_view bytes) {
  if (run_.options.devices && rules_.is_limited()) run_.policies.admit(peer_, rules_);
  sleeps_until_ = std::chrono::milliseconds::min();
  splitter_.feed(bytes);
  for (;;) {
    auto frame = splitter_.next();
    if (!frame) return tl::unexpected(std::move(frame.error()));
    if (!*frame) return {};
    const UnreliableReads unreliable(machine_);
    sim_.read_slowly(machine_.number);
    const Engine& engine = *machine_.engine;
    const std::uint64_t waiting = engine.metrics().changes_waiting;
    const std::uint64_t passes = session_.metrics().passes_in;
    const std::uint64_t dots = rules_.is_limited() ? dots_of_others() : 0;
    if (auto handled = session_.handle_frame(machine_.time(), **frame); !handled) return handled;
    if (session_.metrics().passes_in > passes && waiting == 0 && dots_of_others() > dots)
      run_.found("a hub took the changes of others from the pass of a replica that may only write");
    if (engine.metrics().changes_waiting > waiting) run_.reach(Mark::gap_buffered);
    const Storage* const storage = machine_.storage.get();
    if (storage != nullptr && storage->commit_at > run_.schedule.now() + second)
      run_.reach(Mark::commit_lagged);
    if (++taken_ % 16 == 0) check_acknowledged();
  }
}

std::optional<std::string> SessionEnd::make_frame() {
  const UnreliableReads unreliable(machine_);
  const bool sleeps = !SessionInspector::take_call(session_) && machine_.time().monotonic < sleeps_until_;
  auto frame = session_.poll_frame(machine_.time());
  if (frame && sleeps)
    run_.found("a session had a frame of type " + std::to_string(frame->at(3)) +
               " to send, and wasn't woken");
  sleeps_until_ = frame ? std::chrono::milliseconds::min() : session_.poll_deadline();
  Disk* const disk = machine_.disk();
  if (disk != nullptr) disk->fail_read(0);
  if (!frame) {
    if (++silences_ % 8 == 0) run_.found(SessionInspector::inspect(session_, machine_.time()));
    return frame;
  }
  run_.found(inspector_.inspect(*frame, *machine_.engine, disk, run_.oracles, run_.counts.marks,
                                !run_.shape.is_loose()));
  if (history_.size() < history_max) history_.push_back(*frame);
  return frame;
}

std::optional<std::string> SessionEnd::send() {
  std::optional<std::string> frame;
  do {
    if (!altered_.empty()) {
      frame = std::move(altered_.front());
      altered_.erase(altered_.begin());
      break;
    }
    frame = make_frame();
    if (frame && tamper_)
      altered_ =
          tamper_->pass(*std::exchange(frame, std::string()), run_.chaos && run_.streams.defect.one_in(20));
  } while (frame && tamper_);
  take_events();
  return frame;
}

std::uint64_t SessionEnd::dots_of_others() const {
  std::uint64_t dots = 0;
  for (const auto& each : machine_.keyspaces) {
    const KeyspaceState* const state = machine_.engine->find_keyspace(each.first);
    if (state == nullptr || rules_.of(each.first) == Access::carry) continue;
    const Version version = machine_.engine->version(*state);
    for (const auto& [actor, counter] : version.entries())
      if (!rules_.covers(actor)) dots += counter;
  }
  return dots;
}

void SessionEnd::check_access() const {
  bool writes = false;
  for (const auto& [name, keyspace] : machine_.keyspaces) {
    const Access access = rules_.of(name);
    writes = writes || access >= Access::write;
    if (access == Access::none && session_.peer_copy(name))
      run_.found("a hub shares " + name + " with a device that may not read it");
  }
  if (!writes && session_.metrics().passes_in > 0)
    run_.found("a hub took a pass from a replica that may only read");
}

void SessionEnd::take_events() {
  if (rules_.is_limited()) check_access();
  while (auto event = session_.poll_event()) {
    sleeps_until_ = std::chrono::milliseconds::min();
    if (run_.shape.has_feeds && std::holds_alternative<PeerGreeted>(*event))
      session_.choose_feed(static_cast<Feed::Kind>(mix(run_.schedule.now(), machine_.number) % 3));
    const auto* compared = std::get_if<KeyspaceCompared>(&*event);
    // A lost leaf makes digests unequal.
    const bool allowed =
        run_.shape.is_loose() || run_.shape.has(Fault::rot) || run_.shape.is_liar(peer_.number);
    if (compared != nullptr && !compared->equal && !allowed)
      run_.found("equal versions were found with unequal digests");
  }
}

void SessionEnd::run() {
  const UnreliableReads unreliable(machine_);
  session_.handle_timeout(machine_.time());
}

std::chrono::milliseconds SessionEnd::deadline() const {
  if (run_.options.defect == Defect::sleeps_through) return std::chrono::milliseconds::max();
  return session_.poll_deadline();
}

void SessionEnd::check_acknowledged() const {
  if (run_.shape.is_loose()) return;                      // Peers may have sent false versions.
  if (peer_.life != peer_life_ || !peer_.engine) return;  // The peer restarted, and this end hasn't noticed.
  for (const auto& [name, keyspace] : peer_.keyspaces)
    if (!peer_.kept_version(name).includes(session_.peer_version(name)))
      run_.found("a session reports changes on the peer's disk that aren't there");
}

}  // namespace syncline::sim
