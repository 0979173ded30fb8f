#include "service/data/document_operations.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "crdt/document/pointer.h"
#include "service/data/exact_json.h"
#include "service/data/sequence_actions.h"

namespace syncline::service {
namespace {

Action put_json(const Json& json) { return operations::PutJson{json_text(json), std::nullopt}; }
Action set_json(const Json& json) { return operations::SetJson{json_text(json)}; }
Action put_json_if_absent(const Json& json) { return operations::PutJsonIfAbsent{json_text(json)}; }
Action merge_json(const Json& json) { return operations::MergeJson{json_text(json)}; }
Action merge_existing_json(const Json& json) { return operations::MergeJson{json_text(json), true}; }
Action patch_json(const Json& json) { return operations::PatchJson{json_text(json)}; }

Action erase_json(const Json& json) {
  if (json != true) throw invalid(R"("erase" of a document takes true, and "pointer" names the place)");
  return operations::EraseJson{};
}

Action insert_json(const Json& json) {
  const document::JsonTree tree = parse_document(json_text(json));
  const document::JsonNode* const value = tree.root().member("value");
  const document::JsonNode* const at = tree.root().member("at");
  if (value == nullptr || tree.root().children().size() != (at == nullptr ? 1 : 2))
    throw invalid(R"("insert" must be like {"at":0,"value":"tea"})");
  return operations::InsertJson{
      at == nullptr ? std::nullopt : std::optional(position_in(parse_json(at->text()))),
      std::string(value->text())};
}

Action move_json(const Json& json) {
  if (!has_members(json, {"from", "to"})) throw invalid(R"("move" must be like {"from":2,"to":0})");
  return operations::MoveJson{position_in(json["from"]), position_in(json["to"])};
}

Action make_typed(const Json& json) {
  if (json == "text") return operations::MakeText{};
  if (json == "counter") return operations::MakeCounter{};
  throw invalid(R"("make" takes "text" or "counter")");
}

struct DocumentVerb {
  const char* name;
  Action (*parse)(const Json& argument);
};

constexpr std::array<DocumentVerb, 14> document_verbs = {{{"put", put_json},
                                                          {"set", set_json},
                                                          {"put_if_absent", put_json_if_absent},
                                                          {"merge", merge_json},
                                                          {"merge_existing", merge_existing_json},
                                                          {"patch", patch_json},
                                                          {"erase", erase_json},
                                                          {"insert", insert_json},
                                                          {"move", move_json},
                                                          {"make", make_typed},
                                                          {"splice", splice_text},
                                                          {"assign", assign_text},
                                                          {"mark", mark_text},
                                                          {"add", add_to_counter}}};

Action document_action(const Json& json) {
  if (has_members(json, {"document", "put", "base"}, {"pointer", "path", "identified_by", "whole", "ttl"}))
    return operations::PutJson{json_text(json["put"]), json_text(json["base"])};
  std::string known;
  for (const DocumentVerb& verb : document_verbs) {
    if (has_members(json, {"document", verb.name}, {"pointer", "path", "identified_by", "whole", "ttl"}))
      return verb.parse(json[verb.name]);
    known += fmt::format("{}, ", verb.name);
  }
  throw invalid(
      fmt::format(R"(beside "document" and "pointer", it needs one of these: {}put + base)", known));
}

}  // namespace

operations::Operation document_operation(operations::Path path, std::string pointer, Action action) {
  or_refuse(document::parse_pointer(pointer));
  return {std::move(path),
          {Type::document},
          std::move(action),
          operations::OtherTypes::refuse,
          std::move(pointer)};
}

void declare_whole(operations::Operation& operation, const Json& pointers) {
  const bool takes_value = std::visit(
                               [](const auto& action) {
                                 return requires { action.json; };
                               },
                               operation.action) &&
                           !std::holds_alternative<operations::PatchJson>(operation.action);
  if (!takes_value) throw invalid("whole is for a put, a set, a merge or an insert: leave it out");
  const auto is_string = [](const Json& each) { return each.is_string(); };
  if (!pointers.is_array() || !std::all_of(pointers.begin(), pointers.end(), is_string))
    throw invalid(R"(whole must be an array of pointers into the value, like ["/geo"])");
  for (const Json& pointer : pointers) {
    operation.whole.push_back(pointer.get<std::string>());
    or_refuse(document::parse_pointer(operation.whole.back()));
  }
}

operations::Operation typed_document_put(std::string key, std::string json) {
  return {operations::Path(std::move(key)),
          {Type::document},
          operations::PutJson{std::move(json), std::nullopt},
          operations::OtherTypes::replace};
}

operations::Operation document_operation(const Json& json) {
  Action action = document_action(json);
  const Json pointer = json.value("pointer", Json(""));
  if (!pointer.is_string()) throw invalid(R"("pointer" must be a string like "/lines/0")");
  const Json member = json.value("identified_by", Json(""));
  if (!member.is_string()) throw invalid(R"("identified_by" must be the name of a member, like "sku")");
  auto operation =
      document_operation(path_of("document", json), pointer.get<std::string>(), std::move(action));
  operation.identified_by = member.get<std::string>();
  if (json.contains("whole")) declare_whole(operation, json["whole"]);
  return operation;
}

}  // namespace syncline::service
