// The C functions for a replica and its list of keyspaces.
#include "bindings/call.h"
#include "bindings/handles.h"
#include "bindings/json.h"
#include "bindings/options.h"
#include "net/names/users.h"
#include "query/tables.h"
#include "store/core/async/shared_replica.h"
#include "store/core/keyspaces/keyspace_admin.h"

using namespace syncline;
using namespace syncline::bindings;

namespace {

ReplicaOptions parse_replica_options(Options& given) {
  ReplicaOptions options = read_profile(given, false).replica;
  std::string durability = "durable";
  given.read("path", options.path);
  given.read("durability", durability);
  given.read("memory_bytes", options.memory_bytes);
  given.read("commit_window_ms", options.commit_window);
  given.read("hold", options.hold);
  given.read("judged", options.judged);
  given.read("files_folder", options.files.folder);
  given.read_wide("files_size_bytes", options.files.limits.file_bytes_max);
  given.read_wide("files_keyspace_bytes", options.files.limits.keyspace_bytes_max);
  given.read_wide("files_daily_bytes", options.files.limits.daily_bytes_max);
  given.read_wide("files_cache_bytes", options.files.limits.cache_bytes_max);
  given.read_wide("files_free_bytes", options.files.limits.disk_free_bytes_min);
  given.finish();
  if (durability == "relaxed") {
    options.durability = Durability::relaxed;
  } else if (durability != "durable") {
    refuse("there is no durability `" + durability + "`: choose durable or relaxed");
  }
  return options;
}

operations::Positions parse_positions(Options& given) {
  std::string unit = "code_points";
  given.read("positions", unit);
  if (unit != "code_points" && unit != "utf16")
    refuse("there are no positions `" + unit + "`: choose code_points or utf16");
  return unit == "utf16" ? operations::Positions::utf16 : operations::Positions::code_points;
}

const char* notice_name(Notice::Kind kind) {
  switch (kind) {
    case Notice::Kind::divergence_detected:
      return "divergence_detected";
    case Notice::Kind::repair_kept:
      return "repair_kept";
    case Notice::Kind::dot_reused:
      return "dot_reused";
    case Notice::Kind::amnesia:
      return "amnesia";
    case Notice::Kind::clock_drift:
      return "clock_drift";
    case Notice::Kind::store_copied:
      return "store_copied";
    case Notice::Kind::commit_failed:
      return "commit_failed";
    case Notice::Kind::early_dropped:
      return "early_dropped";
    case Notice::Kind::leaf_lost:
      return "leaf_lost";
    case Notice::Kind::leaf_mended:
      return "leaf_mended";
    case Notice::Kind::access_changed:
      return "access_changed";
    case Notice::Kind::delivery_lost:
      return "delivery_lost";
    case Notice::Kind::name_limited:
      return "name_limited";
    case Notice::Kind::change_refused:
      return "change_refused";
    case Notice::Kind::founded_twice:
      return "founded_twice";
    case Notice::Kind::evicted:
      return "evicted";
    case Notice::Kind::started_over:
      return "started_over";
    case Notice::Kind::work_moved:
      return "work_moved";
    case Notice::Kind::work_arrived:
      return "work_arrived";
    case Notice::Kind::work_returned:
      return "work_returned";
    case Notice::Kind::change_forbidden:
      return "change_forbidden";
    default:
      return "other";
  }
}

Json status_to_json(Replica& replica) {
  Json status = {{"id", replica.member_id()}, {"keyspaces", replica.keyspaces()}};
  status["members"] = Json::array();
  for (const Member& member : take(replica.members()))
    status["members"].push_back({{"id", member.id}, {"label", member.label}});
  const FileHealth health = replica.health();
  status["health"] = {{"pages", health.pages},
                      {"damaged_pages", health.damaged_pages},
                      {"quarantined", health.quarantined.size()},
                      {"migrated_percent", health.migrated_percent}};
  const EngineMetrics metrics = replica.metrics();
  status["metrics"] = {{"changes_local", metrics.changes_local},
                       {"changes_remote", metrics.changes_remote},
                       {"commits_failed", metrics.commits_failed},
                       {"divergence_detected", metrics.divergence_detected}};
  if (const auto count = replica.count_set_aside()) status["set_aside"] = *count;
  status["notices"] = Json::array();
  for (const Notice& notice : replica.notices())
    status["notices"].push_back(
        {{"kind", notice_name(notice.kind)}, {"keyspace", notice.keyspace}, {"detail", notice.detail}});
  return status;
}

}  // namespace

sl_code sl_open(sl_text options, sl_replica** replica) {
  return call([&] {
    sl_replica*& out = required(replica, "replica");
    Options given(options);
    std::string user;
    std::string cluster = "default";
    given.read("user", user);
    if (!user.empty()) given.read("cluster", cluster);
    if (!user.empty() && !is_user_id(user)) refuse("`user` must have " + std::string(user_id_rule));
    const operations::Positions positions = parse_positions(given);
    bool has_exact_integers = false;
    given.read("exact_integers", has_exact_integers);
    ReplicaOptions parsed = parse_replica_options(given);
    const auto log = std::make_shared<LogWatchers>();
    parsed.log = [log](LogLevel level, std::string_view text, const LogWatchers::Fields& fields) {
      log->write(level, text, fields);
    };
    auto opened = std::make_shared<Replica>(take(Replica::open(std::move(parsed))));
    // A full disk must not keep the user from reading.
    if (const auto named = user.empty() ? Result<void>() : name_device(*opened, cluster, name_of_user(user));
        !named && named.error().code != Errc::disk_full)
      take(named);
    log->stop_keeping();
    out = new sl_replica{std::move(opened), log, positions,
                         has_exact_integers ? document::Integers::exact : document::Integers::maybe_rounded};
  });
}

sl_code sl_watch_log(sl_replica* replica, sl_watcher notify, void* context, sl_subscription** subscription) {
  return call([&] {
    sl_subscription*& out = required(subscription, "subscription");
    required(notify, "notify");
    out = new sl_subscription{.subscription = required(replica, "replica").log->watch(notify, context)};
  });
}

void sl_close(sl_replica* replica) {
  if (replica != nullptr) catch_errors([&] { replica->open_calls->close(); });
  delete replica;
}

sl_code sl_shutdown(sl_replica* replica) {
  return call([&] {
    const SharedReplica shared(unwrap(replica));
    replica->open_calls->close();
    std::call_once(replica->shutdown, [&] {
      for (const auto& tables : replica->tables.all()) tables->close();
      shared.close_replica();
    });
  });
}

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
    const Keyspace opened = unwrap(replica).keyspace(name_view(name));
    take(KeyspaceAdmin::check_open(opened));  // A keyspace reports an invalid name only when it is used.
    out = new sl_keyspace{opened, replica->positions, replica->integers};
  });
}

void sl_keyspace_free(sl_keyspace* keyspace) { delete keyspace; }

sl_code sl_keyspace_drop(sl_replica* replica, sl_text name) {
  return call([&] { take(unwrap(replica).drop_keyspace(view(name))); });
}
