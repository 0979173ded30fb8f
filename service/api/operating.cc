// Handles the requests by which operators look after a cluster.
#include <absl/strings/escaping.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "net/admission/entrance.h"
#include "service/access/peer_port.h"
#include "service/api/backup_file.h"
#include "service/api/call.h"
#include "service/api/forwarding.h"
#include "service/daemon/restore_note.h"
#include "service/data/key_form.h"
#include "store/health/health_admin.h"
#include "store/health/lost_keys.h"

namespace syncline::service {
namespace {

// Sends a file. It stays readable after it was deleted.
class FileStream final : public Stream {
 public:
  explicit FileStream(const std::string& path) : file_(path, std::ios::binary) {}

  std::optional<std::string> poll() override {
    std::string part(std::size_t{256} * 1024, '\0');
    file_.read(part.data(), static_cast<std::streamsize>(part.size()));
    if (!file_ && !file_.eof()) throw Refusal(Errc::storage, "the backup can't be read");
    part.resize(static_cast<std::size_t>(file_.gcount()));
    return part.empty() ? std::nullopt : std::optional(std::move(part));
  }

 private:
  std::ifstream file_;
};

std::string ascii_text(const Json& json) { return json.dump(-1, ' ', true, Json::error_handler_t::replace); }

std::mutex backup_mutex;  // Guards the file of backup_file_in().

std::vector<ActorId> voters_in(const std::string& list) {
  std::vector<ActorId> voters;
  for (const auto digits : absl::StrSplit(list, ',')) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // Older Abseils lack the successor.
    const auto id = ActorId::from(absl::HexStringToBytes(digits));
#pragma GCC diagnostic pop
    if (!id || to_string(*id) != digits)
      throw invalid(fmt::format("\"{}\" isn't the id of a voter, which has 32 hexadecimal digits",
                                std::string(digits)));
    voters.push_back(*id);
  }
  return voters;
}

// The replica knows its limits only once it has met another hub. Until then, the daemon's own policy tells.
void check_may_change_members(const Daemon& daemon) {
  const Credentials::Files files = Entrance::of(*daemon.node).admission->credentials()->files();
  if (!files || files->identity().name.empty() || daemon.options.node.join.empty()) return;
  const std::string& name = files->identity().name;
  if (files->policy().check(name, true, members_keyspace).access == Access::carry) return;
  throw Refusal(Errc::denied, fmt::format("the policy doesn't let '{}' change the members: do it on a hub "
                                          "without limits, or give this hub carry in syncline.members",
                                          name));
}

Response last_copies_response(const Call& call, std::vector<LastCopy> copies) {
  // The list must not look empty, so it keeps the entries that the caller may not read.
  for (LastCopy& each : copies)
    if (call.caller.is_shut_out_of(each.keyspace))
      each = {{}, each.cause, "no other hub is known to keep a keyspace that you may not read", each.remedy};
  return {.body = fmt::format("{{\"last_copies\":{}}}\n", last_copies_json(copies))};
}

}  // namespace

Json damage_to_json(const DamagedData& damage) {
  constexpr std::size_t bytes_max = 3'000;
  Json first = Json::array();
  std::size_t bytes = 0;
  const auto add = [&](Json place) {
    bytes += ascii_text(place).size();
    if (bytes <= bytes_max) first.push_back(std::move(place));
  };
  for (const std::string& keyspace : damage.unsound) add({{"keyspace", keyspace}});
  for (const QuarantinedLeaf& leaf : damage.quarantined) {
    Json place{{"keyspace", leaf.keyspace}, {"key", leaf.key}};
    if (const auto last = last_key_of_block(leaf)) place["last"] = *last;
    add(std::move(place));
  }
  return {{"count", damage.unsound.size() + damage.quarantined.size()}, {"first", first}};
}

Response get_members(Call& call) {
  const std::vector<Member> listed = or_refuse(call.daemon.replica.members());
  std::vector<std::string> ids;
  ids.reserve(listed.size());
  for (const Member& member : listed) ids.push_back(member.id);
  const std::vector<Reach> reach = HealthAdmin(call.daemon.replica).reach(ids);
  Json members = Json::array();
  for (std::size_t i = 0; i < listed.size(); ++i) {
    const Member& member = listed[i];
    members.push_back({{"id", member.id},
                       {"label", call.caller.is_user() ? std::string() : member.label},
                       {"answered", member.self || !member.incarnations.empty()}});
    // A user must not learn who else is online.
    if (!call.caller.is_user()) members.back()["connected"] = member.self || reach[i].way != Reach::Way::none;
  }
  return json_response({{"self", call.daemon.replica.member_id()}, {"members", members}});
}

Response post_members(Call& call) {
  Replica& replica = call.daemon.replica;
  if (call.has("add") == call.has("remove"))
    throw invalid("the query needs either add or remove, with the id of a store");
  check_may_change_members(call.daemon);
  or_refuse(call.has("add")
                ? replica.add_member(call.required("add"), call.request.parameter("label").value_or(""))
                : replica.remove_member(call.required("remove")));
  return get_members(call);
}

Response post_voters(Call& call) {
  Replica& replica = call.daemon.replica;
  // No other voter has an id before the keyspace exists. So the request would fail after founding it.
  if (call.has("found") && call.has("set"))
    throw invalid("first create the keyspace with found, and then name its voters in a second request");
  if (call.has("found")) {
    const std::string keyspace = call.required("keyspace");
    const auto in_order = call.daemon.bridges.found(keyspace, call.wait_of("timeout"));
    or_refuse(in_order ? *in_order : replica.found(keyspace));
  }
  const std::string name = call.keyspace().name();
  const ActorId self = or_refuse(replica.voter_id(name));
  if (call.has("set"))
    or_refuse(replica.set_voters(name, voters_in(call.required("set")), call.wait_of("timeout")));
  Json voters = Json::array();
  for (const ActorId& voter : replica.voters(name)) voters.push_back(to_string(voter));
  return json_response({{"self", to_string(self)}, {"voters", voters}});
}

Response post_rejoin(Call& call) {
  const std::string name = call.required("keyspace");
  // The answer has the data.
  if (!call.caller.may(Access::write, name))
    throw Refusal(Errc::denied,
                  fmt::format("the policy doesn't let '{}' write \"{}\"", call.caller.proof.name, name));
  const std::string given_up = or_refuse(call.daemon.replica.rejoin(name));
  call.daemon.journals.tick();  // Readers of events get a snapshot.
  return {.body = R"({"given_up":)" + given_up + "}\n"};
}

Response change_address(Call& call) {
  Node& node = *call.daemon.node;
  const std::string address = call.required("address");
  if (call.request.method == "POST" && takes_no_peers(call.daemon.options))
    throw invalid(peers_need_secret("it would join " + address, "keep it a single hub").detail);
  or_refuse(call.request.method == "POST" ? node.join(address) : node.forget(address));
  return json_response(Json::object());
}

Response get_nodes(Call& call) {
  if (call.caller.is_user())
    throw Refusal(Errc::denied, "users may not list the nodes: use the token of a device");
  const std::string nodes = or_refuse(forward(call, "node_list"));
  return json_response({{"nodes", Json::parse(nodes)}});
}

Response put_tags(Call& call) {
  or_refuse(forward(call, "node_set_tags", {{"tags", parse_json(call.request.body)}}));
  return json_response(Json::object());
}

Response post_leave(Call& call) {
  const bool is_forced = is_flag_set(call, "force");
  auto left = call.daemon.begin_leaving(patience_to_prove(call), {.force = is_forced}, [&call] {
    return call.request.has_hung_up && call.request.has_hung_up();
  });
  if (!left && !is_forced && left.error().code != Errc::closed && left.error().code != Errc::unsupported)
    left.error().detail += "; to leave anyway, add --force";
  return last_copies_response(call, or_refuse(std::move(left)));
}

Response get_last_copies(Call& call) {
  return last_copies_response(call, or_refuse(call.daemon.replica.last_copies(patience_to_prove(call))));
}

Response post_bootstrap(Call& call) {
  Daemon& daemon = call.daemon;
  const bool has_begun = or_refuse(daemon.node->bootstrap());
  // Users can write only when the hub has its grants, too.
  const auto lacks_grants = [&] {
    const Result<void> ready = daemon.check_ready();
    return !ready && ready.error().code == Errc::no_peer;
  };
  const auto deadline = std::chrono::steady_clock::now() + 2 * Daemon::data_patience;
  while (has_begun && lacks_grants() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return json_response({{"began", has_begun}});
}

Response post_adopt(Call& call) {
  or_refuse(call.daemon.node->adopt(call.required("names"), call.required("keyspace")));
  return json_response(Json::object());
}

Response post_hand_over(Call& call) {
  const std::string prefix = call.required("prefix");
  const std::vector<std::string> held = call.daemon.replica.held_prefixes();
  check_no_bridge_uses(call.daemon, [&](const std::string& name) {
    const auto covers = [&](const std::string& each) { return name.starts_with(each); };
    return covers(prefix) && !is_agreed(name) && std::none_of(held.begin(), held.end(), covers);
  });
  const auto dropped = call.daemon.replica.hand_over(prefix, call.wait_of("timeout"));
  if (!dropped && dropped.error().code == Errc::invalid_argument)
    throw invalid(fmt::format(
        "this daemon still holds \"{}\": first restart it with --keyspaces that leave it out", prefix));
  return json_response({{"dropped", or_refuse(dropped)}});
}

Response post_reload(Call& call) {
  const auto lost = call.daemon.lost_roles();
  if (!call.has("dry_run")) or_refuse(call.daemon.reload());
  return json_response(or_refuse(lost).empty() ? Json::object() : Json{{"warnings", *lost}});
}

// The caller gets the bytes and names no path, because a daemon often may write only to its own folder.
Response post_backup(Call& call) {
  const Attachments files = call.daemon.replica.files();
  const auto has_files = [](const AttachmentReport& each) {
    return each.files + each.fetching + each.missing > 0;
  };
  const bool leaves_files_to_caller = is_flag_set(call, "without_files") || file_backups > 0;
  if (!leaves_files_to_caller && std::ranges::any_of(files.reports(), has_files))
    throw Refusal(409, name(Errc::aborted),
                  "this backup would omit the attached files: run syncline backup with --files, or pass "
                  "without_files");
  const std::string& folder = call.daemon.options.folder;
  if (!is_flag_set(call, "force") && RestoreNote(folder).time_of(Restored::emptied) &&
      HealthAdmin(call.daemon.replica).addresses().empty())
    throw Refusal(
        409, name(Errc::aborted),
        "this daemon has lost its store, so the backup would lack that data: restore one, or accept "
        "the loss with syncline restored --done");
  const std::lock_guard lock(backup_mutex);
  remove_backup_file(folder);
  const Subscription only_store = files.pause_deletion();
  Result<DamagedData> made =
      call.daemon.replica.checked_backup(backup_file_in(folder), {.force = is_flag_set(call, "force")});
  Response response{.type = "application/vnd.sqlite3",
                    .stream = std::make_shared<FileStream>(backup_file_in(folder))};
  remove_backup_file(folder);
  if (const DamagedData damage = or_refuse(std::move(made)); !damage.empty())
    response.headers.emplace_back("Syncline-Damage", ascii_text(damage_to_json(damage)));
  return response;
}

Response post_convert(Call& call) {
  const std::string format = call.required("format");
  if (format != "7") throw invalid("the format must be 7");
  const int before = call.daemon.replica.disk_format();
  or_refuse(call.daemon.replica.convert(std::stoi(format)));
  return json_response({{"before", before}, {"format", std::stoi(format)}});
}

Response post_purge(Call& call) {
  const std::lock_guard lock(backup_mutex);
  if (!call.daemon.options.folder.empty()) remove_backup_file(call.daemon.options.folder);
  const Purged purged = or_refuse(call.daemon.replica.purge());
  Json answer = {{"changes_kept", purged.changes_kept}};
  if (purged.hidden_kept > 0) answer["hidden_kept"] = purged.hidden_kept;
  if (purged.files_deleted + purged.files_kept > 0)
    answer.update({{"files_deleted", purged.files_deleted}, {"files_kept", purged.files_kept}});
  return json_response(answer);
}

}  // namespace syncline::service
