#include "store/delivery/only_here.h"

#include <algorithm>
#include <optional>
#include <set>

#include "fmt/core.h"
#include "store/core/json/json.h"
#include "store/core/links/hub_doubts.h"
#include "store/disk/leaf_group.h"
#include "store/reader.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/edits/edit_record.h"
#include "sync/tuning.h"

namespace syncline {
namespace {

std::optional<Version> version_of_hub(const Links& links, std::string_view name) {
  for (const auto& link : links.all()) {
    // peer_has() is false while the hub may have other changes under the dots of this device.
    if (!link->session || !link->session->is_to_active_hub() || !link->session->peer_has(name, {})) continue;
    if (const auto copy = link->session->peer_copy(name); copy && copy->version) return copy->version;
  }
  return std::nullopt;
}

// Returns the leaves that changes beyond the hub's version touched. Looks at each actor by itself, because
// the log may reach back far enough for some of them only.
std::vector<std::string> touched_beyond(const Engine& engine, const KeyspaceState& keyspace,
                                        const Version& hub) {
  const Version here = engine.version(keyspace);
  std::vector<Version::Entry> entries(here.entries().begin(), here.entries().end());
  std::vector<std::string> leaves;
  for (auto& [actor, counter] : entries) {
    if (counter <= hub.counter(actor)) continue;
    const std::uint64_t last = std::exchange(counter, hub.counter(actor));
    if (const auto touched = engine.touched_since(keyspace, Version::of(entries)))
      leaves.insert(leaves.end(), touched->begin(), touched->end());
    counter = last;
  }
  return leaves;
}

// Returns the keys with something that the active hub lacks, or else with changes that wait. While the
// hubs are in doubt, returns all keys.
std::set<std::string> keys_only_here(const WriteAccess& access, const Links& links, std::string_view name,
                                     Reader& reader) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  std::optional<Version> hub = version_of_hub(links, name);
  if (!hub) hub = access.engine().delivery_desk().delivered(*keyspace);
  if (const auto less = version_of_failing_hub(access.engine(), links, name); less && hub->includes(*less))
    hub = less;
  if (doubt_about_hubs(access.engine(), links, name, access.now()) != HubDoubt::none) hub.emplace();
  std::set<std::string> keys;
  const auto add_key_of = [&keys, is_judged = reader.is_judged()](std::string_view leaf) {
    if (is_judged && is_reserved_for_edits(leaf)) return;
    if (LeafGroup group; parse_group(leaf, group) != 0) keys.emplace(group.key);
  };
  for (const std::string& leaf : touched_beyond(access.engine(), *keyspace, *hub)) add_key_of(leaf);
  reader.scan({}, [&](std::string_view leaf, std::span<const LiveDotView> dots) {
    const auto is_new = [&](const LiveDotView& live) { return !hub->contains(live.dot); };
    if (std::any_of(dots.begin(), dots.end(), is_new)) add_key_of(leaf);
    return true;
  });
  return keys;
}

}  // namespace

Error no_keyspace_error(std::string_view name) {
  return {Errc::invalid_argument, fmt::format("there is no keyspace \"{}\" here", name)};
}

Result<std::string> read_only_here(const WriteAccess& access, Committer& committer, const Links& links,
                                   std::string_view name) {
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  if (keyspace == nullptr || is_local_keyspace(name)) return tl::unexpected(no_keyspace_error(name));
  const DeliveryTracker& tracker = access.engine().delivery_desk();
  const bool has_hub = (tracker.is_device(*keyspace) && tracker.has_met_hub(*keyspace)) ||
                       tuning_of(access.engine().options()).has_one_hub;
  if (!has_hub && !version_of_hub(links, name)) {
    return failure(
        Errc::no_peer,
        fmt::format("no hub has said what it has of \"{}\": connect this device, and try again", name));
  }
  if (const auto logs = committer.need_logs(access); !logs) return tl::unexpected(logs.error());
  Reader reader(access.engine(), *keyspace);
  std::string json = keys_to_json(reader, keys_only_here(access, links, name, reader));
  if (reader.error()) return tl::unexpected(*reader.error());
  return json;
}

Result<std::string> read_waiting_work(const WriteAccess& access, Committer& committer, const Links& links,
                                      std::string_view name) {
  if (const auto logs = committer.need_logs(access); !logs) return tl::unexpected(logs.error());
  const KeyspaceState& keyspace = *access.engine().find_keyspace(name);
  Reader scanner(access.engine(), keyspace);
  std::set<std::string> keys = keys_only_here(access, links, name, scanner);
  if (scanner.error() && scanner.error()->code != Errc::damaged) return tl::unexpected(*scanner.error());
  const auto is_damaged = [&](const std::string& key) {
    Reader one(access.engine(), keyspace);
    keys_to_json(one, {key});
    return one.error() && one.error()->code == Errc::damaged;
  };
  if (scanner.error()) std::erase_if(keys, is_damaged);
  Reader reader(access.engine(), keyspace);
  std::string json = keys_to_json(reader, keys);
  if (reader.error()) return tl::unexpected(*reader.error());
  return json;
}

}  // namespace syncline
