// The parts of the mapping between keyspaces and JSON. docs/guide.md describes the mapping.
//
// Internal to store/, service/ and bindings/.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "crdt/document/json_tree.h"
#include "crdt/reading.h"
#include "crdt/sequence/matching.h"
#include "store/keyspace.h"

namespace syncline {

using Json = nlohmann::json;

// Json would round long numbers. So a document stays text in it, in a binary node, and so does each number
// that exact_json() reads and that isn't an integer of 64 bits. value_from() reads such a number.
Json raw_json(std::string_view text);
std::optional<std::string_view> raw_text(const Json& json);
Json exact_json(const document::JsonNode& node);
// Like Json::dump(), but writes such text as it is.
std::string dump_json(const Json& json);

// Returns `bytes` as the name of a member. Names with a special meaning start with $, so other names that do
// get a second $.
std::string member_name(std::string_view bytes);
// Returns the bytes that member_name() turned into this name, or nothing if it makes no such name.
std::optional<std::string> name_of(const std::string& member);

Json value_to_json(const Value& value);
// Returns the value that `json` stands for, or nothing if it isn't one.
std::optional<Value> value_from(const Json& json);
// Fails with `invalid_argument` if the text has an integer that parsing would round.
Result<void> check_integers(std::string_view json);

// Returns whether the JSON is an array or an object that stands for no value, and names no type at any depth.
bool is_untyped_container(const Json& json);
bool has_array(const Json& json);
// Returns whether sets and maps may change the JSON: it has an array or an empty object without a type.
bool reads_differently(const Json& json);
// Returns whether untyped JSON for a new key fits no other type than a document.
bool needs_document(const Json& json, Place key, const LeafLimits& limits);
// Describes an element of a list. `type` is empty for a value. It makes no difference whether `content` names
// the types inside it.
sequence::ElementOutline outline_of(std::optional<Type> type, const Json& content);

// Returns what readers see of one object. `types` applies to the children of a map.
Json object_to_json(Reader& reader, Place place, Type type, JsonTypes types);
Json object_to_json(Transaction& transaction, Place place, Type type, JsonTypes types);

// Returns the text of an object with these keys. A key that doesn't exist has the value null.
std::string keys_to_json(Reader& reader, const std::set<std::string>& keys);

// Adds what readers see of one leaf to the JSON of its object, which has elements or fields.
void add_shown(Json& object, Shape shape, std::string_view element, const Value& value);

}  // namespace syncline
