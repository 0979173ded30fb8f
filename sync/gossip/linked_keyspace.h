// A keyspace that both ends of a link serve. All parts of its gossip work with this.
//
// Internal to sync/.
#pragma once

#include <cstdint>

#include "sync/gossip/border.h"
#include "sync/gossip/listener.h"
#include "sync/link/actor_names.h"
#include "sync/link/link_context.h"

namespace syncline {

struct LinkedKeyspace {
  LinkedKeyspace(LinkContext& on, OpenKeyspace& keyspace, GossipBorder& its_border,
                 GossipListener& its_listener, std::uint32_t its_number = 0, std::uint32_t its_index = 0)
      : link(on),
        state(keyspace),
        border(its_border),
        listener(its_listener),
        number(its_number),
        index(its_index),
        names(keyspace, on.options.actors_named, on.stranger_total) {}

  // Makes the session look for something to send in this keyspace.
  void wake() const { link.agenda.call(number); }

  LinkContext& link;           // The outbox, the options and the timers that all keyspaces of the link share.
  OpenKeyspace& state;         // Our replica: its leaves, version vector, digests and log of deltas.
  GossipBorder& border;        // Answers all questions that aren't about gossip.
  GossipListener& listener;    // Hears what has happened.
  const std::uint32_t number;  // The link's number for the keyspace.
  const std::uint32_t index;   // What our messages call it.
  ActorNames names;            // The short numbers by which messages refer to actors.
};

}  // namespace syncline
