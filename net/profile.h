// The profile for services: the options of instances that come and go, and of a lasting hub beside them.
// docs/operate/service.md takes such a service to production.
//
//   auto edge = syncline::start_instance({.cluster = "edge", .peers = {"peers.internal:7946"},
//                                         .listen = "0.0.0.0:7946", .secret = "cluster.secret"});
//   if (!edge || !edge->node.wait_until_ready(5min)) return 1;
//   serve(edge->replica);
//   return edge->node.stop_within(10s) ? 0 : 1;
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "../store/replica.h"
#include "node.h"

namespace syncline {

// All that a service says about itself. Give each instance and each lasting hub the same values.
struct ServiceProfile {
  std::string cluster{};  // See NodeOptions::cluster.
  // The names that list all instances and lasting hubs, also those that aren't ready, as "host:port".
  std::vector<std::string> peers{};
  std::string listen{};  // The address for peers, such as "0.0.0.0:7946".
  std::string secret{};  // The file of Security::secret. Only a cluster on loopback may do without.
  // A hub with a file keeps the data. An instance then never begins a cluster, but waits for that data.
  bool has_lasting_hub = false;
};

// What a profile stands for. The caller may change each option.
struct ProfileOptions {
  ReplicaOptions replica{};
  NodeOptions node{};
};

// Returns the options of a hub that keeps a service's data in the file at `path`. It holds all keyspaces, and
// keeps spare writers' ids. With an empty file, it waits for data, so call Node::bootstrap() once for a new
// cluster.
inline ProfileOptions lasting_hub_options(const ServiceProfile& profile, std::string path) {
  ProfileOptions options;
  options.replica.path = std::move(path);
  options.replica.hold = {""};
  options.node.cluster = profile.cluster;
  options.node.listen = profile.listen;
  options.node.join = profile.peers;
  options.node.security.secret = profile.secret;
  options.node.reuse_ids = true;
  options.node.bootstrap_after = NodeOptions::never;
  return options;
}

// Returns the options of an instance. It is an ephemeral hub in memory, holds all keyspaces, and reuses
// writers' ids. Without a lasting hub, it begins a cluster after it has found no data for 90 s. In that time,
// devices with an `idle_interval` of up to a minute bring what has outlived their hubs.
inline ProfileOptions instance_options(const ServiceProfile& profile) {
  ProfileOptions options = lasting_hub_options(profile, {});
  options.node.ephemeral = true;
  if (!profile.has_lasting_hub) options.node.bootstrap_after = std::chrono::seconds(90);
  return options;
}

// A replica and its running node.
struct ServiceInstance {
  Replica replica;
  Node node;
};

// Like start_instance(), with options that the caller has changed.
[[nodiscard]] inline Result<ServiceInstance> start_instance_with(ProfileOptions options) {
  Result<Replica> replica = Replica::open(std::move(options.replica));
  if (!replica) return tl::unexpected(std::move(replica.error()));
  Result<Node> node = Node::start(*replica, std::move(options.node));
  if (!node) return tl::unexpected(std::move(node.error()));
  return ServiceInstance{std::move(*replica), std::move(*node)};
}

// Opens a replica with instance_options(), and starts its node. Doesn't wait for any peer, so reads and
// writes fail with `no_peer` until Node::wait_until_ready() succeeds. That covers all keyspaces of the
// cluster, also those that the app opens later. Fails like Replica::open() and Node::start().
[[nodiscard]] inline Result<ServiceInstance> start_instance(const ServiceProfile& profile) {
  return start_instance_with(instance_options(profile));
}

}  // namespace syncline
