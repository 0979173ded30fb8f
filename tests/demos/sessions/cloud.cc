#include "tests/demos/sessions/cloud.h"

#include <algorithm>

#include "net/mesh/node_findings.h"
#include "sim/rng.h"

namespace syncline::sim {
namespace {

constexpr const char* name_of_all = "peers.test:1";

std::string address_in_cloud(Cloud::Id id) {
  return "10.0." + std::to_string(id / 256) + "." + std::to_string(id % 256) + ":1";
}

}  // namespace

Cloud::Instance::Instance(const Cloud& cloud, Id its_id, const Plan& its_plan)
    : id(its_id),
      plan(its_plan),
      options{.join = {name_of_all},
              .seed = mix(cloud.seed_, static_cast<std::uint64_t>(id)),
              .ephemeral = plan.is_ephemeral,
              .forget_after = forget_after},
      replica([&] {
        ReplicaOptions chosen{.host_runs = true};
        chosen.engine.entropy = {options.seed, 1, 2, 3};
        chosen.clock = [&cloud, lead = plan.clock_lead] {
          return Time{cloud.now_, std::chrono::seconds(1'800'000'000) + cloud.now_ + lead};
        };
        return Replica::open(chosen).value();
      }()),
      topology(any_run_on(replica.member_id()).value(), address_in_cloud(id), options) {
  const HealthAdmin health(replica);
  if (plan.is_ephemeral) SYNCLINE_ASSERT(health.declare_ephemeral());
  replica.declare_hub();
  health.begin_transport(topology.node(), topology.first_surroundings(), true);
  health.add_source(source);
  topology.join(name_of_all, cloud.now_);
}

void Cloud::Instance::diagnose(Diagnosis& diagnosis) const {
  diagnose_links(topology.unlinked(links), false, diagnosis);
}

Cloud::Id Cloud::start(const Plan& plan) {
  instances_.try_emplace(next_id_, *this, next_id_, plan);
  return next_id_++;
}

void Cloud::stop(Id id) {
  Instance& here = instances_.at(id);
  here.stopping.emplace(Departure({.node = here.topology.node()}), now_ + std::chrono::seconds(10));
}

void Cloud::end_links(Id id) {
  for (End& end : instances_.at(id).ends)
    close(instances_.at(id), end, LinkError(Errc::closed, "closed", LinkFault::ended));
}

std::vector<Cloud::Id> Cloud::running() const {
  std::vector<Id> ids;
  for (const auto& [id, instance] : instances_)
    if (!instance.stopping) ids.push_back(id);
  return ids;
}

void Cloud::run_for(Millis length) {
  for (const Millis end = now_ + length; now_ < end; now_ += delay)
    for (auto each = instances_.begin(); each != instances_.end();)
      each = each->second.is_frozen || step(each->second) ? std::next(each) : instances_.erase(each);
}

// Returns false once the instance has left.
bool Cloud::step(Instance& here) {
  if (here.replica.deadline() <= now_) here.replica.run();
  for (End& end : here.ends) serve(here, end);
  here.ends.remove_if([](const End& end) { return end.has_ended; });
  if (now_ >= here.next_review) review(here);
  if (!here.stopping) return true;
  auto& [last, deadline] = *here.stopping;
  if (HealthAdmin(here.replica).look(last) && now_ < deadline) return true;
  if (const auto left = HealthAdmin(here.replica).prove(last, {}); !left)
    failed_stops_.push_back(to_string(left.error()));
  for (End& end : here.ends) {
    end.link->leave();
    while (auto frame = end.link->send()) end.out->emplace_back(now_ + delay, *frame);
  }
  return false;
}

// ---- dialling ----

void Cloud::review(Instance& here) {
  here.next_review = now_ + std::chrono::seconds(1);
  for (const HubDoubts& doubts : HealthAdmin(here.replica).take_inherited_doubts())
    here.topology.inherit(doubts, now_);
  here.topology.forget_absent(here.links, now_);
  for (const std::string& address : here.topology.take_due(here.links, now_).due)
    here.dials[address] = now_ + here.options.handshake_timeout;
  std::erase_if(here.dials, [&](const auto& dial) {
    if (try_dial(here, dial.first)) {
      here.topology.handle_dialled(dial.first);
      here.next_review = now_;
      return true;
    }
    if (now_ >= dial.second)
      here.topology.handle_dial_failure(dial.first, {Errc::timeout, "no answer"}, now_);
    return now_ >= dial.second;
  });
  HealthAdmin(here.replica).set_surroundings(here.topology.node(), here.topology.surroundings(here.links));
}

bool Cloud::try_dial(Instance& here, const std::string& address) {
  std::vector<std::string> records = {address};
  if (address == name_of_all) {
    records.clear();
    for (const auto& [id, instance] : instances_) records.push_back(instance.topology.address());
    if (!here.topology.handle_resolved(address, records, here.links, now_)) return true;
  }
  for (auto& [id, there] : instances_) {
    if (there.topology.address() != records.front() || there.plan.side != here.plan.side || there.is_frozen)
      continue;
    const auto forth = std::make_shared<Pipe>();
    const auto back = std::make_shared<Pipe>();
    add_end(here, {id, {.dialled = address}, back, forth});
    add_end(there, {here.id, {}, forth, back});
    return true;
  }
  return false;
}

// ---- links ----

void Cloud::add_end(Instance& here, End end) {
  End& added = here.ends.emplace_back(std::move(end));
  added.peer.link = ++next_link_;
  SessionOptions session{.relay = false, .has_hubs = true, .tells_health = true};
  session.node = here.topology.node();
  session.address = here.topology.address();
  added.link = here.replica.connect(session, [&added] { added.is_woken = true; });
  here.links.add(added.peer);
}

void Cloud::serve(Instance& here, End& end) {
  if (end.has_ended) return;
  end.silence += delay;
  if (end.silence > here.options.dead_after)
    return close(here, end, LinkError(Errc::timeout, "silent", LinkFault::silent));
  // A partition breaks the connection without a sign.
  if (const auto other = instances_.find(end.other);
      other != instances_.end() && (other->second.plan.side != here.plan.side || other->second.is_frozen)) {
    end.in = std::make_shared<Pipe>();
    end.out = std::make_shared<Pipe>();
  }
  for (; !end.has_ended && !end.in->empty() && end.in->front().first <= now_; end.in->pop_front()) {
    const bool goes_on = !end.in->front().second.empty() && end.link->receive(end.in->front().second);
    end.silence = {};
    end.peer.heard = now_;
    end.is_woken = true;
    while (const auto event = end.link->poll_event()) {
      if (const auto* const greeting = std::get_if<PeerGreeted>(&*event))
        handle_greeting(here, end, *greeting);
      if (const auto* const others = std::get_if<PeersLearned>(&*event))
        here.topology.learn(others->addresses, now_);
      if (std::holds_alternative<PeerLeft>(*event)) here.topology.handle_left(*end.peer.node);
    }
    if (!goes_on) close(here, end, LinkError(Errc::closed, "closed", LinkFault::ended));
  }
  if (end.has_ended || (!end.is_woken && now_ < end.due)) return;
  end.is_woken = false;
  if (end.link->deadline() <= now_) end.link->run();
  while (auto frame = end.link->send()) end.out->emplace_back(now_ + delay, *std::move(frame));
  end.due = end.link->deadline();
}

void Cloud::handle_greeting(Instance& here, End& end, const PeerGreeted& greeting) {
  end.peer.node = greeting.node;
  end.peer.address = greeting.address;
  end.peer.is_ephemeral = greeting.ephemeral;
  end.peer.greeted = here.next_review = now_;
  here.links.handle_greeting(end.peer);
  if (here.topology.handle_greeted(end.peer, now_)) return close(here, end);
  for (const std::uint64_t link : here.topology.duplicates(end.peer, here.links))
    close(here, *std::ranges::find_if(here.ends, [link](const End& each) { return each.peer.link == link; }));
  end.peer.admitted = true;
  end.link->send_addresses(here.topology.addresses_for(end.peer, here.links));
}

void Cloud::close(Instance& here, End& end, const std::optional<LinkError>& reason) {
  if (std::exchange(end.has_ended, true)) return;
  while (auto frame = end.link->send()) end.out->emplace_back(now_ + delay, *frame);
  end.out->emplace_back(now_ + delay, "");
  here.links.remove(end.peer);
  if (reason) here.topology.handle_failure(end.peer, *reason, here.links, now_);
  here.next_review = now_;
}

}  // namespace syncline::sim
