// The waits and watches for data, and its caches; see docs/c.md.
#pragma once

#include "calls/place.h"
#include "calls/table.h"
#include "store/core/operations/json.h"
#include "store/core/operations/rights.h"

namespace syncline::calls {

inline std::string batch_json(const EventBatch& batch, const Events& events,
                              operations::Positions positions) {
  Json json;
  json["version"] = version_to_text(batch.version);
  json["local"] = batch.local;
  json["replayed"] = batch.replayed;
  if (batch.is_snapshot) json["snapshot"] = true;
  json["events"] = Json::array();
  for (const Event& event : events)
    json["events"].push_back(operations::event_to_json(event, operations::Dialect::library, positions));
  return dump_json(json);
}

inline std::string keys_json(const std::vector<std::string>& keys) {
  Json all = Json::array();
  for (const std::string& key : keys) all.push_back(value_to_json(key));
  return dump_json(all);
}

// Starts the call `watch`.
inline Result<Subscription> watch_changes(const Call& call, const Emit& emit) {
  const bool has_events = call.flag("events");
  const auto watcher = [emit, has_events, positions = call.positions()](const EventBatch& batch) {
    emit(batch_json(batch, has_events ? batch.events : Events(), positions));
  };
  if (!call.text("since").empty()) {
    if (!has_events)
      return failure(Errc::invalid_argument,
                     "a watch without events takes no `since`: read the keys instead");
    if (call.flag("or_snapshot"))
      return call.keyspace().watch_or_snapshot(call.text("prefix"), call.version("since"), watcher);
    return call.keyspace().watch(call.text("prefix"), call.version("since"), watcher);
  }
  // With a limit of 0, each change would wake the watchers of all prefixes.
  const WatchOptions only_keys{.leaves_max = 4'096, .needs_details = [](std::string_view) { return false; }};
  // Unlike a plain watch(), read_and_watch() reports a closed keyspace.
  return call.keyspace().read_and_watch(
      call.text("prefix"), [](Reader&) {}, watcher, has_events ? WatchOptions() : only_keys);
}

inline Error unknown_goal(const std::string& goal) {
  return {Errc::invalid_argument,
          "can't use `" + goal.substr(0, 200) + "`: pass here, durable, majority, all or stable"};
}

inline Result<void> wait_for_goal(const Call& call) {
  Keyspace data = call.keyspace();
  const Version version = call.version("version");
  const std::string& goal = call.text("goal");
  if (goal == "here") return data.wait_for(version, call.timeout());
  if (goal == "durable") return data.wait_for(version, call.timeout()).and_then([&] { return data.flush(); });
  if (goal == "stable") return data.wait_stable(version, call.timeout());
  if (goal != "majority" && goal != "all") return tl::unexpected(unknown_goal(goal));
  return data.confirm(version, goal == "all" ? Quorum::all() : Quorum::majority(), call.timeout())
      .map([](const Reached&) {});
}

inline PendingCall start_wait_for_goal(const Call& call, const Done& done) {
  const Keyspace data = call.keyspace();
  const Version version = call.version("version");
  const std::string& goal = call.text("goal");
  if (goal == "here") return data.wait_for_async(version, call.timeout(), done);
  if (goal == "durable") {
    return data.wait_for_async(version, call.timeout(), [data, done](const Result<void>& here) {
      here ? static_cast<void>(Keyspace(data).flush_async(done)) : done(here);
    });
  }
  if (goal == "stable") return data.wait_stable_async(version, call.timeout(), done);
  if (goal != "majority" && goal != "all") return done.fail(unknown_goal(goal));
  return data.confirm_async(
      version, goal == "all" ? Quorum::all() : Quorum::majority(), call.timeout(),
      [done](const Result<Reached>& reached) { done(reached.map([](const Reached&) {})); });
}

inline Quorum hubs_asked(const Call& call) {
  return Quorum::hubs(static_cast<std::size_t>(std::min<std::uint64_t>(call.count("hubs"), SIZE_MAX)));
}

inline Result<std::size_t> holders_of(const Result<Reached>& reached) {
  return reached.map([](const Reached& each) { return each.held_by; });
}

// Asks the peers for the rights that the call names. Their wait then ends with explain().
class RightsRequest {
 public:
  static Result<RightsRequest> send(const Call& call) {
    const std::int64_t amount = call.integer("amount");
    return path_from(call.json("place")).and_then([&](const operations::Path& path) {
      return operations::request_rights(call.keyspace(), path, amount)
          .map([&](const operations::BoundedView& counter) { return RightsRequest(path, counter, amount); });
    });
  }

  // Returns whether this replica can spend the amount.
  bool operator()(Reader& reader) const {
    const auto place = path_.to_read(reader);
    const auto self = reader.self();
    return amount_ <= 0 || (place && self && bounded_available(reader, Place::at(*place), *self) >= amount_);
  }
  Result<void> explain(const Result<void>& waited) const {
    if (waited || waited.error().code != Errc::timeout) return waited;
    return tl::unexpected(operations::too_few_rights(counter_, amount_));
  }

 private:
  RightsRequest(operations::Path path, operations::BoundedView counter, std::int64_t amount)
      : path_(std::move(path)), counter_(std::move(counter)), amount_(amount) {}

  operations::Path path_;
  operations::BoundedView counter_;
  std::int64_t amount_;
};

inline void add_data_calls(CallTable& table) {
  table.answer({"trim_memory", "Frees the caches, for a system that is low on memory.", {}},
               [](const Call& call) { return call.replica().trim_memory(); });
  table.answer({"keys_with_conflicts",
                "Returns the keys with a prefix whose documents have conflicts, sorted.",
                {open_keyspace, {"prefix", Takes::text, R"("")"}},
                "[string]"},
               [](const Call& call) {
                 return call.keyspace().keys_with_conflicts(call.text("prefix")).map(keys_json);
               });
  table.wait({"wait",
              "Waits until a version is `here`, `durable`, on a `majority`, on `all`, or `stable`.",
              {open_keyspace, {"version", Takes::version}, {"goal", Takes::text, R"("here")"}}},
             wait_for_goal, start_wait_for_goal);
  table.wait(
      {"confirm_hubs",
       "Waits until so many hubs besides this replica have a version, and returns how many do.",
       {open_keyspace, {"version", Takes::version}, {"hubs", Takes::count, "1"}},
       "integer"},
      [](const Call& call) {
        return holders_of(call.keyspace().confirm(call.version("version"), hubs_asked(call), call.timeout()));
      },
      [](const Call& call, const Done& done) {
        return call.keyspace().confirm_async(
            call.version("version"), hubs_asked(call), call.timeout(),
            [done](const Result<Reached>& reached) { done(holders_of(reached)); });
      });
  table.wait(
      {"catch_up", "Waits for what a majority of the members, or else the hub, has now.", {open_keyspace}},
      [](const Call& call) { return call.keyspace().catch_up(call.timeout()); },
      [](const Call& call, const Done& done) {
        return call.keyspace().catch_up_async(call.timeout(), done);
      });
  table.wait(
      {"rights_request",
       "Asks the peers once, and waits until this replica can spend the amount.",
       {open_keyspace, {"place", Takes::json}, {"amount", Takes::integer}}},
      [](const Call& call) {
        return RightsRequest::send(call).and_then([&](const RightsRequest& request) {
          return request.explain(call.keyspace().wait_until(request, call.timeout()));
        });
      },
      [](const Call& call, const Done& done) {
        const Result<RightsRequest> request = RightsRequest::send(call);
        if (!request) return done.fail(request.error());
        return call.keyspace().wait_until_async(
            *request, call.timeout(),
            [request, done](const Result<void>& waited) { done(request->explain(waited)); });
      });

  table.watch({"watch",
               "Reports each change under a prefix, from now on or after a version.",
               {open_keyspace,
                {"prefix", Takes::text, R"("")"},
                {"since", Takes::version, R"("")"},
                {"events", Takes::flag, "true"},
                {"or_snapshot", Takes::flag, "false"}},
               "object"},
              watch_changes);
  table.watch(
      {"watch_drop", "Reports each time that this replica drops the keyspace.", {open_keyspace}, "object"},
      [](const Call& call, const Emit& emit) {
        Subscription watch = call.keyspace().watch_drop([emit] { emit(R"({"dropped":true})"); });
        return call.living_keyspace().map([&](const Keyspace&) { return std::move(watch); });
      });
  table.watch(
      {"watch_presence", "Reports that what others show may have changed.", {open_keyspace}, "object"},
      [](const Call& call, const Emit& emit) {
        return call.living_keyspace().map(
            [&](Keyspace data) { return data.watch_presence([emit] { emit(R"({"presence":true})"); }); });
      });
}

}  // namespace syncline::calls
