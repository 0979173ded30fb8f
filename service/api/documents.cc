// Handles /v1/documents, which takes and returns the JSON of a document itself.
#include <absl/strings/ascii.h>

#include <optional>
#include <string>
#include <utility>

#include "crdt/document/pointer.h"
#include "service/api/call.h"
#include "service/api/reads.h"
#include "service/api/writes.h"
#include "service/data/document_operations.h"
#include "service/data/exact_json.h"
#include "store/core/operations/json.h"
#include "store/disk/leaf_group.h"

namespace syncline::service {
namespace {

void refuse_parameters(const Call& call, std::initializer_list<const char*> names, const char* reason) {
  for (const char* const name : names)
    if (call.has(name)) throw invalid(fmt::format("the parameter {} {}", name, reason));
}

// What a reader found of one document.
struct DocumentReading {
  std::string tag;
  std::optional<std::string> body;
  std::vector<Type> types;  // Those of the key. Only set if there is no body.
};

Response get_document(const Call& call, const std::string& key) {
  refuse_parameters(call, {"prefix", "after", "limit"}, "is for pages, so it can't stand beside key");
  if (call.has("conflicts")) refuse_parameters(call, {"spans"}, "can't stand beside conflicts");
  const std::string pointer = call.request.parameter("pointer").value_or("");
  or_refuse(document::parse_pointer(pointer));
  DocumentReading read;
  or_refuse(keyspace_to_read(call).read([&](Reader& reader) {
    const auto place = reader.doc(key).at(pointer);
    const auto conflicts = call.has("conflicts") ? place.conflicts() : std::vector<DocumentConflict>();
    if (conflicts.empty() && !place.exists()) {
      read.types = types_at(reader, key);
      return;
    }
    read.tag = key_tag(reader, key);
    if (!read.tag.empty() && has_tag(call, read.tag)) {
      read.body.emplace();
    } else if (call.has("conflicts")) {
      read.body = json_text({{"conflicts", conflicts_to_json(conflicts, operations::Dialect::http)}});
    } else if (call.has("spans")) {
      read.body = json_text({{"spans", for_javascript(operations::spans_to_json(place.text().spans()))}});
    } else {
      read.body = place.json();
    }
  }));
  if (read.body && read.tag.empty()) return tagged_by_body(call, *read.body);  // The document is erased.
  if (read.body) return tagged(call, read.tag, [&] { return *std::move(read.body); });
  if (read.types.empty()) throw not_found(fmt::format("document \"{}\"", key));
  if (std::ranges::count(read.types, Type::document) > 0)
    throw not_found(fmt::format("place {} in the document \"{}\"", pointer, key));
  throw Refusal(Errc::wrong_type,
                fmt::format("\"{}\" has the type {}, not document: read it with syncline get, or at /v1/data",
                            key, type_name(read.types.front())));
}

Response get_keys_with_conflicts(const Call& call) {
  refuse_parameters(call, {"after", "limit"}, "is for pages, so it can't stand beside conflicts");
  const std::string prefix = call.request.parameter("prefix").value_or("");
  Json keys = Json::array();
  for (const std::string& key : or_refuse(keyspace_to_read(call).keys_with_conflicts(prefix)))
    keys.push_back(member_name(key));
  return tagged_by_body(call, json_text({{"keys", std::move(keys)}}));
}

Action put_action(const Call& call) {
  const document::JsonTree tree = parse_document(call.request.body);
  if (!call.has("base")) return operations::PutJson{std::string(tree.root().text()), std::nullopt};
  const document::JsonNode* const base = tree.root().member("base");
  const document::JsonNode* const value = tree.root().member("value");
  if (!call.required("base").empty() || base == nullptr || value == nullptr ||
      tree.root().children().size() != 2)
    throw invalid(R"(the parameter base takes no value, and needs a body like {"base":OLD,"value":NEW})");
  return operations::PutJson{std::string(value->text()), std::string(base->text())};
}

Action patch_action(const Call& call) {
  const std::string_view header = call.request.header("content-type");
  std::string type = absl::AsciiStrToLower(std::string(header.substr(0, header.find(';'))));
  absl::StripAsciiWhitespace(&type);
  const bool is_merge = type == merge_patch_type;
  // Clients send these by default. They say nothing, but an object can't be a JSON Patch.
  const bool is_vague =
      type.empty() || type == "application/json" || type == "application/x-www-form-urlencoded";
  if (is_merge || is_vague || type == json_patch_type) {
    const document::JsonTree tree = parse_document(call.request.body);
    std::string json(tree.root().text());
    if (type == json_patch_type) {
      refuse_parameters(call, {"existing"}, "is for a merge patch: in a JSON Patch, use a test");
      return operations::PatchJson{std::move(json)};
    }
    if (is_merge || tree.root().is_object())
      return operations::MergeJson{std::move(json), call.has("existing")};
  }
  throw Refusal(415, "invalid_argument",
                fmt::format("this PATCH needs the Content-Type {} or {}", merge_patch_type, json_patch_type));
}

}  // namespace

Response get_documents(Call& call) {
  if (const auto key = call.request.parameter("key")) return get_document(call, *key);
  refuse_parameters(call, {"pointer", "spans"}, "needs the parameter key");
  if (call.has("conflicts")) return get_keys_with_conflicts(call);
  return get_page_of(call, keyspace_to_read(call), PageOf::documents);
}

Operations write_document(Call& call) {
  admit(call);
  const std::string key = call.required("key");
  Operations operations = conditions_of(call, key);
  const std::string& method = call.request.method;
  if (method == "DELETE") call.keyspace();  // A removal creates no keyspace.
  Action action = method == "PUT"     ? put_action(call)
                  : method == "PATCH" ? patch_action(call)
                                      : operations::EraseJson{};
  auto operation = document_operation(operations::Path(key), call.request.parameter("pointer").value_or(""),
                                      std::move(action));
  operation.identified_by = call.request.parameter("identified_by").value_or("");
  if (const auto whole = call.request.parameter("whole"))
    declare_whole(operation,
                  whole->starts_with('[') ? parse_json(*whole) : Json::array({value_to_json(*whole)}));
  operations.edit(std::move(operation), call.request.parameter("ttl"));
  return operations;
}

}  // namespace syncline::service
