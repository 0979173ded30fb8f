#include "service/daemon/restore_steps.h"

#include <algorithm>
#include <mutex>
#include <set>
#include <vector>

#include "net/grants/grant_freshness.h"
#include "net/grants/grant_reader.h"
#include "net/grants/grant_service.h"
#include "net/peers/node_id.h"
#include "service/data/key_form.h"
#include "service/data/refusal.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/health/health_admin.h"
#include "store/upkeep/upkeep_admin.h"

namespace syncline::service {
namespace {

std::mutex noting_devices;       // Guards the notes that are lists.
std::mutex reviewing_deletions;  // Keeps an older verdict from reaching the replica last.

DeviceCopies copies_seen_with_more(Daemon& daemon) {
  std::vector<Stall> all = HealthAdmin(daemon.replica).stalls();
  for (const RefusedWork& each : daemon.replica.refused_work())
    if (each.obstacle == Obstacle::hub_lost_data || each.obstacle == Obstacle::log_lost)
      all.push_back({each.device, store_of(each.node), each.keyspace, PeerGap::Kind::ahead});
  DeviceCopies copies;
  for (const Stall& each : all)
    if (each.kind == PeerGap::Kind::ahead && !is_reserved(each.keyspace))
      copies.try_emplace({each.store, each.keyspace}, each);
  return copies;
}

// Each row of the note has the run that saw the copy, the device, its store, the keyspace and the access.
DeviceCopies copies_of_other_runs(const std::string& text, const std::string& run) {
  DeviceCopies copies;
  for (const Json& row : Json::parse(text, nullptr, false)) {
    const auto is_text = [](const Json& cell) { return cell.is_string(); };
    if (!row.is_array() || row.size() != 5 || !std::all_of(row.begin(), row.end(), is_text) || row[0] == run)
      continue;
    const auto cell = [&](std::size_t place) { return name_of(row[place].get<std::string>()).value_or(""); };
    copies[{cell(2), cell(3)}] = {cell(1), cell(2),           cell(3), PeerGap::Kind::ahead,
                                  {},      cell(4) == "read", false};
  }
  return copies;
}

// Removes the copies whose devices have shown that they have nothing more.
void remove_settled(Replica& replica, DeviceCopies& copies) {
  if (copies.empty()) return;
  KeyspaceAdmin(replica).for_each_session([&](const Session& session) {
    const std::string store = store_of(session.peer_node());
    for (auto each = copies.lower_bound({store, ""}); each != copies.end() && each->second.store == store;) {
      Stall& row = each->second;
      row.is_linked = row.peer == session.peer_name();
      const std::optional<PeerCopy> copy = session.peer_copy(row.keyspace);
      const bool is_settled = copy ? copy->equal : session.in_sync() && !session.peer_lists(row.keyspace);
      each = row.is_linked && is_settled ? copies.erase(each) : std::next(each);
    }
  });
}

// Tells the roles and invitations of the older copy from those that were made since the restore.
//
// A serial is the time of its change. But a clock may have been ahead before the restore, so the note lists
// the later serials that the copy already had.
class RestoreLine {
 public:
  RestoreLine(milliseconds time, const std::string& listed) : time_(time) {
    for (const Json& row : Json::parse(listed, nullptr, false))
      if (row.is_string()) ahead_.insert(row.get<std::string>());
  }
  // Returns a line that takes everything for old, and lists what is from `time` or later.
  static RestoreLine listing(milliseconds time) {
    RestoreLine line(time, "[]");
    line.is_listing_ = true;
    return line;
  }

  bool is_old(std::uint64_t serial, std::string_view key, std::string_view user = {}) {
    if (std::cmp_less(serial, time_.count())) return true;
    const std::string row = member_name(fmt::format("{} {} {}", serial, key, user));
    if (is_listing_) ahead_.insert(row);
    return ahead_.contains(row);
  }
  bool has_ahead() const { return !ahead_.empty(); }
  std::string listed() const { return Json(ahead_).dump(); }

 private:
  milliseconds time_;
  std::set<std::string> ahead_;
  bool is_listing_ = false;
};

// Lists the roles that no change has confirmed since the restore. Each of them may have been taken away.
Json old_roles_to_json(const Keyspace& grants, RestoreLine& restore) {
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
      if (!restore.is_old(entry.serial, key, user)) return true;
      newest = std::max(newest, entry.serial);
      if (!entry.role.empty() && ++total <= restore_rows_max)
        roles.push_back({{"keyspace", keyspace}, {"user", user}, {"role", entry.role}});
      return true;
    }));
  }
  if (restore.has_ahead()) newest = 0;  // The serials don't say when the copy was made.
  return {{"last_change", newest}, {"roles", std::move(roles)}, {"roles_total", total}};
}

// Lists the open invitations from before the restore. Each of them may have been used or revoked.
Json old_invitations_to_json(const Keyspace& grants, RestoreLine& restore, milliseconds now) {
  std::vector<std::string> keys;
  or_refuse(grants.for_each_key(granting::invitations, [&](std::string_view key, Type) {
    keys.emplace_back(key);
    return true;
  }));
  Json rows = Json::array();
  std::size_t total = 0;
  for (const std::string& key : keys) {
    const auto field = [&](std::string_view name) { return or_refuse(grants.map(key).find(name)); };
    const std::string hash = key.substr(granting::invitations.size());
    const std::string keyspace = granting::text_in(field("keyspace"));
    const auto deadline =
        or_refuse(grants.map(granting::key_of(granting::invitations_to, keyspace)).find(hash));
    if (restore.is_old(granting::number_in(field("serial")), key) &&
        std::cmp_greater(granting::number_in(deadline), now.count()) && ++total <= restore_rows_max)
      rows.push_back({{"keyspace", keyspace},
                      {"id", hash.substr(0, granting::invitation_id_digits)},
                      {"role", granting::text_in(field("role"))}});
  }
  return {{"invitations", std::move(rows)}, {"invitations_total", total}};
}

// Lists the serials from `time` on, unless that was done for this restore.
void note_serials_ahead(Daemon& daemon, milliseconds time) {
  const std::lock_guard lock(noting_devices);
  const RestoreNote note(daemon.options.folder);
  const auto hub = daemon.grants();
  if (!hub || !note.time_of(Restored::grants) || note.time_of(Restored::ahead)) return;
  const Keyspace grants = daemon.replica.keyspace(hub->report().keyspace);
  RestoreLine line = RestoreLine::listing(time);
  try {
    old_roles_to_json(grants, line);
    old_invitations_to_json(grants, line, time);
  } catch (const Refusal&) {
    return;  // The check of the data reports the damage.
  }
  note.set_text(Restored::ahead, line.listed());
}

}  // namespace

void review_deletions(Daemon& daemon) {
  if (!daemon.options.node.attach.empty()) return;
  const std::lock_guard lock(reviewing_deletions);
  const RestoreNote note(daemon.options.folder);
  std::string reason;
  if (note.is_open()) {
    reason =
        "this hub's restore is unfinished: see syncline restored, and end it with syncline restored --done";
  } else if (daemon.replica.health().has_lost_commits) {
    reason = "this hub has lost commits: let its peers connect, and run syncline give-up --commits";
  }
  // On error, the check of the store says why, and the next call tells the other hubs.
  static_cast<void>(UpkeepAdmin(daemon.replica).hold_deletions(std::move(reason)));
}

void recall_restore(Daemon& daemon) {
  const RestoreNote note(daemon.options.folder);
  if (!daemon.options.node.security.rules.empty() && note.time_of(Restored::data) &&
      !note.time_of(Restored::grants) && !note.time_of(Restored::emptied))
    granting::GrantFreshness::note_restore(daemon.replica);
}

void notice_restore(Daemon& daemon) {
  const RestoreNote note(daemon.options.folder);
  if (!daemon.options.node.attach.empty()) {
    note.remove(Restored::data);  // A device gets all that it lacks from its hubs.
    return;
  }
  if (const auto hub = daemon.grants(); hub && hub->report().state == GrantReport::State::alone) {
    // A lost vote shows a copy of the whole folder, also if an earlier start has found that and then failed.
    const bool may_be_old =
        note.time_of(Restored::data) || (daemon.replica.voting(hub->report().keyspace).lost_vote &&
                                         !daemon.replica.health().origin.lost_votes_unchanged);
    if (may_be_old && !note.time_of(Restored::grants)) begin_restore_of_grants(daemon);
  }
  note_serials_ahead(daemon, daemon.replica.now().wall);
  if (!note.is_open()) return;
  review_deletions(daemon);
  daemon.replica.log(LogLevel::warning, "this hub was restored: run syncline restored");
  // A hub without any of its files doesn't know that it had some. On error, the check of the data says why.
  static_cast<void>(
      daemon.waiting_workers.run([&daemon] { static_cast<void>(daemon.replica.files().search()); }));
}

void notice_forked_grants(Daemon& daemon, const Notice& notice) {
  if (notice.kind != Notice::Kind::dot_reused && notice.kind != Notice::Kind::divergence_detected) return;
  const auto hub = daemon.grants();
  if (!hub || notice.keyspace != hub->report().keyspace) return;
  RestoreNote(daemon.options.folder).doubt_grants();
  daemon.replica.log(LogLevel::error,
                     "two hubs had different grants, so removals may be undone: run syncline restored");
}

void note_devices_with_more(Daemon& daemon) {
  const RestoreNote note(daemon.options.folder);
  if (!note.is_open()) return;
  review_copies(daemon);
  note_serials_ahead(daemon, daemon.replica.now().wall);
}

bool is_restore_open(const Daemon& daemon) { return RestoreNote(daemon.options.folder).is_open(); }

DeviceCopies review_copies(Daemon& daemon) {
  static const std::string run = std::to_string(daemon.replica.now().wall.count());
  const std::lock_guard lock(noting_devices);
  const RestoreNote note(daemon.options.folder);
  DeviceCopies copies = copies_seen_with_more(daemon);
  if (!note.is_open()) return copies;
  const std::string text = note.text_of(Restored::devices);
  DeviceCopies earlier = copies_of_other_runs(text, run);
  std::erase_if(earlier, [&](const auto& each) { return copies.contains(each.first); });
  remove_settled(daemon.replica, earlier);
  copies.insert(earlier.begin(), earlier.end());
  Json rows = Json::array();
  for (const auto& [key, each] : copies) {
    if (rows.size() == restore_rows_max) break;
    rows.push_back(Json::array({earlier.contains(key) ? "" : run, member_name(each.peer), each.store,
                                member_name(each.keyspace), each.only_reads ? "read" : "write"}));
  }
  if (const std::string next = rows.dump(); next != text) note.set_text(Restored::devices, next);
  return copies;
}

void begin_restore_of_grants(Daemon& daemon) {
  const RestoreNote note(daemon.options.folder);
  note.doubt_grants();
  if (const auto time = note.time_of(Restored::grants)) note_serials_ahead(daemon, *time);
}

Json old_grants_to_json(Daemon& daemon, GrantService& hub, milliseconds restored_at) {
  const Keyspace grants = daemon.replica.keyspace(hub.report().keyspace);
  note_serials_ahead(daemon, daemon.replica.now().wall);
  RestoreLine line(restored_at, RestoreNote(daemon.options.folder).text_of(Restored::ahead));
  Json old = old_roles_to_json(grants, line);
  old.update(old_invitations_to_json(grants, line, daemon.replica.now().wall));
  return old;
}

void finish_restore(Daemon& daemon) {
  const RestoreNote note(daemon.options.folder);
  const std::lock_guard lock(noting_devices);
  for (const Restored subject :
       {Restored::data, Restored::grants, Restored::emptied, Restored::devices, Restored::ahead})
    if (!note.remove(subject))
      throw Refusal(Errc::storage, "the note of the restore can't be removed: check the data folder");
  review_deletions(daemon);
  HealthAdmin(daemon.replica).forget_unlinked_stalls();
  or_refuse(UpkeepAdmin(daemon.replica).end_holds_of_absent());
  daemon.replica.log(LogLevel::info, "the restore is finished");
}

}  // namespace syncline::service
