#include "tests/sim/shape.h"

#include <algorithm>
#include <array>

#include "sync/tuning.h"

namespace syncline::sim {
namespace {

void draw_topology(Shape& shape, Rng& rng, const SimOptions& options) {
  const bool may_be_in_memory = options.defect == Defect::none;
  shape.replicas = static_cast<std::uint32_t>(rng.between(3, 5));
  if (options.devices) ++shape.replicas;
  if (options.replicas != 0) shape.replicas = options.replicas;
  if (shape.has_clone) ++shape.replicas;
  const std::uint64_t topology = options.devices ? 0 : rng.below(4);  // Half of the runs are a full mesh.
  for (std::uint32_t a = 0; a < shape.replicas; ++a) {
    for (std::uint32_t b = a + 1; b < shape.replicas; ++b) {
      const bool line = b == a + 1;
      if (topology <= 1 || (topology == 2 && line) || (topology == 3 && a == 0))
        shape.links.emplace_back(a, b);
    }
  }
  const bool second_keyspace = topology <= 1 && rng.one_in(3);
  for (std::uint32_t r = 0; r < shape.replicas; ++r) {
    shape.keyspaces.push_back({"shop"});
    if (second_keyspace && (r < 2 || rng.one_in(2))) shape.keyspaces.back().push_back("till");
    shape.in_memory.push_back(rng.one_in(5) && may_be_in_memory);
  }
  if (shape.has_clone) shape.in_memory.back() = false;
  shape.session.relay = topology > 1 || rng.one_in(2);
  shape.session.acks_ride = !shape.session.relay;  // As between nodes.
}

// Adjusts the run so that the defect can have an effect.
void provide_for(Defect defect, Shape& shape) {
  Faults& faults = shape.faults;
  switch (defect) {
    case Defect::acknowledges_before_storing:
    case Defect::restores_a_backup:
    case Defect::trusts_any_disk:
    case Defect::loses_the_tail:
    case Defect::skips_a_record:
    case Defect::forgets_the_version:
    case Defect::forgets_the_digests:
      faults.set(Fault::crash, 100);
      shape.commit_max = 100 * millisecond;
      break;
    case Defect::strips_dependencies:  // Some changes must overtake others.
      faults.set(Fault::loss, 5).set(Fault::cut, 0).set(Fault::partition, 0);
      shape.session.relay = true;
      shape.session.push_bytes = 100;
      shape.operation_gap = 50 * millisecond;
      break;
    case Defect::keeps_failed_writes:
      faults.set(Fault::write_error, 100);
      break;
    case Defect::keeps_old_writers:
      faults.set(Fault::crash, 50).set(Fault::restart, 20);
      break;
    case Defect::reads_nothing_on_error:
      faults.set(Fault::read_error, 20);
      break;
    case Defect::mixes_up_actors:
    case Defect::keeps_staged_chunks:
    case Defect::loses_a_staged_chunk:
    case Defect::resumes_too_far:
      faults.set(Fault::crash, 100).set(Fault::cut, 20);
      shape.session.chunk_bytes = 1;
      shape.engine.log_bytes_max = 0;
      break;
    case Defect::misnames_dead_rows:
      faults.set(Fault::cut, 20);
      shape.engine.log_bytes_max = 64 << 20;
      break;
    case Defect::strips_a_leaf:
    case Defect::strips_a_live_dot:
    case Defect::closes_early:
    case Defect::raises_a_chunk:
    case Defect::asks_for_less:
    case Defect::drops_closings:
      faults.set(Fault::cut, 50);
      break;
    default:
      break;
  }
}

// Writers only talk to hubs. Nobody can replace what a hub's disk loses if only writers have it.
void limit_odd_machines(Shape& shape) {
  shape.has_writers = true;
  std::erase_if(shape.links, [&](const auto& link) {
    return shape.is_writer(link.first) && shape.is_writer(link.second);
  });
  shape.faults.set(Fault::amnesia, 0).set(Fault::restore, 0).set(Fault::rot, 0);
}

// Lets hubs limit some machines in a few runs, if the links allow it.
void draw_writers(Shape& shape, std::uint64_t seed) {
  Rng rng(mix(seed, 0x77726974));
  const bool is_line = shape.links.size() + 1 == shape.replicas && shape.links.back().first != 0;
  if (!rng.one_in(4) || is_line || shape.has_clone || shape.is_loose()) return;
  limit_odd_machines(shape);
}

void draw_devices(Shape& shape, std::uint64_t seed) {
  Rng rng(mix(seed, 0x64657669));
  limit_odd_machines(shape);
  shape.has_feeds = true;
  shape.faults.set(Fault::resume, 0).set(Fault::lie, rng.one_in(3) ? 0 : 1);
  shape.devices.liar_only_forges = rng.one_in(2);
  if (rng.one_in(2)) return;
  shape.devices.revoked = 1;
  shape.devices.revoked_after = rng.between(10, 200);
  shape.in_memory[1] = false;
}

// Chooses a hub that is lost for good, in runs with writers. All others must still be linked, and
// another hub must serve its keyspaces. No writer's disk may forget what only the writer can bring again.
void draw_lost_hub(Shape& shape, std::uint64_t seed) {
  Rng rng(mix(seed, 0x6c6f7374));
  const auto hub = static_cast<std::uint32_t>(2 * rng.below((shape.replicas + 1) / 2));
  const std::uint64_t after = rng.between(50, 500);
  const bool is_star = shape.links.size() < shape.replicas;
  if (!shape.has_writers || is_star || shape.in_memory[hub]) return;
  for (const std::string& name : shape.keyspaces[hub]) {
    bool is_served = false;
    for (std::uint32_t r = 0; r < shape.replicas; r += 2)
      is_served = is_served || (r != hub && std::ranges::count(shape.keyspaces[r], name) > 0);
    if (!is_served) return;
  }
  shape.lost_hub = hub;
  shape.lost_after = after;
}

// Each of these faults is in a few runs, because they allow fewer checks. They have their own generator, so
// that other runs stay as they were.
void draw_apart(Faults& faults, std::uint64_t seed) {
  Rng rng(mix(seed + 1, 0x6c6965));
  const bool lies = rng.one_in(12);
  const bool resumes = rng.one_in(12);
  const std::uint64_t lie = rng.pick(std::array<std::uint64_t, 3>{1, 3, 30});
  const std::uint64_t resume = rng.pick(std::array<std::uint64_t, 3>{100, 300, 1'000});
  if (lies) faults.set(Fault::lie, lie);
  if (resumes) faults.set(Fault::resume, resume);
}

}  // namespace

Shape draw_shape(Rng& rng, const SimOptions& options) {
  const Defect defect = options.defect;
  Shape shape;
  shape.session.cluster = "sim";
  shape.faults = Faults::draw(rng);
  shape.has_clone = shape.faults[Fault::clone] != 0 && !options.devices;
  draw_topology(shape, rng, options);
  shape.operations.keys = rng.between(1, 4);
  shape.operations.value_bytes_max = rng.pick(std::array<std::size_t, 3>{4, 40, 3'000});
  shape.operations.has_sequences = writes_sequences(options.seed);
  shape.operations.has_documents = defect == Defect::none && writes_documents(options.seed);
  shape.operations.has_defaults = defect == Defect::none && seeds_defaults(options.seed);
  shape.engine.log_bytes_max = rng.pick(std::array<std::size_t, 4>{0, 1'000, 8'000, 64 << 20});
  tune(shape.engine).early_bytes_max = rng.pick(std::array<std::size_t, 3>{0, 1'000, 4 << 20});
  shape.session.chunk_bytes = rng.pick(std::array<std::size_t, 3>{1, 200, 128 * 1024});
  shape.session.push_bytes = rng.pick(std::array<std::size_t, 2>{100, 64 * 1024});
  shape.session.limits.frame_bytes_max = rng.pick(std::array<std::size_t, 2>{1'024, 256 * 1024});
  shape.operation_gap = rng.pick(std::array<Micros, 3>{5, 15, 50}) * millisecond;
  shape.commit_max = rng.pick(std::array<Micros, 3>{0, 5, 100}) * millisecond;
  shape.link.latency_max = rng.pick(std::array<Micros, 3>{2, 30, 200}) * millisecond;
  shape.link.window = rng.pick(std::array<std::size_t, 4>{2, 6, 6, 64});
  shape.link.bytes_per_second = rng.pick(std::array<std::uint64_t, 4>{0, 0, 20'000, 1'000'000});
  static_cast<void>(rng.one_in(2));  // Keeps the runs of earlier seeds.
  shape.session.actors_named = rng.pick(std::array<std::size_t, 4>{1, 2, 5, 256});
  provide_for(defect, shape);
  tune(shape.engine).log_stable_bytes = shape.engine.log_bytes_max / 4;
  if (defect == Defect::none) draw_apart(shape.faults, options.seed);
  shape.has_feeds = defect == Defect::none && Rng(mix(options.seed, 0x66656564)).one_in(4);
  if (options.devices) {
    draw_devices(shape, options.seed);
  } else {
    if (defect == Defect::none && options.with.empty()) draw_writers(shape, options.seed);
    draw_lost_hub(shape, options.seed);
  }
  for (const auto& [fault, once_in] : options.with) shape.faults.set(fault, once_in);
  for (const Fault fault : options.without)
    if (is_apart(fault)) shape.faults.set(fault, 0);
  // A damaged leaf is repaired from another machine's disk. That disk must not get lost meanwhile.
  if (shape.faults[Fault::rot] != 0) shape.faults.set(Fault::amnesia, 0).set(Fault::restore, 0);
  return shape;
}

}  // namespace syncline::sim
