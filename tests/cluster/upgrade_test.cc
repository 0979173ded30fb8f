// A cluster that goes on while its peers change to this version, one after the other.
//
// The variable SYNCLINE_EARLIER_PEER names the cluster_peer of an earlier version; tests/earlier_commit
// builds it. Without it, the peers restart with this version.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <deque>

#include "tests/cluster/peer.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

const std::string this_version = SYNCLINE_CLUSTER_PEER;

std::string earlier_version() {
  const char* const path = std::getenv("SYNCLINE_EARLIER_PEER");
  return path != nullptr ? path : this_version;
}

// Peers with stores. Each hub keeps its address when it starts again.
class Cluster {
 public:
  // Starts a hub and returns its address.
  std::string add_hub(int number, std::vector<std::string> options) {
    // Each hub has a host of its own, so nothing else takes its port while it is away.
    const std::string any_port = "127.0.0." + std::to_string(number + 1) + ":0";
    options.insert(options.end(), {"--listen", any_port});
    Peer& hub = add("hub" + std::to_string(number), earlier_version(), options);
    const std::string address = hub.answer();
    std::replace(hub.command().begin(), hub.command().end(), any_port, address);
    return address;
  }
  void add_device(int number, const std::string& hub) {
    const std::string name = "phone" + std::to_string(number);
    EXPECT_EQ(add(name, earlier_version(), {"--attach", hub}).answer(), "device");
  }
  Peers all() {
    Peers all;
    for (Peer& peer : peers_) all.push_back(&peer);
    return all;
  }

 private:
  Peer& add(const std::string& name, const std::string& version, std::vector<std::string> options) {
    options.insert(options.begin(), {version, "--store", folder_ / name});
    peers_.emplace_back(name, std::move(options)).start();
    return peers_.back();
  }

  const Folder folder_;
  std::deque<Peer> peers_;
};

TEST(Upgrade, OnePeerAfterTheOtherWhileAllWrite) {
  Cluster cluster;
  const std::string address = cluster.add_hub(1, {});
  for (const int number : {2, 3}) cluster.add_hub(number, {"--join", address});
  for (const int number : {1, 2, 3, 4}) cluster.add_device(number, address);
  const Peers all = cluster.all();
  tell(all, "hubs 2");  // Now each knows the addresses of all hubs.

  Names names;
  for (Peer* const peer : all) {
    add_names(all, names);
    peer->stop();
    Peers others = all;
    std::erase(others, peer);
    add_names(others, names);
    peer->command().front() = this_version;
    peer->start();
    ASSERT_NE(peer->answer(), "");
    add_names(all, names);
    expect_names(all, names);
  }
}

}  // namespace
}  // namespace syncline::test
