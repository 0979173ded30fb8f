#include "calls/table.h"

#include <algorithm>
#include <array>

#include "calls/features/data.h"
#include "calls/features/delivery.h"
#include "calls/features/edits.h"
#include "calls/features/files.h"
#include "calls/features/grants.h"
#include "calls/features/health.h"
#include "calls/features/node.h"
#include "calls/features/queries.h"
#include "store/core/async/shared_replica.h"

namespace syncline::calls {
namespace {

// These only build what description() prints. Members are set one by one, which compiles much faster.
Json described(std::string_view about) {
  Json json = Json::object();
  if (!about.empty()) json["about"] = about;
  return json;
}

Json described(const Parameter& parameter) {
  constexpr std::array kinds = {"keyspace", "node", "tables", "timeout", "string",
                                "version",  "bool", "count",  "integer", "json"};
  Json json;
  json["name"] = parameter.name;
  json["type"] = kinds.at(static_cast<std::size_t>(parameter.takes));
  if (!parameter.fallback.empty()) json["default"] = Json::parse(parameter.fallback);
  return json;
}

Json described(const Field& field) {
  Json json = described(field.about);
  const bool is_optional = field.name.ends_with('?');
  json["name"] = field.name.substr(0, field.name.size() - (is_optional ? 1 : 0));
  json["type"] = field.type;
  if (is_optional) json["optional"] = true;
  return json;
}

Json described(const CallSpec& call) {
  constexpr std::array kinds = {"answer", "wait", "watch"};
  Json json = described(call.about);
  json["kind"] = kinds.at(static_cast<std::size_t>(call.kind));
  json["result"] = call.result;
  json["arguments"] = Json::array();
  for (const Parameter& each : call.parameters) json["arguments"].push_back(described(each));
  return json;
}

}  // namespace

bool CallSpec::has(Takes takes) const {
  return std::ranges::find(parameters, takes, &Parameter::takes) != parameters.end();
}

const CallTable& CallTable::all() {
  static const CallTable* const table = [] {  // Threads may call while the process exits.
    auto* const made = new CallTable;
    add_data_calls(*made);
    add_delivery_calls(*made);
    add_edit_calls(*made);
    add_file_calls(*made);
    add_grant_calls(*made);
    add_health_calls(*made);
    add_node_calls(*made);
    add_query_calls(*made);
    add_tag_calls(*made);
    return made;
  }();
  return *table;
}

Result<const CallSpec*> CallTable::find(std::string_view name) const {
  if (const auto found = calls_.find(name); found != calls_.end()) return &found->second;
  return failure(Errc::invalid_argument,
                 "there is no call `" + std::string(name.substr(0, 200)) + "`: docs/calls.md lists all");
}

std::string CallTable::description() const {
  Json json;
  for (const auto& [name, call] : calls_) json["calls"][std::string(name)] = described(call);
  for (const auto& [name, record] : records_) {
    Json& shown = json["records"][std::string(name)] = described(record.about);
    for (const Field& field : record.fields) shown["fields"].push_back(described(field));
  }
  for (const auto& [name, choice] : choices_) {
    Json& shown = json["choices"][std::string(name)] = described(choice.about);
    shown["growing"] = choice.values == Values::growing;
    for (const std::string_view value : choice.names) shown["values"].push_back(value);
  }
  return dump_json(json);
}

void CallTable::record(std::string_view name, std::string_view about, std::initializer_list<Field> fields) {
  const bool is_new = records_.emplace(name, Record{about, fields}).second;
  SYNCLINE_ASSERT(is_new);
}

void CallTable::choice(std::string_view name, std::string_view about, Values values,
                       std::vector<std::string_view> names) {
  const bool is_new = choices_.emplace(name, Choice{about, values, std::move(names)}).second;
  SYNCLINE_ASSERT(is_new);
}

CallSpec& CallTable::add(CallSpec::Kind kind, const Signature& signature) {
  SYNCLINE_ASSERT(!calls_.contains(signature.name));
  CallSpec& spec = calls_[signature.name];
  spec = {kind, signature.name, signature.about, signature.parameters, signature.result};
  if (kind == CallSpec::Kind::wait) spec.parameters.push_back({"timeout_ms", Takes::timeout, "10000"});
  return spec;
}

std::function<PendingCall(const Call&, Done)> CallTable::in_turns(std::function<Answer(const Call&)> run) {
  return [run = std::move(run)](const Call& call, Done done) {
    const SharedReplica replica(call.replica());  // The caller's object may end before the turn comes.
    const auto work = [run, call, replica](std::chrono::milliseconds left) {
      return run(call.on(*replica, left));
    };
    return replica.begin_call<std::string>(std::move(done)).block(call.timeout(), work);
  };
}

}  // namespace syncline::calls
