// What the handles of syncline.h contain, if several sources use them.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

#include "bindings/call.h"
#include "bindings/log_watchers.h"
#include "bindings/parts.h"
#include "bindings/type_checks.h"
#include "calls/open_calls.h"
#include "store/core/operations/positions.h"
#include "store/lease.h"
#include "store/replica.h"

struct sl_replica {
  // Nodes and links share the replica, because a garbage collector frees handles in any order.
  std::shared_ptr<syncline::Replica> replica;
  std::shared_ptr<syncline::bindings::LogWatchers> log;
  syncline::operations::Positions positions{};
  syncline::document::Integers integers{};
  std::shared_ptr<syncline::calls::OpenCalls> open_calls = std::make_shared<syncline::calls::OpenCalls>();
  syncline::bindings::Parts<syncline::Node> nodes{};
  syncline::bindings::Parts<syncline::Tables> tables{};
  std::once_flag shutdown{};
};

struct sl_keyspace {
  syncline::Keyspace keyspace;
  syncline::operations::Positions positions{};  // Those of its replica.
  syncline::document::Integers integers{};      // Those of its replica.
  syncline::bindings::TypeChecks type_checks{};
};

struct sl_node {
  std::shared_ptr<syncline::Replica> replica;
  std::shared_ptr<syncline::Node> node;  // Calls by id share it while they run.
  std::uint64_t id;
};

struct sl_tables {
  // Live queries share the tables, and these keep their replica.
  std::shared_ptr<syncline::Tables> tables;
  std::uint64_t id;
};

struct sl_subscription {
  std::shared_ptr<void> source{};  // The tables of a live query, which stay open for it.
  syncline::Subscription subscription;
};

struct sl_lease {
  syncline::Lease lease;
};

namespace syncline::bindings {

// These return the object behind a handle. They refuse null.
inline Replica& unwrap(sl_replica* replica) { return *required(replica, "replica").replica; }
inline Keyspace& unwrap(sl_keyspace* keyspace) { return required(keyspace, "keyspace").keyspace; }

// Calls look(Reader&) by detail::read_repeatable(). A read that has given up may seem to lack an element, so
// its refusals don't count.
template <class Look>
void read_repeatable(sl_keyspace* keyspace, const Look& look) {
  take(detail::read_repeatable(unwrap(keyspace), [&look](Reader& reader) {
    try {
      look(reader);
    } catch (...) {
      if (!reader.error()) throw;
    }
  }));
}

// These return what a call through this handle works on.
inline calls::Target target_of(sl_replica* replica) {
  return {.replica = &unwrap(replica), .positions = replica->positions};
}
inline calls::Target target_of(sl_keyspace* keyspace) {
  return {.keyspace = unwrap(keyspace), .positions = keyspace->positions};
}
inline calls::Target target_of(sl_node* node) { return {.node = required(node, "node").node.get()}; }
inline calls::Target target_of(sl_tables* tables) {
  return {.tables = required(tables, "tables").tables.get(), .owner = tables->tables};
}

// Begins a watch of the table that calls `notify`.
void subscribe(const calls::CallSpec& spec, const calls::Call& watch, sl_watcher notify, void* context,
               sl_subscription** subscription);

// Does what sl_write_as() says.
Result<void> name_device(Replica& device, const std::string& cluster, const std::string& name);

}  // namespace syncline::bindings
