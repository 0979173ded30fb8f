// The profile for services: the options of instances that come and go, and of a lasting hub beside them.
// docs/operate/instances.md has the reasons.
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

}  // namespace syncline
