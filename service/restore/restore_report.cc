#include "service/restore/restore_report.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "net/grants/grant_reader.h"
#include "net/grants/grant_service.h"
#include "net/peers/node_id.h"
#include "service/restore/restore_note.h"
#include "store/keyspaces/keyspace_admin.h"

namespace syncline::service {
namespace {

using Restored = RestoreNote::Subject;

constexpr std::size_t restore_rows_max = 10'000;

// Returns the copies of devices that need an adoption.
std::vector<Stall> copies_with_more(const Call& call) {
  std::vector<Stall> all = call.daemon.prober.stalls();
  for (const RefusedWork& each : call.daemon.replica.refused_work())
    if (each.obstacle == Obstacle::hub_lost_data || each.obstacle == Obstacle::log_lost)
      all.push_back({each.device, store_of(each.node), each.keyspace, PeerGap::Kind::ahead});
  std::set<std::pair<std::string, std::string>> seen;
  std::erase_if(all, [&](const Stall& each) {
    return each.kind != PeerGap::Kind::ahead || is_reserved(each.keyspace) ||
           !call.caller.may(Access::read, each.keyspace) || !seen.emplace(each.store, each.keyspace).second;
  });
  return all;
}

// Lists the roles that no change has confirmed since `restored`. Each of them may have been taken away.
Json old_roles_to_json(const Keyspace& grants, milliseconds restored) {
  std::vector<std::string> keys;
  or_refuse(grants.for_each_key(granting::by_keyspace, [&](std::string_view key, Type) {
    keys.emplace_back(key);
    return true;
  }));
  Json roles = Json::array();
  std::size_t total = 0;
  std::uint64_t newest = 0;
  for (const std::string& key : keys) {
    const std::string keyspace = key.substr(granting::by_keyspace.size());
    if (or_refuse(grants.reg(granting::key_of(granting::deleted_keyspaces, keyspace)).value())) continue;
    or_refuse(grants.map(key).for_each({}, [&](std::string_view user, const Value& value) {
      const auto entry = granting::RoleEntry::from(value);
      if (std::cmp_greater_equal(entry.serial, restored.count())) return true;
      newest = std::max(newest, entry.serial);
      if (!entry.role.empty() && ++total <= restore_rows_max)
        roles.push_back({{"keyspace", keyspace}, {"user", user}, {"role", entry.role}});
      return true;
    }));
  }
  return {{"last_change", newest}, {"roles", std::move(roles)}, {"roles_total", total}};
}

// Throws a Refusal if a linked hub may have newer grants than this one.
void check_has_newest(Replica& replica, const std::string& keyspace) {
  const Version here = replica.keyspace(keyspace).version();
  bool lacks_some = here.empty();
  KeyspaceAdmin(replica).for_each_session([&](const Session& session) {
    const std::optional<PeerCopy> copy = session.peer_copy(keyspace);
    if (copy && !session.has_rival_order(keyspace))
      lacks_some = lacks_some || !copy->version || !here.includes(*copy->version);
  });
  if (lacks_some)
    throw Refusal(Errc::no_peer, "this hub doesn't have the newest grants: let it sync, or use another hub");
}

}  // namespace

void notice_restore(Daemon& daemon) {
  const RestoreNote note(daemon.options.folder);
  if (!daemon.options.node.attach.empty()) {
    note.remove(Restored::data);  // A device gets all that it lacks from its hubs.
    return;
  }
  if (const auto hub = daemon.grants(); hub && hub->report().state == GrantReport::State::alone) {
    // A lost vote shows a copy of the whole folder, too.
    const bool may_be_old =
        note.time_of(Restored::data) || daemon.replica.voting(hub->report().keyspace).lost_vote;
    if (may_be_old && !note.time_of(Restored::grants)) note.write(Restored::grants);
  }
  if (!note.time_of(Restored::data) && !note.time_of(Restored::grants)) return;
  daemon.replica.log(LogLevel::warning, "this hub was restored: run syncline restored");
  // A hub without any of its files doesn't know that it had some. On error, the check of the data says why.
  static_cast<void>(
      daemon.waiting_workers.run([&daemon] { static_cast<void>(daemon.replica.files().search()); }));
}

void diagnose_restore(const Call& call, std::vector<Finding>& found) {
  constexpr const char* advice =
      "To see what is left to do, run: syncline restored. Finish with: syncline restored --done";
  const RestoreNote note(call.daemon.options.folder);
  if (note.time_of(Restored::grants)) {
    found.push_back(
        {LogLevel::warning,
         "The grants were restored from an older copy, so removed users may have their roles again", advice});
  } else if (note.time_of(Restored::data)) {
    found.push_back({LogLevel::info, "This hub was restored from a backup", advice});
  } else {
    return;
  }
  std::vector<Stall> away = copies_with_more(call);
  std::erase_if(away, std::mem_fn(&Stall::is_linked));  // The check of the peers names these.
  if (away.empty()) return;
  found.push_back({LogLevel::warning,
                   fmt::format("{} is offline, and has changes in \"{}\" that this hub has lost",
                               away.front().peer, away.front().keyspace),
                   advice});
}

Response get_restored(Call& call) {
  const RestoreNote note(call.daemon.options.folder);
  const std::vector<Stall> copies = copies_with_more(call);
  Json answer = {{"restored", false}, {"devices", Json::array()}, {"devices_total", copies.size()}};
  for (const Stall& each : std::span(copies).first(std::min(copies.size(), restore_rows_max)))
    answer["devices"].push_back({{"device", each.peer},
                                 {"store", each.store},
                                 {"keyspace", member_name(each.keyspace)},
                                 {"connected", each.is_linked},
                                 {"only_reads", each.only_reads}});
  const auto of_grants = note.time_of(Restored::grants);
  if (const auto time = of_grants ? of_grants : note.time_of(Restored::data))
    answer.update({{"restored", true}, {"time", time->count()}});
  if (const auto hub = call.daemon.grants(); hub && of_grants)
    answer["grants"] = old_roles_to_json(call.daemon.replica.keyspace(hub->report().keyspace), *of_grants);
  return json_response(answer);
}

Response delete_restored(Call& call) {
  Daemon& daemon = call.daemon;
  const RestoreNote note(daemon.options.folder);
  // Without its vote, the hub would take itself for restored at its next start.
  if (const auto hub = daemon.grants(); hub && note.time_of(Restored::grants))
    or_refuse(hub->check_deciding(call.wait_of("timeout")));
  if (!note.remove(Restored::data) || !note.remove(Restored::grants))
    throw Refusal(Errc::storage, "the note of the restore can't be removed: check the data folder");
  daemon.prober.forget_unlinked();
  daemon.replica.log(LogLevel::info, "the restore is finished");
  return json_response(Json::object());
}

Response post_recover_grants(Call& call) {
  const auto hub = call.daemon.grants();
  if (!hub) throw invalid("this daemon keeps no grants: use a hub whose rules have roles");
  const bool is_real = is_meant(call, "grants");
  const milliseconds timeout = call.wait_of("timeout");
  const GrantReport before = hub->report();
  if (before.state == GrantReport::State::alone || hub->check_deciding(timeout))
    throw Refusal(409, name(Errc::aborted), "the grants need no recovery, because their voters can decide");
  check_has_newest(call.daemon.replica, before.keyspace);
  if (is_real) {
    RestoreNote(call.daemon.options.folder).write(Restored::grants);
    or_refuse(hub->recover(timeout));
  }
  return json_response({{"done", is_real}, {"keyspace", hub->report().keyspace}});
}

}  // namespace syncline::service
