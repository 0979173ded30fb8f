#include "tests/demos/sessions/cloud.h"

namespace syncline::service_lives {

Cloud::Cloud(std::uint64_t seed) : world_(seed) { world_.network().set_delay(Millis(40)); }

Cloud::Id Cloud::start(const Plan& plan) {
  const Id id = next_id_++;
  virt::Machine& machine = world_.add_machine();
  machine.set_clock_lead(plan.clock_lead);
  world_.network().set_side(machine, plan.side);
  Instance& instance = *(instances_[id] = new Instance{world_.start_process(machine)});
  publish_name();
  world_.as(instance.process, [&] {
    ProfileOptions options =
        instance_options({.cluster = "edge", .peers = {"peers.test:7946"}, .listen = "0.0.0.0:7946"});
    options.node.insecure_plaintext = true;
    options.node.ephemeral = plan.is_ephemeral;
    options.node.forget_after = forget_after;
    options.node.bootstrap_after.reset();  // No story has an operator, and each begins at once.
    ServiceInstance started = start_instance_with(options).value();
    instance.replica = std::move(started.replica);
    instance.node = std::move(started.node);
    instance.service.emplace(*instance.replica, session_lifetime);
    SYNCLINE_ASSERT(instance.service->announce(*instance.node, machine.ip() + ":80"));
  });
  return id;
}

void Cloud::stop(Id id) {
  Instance* const instance = instances_.at(id);
  instance->is_stopping = true;
  const auto end = [this, id, instance] {
    const Result<void> stopped = instance->node->stop_within(std::chrono::seconds(10));
    if (!stopped) failed_stops_.push_back(to_string(stopped.error()));
    instances_.erase(id);
    publish_name();
    delete instance;
  };
  virt::Scheduler& scheduler = virt::Scheduler::get();
  scheduler.detach(world_.as(instance->process, [&] { return scheduler.start(end); }));
}

void Cloud::kill(Id id) {
  world_.kill(process(id));
  // Its container goes soon afterwards, and the address is silent from then on.
  virt::Scheduler::get().after(Millis(100), [&machine = process(id).machine()] { machine.set_up(false); });
  instances_.erase(id);
  publish_name();
}

std::vector<Cloud::Id> Cloud::running() const {
  std::vector<Id> ids;
  for (const auto& [id, instance] : instances_)
    if (!instance->is_stopping && instance->process.state() == virt::Process::State::running)
      ids.push_back(id);
  return ids;
}

std::string Cloud::ask(Id id, const std::string& request) {
  return world_.as(process(id), [&] { return instances_.at(id)->service->answer(request); });
}

void Cloud::publish_name() {
  std::vector<std::string> ips;
  ips.reserve(instances_.size());
  for (const auto& [id, instance] : instances_) ips.push_back(instance->process.machine().ip());
  world_.names().set_records("peers.test", ips);
}

}  // namespace syncline::service_lives
