#include "bench/virtual_cluster.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "bench/record.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/tuning.h"

namespace syncline::bench {

using std::chrono::milliseconds;

namespace {

ActorPrefix name_of_device(std::uint32_t node) {
  ActorPrefix name;
  std::memcpy(name.bytes.data(), &node, sizeof node);
  return name;
}

}  // namespace

VirtualCluster::VirtualCluster(const ClusterOptions& options)
    : options_(options), rng_(options.seed), nodes_(options.hubs + options.devices) {
  for (std::uint32_t n = 0; n < size(); ++n) start(n);
  for (std::uint32_t a = 0; a < options.hubs; ++a)
    for (std::uint32_t b = a + 1; b < options.hubs; ++b) add_link(a, b, false);
  for (std::uint32_t device = options.hubs; device < size(); ++device) {
    const std::uint32_t first = first_hub(device);
    const auto step = static_cast<std::uint32_t>(rng_.between(1, options.hubs - 1));
    const auto link = static_cast<std::uint32_t>(ends_.size() / 2);
    schedule_.after(device * sim::second / size(), [this, link] { review_hubs(link); });
    choices_.emplace_back(milliseconds(1'000), milliseconds(options_.dead_after / sim::millisecond));
    add_link(device, first, false);
    add_link(device, (first + step) % options.hubs, true);
  }
}

VirtualCluster::~VirtualCluster() {
  for (End& end : ends_) end.link.reset();  // Links end before their replicas.
}

void VirtualCluster::start(std::uint32_t number) {
  Node& node = nodes_[number];
  ReplicaOptions replica;
  for (std::uint64_t& word : tune(replica.engine).entropy) word = rng_.next();
  for (std::uint8_t& byte : node.id) byte = static_cast<std::uint8_t>(rng_.next());
  replica.host_runs = true;
  replica.clock = [this] {
    const milliseconds now(schedule_.now() / sim::millisecond);
    return Time{now, milliseconds(1'767'225'600'000) + now};
  };
  auto opened = Replica::open(std::move(replica));
  require(opened.has_value(), "a replica in memory opens");
  node.replica = std::make_unique<Replica>(std::move(*opened));
  if (options_.limits_devices && !is_hub(number))
    require(node.replica->write_as(name_of_device(number)).has_value(), "a device takes its name");
  if (options_.ephemeral)
    require(HealthAdmin(*node.replica).declare_ephemeral().has_value(), "a new replica can be ephemeral");
  node.keyspace = std::make_unique<Keyspace>(node.replica->keyspace("shop"));
}

// ---- links ----

void VirtualCluster::add_link(std::uint32_t a, std::uint32_t b, bool is_reserve) {
  const auto link = static_cast<std::uint32_t>(ends_.size() / 2);
  const sim::Micros latency = rng_.between(options_.latency_min, options_.latency_max);
  for (const std::uint32_t node : {a, b}) {
    End& end = ends_.emplace_back();
    end.node = node;
    end.latency = latency;
    end.is_reserve = is_reserve && !is_hub(node);
  }
  // Not all in one moment, or they would tick together for ever.
  schedule_.after(rng_.below(sim::second), [this, link] { open(link); });
}

void VirtualCluster::open(std::uint32_t link) {
  const std::uint32_t a = ends_[2 * link].node;
  const std::uint32_t b = ends_[2 * link + 1].node;
  if (ends_[2 * link].link || !is_alive(a) || !is_alive(b) || is_apart(a, b)) return;
  for (std::uint32_t each = 2 * link; each <= 2 * link + 1; ++each) {
    End& end = ends_[each];
    SessionSetup session;
    session.cluster = "virtual";
    session.relay = false;
    session.acks_ride = true;
    session.node = nodes_[end.node].id;
    session.attached = !is_hub(end.node);
    session.tick_interval = milliseconds(rng_.between(800, 1'200));
    session.push_interval = options_.push_interval;
    session.idle_interval = options_.idle_interval;
    end.arrives = schedule_.now();
    end.link = PeerLink::open(*nodes_[end.node].replica, std::move(session), [this, each] {
      if (!std::exchange(ends_[each].woken, true)) woken_.push_back(each);
    });
  }
  if (options_.limits_devices && !is_hub(a))
    with_session(*ends_[2 * link + 1].link, &Session::limit_peer,
                 {{{"*", Access::write}}, name_of_device(a)});
  send(2 * link);
  send(2 * link + 1);
}

void VirtualCluster::close(std::uint32_t link) {
  for (std::uint32_t each = 2 * link; each <= 2 * link + 1; ++each) {
    End& end = ends_[each];
    if (!end.link) continue;
    end.ended += end.link->metrics();
    end.link.reset();
    end.flights.clear();
    end.timer = 0;
  }
}

void VirtualCluster::review_hubs(std::uint32_t link) {
  HubChoice& choice = choices_[ends_[2 * link].node - options_.hubs];
  std::uint32_t active = 2 * link;
  std::uint32_t reserve = active + 2;
  if (ends_[active].is_reserve) std::swap(active, reserve);
  const auto arrivals = [this](std::uint32_t end) {
    return ends_[end].link ? with_session(*ends_[end].link, &Session::take_arrivals) : Arrivals();
  };
  if (choice.handle_tick(arrivals(active), arrivals(reserve), milliseconds(now() / sim::millisecond))) {
    for (const std::uint32_t each : {active, reserve}) {
      End& end = ends_[each];
      end.is_reserve = !end.is_reserve;
      if (end.link)
        with_session(*end.link, &Session::choose_feed, end.is_reserve ? Feed::Kind::none : Feed::Kind::all);
      send(each);
    }
  }
  schedule_.after(sim::second, [this, link] { review_hubs(link); });
}

// ---- frames ----

void VirtualCluster::settle() {
  while (!woken_.empty()) {
    const std::vector<std::uint32_t> woken = std::exchange(woken_, {});
    for (const std::uint32_t end : woken) {
      ends_[end].woken = false;
      send(end);
    }
  }
}

void VirtualCluster::send(std::uint32_t number) {
  End& end = ends_[number];
  if (!end.link || !is_alive(end.node)) return;
  const std::uint64_t before = nodes_[end.node].bytes_out;
  while (auto frame = end.link->send()) {
    nodes_[end.node].bytes_out += frame->size();
    const sim::Micros late = rng_.one_in(options_.lost_in) ? options_.resend : 0;
    end.arrives = std::max(end.arrives, schedule_.now() + end.latency + options_.commit + late);
    end.flights.push_back(std::move(*frame));
    schedule_.after(end.arrives - schedule_.now(), [this, number] { deliver(number); });
  }
  if (nodes_[end.node].bytes_out != before) ++nodes_[end.node].writes_out;
  arm(number);
}

void VirtualCluster::deliver(std::uint32_t from) {
  End& sender = ends_[from];
  if (sender.flights.empty()) return;  // The link has ended meanwhile.
  const std::string frame = std::move(sender.flights.front());
  sender.flights.pop_front();
  const std::uint32_t to = from ^ 1;
  if (!ends_[to].link || !is_alive(ends_[to].node)) return;
  const auto received = ends_[to].link->receive(frame);
  require(received.has_value(), received ? "" : to_string(received.error()));
  take_events(to);
  send(to);
  settle();
  if (on_receive_) on_receive_(ends_[to].node);
}

void VirtualCluster::take_events(std::uint32_t number) {
  End& end = ends_[number];
  while (const auto event = with_session(*end.link, &Session::poll_event))
    if (std::holds_alternative<PeerGreeted>(*event) && !is_hub(end.node))
      with_session(*end.link, &Session::choose_feed, end.is_reserve ? Feed::Kind::none : Feed::Kind::all);
}

void VirtualCluster::arm(std::uint32_t number) {
  End& end = ends_[number];
  const milliseconds deadline = end.link->deadline();
  if (deadline == milliseconds::max()) return;
  const sim::Micros due = std::max(static_cast<sim::Micros>(deadline.count()) * sim::millisecond, now() + 1);
  if (end.timer > now() && end.timer <= due) return;
  end.timer = due;
  schedule_.after(due - now(), [this, number, due] { run(number, due); });
}

void VirtualCluster::run(std::uint32_t number, sim::Micros due) {
  End& end = ends_[number];
  if (!end.link || end.timer != due || !is_alive(end.node)) return;  // A newer timer is set.
  end.link->run();
  send(number);
  settle();
}

void VirtualCluster::run_for(sim::Micros length) {
  const sim::Micros until = now() + length;
  bool done = false;
  schedule_.after(length, [&done] { done = true; });
  while (!done && schedule_.step()) {
  }
  require(now() == until, "time passes");
}

void VirtualCluster::write(std::uint32_t node, const std::string& key, const std::string& value) {
  const auto written = keyspace(node).update([&](Update& tx) { tx.reg(key).set(value); });
  require(written.has_value(), "a node writes");
  settle();
}

// ---- faults ----

void VirtualCluster::stop_silently(std::uint32_t hub) {
  nodes_[hub].alive = false;
  schedule_.after(options_.dead_after, [this, hub] { choose_other_hubs(hub); });
}

void VirtualCluster::choose_other_hubs(std::uint32_t dead) {
  const auto links = static_cast<std::uint32_t>(ends_.size() / 2);
  for (std::uint32_t link = 0; link < links; ++link) {
    End& device = ends_[2 * link];
    End& hub = ends_[2 * link + 1];
    if (device.node != dead && hub.node != dead) continue;
    close(link);
    if (is_hub(device.node)) continue;
    const std::uint32_t other = fall_back(link);
    do hub.node = static_cast<std::uint32_t>(rng_.below(options_.hubs));
    while (!is_alive(hub.node) || hub.node == ends_[2 * other + 1].node);
    open(link);
  }
  settle();
}

std::uint32_t VirtualCluster::fall_back(std::uint32_t link) {
  End& device = ends_[2 * link];
  // A device's two links have neighbouring numbers.
  const std::uint32_t other = ends_[2 * link - 2].node == device.node ? link - 1 : link + 1;
  End& left = ends_[2 * other];
  if (left.link && left.is_reserve) with_session(*left.link, &Session::choose_feed, Feed::Kind::all);
  left.is_reserve = false;
  device.is_reserve = true;
  return other;
}

void VirtualCluster::replace(std::uint32_t node) {
  for (std::uint32_t link = 0; 2 * link < ends_.size(); ++link) {
    if (ends_[2 * link].node != node && ends_[2 * link + 1].node != node) continue;
    close(link);
    if (is_hub(node) && !is_hub(ends_[2 * link].node)) send(2 * fall_back(link));
    schedule_.after(rng_.between(sim::second / 2, sim::second), [this, link] { open(link); });
  }
  nodes_[node].keyspace.reset();
  start(node);
  settle();
}

void VirtualCluster::split() {
  split_ = true;
  for (std::uint32_t link = 0; 2 * link < ends_.size(); ++link)
    if (is_apart(ends_[2 * link].node, ends_[2 * link + 1].node)) close(link);
}

void VirtualCluster::join() {
  split_ = false;
  const auto next_dial = [this] {
    return rng_.below(rng_.between(options_.backoff_max / 2, options_.backoff_max));
  };
  for (std::uint32_t link = 0; 2 * link < ends_.size(); ++link) {
    sim::Micros wait = next_dial();
    if (is_hub(ends_[2 * link].node)) wait = std::min(wait, next_dial());
    // TCP and TLS each take a round trip.
    schedule_.after(wait + 4 * ends_[2 * link].latency, [this, link] { open(link); });
  }
}

// ---- counts ----

std::uint64_t VirtualCluster::count(std::uint64_t SessionMetrics::*counter) const {
  std::uint64_t sum = 0;
  for (const End& end : ends_) sum += end.ended.*counter + (end.link ? end.link->metrics().*counter : 0);
  return sum;
}

std::uint64_t VirtualCluster::changes_in() const { return count(&SessionMetrics::changes_in); }
std::uint64_t VirtualCluster::passes_in() const { return count(&SessionMetrics::passes_in); }

}  // namespace syncline::bench
