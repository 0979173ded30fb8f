// What a hub knows about the hubs to which it has no link on purpose.
#pragma once

#include "sync/names/keyspace_prefixes.h"

namespace syncline {

struct Surroundings {
  // This hub begins a cluster: the first address that it joins is its own, and no other hub exists.
  bool is_founder = false;
  bool has_parted = false;      // It has visited a hub with which it has nothing in common.
  KeyspacePrefixes held_apart;  // What such hubs hold, unless their last visit failed.
};

}  // namespace syncline
