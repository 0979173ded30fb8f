// Handles the requests by which operators fetch keyspaces, and give up data.
//
// Each request that gives up data has a dry run, and otherwise must repeat the name of what it removes.
#include <algorithm>
#include <span>

#include "net/admission/entrance.h"
#include "net/crypto/identity.h"
#include "service/api/call.h"
#include "service/daemon/restore_steps.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/dropping/drop_admin.h"
#include "store/health/health_admin.h"
#include "store/upkeep/upkeep_admin.h"
#include "sync/transaction/erasing.h"

namespace syncline::service {
namespace {

constexpr std::size_t named_keyspaces_max = 100;  // An answer only counts further ones.
// A drop waits this long for the answers of hubs, and a millisecond for each keyspace.
constexpr milliseconds drop_patience{5'000};

bool belongs_to_other_group(Replica& replica, const std::string& name) {
  if (KeyspacePrefixes(replica.held_prefixes()).covers(name)) return false;
  const HealthFacts facts = HealthAdmin(replica).facts();
  return facts.is_hub &&
         (KeyspaceAdmin(replica).is_on_hub(name) || (facts.around && facts.around->held_apart.covers(name)));
}

Json loss_to_json(const UpkeepAdmin::Loss& loss) {
  Json json{{"unsound", loss.is_unsound},
            {"values", loss.leaves},
            {"values_lost", loss.leaves - std::min(loss.leaves, loss.readable)}};
  for (const auto& [key, last] : loss.ranges)
    json["ranges"].push_back({{"key", key}, {"last", last ? Json(*last) : Json()}});
  if (!loss.outdated.empty()) json["outdated"] = loss.outdated;
  if (!loss.from_peers.empty()) json["from_peers"] = loss.from_peers;
  return json;
}

// Returns the keyspace that the request names, if it is here and the caller may write to it.
std::string own_keyspace(const Call& call) {
  std::string name = call.required("keyspace");
  if (is_reserved(name)) throw invalid("keyspaces that begin with syncline. or votes/ are reserved");
  if (!call.caller.may(Access::write, name))
    throw Refusal(Errc::denied,
                  fmt::format("the policy doesn't let '{}' write \"{}\"", call.caller.proof.name, name));
  // A keyspace that was dropped before can still be given up, so that writes no longer wait for its data.
  Replica& replica = call.daemon.replica;
  if (call.has("last_copy") && call.has("really") && !KeyspaceAdmin(replica).check_whole(name))
    replica.keyspace(name);
  call.keyspace();
  return name;
}

// Returns the keyspace that the request names, or else all under its prefix that the caller may write to.
std::vector<std::string> own_keyspaces(const Call& call) {
  if (call.has("keyspace") && call.has("prefix")) throw invalid("give either a keyspace or a prefix");
  if (call.has("keyspace")) return {own_keyspace(call)};
  std::vector<std::string> names = call.readable(call.daemon.replica.keyspaces());
  std::erase_if(names, [&](const std::string& name) { return !call.caller.may(Access::write, name); });
  return names;
}

void log_removal(const Call& call, std::string_view text, Fields fields) {
  fields["by"] = call.request.is_local ? "the local socket" : call.caller.proof.name;
  call.daemon.replica.log(LogLevel::warning, text, {fields.begin(), fields.end()});
}

// Other errors promise that nothing has changed.
Refusal stopped_halfway(const Error& error, const std::string& keyspace) {
  return {500, "unknown",
          fmt::format("some keyspaces may be done, but \"{}\" failed ({}): repeat the request", keyspace,
                      error.detail)};
}

// ---- drop ----

struct Dropping {
  Keyspace keyspace;
  Version version;
  DropAdmin::Copies copies{};
  bool is_only_voter = false;
  std::size_t files = 0;

  bool loses_data() const {
    return is_only_voter || copies.has_last_files || (!copies.has_heir && (!version.empty() || files > 0));
  }
};

Dropping plan_drop(Replica& replica, const Keyspace& keyspace) {
  const std::string& name = keyspace.name();
  Dropping dropping{keyspace, keyspace.version()};
  dropping.copies = DropAdmin(replica).copies(name, dropping.version);
  for (const AttachmentStatus& file : replica.files().list(name)) dropping.files += file.is_readable ? 1 : 0;
  const std::vector<Voter> voters = replica.voting(name).voters;
  dropping.is_only_voter = std::any_of(voters.begin(), voters.end(),
                                       [](const Voter& each) { return each.state == Voter::State::self; });
  if (dropping.is_only_voter && voters.size() > 1)
    throw Refusal(
        409, "voter",
        fmt::format("this daemon votes in \"{}\": first name other voters with syncline voters", name));
  return dropping;
}

// Returns those that would lose data first.
std::vector<Dropping> plan_drops(Daemon& daemon, std::span<const std::string> names) {
  std::vector<Dropping> plan;
  for (const std::string& name : names)
    if (const auto keyspace = daemon.replica.find_keyspace(name))
      plan.push_back(plan_drop(daemon.replica, *keyspace));
  std::stable_partition(plan.begin(), plan.end(), [](const Dropping& each) { return each.loses_data(); });
  return plan;
}

Json drops_to_json(Daemon& daemon, const std::vector<Dropping>& plan) {
  Json rows = Json::array();
  for (const Dropping& each : std::span(plan).first(std::min(plan.size(), named_keyspaces_max))) {
    const KeyCount count = daemon.census.count_keys(each.keyspace);
    rows.push_back({{"name", member_name(each.keyspace.name())},
                    {"keys", count.keys},
                    {"more_keys", count.has_more},
                    {"copies", each.copies.hubs},
                    {"last_copy", each.loses_data()}});
    if (each.files > 0) rows.back()["files"] = each.files;
  }
  const auto last_copies =
      std::count_if(plan.begin(), plan.end(), [](const Dropping& each) { return each.loses_data(); });
  return {{"keyspaces", std::move(rows)}, {"keyspaces_total", plan.size()}, {"last_copies", last_copies}};
}

void report_drop(const Call& call, const std::string& name) {
  call.daemon.census.forget(name);
  log_removal(call, "dropped a keyspace", {{"keyspace", name}});
}

void give_up(const Call& call, const std::string& name) {
  Replica& replica = call.daemon.replica;
  Result<void> dropped;
  // The votes go first, so that the replica never votes without the data.
  if (is_agreed(name) && replica.find_keyspace(votes_about(name)))
    dropped = replica.drop_keyspace(votes_about(name));
  if (dropped) dropped = replica.drop_keyspace(name, {.last_copy = true});
  if (!dropped) throw stopped_halfway(dropped.error(), name);
  report_drop(call, name);
}

Refusal last_copy_refusal(const Dropping& dropping) {
  if (dropping.copies.has_last_files && dropping.copies.has_heir) {
    return {
        409, "last_copy",
        fmt::format("no other hub has all files of \"{}\": see syncline doctor on the other hubs, or give "
                    "up the files with --last-copy",
                    dropping.keyspace.name())};
  }
  const bool are_unfit = dropping.copies.hubs > 0 && !dropping.copies.has_heir;
  return {
      409, "last_copy",
      fmt::format("no connected hub could replace this copy of \"{}\": {}, or give up the data with "
                  "--last-copy",
                  dropping.keyspace.name(),
                  are_unfit ? "use a lasting hub of this release that stays, and let its --keyspaces cover it"
                            : "wait for syncline status --wait-equal")};
}

// Before it confirms, the other hub reads each leaf, and hashes each attached file, perhaps from a bucket.
milliseconds patience_to_drop(Replica& replica, const std::vector<std::string>& names) {
  constexpr std::uint64_t file_ms = 100, bytes_per_ms = 5'000, leaves_per_ms = 20;
  std::uint64_t total = names.size();
  for (const std::string& name : names) {
    total += DropAdmin(replica).copies(name, {}).leaves / leaves_per_ms;
    for (const AttachmentStatus& each : replica.files().list(name))
      if (each.is_readable) total += file_ms + each.file.size / bytes_per_ms;
  }
  return drop_patience + milliseconds(static_cast<std::int64_t>(total));
}

void drop_spare_copies(const Call& call, const std::vector<std::string>& names) {
  const Result<void> dropped =
      DropAdmin(call.daemon.replica).drop_copies(names, patience_to_drop(call.daemon.replica, names));
  if (!dropped) {
    const Error& error = dropped.error();
    if (error.code == Errc::aborted) throw Refusal(409, "changed", error.detail);
    if (error.code != Errc::no_peer && error.code != Errc::timeout)
      throw stopped_halfway(error, names.front());
    throw Refusal(409, "last_copy", error.detail + ": try again, or give up the data with --last-copy");
  }
  for (const std::string& name : names) report_drop(call, name);
}

// ---- erase by a name ----

bool has_written(const Keyspace& keyspace, const ActorPrefix& writers) {
  const Version version = keyspace.version();
  return std::any_of(version.entries().begin(), version.entries().end(),
                     [&](const Version::Entry& entry) { return writers.begins(entry.first); });
}

// Returns what Keyspace::erase_by() would return. It writes the same changes, and gives each one up.
Result<std::size_t> count_erasable(Keyspace& keyspace, const ActorPrefix& writers) {
  // Erasing reads the recent log, which an update doesn't wait for.
  if (const auto logs = keyspace.logged_changes_since(keyspace.version());
      !logs && logs.error().code == Errc::storage)
    return tl::unexpected(logs.error());
  std::size_t values = 0;
  for (Erasing erasing(writers); !erasing.finished();) {
    const auto tried = keyspace.update([&](Update& update) {
      values += erasing.write(update.leaves());
      update.abort();
    });
    if (!tried && tried.error().code != Errc::aborted) return tl::unexpected(tried.error());
  }
  return values;
}

// Refuses the daemon's own name, under which all callers of HTTP write.
bool is_connected_name(const Call& call, const std::string& name) {
  bool is_connected = false;
  for (const NodeInfo& node : call.daemon.node->nodes()) {
    if (node.name != name) continue;
    if (node.store == call.daemon.replica.member_id())
      throw invalid(fmt::format("'{}' is this daemon itself: run this on another hub", name));
    is_connected = true;
  }
  const std::vector<Survey::Peer> peers = call.daemon.census.take(*call.daemon.node, {}, 0).peers;
  return is_connected || std::any_of(peers.begin(), peers.end(), [&](const Survey::Peer& peer) {
           return peer.link.name == name && peer.link.state == PeerState::State::connected;
         });
}

void check_takes_removals(Replica& replica) {
  const Result<void> writable = replica.check_writable();
  if (!writable && writable.error().code != Errc::disk_full) or_refuse(writable);
}

}  // namespace

bool is_meant(const Call& call, const std::string& subject) {
  if (call.has("dry_run") == call.has("really"))
    throw invalid(fmt::format(
        "this removes data: pass dry_run to see what it would do, or really with the value \"{}\"", subject));
  if (call.has("really") && call.required("really") != subject)
    throw invalid(
        fmt::format("really must repeat \"{}\", but it is \"{}\"", subject, call.required("really")));
  return call.has("really");
}

bool is_flag_set(const Call& call, std::string_view name) {
  if (!call.request.parameter(name).value_or("").empty())
    throw invalid(fmt::format("the parameter {} takes no value", name));
  return call.has(name);
}

milliseconds patience_to_prove(const Call& call) {
  Replica& replica = call.daemon.replica;
  if (call.has("timeout")) return call.wait_of("timeout");
  return std::min(patience_to_drop(replica, replica.keyspaces()), Call::wait_max);
}

Refusal Call::missing_keyspace(const std::string& name) const {
  const Result<void> whole = KeyspaceAdmin(daemon.replica).check_whole(name);
  if (whole && belongs_to_other_group(daemon.replica, name))
    return {Errc::no_peer,
            fmt::format("other hubs replicate \"{}\": ask one of them, or run syncline fetch here", name)};
  const std::string reason = is_agreed(name)
                                 ? ": if it is new, an operator must run syncline voters KEYSPACE --found"
                             : whole ? ""
                                     : fmt::format(" ({})", whole.error().detail);
  return not_found(fmt::format("keyspace \"{}\" here{}", name, reason));
}

// The bridge would open the keyspace again, empty. An export would then remove all keys from its topic.
void check_no_bridge_uses(const Daemon& daemon, const std::function<bool(const std::string&)>& is_dropped) {
  const std::vector<std::string> held = daemon.replica.held_prefixes();
  const auto is_served = [&](const BridgeSettings& bridge, const std::string& name) {
    return bridge.judges(name) && std::any_of(held.begin(), held.end(), [&](const std::string& each) {
             return name.starts_with(each);
           });
  };
  for (const BridgeSettings& bridge : daemon.options.bridges.bridges) {
    const bool has_tables = bridge.kind.role == BridgeRole::tables;
    for (const std::string& name : has_tables ? daemon.replica.keyspaces() : bridge.keyspaces()) {
      if ((has_tables && !is_served(bridge, name)) || !is_dropped(name)) continue;
      throw Refusal(
          409, "bridge",
          fmt::format("a bridge uses \"{}\": first take it out of the configuration, and restart the daemon",
                      name));
    }
  }
}

Response post_fetch(Call& call) {
  Replica& replica = call.daemon.replica;
  const std::string name = call.required("keyspace");
  if (!replica.find_keyspace(name) || is_reserved(name)) {
    const std::vector<std::string> offered = call.daemon.offered();
    if (is_reserved(name) || !std::binary_search(offered.begin(), offered.end(), name))
      throw not_found("keyspace \"" + name + "\" that a connected peer offers");
    or_refuse(replica.keyspace(name).flush());
    call.daemon.journals.handle_created(name);
  }
  return json_response(Json::object());
}

Response post_drop(Call& call) {
  Daemon& daemon = call.daemon;
  const std::string subject = call.has("prefix") ? call.required("prefix") : call.required("keyspace");
  if (subject.empty()) throw invalid("the keyspace or the prefix must not be empty");
  const bool is_real = is_meant(call, subject);
  const std::vector<std::string> names = own_keyspaces(call);
  check_no_bridge_uses(daemon, [&](const std::string& name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  });
  const std::vector<Dropping> plan = plan_drops(daemon, names);
  if (plan.empty()) throw not_found("keyspace here that begins with \"" + subject + "\"");
  Json answer = drops_to_json(daemon, plan);
  answer["done"] = is_real;
  if (!is_real) return json_response(answer);
  const bool may_lose_data = is_flag_set(call, "last_copy");
  if (plan.front().loses_data() && !may_lose_data) throw last_copy_refusal(plan.front());
  check_takes_removals(daemon.replica);
  if (may_lose_data) {
    for (const Dropping& each : plan) give_up(call, each.keyspace.name());
    // Otherwise writes are sent to a lost hub until its next visit fails, which may take an hour.
    if (daemon.node) Entrance::of(*daemon.node).visit_hubs();
  } else {
    drop_spare_copies(call, names);
  }
  return json_response(answer);
}

Response post_erase_by(Call& call) {
  const std::string writer = call.required("name");
  if (writer.empty()) throw invalid("the name must not be empty");
  const bool is_real = is_meant(call, writer);
  const bool is_connected = is_connected_name(call, writer);
  const ActorPrefix writers = actors_of(call.daemon.options.node.cluster, writer);
  const std::vector<std::string> names = own_keyspaces(call);
  check_takes_removals(call.daemon.replica);
  Json rows = Json::array();
  std::size_t keyspaces = 0;
  std::size_t values = 0;
  for (const std::string& name : names) {
    auto keyspace = call.daemon.replica.find_keyspace(name);
    if (!keyspace || !has_written(*keyspace, writers)) continue;
    const auto erased = is_real ? keyspace->erase_by(writers) : count_erasable(*keyspace, writers);
    if (!erased && is_real) throw stopped_halfway(erased.error(), name);
    if (or_refuse(erased) == 0) continue;
    values += *erased;
    if (++keyspaces <= named_keyspaces_max)
      rows.push_back({{"name", member_name(name)}, {"values", *erased}});
    if (is_real)
      log_removal(call, "erased what a name wrote",
                  {{"name", writer}, {"keyspace", name}, {"values", std::to_string(*erased)}});
  }
  return json_response({{"done", is_real},
                        {"connected", is_connected},
                        {"keyspaces", std::move(rows)},
                        {"keyspaces_total", keyspaces},
                        {"values", values}});
}

Response post_start_over(Call& call) {
  Daemon& daemon = call.daemon;
  const bool is_real = is_meant(call, call.required("keyspace"));
  const std::string name = own_keyspace(call);
  if (is_agreed(name)) throw invalid("an agreed keyspace starts over with syncline rejoin");
  if (daemon.options.node.attach.empty())
    throw invalid(
        "only a device starts over, and this daemon is a hub: see syncline drop and syncline fetch");
  const StartOverOptions options{.force = is_flag_set(call, "force")};
  const std::string given_up =
      or_refuse(is_real ? daemon.replica.start_over(name, options) : daemon.replica.only_here(name));
  if (is_real) log_removal(call, "started a keyspace over", {{"keyspace", name}});
  return {.body = fmt::format("{{\"done\":{},\"given_up\":{}}}\n", is_real, given_up)};
}

Response post_give_up(Call& call) {
  Replica& replica = call.daemon.replica;
  if (call.has("commits") == call.has("keyspace")) throw invalid("name either a keyspace or commits");
  const FileHealth health = replica.health();
  if (call.has("commits")) {
    const bool is_real = !call.has("dry_run");
    if (is_real) or_refuse(replica.give_up_lost_commits());
    if (is_real) review_deletions(call.daemon);
    if (is_real && health.has_lost_commits) log_removal(call, "gave up lost commits", {});
    return json_response({{"done", is_real}, {"lost_commits", health.has_lost_commits}});
  }
  const bool is_real = is_meant(call, call.required("keyspace"));
  const std::string name =
      is_reserved(call.required("keyspace")) ? call.required("keyspace") : own_keyspace(call);
  const auto is_known = [&](const FileHealth& now) {
    return now.damaged_pages > 0 || std::ranges::binary_search(now.unsound, name) ||
           std::ranges::count(now.quarantined, name, &QuarantinedLeaf::keyspace) > 0;
  };
  Json answer{{"done", is_real}, {"keys", Json::array()}, {"unsound", false}};
  if (!is_known(health)) return json_response(answer);
  const UpkeepAdmin::Loss loss = or_refuse(UpkeepAdmin(replica).measure_loss(name));
  const FileHealth rest = replica.health();  // The store may have repaired itself.
  if (!is_known(rest)) return json_response(answer);
  Json& keys = answer["keys"];
  for (const QuarantinedLeaf& leaf : rest.quarantined)
    if (leaf.keyspace == name && (keys.empty() || keys.back() != leaf.key)) keys.push_back(leaf.key);
  if (is_real) {
    or_refuse(replica.give_up_damage(name));
    log_removal(call, "gave up damaged data", {{"keyspace", name}, {"keys", std::to_string(keys.size())}});
  }
  answer.update(loss_to_json(loss));
  if (std::ranges::binary_search(rest.unsound, name)) answer["unsound"] = true;
  return json_response(answer);
}

}  // namespace syncline::service
