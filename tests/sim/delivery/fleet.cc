#include "tests/sim/delivery/fleet.h"

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "store/open/peer_link.h"
#include "sync/tuning.h"

namespace syncline::sim {
namespace {

ActorPrefix prefix_of(Fleet::Host device) { return {{7, static_cast<std::uint8_t>(device)}}; }

}  // namespace

std::string noise(Rng& rng, std::size_t bytes) {
  std::string text(bytes, ' ');
  for (char& c : text) c = static_cast<char>(rng.between('!', '~'));
  return text;
}

class Fleet::Plug : public End {
 public:
  explicit Plug(std::unique_ptr<Replica::Link> link) : link_(std::move(link)) {}

  Result<void> receive(std::string_view bytes) override { return link_->receive(bytes); }
  std::optional<std::string> send() override { return link_->send(); }
  void run() override { link_->run(); }
  std::chrono::milliseconds deadline() const override { return link_->deadline(); }

  Replica::Link& link() { return *link_; }
  bool is_active() const { return feed_ == Feed::Kind::all; }
  void choose(Feed::Kind feed) {
    if (std::exchange(feed_, feed) != feed) with_session(*link_, &Session::choose_feed, feed);
  }

 private:
  std::unique_ptr<Replica::Link> link_;
  Feed::Kind feed_ = Feed::Kind::below;
};

Fleet::Fleet(const Options& options)
    : options_(options),
      rng_(mix(options.seed, 1)),
      dice_(options.faults, mix(options.seed, 2)),
      network_(schedule_, dice_, *this, mix(options.seed, 3), {.window = 64, .silence_max = 10 * second}) {
  for (Host hub = 0; hub < hubs(); ++hub) {
    machines_.emplace_back().is_online = true;
    start(hub);
    for (Host other = 0; other < hub; ++other)
      if (!options.links_hubs || options.links_hubs(other, hub)) link(other, hub, {});
  }
}

Fleet::~Fleet() { network_.close(); }

Fleet::Host Fleet::add_device(const std::optional<NarrowLink>& narrow) {
  const Host device = size();
  machines_.emplace_back();
  start(device);
  for (Host hub = 0; hub < hubs(); ++hub) link(hub, device, narrow);
  return device;
}

void Fleet::link(Host a, Host b, const std::optional<NarrowLink>& narrow) {
  if (!narrow && options_.delay == 0) return network_.add_link(a, b);
  const NarrowLink far{.bytes_per_second = 100'000'000, .delay = options_.delay, .packet_bytes = 65'536};
  network_.add_narrow_link(a, b, narrow.value_or(far));
}

std::vector<syncline::Finding> Fleet::stalls(Host host) {
  std::vector<syncline::Finding> found = replica(host).findings();
  std::erase_if(found, [](const syncline::Finding& each) {
    using enum syncline::Finding::Code;
    return each.code != peer_stalled && each.code != peer_differs && each.code != changes_lost;
  });
  return found;
}

bool Fleet::is_in_sync(Host host) {
  bool is_equal = false;
  network_.for_each_end([&](Host here, Host, End& end) {
    is_equal = is_equal || (here == host && static_cast<Plug&>(end).link().in_sync());
  });
  return is_equal;
}

bool Fleet::was_greeted(Host host, Host by) {
  bool is_open = false;
  network_.for_each_end([&](Host here, Host peer, End& end) {
    is_open = is_open || (here == host && peer == by &&
                          with_session(static_cast<Plug&>(end).link(), &Session::established));
  });
  return is_open;
}

// ---- machines ----

void Fleet::start(Host host) {
  Station& machine = machines_[host];
  ReplicaOptions options{.store = machine.disk, .engine = options_.engine, .host_runs = true};
  for (std::uint64_t& word : tune(options.engine).entropy) word = rng_.next();
  const std::uint64_t store_id = mix(tuning_of(options.engine).entropy[0], host);
  machine.disk->set_store_id(store_id);
  std::memcpy(machine.node.data(), &store_id, sizeof store_id);
  options.clock = [this, host] { return clock(host).read(now()); };
  options.log = [this, host](LogLevel level, std::string_view, const auto& fields) {
    if (level != LogLevel::warning || !options_.on_warning) return;
    for (const auto& [name, value] : fields) options_.on_warning(host, value);
  };
  if (is_hub(host)) options.hold = {""};
  machine.replica.emplace(Replica::open(std::move(options)).value());
  if (options_.on_start) options_.on_start(host, *machine.replica);
  if (is_hub(host)) machine.replica->declare_hub();
  // On a full disk, the name holds all the same.
  if (machine.has_name) static_cast<void>(machine.replica->write_as(prefix_of(host)));
}

void Fleet::restart(Host host, const std::optional<SmallDisk>& replacement) {
  network_.drop(host);
  const SmallDisk left = replacement.value_or(disk(host));  // Closing must store nothing more.
  machines_[host].replica.reset();
  disk(host) = left;
  start(host);
}

bool Fleet::set_online(Host host, bool is_online) {
  Station& machine = machines_[host];
  if (is_online && !is_hub(host) && !machine.has_name)
    is_online = machine.has_name = machine.replica->write_as(prefix_of(host)).has_value();
  machine.is_online = is_online;
  is_online ? network_.dial_all() : network_.drop(host);
  return is_online;
}

void Fleet::adopt(Host device, const std::string& keyspace) {
  machines_[device].to_adopt = keyspace;
  network_.for_each_end([&](Host, Host peer, End& end) {
    if (peer == device) PeerLink::of(static_cast<Plug&>(end).link()).adopt(keyspace);
  });
}

void Fleet::set_access(Host device, Access access) {
  if (std::exchange(machines_[device].access, access) != access) network_.drop(device);
}

void Fleet::heal() {
  dice_.rest();
  network_.heal();
}

// ---- time ----

void Fleet::run_for(Micros length) {
  for (Host host = 0; host < size(); ++host) settle(host);
  const Micros end = now() + length;
  schedule_.after(length, [] {});
  while (now() < end && finding_.empty()) schedule_.step();
}

bool Fleet::run_until(const std::function<bool()>& is_met, Micros within) {
  for (const Micros end = now() + within; finding_.empty() && now() < end; run_for(second))
    if (is_met()) return true;
  return false;
}

// ---- for the network ----

std::unique_ptr<End> Fleet::connect(Host host, Host peer) {
  auto link = PeerLink::open(replica(host),
                             {.node = machines_[host].node,
                              .relay = false,
                              .attached = !is_hub(host),
                              .has_hubs = is_hub(host) && hubs() > 1,
                              .tells_health = true},
                             [] {});
  if (!is_hub(peer)) {
    // A device without access still gets a link, as most policies have some keyspace for everyone.
    AccessRules rules({{"shop*", access(peer)}, {"agreed/*", access(peer)}, {"menu", Access::read}},
                      prefix_of(peer));
    if (options_.on_login) options_.on_login(host, peer, rules);
    with_session(*link, &Session::limit_peer, std::move(rules));
    link->name_peer((machines_[peer].is_of_user ? "user:" : "") + name_of(peer));
  }
  return std::make_unique<Plug>(std::move(link));
}

void Fleet::settle(Host host) {
  if (replica(host).deadline() <= clock(host).read(now()).monotonic) replica(host).run();
  is_hub(host) ? tend_adoptions(host) : choose_hubs(host);
  if (options_.on_event) options_.on_event(host);
  network_.pump(host);
}

void Fleet::tend_adoptions(Host hub) {
  network_.for_each_end([&](Host here, Host peer, End& end) {
    if (here != hub) return;
    Replica::Link& link = static_cast<Plug&>(end).link();
    std::string& keyspace = machines_[peer].to_adopt;
    while (const auto event = with_session(link, &Session::poll_event)) {
      if (std::holds_alternative<PeerGreeted>(*event) && !keyspace.empty())
        PeerLink::of(link).adopt(keyspace);
      if (std::holds_alternative<PeerAdopted>(*event)) keyspace.clear();
    }
  });
}

// Makes one linked hub the active one, as a Node does.
void Fleet::choose_hubs(Host device) {
  std::vector<Plug*> plugs;
  network_.for_each_end([&](Host here, Host, End& end) {
    auto& plug = static_cast<Plug&>(end);
    if (here == device && with_session(plug.link(), &Session::established)) plugs.push_back(&plug);
  });
  std::stable_partition(plugs.begin(), plugs.end(), [](const Plug* plug) { return plug->is_active(); });
  for (Plug* const plug : plugs) plug->choose(plug == plugs.front() ? Feed::Kind::all : Feed::Kind::none);
}

void Fleet::refused(Host host, Host peer, const Error& error, bool damaged) {
  if (damaged || error.code == Errc::closed || error.code == Errc::disk_full) return;
  found(std::to_string(host) + " refused an honest frame of " + std::to_string(peer) + ": " +
        to_string(error));
}

void Fleet::found(std::string finding) {
  if (finding_.empty()) finding_ = std::move(finding);
}

}  // namespace syncline::sim
