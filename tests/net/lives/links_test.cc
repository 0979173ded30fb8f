// The rules for dialling, dropping and feeding, under crashes, cuts and broken links. When the faults have
// stopped, all hubs must have one link to each other, and each device an active hub and a reserve hub.
#include <gmock/gmock.h>

#include <algorithm>
#include <deque>
#include <set>

#include "tests/net/lives/host.h"
#include "tests/net/virtual/world.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline::lives {
namespace {

class LinkedHosts {
 public:
  explicit LinkedHosts(std::uint64_t seed) : random_(seed), world_(seed), hubs_(2 + random_.below(5)) {
    world_.network().set_delay(std::chrono::milliseconds(1 + random_.below(30)));
    for (std::size_t n = 0; n < hubs_ + devices; ++n) {
      const std::string name = "host" + std::to_string(n);
      Host& host = hosts_.emplace_back(world_, name, folder_ / name, false);
      host.set_kind(Kind::named(n < hubs_ ? "lasting" : "device"));
      // Each hub has a number and a name, so two dials may lead to one node.
      world_.names().set_records(name, {host.machine().ip()});
      seeds_.push_back("host" + std::to_string(random_.below(std::clamp<std::size_t>(n, 1, hubs_))) +
                       ":7946");
    }
    start_all();
  }

  void cause_faults() {
    for (int faults = 0; faults < 30; ++faults) {
      const std::size_t n = random_.below(hosts_.size());
      Host& host = hosts_[n];
      const std::size_t kind = random_.below(4);
      if (kind == 0) host.is_on() ? host.kill() : start(n);
      if (kind == 1) world_.network().set_side(host.machine(), 1 - world_.network().side(host.machine()));
      if (kind == 2 && host.is_on()) reset_connections(host);
      const std::size_t longest_ms = random_.chance(1, 8) ? 60'000 : 250;
      world_.pass_time(std::chrono::milliseconds(random_.below(longest_ms)));
    }
    world_.network().heal();
    start_all();
    if (hubs_ > 2) hosts_[random_.below(hubs_)].kill();  // For good, even if others have joined through it.
  }

  // Waits for a silent link, a silent dial and the longest pause, twice. Then the links must stay as they
  // are.
  void expect_all_links() {
    world_.pass_time(std::chrono::seconds(60));
    const std::uint64_t connections = world_.network().connections();
    world_.pass_time(std::chrono::seconds(30));
    EXPECT_EQ(world_.network().connections(), connections) << "nodes go on making links";
    const auto running_hubs = static_cast<std::size_t>(
        std::ranges::count_if(hosts_, [](const Host& each) { return each.runs() && each.kind().is_hub; }));
    for (Host& host : hosts_)
      if (host.runs()) expect_links(host, host.kind().is_hub ? running_hubs - 1 : 2);
  }

 private:
  static constexpr std::size_t devices = 4;

  void start(std::size_t n) {
    Host::Plan plan{.node = {.cluster = "test", .insecure_plaintext = true}};
    plan.node.rebalance_interval = {};  // Switches make links, too.
    if (n < hubs_) plan.node.listen = "0.0.0.0:7946";
    (n < hubs_ ? plan.node.join : plan.node.attach).push_back(seeds_[n]);
    ASSERT_TRUE(hosts_[n].start(plan));
    const auto bootstrap = [](Replica& /*replica*/, Node& node) { return node.bootstrap().has_value(); };
    ASSERT_TRUE(n > 0 || hosts_[n].call(bootstrap));
  }
  void start_all() {
    for (std::size_t n = 0; n < hosts_.size(); ++n)
      if (!hosts_[n].is_on()) start(n);
  }
  void reset_connections(Host& host) {
    host.call([this](Replica& /*replica*/, Node& /*node*/) {
      world_.network().reset_connections(virt::Scheduler::get().process());
    });
  }

  static void expect_links(Host& host, std::size_t count) {
    std::set<std::string> hubs;
    std::size_t active = 0;
    for (const PeerState& peer : host.call([](Replica& /*replica*/, Node& node) { return node.peers(); })) {
      if (peer.state != PeerState::State::connected || peer.role == PeerState::Role::device) continue;
      EXPECT_TRUE(hubs.insert(peer.store).second) << host.name() << " has two links to " << peer.address;
      if (peer.role == PeerState::Role::hub) ++active;
    }
    EXPECT_EQ(hubs.size(), count) << host.name();
    EXPECT_EQ(active, host.kind().is_hub ? count : 1) << host.name();
  }

  Random random_;
  Folder folder_{virt::place_for_files()};
  virt::World world_;
  const std::size_t hubs_;  // The first hosts are hubs, and the others are devices.
  std::deque<Host> hosts_;
  std::vector<std::string> seeds_;
};

TEST(Links, AreCompleteAfterAnyFaults) {
  for (std::uint64_t seed = 1; seed <= 1 + scaled(8) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    LinkedHosts hosts(seed);
    hosts.expect_all_links();
    hosts.cause_faults();
    hosts.expect_all_links();
  }
}

}  // namespace
}  // namespace syncline::lives
