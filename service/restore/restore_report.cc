#include "service/restore/restore_report.h"

#include <algorithm>
#include <functional>
#include <set>
#include <span>
#include <string>

#include "net/grants/grant_generations.h"
#include "net/grants/grant_service.h"
#include "service/daemon/restore_steps.h"
#include "store/agreed/voter_admin.h"
#include "store/upkeep/upkeep_admin.h"

namespace syncline::service {
namespace {

std::vector<Stall> copies_with_more(const Call& call) {
  std::vector<Stall> shown;
  for (const auto& [_, each] : review_copies(call.daemon))
    if (call.caller.may(Access::read, each.keyspace)) shown.push_back(each);
  return shown;
}

std::vector<std::string> other_hubs_with_holds(Replica& replica) {
  std::vector<std::string> stores;
  // On error, the check of the data says why.
  if (const auto holds = UpkeepAdmin(replica).holds_of_others())
    for (const auto& [store, _] : *holds) stores.push_back(store);
  return stores;
}

std::set<std::string> addresses_of_other_hubs(const Daemon& daemon) {
  std::set<std::string> addresses;
  if (!daemon.node) return addresses;
  for (const NodeInfo& node : daemon.node->nodes())
    if (node.is_hub() && node.store != daemon.replica.member_id() && !node.address.empty())
      addresses.insert(node.address);
  return addresses;
}

// Makes this hub's copy the grants of all hubs, if `is_real`.
Response recover_grants(Call& call, GrantService& hub, bool is_real) {
  const milliseconds timeout = call.wait_of("timeout");
  const GrantReport before = hub.report();
  if (before.state == GrantReport::State::alone || hub.check_deciding(timeout))
    throw Refusal(409, name(Errc::aborted), "the grants need no recovery, because their voters can decide");
  or_refuse(VoterAdmin(call.daemon.replica).check_recovery(before.keyspace, milliseconds(0)));
  if (is_real) {
    begin_restore_of_grants(call.daemon);
    review_deletions(call.daemon);
    or_refuse(hub.recover(timeout));
  }
  return json_response({{"done", is_real}, {"keyspace", hub.report().keyspace}});
}

}  // namespace

Json origin_to_json(const StoreOrigin& origin) {
  return {{"verdict", to_string(origin.verdict)},
          {"evidence", to_string(origin.evidence)},
          {"what", describe(origin)}};
}

void diagnose_restore(const Call& call, std::vector<Remark>& found) {
  constexpr const char* advice =
      "To see what is left to do, run: syncline restored. Finish with: syncline restored --done";
  for (const std::string& store : other_hubs_with_holds(call.daemon.replica))
    found.push_back(
        {LogLevel::info,
         fmt::format("The hub with the store {} may have lost changes, so all hubs hold deletions back",
                     store),
         "Run syncline doctor there. If that hub is gone for good, run here: syncline restored --done"});
  const auto hub = call.daemon.grants();
  if (hub && hub->pauses_roles())
    found.push_back({LogLevel::warning, "The roles from before a restore are paused, so they give no access",
                     "Repeat the removals since the backup. Then run: syncline restored --confirm-roles"});
  const RestoreNote note(call.daemon.options.folder);
  if (note.time_of(Restored::emptied)) {
    found.push_back({LogLevel::warning,
                     "The store of this data folder was missing or empty, so the daemon began without data",
                     "Restore a backup, unless peers have the data. Finish with: syncline restored --done"});
  } else if (note.time_of(Restored::grants)) {
    found.push_back(
        {LogLevel::warning,
         "The grants were restored from an older copy, so removed users may have their roles again", advice});
  } else if (note.time_of(Restored::data)) {
    const bool is_declared = note.text_of(Restored::data) == to_string(StoreOrigin::Verdict::declared);
    found.push_back({LogLevel::info,
                     is_declared ? "This hub was declared as restored, and holds deletions back"
                                 : "This hub was restored from a backup, and holds deletions back",
                     advice});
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
  answer["origin"] = origin_to_json(call.daemon.replica.health().origin);
  for (const Stall& each : std::span(copies).first(std::min(copies.size(), restore_rows_max)))
    answer["devices"].push_back({{"device", each.peer},
                                 {"store", each.store},
                                 {"keyspace", member_name(each.keyspace)},
                                 {"connected", each.is_linked},
                                 {"only_reads", each.only_reads}});
  if (const auto others = other_hubs_with_holds(call.daemon.replica); !others.empty())
    answer["other_hubs"] = others;
  if (const auto others = addresses_of_other_hubs(call.daemon); !others.empty())
    answer["hubs_to_ask"] = others;
  const auto of_grants = note.time_of(Restored::grants);
  if (const auto time = of_grants ? of_grants : note.time_of(Restored::data))
    answer.update({{"restored", true}, {"time", time->count()}});
  if (const auto hub = call.daemon.grants(); hub && of_grants)
    answer["grants"] = old_grants_to_json(call.daemon, *hub, *of_grants);
  if (const auto hub = call.daemon.grants(); hub && hub->pauses_roles()) answer["roles_paused"] = true;
  return json_response(answer);
}

Response delete_restored(Call& call) {
  Daemon& daemon = call.daemon;
  const RestoreNote note(daemon.options.folder);
  // Without its vote, the hub would take itself for restored at its next start.
  if (const auto hub = daemon.grants(); hub && note.time_of(Restored::grants)) {
    or_refuse(hub->check_deciding(call.wait_of("timeout")));
    if (hub->pauses_roles())
      throw Refusal(
          409, name(Errc::aborted),
          "roles or invitations from before the restore are still paused: repeat the removals since the "
          "backup, and then add --confirm-roles, or call POST /v1/restored/roles first");
    or_refuse(hub->confirm_roles(call.caller.proof.name, call.wait_of("timeout")));
  }
  Json answer = Json::object();
  if (const auto hub = daemon.grants()) {
    if (const std::size_t users = hub->newer_entries().size(); users > 0) answer["dismissed_users"] = users;
    or_refuse(hub->dismiss_newer_entries(!note.is_open()));
  }
  finish_restore(daemon);
  return json_response(answer);
}

Response post_confirm_roles(Call& call) {
  const auto hub = call.daemon.grants();
  if (!hub) throw invalid("this daemon keeps no grants: use a hub whose rules have roles");
  or_refuse(hub->confirm_roles(call.caller.proof.name, call.wait_of("timeout")));
  return json_response(Json::object());
}

Response post_recover_grants(Call& call) {
  const auto hub = call.daemon.grants();
  if (!hub) throw invalid("this daemon keeps no grants: use a hub whose rules have roles");
  return recover_grants(call, *hub, is_meant(call, "grants"));
}

Response post_recover(Call& call) {
  const std::string keyspace = call.required("keyspace");
  const bool is_real = is_meant(call, keyspace);
  const auto hub = call.daemon.grants();
  if (hub && granting::first_generation_of(keyspace) == granting::first_generation_of(hub->report().keyspace))
    return recover_grants(call, *hub, is_real);
  if (!call.daemon.options.node.attach.empty())
    throw Refusal(Errc::denied, "this daemon is a device: recover the keyspace on a hub");
  if (!call.caller.may(Access::write, keyspace))
    throw Refusal(Errc::denied,
                  fmt::format("the policy doesn't let '{}' write \"{}\"", call.caller.proof.name, keyspace));
  Replica& replica = call.daemon.replica;
  const std::string known = call.keyspace().name();
  const milliseconds timeout = call.wait_of("timeout");
  const Result<void> done =
      is_real ? replica.recover(known, timeout) : VoterAdmin(replica).check_recovery(known, timeout);
  if (!done && done.error().code == Errc::aborted)
    throw Refusal(409, name(Errc::aborted), done.error().detail);
  or_refuse(done);
  if (is_real) call.daemon.journals.tick();  // Readers of events get a snapshot.
  return json_response({{"done", is_real}, {"keyspace", keyspace}});
}

}  // namespace syncline::service
