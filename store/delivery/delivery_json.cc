// Renders deliveries for HTTP, C, Python and JavaScript.
#include "store/core/json/json.h"
#include "store/core/reading/members.h"
#include "store/delivery.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {
namespace {

Json json_about(std::string_view keyspace, std::optional<Obstacle> obstacle, const std::string& rule) {
  Json json;
  json["cause"] = obstacle ? Json(cause_of(*obstacle)) : Json();
  json["reason"] = obstacle ? Json(reason_of(*obstacle)) : Json();
  if (!rule.empty()) json["reason"] = rule;
  json["remedy"] = obstacle ? Json(remedy_in(keyspace, *obstacle)) : Json();
  return json;
}

Json json_about(const PassProgress& progress) {
  constexpr std::string_view stages[] = {"receiving", "merging", "moving", "interrupted", "paused"};
  Json json;
  json["stage"] = stages[static_cast<std::size_t>(progress.stage)];
  json["bytes"] = progress.bytes;
  json["share"] = progress.share ? Json(*progress.share) : Json();
  json["problem"] = progress.problem ? Json(to_string(*progress.problem)) : Json();
  return json;
}

Json json_about(const Delivery& delivery) {
  constexpr std::string_view accesses[] = {"none", "read", "write", "carry"};
  Json json = json_about(delivery.keyspace, delivery.obstacle, delivery.rule);
  json["keyspace"] = delivery.keyspace;
  json["state"] = to_string(delivery.state);
  json["loaded"] = delivery.loaded;
  json["connected"] = delivery.connected;
  json["access"] = delivery.access ? Json(accesses[static_cast<std::size_t>(*delivery.access)]) : Json();
  json["progress"] = delivery.progress ? json_about(*delivery.progress) : Json();
  json["waiting"] = delivery.waiting;
  return json;
}

Json json_about(const SetAside& item) {
  Json json;
  json["id"] = item.id;
  json["keyspace"] = item.keyspace;
  json["time"] = item.time.count();
  json["cause"] = item.obstacle ? Json(cause_of(*item.obstacle)) : Json();
  json["reason"] = item.obstacle ? reason_of(*item.obstacle) : "no hub was known to have the changes";
  if (!item.rule.empty()) json["reason"] = item.rule;
  json["restorable"] = item.restorable;
  json["uncertain"] = item.uncertain;
  json["arrived"] = item.arrived;
  json["values"] = raw_json(item.values);
  for (const std::string& reference : item.files) json["files"].push_back(reference);
  if (item.lost_by_hub) json["lost_by_hub"] = true;
  return json;
}

Json json_about(const RefusedWork& work) {
  Json json = json_about(work.keyspace, work.obstacle, work.rule);
  json["device"] = work.device;
  json["store"] = member_id_of(work.node);
  json["keyspace"] = work.keyspace.empty() ? Json() : Json(work.keyspace);
  return json;
}

Json json_about(const LastCopy& copy) {
  Json json;
  json["keyspace"] = copy.keyspace;
  json["cause"] = to_string(copy.cause);
  json["reason"] = copy.reason;
  json["remedy"] = copy.remedy;
  return json;
}

Json json_about(const SyncProblem& problem) {
  Json json;
  json["kind"] = to_string(problem.kind);
  json["keyspace"] = problem.keyspace.empty() ? Json() : Json(problem.keyspace);
  json["cause"] = problem.obstacle ? Json(cause_of(*problem.obstacle)) : Json();
  json["reason"] = problem.reason;
  json["remedy"] = problem.remedy;
  return json;
}

template <class Item>
std::string json_about_all(std::span<const Item> items) {
  std::string text = "[";
  for (const Item& item : items) text.append(text.size() > 1 ? "," : "").append(dump_json(json_about(item)));
  return text + ']';
}

}  // namespace

std::string_view to_string(LastCopy::Cause cause) {
  constexpr std::string_view names[] = {"unsent",  "unconfirmed", "unheld",   "refused",
                                        "damaged", "files",       "set_aside"};
  return names[static_cast<std::size_t>(cause)];
}

std::string_view to_string(SyncProblem::Kind kind) {
  constexpr std::string_view names[] = {"storage", "login", "delivery", "files", "set_aside"};
  return names[static_cast<std::size_t>(kind)];
}

std::string summary_json(const SyncSummary& summary) {
  Json json;
  json["safe"] = summary.safe;
  json["current"] = summary.current;
  json["current_at"] = summary.current_at ? Json(summary.current_at->count()) : Json();
  json["problems"] = raw_json(json_about_all(std::span(summary.problems)));
  return dump_json(json);
}

std::string delivery_json(const Delivery& delivery) { return dump_json(json_about(delivery)); }
std::string delivery_json(std::span<const Delivery> deliveries) { return json_about_all(deliveries); }
std::string set_aside_json(std::span<const SetAside> items) { return json_about_all(items); }
std::string last_copies_json(std::span<const LastCopy> copies) { return json_about_all(copies); }
std::string refused_work_json(std::span<const RefusedWork> refusals) { return json_about_all(refusals); }

}  // namespace syncline
