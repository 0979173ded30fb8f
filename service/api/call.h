// One request on its way through a handler. Each function throws a Refusal if the request doesn't fit.
#pragma once

#include "service/daemon/daemon.h"
#include "service/data/duration.h"
#include "service/data/key_form.h"
#include "service/data/operations.h"
#include "service/data/refusal.h"

namespace syncline::service {

inline constexpr std::string_view merge_patch_type = "application/merge-patch+json";
inline constexpr std::string_view json_patch_type = "application/json-patch+json";

struct Call {
  static constexpr milliseconds wait_max = std::chrono::minutes(10);

  Daemon& daemon;
  Caller caller;
  Request request;

  // Returns a parameter that the request must have.
  std::string required(std::string_view name) const {
    auto value = request.parameter(name);
    if (!value) throw invalid("the query needs the parameter " + std::string(name));
    return std::move(*value);
  }
  bool has(std::string_view name) const { return request.query.contains(name); }
  // Returns a parameter that is a number from 1 on.
  std::size_t count_of(std::string_view name) const {
    const std::string text = required(name);
    std::size_t count = 0;
    const char* const end = text.data() + text.size();
    if (std::from_chars(text.data(), end, count).ptr == end && count > 0) return count;
    throw invalid(fmt::format("{} takes a number from 1 on, not \"{}\"", name, text));
  }
  // Returns how long a parameter says to wait, or 5 s.
  milliseconds wait_of(std::string_view name) const {
    const std::string text = request.parameter(name).value_or("");
    const milliseconds wait = parse_duration(name, text.empty() ? "5s" : text);
    if (wait > wait_max) throw invalid(std::string(name) + " may be at most 10m: call again to wait longer");
    return wait;
  }
  // Returns the keyspace that the request names. Doesn't create it, so that reads can't use up keyspaces.
  Keyspace keyspace() const {
    const std::string name = required("keyspace");
    auto found = daemon.replica.find_keyspace(name);
    if (!found) throw missing_keyspace(name);
    return std::move(*found);
  }
  // Returns what judges the caller's writes in the request's keyspace, or null if no rule binds them.
  std::shared_ptr<const rules::WriteCheck> judge() const;
  // Returns the refusal for a keyspace that isn't here, with the reason if one is known.
  Refusal missing_keyspace(const std::string& name) const;
  // Returns a survey of the keyspaces that the caller may read; see Census::take().
  Survey survey(std::size_t devices) const;
  // Like survey(), but compares the keyspaces of devices one by one only if it must.
  Survey brief_survey() const;
  // Returns those of these keyspaces that begin with the request's prefix and that the caller may read.
  std::vector<std::string> readable(std::vector<std::string> names) const;
  // Returns reports on the bridges whose keyspaces the caller may read.
  std::vector<BridgeReport> bridges() const;
  // Returns reports on expiry in the keyspaces that the caller may read.
  std::vector<ExpiryReport> expiry_reports() const;
  // On a device, returns the states of the keyspaces that the caller may read.
  std::vector<Delivery> deliveries() const;
  // On a hub, returns the work that it refuses in those keyspaces. A user gets only the user's own.
  std::vector<RefusedWork> refused_work() const;
  bool may_see(const RefusedWork& refused) const;
};

inline Response json_response(const Json& json) { return {.body = json_text(json) + "\n"}; }
// Asks proxies to pass each event on at once. Otherwise nginx waits until its buffer is full.
inline Response event_response(std::shared_ptr<Stream> events) {
  return {.type = "text/event-stream", .headers = {{"X-Accel-Buffering", "no"}}, .stream = std::move(events)};
}
// Names only the first keys, because proxies limit the size of a header.
Json damage_to_json(const DamagedData& damage);
inline std::string digest_text(const Digest& digest) {
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

// The handlers, by the files that have them. service/router/ says which request each one gets. Those of
// writes only return what to write.

// documents.cc
Response get_documents(Call& call);
Operations write_document(Call& call);
// reads.cc
Response get_data(Call& call);
Response post_changes(Call& call);
Response get_events(Call& call);
// queries.cc
Response post_query(Call& call);
Response get_tables(Call& call);
// writes.cc
Operations write_key(Call& call);
Operations post_update(Call& call);
Response post_hold(Call& call);
Response delete_hold(Call& call);
// rights.cc
Response post_actor(Call& call);
Response get_rights(Call& call);
Response post_rights(Call& call);
Response post_take_over(Call& call);
// keyspace_care.cc
// Returns true if the request shall take effect, and false for a dry run.
bool is_meant(const Call& call, const std::string& subject);
// Returns whether the request has this parameter, which takes no value.
bool is_flag_set(const Call& call, std::string_view name);
// Returns the request's timeout, or else the time that another hub may need to check all data of this one.
milliseconds patience_to_prove(const Call& call);
// Throws a Refusal if a bridge of this daemon uses a keyspace that `is_dropped` accepts.
void check_no_bridge_uses(const Daemon& daemon, const std::function<bool(const std::string&)>& is_dropped);
Response post_fetch(Call& call);
Response post_drop(Call& call);
Response post_erase_by(Call& call);
Response post_start_over(Call& call);
Response post_give_up(Call& call);
// deliveries.cc
Response get_delivery(Call& call);
Response post_load(Call& call);
Response get_set_aside(Call& call);
Response post_set_aside(Call& call);
Response delete_set_aside(Call& call);
// rules_api.cc
Response get_may_write(Call& call);
Response post_rules_check(Call& call);
// operating.cc
Response get_members(Call& call);
Response post_members(Call& call);
Response post_voters(Call& call);
Response post_rejoin(Call& call);
Response change_address(Call& call);
Response get_nodes(Call& call);
Response put_tags(Call& call);
Response post_bootstrap(Call& call);
Response post_adopt(Call& call);
Response post_hand_over(Call& call);
Response post_leave(Call& call);
Response get_last_copies(Call& call);
Response post_reload(Call& call);
Response post_backup(Call& call);
Response post_purge(Call& call);
Response post_convert(Call& call);
// web_peer.cc
Response get_peer(Call& call);

}  // namespace syncline::service
