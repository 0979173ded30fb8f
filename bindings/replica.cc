// The C functions for a replica and its list of keyspaces.
#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/options.h"

using namespace syncline;
using namespace syncline::bindings;

namespace {

ReplicaOptions parse_replica_options(sl_text text) {
  ReplicaOptions options;
  std::string durability = "durable";
  Options given(text);
  given.read("path", options.path);
  given.read("durability", durability);
  given.read("memory_bytes", options.memory_bytes);
  given.read("commit_window_ms", options.commit_window);
  given.read("hold", options.hold);
  given.finish();
  if (durability == "relaxed") {
    options.durability = Durability::relaxed;
  } else if (durability != "durable") {
    refuse("there is no durability `" + durability + "`: choose durable or relaxed");
  }
  return options;
}

Json status_to_json(Replica& replica) {
  Json status = {{"id", replica.member_id()}, {"keyspaces", replica.keyspaces()}};
  status["members"] = Json::array();
  for (const Member& member : take(replica.members()))
    status["members"].push_back({{"id", member.id}, {"label", member.label}});
  const FileHealth health = replica.health();
  status["health"] = {{"pages", health.pages},
                      {"damaged_pages", health.damaged_pages},
                      {"quarantined", health.quarantined.size()}};
  const EngineMetrics metrics = replica.metrics();
  status["metrics"] = {{"changes_local", metrics.changes_local},
                       {"changes_remote", metrics.changes_remote},
                       {"commits_failed", metrics.commits_failed},
                       {"divergence_detected", metrics.divergence_detected}};
  status["notices"] = Json::array();
  for (const Notice& notice : replica.notices())
    status["notices"].push_back({{"keyspace", notice.keyspace}, {"detail", notice.detail}});
  return status;
}

}  // namespace

sl_code sl_open(sl_text options, sl_replica** replica) {
  return call([&] {
    sl_replica*& out = required(replica, "replica");
    out = new sl_replica{std::make_shared<Replica>(take(Replica::open(parse_replica_options(options))))};
  });
}

void sl_close(sl_replica* replica) { delete replica; }

sl_code sl_backup(sl_replica* replica, sl_text path) {
  return call([&] { take(unwrap(replica).backup(std::string(view(path)))); });
}

sl_code sl_purge(sl_replica* replica, uint64_t* changes_kept) {
  return call([&] {
    const syncline::Purged purged = take(unwrap(replica).purge());
    if (changes_kept != nullptr) *changes_kept = purged.changes_kept;
  });
}

sl_code sl_status(sl_replica* replica, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(dump(status_to_json(unwrap(replica))));
  });
}

sl_code sl_member(sl_replica* replica, sl_text id, sl_text label, int listed) {
  return call([&] {
    take(listed != 0 ? unwrap(replica).add_member(view(id), view(label))
                     : unwrap(replica).remove_member(view(id)));
  });
}

sl_code sl_keyspace_open(sl_replica* replica, sl_text name, sl_keyspace** keyspace) {
  return call([&] {
    sl_keyspace*& out = required(keyspace, "keyspace");
    const Keyspace opened = unwrap(replica).keyspace(view(name));
    take(opened.read([](Reader&) {}));  // A keyspace reports an invalid name only when it is used.
    out = new sl_keyspace{opened};
  });
}

void sl_keyspace_free(sl_keyspace* keyspace) { delete keyspace; }

sl_code sl_keyspace_drop(sl_replica* replica, sl_text name) {
  return call([&] { take(unwrap(replica).drop_keyspace(view(name))); });
}
